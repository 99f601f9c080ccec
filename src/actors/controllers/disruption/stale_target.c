/* Resets the DisruptionTarget condition of a pod whose deletion was announced but did not follow. A Job's pod failure
 * policy would otherwise take a later failure of that pod for a disruption. */
#include "actors/controllers/common/ages.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/pods.h"
#include "actors/controllers/disruption/disruption_internal.h"
#include "proto/object/unschedulable.h"
#include "proto/scalar/timefmt.h"

enum { STALE_AFTER_S = 120 };

/* Returns MP_END unless the pod is waiting for a deletion. A node that ends a pod itself does not delete it. */
static struct mp pending_target(const struct object *pod)
{
    if (!pod || pod->deleted_s) return (struct mp){0};
    struct mp c = status_condition(pod->status, "DisruptionTarget");
    bool is_pending = mp_is(mp_get(c, "status"), "True") && !pod_is_finished(pod) &&
                      !mp_is(mp_get(c, "reason"), "TerminationByKubelet");
    return is_pending ? c : (struct mp){0};
}

void stale_target_queue(struct work_queue *q, const struct object *pod, uint64_t cause)
{
    if (pending_target(pod).type == MP_END) return;
    container_of(q, struct disruption, reconciler.queue)->has_seen_targets = true;
    work_queue_add(q, kind_pod, pod->id->ns, object_name(pod), cause);
}

void stale_target_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *pod = world_get(r->world, kind_pod, item->ns, work_item_name(item));
    struct mp target = pending_target(pod);
    if (target.type == MP_END) return;
    int64_t since_us;
    uint64_t left_ms = 0;
    if (time_parse(mp_str(status_value(pod->status, mp_get(target, "lastTransitionTime"))),
                   &since_us))
        left_ms = controller_age_left_ms(r->system, pod, since_us / 1000000, STALE_AFTER_S);
    if (left_ms) {
        work_item_requeue_at(item, r->queue.now_ms + left_ms);
        return;
    }
    doc_auto struct doc *whole = status_whole(pod->status);
    struct command *c = command_on_version(COMMAND_STATUS, pod, r->queue.user, item->cause);
    c->status = status_observe_condition(status_with_condition(whole, "DisruptionTarget",
                                                               STR("False"), STR(""), STR(""),
                                                               controller_wall_s(r->system), NULL),
                                         "DisruptionTarget", object_generation(pod));
    work_item_send(item, c);
}
