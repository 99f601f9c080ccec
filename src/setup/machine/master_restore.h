/* Implements `logship init --restore`: creates the data directory of a single new master on this machine, after
 * checking that this is safe. */
#pragma once

#include "history/backup/restore.h"
#include "setup/machine/machine.h"

/* Restores from `path`, which is a backup or a master's data directory. Returns E_CONFLICT if the data belongs to
 * another cluster, if this machine lacks the matching seal key, or if a majority of the old masters is running. */
int master_restore_data(struct machine *m, const char *path, struct restore_result *out,
                        struct error *err);
/* Makes the first check of master_restore_data, which asks only the masters that this machine knows. */
int master_restore_check_stopped(const struct machine *m, struct error *err);
