/* The node lifecycle controller. A node that stops sending heartbeats becomes Unknown, is tainted, and has its pods
 * evicted. Pods are not evicted if all nodes are lost at once.
 *
 * Heartbeats are not written to the log and are known only in the leader's memory, so a new leader grants every node a
 * full grace period. The consequences of missing heartbeats are logged: the condition Ready=Unknown, the taints and the
 * evictions. All times use the leader's monotonic clock. */
#include "actors/controllers/node_lifecycle/node_lifecycle.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/node_lifecycle/node_lifecycle_internal.h"
#include "actors/objects/volumes/drivers.h"
#include "base/mem.h"

enum { STANDSTILL_MS = 500, RUSH_GRACE_PERIODS = 5 };

static struct node_lifecycle *controller_of(struct reconciler *r)
{
    return container_of(r, struct node_lifecycle, reconciler);
}

void node_lifecycle_heartbeat(struct subscriber *s, istr node, uint64_t now_ms)
{
    struct node_lifecycle *l = container_of(s, struct node_lifecycle, reconciler.subscriber);
    struct watched_node *n = map_get(&l->nodes, node, strlen(node));
    if (!n || !n->object) return;
    node_record_heartbeat(n, now_ms);
    node_lease_create(n);
}

size_t node_lifecycle_awaited(struct subscriber *s, struct buf *names)
{
    enum { NAMED = 5 };
    struct node_lifecycle *l = container_of(s, struct node_lifecycle, reconciler.subscriber);
    size_t count = 0;
    list_each(it, &l->awaited)
    {
        const struct watched_node *n = container_of(it, struct watched_node, by_heartbeat);
        if (!n->ready) continue;
        if (count < NAMED) buf_printf(names, "%s%s", count ? ", " : "", n->name);
        count++;
    }
    if (count > NAMED) buf_puts(names, " and others");
    return count;
}

/* Returns whether nodes are still connecting to this leader at a high rate. Thousands of nodes may need longer than one
 * grace period to connect to a new leader, and while they keep arriving, the missing ones are likely to follow. */
static bool nodes_rush_in(const struct node_lifecycle *l)
{
    return l->arrivals >= RUSH_NODES &&
           l->now_ms < l->arrived_ms[l->arrivals % RUSH_NODES] + l->times.node_grace_ms / 8;
}

/* Removes the nodes whose last heartbeat is at least `silence_ms` old from the list, and queues them. */
static void find_silent_in(struct node_lifecycle *l, struct list *nodes, uint64_t silence_ms)
{
    while (!list_empty(nodes)) {
        struct watched_node *n = container_of(nodes->next, struct watched_node, by_heartbeat);
        if (l->now_ms < n->heartbeat_ms + silence_ms) return;
        n->awaited = false;
        list_remove(&n->by_heartbeat);
        node_enqueue(n, 0);
    }
}

static void find_silent_nodes(struct node_lifecycle *l)
{
    uint64_t grace_ms = l->times.node_grace_ms;
    find_silent_in(l, &l->awaited, nodes_rush_in(l) ? RUSH_GRACE_PERIODS * grace_ms : grace_ms);
    find_silent_in(l, &l->heard, grace_ms);
}

/* If the node has just gone silent, writes its Unknown status, records an Event, and writes the time of its last
 * heartbeat to its Lease. Otherwise, updates its beta labels, and its taints to match its status. */
static void update_node(struct watched_node *n)
{
    struct node_lifecycle *l = n->controller;
    int64_t now_s = controller_wall_s(l->reconciler.system);
    struct doc *status = node_is_silent(n) ? node_unknown_status(n->object, now_s) : NULL;
    if (status) {
        recorder_event(l->recorder, n->object, "Normal", "NodeNotReady",
                       "Node %s status is now: NodeNotReady", n->name);
        struct command *c =
            command_on_version(COMMAND_STATUS, n->object, l->reconciler.queue.user, n->cause);
        c->status = status;
        work_item_send(n->item, c);
        node_lease_end(n);
        return; /* The taints are updated after the status has been committed. */
    }
    bool no_execute =
        node_lacks_no_execute(n->object) ? node_may_be_evicted(n) : !lifecycle_is_disrupted(l);
    struct doc *body =
        node_labeled_body(n->object, node_tainted_body(n->object, no_execute, now_s));
    if (!body) return;
    struct command *c =
        command_on_version(COMMAND_UPDATE, n->object, l->reconciler.queue.user, n->cause);
    c->body = body;
    work_item_send(n->item, c);
}

