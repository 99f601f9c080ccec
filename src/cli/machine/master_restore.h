/* For `logship init --restore`: makes the directory of a single new master on this machine, unless that would harm. */
#ifndef LOGSHIP_CLI_MACHINE_MASTER_RESTORE_H
#define LOGSHIP_CLI_MACHINE_MASTER_RESTORE_H

#include "cli/machine/machine.h"
#include "history/backup/restore.h"

/* path: a backup, or the directory of a master. E_CONFLICT: it is of another cluster, the machine lacks its seal key,
 * or a majority of the old masters runs. */
int master_restore_data(struct machine *m, const char *path, struct restore_result *out,
                        struct error *err);

#endif
