/* Selects the nodes that `logship up` waits for: all regular nodes, and the first AWAITED_SIMULATED_MAX simulated
 * nodes. */
#pragma once

#include "base/buf.h"
#include "setup/local/cluster_dir.h"

/* Thousands of simulated nodes take minutes to join, so `logship up` waits only for this many of them. */
enum { AWAITED_SIMULATED_MAX = 100 };

/* Appends the API path that lists the awaited nodes. If the cluster has more than AWAITED_SIMULATED_MAX simulated
 * nodes, the path selects the awaited nodes by name, because a list of 100,000 nodes is 150 MB long. */
void awaited_nodes_put_path(const struct cluster_settings *s, struct buf *out);
