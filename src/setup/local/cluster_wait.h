/* Waits until a newly started local cluster is ready for use. Both functions print their outcome for the user. */
#pragma once

#include "base/buf.h"
#include "setup/local/cluster_dir.h"
#include "setup/local/processes.h"

/* Waits until the masters have elected a leader. Returns an error if too few masters are running, after 30 s in
 * which no master was loading its data, or after 30 minutes. */
int cluster_wait_masters(const struct cluster_dir *d, const struct processes *p, struct error *err);
/* Describes which node processes have just been started, and when. They are the entries of `processes` from index
 * `first` on. */
struct nodes_started {
    const struct processes *processes;
    size_t first;
    int64_t at_s; /* The start time, in Unix seconds. */
};
/* Waits for at most 30 s until the nodes have joined and are ready. Nodes that run containers need a second or two. A
 * missing node is not an error, because it may still join later and the cluster works without it. */
void cluster_wait_nodes(const struct cluster_dir *d, const struct nodes_started *started);

/* Thousands of simulated nodes take minutes to join, so `logship up` waits only for this many of them. */
enum { AWAITED_SIMULATED_MAX = 100 };

/* Appends the API path that lists the awaited nodes. If the cluster has more than AWAITED_SIMULATED_MAX simulated
 * nodes, the path selects the awaited nodes by name, because a list of 100,000 nodes is 150 MB long. */
void awaited_nodes_put_path(const struct cluster_settings *s, struct buf *out);
