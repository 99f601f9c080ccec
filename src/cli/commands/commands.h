/* The subcommands of the `logship` program. They are implemented in the cmd_*.c files of this directory. */
#pragma once

#include "terminal/options.h"

struct verb {
    const char *name;
    const char *summary; /* The one-line description for `logship --help`. */
    /* Runs the command and returns the exit status. argv[0] is the command's name. */
    int (*run)(int argc, char **argv);
};

extern const struct verb verb_up, verb_down, verb_status, verb_master, verb_node, verb_simnodes,
    verb_log, verb_past, verb_ui, verb_backup, verb_restore, verb_fork, verb_replay, verb_verify,
    verb_bench, verb_preflight;

extern const struct verb verb_init, verb_join, verb_token, verb_keys, verb_kubeconfig, verb_move;
extern const struct verb verb_capsule, verb_mcp, verb_reset, verb_address, verb_import;
extern const struct verb verb_clusterset, verb_settings;
extern const struct verb verb_follow, verb_switch, verb_promote, verb_site;

int cmd_master_replace(int argc, char **argv); /* Runs `logship master replace`. */
/* Runs `logship master list`, `add`, `remove` or `move`. */
int cmd_masters(int argc, char **argv);
/* Returns whether cmd_masters implements this subcommand of `logship master`. */
bool cmd_masters_has_subcommand(const char *verb);
int cmd_backup_schedule(int argc, char **argv); /* Runs `logship backup schedule`. */
int cmd_backup_resume(int argc, char **argv);   /* Runs `logship backup resume`. */
/* Runs `logship backup rehearse`. */
int cmd_backup_rehearse(int argc, char **argv);
/* Runs `logship backup now`, `delete` or `unschedule`. */
int cmd_backup_action(int argc, char **argv);
int cmd_backup_list(int argc, char **argv);             /* Runs `logship backup list`. */
int cmd_backup_verify(int argc, char **argv);           /* Runs `logship backup verify`. */
MUST_CHECK int cmd_backup_fetch(int argc, char **argv); /* Runs `logship backup fetch`. */
int cmd_bench_run(int argc, char **argv);               /* Runs `logship bench run`. */
int cmd_bench_table(int argc, char **argv);             /* Runs `logship bench table`. */
int cmd_bench_replay(int argc, char **argv);            /* Runs `logship bench replay`. */
int cmd_node_explain(int argc, char **argv);            /* Runs `logship node explain`. */
int cmd_fork_compare(int argc, char **argv);            /* Runs `logship fork compare`. */
int cmd_fork_replay(int argc, char **argv);             /* Runs `logship fork --replay`. */
