/* Tracks the nodes, their heartbeats, and the pods that are bound to each node. */
#include "actors/controllers/common/controller.h"
#include "actors/controllers/common/pods.h"
#include "actors/controllers/node_lifecycle/node_lifecycle_internal.h"
#include "actors/objects/volumes/drivers.h"
#include "base/mem.h"
#include "proto/object/condition.h"

struct watched_node *node_find_or_make(struct node_lifecycle *l, istr name)
{
    struct watched_node *n = map_get(&l->nodes, name, strlen(name));
    if (n) return n;
    n = mem_new(struct watched_node);
    n->controller = l;
    n->name = name;
    n->term = l->term;
    list_init(&n->by_heartbeat);
    map_put(&l->nodes, name, strlen(name), n);
    return n;
}

static void node_free(struct watched_node *n)
{
    node_unlink(n);
    map_free(&n->pods);
    map_free(&n->tolerating);
    mem_free(n);
}

void node_release(struct watched_node *n)
{
    if (n->object || n->pods.count) return;
    map_del(&n->controller->nodes, n->name, strlen(n->name));
    node_free(n);
}

void node_enqueue(struct watched_node *n, uint64_t revision)
{
    if (revision) n->cause = revision;
    work_queue_add(&n->controller->reconciler.queue, kind_node, NULL, istr_str(n->name), n->cause);
}

struct object **node_pods(const struct watched_node *n, size_t *count)
{
    struct object **pods = mem_alloc((n->pods.count + 1) * sizeof(struct object *)), *pod;
    *count = 0;
    for (size_t i = 0; (pod = map_next(&n->pods, &i));) pods[(*count)++] = pod;
    pods_sort_by_age(pods, *count);
    return pods;
}

void node_unlink(struct watched_node *n)
{
    n->controller->awaited_ready -= n->awaited && n->ready;
    n->awaited = false;
    list_remove(&n->by_heartbeat);
}

void node_await(struct watched_node *n)
{
    struct node_lifecycle *l = n->controller;
    node_unlink(n);
    n->awaited = true;
    n->heartbeat_ms = l->clock_ms;
    list_push(&l->awaited[n->ready], &n->by_heartbeat);
    l->awaited_ready += n->ready;
}

void node_enter_term(struct watched_node *n)
{
    struct node_lifecycle *l = n->controller;
    if (n->term == l->term) return;
    n->term = l->term;
    if (n->since_ms) n->since_ms = l->clock_ms;
    map_free(&n->tolerating);
    if (n->object) node_await(n);
    n->marks_pods = !n->ready;
    n->cleared_in = 0;
}

void node_record_heartbeat(struct watched_node *n, uint64_t now_ms)
{
    struct node_lifecycle *l = n->controller;
    node_enter_term(n);
    bool was_silent = node_is_silent(n);
    n->heartbeat_ms = lifecycle_clock(l, now_ms);
    if (n->awaited) l->arrived_ms[l->arrivals++ % RUSH_NODES] = n->heartbeat_ms;
    node_unlink(n);
    list_push(&l->heard, &n->by_heartbeat);
    if (was_silent) node_enqueue(n, 0);
}

static bool is_abandoned(const struct watched_node *n)
{
    return n->object && !n->ready && node_out_of_service(n->object).type == MP_MAP;
}

void node_pod_changed(struct node_lifecycle *l, const struct object *before, struct object *after,
                      uint64_t revision)
{
    if (after && after->node) {
        struct watched_node *n = node_find_or_make(l, after->node);
        bool is_new = map_put(&n->pods, &after->id->uid, sizeof after->id->uid, after) == NULL;
        if (is_new && !n->object && !n->since_ms)
            n->since_ms = lifecycle_clock(l, controller_now_ms(l->reconciler.system));
        bool is_deleted = after->deleted_s && before && !before->deleted_s;
        bool may_be_due = n->since_ms && (is_new || (before && before->body != after->body));
        may_be_due |= !n->ready && pod_is_forced(after) && !pod_is_forced(before);
        if (may_be_due || ((is_new || is_deleted) && is_abandoned(n))) node_enqueue(n, revision);
    } else if (!after && before->node) {
        struct watched_node *n = node_find_or_make(l, before->node);
        map_del(&n->pods, &before->id->uid, sizeof before->id->uid);
        map_del(&n->tolerating, &before->id->uid, sizeof before->id->uid);
        node_release(n);
    }
}

static void update_ready(struct watched_node *n)
{
    bool ready = n->object && status_condition_is_true(n->object->status, "Ready");
    if (n->ready && !ready) n->marks_pods = true;
    if (ready) n->cleared_in = 0;
    bool changes_list = n->awaited && n->ready != ready;
    if (changes_list) node_unlink(n);
    node_count_in_zone(n, ready);
    if (changes_list) node_await(n);
}

void node_object_changed(struct node_lifecycle *l, struct watched_node *n, bool existed,
                         struct object *after, uint64_t revision)
{
    n->object = after;
    update_ready(n);
    bool loses_pods = after ? node_has_no_execute(after) : n->pods.count > 0;
    if (!loses_pods || !after) map_free(&n->tolerating);
    if (!loses_pods)
        n->since_ms = 0;
    else if (!n->since_ms || existed != (after != NULL))
        n->since_ms = lifecycle_clock(l, controller_now_ms(l->reconciler.system));
    if (!after) node_unlink(n);
    node_enqueue(n, revision);
}

void nodes_clear(struct node_lifecycle *l)
{
    struct watched_node *n;
    for (size_t i = 0; (n = map_next(&l->nodes, &i));) node_free(n);
    map_free(&l->nodes);
    map_free(&l->heard_early);
    zones_free(l);
    l->counted = l->ready = 0;
}
