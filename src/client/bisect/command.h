/* Runs a user's command against an earlier state of the cluster, as `git bisect run` does with an earlier commit.
 *
 * $KUBECONFIG names a kubeconfig that points to that state and has the user's credentials. It exists only in memory.
 * $PAST_REVISION and $PAST_TIME identify the point in time. The command's output goes to stderr. */
#pragma once

#include "client/past/past_cli.h"

/* Runs the command at `moment`, a map with the keys "revision" and "time", and stores its exit code. Returns an error
 * if the command could not be started or was killed by a signal. */
MUST_CHECK int bisect_run_command(struct past_cli *p, char *const *argv, struct mp moment,
                                  int *exit_code, struct error *err);
