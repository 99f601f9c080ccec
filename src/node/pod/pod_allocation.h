/* Decides whether a node has the capacity for an in-place resize of one of its pods, and describes a resize that has to
 * wait. Both real and simulated nodes use this code. It does no I/O. */
#pragma once

#include "proto/object/pod_resize.h"
#include "proto/record/record.h"

/* An amount of CPU and memory, in thousandths of a core and of a byte. */
struct allocation {
    int64_t milli[RESIZABLE_COUNT];
};
struct allocation allocation_of_node(struct str cpu, struct str memory);
/* Adds the resource requests and the overhead of a pod's spec to `sum`. */
void allocation_add_pod(struct allocation *sum, struct mp spec);

/* The state of the pod's PodResizePending condition. */
struct resize_pending {
    /* The reason is "Deferred" or "Infeasible", or NULL if no resize is pending. */
    const char *reason;
    char message[160];
    int64_t since_s;
};
bool resize_is_deferred(const struct resize_pending *pending);

/* Orders two deferred resizes, given the desired specs of their pods: by descending priority, then Guaranteed pods
 * first, and then by the longest wait. The kubelet's first key, whether a request grows, is not needed, because no
 * other resize is ever deferred. */
int resize_compare_deferred(struct mp a, uint64_t a_since_ms, struct mp b, uint64_t b_since_ms);

struct resize_request {
    /* The pod's spec with its currently allocated resources, and its spec with the desired resources. */
    struct mp allocated, desired;
    struct allocation node; /* The node's allocatable resources. */
    /* The resources allocated to all pods on the node, including this pod. */
    struct allocation used;
};
/* Returns whether the desired resources fit on the node, and updates `pending` in either case. A request that does not
 * grow always fits. */
bool allocation_admits(const struct resize_request *request, int64_t now_s,
                       struct resize_pending *pending);

/* Returns a new reference to a copy of the pod body `desired` in which the resources are those of the spec
 * `allocated`. */
struct doc *allocation_keep(const struct doc *desired, struct mp allocated);

/* Adds the condition PodResizePending, if a resize is pending. */
void allocation_add_condition(const struct resize_pending *pending, uint64_t generation,
                              struct record_list *conditions);
