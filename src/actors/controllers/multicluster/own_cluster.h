/* What a cluster says about itself in a cluster set. The controller and the API's handlers both read it, on the core
 * thread. */
#pragma once

#include "actors/system/system.h"
#include "kube/multicluster/import.h"

/* Returns the cluster's ID if it is a member of a cluster set, and an empty string otherwise. A cluster is a member if
 * it has a ClusterSetMember with its own ID as the name. The result is valid until the world changes. */
struct str own_cluster_id(struct world *w);
/* Returns the ranges of --cluster-cidr. Nodes that choose their own ranges, as those of `logship up` do, add the /16 or
 * /48 around them. If all nodes do, --cluster-cidr is left out. The call visits all nodes. */
struct import_ranges own_cluster_pod_ranges(struct system *s);
/* Computes the same in steps. A zeroed walk is at the start. */
struct pod_range_walk {
    struct world_cursor cursor;
    struct import_ranges own; /* The ranges around those that nodes have chosen. */
    bool uses_configured;
};
/* Visits a few more nodes. Returns true and fills `out` if they were the last. */
bool own_cluster_walk_pod_ranges(struct system *s, struct pod_range_walk *walk,
                                 struct import_ranges *out);
struct import_ranges own_cluster_service_ranges(const struct system *s);
