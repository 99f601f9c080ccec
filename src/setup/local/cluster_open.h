/* Opens the directory of a local cluster in order to start it, and applies the options of `logship up`. */
#pragma once

#include "setup/local/settings_change.h"

/* Creates the cluster if it does not exist, and otherwise applies the options that can still be changed. Returns
 * E_CONFLICT if an option is rejected or a port is in use. In that case, nothing is created, changed or started. */
int cluster_open(struct cluster_dir *d, const char *path, const struct settings_given *given,
                 struct error *err);
