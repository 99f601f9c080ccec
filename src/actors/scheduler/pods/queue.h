/* The pods that wait for a node, in the order in which they get one: by priority, then by age.
 *
 * Pods of one priority and shape (pod_view.h) form a group. What does not fit the first pod of a
 * group fits none of them, so a group is tried, blocked and woken as a whole: a hundred thousand
 * pods that fit nowhere cost one look at the nodes. Pods for which other pods leave a node form a
 * group of their own. A pending pod is in its group, or its binding is on its way, or it waits in
 * `later` for a retry. Pure; core thread. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_PODS_QUEUE_H
#define LOGSHIP_ACTORS_SCHEDULER_PODS_QUEUE_H

#include "actors/scheduler/pods/pod_view.h"
#include "base/list.h"
#include "base/map.h"
#include "base/tree.h"
#include "proto/object/object.h"

struct pod_group_id {
    struct digest shape; /* placer_class */
    int64_t priority;
    istr nominated; /* see struct pending */
};

struct pod_group {
    struct tree_node node; /* in queue.ready, while it is not blocked */
    struct list link;      /* in queue.blocked, while it is */
    struct list reporting; /* in queue.reporting, while its pods lack the current message */
    struct pod_group_id id;
    bool blocked;     /* no node fits: waits for queue_wake */
    uint64_t order;   /* of its first pod, while it is ready */
    struct tree pods; /* by order; never empty */
    /* The last attempt, for placer_helped. */
    bool tried;        /* in vain */
    uint64_t tried_at; /* sequence of the node table at that time */
    /* Why no node fits, and how far that is reported (report.c). */
    struct buf message;        /* empty: not known yet */
    size_t first_half;         /* of the message: without what it says of preemption */
    uint64_t message_sequence; /* sequence of the node table that it describes */
    uint64_t message_ms;       /* when it was made */
    bool message_is_new;       /* it differs from the one that is being reported */
    uint64_t reported_upto;    /* pods up to this order have their report */
    uint64_t report_started_ms;
};

struct pending {
    struct tree_node node;   /* in its group */
    struct list link;        /* in queue.later */
    struct pod_group *group; /* NULL: in none */
    struct uid uid;
    istr ns;
    uint64_t order;   /* the revision that created the pod: the same order on every master */
    struct doc *body; /* a reference: the version that it is queued and counted by */
    struct pod_with_claims *with_claims; /* if it has PersistentVolumeClaims; else NULL */
    istr assumed;         /* the node that its binding names, while that is on its way, or while its
                         claims get their volumes there; else NULL */
    struct list claiming; /* in queue.claiming, while they do */
    uint64_t claiming_ms; /* since then */
    istr nominated;       /* the node where other pods go to make room for it; else NULL */
    uint32_t
        nominations_sent; /* commands on their way that write `nominated` into the pod's status */
    uint32_t refusals;    /* of its bindings, by admission */
    uint64_t due_ms;      /* in queue.later until then */
    uint64_t arrived_ms;  /* when this leader learned of it */
};

struct queue {
    struct map by_uid, groups;
    struct tree ready; /* groups, by priority and then by their first pod */
    struct list blocked, later, reporting, claiming;
};

void queue_init(struct queue *q);
void queue_clear(struct queue *q); /* frees all pods and groups */
struct pending *queue_find(const struct queue *q, const struct uid *uid);
/* Makes a pending pod that is in no group yet. */
struct pending *queue_add(struct queue *q, const struct object *pod);
void queue_remove(struct queue *q, struct pending *p);
bool queue_has_group(const struct queue *q, const struct pod_group_id *id);
/* Puts the pod into this group. */
void queue_enter(struct queue *q, struct pending *p, const struct pod_group_id *id);
/* Takes the pod out of its group, or out of `later`. */
void queue_leave(struct queue *q, struct pending *p);
void queue_retry_at(struct queue *q, struct pending *p, uint64_t due_ms);
/* Takes the next pod out of `later` whose time has come; or NULL. */
struct pending *queue_due(struct queue *q, uint64_t now_ms);
/* The next pod to be given a node, left in its group; or NULL. */
struct pending *queue_first(const struct queue *q);
void queue_block(struct queue *q, struct pod_group *group);
void queue_wake(struct queue *q); /* makes all blocked groups ready */
void queue_wake_group(struct queue *q, struct pod_group *group);
struct pending *pod_group_first(const struct pod_group *group);
/* The first pod after this order; or NULL. */
struct pending *pod_group_after(const struct pod_group *group, uint64_t order);

#endif
