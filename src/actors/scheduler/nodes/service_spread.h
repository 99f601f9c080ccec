/* Lets a Service stand in for the owner of the ownerless pods that it selects, so that they are spread like replicas
 * (spread.h). A Service's pods are counted only once such a pod has had to be placed. This code does no I/O and runs on
 * the core thread. */
#pragma once

#include "actors/controllers/common/selector_index.h"
#include "actors/scheduler/nodes/node_table.h"
#include "actors/scheduler/nodes/spread.h"

struct service_spread {
    const struct node_table *nodes;
    struct spread *spread;
    struct map by_uid;
    struct selector_index all, counted;
    uint64_t last_owner;
};
/* Forgets all Services, and removes their counts. */
void service_spread_clear(struct service_spread *s);
/* Follows a change of a Service. One of the versions may be NULL. */
void service_spread_put(struct service_spread *s, const struct object *before,
                        const struct object *after);
/* Returns the owner under which the pod's peers are counted, or 0 if no Service selects the pod. */
uint64_t service_spread_owner(struct service_spread *s, const struct pod_view *pod);
/* Adds `by` pods with this view to the counts of their Services. It does nothing for pods that have an owner. */
void service_spread_add(struct service_spread *s, const struct pod_view *pod, uint32_t node,
                        uint32_t zone, int by);
