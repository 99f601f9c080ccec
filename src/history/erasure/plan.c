#include "history/erasure/plan.h"

#include "base/clock.h"
#include "base/mem.h"
#include "history/erasure/old_documents.h"
#include "history/erasure/plan_entries.h"
#include "history/erasure/plan_losses.h"
#include "history/erasure/present.h"
#include "history/query/states/object_states.h"
#include "history/replay/kept_past.h"
#include "history/replay/replay.h"
#include "proto/log/listed_doc.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/timefmt.h"
#include "store/keyframe/keyframe.h"
#include "store/repair.h"
#include "store/room.h"

#include <inttypes.h>
#include <time.h>

enum { BODY_MAX = 4 << 20, PLAN_MS = 120 * 1000, PLAN_ATTEMPTS = 8, WAIT_MS = 10 * 1000 };

/* The state of a pass over the object's events. They are folded twice: as the log has them (`now`), and as it will have
 * them after the erasure (`then`). */
struct erasure_walk {
    struct erasure_plan *plan;
    struct past_log *log;
    struct erasure erasure;
    uint64_t until;
    struct object *present; /* The object's current version, or NULL if it has been deleted. */
    /* The object's version at the start of the log, if the log starts with a keyframe. */
    struct object *first;
    struct object *now, *then;
    struct plan_losses losses;
    struct old_documents old;
    struct plan_entries entries;
    /* The encoded digests of erased documents that exist only in keyframes. */
    struct buf others;
    uint32_t other_count;
    struct doc_index named; /* The documents that are already listed in `others`. */
    /* Placeholders for the bodies that have old values in the fields to erase. */
    struct doc_index with_old_fields;
    int64_t kept_ms; /* The time of the kept change that is being visited. */
    bool existed;
};

/* --- finding the old documents --- */

/* Returns whether an earlier erasure has already removed all of these values. */
static bool were_erased(const struct doc *d, const struct buf *values)
{
    struct mp_cursor c = {values->data, values->len ? values->data + values->len : NULL};
    struct mp value;
    while (c.p < c.end && mp_next(&c, &value))
        if (!mp_is(value, ERASED_VALUE)) return false;
    return d->stored;
}

static bool fields_differ(const struct erasure_walk *w, const struct doc *d)
{
    for (struct mp_iter it = mp_items(w->erasure.fields); mp_iter_next(&it);) {
        buf_auto struct buf old = BUF_INIT, new = BUF_INIT;
        field_values(doc_root(d), mp_str(it.value), &old);
        if (w->present) field_values(doc_root(w->present->body), mp_str(it.value), &new);
        if (were_erased(d, &old)) continue;
        if (old.len && (old.len != new.len || memcmp(old.data, new.data, old.len) != 0))
            return true;
    }
    return false;
}

/* Adds the object's next version, as old_documents_add does.
 *
 * An object can return to a body that was erased in part before. Keyframes are erased by digest, so all versions with
 * that body must then lose the fields. Otherwise a keyframe could lack a field that a delta in the log needs. */
static void note_version(struct erasure_walk *w, const struct object *o, const bool given[PARTS],
                         bool stays)
{
    old_documents_add(&w->old, o, given, stays);
    if (!o || w->erasure.fields.type != MP_ARRAY) return;
    if (fields_differ(w, o->body) || applied_differs(o->body, w->present))
        doc_index_add(&w->with_old_fields, doc_new_placeholder(doc_digest(o->body)));
}

static bool is_old(const struct erasure_walk *w, const struct doc *d, int part)
{
    if (!d || !old_documents_is_old(&w->old, d) || erased_wholly(d) || !doc_root(d).count)
        return false;
    if (w->erasure.fields.type != MP_ARRAY) return true;
    return part == PART_BODY && doc_index_find(&w->with_old_fields, doc_digest(d));
}

static int note_event(struct erasure_walk *w, const struct past_event *e, struct error *err)
{
    const struct event *event = &e->event;
    const bool given[PARTS] = {event->body || event->type == EVENT_CREATED, event->status != NULL};
    struct object *now = plan_losses_fold(&w->losses, w->now, w->log->cluster, e);
    const struct plan_loss *loss = plan_losses_at(&w->losses, e->revision);
    (void)err;
    /* A version that this event has replaced may be lost here, and yet be in an earlier keyframe of another master. */
    const bool has_known_base =
        w->now ? loss && w->now->revision > loss->before : event->type == EVENT_CREATED;
    if (loss && now != w->now && !has_known_base) w->plan->doubt_until = loss->keyframe;
    if (now != w->now) note_version(w, now, given, e->revision > w->until);
    w->existed |= now != NULL;
    object_unref(w->now);
    w->now = now;
    return 0;
}

