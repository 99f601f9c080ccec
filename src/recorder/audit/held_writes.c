#include "recorder/audit/held_writes.h"

#include "base/hash.h"
#include "base/mem.h"
#include "recorder/audit/access_notes.h"

#include <xxhash.h>

enum { SHARED_CALLERS_MAX = 8192 };

struct write_list {
    uint64_t key;
    struct audited_write *items; /* In the order of arrival. */
    uint32_t count, cap;
};

static uint64_t hash_after(uint64_t seed, struct str text)
{
    return XXH3_64bits_withSeed(str_not_null(text.p), text.n, seed);
}

uint64_t audit_manager(struct str name)
{
    return name.n ? hash_bytes(name.p, name.n) : 0;
}

uint64_t audit_identity(struct str user, struct mp caller)
{
    return hash_after(hash_after(audit_manager(user), mp_str(mp_get(caller, "user"))),
                      mp_str(mp_get(caller, "session")));
}

uint64_t audit_object_key(struct str kind_key, struct str ns, struct str name)
{
    return hash_after(hash_after(audit_manager(kind_key), ns), name);
}

bool audited_write_is_by(const struct audited_write *w, bool (*is)(struct str user))
{
    return is(istr_str(w->user)) || is(mp_str(doc_path(w->caller, "user")));
}

/* A change with a request ID counts as the act of a client. Other programs also have accounts in kube-system. */
bool audited_write_is_by_component(const struct audited_write *w)
{
    struct str agent = mp_str(doc_path(w->caller, "agent"));
    return !audited_write_is_by(w, audit_user_is_client) &&
           (!str_starts(istr_str(w->user), "system:serviceaccount:") ||
            str_starts(agent, "kube-controller-manager/") || str_starts(agent, "k3s/") ||
            str_starts(agent, "kubelite/"));
}

static void forget_callers(struct held_writes *h)
{
    struct doc *d;
    for (size_t i = 0; (d = map_next(&h->callers, &i));) doc_unref(d);
    map_free(&h->callers);
    h->callers = (struct map){0};
}

static struct doc *shared_caller(struct held_writes *h, const struct audit_record *r)
{
    buf_auto struct buf bytes = BUF_INIT;
    audit_record_put_caller(r, &bytes);
    struct doc *d = map_get(&h->callers, bytes.data, bytes.len);
    if (d) return d;
    if (h->callers.count >= SHARED_CALLERS_MAX) forget_callers(h);
    d = doc_new(bytes.data, bytes.len);
    map_put(&h->callers, doc_bytes(d).p, d->len, d);
    return d;
}

static bool read_write_verb(const struct audit_record *r, enum write_verb *out)
{
    if (str_starts(r->verb, "delete"))
        *out = WRITE_DELETE;
    else if (str_is(r->verb, "update") || str_is(r->verb, "patch"))
        *out = r->code == 201 ? WRITE_CREATE : WRITE_CHANGE;
    else if (!str_is(r->verb, "create"))
        return false;
    else if (str_is(r->subresource, "binding"))
        *out = WRITE_BIND;
    else
        *out = str_is(r->subresource, "eviction") ? WRITE_EVICT : WRITE_CREATE;
    return !str_is(r->subresource, "proxy") && (*out != WRITE_CREATE || !r->subresource.n);
}

/* Without the parameter, the API server takes the field manager from the user agent. */
static uint64_t manager_of_record(const struct audit_record *r)
{
    buf_auto struct buf given = BUF_INIT;
    struct str agent = r->agent, program = {0};
    if (audit_record_param(r, "fieldManager", &given)) return audit_manager(buf_str(&given));
    if (r->uri.n) str_split(&agent, '/', &program);
    return audit_manager(program);
}

static void hold_write(struct held_writes *h, uint64_t key, struct audited_write w)
{
    struct write_list *l = map_get(&h->by_object, &key, sizeof key);
    if (!l) {
        l = mem_new(struct write_list);
        l->key = key;
        map_put(&h->by_object, &l->key, sizeof l->key, l);
    }
    w.caller = doc_ref(w.caller);
    w.number = h->next_number++;
    mem_grow(l->items, l->count, l->cap, 1);
    l->items[l->count++] = w;
    h->count++;
    h->added(h->ctx, key, &w);
}

/* These are frequent, and either not stored or never shown as changes. */
static bool is_bookkeeping(const struct audit_record *r)
{
    return (str_is(r->resource, "events") && !r->group.n) || str_is(r->group, "events.k8s.io") ||
           str_is(r->group, "coordination.k8s.io") || str_is(r->group, "authorization.k8s.io") ||
           str_is(r->group, "authentication.k8s.io");
}

