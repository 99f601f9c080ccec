#include "history/diagnosis/scene/scene.h"

#include "base/mem.h"
#include "history/query/cause.h"
#include "history/replay/replay.h"

#include <stdlib.h>

/* The log is read in stretches of blocks. The budgets are those of one source, and of all together. */
enum {
    STRETCH_BLOCKS = 8,
    SOURCE_STRETCHES = 256,
    SOURCE_EVENTS = 30000,
    SOURCE_BYTES = 32 << 20,
    ALL_STRETCHES = 512,
    PRESENT_MAX = 10000,
};

/* The kinds whose every event counts. Of all others only the changes of people do. */
static const struct {
    const char *key;
    bool listed; /* those that have not changed for long are needed, too */
} watched[] = {
    {"pods", true},
    {"events", false},
    {"nodes", false},
    {"endpoints", true},
    {"services", true},
    {"secrets", true},
    {"configmaps", true},
    {"persistentvolumeclaims", true},
    {"replicationcontrollers", true},
    {"deployments.apps", true},
    {"replicasets.apps", true},
    {"statefulsets.apps", true},
    {"daemonsets.apps", true},
    {"jobs.batch", true},
    {"cronjobs.batch", true},
    {"ingresses.networking.k8s.io", true},
    {"networkpolicies.networking.k8s.io", true},
    {"roles.rbac.authorization.k8s.io", true},
    {"rolebindings.rbac.authorization.k8s.io", true},
    {"clusterroles.rbac.authorization.k8s.io", true},
    {"clusterrolebindings.rbac.authorization.k8s.io", true},
    {"mutatingwebhookconfigurations.admissionregistration.k8s.io", true},
    {"validatingwebhookconfigurations.admissionregistration.k8s.io", true},
};
enum { WATCHED = COUNT_OF(watched), SOURCES = WATCHED + 2 };

/* Something that is looked for in the log. */
struct source {
    const struct kind *kind; /* NULL: the changes of people to kinds that are not watched */
    struct str ns;
    past_term terms[2];
    unsigned term_count;
    uint64_t block; /* the next one to look at; NO_BLOCK: done */
    bool found;     /* the index says that it may be there */
    size_t stretches, events, bytes;
};

struct reading {
    struct scene *scene;
    struct source sources[SOURCES];
    unsigned count;
    struct past_events stretch;
};

/* --- histories by name --- */

static struct str key_of(const struct kind *kind, struct str ns, struct str name, struct buf *key)
{
    buf_append(key, &kind->index, sizeof kind->index);
    if (ns.n) buf_append(key, ns.p, ns.n);
    buf_putc(key, '/');
    if (name.n) buf_append(key, name.p, name.n);
    return buf_str(key);
}

/* Returns the one that was first before. */
static struct history *list_begin_with(struct scene *s, struct history *h, struct str ns)
{
    buf_auto struct buf text = BUF_INIT;
    struct str key = key_of(h->kind, ns, (struct str){0}, &text);
    return map_put(&s->lists, arena_text(s->arena, key), key.n, h);
}

struct history *scene_history(struct scene *s, const struct kind *kind, struct str ns,
                              struct str name)
{
    buf_auto struct buf text = BUF_INIT;
    if (!kind->namespaced) ns = (struct str){0};
    struct str key = key_of(kind, ns, name, &text);
    struct history *h = map_get(&s->histories, key.p, key.n);
    if (h) return h;
    const char *kept = arena_text(s->arena, key);
    h = arena_new_of(s->arena, struct history);
    h->kind = kind;
    if (ns.n) h->ns = (struct str){kept + sizeof kind->index, ns.n};
    h->name = (struct str){kept + key.n - name.n, name.n};
    map_put(&s->histories, kept, key.n, h);
    h->next_of_kind = list_begin_with(s, h, (struct str){0});
    if (ns.n) h->next_in_namespace = list_begin_with(s, h, ns);
    return h;
}

struct history *scene_first(struct scene *s, const struct kind *kind, struct str ns)
{
    buf_auto struct buf text = BUF_INIT;
    struct str key = key_of(kind, ns, (struct str){0}, &text);
    return map_get(&s->lists, key.p, key.n);
}

char *scene_printf(struct scene *s, const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    return arena_text(s->arena, buf_str(&text));
}

/* --- reading the log --- */

static void source_add(struct reading *r, const struct kind *kind, struct str ns)
{
    struct source *source = &r->sources[r->count++];
    *source = (struct source){.kind = kind, .block = block_of(r->scene->end.revision)};
    source->terms[source->term_count++] = kind ? term_of_kind(kind) : term_of_people();
    if (!kind || !kind->namespaced || !ns.n) return;
    source->ns = ns;
    source->terms[source->term_count++] = term_of_namespace(ns);
}

