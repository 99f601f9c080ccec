/* Runs a user's command on the cluster as it was, as `git bisect run` does on an earlier commit.
 *
 * The command finds a kubeconfig in $KUBECONFIG that leads to that state, with the user's credentials; it is in memory
 * only. $PAST_REVISION and $PAST_TIME name the moment. What it prints goes to the standard error output. */
#ifndef LOGSHIP_CLI_PAST_BISECT_COMMAND_H
#define LOGSHIP_CLI_PAST_BISECT_COMMAND_H

#include "cli/past/ask/past_cli.h"

/* moment: with the keys "revision" and "time". An error: it could not be run, or a signal ended it. */
int bisect_run_command(struct past_cli *p, char *const *argv, struct mp moment, int *exit_code,
                       struct error *err);

#endif
