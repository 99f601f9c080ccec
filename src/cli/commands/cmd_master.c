/* `logship master` runs one master process. `logship up` starts several of them. */
#include "cli/commands/commands.h"

#include "cli/commands/large_pages.h"
#include "cli/master/master_args.h"
#include "master/master.h"

#include <string.h>
#include <sysexits.h>

static const char about[] =
    "Runs one master until SIGTERM, after which running requests get up to 35 s to finish, or "
    "until\n"
    "SIGINT, which ends it at once. ('logship up' starts all masters of a local cluster.)\n"
    "Each master gets the same --cluster and the same lists --peer and --node-port-of, in the\n"
    "same order. --id is its place in these lists, from 1. A master that replaces another one\n"
    "gets the id that 'logship master replace' printed.\n"
    "\n"
    "To change the masters of a running cluster:\n"
    "  logship master list                  who they are, and who votes\n"
    "  logship master add HOST:PORT         one more, which starts with --join and only its own\n"
    "                                       addresses in --peer and --node-port-of\n"
    "  logship master remove m4             one less\n"
    "  logship master move m2 HOST:PORT     another address\n"
    "  logship master replace m3            one whose disk is lost";

static int cmd_master(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "replace") == 0) return cmd_master_replace(argc - 1, argv + 1);
    if (argc > 1 && cmd_masters_has_subcommand(argv[1])) return cmd_masters(argc - 1, argv + 1);
    large_pages_use(argc, argv);
    int rc = options_parse("master", about, master_rows.items, master_rows.count, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    if (!master_args_complete()) return 2;
    struct error err = {0};
    rc = master_run(master_args(), &err);
    int status = rc ? cli_fail("master", &err) : 0;
    /* The systemd unit does not restart the master after EX_CONFIG. */
    return rc == MASTER_REMOVED ? EX_CONFIG : status;
}

const struct verb verb_master = {
    .name = "master", .summary = "runs one master process", .run = cmd_master};
