/* `logship reset` takes this machine out of its cluster, and removes what `logship init` or `join` has made. */
#include "cli/commands/commands.h"

#include "setup/procedures/reset.h"

static const char about_reset[] =
    "Take this machine out of its cluster, and remove what 'logship init' or 'logship join'\n"
    "has made: services, pods, network configuration, keys and data. The command lists what\n"
    "will be lost and asks before it changes anything.\n\n"
    "  logship reset --dry-run              only show what would be lost\n"
    "  logship reset --kubeconfig FILE      on a plain node, also delete its Node object\n\n"
    "A master is first removed from the cluster, and is not reset if the other masters would\n"
    "lose their quorum. Backups, hostPath and CSI volumes, and files that Logship did not\n"
    "create are kept. If the command is interrupted, run it again.";

int cmd_reset(struct invocation *c, struct error *err)
{
    static struct reset_args w;
    const struct option_row rows[] = {
        {.name = "dry-run",
         OPTION_IN(w.dry_run),
         .help = "show what would be lost, and change nothing"},
        {.name = "force",
         OPTION_IN(w.force),
         .help = "reset a master even if the others lose their quorum or cannot be reached"},
        {.name = "kubeconfig",
         OPTION_IN(w.kubeconfig),
         .help = "FILE  kubeconfig with which to delete the Node (default: this machine's master's "
                 "credentials, if it has one)"},
        MACHINE_DIR_OPTIONS(w.machine)};
    int rc = CLI_PARSE(c, about_reset, rows);
    w.yes = c->yes;
    return rc ? rc : reset_run(&w, err);
}
