/* Assigns pod CIDRs to kubelet Nodes that have none, like the nodeipam controller of Kubernetes. Admission chooses the
 * ranges (actors/admission/addresses/node_ranges.h) from the same pool as for Logship's node agents, which request
 * theirs when they join. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "proto/node/kubelet.h"

enum { RETRY_MS = 10 * 1000 }; /* The interval between attempts while all ranges are in use. */

struct node_ipam {
    struct reconciler reconciler;
    struct recorder *recorder;
};

static struct node_ipam *ipam_of(struct reconciler *r)
{
    return container_of(r, struct node_ipam, reconciler);
}

static bool needs_ranges(const struct object *node)
{
    return node && !node->deleted_s && !doc_path(node->body, "spec.podCIDRs").count &&
           node_runs_kubelet(node);
}

static void ipam_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *node = world_get(r->world, kind_node, NULL, work_item_name(item));
    if (!needs_ranges(node)) return;
    struct command *c = command_on_version(COMMAND_UPDATE, node, r->queue.user, item->cause);
    c->body = doc_ref(node->body);
    c->wants_ranges = true;
    work_item_send(item, c);
}

static void ipam_answered(struct reconciler *r, struct work_item *item, const struct command *c,
                          const struct result *result)
{
    (void)c;
    if (result->http >= 400 || !needs_ranges(result->object)) return;
    item->paused_until_ms = controller_now_ms(r->system) + RETRY_MS;
    recorder_event(ipam_of(r)->recorder, result->object, "Normal", "CIDRNotAvailable",
                   "Node %s status is now: CIDRNotAvailable", result->object->id->name);
}

static void queue_if_needed(struct work_queue *q, const struct object *node, uint64_t cause)
{
    if (needs_ranges(node)) work_queue_add(q, kind_node, NULL, object_name(node), cause);
}

static void ipam_changed(struct reconciler *r, const struct change *change)
{
    const struct object *o = change->after;
    if (o && o->id->kind == kind_node) queue_if_needed(&r->queue, o, change->revision);
}

static void ipam_add_all(struct reconciler *r)
{
    work_queue_scan(&r->queue, kind_node, NULL, queue_if_needed, 0);
}

static void ipam_init(struct reconciler *r, const struct controller_times *times)
{
    (void)times;
    ipam_of(r)->recorder = recorder_new(r->system, "cidrAllocator", r->queue.user);
}

static void ipam_free(struct reconciler *r)
{
    recorder_free(ipam_of(r)->recorder);
}

static const struct reconciler_type ipam_type = {
    .name = "node-ipam",
    .user = "system:serviceaccount:kube-system:node-controller",
    .size = sizeof(struct node_ipam),
    .init = ipam_init,
    .free = ipam_free,
    .changed = ipam_changed,
    .add_all = ipam_add_all,
    .reconcile = ipam_reconcile,
    .answered = ipam_answered};
const struct controller node_ipam_controller = {.duties = {"nodeipam"}, .reconciler = &ipam_type};
