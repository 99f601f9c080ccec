/* The pod ranges of nodes (spec.podCIDRs): which are in use, and which one a new node gets.
 *
 * Nodes that ask for it get a /24 of the cluster's IPv4 range and a /64 of its IPv6 range. Others
 * bring ranges of their own. No two nodes have ranges that overlap, and a node keeps its ranges as
 * long as it exists. What was decided and is not folded yet is held, as for Services
 * (service_allocations.h). Belongs to admission; core thread only. */
#ifndef LOGSHIP_ACTORS_ADMISSION_ADDRESSES_NODE_RANGES_H
#define LOGSHIP_ACTORS_ADMISSION_ADDRESSES_NODE_RANGES_H

#include "actors/objects/command/decision.h"
#include "base/tree.h"
#include "proto/scalar/address.h"

struct cluster_range {
    struct ip_range range;
    struct ip next; /* where the search for a free one begins: behind the one that was given last */
    bool full;
};

struct node_ranges {
    struct world *world;
    struct cluster_range cluster[2];
    unsigned cluster_count;
    struct tree used; /* by the last address of each range */
    struct list holds;
};

/* One range of each family, or count 0: 10.244.0.0/16. */
void node_ranges_init(struct node_ranges *n, struct world *w, const struct ip_range *ranges,
                      unsigned count);
void node_ranges_free(struct node_ranges *n);
void node_ranges_changed(struct node_ranges *n, const struct change *c);
void node_ranges_restored(struct node_ranges *n);
/* Holds the ranges in the body that a decided command leaves (or NULL). */
void node_ranges_hold(struct node_ranges *n, struct command *c, struct doc *body);
void node_ranges_release(struct command *c); /* nothing happens when it holds nothing */

/* A range in use that overlaps with this one: *node is whose. */
bool node_ranges_find(const struct node_ranges *n, struct ip_range range, istr *node);
/* The next free one of the cluster's range number i. False: it is full. */
bool node_ranges_choose(struct node_ranges *n, unsigned i, struct ip_range *out);

#endif
