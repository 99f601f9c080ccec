/* The versions of one object of a scene. */
#include "history/diagnosis/scene/facts.h"
#include "kube/apply/difference.h"

/* An object is followed through so many blocks at most, and so many count as one more lookup: those of its status may
 * be thousands. */
enum { OLDER_BLOCKS_MAX = 256, LOOKUP_BLOCKS = 16, OWNERS_MAX = 3 };

bool event_is_status(const struct event *e)
{
    return e->type != EVENT_CREATED && e->type != EVENT_UPDATED && e->type != EVENT_DELETING &&
           e->type != EVENT_REMOVED;
}

bool scene_is_deed(struct scene *s, const struct past_event *e)
{
    return past_is_origin(&e->txn, &e->event) && !event_is_status(&e->event) &&
           (past_is_person(e->txn.user) ||
            past_is_person(past_impersonator(&s->describer->callers, &e->txn)));
}

/* --- what was before the scene --- */

struct older_search {
    unsigned bodies;
    bool has_status, created;
};

/* Two bodies tell the last change. A pod's node and deletion are in no body. */
static bool knows_enough(const struct history *h, const struct older_search *o)
{
    return o->created ||
           (h->kind != kind_pod && o->bodies >= 2 && (o->has_status || !h->kind->has_status));
}

/* Fills `older`, the newest first. True: nothing is missing before them. */
static bool read_older(struct scene *s, struct history *h)
{
    struct past_log *log = s->describer->log;
    struct past_filter f = {.log = log,
                            .kind = h->kind,
                            .ns = h->ns,
                            .name = h->name,
                            .since = log->first_revision,
                            .until =
                                h->events.count ? h->events.items[0].revision - 1 : s->end.revision,
                            .terms = {term_of_object(h->kind, h->ns, h->name)},
                            .term_count = 1};
    struct older_search o = {0};
    uint64_t block = f.until ? block_of(f.until) : NO_BLOCK;
    for (int n = 0; n < OLDER_BLOCKS_MAX && !s->rc && !knows_enough(h, &o); n++) {
        struct past_events found = {0};
        block = past_filter_before(&f, block);
        if (block == NO_BLOCK) return false;
        if (n % LOOKUP_BLOCKS == LOOKUP_BLOCKS - 1 && s->lookups) s->lookups--;
        s->rc = past_filter_block(&f, block, &found, &s->describer->q->err);
        for (size_t i = found.count; i-- && !knows_enough(h, &o);) {
            const struct event *e = &found.items[i].event;
            o.bodies += e->body != NULL;
            o.has_status |= e->status != NULL;
            o.created = e->type == EVENT_CREATED;
            if (event_changes_object(e->type)) past_events_move(&h->older, &found.items[i]);
        }
        past_events_clear(&found);
        block = block ? block - 1 : NO_BLOCK;
    }
    return true;
}

/* The object as the base keyframe of a log without its beginning has it. */
static struct object *base_object(struct scene *s, const struct history *h)
{
    struct describer *t = s->describer;
    struct object *o = NULL;
    if (!s->rc)
        s->rc = base_state_get(&t->states.base, t->log, h->kind, h->ns, h->name, &o, &t->q->err);
    return o;
}

static const struct past_event *event_number(const struct history *h, size_t i)
{
    return i < h->older.count ? &h->older.items[h->older.count - 1 - i]
                              : &h->events.items[i - h->older.count];
}

/* For events whose object's creation was not read. Its body is known from the first event with one on; if there is
 * none, it is that of today. */
static struct object *stand_in(const struct history *h, size_t total, size_t *unknown)
{
    size_t i = 0;
    while (i < total && !event_number(h, i)->event.body) i++;
    *unknown = i < total ? i + (event_number(h, i)->event.type != EVENT_CREATED) : 0;
    bool like_today = i == total && h->present;
    struct object *o = object_new(ident_new(h->kind, h->ns.n ? istr_get(h->ns) : NULL, h->name),
                                  like_today ? doc_ref(h->present->body) : doc_empty(), NULL);
    if (h->present) {
        o->node = h->present->node;
        o->id->created_revision = h->present->id->created_revision;
        o->id->created_s = h->present->id->created_s;
    }
    return o;
}

