/* Where the pods of two states run, by workload and node: pods of one workload are alike, and new ones have
 * new names. Pure. */
#ifndef LOGSHIP_CLI_FORK_PLACEMENTS_H
#define LOGSHIP_CLI_FORK_PLACEMENTS_H

#include "actors/objects/world/world.h"

struct placement { /* pods of one workload on one node */
    char *ns, *workload, *node;
    size_t pods[2]; /* in each of the two states */
};
struct placements {
    struct placement *items;
    size_t count, cap;
};

/* Adds the pods of a state that have not ended. side: 0 or 1. */
void placements_add(struct placements *p, struct world *w, unsigned side);
/* Call it when both states were added. Sorts them and puts those of one workload and node together. */
void placements_sum(struct placements *p);
/* How many pods run on other nodes than in the first state. */
size_t placements_moved(const struct placements *p);
/* How many nodes have pods in this state, beside those of DaemonSets, which are on nearly every node. */
size_t placements_nodes(const struct placements *p, unsigned side);
/* Appends a line for each workload with fewer pods on nodes than in the first state, such as "shop Deployment/web: 3
 * of 5 pods are missing, 2 wait for a node". Returns how many are missing. */
size_t placements_put_missing(const struct placements *p, struct buf *out);
/* A table of what differs, below these names of the two states; nothing if they are alike. */
void placements_write(const struct placements *p, const char *const names[2], struct buf *out);
void placements_free(struct placements *p);

#endif
