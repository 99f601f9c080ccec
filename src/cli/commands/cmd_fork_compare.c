/* `logship fork compare` shows on which nodes the pods of a sandbox run now, and on which they ran before. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "cli/fork/placements.h"
#include "history/replay/log_source.h"
#include "history/replay/replay.h"
#include "setup/local/cluster_dir.h"
#include "store/store.h"

#include <stdio.h>

static const char about[] =
    "Show which pods have moved to other nodes since a sandbox was created. The output lists\n"
    "each workload's pods per node before and now, the number of missing pods, and the number\n"
    "of nodes in use if it changed (not counting DaemonSet pods). With --with, compare the\n"
    "sandbox with the current state of another sandbox or of the original cluster. The command\n"
    "reads files directly and does not contact a master.\n\n"
    "  logship fork compare --dir /tmp/fork\n"
    "  logship fork compare --dir /tmp/fork --with /tmp/other";

static int compare_read(const char *dir, const char *until, unsigned side, struct placements *p,
                        struct error *err)
{
    struct store *s;
    struct replay *r = NULL;
    int rc = log_source_open(dir, NULL, &s, err);
    if (rc) return rc;
    rc = log_source_replay(&r, s, until, err);
    if (!rc) placements_add(p, replay_world(r), side);
    replay_close(r);
    store_close(s);
    return rc;
}

static int compare_with_beginning(const char *dir, struct placements *p, struct error *err)
{
    struct cluster_dir d;
    int rc = cluster_dir_open(&d, dir, NULL, err);
    if (rc) return rc;
    if (!d.settings.forked)
        return error_set(
            err, E_INVALID,
            "%s is not a sandbox from 'logship fork'; --with compares any two clusters", dir);
    mem_auto char *begin = mem_printf("%llu", d.settings.forked);
    return compare_read(dir, begin, 0, p, err);
}

int cmd_fork_compare(struct invocation *c, struct error *err)
{
    const char *dir = NULL, *with = NULL;
    const struct option_row rows[] = {
        {.name = "dir", OPTION_IN(dir), .help = "DIR  sandbox directory", .required = true},
        {.name = "with",
         OPTION_IN(with),
         .help = "DIR  another sandbox or local cluster to compare with (default: the sandbox's "
                 "initial state)"},
    };
    int rc = CLI_PARSE(c, about, rows);
    if (rc) return rc;
    struct placements p = {0};
    buf_auto struct buf text = BUF_INIT;
    rc = with ? compare_read(with, NULL, 0, &p, err) : compare_with_beginning(dir, &p, err);
    if (!rc) rc = compare_read(dir, NULL, 1, &p, err);
    if (!rc) {
        placements_merge(&p);
        const char *const names[] = {with ? with : "BEGIN", with ? dir : "NOW"};
        size_t before = placements_nodes(&p, 0), now = placements_nodes(&p, 1);
        placements_write(&p, names, &text);
        size_t missing = placements_put_missing(&p, &text);
        if (missing) buf_printf(&text, "%zu pods are missing\n", missing);
        if (before != now)
            buf_printf(&text, "nodes in use: %s %zu, %s %zu\n", names[0], before, names[1], now);
        printf("%s%zu pods are on other nodes\n", text.len ? text.data : "", placements_moved(&p));
    }
    placements_free(&p);
    return rc;
}
