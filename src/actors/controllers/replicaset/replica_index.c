/* Tracks and counts the pods of each ReplicaSet and ReplicationController. The index is updated with every change. */
#include "actors/controllers/replicaset/replicaset_internal.h"

#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/pods.h"
#include "base/mem.h"

#include <assert.h>

static struct replica_namespace *namespace_find_or_make(struct replica_controller *c, istr name)
{
    struct replica_namespace *n = map_get(&c->namespaces, name, strlen(name));
    if (n) return n;
    n = mem_new(struct replica_namespace);
    n->name = name;
    map_put(&c->namespaces, name, strlen(name), n);
    return n;
}

static struct replica_set *set_find_or_make(struct replica_controller *c, const struct uid *uid,
                                            istr ns)
{
    struct replica_set *s = map_get(&c->sets, uid, sizeof *uid);
    if (s) return s;
    s = mem_new(struct replica_set);
    s->uid = *uid;
    s->controller = c;
    s->ns = namespace_find_or_make(c, ns);
    delay_queue_item_init(&s->queue_item);
    map_put(&c->sets, &s->uid, sizeof s->uid, s);
    return s;
}

static void set_free(struct replica_set *s)
{
    delay_queue_remove(&s->queue_item);
    selector_index_remove(&s->controller->selectors, &s->selector_entry);
    selector_free(s->selector);
    map_free(&s->pods);
    doc_unref(s->last_body);
    doc_unref(s->template_of);
    doc_unref(s->pod_body);
    mem_free(s->failure);
    replica_forget_victims(s);
    mem_free(s);
}

void replica_set_release(struct replica_set *s)
{
    if (s->object || s->pods.count || s->creating || s->deleting || s->claiming ||
        s->status_in_flight)
        return;
    map_del(&s->controller->sets, &s->uid, sizeof s->uid);
    set_free(s);
}

