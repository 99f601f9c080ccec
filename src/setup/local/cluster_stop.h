/* Stops a local cluster. */
#pragma once

#include "setup/local/cluster_dir.h"

/* Sends SIGTERM to every process, and SIGKILL to those that are still running after 10 s. Then removes the nodes'
 * containers, unless `leave_containers` is set. Prints a line for each process. */
void cluster_stop(const struct cluster_dir *d, bool leave_containers);
/* Stops the named process as cluster_stop does. Does nothing if the process has already exited. */
void cluster_stop_one(const struct cluster_dir *d, const char *name);
