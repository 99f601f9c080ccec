/* Tracks the pods of each ReplicaSet and ReplicationController. The index is updated with every change. */
#include "actors/controllers/replicaset/replicaset_internal.h"

#include "actors/controllers/common/pods.h"
#include "base/mem.h"
#include "proto/object/owners.h"

static struct replica_set *set_find_or_make(struct replica_controller *c, const struct uid *uid)
{
    struct replica_set *s = map_get(&c->sets, uid, sizeof *uid);
    if (s) return s;
    s = mem_new(struct replica_set);
    s->uid = *uid;
    s->controller = c;
    delay_queue_item_init(&s->queue_item);
    map_put(&c->sets, &s->uid, sizeof s->uid, s);
    return s;
}

/* Frees everything that only a set with an object needs. */
static void set_drop_object(struct replica_set *s)
{
    s->owner.object = NULL;
    delay_queue_remove(&s->queue_item);
    adopter_set_selector(&s->controller->adoption, &s->owner, NULL, 0);
    ident_set_clear(&s->maturing);
    replica_forget_ranking(s);
}

static void set_free(struct replica_set *s)
{
    doc_unref(s->last_body);
    doc_unref(s->pod_body);
    mem_free(s->failure);
    mem_free(s);
}

void replica_set_release(struct replica_set *s)
{
    if (s->owner.object || ident_set_count(&s->owner.members) || s->creating || s->deleting ||
        s->claiming || s->status_in_flight)
        return;
    map_del(&s->controller->sets, &s->uid, sizeof s->uid);
    set_free(s);
}

static void set_enqueue(struct replica_set *s, uint64_t revision)
{
    s->cause = revision;
    if (s->owner.object && revision > s->controller->restored_revision)
        delay_queue_add(&s->controller->queue, &s->queue_item);
}

static void on_offer(struct adoption *a, struct adopter *owner, uint64_t revision)
{
    (void)a;
    set_enqueue(container_of(owner, struct replica_set, owner), revision);
}

void replica_index_init(struct replica_controller *c)
{
    c->adoption = (struct adoption){.world = c->world, .offered = on_offer};
}

/* --- pods --- */

/* Looks up the controller reference in the body, and returns false if there is none. Sets *ours if the controller is a
 * ReplicaSet or ReplicationController. */
static bool find_controller(struct replica_controller *c, struct doc *body, struct uid *owner,
                            bool *ours)
{
    if (c->last_body != body) {
        doc_unref(c->last_body);
        c->last_body = doc_ref(body);
        struct mp reference = body_controller(body), kind = mp_get(reference, "kind");
        c->last_controlled = reference.type != MP_END;
        c->last_ours = (mp_is(kind, "ReplicaSet") || mp_is(kind, "ReplicationController")) &&
                       owner_reference_uid(reference, &c->last_owner);
    }
    *owner = c->last_owner;
    *ours = c->last_ours;
    return c->last_controlled;
}

static struct replica_set *set_of_pod(struct replica_controller *c, const struct object *pod,
                                      bool *orphan)
{
    struct uid owner;
    bool ours;
    *orphan = false;
    if (!pod) return NULL;
    if (find_controller(c, pod->body, &owner, &ours))
        return ours ? set_find_or_make(c, &owner) : NULL;
    *orphan = pod_is_active(pod);
    return NULL;
}

/* `before` is NULL if the pod joins the set, and `after` is NULL if it leaves. */
static void set_pod_changed(struct replica_set *s, const struct object *before,
                            struct object *after, uint64_t revision)
{
    adopter_member_changed(&s->controller->adoption, &s->owner, before, after);
    if (before) {
        s->unfinished -= !pod_is_finished(before);
        replica_count_pod(s, before, -1);
    }
    if (after) {
        s->unfinished += !pod_is_finished(after);
        replica_count_pod(s, after, 1);
    }
    if (after && pod_is_active(after)) {
        if (s->ranking && ident_key(after->id) < s->ranked_until)
            pod_ranking_put(s->ranking, after);
    } else if (before && pod_is_active(before)) {
        if (s->ranking) pod_ranking_remove(s->ranking, before);
        s->scale_cause = revision;
    }
    set_enqueue(s, revision);
}

