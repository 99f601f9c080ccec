/* `logship fork` starts a sandbox cluster from the state that another cluster had at an earlier point in time. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/printable.h"
#include "cli/fork/report.h"
#include "proto/scalar/timefmt.h"
#include "setup/fork/sandbox.h"
#include "setup/local/passed_options.h"
#include "terminal/print.h"

#include <inttypes.h>

static const char about[] =
    "Start a sandbox: a separate cluster on this machine that begins with the state that\n"
    "another cluster had at a given time. Use it to change a quota or drain a node and see\n"
    "where the pods go. The original cluster is not modified.\n\n"
    "  logship fork --at 10m --dir /tmp/fork                # the cluster in the kubeconfig\n"
    "  logship fork --from /mnt/monday --at 03:12 --dir /tmp/fork\n"
    "  logship fork -n shop --dir /tmp/fork                 # one namespace\n"
    "  logship fork --from shop.capsule --dir /tmp/fork     # a file from 'logship capsule'\n\n"
    "Nodes that were ready are replaced by simulated nodes with the same names, labels, taints\n"
    "and resources, and pods stay on their nodes. No containers run. Secrets are copied without\n"
    "their data. The sandbox has new keys, certificates and tokens, and rejects those of the\n"
    "original. Webhooks and aggregated APIs are not copied.\n\n"
    "'logship fork compare --dir DIR' shows which pods have moved. To remove the sandbox, run\n"
    "'logship down --dir DIR' and delete DIR. To test different rules against recorded history\n"
    "instead of starting a sandbox, see 'logship fork replay --help'.";

static void fork_tell(const struct forked *f)
{
    char time[TIME_TEXT], from[TIME_TEXT];
    buf_auto struct buf hidden = BUF_INIT;
    time_format_ms(f->time_ms, time);
    time_format_ms(f->capsule.from_ms, from);
    if (*f->capsule.ns)
        print_line(stdout, "forked the namespace %s as it was at %s", f->capsule.ns, time);
    else
        printf("forked cluster %s as it was at revision %" PRIu64 " of %s\n", f->cluster,
               f->revision, time);
    printf("  %u nodes are simulated, %u were not ready and stay so; %zu pods\n", f->nodes,
           f->absent, f->pods);
    if (f->extensions)
        printf(
            "  %u webhook configurations, conversion webhooks and aggregated APIs are left out\n",
            f->extensions);
    if (f->capsule.from_ms < f->capsule.until_ms)
        printf("  'kubectl past' goes back to %s%s\n", from,
               f->capsule.masked ? "; personal data are masked" : "");
    capsule_put_hidden(&f->capsule, &hidden);
    if (hidden.len) printf("  %s", hidden.data);
}

static int fork_start(const struct fork_args *w, const struct forked *f)
{
    const char *up[] = {"logship", "up", "--dir", w->dir, "--detach", NULL};
    fork_tell(f);
    int status = commands_run(5, (char **)up);
    if (status) return status;
    mem_auto char *compare = printable_command("logship fork compare --dir %s", w->dir),
                  *end = printable_command("logship down --dir %s && rm -r %s", w->dir, w->dir);
    printf("compare:  %s\nend:      %s\n", compare, end);
    return 0;
}

int cmd_fork(struct invocation *c, struct error *err)
{
    for (int i = 1; i < c->argc; i++) {
        if (strcmp(c->argv[i], "--replay") != 0 && !str_starts(str_of(c->argv[i]), "--replay="))
            continue;
        /* `fork --replay TIME` is another spelling of `fork replay --since TIME`. */
        for (c->command = c->table; c->command->run != cmd_fork_replay;) c->command++;
        return cmd_fork_replay(c, err);
    }
    struct fork_args w = {.wanted = {.access = &c->access, .secret_names = true}};
    const struct option_row rows[] = {
        {.name = "dir",
         OPTION_IN(w.dir),
         .help = "DIR  directory for the sandbox; must not exist yet",
         .required = true},
        {.name = "at",
         OPTION_IN(w.wanted.until),
         .help = "TIME  point in time to start from, such as 10m (ago), 03:12, "
                 "2026-01-31T03:12:00Z, or a revision (default: now)"},
        {.name = "from", OPTION_IN(w.wanted.from), .help = FORK_FROM_MEANING},
        {.name = "namespace",
         .letter = 'n',
         OPTION_IN(w.wanted.ns),
         .help = "NAME  copy only this namespace, limited to what you have permission to "
                 "list (default: the whole cluster, for administrators)"},
        {.name = "", .type = OPTION_ROWS, .value = passed_options_rows(PASSED_BY_FORK), .help = ""},
        {.name = "api-port",
         OPTION_IN(w.port),
         .help = "PORT  API port of the sandbox (default: a free port, starting at 7443); PORT + "
                 "100 and PORT + 200 are also used"},
    };
    int rc = CLI_PARSE(c, about, rows);
    if (rc) return rc;
    if (w.port > 65000) return cli_usage(c, "--api-port can be at most 65000");
    struct forked f = {0};
    rc = sandbox_create(&w, &f, err);
    return rc ? rc : fork_start(&w, &f);
}
