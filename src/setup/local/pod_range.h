/* The pod network of a local cluster is 10.N.0.0/16, and each node gets a /24 of it. Clusters on the same machine need
 * different values of N, because their nodes share the machine's network. N is chosen outside the default Service
 * range. */
#pragma once

#include "proto/node/local_pod_ranges.h"
#include "setup/local/cluster_dir.h"

/* Returns the N of the cluster's pod network 10.N.0.0/16. */
unsigned pod_range_of(const struct cluster_settings *s);
/* Returns the address of node K, which is the first host address of its pod range. The caller frees the result with
 * mem_free. */
char *pod_range_node_address(const struct cluster_settings *s, unsigned k);
/* Chooses N for a new cluster. It is derived from the API port if that range is free on this machine, and is otherwise
 * the next free one. This function blocks. */
unsigned pod_range_choose(unsigned long long api_port);
/* Chooses N as pod_range_choose does, given which ranges are taken. It does no I/O. */
unsigned pod_range_pick(unsigned long long api_port, const bool taken[POD_RANGES]);
