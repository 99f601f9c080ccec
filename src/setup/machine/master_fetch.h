/* Prepares `logship init --restore` from scheduled backups, on a machine that may have nothing of the cluster. */
#pragma once

#include "setup/backup/fetch_args.h"
#include "setup/machine/machine.h"

/* If *source is the location of scheduled backups, downloads the chosen state into the machine's data directory and
 * points *source to it. It also writes the keys and sets the master's options that the machine lacks. Otherwise it
 * only checks the options. */
MUST_CHECK int master_fetch_backup(struct machine *m, const struct fetch_args *args,
                                   const char **source, struct error *err);
/* Returns whether master_fetch_backup has set `source`. An equal path that the user gave does not count. */
MUST_CHECK bool master_fetch_has_written(const struct machine *m, const char *source);
/* Removes the downloaded backup, if there is one. */
void master_fetch_discard(const struct machine *m);
