/* The options of `logship master`: one table, whose rows lead into struct master_options.
 *
 * A new option is a member of the options of the part that obeys it (master/core.h, api/api.h,
 * master/master.h, or struct controller_times) and a row in master_args.c. A row in cli/cluster/passed_options.c lets
 * `logship up` and other verbs take it for the masters that they start. If joining masters are to inherit the option,
 * also add its name to shared_options() in master_args.c. */
#ifndef LOGSHIP_CLI_MASTER_MASTER_ARGS_H
#define LOGSHIP_CLI_MASTER_MASTER_ARGS_H

#include "cli/options/options.h"

#define DEFAULT_POD_RANGE "10.244.0.0/16"

extern const struct option_rows master_rows;
/* What was parsed with any of these rows. A process has one command line. */
const struct master_options *master_args(void);
/* After all rows were parsed: checks what has to fit together, and fills in what follows from it.
 * False: the mistake was printed. */
bool master_args_complete(void);

#endif
