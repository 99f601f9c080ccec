/* Measures the load of a node, which is the last criterion for choosing one: the sum of its shares of CPU, memory and
 * pod slots in use with the new pod added, followed by its number of pods.
 *
 * The load is the sum of a part that depends only on the node, and a part that depends only on the pod's requests and
 * the node's rounded size. Nodes of about the same size are therefore in the same order for all pods, so that pods with
 * different requests can share a ranking. This code does no I/O. */
#pragma once

#include "actors/scheduler/nodes/node_table.h"

/* The load of a node on which the pod fits is always below 1 << LOAD_BITS. */
enum { LOAD_BITS = 28 };

/* A node's allocatable CPU and memory, rounded to eight significant bits. Nodes of one machine type usually differ by a
 * little memory, and the rounding makes them equal. Coarser rounding would favor some machine types over others,
 * which leaves more capacity stranded in a full cluster. */
struct node_size {
    uint64_t cpu, memory;
    /* These counts cover extended resources and ResourceSlices, and are rounded down to ACCELERATOR_BITS significant
     * bits. Nodes are grouped by their size, so a node changes its group when its accelerators are taken. */
    uint32_t accelerators, free_accelerators;
};
enum { ACCELERATOR_BITS = 4, ACCELERATORS_MAX = 1023 };
struct node_size node_size_of(const struct node_row *row);
/* Returns the part of the load that is the same for every pod. */
int32_t load_of_node(const struct node_row *row);
/* Returns the part of the load that the pod's requests add to a node of this size. */
int32_t load_of_requests(const struct node_size *size, const struct pod_view *pod);
/* Returns the load that is worth as much as this score, from 0 to 100, is to kube-scheduler. */
int32_t load_of_score(int64_t score);
/* Returns the shares of CPU and memory that belong to the free accelerators, which are below 1 << LOAD_BITS too. They
 * count against a node under every scoring strategy, so that pods first use what the accelerators cannot. */
int32_t load_of_accelerators(const struct node_size *size);
