/* Declarations that the files of the node lifecycle controller share. The controller detects nodes that have stopped
 * sending heartbeats (silent nodes), taints nodes according to their conditions, and removes pods from nodes that are
 * unhealthy or no longer exist. */
#pragma once

#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "base/rate_limit.h"

struct node_zone {
    istr name; /* The zone's name in the form "REGION/ZONE". */
    uint32_t nodes, ready;
    /* The time from which the pause before this zone's next NoExecute taint is counted, or 0 if there is no pause. It
     * is set when a node is cleared for that taint. */
    uint64_t evicted_ms;
};

struct watched_node {
    struct node_lifecycle *controller;
    istr name;
    /* The current version of the Node, borrowed from the world. It is NULL if pods refer to a Node that does not
     * exist. */
    struct object *object;
    /* Maps the UID of each pod on the node to its current struct object, which is borrowed from the world. */
    struct map pods;
    /* Links the node into the controller's `heard` or `awaited` list. A silent node is in neither. */
    struct list by_heartbeat;
    /* The node's work item. It is set only while the node is being reconciled. */
    struct work_item *item;
    uint64_t heartbeat_ms; /* The times in this and the next two fields are of lifecycle_clock. */
    /* The time since which this leader has seen the Node tainted NoExecute or missing, or 0 if it is neither. */
    uint64_t since_ms;
    /* Maps the UID of each pod with a limited toleration of the node's taints to the time from which it counts. */
    struct map tolerating;
    /* The node's zone, or NULL if the node is excluded from the counts of ready and lost nodes. */
    struct node_zone *zone;
    bool ready;
    bool awaited;    /* The node is in the controller's `awaited` list. */
    bool marks_pods; /* The node's pods still have to be marked as not ready. */
    /* The last reconciliation sent commands that mark the pods as not ready. They are repeated if one fails. */
    bool is_marking;
    /* The controller's `epoch` in which the zone's rate limit allowed the NoExecute taint, or 0 if it has not. */
    uint32_t cleared_in;
    uint32_t term; /* The controller's `term` in which the node's grace periods started. */
    uint64_t cause;
};

enum { RUSH_NODES = 8 };

struct node_lifecycle {
    struct reconciler reconciler;
    struct controller_times times;
    struct recorder *recorder;
    struct map nodes; /* Maps a node name to its struct watched_node. */
    /* The nodes with a recent heartbeat, ordered from the oldest heartbeat to the newest. */
    struct list heard;
    /* The nodes whose first heartbeat this leader is still waiting for. Index 1 has the ready ones. */
    struct list awaited[2];
    size_t awaited_ready;
    /* The names of the nodes whose heartbeat arrived before the Node was delivered to the controller. */
    struct map heard_early;
    struct map zones; /* Maps a zone name to its struct node_zone. */
    /* The number of nodes in all zones, and the number of those that are ready. */
    uint32_t counted, ready;
    bool was_disrupted;
    /* An epoch begins when the cluster loses its last ready node or regains one. It restarts eviction pacing. */
    uint32_t epoch;
    uint64_t epoch_ms;
    bool has_led;
    uint32_t term; /* How often the controller has regained the leadership. */
    /* A ring buffer of the times at which the most recent awaited nodes sent their first heartbeat. */
    uint64_t arrived_ms[RUSH_NODES];
    unsigned arrivals;
    uint64_t now_ms,
        clock_ms; /* The monotonic clock and lifecycle_clock at the start of the turn. */
    struct rate_limit evictions;
};

/* Converts the current monotonic time to the clock of grace periods and tolerations. That clock stands still while the
 * controller catches up and while this process is paused, because those times must not count against any node. */
static inline uint64_t lifecycle_clock(const struct node_lifecycle *l, uint64_t now_ms)
{
    enum { STANDSTILL_MS = 500 };
    bool runs =
        l->reconciler.subscriber.leads && now_ms > l->now_ms && now_ms - l->now_ms < STANDSTILL_MS;
    return l->clock_ms + (runs ? now_ms - l->now_ms : 0);
}

/* Returns the monotonic time at which lifecycle_clock reaches `clock_ms`, or the present if it already has. */
static inline uint64_t lifecycle_due_ms(const struct node_lifecycle *l, uint64_t clock_ms)
{
    return l->now_ms + (clock_ms > l->clock_ms ? clock_ms - l->clock_ms : 0);
}

