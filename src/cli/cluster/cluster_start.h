/* Starting the processes of a local cluster. */
#ifndef LOGSHIP_CLI_CLUSTER_CLUSTER_START_H
#define LOGSHIP_CLI_CLUSTER_CLUSTER_START_H

#include "cli/cluster/processes.h"

/* The options with which `logship node` and `logship simnodes` find the masters. */
void cluster_join_options(const struct cluster_dir *d, struct arg_list *a);

/* Starts one process unless it runs, and prints a line in both cases. */
int cluster_start(const struct cluster_dir *d, struct processes *p, const char *name,
                  const struct arg_list *a, struct error *err);
/* The master in member slot K. */
int cluster_start_master(const struct cluster_dir *d, const struct passed_options *given,
                         struct processes *p, unsigned k, struct error *err);
/* The master in slot K has run before, and its data is gone. */
bool cluster_master_is_lost(const struct cluster_dir *d, unsigned k);

#endif
