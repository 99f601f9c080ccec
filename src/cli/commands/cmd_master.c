/* `logship master` runs one master process. `logship up` starts several of them. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "cli/commands/large_pages.h"
#include "cli/master/master_args.h"
#include "master/master.h"

#include <stdio.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

static const char about[] =
    "Run one master process. ('logship up' starts all masters of a local cluster for you.) On\n"
    "SIGTERM, the master gives running requests up to 35 s to finish. On SIGINT, it exits\n"
    "immediately.\n\n"
    "All masters need the same --cluster, and the same --peer and --node-port-of lists in the\n"
    "same order. --id is the master's position in those lists, starting at 1. A replacement\n"
    "master uses the ID that 'logship master replace' printed.\n\n"
    "To manage the masters of a running cluster:\n"
    "  logship master list                  list the masters and show which of them vote\n"
    "  logship master add HOST:PORT         add a master; start it with --join and only its\n"
    "                                       own addresses in --peer and --node-port-of\n"
    "  logship master remove m4             remove a master\n"
    "  logship master move m2 HOST:PORT     change a master's address\n"
    "  logship master replace m3            replace a master that has lost its disk";

/* The master replaces its own process, so that it changes its role also where nothing would restart it. LMDB opens its
 * files without O_CLOEXEC. */
static _Noreturn void start_again(int argc, char **argv)
{
    close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
    program_start_again(argc, argv);
    perror("logship master: cannot start again");
    _exit(1);
}

static int cmd_master(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "replace") == 0) return cmd_master_replace(argc - 1, argv + 1);
    if (argc > 1 && cmd_masters_has_subcommand(argv[1])) return cmd_masters(argc - 1, argv + 1);
    large_pages_use(argc, argv);
    mem_auto char **words =
        mem_copy(argv, (size_t)argc * sizeof *argv); /* Parsing reorders `argv`. */
    int rc = options_parse("master", about, master_rows.items, master_rows.count, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    if (!master_args_complete()) return 2;
    struct error err = {0};
    rc = master_run(master_args(), &err);
    if (rc == MASTER_CHANGES_ROLE) start_again(argc, words);
    int status = rc ? cli_fail("master", &err) : 0;
    /* The systemd unit does not restart the master after EX_CONFIG. */
    return rc == MASTER_REMOVED ? EX_CONFIG : status;
}

const struct verb verb_master = {
    .name = "master", .summary = "Run one master (control plane) process", .run = cmd_master};
