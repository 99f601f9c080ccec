/* The options of `logship master`, defined by one table whose rows fill in struct master_options.
 *
 * An option that should be equal on all masters is a row in master/settings/rules/settings_table.c. Any other option
 * needs a field in the options of the component that uses it (master/core.h, api/api.h or master/master.h), and a row
 * in master_args.c. A row in setup/local/passed_options.c lets `logship up` and other commands pass an option to the
 * masters that they start. */
#pragma once

#include "master/settings/rules/settings.h"
#include "proto/codec/mp.h"
#include "terminal/config_file.h"

extern const struct option_rows master_rows;
/* Returns the options that were parsed with any of the rows in master_rows. They are global, because a process has only
 * one command line. */
const struct master_options *master_args(void);
/* Checks that the options are consistent, and fills in the values derived from them. Call it after all rows have been
 * parsed. Prints an error and returns false if the options are invalid. `config` is the file from which some of them
 * came, or NULL. */
bool master_args_complete(const struct config_file *config);

/* Takes over the options that another master has sent, in a response or in a backup. The file broker trusts every path
 * among a master's options, so a compromised master must not choose one for this machine.
 *
 * Appends the array `words` to `out`. An option that names a path is left out with a warning, except for an audit log
 * that does no harm there. The strings stay valid until the program exits. */
void received_args_add(struct mp words, struct option_list *out);
