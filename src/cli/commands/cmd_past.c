/* `logship past` without a subcommand. The subcommands are in cli/past. */
#include "cli/command/lookup.h"
#include "cli/past/past.h"

static const char about[] =
    "Query a cluster's history, undo changes and restore objects. Like kubectl, it needs\n"
    "only a kubeconfig. 'kubectl past' and 'logship past' are the same command.\n\n"
    "Specify times as 5m (ago), 00:05, 2026-12-20, 2026-12-20T03:12+01:00 or\n"
    "03:12@Europe/Berlin. A plain number is a revision.\n\n"
    "With --clusters a,b,c, a query covers several kubeconfig contexts. The command then\n"
    "defaults to 'changes'.";

int cmd_past(struct invocation *c, struct error *err)
{
    if (c->visitor) return cli_parse(c, about, NULL, 0);
    int next = c->argc > 1 ? 1 + past_clusters_words(c->argv[1]) : 1;
    if (next == 1) return cli_run_parent(c, err);
    /* A subcommand that is still among the arguments has no --clusters, and explains why. */
    const char *wanted = next < c->argc && c->argv[next][0] != '-' ? c->argv[next] : "changes";
    for (const struct cli_command *row = c->table; row->path; row++) {
        const char *name = cli_child_name(c->command, row->path);
        if (!name || strcmp(name, wanted) != 0) continue;
        c->command = row;
        return row->run(c, err);
    }
    return cli_report_unknown(c, wanted);
}
