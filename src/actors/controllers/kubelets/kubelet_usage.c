/* Polls each ready kubelet for the CPU and memory usage of its node and pods, as metrics-server does in Kubernetes. The
 * metrics are stored together with those that Logship's node agents report
 * (actors/remote_nodes/usage/usage_table.h). */
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/system/api_call.h"
#include "base/mem.h"
#include "proto/node/kubelet.h"
#include "proto/object/condition.h"

enum {
    PERIOD_MAX_MS = 15 * 1000,
    CALLS_MAX = 128, /* The limit on concurrent requests, each of which needs a socket. */
    /* A poll is postponed by this long when CALLS_MAX requests are in flight. */
    CROWDED_MS = 250,
    /* The first Event is recorded after this many failures, because a kubelet that has just started has no metrics
     * yet. */
    FAILURES_TO_TELL = 3,
    FAILURES_BETWEEN_EVENTS = 40,
};

struct kubelet_usage {
    struct reconciler reconciler;
    struct recorder *recorder;
    struct map polls; /* Maps a node name to its struct kubelet_poll. */
    uint32_t period_ms, calls;
};

struct kubelet_poll {
    struct kubelet_usage *controller;
    istr node;
    struct api_call *call; /* The request that is in flight, or NULL if there is none. */
    uint64_t next_ms;
    unsigned failures; /* The number of consecutive failed polls. */
};

static struct kubelet_usage *usage_of(struct reconciler *r)
{
    return container_of(r, struct kubelet_usage, reconciler);
}

static bool is_polled(const struct object *node)
{
    return node && node_runs_kubelet(node) && status_condition_is_true(node->status, "Ready");
}

static void poll_free(struct kubelet_poll *p)
{
    if (p && p->call) {
        p->call->done = NULL;
        p->controller->calls--;
    }
    mem_free(p);
}

/* A kubelet's metrics are trusted only for pods that are bound to its own node. */
static const struct object *poll_find_pod(void *ctx, struct str ns_name, struct str name)
{
    const struct kubelet_poll *p = ctx;
    istr ns = ns_name.n ? istr_find(ns_name) : NULL;
    const struct object *pod =
        ns && name.n ? world_get(p->controller->reconciler.world, kind_pod, ns, name) : NULL;
    return pod && pod->node == p->node ? pod : NULL;
}

static void poll_failed(struct kubelet_poll *p, const struct api_call *call)
{
    const struct object *node =
        world_get(p->controller->reconciler.world, kind_node, NULL, istr_str(p->node));
    if (++p->failures % FAILURES_BETWEEN_EVENTS != FAILURES_TO_TELL || !node) return;
    buf_auto struct buf address = BUF_INIT;
    if (node_server_address(call->kubelet, &address, NULL)) return;
    recorder_event(
        p->controller->recorder, node, "Warning", "FailedGetUsage",
        "The masters cannot read CPU and memory usage from the kubelet at %s: %s. They must reach "
        "that port, and the kubelet's clientCAFile must have the cluster's CA",
        address.data, call->err.text);
}

static void poll_answered(struct api_call *call)
{
    struct kubelet_poll *p = call->data;
    struct reconciler *r = &p->controller->reconciler;
    struct host *host = system_host(r->system);
    p->call = NULL;
    p->controller->calls--;
    if (!system_leads(r->system)) return;
    work_queue_add(&r->queue, kind_node, NULL, istr_str(p->node), 0);
    if (call->err.code) {
        poll_failed(p, call);
        return;
    }
    struct usage_report *report = kubelet_usage_read(doc_root(call->answer), poll_find_pod, p);
    report->at_ms = host->wall_ms(host);
    report->arrived_ms = controller_now_ms(r->system);
    usage_table_put(system_usage(r->system), p->node, report);
    p->failures = 0;
}

static struct kubelet_poll *poll_get(struct kubelet_usage *u, struct str name)
{
    struct kubelet_poll *p = map_get(&u->polls, name.p, name.n);
    if (p) return p;
    p = mem_new(struct kubelet_poll);
    *p = (struct kubelet_poll){.controller = u, .node = istr_get(name)};
    map_put(&u->polls, p->node, name.n, p);
    return p;
}

static void usage_reconcile(struct reconciler *r, struct work_item *item)
{
    struct kubelet_usage *u = usage_of(r);
    struct str name = work_item_name(item);
    struct object *node = world_get(r->world, kind_node, NULL, name);
    buf_auto struct buf address = BUF_INIT;
    if (!is_polled(node) || node_server_address(node, &address, NULL)) {
        poll_free(map_del(&u->polls, name.p, name.n));
        return;
    }
    struct kubelet_poll *p = poll_get(u, name);
    if (p->call) return;
    if (r->queue.now_ms < p->next_ms) {
        work_item_requeue_at(item, p->next_ms);
    } else if (u->calls == CALLS_MAX) {
        work_item_requeue_at(item, r->queue.now_ms + CROWDED_MS);
    } else {
        u->calls++;
        p->next_ms = r->queue.now_ms + u->period_ms;
        p->call = api_call_to_kubelet(node, KUBELET_SUMMARY_TARGET);
        api_call_start(r->system, p->call, poll_answered, p);
    }
}

static bool can_call(const struct reconciler *r)
{
    return system_get_options(r->system)->api_caller != NULL;
}

static void usage_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    if (any->id->kind == kind_node && can_call(r) &&
        (is_polled(change->after) || is_polled(change->before)))
        work_queue_add(&r->queue, kind_node, NULL, object_name(any), change->revision);
}

static void queue_if_polled(struct work_queue *q, const struct object *node, uint64_t cause)
{
    if (is_polled(node)) work_queue_add(q, kind_node, NULL, object_name(node), cause);
}

static void usage_add_all(struct reconciler *r)
{
    if (can_call(r)) work_queue_scan(&r->queue, kind_node, NULL, queue_if_polled, 0);
}

static void usage_init(struct reconciler *r, const struct controller_times *times)
{
    struct kubelet_usage *u = usage_of(r);
    /* Polling at least as often as autoscalers are evaluated gives each evaluation fresh metrics. */
    u->period_ms =
        times->autoscaler_sync_ms < PERIOD_MAX_MS ? times->autoscaler_sync_ms : PERIOD_MAX_MS;
    u->recorder = recorder_new(r->system, "kubelet-usage", r->queue.user);
}

static void usage_free(struct reconciler *r)
{
    struct kubelet_usage *u = usage_of(r);
    struct kubelet_poll *p;
    for (size_t i = 0; (p = map_next(&u->polls, &i));) poll_free(p);
    map_free(&u->polls);
    recorder_free(u->recorder);
}

static const struct reconciler_type usage_type = {
    .name = "kubelet-usage",
    .user = "system:serviceaccount:kube-system:node-controller",
    .size = sizeof(struct kubelet_usage),
    .init = usage_init,
    .free = usage_free,
    .changed = usage_changed,
    .add_all = usage_add_all,
    .reconcile = usage_reconcile};
const struct controller kubelet_usage_controller = {.reconciler = &usage_type};
