/* Restarts a machine's services with a new configuration file, and goes back to the working one if they fail.
 *
 * The working options files are first copied to NAME.working. The rest runs in a process of its own, which also goes
 * back if the command is interrupted or killed. After a power failure, MACHINE_ON_TRIAL tells the next trial that the
 * copies, and not the files in use, are the last that worked. */
#pragma once

#include "setup/machine/machine.h"

/* The configuration file that has failed, for the operator to correct. */
#define MACHINE_FAILED_CONFIG CONFIG_FILE_NAME ".failed"

/* `m` must be locked, and have its address and its new options. Each service gets `seconds` to become ready. Returns 1
 * after printing why the trial has failed. */
MUST_CHECK int config_trial_run(struct machine *m, unsigned seconds, struct error *err);
