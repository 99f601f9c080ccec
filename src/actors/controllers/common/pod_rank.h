/* Keeps pods in the order of pods_rank (pods.h) while they change, so that finding the next pod to delete does not
 * require reading all of them. */
#pragma once

#include "base/tree.h"
#include "proto/object/object.h"

struct pod_ranking { /* A zeroed ranking is empty. */
    struct map pods, nodes;
    struct tree order; /* The nodes that have pods left to take, ordered by their first pod. */
    size_t taken;      /* The number of pods that have been taken but not removed. */
};

/* Adds a pod or replaces its previous version. The ranking borrows the pod. */
void pod_ranking_put(struct pod_ranking *r, struct object *pod);
/* The pod need not be in the ranking. */
void pod_ranking_remove(struct pod_ranking *r, const struct object *pod);
/* Returns the first pod that has not been taken yet, or NULL. It still counts for its node until it is removed. */
struct object *pod_ranking_take(struct pod_ranking *r);
void pod_ranking_clear(struct pod_ranking *r);
