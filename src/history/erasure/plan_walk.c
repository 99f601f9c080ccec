#include "history/erasure/plan_walk.h"

#include "history/erasure/present.h"
#include "history/query/states/object_states.h"
#include "history/replay/kept_past.h"
#include "proto/log/listed_doc.h"
#include "proto/object/object_fields.h"

#include <inttypes.h>

enum { BODY_MAX = 4 << 20 };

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
    mp_each(it, w->erasure.fields) {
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
    w->now = o ? object_ref(o) : NULL;
    w->then = o ? object_new(ident_ref(o->id), plan_first(w, o->body, PART_BODY),
                             plan_first(w, status_doc(o->status), PART_STATUS))
                : NULL;
}

int erasure_walk_run(struct erasure_walk *w, struct error *err)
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
