/* `logship master` runs one master process. `logship up` starts several of them. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "cli/commands/large_pages.h"
#include "master/master.h"
#include "setup/confinement/confinement.h"
#include "setup/master/master_args.h"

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
    "  logship master replace m3            replace a master that has lost its disk\n\n"
    "The unit logship-master.service runs the master without root, with the help of\n"
    "'logship master prepare' and 'logship master broker'. Only systemd runs these.";

/* The master replaces its own process, so that it changes its role also where nothing would restart it. LMDB opens its
 * files without O_CLOEXEC. */
static _Noreturn void start_again(int argc, char **argv)
{
    close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
    program_start_again(argc, argv);
    perror("logship master: cannot start again");
    _exit(1);
}

/* The options are only parsed, because completing them would read files that the master can write. */
static int cmd_master_prepare(int argc, char **argv)
{
    static const char purpose[] =
        "Prepare the sandbox of logship-master.service for a master with these options.";
    struct error err = {0};
    int rc = options_parse("master prepare", purpose, master_rows.items, master_rows.count, argc,
                           argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    return confinement_prepare(master_args(), &err) ? cli_fail("master prepare", &err) : 0;
}

static int cmd_master_broker(int argc, char **argv)
{
    static const char purpose[] =
        "Open the files that the master of logship-master.service needs outside its sandbox.";
    struct error err = {0};
    int rc = options_parse("master broker", purpose, NULL, 0, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    confinement_run_broker(&err);
    return cli_fail("master broker", &err);
}

static int cmd_master(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "prepare") == 0) return cmd_master_prepare(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "broker") == 0) return cmd_master_broker(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "replace") == 0) return cmd_master_replace(argc - 1, argv + 1);
    if (argc > 1 && cmd_masters_has_subcommand(argv[1])) return cmd_masters(argc - 1, argv + 1);
    large_pages_use(argc, argv);
    mem_auto char **words =
        mem_copy(argv, (size_t)argc * sizeof *argv); /* Parsing reorders `argv`. */
    int rc = options_parse("master", about, master_rows.items, master_rows.count, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    struct error err = {0};
    if (confinement_enter(master_args(), &err)) return cli_fail("master", &err);
    if (!master_args_complete()) return 2;
    rc = master_run(master_args(), &err);
    if (rc == MASTER_CHANGES_ROLE) start_again(argc, words);
    int status = rc ? cli_fail("master", &err) : 0;
    /* The systemd unit does not restart the master after EX_CONFIG. */
    return rc == MASTER_REMOVED ? EX_CONFIG : status;
}

const struct verb verb_master = {
    .name = "master", .summary = "Run one master (control plane) process", .run = cmd_master};
