/* The subcommands of the `logship` program. They are implemented in the cmd_*.c files of this directory. */
#pragma once

#include "cli/command/command.h"

/* Runs the command line, and returns the exit status. */
int commands_run(int argc, char **argv);
int cmd_version(struct invocation *c, struct error *err);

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

int cmd_master_replace(); /* Runs `logship master replace`. */
/* Runs `logship master list`, `add`, `remove` or `move`. */
int cmd_masters();
/* Returns whether cmd_masters implements this subcommand of `logship master`. */
bool cmd_masters_has_subcommand(const char *verb);
int cmd_backup_schedule(); /* Runs `logship backup schedule`. */
int cmd_backup_resume();   /* Runs `logship backup resume`. */
/* Runs `logship backup rehearse`. */
int cmd_backup_rehearse();
/* Runs `logship backup now`, `delete` or `unschedule`. */
int cmd_backup_action();
int cmd_backup_list();             /* Runs `logship backup list`. */
int cmd_backup_verify();           /* Runs `logship backup verify`. */
MUST_CHECK int cmd_backup_fetch(); /* Runs `logship backup fetch`. */
int cmd_bench_run();               /* Runs `logship bench run`. */
int cmd_bench_table();             /* Runs `logship bench table`. */
int cmd_bench_replay();            /* Runs `logship bench replay`. */
int cmd_node_explain();            /* Runs `logship node explain`. */
int cmd_fork_compare();            /* Runs `logship fork compare`. */
int cmd_fork_replay();             /* Runs `logship fork --replay`. */
