/* The subcommands of `logship past` (also `kubectl past`), which query the history of a cluster and restore objects
 * from it. They connect to any master with a kubeconfig (cli/access), and use the endpoints /logship/past and
 * /logship/at. */
#pragma once

#include "client/past/past_cli.h"

/* Runs a subcommand and returns the exit status. argv[0] is "past". */
int past_cli_main(int argc, char **argv);

/* past_cli_object_verb runs a subcommand of the form `COMMAND TYPE/NAME [--as-of TIME]` and returns the exit status.
 * This callback does the work. Its `as_of` is NULL for the current state. */
typedef int past_object_fn(struct past_cli *p, struct past_target *t, const char *as_of,
                           struct error *err);
int past_cli_object_verb(const char *verb, const char *about, past_object_fn *run, int argc,
                         char **argv);

int past_verb_changes(int argc, char **argv);
int past_verb_audit(int argc, char **argv);
int past_verb_blame(int argc, char **argv);
int past_verb_get(int argc, char **argv);
int past_verb_describe(int argc, char **argv);
int past_verb_why(int argc, char **argv);
int past_verb_restore(int argc, char **argv);
int past_verb_undo(int argc, char **argv);
int past_verb_bisect(int argc, char **argv);
int past_verb_diff(int argc, char **argv);
int past_verb_what_broke(int argc, char **argv);
int past_verb_outages(int argc, char **argv);
int past_verb_drift(int argc, char **argv);
int past_verb_trail(int argc, char **argv);
int past_verb_access(int argc, char **argv);
int past_verb_search(int argc, char **argv);
int past_verb_erase(int argc, char **argv);