/* --- the effect on each event --- */

/* Returns the document that the version will have after the erasure, and appends its element to the list. `folded`
 * is the result of folding the event on top of the erased history; this function releases that reference. It clears
 * *fits if a document that must be kept would differ from `folded`. */
static struct doc *plan_document(struct erasure_walk *w, const struct event *e, struct doc *now,
                                 struct doc *folded, int part, bool *fits)
{
    bool old = is_old(w, now, part), given = part == PART_BODY ? e->body : e->status;
    struct doc *then = !old                  ? doc_ref(now)
                       : part == PART_STATUS ? erasure_keep_status(now)
                                             : erasure_keep_body(&w->erasure, now);
    bool same = !then || digest_equal(doc_key(folded), doc_key(then));
    doc_unref(folded);
    *fits &= old || same;
    if (old && (given || !same)) {
        mp_put_bin(&w->entries.versions, doc_digest(now), sizeof(struct digest));
        w->plan->documents++;
    } else {
        mp_put_nil(&w->entries.versions);
    }
    return then;
}

/* Returns whether the erasure changes a document that a delta may refer to. */
static bool loses_base(const struct doc *now, const struct doc *then)
{
    return now && then && then->stored && !digest_equal(doc_key(now), doc_key(then));
}

/* A removal counts too, because a successor with the same name can be changed in the same entry. */
static bool replaces_lost_base(const struct erasure_walk *w, const struct event *e)
{
    bool removes = e->type == EVENT_REMOVED;
    return w->now &&
           (((e->body || removes) && loses_base(w->now->body, w->then->body)) ||
            ((e->status || removes) && loses_base(w->now->status.form, w->then->status.form)));
}

/* Searches for the pods whose bodies were stored as deltas from the one that this pod was created with. */
static int search_siblings(struct erasure_walk *w, struct error *err)
{
    if (w->plan->kind != kind_pod || !w->now || !loses_base(w->now->body, w->then->body)) return 0;
    uint64_t created = w->now->id->created_revision;
    return plan_entries_search(&w->entries, created, created + DELTA_SIBLING_DISTANCE, err);
}

static int plan_event(struct erasure_walk *w, const struct past_event *e, struct error *err)
{
    struct object *now = plan_losses_fold(&w->losses, w->now, w->log->cluster, e),
                  *then = plan_losses_fold(&w->losses, w->then, w->log->cluster, e);
    size_t start = w->entries.versions.len;
    uint64_t documents = w->plan->documents;
    bool fits = true;
    if (now && now != w->now) {
        mp_put_array(&w->entries.versions, 3);
        mp_put_uint(&w->entries.versions, e->revision);
        then->body = plan_document(w, &e->event, now->body, then->body, PART_BODY, &fits);
        then->status.form = plan_document(w, &e->event, status_doc(now->status),
                                          status_doc(then->status), PART_STATUS, &fits);
    }
    if (documents < w->plan->documents) {
        const struct plan_version v = {e->revision, e->time_ms};

        buf_append(&w->plan->versions, &v, sizeof v);
    } else {
        w->entries.versions.len = start;
    }
    /* An entry that loses a version is rewritten anyway. */
    bool may_depend = documents == w->plan->documents && replaces_lost_base(w, &e->event);
    int rc = may_depend ? plan_entries_search(&w->entries, e->revision, e->revision, err) : 0;
    object_unref(w->now);
    object_unref(w->then);
    w->now = now;
    w->then = then;
    if (!rc && e->event.type == EVENT_CREATED) rc = search_siblings(w, err);
    if (rc) return rc;
    if (!fits)
        return error_set(err, E_UNSUPPORTED,
                         "revision %" PRIu64 " depends on the previous version of the object",
                         e->revision);
    if (w->entries.versions.len <= BODY_MAX) return 0;
    return error_set(err, E_TOOBIG,
                     "it has more old values than can be erased at once: begin with the oldest, "
                     "with --until");
}

/* --- the object's events --- */

typedef int event_fn(struct erasure_walk *w, const struct past_event *e, struct error *err);

/* Continues the walk from a version that a keyframe has. */
typedef void resume_fn(struct erasure_walk *w, struct object *version);

static bool is_same_version(const struct object *a, const struct object *b)
{
    if (!a || !b || a->revision != b->revision) return a == b;
    const struct doc *x = status_doc(a->status), *y = status_doc(b->status);
    return digest_equal(doc_digest(a->body), doc_digest(b->body)) &&
           (x && y ? digest_equal(doc_digest(x), doc_digest(y)) : x == y);
}

