/* Compares where pods run in two cluster states. Pods are counted per workload and node, because the pods of a workload
 * are interchangeable and their replacements get new names. This module does no I/O. */
#pragma once

#include "actors/objects/world/world.h"

struct placement { /* The pods of one workload on one node. */
    istr ns, workload, node;
    size_t pods[2]; /* The number of pods in each of the two states. */
};
struct placements {
    struct placement *items;
    size_t count, cap;
};

/* Adds the pods in `w` that have not terminated. `side` is 0 for the first state and 1 for the second. */
void placements_add(struct placements *p, struct world *w, unsigned side);
/* Sorts the items, and merges those with the same workload and node. Call it after both states have been added. */
void placements_merge(struct placements *p);
/* Returns how many pods run on a different node than in the first state. */
size_t placements_moved(const struct placements *p);
/* Returns how many nodes have pods in the given state. DaemonSet pods do not count, because they run on nearly every
 * node. */
size_t placements_nodes(const struct placements *p, unsigned side);
/* Appends a line for each workload that has fewer scheduled pods than in the first state, such as "shop Deployment/web:
 * 3 of 5 pods are missing, 2 wait for a node". Returns the total number of missing pods. */
size_t placements_put_missing(const struct placements *p, struct buf *out);
/* Appends a table of the differences, with `names` as the column titles of the two states. Appends nothing if there are
 * no differences. */
void placements_write(const struct placements *p, const char *const names[2], struct buf *out);
void placements_free(struct placements *p);