static void set_enqueue(struct replica_set *s, uint64_t revision)
{
    s->cause = revision;
    if (s->object) delay_queue_add(&s->controller->queue, &s->queue_item);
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

/* Returns whether `labels` contains every label of `wanted` with the same value. */
static bool has_labels(struct mp wanted, struct mp labels)
{
    for (struct mp_iter it = mp_items(wanted); mp_iter_next(&it);)
        if (!str_eq(mp_str(mp_get_str(labels, it.key)), mp_str(it.value))) return false;
    return true;
}

/* Computes last_selected and last_labeled for the pod's body, unless they are already cached. */
static void set_examine(struct replica_set *s, const struct object *pod)
{
    if (s->last_body == pod->body) return;
    doc_unref(s->last_body);
    s->last_body = doc_ref(pod->body);
    struct mp labels = object_labels(pod);
    s->last_selected = selector_matches(s->selector, labels);
    s->last_labeled =
        has_labels(doc_path(s->object->body, "spec.template.metadata.labels"), labels);
}

/* Adds a version of a pod to the set's counts if `sign` is 1, or subtracts exactly what was added for it if `sign` is
 * -1. */
static void set_count(struct replica_set *s, const struct object *pod, int sign)
{
    if (!s->object) return;
    set_examine(s, pod);
    if (!pod->deleted_s && !s->last_selected) s->unselected += (uint32_t)sign;
    if (pod->deleted_s && !pod_is_finished(pod) && s->last_selected) s->ending += (uint32_t)sign;
    if (!pod_is_active(pod)) return;
    s->active += (uint32_t)sign;
    if (s->last_labeled) s->labeled += (uint32_t)sign;
    if (pod_is_ready(pod)) s->ready += (uint32_t)sign;
}

static void set_recount(struct replica_set *s)
{
    s->active = s->labeled = s->ready = s->ending = s->unselected = 0;
    doc_unref(s->last_body);
    s->last_body = NULL;
    struct object *pod;
    for (size_t i = 0; (pod = map_next(&s->pods, &i));) set_count(s, pod, 1);
}

static struct replica_set *set_of_pod(struct replica_controller *c, const struct object *pod,
                                      bool *orphan)
{
    struct uid owner;
    bool ours;
    *orphan = false;
    if (!pod) return NULL;
    if (find_controller(c, pod->body, &owner, &ours))
        return ours ? set_find_or_make(c, &owner, pod->id->ns) : NULL;
    *orphan = pod_is_active(pod);
    return NULL;
}

struct replica_offer {
    const struct object *orphan;
    uint64_t revision;
};

static void on_selector(void *ctx, struct selector_index_entry *entry)
{
    const struct replica_offer *offer = ctx;
    struct replica_set *s = container_of(entry, struct replica_set, selector_entry);
    if (!selector_matches(s->selector, object_labels(offer->orphan))) return;
    s->may_adopt = true;
    set_enqueue(s, offer->revision);
}

/* Queues the sets that select a new or relabeled orphan, so that one of them can adopt it. */
static void offer_orphan(struct replica_controller *c, const struct object *pod, uint64_t revision)
{
    struct replica_offer offer = {pod, revision};
    selector_index_each(&c->selectors, pod->id->ns, object_labels(pod), on_selector, &offer);
}

static void index_orphan(struct replica_controller *c, const struct object *before, bool was,
                         struct object *after, bool is, uint64_t revision)
{
    if (!was && !is) return;
    const struct object *pod = is ? after : before;
    struct replica_namespace *ns = namespace_find_or_make(c, pod->id->ns);
    if (is)
        map_put(&ns->orphans, &pod->id->uid, sizeof pod->id->uid, after);
    else
        map_del(&ns->orphans, &pod->id->uid, sizeof pod->id->uid);
    if (is && (!was || before->body != after->body)) offer_orphan(c, after, revision);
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
    uint32_t had = old ? old->active : 0;
    if (old) set_count(old, before, -1);
    if (old && old != new) map_del(&old->pods, &before->id->uid, sizeof before->id->uid);
    if (new) {
        map_put(&new->pods, &after->id->uid, sizeof after->id->uid, after);
        set_count(new, after, 1);
        set_enqueue(new, revision);
    }
    index_orphan(c, before, was_orphan, after, is_orphan, revision);
    forget_body(&c->last_body, before, after);
    if (old) forget_body(&old->last_body, before, after);
    if (old && old->active < had) old->scale_cause = revision;
    if (old && old != new) {
        set_enqueue(old, revision);
        replica_set_release(old);
    }
}

/* --- sets --- */

static void set_read_selector(struct replica_set *s)
{
    struct mp selector = doc_path(s->object->body, "spec.selector");
    selector_index_remove(&s->controller->selectors, &s->selector_entry);
    selector_free(s->selector);
    s->selector = NULL;
    int rc = replica_is_rc(s) ? selector_from_map(selector, &s->selector, NULL)
                              : selector_from_doc(selector, &s->selector, NULL);
    /* Validation rejects invalid selectors, but an older log may contain one. */
    if (rc) s->selector = NULL;
    selector_index_put(&s->controller->selectors, s->ns->name, s->selector, &s->selector_entry);
    s->selector_revision = s->object->revision;
    s->may_adopt = true;
}

/* The pods are recounted only if the selector or the template's labels have changed. Most changes only affect
 * spec.replicas. */
static void set_body_changed(struct replica_set *s, const struct object *before)
{
    struct mp body = doc_root(s->object->body), old = doc_root(before ? before->body : NULL);
    static const char selector[] = "spec.selector", labels[] = "spec.template.metadata.labels";
    bool same_selector = before && mp_same(mp_path(body, selector), mp_path(old, selector));
    if (!same_selector) set_read_selector(s);
    if (!same_selector || !mp_same(mp_path(body, labels), mp_path(old, labels))) set_recount(s);
    replica_forget_victims(s);
    doc_unref(s->template_of);
    doc_unref(s->pod_body);
    s->template_of = s->pod_body = NULL;
    s->next_create_ms = 0; /* Creating pods may succeed with the new body. */
}

static void index_set(struct replica_controller *c, const struct object *before,
                      struct object *after, uint64_t revision)
{
    const struct object *any = after ? after : before;
    struct replica_set *s = set_find_or_make(c, &any->id->uid, any->id->ns);
    s->object = after;
    if (!after) {
        delay_queue_remove(&s->queue_item);
        selector_index_remove(&c->selectors, &s->selector_entry);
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
        s->object = NULL;
        delay_queue_remove(&s->queue_item);
        selector_index_remove(&c->selectors, &s->selector_entry);
        map_free(&s->pods);
        replica_set_release(s);
    }
    struct replica_namespace *ns;
    for (size_t i = 0; (ns = map_next(&c->namespaces, &i));) map_free(&ns->orphans);
    doc_unref(c->last_body);
    c->last_body = NULL;
}