static int each_event(struct erasure_walk *w, event_fn *fn, resume_fn *resume, struct error *err)
{
    uint64_t at = w->log->first_revision;
    int rc = 0;
    for (size_t k = 0; !rc && k <= w->losses.count; k++) {
        const struct plan_loss *loss = k < w->losses.count ? &w->losses.items[k] : NULL;
        const uint64_t to = loss ? loss->keyframe : w->log->last_revision;
        while (!rc && at <= to) {
            struct past_events events = {0};
            rc = past_events_of(w->log, w->plan->kind, w->plan->ns, w->plan->name, &at, to, &events,
                                err);
            for (size_t i = 0; !rc && i < events.count; i++) rc = fn(w, &events.items[i], err);
            past_events_clear(&events);
        }
        if (!rc && loss && !is_same_version(w->now, loss->version)) resume(w, loss->version);
    }
    return rc;
}

typedef void version_fn(struct erasure_walk *w, const struct object *o);

static int visit_version(struct erasure_walk *w, struct mp version, version_fn *fn,
                         struct error *err)
{
    const struct erasure_plan *p = w->plan;
    struct object_reference names;
    struct object *o = NULL;
    if (version.type == MP_NIL) return 0;
    int rc = object_peek(mp_str(mp_at(version, 0)), &names, err);
    if (!rc && str_is(names.kind_key, p->kind->key) && str_eq(names.ns, p->ns) &&
        str_eq(names.name, p->name))
        rc = kept_version_read(version, &o, err);
    if (o) fn(w, o);
    object_unref(o);
    return rc;
}

/* Visits the object's versions in the changes that are retained for longer than the log. */
static int each_kept_version(struct erasure_walk *w, version_fn *fn, struct error *err)
{
    struct kept_past kept;
    struct kept_change c;
    int rc = kept_past_open(&kept, w->log->store, err);
    while (!rc && !(rc = kept_past_next(&kept, &c, err))) {
        w->kept_ms = c.time_ms;
        rc = visit_version(w, c.before, fn, err);
        if (!rc) rc = visit_version(w, c.after, fn, err);
    }
    kept_past_close(&kept);
    return rc == E_NOTFOUND ? 0 : rc;
}

static void note_kept_version(struct erasure_walk *w, const struct object *o)
{
    note_version(w, o, (bool[PARTS]){true, true}, o->revision > w->until);
    w->existed = true;
}

static void note_keyframe_version(struct erasure_walk *w, struct object *o)
{
    object_unref(w->now);
    w->now = object_ref(o);
    w->existed |= o != NULL;
    note_version(w, o, (bool[PARTS]){true, true}, o && o->revision > w->until);
}

/* Loads the object's initial version, because a log that starts with a keyframe may lack its creation. */
static int find_beginning(struct erasure_walk *w, struct error *err)
{
    /* A log that begins with a loss has no keyframe before that. */
    const bool is_whole = !w->log->base_revision && w->log->first_index == 1;
    uint64_t before = w->log->base_revision ? w->log->base_revision : w->log->first_revision - 1;
    int rc = is_whole || !before ? 0 : plan_replay_version(w->plan, w->log, before, &w->first, err);
    if (w->first) note_keyframe_version(w, w->first);
    return rc;
}

static struct doc *plan_first(struct erasure_walk *w, struct doc *d, int part)
{
    if (!is_old(w, d, part)) return doc_ref(d);
    if (!doc_index_find(&w->named, doc_key(d))) {
        doc_index_add(&w->named, doc_ref(d));
        mp_put_bin(&w->others, doc_digest(d), sizeof(struct digest));
        w->other_count++;
        w->plan->documents++;
    }
    return part == PART_STATUS ? erasure_keep_status(d) : erasure_keep_body(&w->erasure, d);
}

static void plan_kept_version(struct erasure_walk *w, const struct object *o)
{
    uint64_t documents = w->plan->documents;
    doc_unref(plan_first(w, o->body, PART_BODY));
    doc_unref(plan_first(w, status_doc(o->status), PART_STATUS));
    const struct plan_version v = {o->revision, w->kept_ms};
    if (documents < w->plan->documents) buf_append(&w->plan->versions, &v, sizeof v);
}

static void plan_keyframe_version(struct erasure_walk *w, struct object *o)
{
    object_unref(w->now);
    object_unref(w->then);
    w->now = object_ref(o);
    w->then = o ? object_new(ident_ref(o->id), plan_first(w, o->body, PART_BODY),
                             plan_first(w, status_doc(o->status), PART_STATUS))
                : NULL;
}

