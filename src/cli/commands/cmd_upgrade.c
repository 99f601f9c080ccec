/* `logship upgrade` rolls out the version that is installed on the cluster's machines. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "setup/upgrade/upgrade.h"

#define CHECK_NAMES "health, nodes, preflight or backup"

static const char about_upgrade[] =
    "Roll out the version of Logship that is installed on the machines. The command downloads\n"
    "nothing, so install the package on every machine first. It then:\n\n"
    "- checks the cluster, prints its plan, runs the preflight check and takes a backup;\n"
    "- restarts the standby masters, the followers and the leader, one at a time;\n"
    "- restarts the node agents in batches, while their containers keep running.\n\n"
    "It waits for a healthy cluster after each step, and stops at the first problem. You can\n"
    "interrupt it, and run it again. The log keeps its old format until 'logship upgrade\n"
    "confirm'. To roll back before that, install the old package and run this command again.";
static const char about_confirm[] =
    "Finish an upgrade. The cluster then moves to the new version's log format, if that has one,\n"
    "and turns on the features that need it. The old version cannot read that format.";

static int read_checks(const struct invocation *c, const struct option_list *names,
                       bool ignores[UPGRADE_CHECKS])
{
    static const char *const known[UPGRADE_CHECKS] = {[UPGRADE_CHECK_HEALTH] = "health",
                                                      [UPGRADE_CHECK_NODES] = "nodes",
                                                      [UPGRADE_CHECK_PREFLIGHT] = "preflight",
                                                      [UPGRADE_CHECK_BACKUP] = "backup"};
    for (size_t i = 0; i < names->count; i++)
        for (struct str rest = str_of(names->items[i]), name; str_split(&rest, ',', &name);) {
            size_t check = 0;
            while (check < UPGRADE_CHECKS && !str_is(name, known[check])) check++;
            if (check == UPGRADE_CHECKS)
                return cli_usage(c, "there is no check '%.*s'; use " CHECK_NAMES, STR_ARGS(name));
            ignores[check] = true;
        }
    return 0;
}

int cmd_upgrade(struct invocation *c, struct error *err)
{
    struct upgrade_options o = {.access = &c->access};
    struct option_duration timeout = {.ms = 5 * 60 * 1000}, pause = {.ms = 5000};
    struct option_list ignored = {0};
    const struct option_row rows[] = {
        {.name = "dry-run", OPTION_IN(o.is_dry_run), .help = "only check, and print the plan"},
        {.name = "backup-dir",
         OPTION_IN(o.backup_dir),
         .help = "DIR  new directory for the backup (default: a scheduled backup, or else "
                 "./logship-backup-TIME)"},
        {.name = "batch-size",
         OPTION_IN(o.batch_size),
         .help = "N  number of nodes that restart together after the first (default: a tenth)"},
        {.name = "timeout",
         OPTION_IN(timeout),
         .help = "DURATION  how long one step may take (default: 5m; 0: no limit)"},
        {.name = "pause",
         OPTION_IN(pause),
         .help = "DURATION  how long the cluster must stay healthy after each step (default: 5s)"},
        {.name = "ignore-check",
         OPTION_IN(ignored),
         .help = "NAME  health: accept the problems that exist now; nodes: leave out those that "
                 "cannot be upgraded; preflight or backup: skip that step; may be repeated"},
    };
    int rc = CLI_PARSE(c, about_upgrade, rows);
    if (!rc) rc = read_checks(c, &ignored, o.ignores);
    mem_free((void *)ignored.items);
    if (!rc) rc = cli_connect(c, err);
    o.session = c->session;
    o.is_confirmed = c->yes;
    o.timeout_ms = timeout.ms ? timeout.ms : UINT64_MAX;
    o.pause_ms = pause.ms;
    return rc ? rc : upgrade_run(&o, err);
}

int cmd_upgrade_confirm(struct invocation *c, struct error *err)
{
    struct upgrade_options o = {.access = &c->access};
    const struct option_row rows[] = {
        {.name = "dry-run", OPTION_IN(o.is_dry_run), .help = "only check, and print the effect"}};
    int rc = CLI_PARSE(c, about_confirm, rows);
    if (!rc) rc = cli_connect(c, err);
    o.session = c->session;
    o.is_confirmed = c->yes;
    return rc ? rc : upgrade_confirm(&o, err);
}
