#include "history/query/states/object_states.h"

#include "actors/objects/fold/fold.h"
#include "actors/objects/world/world.h"
#include "base/mem.h"
#include "history/index/past_index.h"
#include "history/query/states/partial_state.h"

struct object_state {
    char *key;
    size_t key_len;
    const struct kind *kind;
    struct str ns, name;   /* These strings point into `key`. */
    struct object *object; /* The object at `revision`, or NULL if it did not exist. */
    uint64_t revision;
};

/* --- one object's events --- */

struct gathering {
    const struct object_state *of;
    struct past_events events;
    size_t bytes;
    uint64_t created; /* The last creation that find_creation has seen, or 0. */
};

/* A batch ends at BATCH_BYTES of documents, and gather_event then stops the read with BATCH_FULL. */
enum { BATCH_BYTES = 4 << 20, BATCH_FULL = 1 };

static bool is_of_object(void *ctx, const struct txn *txn, uint64_t revision,
                         const struct event *head)
{
    const struct gathering *g = ctx;
    (void)txn;
    (void)revision;
    return head->kind == g->of->kind && str_eq(head->name, g->of->name) &&
           str_eq(head->ns, g->of->ns);
}

static int gather_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    struct gathering *g = ctx;
    past_events_add(&g->events, head, txn, revision, e);
    g->bytes += event_document_bytes(e);
    return g->bytes < BATCH_BYTES ? 0 : BATCH_FULL;
}

static bool find_creation(void *ctx, const struct txn *txn, uint64_t revision,
                          const struct event *head)
{
    struct gathering *g = ctx;
    if (head->type == EVENT_CREATED && is_of_object(g, txn, revision, head)) g->created = revision;
    return false;
}

/* --- folding events --- */

struct object *past_fold(struct object *before, const char *cluster, const struct past_event *p)
{
    struct event e = p->event;
    bool created = e.type == EVENT_CREATED;
    if (created == (before != NULL) || !event_changes_object(e.type)) return object_ref(before);
    if (created && !e.source.version) e.uid = cluster_uid(cluster, p->revision);
    struct object *after = fold_event(before, &e, p->time_ms);
    if (after) after->revision = p->revision;
    if (created && after) {
        after->id->created_revision = p->revision;
        if (!after->id->created_s) after->id->created_s = p->time_ms / 1000;
    }
    return after;
}

static void state_fold(struct object_state *s, const char *cluster, const struct past_event *p)
{
    struct object *after = past_fold(s->object, cluster, p);
    s->revision = p->revision;
    object_unref(s->object);
    s->object = after;
}

static void state_fold_all(struct object_state *s, const char *cluster, struct past_events *events)
{
    for (size_t i = 0; i < events->count; i++) state_fold(s, cluster, &events->items[i]);
    past_events_clear(events);
}

int past_events_of(struct past_log *log, const struct kind *kind, struct str ns, struct str name,
                   uint64_t *from, uint64_t to, struct past_events *out, struct error *err)
{
    past_term term = term_of_object(kind, ns, name);
    const struct object_state of = {.kind = kind, .ns = ns, .name = name};
    uint64_t block = *from > to ? NO_BLOCK : past_index_after(log, &term, 1, block_of(*from));
    if (block > block_of(to)) {
        *from = to + 1;
        return 0;
    }
    uint64_t first = block_first(block) > *from ? block_first(block) : *from;
    uint64_t last = block_last(block) < to ? block_last(block) : to;
    struct gathering g = {.of = &of};
    *from = last + 1;
    int rc = past_index_read(log, &term, 1, first, last, is_of_object, gather_event, &g, err);
    *out = g.events;
    if (rc != BATCH_FULL) return rc;
    *from = out->items[out->count - 1].revision + 1;
    return 0;
}

/* If the object has many events before the span of this revision, takes its version at the start of that span from the
 * summaries. */
static void state_skip_ahead(struct object_states *all, struct object_state *s, uint64_t revision)
{
    const past_term term = term_of_object(s->kind, s->ns, s->name);
    uint64_t start = revision - revision % SUMMARY_SPAN, block = block_of(s->revision + 1);
    if (!all->log->index || all->lacks_summaries || start <= s->revision) return;
    for (int i = 0; i < MANY_BLOCKS; i++, block++)
        if ((block = past_index_after(all->log, &term, 1, block)) > block_of(start)) return;
    summaries_auto struct summaries t = {.scope = state_scope_of(s->kind->key, s->ns, s->name)};
    buf_auto struct buf key = BUF_INIT;
    all->lacks_summaries = partial_state_read(&t, all->log, &all->base, start, MISSING_SPANS) != 0;
    if (all->lacks_summaries) return;
    summary_put_key(s->ns, s->kind, s->name, &key);
    const struct summary *found = map_get(&t.by_key, key.data, key.len);
    object_unref(s->object);
    s->object = found ? object_ref(found->object) : NULL;
    s->revision = start;
}

