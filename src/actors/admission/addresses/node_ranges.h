/* Tracks which pod ranges of nodes (spec.podCIDRs) are in use, and chooses the ranges for a new node.
 *
 * A node that requests ranges gets a /24 from the cluster's IPv4 range and a /64 from its IPv6 range. Other nodes
 * specify their own. The ranges of two nodes never overlap, and a node keeps its ranges for as long as it exists. The
 * ranges of a command that is decided but not folded yet are reserved, like the addresses of Services
 * (service_allocations.h). Admission owns this state, and only the core thread may use it. */
#pragma once

#include "actors/objects/command/decision.h"
#include "base/tree.h"
#include "proto/scalar/address.h"

struct cluster_range {
    struct ip_range range;
    /* The address at which the search for a free range starts. It follows the most recently assigned range. */
    struct ip next;
    bool full;
};

struct node_ranges {
    struct world *world;
    struct cluster_range cluster[2];
    unsigned cluster_count;
    struct tree used;     /* The ranges in use, ordered by their last address. */
    struct tree machines; /* The addresses of the nodes that are not simulated, each as a range. */
    struct tree numbers;  /* The ip_range_number of each range in use, as a range of one address. */
    struct list holds;
};

extern struct ip_range node_ranges_default; /* It is set before main runs, and never changes. */

/* `ranges` holds the cluster's pod ranges, at most one per IP family. If `count` is 0, the default is used. */
void node_ranges_init(struct node_ranges *n, struct world *w, const struct ip_range *ranges,
                      unsigned count);
void node_ranges_free(struct node_ranges *n);
void node_ranges_changed(struct node_ranges *n, const struct change *c);
void node_ranges_restored(struct node_ranges *n);
/* Reserves the pod ranges in `body`, which is the body that a decided command produces, or NULL. */
void node_ranges_hold(struct node_ranges *n, struct command *c, struct doc *body);
/* Releases the command's reserved ranges, if it has any. */
void node_ranges_release(struct command *c);

/* Returns whether a range in use overlaps with `range`, and if so stores the name of its node in *node. */
bool node_ranges_find(const struct node_ranges *n, struct ip_range range, istr *node);
/* Works like node_ranges_find for a range with the same ip_range_number, whose traffic would go to the same node. */
bool node_ranges_find_number(const struct node_ranges *n, struct ip_range range, istr *node);
/* Returns whether a node other than `except` has an address in `range`, and if so stores its name in *node. */
bool node_ranges_cover_node(const struct node_ranges *n, struct ip_range range, struct str except,
                            istr *node);
/* Finds the next free node range within n->cluster[i], without reserving it. Returns false if none is left. */
bool node_ranges_choose(struct node_ranges *n, unsigned i, struct ip_range *out);