static int plan_events(struct erasure_walk *w, struct error *err)
{
    int rc = each_kept_version(w, note_kept_version, err);
    if (!rc) rc = find_beginning(w, err);
    if (!rc) rc = each_event(w, note_event, note_keyframe_version, err);
    if (rc) return rc;
    old_documents_decide(&w->old, w->present);
    if ((rc = each_kept_version(w, plan_kept_version, err))) return rc;
    plan_keyframe_version(w, w->first);
    rc = search_siblings(w, err);
    return rc ? rc : each_event(w, plan_event, plan_keyframe_version, err);
}

/* Besides copying its files, a master writes a new keyframe, which releases the old entries from Raft's memory. */
static int plan_room(struct erasure_walk *w, struct error *err)
{
    /* An erasure starts a new segment, whose first blocks are allocated ahead. */
    enum { ROLL_BYTES = 1 << 20 };
    struct erasure_plan *p = w->plan;
    struct replay *r;
    uint64_t keyframe = keyframe_largest_bytes(w->log->store), segment = w->entries.largest_segment;
    int rc = replay_open(&r, w->log->store, w->erasure.head, err);
    if (rc) return rc;
    if (!(rc = replay_to(r, w->erasure.head, err))) {
        p->growth_bytes = w->entries.growth + p->body->len;
        p->needed_bytes = p->growth_bytes + ROLL_BYTES + replay_state_bytes(replay_world(r)) +
                          (keyframe > segment ? keyframe : segment);
    }
    replay_close(r);
    return rc;
}

static int plan_body(struct erasure_walk *w, struct error *err)
{
    const struct erasure *e = &w->erasure;
    buf_auto struct buf others = BUF_INIT, entries = BUF_INIT;
    int rc = plan_entries_write(&w->entries, &entries, err);
    if (rc) return rc;
    mp_put_array(&others, w->other_count);
    buf_append(&others, w->others.data, w->others.len);
    w->plan->body = RECORD_DOC(
        FIELD_TEXT("by", e->by), FIELD_TEXT("time", e->time), FIELD_UINT("after", e->after),
        FIELD_UINT("head", e->head), FIELD_UINT("documents", w->plan->documents),
        FIELD_IF(e->fields.type == MP_ARRAY, FIELD_VALUE("fields", e->fields)),
        FIELD_IF(w->other_count, FIELD_VALUE("others", &others)),
        OMIT_EMPTY(FIELD_BOOL("shared", e->shared)), OMIT_EMPTY(FIELD_BOOL("deltas", e->deltas)),
        FIELD_VALUE("entries", &entries));
    return 0;
}

/* --- running the plan --- */

/* Waits for the log, because entries that the core thread has folded may not have reached this master's disk yet. */
static int wait_for(struct past_log *log, uint64_t revision, struct error *err)
{
    uint64_t end = clock_now_ms() + WAIT_MS;
    int rc = past_log_refresh(log, err);
    while (!rc && log->last_revision < revision && clock_now_ms() < end) {
        nanosleep(&(struct timespec){.tv_nsec = 20 * 1000 * 1000}, NULL);
        rc = past_log_refresh(log, err);
    }
    if (rc || log->last_revision >= revision) return rc;
    return error_set(err, E_TIMEOUT,
                     "this master has not yet written the latest changes to disk; try again");
}

static int plan_until(struct erasure_walk *w, struct error *err)
{
    const struct erasure_plan *p = w->plan;
    w->until = w->log->last_revision;
    if (!p->until || !*p->until) return 0;
    int rc =
        replay_find_moment(w->log->store, p->until, MOMENT_END, p->now_ms, &w->until, NULL, err);
    if (rc == E_NOTFOUND) return error_set(err, E_INVALID, "the log begins after '%s'", p->until);
    if (w->until > w->log->last_revision) w->until = w->log->last_revision;
    return rc;
}

static int plan_nothing(const struct erasure_walk *w, struct error *err)
{
    const struct erasure_plan *p = w->plan;
    int n = (int)p->name.n;
    if (!w->existed && kept_past_set_error(w->log->store, err))
        return error_wrap(err, E_NOTFOUND, "the log has no changes to %s %.*s", p->kind->key, n,
                          p->name.p);
    if (!w->existed)
        return error_set(err, E_NOTFOUND,
                         "there has never been %s %.*s here: check the name and -n", p->kind->key,
                         n, p->name.p);
    if (!w->present)
        return error_set(err, E_CONFLICT, "nothing is left to erase for %s %.*s", p->kind->key, n,
                         p->name.p);
    return error_set(err, E_CONFLICT,
                     "%s %.*s has no old values%s that could be erased: current values cannot be "
                     "erased. Change or delete it first",
                     p->kind->key, n, p->name.p, p->until || p->fields.count ? " there" : "");
}