/* --- node_index.c: nodes and the pods on them --- */
struct watched_node *node_find_or_make(struct node_lifecycle *l, istr name);
/* Frees the index entry if its Node does not exist and it has no pods. */
void node_release(struct watched_node *n);
/* Queues the node. `revision` is the change that caused this, or 0 if no change did. */
void node_enqueue(struct watched_node *n, uint64_t revision);
/* Records a heartbeat of the node, and queues the node if it was silent. */
void node_record_heartbeat(struct watched_node *n, uint64_t now_ms);
/* Starts the grace period of a node that has not reported to this leader yet. */
void node_await(struct watched_node *n);
/* Restarts the node's grace periods if they stem from an earlier time as the leader. */
void node_enter_term(struct watched_node *n);
/* Removes the node from the lists of heard and awaited nodes, which makes it silent. */
void node_unlink(struct watched_node *n);
static inline bool node_is_silent(const struct watched_node *n)
{
    return list_empty(&n->by_heartbeat);
}
void node_pod_changed(struct node_lifecycle *l, const struct object *before, struct object *after,
                      uint64_t revision);
/* Updates the entry and the zone counts after a change of its Node, and queues the node. The caller must call
 * node_release afterwards. */
void node_object_changed(struct node_lifecycle *l, struct watched_node *n, bool existed,
                         struct object *after, uint64_t revision);
void nodes_clear(struct node_lifecycle *l);
/* Returns the pods on the node, oldest first. The caller frees the array with mem_free. */
struct object **node_pods(const struct watched_node *n, size_t *count);

/* --- node_zones.c --- */
/* Replaces the node's previous contribution to the zone counts with its current zone and readiness. */
void node_count_in_zone(struct watched_node *n, bool ready);
void zones_free(struct node_lifecycle *l);
/* Returns whether no node at all is ready. The likelier cause is then the masters' own network, so pods are not
 * evicted. */
static inline bool lifecycle_is_disrupted(const struct node_lifecycle *l)
{
    return l->counted && !l->ready;
}
/* Returns whether a node that is not ready may be tainted NoExecute now. The first true result counts against the
 * zone's rate limit. If that limit delays the taint, the node is requeued for a later attempt. */
bool node_may_be_evicted(struct watched_node *n);

/* --- node_taints.c: derives taints from conditions, and evaluates them for pods --- */
/* Returns the node's status with Ready and the pressure conditions set to Unknown, or NULL if they already are. The
 * caller releases the result with doc_unref. */
struct doc *node_unknown_status(const struct object *node, int64_t now_s);
/* Returns the node's body with the taints that its conditions require, or NULL if it already has exactly those.
 * `no_execute` says whether a node that is not ready also gets the NoExecute taint that evicts its pods. The caller
 * releases the result with doc_unref. */
struct doc *node_tainted_body(const struct object *node, bool no_execute, int64_t now_s);
/* Returns whether the node is not ready but does not have the corresponding NoExecute taint yet. */
bool node_lacks_no_execute(const struct object *node);
bool node_has_no_execute(const struct object *node);
/* Returns whether this is the not-ready or the unreachable taint. */
bool taint_is_by_readiness(struct mp taint);
/* Returns for how many seconds the pod tolerates the node's NoExecute taints, or -1 if it does so forever. */
int64_t node_tolerated_s(const struct object *node, const struct object *pod);

/* Returns the node's body with its beta labels updated, or NULL if nothing has to be written (node_labels.c). `changed`
 * is an already modified body to start from, whose reference the function takes over, or NULL to start from the node's
 * own body. */
struct doc *node_labeled_body(const struct object *node, struct doc *changed);

/* --- node_lease.c --- */
/* Creates the node's Lease unless it already exists. */
void node_lease_create(struct node_lifecycle *l, const struct object *node);
/* Writes the time of the last heartbeat to the Lease of a node that has gone silent. */
void node_lease_end(const struct watched_node *n);

/* --- pod_eviction.c --- */
/* Sets the Ready condition of the node's ready pods to False, and records an Event for each of them. */
void node_mark_pods_not_ready(struct watched_node *n);
void node_evict_pods(struct watched_node *n);
/* Force-deletes the pods of a node that is not ready and has the out-of-service taint. Pods that tolerate the taint are
 * kept unless they are already being deleted. Without the taint, it may mark force-deleted pods of Jobs as failed. */
void node_abandon_pods(struct watched_node *n);

/* Returns whether the pod was deleted without a grace period, so that only its finalizers keep it. */
static inline bool pod_is_forced(const struct object *pod)
{
    return pod && pod->deleted_s && !pod->grace_s;
}
/* Force-deletes the pods of a node that does not exist, once it has been missing for gone_node_ms. */
void node_delete_pods(struct watched_node *n);
