/* The command line that the subcommands of `logship past` (also `kubectl past`) share. Like cli_parse, the functions
 * that return a status have already reported the mistake. */
#pragma once

#include "cli/command/command.h"
#include "client/past/past_cli.h"

/* Parses the command's own options and the shared ones into `p`, which the caller closes in any case. `single` says why
 * the command works on only one cluster, or is NULL if it takes --clusters. */
MUST_CHECK int past_parse(struct invocation *c, struct past_cli *p, const char *about,
                          struct option_rows own, const char *single);
#define PAST_PARSE(c, p, about, rows, single)                                                      \
    past_parse(c, p, about, (struct option_rows){rows, sizeof(rows) / sizeof(rows)[0]}, single)
#define PAST_AT_OPTION(p) .name = "at", .aliases = "as-of", OPTION_IN((p).at)
/* These are the steps of past_parse before and after cli_parse, for a command that passes its arguments on. */
void past_append_clusters_options(struct past_cli *p, struct buf *rows);
MUST_CHECK int past_finish_options(const struct invocation *c, struct past_cli *p);

/* Checks the value of an option for a point in time, which may be NULL. past_parse checks those that are in `p`. */
MUST_CHECK int past_check_time(const struct invocation *c, const struct past_cli *p,
                               const char *option, const char *text);
/* Parses the operands as TYPE/NAME, TYPE NAME, TYPE or nothing. */
MUST_CHECK int past_read_target(const struct invocation *c, struct past_target *out);
/* Works like past_read_target for p->target, but requires a name. */
MUST_CHECK int past_read_object(const struct invocation *c, struct past_cli *p);
/* Returns how many arguments the option --clusters takes up if it starts with this one, and otherwise 0. */
int past_clusters_words(const char *word);

cli_run_fn cmd_past, cmd_past_access, cmd_past_audit, cmd_past_bisect, cmd_past_blame,
    cmd_past_changes, cmd_past_describe, cmd_past_devices, cmd_past_diff, cmd_past_drift,
    cmd_past_erase, cmd_past_get, cmd_past_outages, cmd_past_restore, cmd_past_search,
    cmd_past_trail, cmd_past_undo, cmd_past_what_broke, cmd_past_who_can, cmd_past_why;