/* After a loss, the object's events alone may lead to an earlier version, and the current one would pass for old. */
static int find_present(struct erasure_walk *w, struct error *err)
{
    const struct erasure_plan *p = w->plan;
    const uint64_t head = w->log->last_revision;
    if (w->losses.count) return plan_replay_version(p, w->log, head, &w->present, err);
    struct object_states states = {.log = w->log};
    int rc = object_states_at(&states, p->kind, p->ns, p->name, head, &w->present, err);
    object_states_free(&states);
    return rc;
}

static int plan_run(struct erasure_walk *w, struct error *err)
{
    struct erasure_plan *p = w->plan;
    const uint64_t damaged = w->log->damaged_count, deltas = w->log->documents.left_out_deltas;
    int rc = wait_for(w->log, p->at_least, err);
    if (!rc) rc = plan_losses_find(&w->losses, p, w->log, err);
    if (!rc) rc = find_present(w, err);
    w->erasure.head = w->log->last_revision;
    if (!rc) rc = plan_until(w, err);
    if (!rc) rc = plan_events(w, err);
    /* A skipped version could be a delta from an erased one, and no master could fold it afterwards. */
    if (!rc && w->log->damaged_count != damaged)
        rc = error_set(err, E_CORRUPT,
                       "this server's log is damaged: %.*s; use another server, if there is one",
                       (int)strcspn(w->log->left_out.data, "\n"), w->log->left_out.data);
    if (!rc && w->log->documents.left_out_deltas != deltas)
        rc =
            error_set(err, E_CONFLICT,
                      "versions of this object are stored as differences from one that is lost, so "
                      "they can be neither read nor erased. Lower the setting keep-past until they "
                      "are dropped, and erase the rest then");
    /* The erasure would not list the entries of a gap, so their values would stay on the other masters. */
    struct error gap;
    if (!rc && store_check_gap(w->log->store, &gap))
        rc = error_set(err, E_CONFLICT,
                       "%s. Try again when `logship status` no longer reports that", gap.text);
    if (!rc && !p->documents) rc = plan_nothing(w, err);
    if (!rc) rc = present_check(w->present, p->seal_key, err);
    if (!rc) rc = plan_body(w, err);
    return rc ? rc : plan_room(w, err);
}

static int plan_attempt(struct erasure_plan *p, struct past_log *log)
{
    char time[TIME_TEXT];
    time_format_s(p->now_ms / 1000, time);
    struct erasure_walk w = {.plan = p,
                             .log = log,
                             .erasure = {.by = p->by,
                                         .time = str_of(time),
                                         .after = p->after,
                                         .fields = p->fields,
                                         .deltas = p->keeps_deltas}};
    w.entries = (struct plan_entries){.log = log,
                                      .erasure = &w.erasure,
                                      .object = {p->kind, p->ns, p->name},
                                      .keeps_shared = p->keeps_shared};
    p->documents = p->doubt_until = 0;
    doc_unref(p->body);
    p->body = NULL;
    buf_clear(&p->versions);
    buf_clear(&log->left_out);
    int rc = plan_run(&w, &p->err);
    object_unref(w.present);
    object_unref(w.first);
    object_unref(w.now);
    object_unref(w.then);
    plan_losses_free(&w.losses);
    old_documents_free(&w.old);
    plan_entries_free(&w.entries);
    buf_free(&w.others);
    doc_index_free(&w.named);
    doc_index_free(&w.with_old_fields);
    return rc;
}

static bool plan_is_overtaken(const struct past_log *log)
{
    struct keyframe_place base;
    struct error ignored;
    return !keyframe_find_base(log->store, &base, &ignored) && base.revision != log->base_revision;
}

/* Retention can drop the start of the log while it is being read. The plan then begins again at the new start. */
int erasure_plan(struct erasure_plan *p, struct past_log *log)
{
    int rc, attempts = 0;
    log->end_ms = clock_now_ms() + PLAN_MS;
    do rc = plan_attempt(p, log);
    while (rc && ++attempts < PLAN_ATTEMPTS && plan_is_overtaken(log));
    log->end_ms = 0;
    return rc;
}

void erasure_plan_free(struct erasure_plan *p)
{
    doc_unref(p->body);
    buf_free(&p->versions);
}