static void lifecycle_reconcile(struct reconciler *r, struct work_item *item)
{
    struct str name = work_item_name(item);
    struct watched_node *n = map_get(&controller_of(r)->nodes, name.p, name.n);
    if (!n) return;
    n->marks_pods |= n->is_marking && item->is_retry;
    n->is_marking = false;
    n->item = item;
    if (n->object) {
        update_node(n);
        if (!work_item_has_sent(item) && n->marks_pods) node_mark_pods_not_ready(n);
        if (!work_item_has_sent(item)) node_abandon_pods(n);
        if (!work_item_has_sent(item) && node_has_no_execute(n->object)) node_evict_pods(n);
    } else if (n->pods.count) {
        node_delete_pods(n);
    }
    n->item = NULL;
}

static uint64_t add_pause(uint64_t then_ms, uint64_t gap_ms, uint64_t now_ms)
{
    return then_ms + gap_ms < now_ms ? then_ms + gap_ms : now_ms;
}

/* Compensates for a pause of `gap_ms` of this process or its machine. Heartbeats during the pause were lost, so that
 * time must not count against any node. */
static void skip_pause(struct node_lifecycle *l, uint64_t gap_ms, uint64_t now_ms)
{
    struct watched_node *n;
    for (size_t i = 0; (n = map_next(&l->nodes, &i));) {
        n->heartbeat_ms = add_pause(n->heartbeat_ms, gap_ms, now_ms);
        if (n->since_ms) n->since_ms = add_pause(n->since_ms, gap_ms, now_ms);
    }
    for (unsigned i = 0; i < RUSH_NODES; i++)
        l->arrived_ms[i] = add_pause(l->arrived_ms[i], gap_ms, now_ms);
}

static int by_name(const void *left, const void *right)
{
    const struct watched_node *a = *(struct watched_node *const *)left;
    const struct watched_node *b = *(struct watched_node *const *)right;
    return strcmp(a->name, b->name);
}

/* Returns all nodes sorted by name. The processing order is visible in the log, and hash table order is not
 * reproducible. */
static struct watched_node **sorted_nodes(const struct node_lifecycle *l)
{
    struct watched_node **all = mem_alloc((l->nodes.count + 1) * sizeof(struct watched_node *)), *n;
    size_t count = 0;
    for (size_t i = 0; (n = map_next(&l->nodes, &i));) all[count++] = n;
    qsort(all, count, sizeof(struct watched_node *), by_name);
    return all;
}

/* Queues all nodes that are not ready when the last ready node is lost or the first one returns, because their taints
 * change then. It also restarts the pacing of evictions, so each node waits for its turn in its zone again. */
static void follow_disruption(struct node_lifecycle *l)
{
    if (l->was_disrupted == lifecycle_is_disrupted(l)) return;
    l->was_disrupted = !l->was_disrupted;
    mem_auto struct watched_node **all = sorted_nodes(l);
    for (size_t i = 0; i < l->nodes.count; i++) {
        all[i]->may_be_evicted = false;
        if (all[i]->zone) all[i]->zone->evicted_ms = l->now_ms;
        if (all[i]->object && !all[i]->ready) node_enqueue(all[i], 0);
    }
}

static void lifecycle_turn(struct reconciler *r, uint64_t now_ms)
{
    struct node_lifecycle *l = controller_of(r);
    if (now_ms - l->now_ms >= STANDSTILL_MS) skip_pause(l, now_ms - l->now_ms, now_ms);
    l->now_ms = now_ms;
    find_silent_nodes(l);
    follow_disruption(l);
}

/* Returns whether this controller or the volume attach controller made the change. Their writes do not show that the
 * node is alive. */