size_t history_fold(struct scene *s, struct history *h)
{
    if (h->folded) return h->count;
    h->folded = true;
    struct object *o = NULL;
    if (!h->events.count || h->events.items[0].event.type != EVENT_CREATED) {
        s->incomplete |= !s->lookups;
        if (s->lookups && (s->lookups--, !read_older(s, h))) o = base_object(s, h);
    }
    size_t total = h->older.count + h->events.count, unknown = 0;
    if (!o && total && event_number(h, 0)->event.type != EVENT_CREATED)
        o = stand_in(h, total, &unknown);
    h->first = o;
    h->changes = arena_array(s->arena, struct object_change, total + 1);
    for (size_t i = 0; i < total; i++) {
        const struct past_event *e = event_number(h, i);
        struct object *after =
            past_fold(e->event.type == EVENT_CREATED ? NULL : o, s->describer->log->cluster, e);
        if (i < unknown) {
            object_unref(h->first);
            h->first = after;
        } else {
            h->changes[h->count++] = (struct object_change){h, e, o, after, NULL};
        }
        o = after;
    }
    return h->count;
}

void history_clear(struct history *h)
{
    for (size_t i = 0; i < h->count; i++) object_unref(h->changes[i].after);
    object_unref(h->first);
    object_unref(h->present);
    past_events_clear(&h->events);
    past_events_clear(&h->older);
}

/* --- versions --- */

/* How many changes there are up to this revision. */
static size_t changes_until(struct scene *s, struct history *h, uint64_t revision)
{
    size_t low = 0, high = history_fold(s, h);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (h->changes[middle].event->revision <= revision)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct object *history_at(struct scene *s, struct history *h, uint64_t revision)
{
    if (h->present && h->present->revision <= revision) return h->present;
    size_t count = changes_until(s, h, revision);
    return count ? h->changes[count - 1].after : h->first;
}

struct mp history_field(struct scene *s, struct history *h, uint64_t revision, const char *path)
{
    return object_field(history_at(s, h, revision), path);
}

struct object_change *history_change(struct scene *s, struct history *h, uint64_t revision)
{
    size_t count = changes_until(s, h, revision);
    return count && h->changes[count - 1].event->revision == revision ? &h->changes[count - 1]
                                                                      : NULL;
}

const struct doc *history_some_body(struct scene *s, struct history *h)
{
    if (h->present) return h->present->body;
    for (size_t i = 0; i < h->events.count; i++)
        if (h->events.items[i].event.body) return h->events.items[i].event.body;
    for (size_t i = history_fold(s, h); i--;)
        if (h->changes[i].after) return h->changes[i].after->body;
    return h->first ? h->first->body : NULL;
}

static struct history *owner_of(struct scene *s, struct history *h)
{
    if (h->kind != kind_pod && h->kind != kind_replicaset && h->kind != kind_job) return NULL;
    struct mp owners = doc_path(history_some_body(s, h), "metadata.ownerReferences");
    for (struct mp_iter it = mp_items(owners); mp_iter_next(&it);) {
        const struct kind_version *version;
        const struct kind *kind = kind_by_gvk(mp_str(mp_get(it.value, "apiVersion")),
                                              mp_str(mp_get(it.value, "kind")), &version);
        if (kind && kind_is_workload(kind) && mp_bool(mp_get(it.value, "controller"), false))
            return scene_history(s, kind, h->ns, mp_str(mp_get(it.value, "name")));
    }
    return NULL;
}

struct history *history_top_owner(struct scene *s, struct history *h)
{
    if (h->top_owner) return h->top_owner;
    struct history *top = h, *owner;
    for (int i = 0; i < OWNERS_MAX && (owner = owner_of(s, top)); i++) top = owner;
    return h->top_owner = top;
}

/* --- changed fields --- */

static void put_path(void *ctx, const struct difference *d)
{
    if (!str_starts(d->path, "metadata.managedFields") &&
        !str_starts(d->path, "metadata.annotations"))
        buf_printf(ctx, "%.*s\n", STR_ARGS(d->path));
}

static bool exists(const struct object *o)
{
    return o && !o->deleted_s;
}

static void put_paths(const struct object *before, const struct object *after, struct buf *out)
{
    buf_putc(out, '\n');
    if (exists(before) != exists(after))
        buf_puts(out, exists(after) ? "(created)\n" : "(deleted)\n");
    else if (exists(after))
        object_each_difference(before, after, put_path, out);
}

bool change_touches(struct scene *s, struct object_change *c, const char *words)
{
    if (!c->paths) {
        buf_auto struct buf paths = BUF_INIT;
        put_paths(c->before, c->after, &paths);
        c->paths = arena_text(s->arena, buf_str(&paths));
    }
    return text_has_any(str_of(c->paths), words);
}

bool change_lasts(struct object_change *c, const char *words, const struct object *later)
{
    buf_auto struct buf paths = BUF_INIT, since = BUF_INIT;
    if (exists(c->after) != exists(later)) return false;
    put_paths(c->before, c->after, &paths);
    put_paths(c->after, later, &since);
    for (struct str rest = buf_str(&paths), path; str_split(&rest, '\n', &path);)
        if (text_has_any(path, words) && !memmem(since.data, since.len, path.p - 1, path.n + 2))
            return true;
    return false;
}
