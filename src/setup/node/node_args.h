/* The options of `logship node`, defined by one table whose rows fill in struct node_options. */
#pragma once

#include "node/node.h"
#include "terminal/config_file.h"

extern const struct option_rows node_rows;
/* Checks the options that were parsed with node_rows, and returns them. They are global, because a process has only
 * one command line. Prints an error and returns NULL if they are invalid. `config` is the file from which some of them
 * came. */
const struct node_options *node_args_complete(const struct config_file *config);
/* Returns the same options without a check. */
const struct node_options *node_args(void);
/* Returns whether the options say where the masters are. */
bool node_args_name_masters(void);
