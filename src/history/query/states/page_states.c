#include "history/query/states/page_states.h"

#include "base/mem.h"
#include "history/index/past_index.h"
#include "history/query/states/object_states.h"

#include <stdlib.h>

/* The most blocks to read at once. Reading a few extra blocks costs less than starting a new read. */
enum { RUN_BLOCKS = 16 };

/* One change on the page, with the earlier events that are read for it. */
struct step {
    const struct past_event *event;
    struct page_object *of;
    struct step *previous; /* The object's previous change on the page, or NULL. */
    /* The relevant events between `previous` and this change, newest first. */
    struct past_events earlier;
    uint64_t below; /* Only events before this revision remain to be read. */
    uint64_t block; /* The next block to search, or NO_BLOCK if no events are missing. */
    bool sure;      /* Whether `block` has been checked against the index. */
    /* If so, where the index has the term with this hash in the part of `block`. */
    struct block_set found;
    uint64_t hash;
    /* Whether the body and the status from before the change have been found. */
    bool has_body, has_status;
    /* Whether the object's node and deletion time are needed too, because this change or a later one on the page
     * deletes the object and therefore shows all of it. */
    bool whole_life;
    /* This change or a later one on the page may show or depend on the status. */
    bool shows_status;
};

struct page_object {
    char *key;
    struct step *last;        /* The object's newest change on the page. */
    struct past_events found; /* The object's events in the blocks that were read last. */
    /* The object after the changes that page_states_next has returned so far. */
    struct object *now;
    /* The number of steps that still need events, and of those that need more than the creation. */
    unsigned open, incomplete;
};

struct page_states {
    struct past_log *log;
    /* Maps each object's kind, namespace and name to its struct page_object. */
    struct map objects;
    struct step *steps;
    size_t count, next;
    struct buf key;
};

static struct page_object *object_of(struct page_states *p, const struct event *e, bool add)
{
    buf_clear(&p->key);
    buf_append(&p->key, &e->kind, sizeof(const struct kind *));
    if (e->ns.n) buf_append(&p->key, e->ns.p, e->ns.n);
    buf_putc(&p->key, '/');
    if (e->name.n) buf_append(&p->key, e->name.p, e->name.n);
    struct page_object *o = map_get(&p->objects, p->key.data, p->key.len);
    if (o || !add) return o;
    o = mem_new(struct page_object);
    o->key = mem_alloc(p->key.len);
    memcpy(o->key, p->key.data, p->key.len);
    map_put(&p->objects, o->key, p->key.len, o);
    return o;
}

/* --- what a change builds on --- */

static bool has_documents(const struct step *s)
{
    return s->has_body && s->has_status;
}

static bool is_complete(const struct step *s)
{
    return has_documents(s) && !s->whole_life;
}

/* Continues the step's search at or before this block. Once the body and the status are known, only the creation is
 * needed, which determines the uid. */
static void look_from(struct page_states *p, struct step *s, uint64_t block)
{
    const struct event *e = &s->event->event;
    past_term term = (is_complete(s) ? term_of_created : term_of_object)(e->kind, e->ns, e->name);
    if (!is_complete(s) && !s->shows_status && kind_has_body_term(e->kind))
        term = term_of_body(e->kind, e->ns, e->name);
    uint64_t first = s->previous ? block_of(s->previous->event->revision) : 0;
    bool is_known = p->log->index && s->sure && s->hash == term.hash;
    for (; is_known && part_of(block) == part_of(s->block); block--) {
        if (!s->found.slices[block % PART_BLOCKS]) continue;
        s->block = block < first || block < block_of(p->log->first_revision) ? NO_BLOCK : block;
        return;
    }
    s->block = past_index_step_before(p->log, &term, 1, block, &s->sure);
    if (s->block != NO_BLOCK && s->block < first) s->block = NO_BLOCK;
    s->hash = term.hash;
    if (s->sure && s->block != NO_BLOCK)
        s->found = past_index_find(p->log, &term, 1, part_of(s->block));
}

/* Returns whether the event makes all earlier events of the object irrelevant. */
static bool is_begin(const struct event *e)
{
    return e->type == EVENT_CREATED || e->type == EVENT_REMOVED;
}

/* Returns whether the step needs this earlier event, and records whether the event supplies the body or the status.
 * Once both are known, only the creation, a pod's node and the deletion time can still be missing. */
