/* Inside the node lifecycle controller: it finds nodes that are silent, taints nodes by their
 * conditions, and removes pods from nodes that are unwell or gone. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_NODE_LIFECYCLE_NODE_LIFECYCLE_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_NODE_LIFECYCLE_NODE_LIFECYCLE_INTERNAL_H

#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "base/rate_limit.h"

struct node_zone {
    istr name; /* "REGION/ZONE" */
    uint32_t nodes, ready;
    uint64_t evicted_ms; /* when a node of the zone was last tainted NoExecute; 0: never */
};

struct watched_node {
    struct node_lifecycle *controller;
    istr name;
    struct object *object;    /* the world's version; NULL: only pods name it, it does not exist */
    struct map pods;          /* uid -> struct object, the world's version */
    struct list by_heartbeat; /* in heard or awaited; not linked: silent for too long */
    struct work_item *item;   /* while it is being reconciled */
    uint64_t heartbeat_ms;
    uint64_t since_ms; /* when this leader first saw it tainted NoExecute, or missing; 0: never */
    struct node_zone *zone; /* NULL: it is left out when lost nodes are counted */
    bool ready;
    bool awaited;        /* it is in the list of that name */
    bool may_be_evicted; /* its turn has come to be tainted NoExecute, as it is not ready */
    bool marks_pods;     /* its pods have to be set to not ready */
    bool is_marking;     /* the commands of its last attempt did that */
    uint64_t cause;
};

enum { RUSH_NODES = 8 };

struct node_lifecycle {
    struct reconciler reconciler;
    struct controller_times times;
    struct recorder *recorder;
    struct map nodes;        /* name -> struct watched_node */
    struct list heard;       /* nodes with a recent heartbeat, the oldest first */
    struct list awaited;     /* nodes that this leader has not heard of yet, and still waits for */
    struct map zones;        /* name -> struct node_zone */
    uint32_t counted, ready; /* nodes of all zones */
    bool was_disrupted;
    uint64_t arrived_ms[RUSH_NODES]; /* a ring: when the last awaited nodes were heard */
    unsigned arrivals;
    uint64_t now_ms;
    struct rate_limit evictions;
};

/* node_index.c: nodes, and the pods on them. */
struct watched_node *node_find_or_make(struct node_lifecycle *l, istr name);
void node_release(struct watched_node *n); /* frees it if it has no object and no pods */
void node_enqueue(struct watched_node *n, uint64_t revision); /* revision 0: no change caused it */
void node_heard(struct watched_node *n, uint64_t now_ms);
static inline bool node_is_silent(const struct watched_node *n)
{
    return list_empty(&n->by_heartbeat);
}
void node_pod_changed(struct node_lifecycle *l, const struct object *before, struct object *after,
                      uint64_t revision);
/* The caller calls node_release afterwards. */
void node_object_changed(struct node_lifecycle *l, struct watched_node *n, bool existed,
                         struct object *after, uint64_t revision);
void nodes_clear(struct node_lifecycle *l);
/* The pods on the node, oldest first; freed by the caller. */
struct object **node_pods(const struct watched_node *n, size_t *count);

/* node_zones.c */
/* Counts the node as it is now, in place of what was counted for it before. */
void node_count_in_zone(struct watched_node *n, bool ready);
void zones_free(struct node_lifecycle *l);
/* If no node is ready, the network of the masters is the likelier cause: the pods stay. */
static inline bool lifecycle_is_disrupted(const struct node_lifecycle *l)
{
    return l->counted && !l->ready;
}
/* Whether an unready node may be tainted NoExecute now. If not, it is put into the queue for the
 * time when it may. */
bool node_may_be_evicted(struct watched_node *n);

/* node_taints.c: from a node's conditions to its taints, and what taints mean for pods. */
/* The status with all conditions Unknown; a new reference, or NULL if they are already. */
struct doc *node_unknown_status(const struct object *node, int64_t now_s);
/* The body with the taints that the conditions require; a new reference, or NULL if it has them.
 * no_execute: whether an unready node also gets the taint that evicts its pods. */
struct doc *node_tainted_body(const struct object *node, bool no_execute, int64_t now_s);
bool node_lacks_no_execute(const struct object *node); /* it is unready, but not tainted so */
bool node_has_no_execute(const struct object *node);
bool taint_is_by_readiness(struct mp taint); /* not-ready or unreachable */
/* For how many seconds the pod tolerates the node's NoExecute taints; -1: forever. */
int64_t node_tolerated_s(const struct object *node, const struct object *pod);

/* node_labels.c: the body with the beta labels that it should have. `changed` is a reference to a changed
 * body, which is taken over, or NULL for the node's own. NULL: nothing has to be written. */
struct doc *node_labelled_body(const struct object *node, struct doc *changed);

/* node_lease.c */
void node_lease_make(const struct watched_node *n); /* unless the node has one */
void node_lease_end(const struct watched_node *n);  /* writes down when it was last heard */

/* pod_eviction.c */
void node_mark_pods(struct watched_node *n);
void node_evict_pods(struct watched_node *n);
void node_abandon_pods(struct watched_node *n); /* if it is out of service */
void node_delete_pods(struct watched_node *n);  /* of a node that does not exist */

#endif
