/* Counts the nodes that lack space for a pod, for the message that explains why it is unschedulable. The summaries in a
 * shared ranking usually decide this for whole subtrees of nodes. Only the core thread may use it. */
#pragma once

#include "actors/scheduler/ranking/reasons.h"
#include "actors/scheduler/ranking/shared_ranking.h"

/* The numbers of nodes that lack a free pod slot and each resource. */
struct shortages {
    uint32_t pod_slot, fixed[RESOURCE_FIXED];
    uint32_t *extended; /* One element for each extended resource of the pod. */
};

struct shortages shortages_begin(const struct pod_view *pod);
/* Adds the shortages to the reasons, and frees them. */
void shortages_end(struct shortages *s, const struct pod_view *pod, struct reasons *r);

/* Adds the shortages of one node, and returns whether it has any. */
bool shortages_add_node(struct shortages *s, const struct node_row *row,
                        const struct pod_view *pod);

struct shortage_count {
    const struct shared_ranking *ranking;
    const struct pod_view *pod;
    struct shortages *shortages;
    /* Called for each node that has no shortage, unless it is NULL. */
    node_visit_fn *visit;
    void *ctx;
    uint64_t checks; /* The number of subtrees that have been checked. */
};
/* Adds the shortages of all nodes of a class, and returns the number of nodes that have none. */
uint32_t shortages_add_class(struct shortage_count *c, const struct node_class *class);