/* Folds the object's events in (s->revision, revision]. */
static int state_advance(struct object_states *all, struct object_state *s, uint64_t revision,
                         struct error *err)
{
    struct past_log *log = all->log;
    int rc = 0;
    state_skip_ahead(all, s, revision);
    for (uint64_t at = s->revision + 1; !rc && at <= revision;) {
        struct past_events events = {0};
        rc = past_events_of(log, s->kind, s->ns, s->name, &at, revision, &events, err);
        state_fold_all(s, log->cluster, &events);
    }
    if (!rc) s->revision = revision;
    return rc;
}

/* Starts from the base state, for an object whose creation is not in the log. */
static int state_from_base(struct object_states *all, struct object_state *s, uint64_t revision,
                           struct error *err)
{
    int rc = base_state_get(&all->base, all->log, s->kind, s->ns, s->name, &s->object, err);
    if (rc || !s->object) return rc;
    s->revision = all->log->base_revision;
    return state_advance(all, s, revision, err);
}

/* Searches backward for the event that created the object, and folds from there up to the revision. */
static int state_find(struct object_states *all, struct object_state *s, uint64_t revision,
                      struct error *err)
{
    struct past_log *log = all->log;
    past_term term = term_of_created(s->kind, s->ns, s->name);
    uint64_t block = block_of(revision);
    object_unref(s->object);
    s->object = NULL;
    s->revision = revision;
    while (block != NO_BLOCK) {
        block = past_index_before(log, &term, 1, block);
        if (block == NO_BLOCK) break;
        struct gathering g = {.of = s};
        uint64_t to = block_last(block) < revision ? block_last(block) : revision;
        int rc =
            past_index_read(log, &term, 1, block_first(block), to, find_creation, NULL, &g, err);
        if (rc) return rc;
        if (g.created) {
            s->revision = g.created - 1;
            return state_advance(all, s, revision, err);
        }
        block = block ? block - 1 : NO_BLOCK;
    }
    return state_from_base(all, s, revision, err);
}

/* --- the table --- */

static struct object_state *state_of(struct object_states *all, const struct kind *kind,
                                     struct str ns, struct str name)
{
    buf_auto struct buf key = BUF_INIT;
    buf_append(&key, &kind, sizeof(const struct kind *));
    if (ns.n) buf_append(&key, ns.p, ns.n);
    buf_putc(&key, '/');
    if (name.n) buf_append(&key, name.p, name.n);
    struct object_state *s = map_get(&all->states, key.data, key.len);
    if (s) return s;
    s = mem_new(struct object_state);
    s->key_len = key.len;
    s->key = buf_detach(&key);
    s->kind = kind;
    s->ns = (struct str){s->key + sizeof(const struct kind *), ns.n};
    s->name = (struct str){s->ns.p + ns.n + 1, name.n};
    map_put(&all->states, s->key, s->key_len, s);
    return s;
}

static int state_reach(struct object_states *all, struct object_state *s, uint64_t revision,
                       struct error *err)
{
    if (s->object && s->revision <= revision) return state_advance(all, s, revision, err);
    return state_find(all, s, revision, err);
}

int object_states_at(struct object_states *all, const struct kind *kind, struct str ns,
                     struct str name, uint64_t revision, struct object **out, struct error *err)
{
    struct object_state *s = state_of(all, kind, ns, name);
    int rc = state_reach(all, s, revision, err);
    *out = rc ? NULL : object_ref(s->object);
    return rc;
}

int object_states_around(struct object_states *all, const struct past_event *p,
                         struct object **before, struct object **after, struct error *err)
{
    struct object_state *s = state_of(all, p->event.kind, p->event.ns, p->event.name);
    uint64_t wanted = p->revision - 1;
    int rc = 0;
    if (p->event.type == EVENT_CREATED) {
        object_unref(s->object);
        s->object = NULL;
        s->revision = wanted;
    } else {
        rc = state_reach(all, s, wanted, err);
    }
    *before = object_ref(s->object);
    if (!rc) state_fold(s, all->log->cluster, p);
    *after = object_ref(s->object);
    return rc;
}

void object_states_free(struct object_states *all)
{
    struct object_state *s;
    for (size_t i = 0; (s = map_next(&all->states, &i));) {
        object_unref(s->object);
        mem_free(s->key);
        mem_free(s);
    }
    map_free(&all->states);
    base_state_free(&all->base);
}