static bool take_into_account(struct step *s, const struct event *e)
{
    if (e->type == EVENT_UPDATED && s->has_body && !e->made_status) return false;
    bool counts = is_begin(e) || !has_documents(s) ||
                  (s->whole_life && (e->type == EVENT_BOUND || e->type == EVENT_DELETING));
    bool status = e->type == EVENT_STATUS || e->type == EVENT_REPLICAS_OBSERVED || e->status ||
                  e->made_status;
    if (e->body || e->made_body) s->has_body = true;
    if (status) s->has_status = true;
    return counts;
}

/* Takes the events that the step needs, and finds the next block to search. `first` is the first of the blocks that
 * were just read. */
static int step_take(struct page_states *p, struct step *s, uint64_t first, struct error *err)
{
    struct past_events *found = &s->of->found;
    uint64_t from = s->previous ? s->previous->event->revision + 1 : 0;
    for (size_t i = found->count; i-- > 0;) {
        struct past_event *e = &found->items[i];
        if (!e->revision || e->revision >= s->below) continue;
        if (e->revision < from) break;
        bool begin = is_begin(&e->event);
        if (take_into_account(s, &e->event)) {
            int rc = past_log_load(p->log, e, err);
            if (rc) return rc;
            past_events_move(&s->earlier, e);
        }
        if (begin) {
            s->block = NO_BLOCK;
            return 0;
        }
    }
    s->below = block_first(first);
    look_from(p, s, first ? first - 1 : NO_BLOCK);
    return 0;
}

/* --- reading --- */

static int compare_with_step(const void *revision, const void *step)
{
    uint64_t a = *(const uint64_t *)revision, b = ((const struct step *)step)->event->revision;
    return (a > b) - (a < b);
}

/* The page's own changes are never missing, and large ones would be costly to decode again. */
static bool is_missing(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    (void)txn;
    if (!event_changes_object(e->type)) return false;
    struct page_states *p = ctx;
    const struct page_object *o = object_of(p, e, false);
    return o && o->open && (o->incomplete || is_begin(e)) &&
           !bsearch(&revision, p->steps, p->count, sizeof *p->steps, compare_with_step);
}

static int add_found(void *ctx, const struct entry_head *head, const struct txn *txn,
                     uint64_t revision, const struct event *e)
{
    struct past_events *found = &object_of(ctx, e, false)->found;
    past_events_add(found, head, txn, revision, e);
    past_event_defer(&found->items[found->count - 1]);
    return 0;
}

/* Returns the newest block that any step is waiting for, or NO_BLOCK if none is waiting. The index is queried for all
 * steps in one part of the log before moving on to the next part. */
static uint64_t newest_block(struct page_states *p)
{
    for (;;) {
        uint64_t newest = NO_BLOCK;
        bool sure = true;
        for (size_t i = 0; i < p->count; i++) {
            const struct step *s = &p->steps[i];
            if (s->block == NO_BLOCK || (newest != NO_BLOCK && s->block < newest)) continue;
            sure = s->sure && (sure || s->block != newest);
            newest = s->block;
        }
        if (sure) return newest;
        for (size_t i = 0; i < p->count; i++) {
            struct step *s = &p->steps[i];
            if (s->block == newest && !s->sure) look_from(p, s, newest);
        }
    }
}

/* Chooses what to read next: the blocks from *first to `newest`, but no revision after *to. */
static void choose_blocks(struct page_states *p, uint64_t newest, uint64_t *first, uint64_t *to)
{
    *first = newest;
    *to = 0;
    for (size_t i = 0; i < p->count; i++) {
        struct step *s = &p->steps[i];
        s->of->open = s->of->incomplete = 0;
        if (s->block == NO_BLOCK || !s->sure || s->block + RUN_BLOCKS <= newest) continue;
        if (part_of(s->block) != part_of(newest)) continue;
        if (s->block < *first) *first = s->block;
        if (s->below > *to + 1) *to = s->below - 1;
    }
    if (*to > block_last(newest)) *to = block_last(newest);
}

static bool is_in_run(const struct step *s, uint64_t first)
{
    return s->block != NO_BLOCK && s->sure && s->block >= first;
}

