/* `logship master` runs one master process. `logship up` starts several of them. */
#include "base/mem.h"
#include "cli/commands/commands.h"
#include "master/master.h"
#include "setup/confinement/confinement.h"
#include "setup/master/master_args.h"
#include "setup/master/master_check.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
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
    "The unit logship-master.service runs the master without root, with the help of\n"
    "'logship master prepare' and 'logship master broker'. Only systemd runs these.";

/* Replaces the process by the same program with the arguments of a subcommand. It returns only if that fails. */
static void program_start_again(int argc, char **argv)
{
    mem_auto char **again = mem_zalloc((size_t)(argc + 2) * sizeof *again);
    again[0] = program_invocation_name;
    memcpy(again + 1, argv, (size_t)argc * sizeof *argv);
    execv("/proc/self/exe", again);
}

/* With huge pages (2 MiB), a master needs about 10% less CPU time per pod.
 *
 * Re-executes the program once, with the same arguments and with huge pages enabled, and does not return in that case.
 * This is necessary because the allocator reads the setting only from the environment at startup. Call it before
 * anything else. `argv` starts with the subcommand.
 *
 * An administrator's own setting takes precedence: with glibc.malloc.hugetlb=0 in GLIBC_TUNABLES, normal pages are
 * used. */
static void large_pages_use(int argc, char **argv)
{
    static const char variable[] = "GLIBC_TUNABLES", name[] = "glibc.malloc.hugetlb";
    const char *others = getenv(variable);
    if (others && strstr(others, name)) return;
    mem_auto char *all = mem_printf("%s%s%s=1", others ? others : "", others ? ":" : "", name);
    setenv(variable, all, 1);
    /* If this fails, the process continues with normal pages. */
    program_start_again(argc, argv);
}

/* The master replaces its own process, so that it changes its role also where nothing would restart it. LMDB opens its
 * files without O_CLOEXEC. */
[[noreturn]] static void start_again(int argc, char **argv)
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
    return rc ? rc : confinement_prepare(master_args(), c->config->path, err);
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
    int rc = c->visitor ? 0 : confinement_enter(err);
    if (!rc) rc = cli_parse(c, about, master_rows.items, master_rows.count);
    if (!rc) rc = confinement_set_data_dir(master_args()->dir, err);
    if (rc) return rc;
    if (!master_args_complete(c->config)) return EXIT_USAGE;
    if (c->checks_only) {
        rc = master_check_start(master_args(), err);
        if (rc) config_locate_error(c->config, "master", err);
        return rc;
    }
    rc = master_run(master_args(), err);
    if (rc == MASTER_CHANGES_ROLE) start_again(c->argc, words);
    int status = rc ? cli_fail("master", err) : 0;
    /* The systemd unit does not restart the master after EX_CONFIG. */
    return rc == MASTER_REMOVED ? EX_CONFIG : status;
}
