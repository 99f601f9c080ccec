/* Describes the commands of the table to people, to the man page and to shells. */
#pragma once

#include "cli/command/command.h"

/* Prints the help of c->command. `file` is a FILE. */
void help_print(const struct invocation *c, const char *about, struct option_rows rows, void *file);
int cmd_help(struct invocation *c, struct error *err);
/* Prints the words that may follow the arguments, one per line. The last argument is the unfinished word. If nothing is
 * printed, the shell completes a file name. */
int cmd_complete(struct invocation *c, struct error *err);