static int read_blocks(struct page_states *p, uint64_t newest, struct error *err)
{
    uint64_t first, to;
    struct block_set wanted = {0};
    choose_blocks(p, newest, &first, &to);
    for (size_t i = 0; i < p->count; i++) {
        struct step *s = &p->steps[i];
        if (!is_in_run(s, first)) continue;
        s->of->open++;
        s->of->incomplete += !is_complete(s);
        for (uint64_t b = first % PART_BLOCKS; b <= s->block % PART_BLOCKS; b++)
            wanted.slices[b] |= s->found.slices[b];
    }
    int rc =
        past_slices_read(p->log, &wanted, block_first(first), to, is_missing, add_found, p, err);
    for (size_t i = p->count; i-- > 0 && !rc;) {
        struct step *s = &p->steps[i];
        if (is_in_run(s, first)) rc = step_take(p, s, first, err);
    }
    struct page_object *o;
    for (size_t i = 0; (o = map_next(&p->objects, &i));) past_events_clear(&o->found);
    return rc;
}

/* --- the page --- */

static void add_step(struct page_states *p, const struct past_event *e, uint64_t known_from)
{
    struct step *s = &p->steps[p->count++];
    *s = (struct step){.event = e, .of = object_of(p, &e->event, true), .block = NO_BLOCK};
    s->previous = s->of->last;
    s->below = known_from ? known_from : e->revision;
    s->of->last = s;
}

/* Chooses the first block to search for a step. It must be called from the newest change to the oldest. */
static void begin_step(struct page_states *p, struct step *s, bool all)
{
    enum event_type type = s->event->event.type;
    s->whole_life |= type == EVENT_REMOVED || type == EVENT_DELETING;
    if (s->previous && type != EVENT_CREATED) s->previous->whole_life |= s->whole_life;
    const struct kind *kind = s->event->event.kind;
    s->shows_status |=
        type != EVENT_UPDATED || (kind->has_status && !kind_has_body_term(kind)) || kind->custom;
    if (s->previous) s->previous->shows_status |= s->shows_status;
    /* The search for a status that does not exist, or is not shown, would read many versions in vain. */
    s->has_status = !s->shows_status;
    if (type == EVENT_CREATED || (all && s->previous) || s->below < 2) return;
    look_from(p, s, block_of(s->below - 1));
}

/* Loads the objects whose creation is older than the log from the base state. */
static int read_base(struct page_states *p, struct error *err)
{
    struct base_state base = {0};
    int rc = 0;
    for (size_t i = 0; i < p->count && !rc; i++) {
        struct step *s = &p->steps[i];
        const struct event *e = &s->event->event;
        size_t n = s->earlier.count;
        if (s->previous || e->type == EVENT_CREATED ||
            (n && is_begin(&s->earlier.items[n - 1].event)))
            continue;
        rc = base_state_get(&base, p->log, e->kind, e->ns, e->name, &s->of->now, err);
    }
    base_state_free(&base);
    return rc;
}

int page_states_read(struct page_states **out, struct past_log *log,
                     const struct past_event *const *events, size_t count, bool all,
                     struct error *err)
{
    struct page_states *p = mem_new(struct page_states);
    int rc = 0;
    p->log = log;
    p->steps = mem_zalloc((count + 1) * sizeof *p->steps);
    for (size_t i = 0; i < count; i++) add_step(p, events[i], all ? events[0]->revision : 0);
    for (size_t i = count; i-- > 0;) begin_step(p, &p->steps[i], all);
    for (uint64_t newest; !rc && (newest = newest_block(p)) != NO_BLOCK;)
        rc = read_blocks(p, newest, err);
    *out = p;
    return rc ? rc : read_base(p, err);
}

static void fold(struct page_states *p, struct page_object *o, const struct past_event *e)
{
    struct object *before = o->now;
    o->now = past_fold(before, p->log->cluster, e);
    object_unref(before);
}

void page_states_next(struct page_states *p, struct object **before, struct object **after)
{
    struct step *s = &p->steps[p->next++];
    struct page_object *o = s->of;
    size_t left = s->earlier.count;
    if (s->event->event.type == EVENT_CREATED ||
        (left && is_begin(&s->earlier.items[left - 1].event))) {
        object_unref(o->now);
        o->now = NULL;
    }
    while (left) fold(p, o, &s->earlier.items[--left]);
    past_events_clear(&s->earlier);
    *before = object_ref(o->now);
    fold(p, o, s->event);
    *after = object_ref(o->now);
}

void page_states_free(struct page_states *p)
{
    struct page_object *o;
    if (!p) return;
    for (size_t i = 0; i < p->count; i++) past_events_clear(&p->steps[i].earlier);
    for (size_t i = 0; (o = map_next(&p->objects, &i));) {
        object_unref(o->now);
        mem_free(o->key);
        mem_free(o);
    }
    map_free(&p->objects);
    buf_free(&p->key);
    mem_free(p->steps);
    mem_free(p);
}
