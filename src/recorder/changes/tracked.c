#include "recorder/changes/tracked.h"

#include "base/mem.h"
#include "proto/log/delta.h"
#include "proto/log/listed_doc.h"
#include "proto/object/owners.h"
#include "proto/object/pod.h"

/* A removed object is remembered for this long, because the garbage collector then deletes its dependents. */
enum { REMOVED_MS = 10 * 60 * 1000 };

static struct digest tracked_key(const struct kind *kind, istr ns, struct str name)
{
    const struct digest_part parts[] = {
        {kind->key, strlen(kind->key) + 1}, {&ns, sizeof ns}, {name.p, name.n}};
    return digest_of_parts(parts, COUNT_OF(parts));
}

void tracked_init(struct tracked_objects *t)
{
    *t = (struct tracked_objects){0};
    list_init(&t->pending);
    list_init(&t->removed);
}

static void tracked_forget(struct tracked_objects *t, struct tracked *r)
{
    if (map_get(&t->by_uid, &r->uid, sizeof r->uid) == r)
        map_del(&t->by_uid, &r->uid, sizeof r->uid);
    if (map_get(&t->by_name, &r->key, sizeof r->key) == r)
        map_del(&t->by_name, &r->key, sizeof r->key);
    if (r->version || r->is_removed) list_remove(&r->link);
    object_unref(r->version);
    mem_free(r);
}

void tracked_clear(struct tracked_objects *t)
{
    struct tracked *r;
    tracked_begin(t, NULL, INT64_MAX);
    for (size_t i = 0; (r = map_next(&t->by_name, &i));) mem_free(r);
    buf_free(&t->busiest);
    map_free(&t->by_uid);
    map_free(&t->by_name);
    tracked_init(t);
}

void tracked_begin(struct tracked_objects *t, struct world *w, int64_t time_ms)
{
    t->world = w;
    for (struct list *it; (it = list_shift(&t->pending));) {
        struct tracked *r = container_of(it, struct tracked, link);
        object_unref(r->version);
        r->version = NULL;
    }
    for (struct list *it = t->removed.next; it != &t->removed;) {
        struct tracked *r = container_of(it, struct tracked, link);
        if (time_ms < r->changed_ms + REMOVED_MS) break;
        it = it->next;
        tracked_forget(t, r);
    }
}

struct tracked *tracked_by_reference(struct tracked_objects *t, struct mp reference)
{
    struct uid uid;
    return owner_reference_uid(reference, &uid) ? map_get(&t->by_uid, &uid, sizeof uid) : NULL;
}

struct tracked *tracked_by_name(struct tracked_objects *t, const struct kind *kind, istr ns,
                                struct str name)
{
    struct digest key = tracked_key(kind, ns, name);
    return map_get(&t->by_name, &key, sizeof key);
}

/* Without a record, the object's last event stands for its last change, to which the event's own cause leads. */
struct tracked *tracked_of(struct tracked_objects *t, const struct object *o)
{
    struct digest key = tracked_key(o->id->kind, o->id->ns, object_name(o));
    struct tracked *r = map_get(&t->by_name, &key, sizeof key);
    if (r && !r->is_removed) return r;
    /* A predecessor with this name can still be found by its UID, until it expires. */
    if (r) map_del(&t->by_name, &key, sizeof key);
    if (r && uid_equal(&r->uid, &o->id->uid)) tracked_forget(t, r);
    r = mem_new(struct tracked);
    *r = (struct tracked){.uid = o->id->uid, .key = key, .changed = o->revision};
    map_put(&t->by_name, &r->key, sizeof r->key, r);
    /* An aggregated API may serve an object with the UID of the custom resource that backs it. */
    if (!map_get(&t->by_uid, &r->uid, sizeof r->uid))
        map_put(&t->by_uid, &r->uid, sizeof r->uid, r);
    return r;
}

struct object *tracked_get(struct tracked_objects *t, const struct kind *kind, istr ns,
                           struct str name)
{
    const struct tracked *r = tracked_by_name(t, kind, ns, name);
    return r && (r->version || r->is_removed) ? r->version : world_get(t->world, kind, ns, name);
}

static struct object *tracked_by_uid(struct tracked_objects *t, struct uid uid)
{
    const struct tracked *r = map_get(&t->by_uid, &uid, sizeof uid);
    if (r && (r->version || r->is_removed)) return r->version;
    const struct actor *a = world_by_uid(t->world, &uid);
    return a ? a->object : NULL;
}

struct object *tracked_resolve(struct tracked_objects *t, struct mp reference)
{
    struct uid uid;
    return owner_reference_uid(reference, &uid) ? tracked_by_uid(t, uid) : NULL;
}

const struct object *tracked_more_urgent(struct tracked_objects *t, const struct object *pod)
{
    const struct object *urgent = tracked_by_uid(t, t->urgent_pod);
    if (!urgent || urgent->node) return NULL;
    return mp_i64(doc_path(urgent->body, "spec.priority"), 0) >
                   mp_i64(doc_path(pod->body, "spec.priority"), 0)
               ? urgent
               : NULL;
}