/* Releases the cached body when the pod stops using it, because a value that no pod has any more may have to be
 * erased. */
static void forget_body(struct doc **last, const struct object *before, const struct object *after)
{
    if (!before || before->body != *last || (after && after->body == *last)) return;
    doc_unref(*last);
    *last = NULL;
}

static void index_pod(struct replica_controller *c, const struct object *before,
                      struct object *after, uint64_t revision)
{
    bool was_orphan, is_orphan;
    struct replica_set *old = set_of_pod(c, before, &was_orphan);
    struct replica_set *new = set_of_pod(c, after, &is_orphan);
    if (new) set_pod_changed(new, old == new ? before : NULL, after, revision);
    if (old && old != new) set_pod_changed(old, before, NULL, revision);
    adoption_orphan_changed(&c->adoption, was_orphan ? before : NULL, is_orphan ? after : NULL,
                            revision);
    forget_body(&c->last_body, before, after);
    if (old) forget_body(&old->last_body, before, after);
    if (old && old != new) replica_set_release(old);
}

/* --- sets --- */

static void set_read_selector(struct replica_set *s)
{
    struct mp given = doc_path(s->owner.object->body, "spec.selector");
    struct selector *selector = NULL;
    int rc = replica_is_rc(s) ? selector_from_map(given, &selector, NULL)
                              : selector_from_doc(given, &selector, NULL);
    /* Validation rejects invalid selectors, but an older log may contain one. */
    adopter_set_selector(&s->controller->adoption, &s->owner, rc ? NULL : selector,
                         s->owner.object->revision);
}

/* The pods are recounted only if a field that the counts depend on has changed. Most changes only affect
 * spec.replicas. */
static void set_body_changed(struct replica_set *s, const struct object *before)
{
    const struct doc *body = s->owner.object->body;
    int64_t min_ready_s = mp_i64(doc_path(body, "spec.minReadySeconds"), 0);
    bool same_selector = before && doc_same_at(body, before->body, "spec.selector");
    bool same_template = before && str_eq(doc_path(body, "spec.template").raw,
                                          doc_path(before->body, "spec.template").raw);
    bool same_counts =
        same_selector && min_ready_s == s->min_ready_s &&
        (same_template || doc_same_at(body, before->body, "spec.template.metadata.labels"));
    s->replicas = mp_i64(doc_path(body, "spec.replicas"), 1);
    s->min_ready_s = min_ready_s;
    if (!same_selector) set_read_selector(s);
    if (!same_counts) replica_count_reset(s);
    s->next_create_ms = 0; /* Creating pods may succeed with the new body. */
    /* Each step of a rollout changes the set, but not the body of its pods. An idle set does not keep that body. */
    if (same_template && s->replicas) return;
    doc_unref(s->pod_body);
    s->pod_body = NULL;
}

static void index_set(struct replica_controller *c, const struct object *before,
                      struct object *after, uint64_t revision)
{
    const struct object *any = after ? after : before;
    struct replica_set *s = set_find_or_make(c, &any->id->uid);
    s->owner.object = after;
    if (!after) {
        set_drop_object(s);
        replica_set_release(s);
        return;
    }
    if (!before || before->body != after->body) {
        set_body_changed(s, before);
        s->scale_cause = revision;
    }
    set_enqueue(s, revision);
}

void replica_index_changed(struct replica_controller *c, const struct object *before,
                           struct object *after, uint64_t revision)
{
    const struct kind *kind = (after ? after : before)->id->kind;
    if (kind == kind_pod)
        index_pod(c, before, after, revision);
    else if (kind == kind_replicaset || kind == kind_rc)
        index_set(c, before, after, revision);
}

/* A set with commands in flight is kept, without its object and pods, until the last command completes. */
void replica_index_clear(struct replica_controller *c)
{
    struct replica_set *s;
    for (size_t i = 0; (s = map_next(&c->sets, &i));) {
        set_drop_object(s);
        adopter_clear(&c->adoption, &s->owner);
        s->unfinished = 0;
        replica_set_release(s);
    }
    orphans_clear(&c->adoption.orphans);
    doc_unref(c->last_body);
    c->last_body = NULL;
}