/* NULL: it is not wanted, or no longer. */
static struct source *source_of(struct reading *r, const struct txn *txn, const struct event *e)
{
    bool is_watched = false;
    for (struct source *source = r->sources; source < r->sources + r->count; source++) {
        if (source->kind && source->kind != e->kind) continue;
        bool wanted = source->kind
                          ? !source->ns.n || str_eq(source->ns, e->ns)
                          : !is_watched && past_is_origin(txn, e) && !event_is_status(e) &&
                                (!e->ns.n || !r->scene->ns.n || str_eq(r->scene->ns, e->ns));
        if (wanted) return source->block == NO_BLOCK ? NULL : source;
        is_watched = true;
    }
    return NULL;
}

static bool reading_wants(void *ctx, const struct txn *txn, uint64_t revision,
                          const struct event *e)
{
    (void)revision;
    return event_changes_object(e->type) && source_of(ctx, txn, e);
}

static int reading_take(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    struct reading *r = ctx;
    struct source *source = source_of(r, txn, e);
    if (!source || (e->kind == kind_event && !mp_is(doc_path(e->body, "type"), "Warning")))
        return 0;
    source->events++;
    source->bytes += (e->body ? e->body->len : 0) + (e->status ? e->status->len : 0);
    past_events_add(&r->stretch, head, txn, revision, e);
    return 0;
}

/* The newest block that any source may be in. Sources go through the parts of the index side by side, so that none
 * searches further back than the scene reaches. */
static uint64_t next_block(struct reading *r, uint64_t oldest)
{
    struct past_log *log = r->scene->describer->log;
    for (;;) {
        struct source *top = NULL;
        for (struct source *source = r->sources; source < r->sources + r->count; source++)
            if (source->block != NO_BLOCK && (!top || source->block > top->block ||
                                              (source->block == top->block && !source->found)))
                top = source;
        if (!top || top->block < oldest) return NO_BLOCK;
        if (top->found) return top->block;
        top->block =
            past_index_step_before(log, top->terms, top->term_count, top->block, &top->found);
    }
}

static void note_cut(struct reading *r, uint64_t block)
{
    if (block_first(block) > r->scene->cut.revision) r->scene->cut.revision = block_first(block);
}

/* The blocks from this one on have been read. */
static void sources_pass(struct reading *r, uint64_t block)
{
    for (struct source *source = r->sources; source < r->sources + r->count; source++) {
        if (source->block == NO_BLOCK || source->block < block) continue;
        bool spent = ++source->stretches == SOURCE_STRETCHES || source->events > SOURCE_EVENTS ||
                     source->bytes > SOURCE_BYTES;
        if (spent && block) note_cut(r, block);
        source->block = spent || !block ? NO_BLOCK : block - 1;
        source->found = false;
    }
}

/* Until the end of the reading, lists have the newest event first. */
static void stretch_hand_out(struct reading *r)
{
    for (size_t i = r->stretch.count; i--;) {
        const struct event *e = &r->stretch.items[i].event;
        past_events_move(e->kind == kind_event
                             ? &r->scene->warning_events
                             : &scene_history(r->scene, e->kind, e->ns, e->name)->events,
                         &r->stretch.items[i]);
    }
    past_events_clear(&r->stretch);
}

static int read_log(struct reading *r)
{
    struct scene *s = r->scene;
    struct past_log *log = s->describer->log;
    uint64_t before = 0;
    int rc = replay_revision_at(log->store, s->oldest_ms, &before, &s->describer->q->err);
    if (rc && rc != E_NOTFOUND && rc != E_GONE) return rc;
    uint64_t oldest = block_of(before < log->first_revision ? log->first_revision : before), top;
    for (unsigned n = 1; (top = next_block(r, oldest)) != NO_BLOCK; n++) {
        uint64_t low = top - oldest < STRETCH_BLOCKS ? oldest : top - STRETCH_BLOCKS + 1;
        uint64_t last = block_last(top) < s->end.revision ? block_last(top) : s->end.revision;
        rc = past_log_read(log, block_first(low), last, reading_wants, reading_take, r,
                           &s->describer->q->err);
        stretch_hand_out(r);
        if (rc) return rc;
        sources_pass(r, low);
        if (n < ALL_STRETCHES) continue;
        note_cut(r, low);
        break;
    }
    return 0;
}

/* --- putting it in order --- */

static int newest_first(const void *a, const void *b)
{
    uint64_t left = ((const struct deed *)a)->event->revision,
             right = ((const struct deed *)b)->event->revision;
    return (left < right) - (left > right);
}

