/* Removes pods from nodes that are unhealthy or do not exist. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/pod_failure.h"
#include "actors/controllers/common/pods.h"
#include "actors/controllers/node_lifecycle/node_lifecycle_internal.h"
#include "actors/objects/volumes/drivers.h"
#include "actors/objects/world/legacy.h"
#include "base/mem.h"
#include "kube/selector/taints.h"
#include "proto/object/condition.h"

enum { RETRY_MS = 1000, BATCH_PODS = 500 };

/* Any number of pods can name the same node. The rest is handled when the commands of this batch have completed. */
static bool batch_is_full(const struct watched_node *n)
{
    return n->item->in_flight > BATCH_PODS;
}

/* The pods are marked as not ready, because ReplicaSets and endpoints must not count pods whose state is unknown. */
void node_mark_pods_not_ready(struct watched_node *n)
{
    struct node_lifecycle *l = n->controller;
    size_t count;
    mem_auto struct object **pods = node_pods(n, &count);
    for (size_t i = 0; i < count && !batch_is_full(n); i++) {
        if (!pod_is_ready(pods[i])) continue;
        work_item_send(n->item,
                       command_condition(pods[i], l->reconciler.queue.user, n->cause, "Ready",
                                         "False", "NodeNotReady", "Node is not ready"));
        recorder_event(l->recorder, pods[i], "Warning", "NodeNotReady", "Node is not ready");
    }
    n->marks_pods = batch_is_full(n) && !n->ready;
    n->is_marking = work_item_has_sent(n->item);
}

/* Returns whether evictions are suspended because no node is ready, in which case the readiness taints are about to be
 * removed. A NoExecute taint that a user has set is always enforced. */
static bool is_on_hold(const struct watched_node *n)
{
    if (!lifecycle_is_disrupted(n->controller)) return false;
    struct mp taints = doc_path(n->object->body, "spec.taints");
    mp_each(it, taints)
        if (mp_is(mp_get(it.value, "effect"), "NoExecute") && !taint_is_by_readiness(it.value))
            return false;
    return true;
}

/* The deletion also sets the DisruptionTarget condition, which lets a Job's pod failure policy distinguish it from a
 * failure of the pod itself. */
static struct command *delete_command(const struct watched_node *n, const struct object *pod,
                                      const char *reason, const char *message)
{
    struct command *c = command_condition(pod, n->controller->reconciler.queue.user, n->cause,
                                          "DisruptionTarget", "True", reason, message);
    c->op = COMMAND_DELETE;
    return c;
}

static void evict_one(struct watched_node *n, const struct object *pod)
{
    struct node_lifecycle *l = n->controller;
    recorder_event(l->recorder, pod, "Normal", "TaintManagerEviction",
                   "Marking for deletion Pod %s/%s", pod->id->ns, pod->id->name);
    work_item_send(n->item, delete_command(n, pod, "DeletionByTaintManager",
                                           "Taint manager: deleting due to NoExecute taint"));
}

/* Returns the monotonic time at which the pod must be evicted, or UINT64_MAX if it may stay. A toleration counts from
 * when it first limits this pod, which may be long after the node got its first taint. */
static uint64_t eviction_due_ms(struct watched_node *n, const struct object *pod)
{
    const struct uid *uid = &pod->id->uid;
    int64_t tolerated_s = pod->deleted_s ? -1 : node_tolerated_s(n->object, pod);
    if (tolerated_s < 0 || tolerated_s > UINT32_MAX) {
        map_del(&n->tolerating, uid, sizeof *uid);
        return UINT64_MAX;
    }
    uintptr_t since_ms = (uintptr_t)map_get(&n->tolerating, uid, sizeof *uid);
    if (!since_ms) {
        since_ms = n->controller->clock_ms;
        map_put(&n->tolerating, uid, sizeof *uid,
                (void *)since_ms); // NOLINT(performance-no-int-to-ptr)
    }
    return lifecycle_due_ms(n->controller, since_ms + (uint64_t)tolerated_s * 1000);
}

void node_evict_pods(struct watched_node *n)
{
    struct node_lifecycle *l = n->controller;
    if (is_on_hold(n)) {
        work_item_requeue_at(n->item, l->now_ms + RETRY_MS);
        return;
    }
    size_t count;
    mem_auto struct object **pods = node_pods(n, &count);
    for (size_t i = 0; i < count && !batch_is_full(n); i++) {
        uint64_t due_ms = eviction_due_ms(n, pods[i]);
        if (due_ms <= l->now_ms && rate_limit_take(&l->evictions, l->now_ms))
            evict_one(n, pods[i]);
        else if (due_ms != UINT64_MAX)
            work_item_requeue_at(n->item, due_ms > l->now_ms ? due_ms : l->now_ms + RETRY_MS / 10);
    }
}

/* Force-deletes the pod. If its finalizers keep it, the next call marks it as failed. */
static void abandon_one(struct watched_node *n, const struct object *pod, const char *message)
{
    if (pod_is_forced(pod)) {
        pod_mark_failed(n->item, pod);
        return;
    }
    /* A pod that has finished was not disrupted, and a Job's pod failure policy must not think so. */
    struct command *c =
        pod_is_finished(pod)
            ? command_on(COMMAND_DELETE, pod, n->controller->reconciler.queue.user, n->cause)
            : delete_command(n, pod, "DeletionByPodGC", message);
    c->grace_s = 0;
    work_item_send(n->item, c);
}

/* A Job would otherwise wait for the lost node to report the pod's end. With legacy behavior, a forced deletion is
 * enough to get the pod replaced. */
static void fail_forced_pods_of_jobs(struct watched_node *n)
{
    if (!mp_is(mp_get(status_condition(n->object->status, "Ready"), "status"), "Unknown") ||
        !legacy_behavior_is_enabled(legacy_holder(n->controller->reconciler.world)))
        return;
    size_t count;
    mem_auto struct object **pods = node_pods(n, &count);
    for (size_t i = 0; i < count && !batch_is_full(n); i++)
        if (pod_is_forced(pods[i]) && pod_is_tracked(pods[i])) pod_mark_failed(n->item, pods[i]);
}

/* The pods are deleted without a grace period, because no agent will confirm their termination and their volumes are
 * needed elsewhere. */
void node_abandon_pods(struct watched_node *n)
{
    if (status_condition_is_true(n->object->status, "Ready")) return;
    struct mp taint = node_out_of_service(n->object);
    if (taint.type != MP_MAP) {
        fail_forced_pods_of_jobs(n);
        return;
    }
    size_t count;
    mem_auto struct object **pods = node_pods(n, &count);
    for (size_t i = 0; i < count && !batch_is_full(n); i++) {
        if (pods[i]->deleted_s ||
            !taints_tolerated(doc_path(pods[i]->body, "spec.tolerations"), taint))
            abandon_one(n, pods[i], "PodGC: node is out of service");
    }
}

void node_delete_pods(struct watched_node *n)
{
    struct node_lifecycle *l = n->controller;
    uint64_t due_ms = lifecycle_due_ms(l, n->since_ms + l->times.gone_node_ms);
    if (l->now_ms < due_ms) {
        work_item_requeue_at(n->item, due_ms);
        return;
    }
    size_t count;
    mem_auto struct object **pods = node_pods(n, &count);
    for (size_t i = 0; i < count && !batch_is_full(n); i++)
        abandon_one(n, pods[i], "PodGC: node no longer exists");
}
