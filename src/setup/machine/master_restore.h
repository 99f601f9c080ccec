/* Implements `logship init --restore`: creates the data directory of a single new master on this machine, after
 * checking that this is safe. */
#pragma once

#include "history/backup/single/restore.h"
#include "setup/backup/fetch_args.h"
#include "setup/machine/machine.h"

/* Restores from `path`, which is a backup or a master's data directory. Returns E_CONFLICT if the data belongs to
 * another cluster, if this machine lacks the matching seal key, or if a majority of the old masters is running. */
int master_restore_data(struct machine *m, const char *path, const char *branch,
                        struct restore_result *out, struct error *err);

/* If *source is the location of scheduled backups, downloads the chosen state into the machine's data directory and
 * points *source to it. It also writes the keys and sets the master's options that the machine lacks. Otherwise it
 * only checks the options. */
MUST_CHECK int master_fetch_backup(struct machine *m, const struct fetch_args *args,
                                   const char **source, struct error *err);
/* Removes the downloaded backup, if there is one. */
void master_fetch_discard(const struct machine *m);