static void order_histories(struct scene *s)
{
    struct history *h;
    size_t cap = 0;
    for (size_t at = 0; (h = map_next(&s->histories, &at));) {
        struct past_event *items = h->events.items;
        for (size_t i = 0, k = h->events.count; i + 1 < k--; i++) {
            struct past_event swapped = items[i];
            items[i] = items[k];
            items[k] = swapped;
        }
        for (size_t i = 0; i < h->events.count; i++) {
            if (!scene_is_deed(s, &items[i])) continue;
            mem_grow(s->deeds, s->deed_count, cap, 64);
            s->deeds[s->deed_count++] = (struct deed){h, &items[i]};
        }
    }
    if (s->deed_count) qsort(s->deeds, s->deed_count, sizeof *s->deeds, newest_first);
}

static void add_warning(struct scene *s, const struct past_event *e)
{
    const struct kind_version *version;
    struct mp about = doc_path(e->event.body, "involvedObject");
    struct str api_version = mp_str(mp_get(about, "apiVersion"));
    const struct kind *kind = kind_by_gvk(api_version.n ? api_version : STR("v1"),
                                          mp_str(mp_get(about, "kind")), &version);
    struct warning *w = arena_new_of(s->arena, struct warning);
    *w = (struct warning){.event = e,
                          .reason = mp_str(doc_path(e->event.body, "reason")),
                          .message = mp_str(doc_path(e->event.body, "message"))};
    struct warning **list = &s->refusals;
    if (kind && (!s->ns.n || str_eq(s->ns, e->event.ns))) {
        w->about = scene_history(s, kind, e->event.ns, mp_str(mp_get(about, "name")));
        list = &w->about->warnings;
    } else if (!str_is(e->txn.user, "system:audit") || !str_is(w->reason, "Forbidden")) {
        return;
    }
    w->next = *list;
    *list = w;
}

static void add_present(struct scene *s, const struct kind *kind)
{
    struct past_reader *reader = s->describer->q->reader;
    if (!reader->present) return;
    struct object **objects = mem_alloc(PRESENT_MAX * sizeof(struct object *));
    size_t count = reader->present(reader, kind, kind->namespaced ? s->ns : (struct str){0},
                                   objects, PRESENT_MAX);
    for (size_t i = 0; i < count; i++) {
        struct object *o = objects[i];
        if (o->id->created_revision <= s->end.revision)
            scene_history(s, kind, istr_str(o->id->ns), object_name(o))->present = object_ref(o);
        object_unref(o);
    }
    mem_free(objects);
}

int scene_read(struct scene *s)
{
    struct reading r = {.scene = s};
    s->arena = arena_new();
    for (size_t i = 0; i < WATCHED; i++) source_add(&r, kind_by_key(str_of(watched[i].key)), s->ns);
    if (s->ns.n && !str_is(s->ns, "kube-system")) /* where refused requests are recorded */
        source_add(&r, kind_event, STR("kube-system"));
    source_add(&r, NULL, s->ns);
    s->rc = read_log(&r);
    if (!s->rc && s->cut.revision) s->rc = scene_time_of(s->describer, s->cut.revision, &s->cut.ms);
    if (s->rc) return s->rc;
    order_histories(s);
    for (size_t i = 0; i < s->warning_events.count; i++)
        add_warning(s, &s->warning_events.items[i]);
    for (size_t i = 0; i < WATCHED; i++)
        if (watched[i].listed) add_present(s, r.sources[i].kind);
    return 0;
}

int scene_time_of(struct describer *t, uint64_t revision, int64_t *ms)
{
    struct past_events found = {0};
    int rc = past_event_at(t->log, revision, &found, &t->q->err);
    if (found.count) *ms = found.items[0].time_ms;
    past_events_clear(&found);
    return rc;
}

struct scene *scene_everywhere(struct scene *s)
{
    if (!s->ns.n) return s;
    if (s->everywhere) return s->everywhere;
    s->everywhere = mem_new(struct scene);
    *s->everywhere = (struct scene){
        .describer = s->describer, .oldest_ms = s->oldest_ms, .end = s->end, .lookups = s->lookups};
    int rc = scene_read(s->everywhere);
    if (!s->rc) s->rc = rc;
    return s->everywhere;
}

void scene_free(struct scene *s)
{
    struct history *h;
    for (size_t at = 0; (h = map_next(&s->histories, &at));) history_clear(h);
    if (s->everywhere) scene_free(s->everywhere);
    mem_free(s->everywhere);
    mem_free(s->deeds);
    map_free(&s->histories);
    map_free(&s->lists);
    past_events_clear(&s->warning_events);
    arena_free(s->arena);
}