static bool is_own_write(const struct node_lifecycle *l, const struct change *c)
{
    return str_eq(c->txn->user, istr_str(l->reconciler.queue.user)) ||
           str_is(c->txn->user, ATTACH_USER);
}

static void lifecycle_changed(struct reconciler *r, const struct change *c)
{
    struct node_lifecycle *l = controller_of(r);
    const struct object *any = change_object(c);
    if (any->id->kind == kind_pod) {
        node_pod_changed(l, c->before, c->after, c->revision);
    } else if (any->id->kind == kind_node) {
        struct watched_node *n = node_find_or_make(l, istr_get(object_name(any)));
        bool is_heartbeat =
            c->type == EVENT_CREATED ||
            (!is_own_write(l, c) && (c->type == EVENT_STATUS || c->type == EVENT_CONDITION));
        node_object_changed(l, n, c->before != NULL, c->after, c->revision);
        if (c->after && is_heartbeat)
            node_record_heartbeat(n, controller_now_ms(l->reconciler.system));
        node_release(n);
    } else if (any->id->kind == kind_lease && c->after && !is_own_write(l, c) &&
               str_is(istr_str(any->id->ns), "kube-node-lease")) {
        struct watched_node *n = map_get(&l->nodes, any->id->name, any->id->name_len);
        if (n && n->object) node_record_heartbeat(n, controller_now_ms(l->reconciler.system));
    }
}

static void lifecycle_restored(struct reconciler *r)
{
    struct node_lifecycle *l = controller_of(r);
    nodes_clear(l);
    uint64_t now_ms = controller_now_ms(l->reconciler.system);
    for (struct actor *a = world_first(l->reconciler.world, kind_node, NULL); a;
         a = world_next(a, NULL)) {
        struct watched_node *n = node_find_or_make(l, istr_get(actor_name(a)));
        node_object_changed(l, n, false, a->object, a->object->revision);
        node_record_heartbeat(n, now_ms);
    }
}

static void node_await(struct watched_node *n)
{
    node_record_heartbeat(n, n->controller->now_ms);
    list_remove(&n->by_heartbeat);
    list_push(&n->controller->awaited, &n->by_heartbeat);
    n->awaited = true;
}

/* A new leader has seen no heartbeats, so all grace periods start now. */
static void lifecycle_add_all(struct reconciler *r)
{
    struct node_lifecycle *l = controller_of(r);
    l->now_ms = controller_now_ms(l->reconciler.system);
    l->evictions = rate_limit_full(l->times.evictions_per_s, l->times.eviction_burst);
    l->was_disrupted = lifecycle_is_disrupted(l);
    size_t count = l->nodes.count;
    mem_auto struct watched_node **all = sorted_nodes(l);
    for (size_t i = 0; i < count; i++) {
        struct watched_node *n = all[i];
        if (n->since_ms) n->since_ms = l->now_ms;
        if (n->object) node_await(n);
        n->marks_pods = !n->ready;
        n->may_be_evicted = false;
        node_enqueue(n, n->object ? n->object->revision : 0);
    }
    l->arrivals = 0;
}

static void lifecycle_init(struct reconciler *r, const struct controller_times *times)
{
    struct node_lifecycle *l = controller_of(r);
    l->times = *times;
    l->recorder = recorder_new(r->system, "node-controller", r->queue.user);
    list_init(&l->heard);
    list_init(&l->awaited);
}

static void lifecycle_free(struct reconciler *r)
{
    struct node_lifecycle *l = controller_of(r);
    nodes_clear(l);
    map_free(&l->nodes);
    zones_free(l);
    recorder_free(l->recorder);
}

static const struct reconciler_type lifecycle_type = {
    .name = "node-lifecycle",
    .user = "system:serviceaccount:kube-system:node-controller",
    .size = sizeof(struct node_lifecycle),
    .takes = "pods",
    .respects_budget = true,
    .init = lifecycle_init,
    .free = lifecycle_free,
    .changed = lifecycle_changed,
    .restored = lifecycle_restored,
    .add_all = lifecycle_add_all,
    .reconcile = lifecycle_reconcile,
    .turn = lifecycle_turn,
};

const struct controller node_lifecycle_controller = {.reconciler = &lifecycle_type};
