#include "recorder/audit/change_window.h"

#include "base/mem.h"
#include "history/replay/undamaged.h"
#include "proto/log/access_record.h"
#include "proto/scalar/timefmt.h"
#include "proto/schema/kind_holds.h"
#include "recorder/audit/held_writes.h"

#include <raft.h>

struct window_reading {
    struct change_window *window;
    int64_t time_ms;
    uint64_t now_ms;
};

const char *grade_name(enum grade grade)
{
    static const char *const names[] = {"", ATTRIBUTION_ONLY, ATTRIBUTION_EXACT,
                                        ATTRIBUTION_SEVERAL};
    return names[grade];
}

void change_window_mark(struct change_window *w, struct changed_object *o, int64_t source_ms)
{
    if (!map_put(&w->pending, &o->key, sizeof o->key, o) || source_ms < o->pending_from_ms)
        o->pending_from_ms = source_ms;
}

static struct changed_object *object_of_event(struct change_window *w, const struct event *e)
{
    uint64_t key = audit_object_key(str_of(e->kind->key), e->ns, e->name);
    struct changed_object *o = map_get(&w->objects, &key, sizeof key);
    if (o) return o;
    o = mem_zalloc(sizeof *o + e->name.n + 1);
    o->key = key;
    o->kind = kind_retain(e->kind);
    o->ns = e->ns.n ? istr_get(e->ns) : NULL;
    memcpy(o->name, e->name.p, e->name.n);
    map_put(&w->objects, &o->key, sizeof o->key, o);
    return o;
}

/* Returns the time of the writer's entry in managedFields if this write has certainly set it, or else 0. */
static int64_t read_stamp(struct changed_object *o, struct mp entries, struct mp caller)
{
    struct str agent = mp_str(mp_get(caller, "agent")), sub = mp_str(mp_get(caller, "subresource"));
    int64_t own_ms = 0, newest_ms = 0;
    mp_each(it, entries) {
        int64_t ms = time_parse_s(mp_str(mp_get(it.value, "time"))) * 1000;
        if (ms > newest_ms) newest_ms = ms;
        if (ms > own_ms && agent.n && str_eq(mp_str(mp_get(it.value, "manager")), agent) &&
            str_eq(mp_str(mp_get(it.value, "subresource")), sub))
            own_ms = ms;
    }
    uint64_t hash = audit_manager(entries.raw);
    bool is_new = own_ms > o->newest_stamp_ms ||
                  (own_ms == o->newest_stamp_ms && !sub.n && hash != o->managed_fields);
    o->managed_fields = hash;
    o->newest_stamp_ms = newest_ms;
    return is_new && own_ms == newest_ms ? own_ms : 0;
}

static void read_body(struct changed_object *o, struct seen_change *c, const struct event *e,
                      struct mp caller)
{
    struct mp metadata = doc_path(e->body, "metadata");
    int64_t stamp_ms = read_stamp(o, mp_get(metadata, "managedFields"), caller);
    if (c->events == 1) c->stamp_ms = e->type == EVENT_CREATED ? e->created_s * 1000 : stamp_ms;
    c->has_generated_name = mp_str(mp_get(metadata, "generateName")).n;
    bool has_finalizers = mp_at(mp_get(metadata, "finalizers"), 0).type == MP_STR;
    /* A deletion can remove the garbage collector's finalizers, and a namespace has more in its spec. */
    o->has_finalizers = has_finalizers &&
                        !mp_list_has(mp_get(metadata, "finalizers"), STR("orphan")) &&
                        !mp_list_has(mp_get(metadata, "finalizers"), STR("foregroundDeletion"));
    o->has_no_finalizers = !has_finalizers && o->kind != kind_namespace;
}

/* Lag and the rounding of stamps only increase a sample, so the lowest one is the best. */
static void set_offset(struct change_window *w, struct seen_change *c)
{
    bool is_sample = c->stamp_ms && c->how == OBSERVED_LIVE;
    if (is_sample) w->offsets_ms[w->offset_count++ % OFFSET_SAMPLES] = c->time_ms - c->stamp_ms;
    c->has_offset = w->offset_count > 0;
    for (uint64_t i = 0; i < w->offset_count && i < OFFSET_SAMPLES; i++)
        if (!i || w->offsets_ms[i] < c->offset_ms) c->offset_ms = w->offsets_ms[i];
    /* Either the client supplied an old time or the watch stalled, so neither time can be trusted. */
    if (is_sample && c->type != EVENT_CREATED &&
        c->time_ms - c->offset_ms - c->stamp_ms > MATCH_REACH_MS) {
        c->stamp_ms = 0;
        c->how = OBSERVED_LATE;
    }
}

static bool read_observed(struct mp caller, enum observed *how)
{
    struct str name = mp_str(mp_get(caller, "observed"));
    *how = !name.n                                      ? OBSERVED_LIVE
           : str_is(name, observed_name(OBSERVED_LATE)) ? OBSERVED_LATE
                                                        : OBSERVED_AFTER_GAP;
    return caller.type == MP_MAP && str_is(name, observed_name(*how));
}

