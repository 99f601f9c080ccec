/* `logship master` runs one master process. `logship up` starts several of them. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "cli/commands/large_pages.h"
#include "master/master.h"
#include "setup/confinement/confinement.h"
#include "setup/master/master_args.h"

#include <stdio.h>
#include <sysexits.h>
#include <unistd.h>

static const char about[] =
    "Run one master process. ('logship up' starts all masters of a local cluster for you.) On\n"
    "SIGTERM, the master gives running requests up to 35 s to finish. On SIGINT, it exits\n"
    "immediately.\n\n"
    "All masters need the same --cluster, and the same --peer and --node-port-of lists in the\n"
    "same order. --id is the master's position in those lists, starting at 1. A replacement\n"
    "master uses the ID that 'logship master replace' printed.\n\n"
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
int cmd_master_prepare(struct invocation *c, struct error *err)
{
    static const char purpose[] =
        "Prepare the sandbox of logship-master.service for a master with these options.";
    int rc = cli_parse(c, purpose, master_rows.items, master_rows.count);
    return rc ? rc : confinement_prepare(master_args(), err);
}

int cmd_master_broker(struct invocation *c, struct error *err)
{
    static const char purpose[] =
        "Open the files that the master of logship-master.service needs outside its sandbox.";
    int rc = cli_parse(c, purpose, NULL, 0);
    return rc ? rc : confinement_run_broker(err);
}

int cmd_master(struct invocation *c, struct error *err)
{
    /* The command line is copied for a restart, because parsing reorders it. */
    mem_auto char **words = mem_copy(c->argv, (size_t)c->argc * sizeof *c->argv);
    words[0] = "master";
    if (!c->visitor) large_pages_use(c->argc, words);
    int rc = cli_parse(c, about, master_rows.items, master_rows.count);
    if (!rc) rc = confinement_enter(master_args(), err);
    if (rc) return rc;
    if (!master_args_complete()) return EXIT_USAGE;
    rc = master_run(master_args(), err);
    if (rc == MASTER_CHANGES_ROLE) start_again(c->argc, words);
    int status = rc ? cli_fail("master", err) : 0;
    /* The systemd unit does not restart the master after EX_CONFIG. */
    return rc == MASTER_REMOVED ? EX_CONFIG : status;
}