bool held_writes_describe(struct held_writes *h, const struct audit_record *r,
                          struct audited_write *out)
{
    enum write_verb verb;
    if ((r->outcome != OUTCOME_SUCCEEDED && r->outcome != OUTCOME_UNCERTAIN) || !r->resource.n ||
        !read_write_verb(r, &verb))
        return false;
    struct doc *caller = shared_caller(h, r);
    *out =
        (struct audited_write){.start_ms = r->start_ms,
                               .end_ms = r->end_ms,
                               .precondition = r->precondition,
                               .result = r->result,
                               .identity = audit_identity(r->user, doc_root(caller)),
                               .manager = manager_of_record(r),
                               .verb = verb,
                               .of_status = str_is(r->subresource, "status"),
                               .may_create = verb == WRITE_CHANGE && !r->code && !r->subresource.n,
                               .is_terminating = r->is_terminating,
                               .only_competes = r->outcome == OUTCOME_UNCERTAIN,
                               .user = istr_get(r->user),
                               .caller = caller,
                               .id = r->id};
    return true;
}

void held_writes_add(struct held_writes *h, const struct audit_record *r, uint64_t now_ms)
{
    struct audited_write w;
    buf_auto struct buf kind = BUF_INIT;
    if (is_bookkeeping(r) || !held_writes_describe(h, r, &w)) return;
    w.arrived_ms = now_ms;
    audit_record_kind_key(r, &kind);
    mp_each(it, r->items) {
        struct str item = mp_str(mp_path(it.value, "metadata.name"));
        hold_write(h, audit_object_key(buf_str(&kind), r->ns, item), w);
    }
    if (r->items.type != MP_END) return;
    struct str name = r->name.n ? r->name : w.verb == WRITE_DELETE ? ALL_NAMES : GENERATED_NAMES;
    w.is_nameless = !r->name.n;
    /* The event of a removal has no labels with which a selector could be checked. */
    w.only_competes |= w.is_nameless && w.verb == WRITE_DELETE && audit_record_may_select(r);
    hold_write(h, audit_object_key(buf_str(&kind), r->ns, name), w);
}

void held_writes_get(const struct held_writes *h, uint64_t key, struct buf *out)
{
    const struct write_list *l = map_get(&h->by_object, &key, sizeof key);
    if (l) buf_append(out, l->items, l->count * sizeof *l->items);
}

static int writes_by_end(const void *a, const void *b)
{
    const struct audited_write *x = a, *y = b;
    if (x->end_ms != y->end_ms) return x->end_ms < y->end_ms ? -1 : 1;
    int order = memcmp(&x->id, &y->id, sizeof x->id);
    return order ? order : (x->identity > y->identity) - (x->identity < y->identity);
}

size_t held_writes_sort(struct buf *writes)
{
    struct audited_write *w = (struct audited_write *)writes->data;
    size_t count = writes->len / sizeof *w, kept = 0;
    if (count) qsort(w, count, sizeof *w, writes_by_end);
    for (size_t i = 0; i < count; i++) {
        if (!kept || writes_by_end(&w[kept - 1], &w[i])) w[kept++] = w[i];
        /* One copy of a deletion may have been held together with all its competitors. */
        if (audited_write_deletes(&w[i])) w[kept - 1].only_competes &= w[i].only_competes;
    }
    return kept;
}

static void write_list_drop(struct write_list *l, uint32_t count)
{
    int64_t from_ms = l->items[0].start_ms, to_ms = from_ms;
    for (const struct audited_write *w = l->items; w < l->items + count; w++) {
        if (w->start_ms < from_ms) from_ms = w->start_ms;
        if (w->end_ms > to_ms) to_ms = w->end_ms;
        doc_unref(w->caller);
    }
    l->count -= count;
    memmove(l->items, l->items + count, l->count * sizeof *l->items);
    /* A write whose competitors are forgotten would look like the only candidate. */
    for (struct audited_write *w = l->items; w < l->items + l->count; w++)
        w->only_competes |=
            w->end_ms >= from_ms - MATCH_REACH_MS && w->start_ms <= to_ms + MATCH_REACH_MS;
}

void held_writes_trim(struct held_writes *h, uint64_t before_ms, size_t most)
{
    struct write_list *l;
    for (size_t i = 0; (l = map_next(&h->by_object, &i));) {
        uint32_t old = 0;
        while (old < l->count && (l->items[old].arrived_ms < before_ms ||
                                  h->next_number - l->items[old].number > most))
            old++;
        if (old) write_list_drop(l, old);
        h->count -= old;
        if (l->count) continue;
        map_del(&h->by_object, &l->key, sizeof l->key);
        mem_free(l->items);
        mem_free(l);
    }
}

void held_writes_free(struct held_writes *h)
{
    held_writes_trim(h, 0, 0);
    map_free(&h->by_object);
    forget_callers(h);
}