static int window_add_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                            uint64_t revision, const struct event *e)
{
    struct window_reading *r = ctx;
    struct change_window *w = r->window;
    struct mp caller = caller_find(w->callers, txn);
    enum observed how;
    if (!e->source.version || !read_observed(caller, &how)) return 0;
    struct changed_object *o = object_of_event(w, e);
    mem_grow(o->changes, o->count, o->cap, 1);
    struct seen_change *last =
        o->count && e->type != EVENT_CREATED ? &o->changes[o->count - 1] : NULL;
    if (last && last->version == e->source.version && last->revision + last->events == revision &&
        e->type != EVENT_REMOVED) {
        last->events++;
        if (e->body) read_body(o, last, e, caller);
        return 0;
    }
    struct seen_change *c = &o->changes[o->count++];
    *c = (struct seen_change){.type = e->type,
                              .how = how,
                              .version = e->source.version,
                              .previous = last ? last->version : 0,
                              .time_ms = head->time_ms,
                              .manager = audit_manager(mp_str(mp_get(caller, "agent"))),
                              .is_inferred = !user_is_unidentified(txn->user),
                              .bumps_generation = e->bumps_generation,
                              .needs_status_write = e->type == EVENT_STATUS &&
                                                    mp_is(mp_get(caller, "subresource"), "status"),
                              .had_finalizers = e->type == EVENT_REMOVED && o->has_finalizers,
                              .had_no_finalizers = e->type == EVENT_REMOVED && o->has_no_finalizers,
                              .is_forced =
                                  e->type == EVENT_DELETING && e->kind == kind_pod && !e->grace_s,
                              .events = 1,
                              .revision = revision,
                              .cause = txn->cause,
                              .caller = txn->caller.revision,
                              .loaded_ms = r->now_ms,
                              .user = istr_get(txn->user),
                              .request = txn->request};
    c->needs_status_write |= e->type == EVENT_STATUS && c->is_inferred && !c->manager;
    /* The removal of a terminating object always has an inferred user. */
    c->had_no_finalizers |= !c->is_inferred && !c->had_finalizers;
    c->missed_from_ms = time_parse_s(mp_str(mp_get(caller, "after"))) * 1000;
    c->missed_to_ms = time_parse_s(mp_str(mp_get(caller, "before"))) * 1000;
    /* A gap hides the start of a deletion, whose author is not whoever removed the last finalizer. */
    if (c->missed_to_ms && !c->is_inferred) {
        c->had_finalizers = false;
        c->had_no_finalizers = true;
    }
    if (e->body) read_body(o, c, e, caller);
    set_offset(w, c);
    w->count++;
    change_window_mark(w, o, seen_change_source_ms(c));
    if (w->noticed) w->noticed(w->ctx, head->time_ms, txn);
    return 0;
}

static bool window_wants_event(void *ctx, const struct txn *txn, uint64_t revision,
                               const struct event *e)
{
    struct window_reading *r = ctx;
    (void)revision;
    if (r->window->noticed && e->type == EVENT_CREATED && str_is(txn->user, AUDIT_USER))
        r->window->noticed(r->window->ctx, r->time_ms, txn);
    return event_changes_object(e->type) && e->kind != kind_event && e->kind != kind_lease &&
           !str_is(txn->user, RECORDER_USER);
}

static bool window_note_grade(void *ctx, const struct txn *txn, uint64_t revision,
                              const struct event *e)
{
    struct change_window *w = ctx;
    if (!event_changes_object(e->type)) return false;
    struct mp caller = caller_find(w->callers, txn), name = mp_get(caller, "attribution");
    enum grade grade = GRADE_SEVERAL;
    while (grade && !mp_is(name, grade_name(grade))) grade--;
    if (!grade) return false;
    struct changed_object *o = object_of_event(w, e);
    for (uint32_t i = o->count; i-- > 0 && o->changes[i].revision >= revision;) {
        if (o->changes[i].revision != revision) continue;
        o->changes[i].grade = grade;
        o->changes[i].identity = audit_identity(txn->user, caller);
    }
    return false;
}

/* The master reports damage itself. */
static void window_skips_damage(void *ctx, const struct error *why)
{
    (void)ctx, (void)why;
}

int change_window_read(struct change_window *w, int64_t from_ms, int64_t to_ms, uint64_t now_ms,
                       struct error *err)
{
    struct store *s = w->callers->store;
    struct store_cursor *cursor;
    struct record record;
    uint64_t first = store_bounds(s).first_index, last = store_committed_get(s);
    int rc = w->next_index ? 0 : store_find_time(s, from_ms, &w->next_index, err);
    if (rc && rc != E_NOTFOUND) return rc;
    if (w->next_index < first) w->next_index = first;
    if (w->next_index > last) return 0;
    rc = store_cursor_open(s, w->next_index, &cursor, err);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    w->documents.left_out = window_skips_damage;
    while (!rc && !(rc = undamaged_next(cursor, &record, window_skips_damage, NULL, err)) &&
           record.index <= last && record.time_ms <= to_ms) {
        struct window_reading r = {w, record.time_ms, now_ms};
        w->next_index = record.index + 1;
        if (record.type != RAFT_COMMAND) continue;
        rc = log_documents_read(&w->documents, s, &record, window_wants_event, window_add_event, &r,
                                err);
        if (!rc)
            rc = attributions_read_entry(w->attributions, &w->documents, s, &record,
                                         window_note_grade, NULL, w, err);
    }
    store_cursor_close(cursor);
    return rc == E_NOTFOUND ? 0 : rc;
}

void change_window_trim(struct change_window *w, int64_t time_ms)
{
    struct changed_object *o;
    log_documents_clear(&w->documents);
    for (size_t i = 0; (o = map_next(&w->objects, &i));) {
        uint32_t old = 0;
        while (old < o->count && o->changes[old].time_ms < time_ms) old++;
        o->count -= old;
        w->count -= old;
        if (old) memmove(o->changes, o->changes + old, o->count * sizeof *o->changes);
        if (o->count) continue;
        map_del(&w->objects, &o->key, sizeof o->key);
        map_del(&w->pending, &o->key, sizeof o->key);
        kind_release(o->kind);
        mem_free(o->changes);
        mem_free(o);
    }
}

void change_window_free(struct change_window *w)
{
    change_window_trim(w, INT64_MAX);
    map_free(&w->objects);
    map_free(&w->pending);
}
