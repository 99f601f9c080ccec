/* The options of `logship master`, defined by one table whose rows fill in struct master_options.
 *
 * To add an option, add a field to the options of the component that uses it (master/core.h, api/api.h,
 * master/master.h, or struct controller_times), and a row in master_args.c. A row in cli/cluster/passed_options.c lets
 * `logship up` and other commands pass it to the masters that they start. If joining masters should inherit the option,
 * also add its name to shared_options() in master_args.c. */
#ifndef LOGSHIP_CLI_MASTER_MASTER_ARGS_H
#define LOGSHIP_CLI_MASTER_MASTER_ARGS_H

#include "cli/options/options.h"

#define DEFAULT_POD_RANGE "10.244.0.0/16"

extern const struct option_rows master_rows;
/* Returns the options that were parsed with any of the rows in master_rows. They are global, because a process has only
 * one command line. */
const struct master_options *master_args(void);
/* Checks that the options are consistent, and fills in the values derived from them. Call it after all rows have been
 * parsed. Prints an error and returns false if the options are invalid. */
bool master_args_complete(void);

#endif
