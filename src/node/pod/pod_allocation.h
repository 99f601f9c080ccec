/* Decides whether a node has room for the resize of one of its pods, and describes a resize that
 * has to wait. Real and simulated nodes share this. Pure. */
#ifndef LOGSHIP_NODE_POD_POD_ALLOCATION_H
#define LOGSHIP_NODE_POD_POD_ALLOCATION_H

#include "proto/object/pod_resize.h"
#include "proto/record/record.h"

/* CPU and memory, both in thousandths. */
struct allocation {
    int64_t milli[RESIZABLE_COUNT];
};
struct allocation allocation_of_node(struct str cpu, struct str memory);
/* Adds the requests and the overhead of a pod's spec. */
void allocation_add_pod(struct allocation *sum, struct mp spec);

/* The state of the condition PodResizePending. */
struct resize_pending {
    const char *reason; /* "Deferred" or "Infeasible"; NULL if no resize is pending */
    char message[160];
    int64_t since_s;
};
bool resize_is_deferred(const struct resize_pending *pending);

struct resize_request {
    struct mp allocated, desired; /* two specs of the pod */
    struct allocation node;       /* what the node offers */
    struct allocation used;       /* what all of its pods have been allocated, including this one */
};
/* Returns true if the desired resources fit, and updates `pending` in either case. A request that
 * does not grow always fits. */
bool allocation_admits(const struct resize_request *request, int64_t now_s,
                       struct resize_pending *pending);

/* Returns the body `desired` with the resources of the spec `allocated`, as a new reference. */
struct doc *allocation_keep(const struct doc *desired, struct mp allocated);

/* Adds the condition PodResizePending, if a resize is pending. */
void allocation_add_condition(const struct resize_pending *pending, uint64_t generation,
                              struct record_list *conditions);

#endif