static bool has_ended(const struct object *o)
{
    return !o || o->deleted_s || (o->id->kind == kind_pod && pod_is_finished(o));
}

static bool changes_intent(const struct object *before, const struct object *after)
{
    if (!before) return true;
    if (before->deleted_s) return false;
    if (!after || after->deleted_s || before->generation != after->generation) return true;
    if (after->generation && after->id->kind != kind_pod) return false;
    return !doc_same_at(before->body, after->body, "spec") ||
           !doc_same_at(before->body, after->body, "metadata.labels");
}

static void note_for_owner(struct tracked_objects *t, const struct object *before,
                           const struct object *after, uint64_t revision)
{
    if (has_ended(before)) return;
    if (!has_ended(after) && doc_same_at(before->body, after->body, "metadata.labels")) return;
    const struct object *owner = tracked_resolve(t, body_controller(before->body));
    if (!owner || before->id->kind == kind_controllerrevision) return;
    struct tracked *r = tracked_of(t, owner);
    r->lost_dependent = revision;
    if (r->surplus && has_ended(after)) r->surplus--;
}

static unsigned evicting_taints(const struct object *o)
{
    unsigned count = 0;
    mp_each(it, doc_path(o->body, "spec.taints"))
        count += mp_is(mp_get(it.value, "effect"), "NoExecute");
    return count;
}

static void note_intent(struct tracked_objects *t, struct tracked *r, const struct object *before,
                        const struct object *after)
{
    if (before) {
        r->surplus += (int32_t)mp_i64(doc_path(before->body, "spec.replicas"), 0);
        r->surplus -= (int32_t)mp_i64(doc_path(after->body, "spec.replicas"), 0);
        if (r->surplus < 0) r->surplus = 0;
        if (!doc_same_at(before->body, after->body, "spec.template")) r->templated = r->changed;
        if (evicting_taints(after) > evicting_taints(before)) r->evicting = r->changed;
    }
    struct mp target = doc_path(after->body, "spec.scaleTargetRef");
    if (target.type != MP_MAP) return;
    const struct kind_version *version;
    const struct kind *kind =
        kind_by_gvk(mp_str(mp_get(target, "apiVersion")), mp_str(mp_get(target, "kind")), &version);
    const struct object *scaled =
        kind ? tracked_get(t, kind, after->id->ns, mp_str(mp_get(target, "name"))) : NULL;
    if (!scaled) return;
    struct tracked *of_scaled = tracked_of(t, scaled);
    of_scaled->autoscaler = r->changed;
    of_scaled->autoscaler_ms = r->changed_ms;
}

/* The log stores a delta where it can, and a whole document at the start of each chain. */
static size_t tracked_log_bytes(const struct doc *before, const struct doc *after)
{
    buf_auto struct buf delta = BUF_INIT;
    if (!after || doc_equal(before, after)) return 0;
    bool has_delta =
        before && delta_make(doc_bytes(before), doc_bytes(after), after->len / 2, &delta);
    return has_delta ? delta.len + after->len / DELTA_DEPTH_MAX : after->len;
}

static void note_volume(struct tracked_objects *t, struct tracked *r, const struct object *before,
                        const struct object *after)
{
    enum { EVENT_BYTES = 128 };
    doc_auto struct doc *body = doc_whole(before->body), *status = status_whole(before->status);
    if (r->period != t->period) r->bytes = 0;
    r->period = t->period;
    r->bytes += EVENT_BYTES + tracked_log_bytes(body, after->body) +
                tracked_log_bytes(status, after->status.form);
    if (r->bytes <= t->busiest_bytes) return;
    t->busiest_bytes = r->bytes;
    buf_clear(&t->busiest);
    if (after->id->ns) buf_printf(&t->busiest, "%s/", after->id->ns);
    buf_printf(&t->busiest, "%s/%s", after->id->kind->key, after->id->name);
}

void tracked_note(struct tracked_objects *t, const struct object *before, struct object *after,
                  uint64_t revision, int64_t time_ms)
{
    const struct object *any = before ? before : after;
    struct tracked *r = tracked_of(t, any);
    if (changes_intent(before, after)) {
        r->changed = r->serving = revision;
        r->changed_ms = time_ms;
        if (after) note_intent(t, r, before, after);
    } else if (any->id->kind == kind_pod && !has_ended(before) &&
               status_condition_is_true(before->status, "Ready") !=
                   status_condition_is_true(after->status, "Ready")) {
        r->serving = revision;
    }
    if (any->id->kind == kind_clusterrole && doc_path(any->body, "aggregationRule").type == MP_END)
        t->cluster_role = revision;
    if (!before && any->id->kind == kind_pod && !any->node) {
        const struct object *other = tracked_more_urgent(t, any);
        if (!other || time_ms - tracked_of(t, other)->changed_ms > PREEMPTION_MS)
            t->urgent_pod = any->id->uid;
    }
    note_for_owner(t, before, after, revision);
    if (before && after) note_volume(t, r, before, after);
    if (r->version) list_remove(&r->link);
    object_unref(r->version);
    r->version = object_ref(after);
    r->is_removed = !after;
    if (!after) r->changed_ms = time_ms;
    list_push(after ? &t->pending : &t->removed, &r->link);
}
