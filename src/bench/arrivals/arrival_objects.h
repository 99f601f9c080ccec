/* Reduces pods and nodes to the fields that affect scheduling, and builds the objects that a replay creates. Fields are
 * copied from an allow-list, so images, commands, environment variables, volumes and annotations never leave the
 * machine. This code does no I/O.
 *
 * A replay stays apart from everything else in its cluster. Its objects have the label ARRIVAL_LABEL and names that
 * start with "replay-". Its pods select its nodes, and a taint keeps other pods off them. */
#pragma once

#include "bench/arrivals/arrivals.h"

#define ARRIVAL_LABEL           "bench.logship/replay"
#define ARRIVAL_GPU             "nvidia.com/gpu"
#define ARRIVAL_GPU_LABEL       "nvidia.com/gpu.product"
#define ARRIVAL_NAMESPACE_LABEL "kubernetes.io/metadata.name"
/* The name of a pod begins with this prefix and its index. */
#define ARRIVAL_POD_PREFIX "replay-"

enum { ARRIVAL_NAME_SIZE = 64 };
/* Writes the name that a node or namespace has in the replay. Any text results in a valid DNS label. */
void arrival_name(struct str original, char out[ARRIVAL_NAME_SIZE]);

/* A pod that is created again gets a new name, so that a late request for its predecessor cannot hit it. */
void arrival_pod_name(uint32_t index, unsigned restarts, char out[ARRIVAL_NAME_SIZE]);

/* The original of a pod. */
struct arrival_source {
    struct str ns;
    struct mp ns_labels;
    struct mp pod; /* A map with "metadata" and "spec". */
    /* The GPU models that the pod accepts, as in "|A10|T4|", if its node affinity says nothing else. Otherwise NULL. */
    const char *gpu_models;
};
/* Returns the pod's template, and adds the Namespace and PriorityClass that it needs to the prerequisites. */
const struct arrival_template *arrival_template_of(struct arrivals *a, struct arrival_source from);
/* Returns the state of a node. That is `previous`, which may be NULL, if nothing relevant has changed. */
const struct arrival_node_state *arrival_node_state_of(struct arrivals *a,
                                                       const struct arrival_node_state *previous,
                                                       struct mp labels, struct mp spec,
                                                       struct mp allocatable);

/* These append the object that a replay creates, as msgpack. `scheduler` is a schedulerName, or NULL. */
void arrival_put_pod(const struct arrivals *a, uint32_t index, unsigned restarts,
                     const char *scheduler, struct buf *out);
/* A probe is a pod outside the trace that fits on any node with this capacity. */
void arrival_put_probe(const char *name, const struct arrival_amounts *capacity,
                       const char *scheduler, struct buf *out);
void arrival_put_node(const struct arrival_node *node, const struct arrival_node_state *state,
                      struct buf *out);
