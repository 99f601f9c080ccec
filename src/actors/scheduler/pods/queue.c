#include "actors/scheduler/pods/queue.h"

#include "actors/scheduler/pods/pod_devices.h"
#include "actors/scheduler/pods/volumes.h"
#include "base/mem.h"

#include <assert.h>
#include <xxhash.h>

struct pod_group_key {
    int64_t priority;
    uint64_t order;
};

static int compare_u64(uint64_t a, uint64_t b)
{
    return a < b ? -1 : a > b;
}

static int pod_group_order(const void *key, const struct tree_node *node)
{
    const struct pod_group_key *k = key;
    const struct pod_group *group = container_of(node, struct pod_group, node);
    if (k->priority != group->id.priority) return k->priority > group->id.priority ? -1 : 1;
    return compare_u64(k->order, group->order);
}

static int pod_order(const void *key, const struct tree_node *node)
{
    return compare_u64(*(const uint64_t *)key, container_of(node, struct pending, node)->order);
}

static int retry_order(const void *key, const struct tree_node *node)
{
    const struct pending *a = key, *b = container_of(node, struct pending, node);
    return a->due_ms != b->due_ms ? compare_u64(a->due_ms, b->due_ms)
                                  : compare_u64(a->order, b->order);
}

static uint32_t tree_priority(uint64_t order)
{
    return (uint32_t)XXH3_64bits(&order, sizeof order);
}

struct pending *pod_group_first(const struct pod_group *group)
{
    return container_of(tree_first(&group->pods), struct pending, node);
}

struct pending *pod_group_after(const struct pod_group *group, uint64_t order)
{
    uint64_t from = order + 1;
    struct tree_node *node = tree_ceiling(&group->pods, &from);
    return node ? container_of(node, struct pending, node) : NULL;
}

bool queue_has_group(const struct queue *q, const struct pod_group_id *id)
{
    return map_get(&q->groups, id, sizeof *id) != NULL;
}

static struct pod_group *pod_group_get(struct queue *q, const struct pod_group_id *id)
{
    struct pod_group *group = map_get(&q->groups, id, sizeof *id);
    if (group) return group;
    group = mem_new(struct pod_group);
    group->id = *id;
    group->blocked = true; /* An empty group cannot be in the ready tree. */
    group->pods.compare = pod_order;
    list_init(&group->link);
    list_init(&group->reporting);
    map_put(&q->groups, &group->id, sizeof group->id, group);
    return group;
}

static void pod_group_unblock(struct queue *q, struct pod_group *group)
{
    list_remove(&group->link);
    group->blocked = false;
    group->order = pod_group_first(group)->order;
    struct pod_group_key key = {group->id.priority, group->order};
    tree_insert(&q->ready, &key, &group->node, tree_priority(group->order));
}

void queue_block(struct queue *q, struct pod_group *group)
{
    assert(!group->blocked);
    tree_remove(&q->ready, &group->node);
    group->blocked = true;
    list_push(&q->blocked, &group->link);
}

/* Ready groups are sorted by their first pod, so a group must be reinserted when that pod changes. */
static void pod_group_reorder(struct queue *q, struct pod_group *group)
{
    if (group->blocked || pod_group_first(group)->order == group->order) return;
    tree_remove(&q->ready, &group->node);
    pod_group_unblock(q, group);
}

static void pod_group_free(struct queue *q, struct pod_group *group)
{
    if (!group->blocked) tree_remove(&q->ready, &group->node);
    map_del(&q->groups, &group->id, sizeof group->id);
    list_remove(&group->link);
    list_remove(&group->reporting);
    buf_free(&group->message);
    reason_history_free(&group->reasons);
    mem_free(group);
}

bool queue_wake(struct queue *q)
{
    if (list_empty(&q->blocked)) return false;
    pod_group_unblock(q, container_of(q->blocked.next, struct pod_group, link));
    return true;
}

void queue_wake_group(struct queue *q, struct pod_group *group)
{
    if (group->blocked) pod_group_unblock(q, group);
}

void queue_enter(struct queue *q, struct pending *p, const struct pod_group_id *id)
{
    assert(!p->group && !p->assumed && !p->is_later);
    struct pod_group *group = pod_group_get(q, id);
    bool fresh = group->pods.root == NULL;
    tree_insert(&group->pods, &p->order, &p->node, tree_priority(p->order));
    p->group = group;
    if (fresh)
        pod_group_unblock(q, group);
    else
        pod_group_reorder(q, group);
    if (p->order <= group->reported_upto) group->reported_upto = p->order - 1;
    if (group->blocked && !p->nominated && list_empty(&group->reporting))
        list_push(&q->reporting, &group->reporting);
}

void queue_leave(struct queue *q, struct pending *p)
{
    if (p->is_later) tree_remove(&q->later, &p->node);
    p->is_later = false;
    list_remove(&p->claiming);
    struct pod_group *group = p->group;
    if (!group) return;
    tree_remove(&group->pods, &p->node);
    p->group = NULL;
    if (group->pods.root)
        pod_group_reorder(q, group);
    else
        pod_group_free(q, group);
}

void queue_retry_at(struct queue *q, struct pending *p, uint64_t due_ms)
{
    assert(!p->group && !p->assumed);
    queue_leave(q, p);
    p->due_ms = due_ms;
    p->is_later = true;
    tree_insert(&q->later, p, &p->node, tree_priority(p->order));
}

struct pending *queue_due(struct queue *q, uint64_t now_ms)
{
    if (!q->later.count) return NULL;
    struct pending *p = container_of(tree_first(&q->later), struct pending, node);
    if (p->due_ms > now_ms) return NULL;
    queue_leave(q, p);
    return p;
}

struct pending *queue_first(const struct queue *q)
{
    struct tree_node *node = tree_first(&q->ready);
    return node ? pod_group_first(container_of(node, struct pod_group, node)) : NULL;
}

struct pending *queue_find(const struct queue *q, const struct uid *uid)
{
    return map_get(&q->by_uid, uid, sizeof *uid);
}

struct pending *queue_add(struct queue *q, const struct object *pod)
{
    struct pending *p = mem_new(struct pending);
    p->uid = pod->id->uid;
    p->ns = pod->id->ns;
    p->order = pod->id->created_revision;
    p->body = doc_ref(pod->body);
    list_init(&p->claiming);
    map_put(&q->by_uid, &p->uid, sizeof p->uid, p);
    return p;
}

void queue_remove(struct queue *q, struct pending *p)
{
    queue_leave(q, p);
    map_del(&q->by_uid, &p->uid, sizeof p->uid);
    doc_unref(p->body);
    if (p->moved_need) device_need_unref(p->devices->index, p->moved_need);
    pod_devices_free(p->devices);
    pod_with_claims_free(p->with_claims);
    mem_free(p);
}

void queue_init(struct queue *q)
{
    *q = (struct queue){.ready.compare = pod_group_order, .later.compare = retry_order};
    list_init(&q->blocked);
    list_init(&q->reporting);
    list_init(&q->claiming);
}

void queue_clear(struct queue *q)
{
    struct pending *p;
    for (size_t i = 0; (p = map_next(&q->by_uid, &i));) queue_remove(q, p);
    map_free(&q->by_uid);
    map_free(&q->groups);
    q->assumed_with_claims = 0;
}
