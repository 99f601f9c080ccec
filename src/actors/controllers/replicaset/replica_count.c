/* Counts the pods of a ReplicaSet or ReplicationController by their state. */
#include "actors/controllers/common/pods.h"
#include "actors/controllers/replicaset/replicaset_internal.h"
#include "proto/scalar/timefmt.h"

/* Returns whether `labels` contains every label of `wanted` with the same value. */
static bool has_labels(struct mp wanted, struct mp labels)
{
    mp_each(it, wanted)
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
    s->last_selected = selector_matches(s->owner.selector, labels);
    s->last_labeled =
        has_labels(doc_path(s->owner.object->body, "spec.template.metadata.labels"), labels);
}

/* A pod whose status lacks the time never becomes available. */
static int64_t ready_since_s(const struct object *pod)
{
    int64_t us;
    struct mp time = mp_get(status_condition(pod->status, "Ready"), "lastTransitionTime");
    return time_parse(mp_str(status_value(pod->status, time)), &us) ? us / 1000000 : INT64_MAX;
}

void replica_count_pod(struct replica_set *s, const struct object *pod, int sign)
{
    if (!s->owner.object || ident_key(pod->id) >= s->counted_until) return;
    set_examine(s, pod);
    if (pod->deleted_s && !pod_is_finished(pod) && s->last_selected) s->ending += (uint32_t)sign;
    if (!pod_is_active(pod)) return;
    s->active += (uint32_t)sign;
    if (s->last_labeled) s->labeled += (uint32_t)sign;
    if (!pod_is_ready(pod)) return;
    s->ready += (uint32_t)sign;
    if (s->min_ready_s <= 0) return;
    int64_t since_s = ready_since_s(pod);
    if (sign < 0 || since_s > s->available_until_s)
        ident_set_update_at(&s->maturing, since_s, pod->id, sign);
}

/* The wall clock is needed, because the times in a pod's status come from the log. */
static int64_t available_until_s(const struct replica_set *s)
{
    return s->min_ready_s > 0 ? controller_wall_s(s->controller->system) - s->min_ready_s : 0;
}

void replica_count_reset(struct replica_set *s)
{
    s->active = s->labeled = s->ready = s->ending = 0;
    s->counted_until = ident_set_count(&s->owner.members) ? 0 : IDENT_SET_END;
    s->available_until_s = available_until_s(s);
    ident_set_clear(&s->maturing);
    doc_unref(s->last_body);
    s->last_body = NULL;
}

bool replica_count_complete(struct replica_set *s)
{
    struct replica_controller *c = s->controller;
    int64_t until_s = available_until_s(s);
    if (until_s < s->available_until_s) replica_count_reset(s); /* The clock was set back. */
    s->available_until_s = until_s;
    const struct object *pod;
    while ((pod = ident_set_step(&s->owner.members, c->world, &s->counted_until))) {
        replica_count_pod(s, pod, 1);
        if (replica_yields(s)) return false;
    }
    const struct ident_entry *next;
    while ((next = ident_set_first(&s->maturing)) && next->key <= until_s) {
        ident_set_update_at(&s->maturing, next->key, next->id, -1);
        if (replica_yields(s)) return false;
    }
    if (next && next->key != INT64_MAX)
        delay_queue_add_at(&c->queue, &s->queue_item,
                           c->now_ms + (uint64_t)(next->key - until_s) * 1000);
    return true;
}
