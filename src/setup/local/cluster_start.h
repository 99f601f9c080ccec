/* Starts the processes of a local cluster. */
#pragma once

#include "setup/local/processes.h"

/* Appends the options that `logship node` and `logship simnodes` need to find the masters and join the cluster. */
void cluster_join_options(const struct cluster_dir *d, struct arg_list *a);

/* Starts the named process unless it is already running. Prints a status line in both cases. */
int cluster_start(const struct cluster_dir *d, struct processes *p, const char *name,
                  const struct arg_list *a, struct error *err);
/* Starts the master in member slot K, as cluster_start does. */
int cluster_start_master(const struct cluster_dir *d, const struct passed_options *given,
                         struct processes *p, unsigned k, struct error *err);
/* Returns whether the master in slot K has run before and has since lost its data. */
bool cluster_master_is_lost(const struct cluster_dir *d, unsigned k);
