/* `logship support-bundle` collects what a bug report needs into one archive. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "cli/status/status_text.h"
#include "setup/machine/machine.h"
#include "setup/support/bundle.h"
#include "terminal/print.h"

#include <stdio.h>

static const char about[] =
    "Write one archive with the status, settings, versions, metrics, checks and recent logs of\n"
    "every master and node, or of a recorder. Machines that do not answer are named. On a\n"
    "master or node, run as root, it also has that machine's options and journal, so the command\n"
    "works without a quorum or any running process.\n\n"
    "The archive holds no key, token or Secret, and no objects except Nodes. It does have names,\n"
    "addresses and log messages, so read it before you publish it.";

static void add_status_screen(struct support_bundle *b, struct mp status)
{
    buf_auto struct buf text = BUF_INIT;
    status_put_screen(status, false, NULL, false, &text);
    support_add(b, "cluster", NULL, "status.txt", buf_str(&text));
}

static void add_cluster(struct invocation *c, struct support_bundle *b,
                        const struct option_list *nodes)
{
    struct cluster_processes cluster = {.access = &c->access, .agent = "logship-support-bundle"};
    struct error why = {0};
    int rc = cli_connect(c, &why);
    cluster.given = c->session;
    if (rc || cluster_processes_open(&cluster, &why)) {
        support_note(&b->silent, "all masters and nodes", &why);
    } else {
        add_status_screen(b, cluster_processes_status(&cluster));
        support_add_cluster(b, &cluster, nodes);
    }
    cluster_processes_close(&cluster);
}

int cmd_support_bundle(struct invocation *c, struct error *err)
{
    const char *path = NULL;
    struct option_list nodes = {0};
    struct machine m = {0};
    struct support_bundle b;
    const struct option_row rows[] = {
        {.name = "to",
         OPTION_IN(path),
         .help = "FILE  the new archive (default: logship-support-TIME.tar.gz)"},
        {.name = "node",
         OPTION_IN(nodes),
         .help = "NAME  ask only this node, besides the masters; may be repeated"},
        MACHINE_DIR_OPTIONS(m)};
    int rc = CLI_PARSE(c, about, rows);
    if (!rc) rc = support_open(&b, path, err);
    if (!rc) add_cluster(c, &b, &nodes);
    mem_free((void *)nodes.items);
    if (rc) return rc;
    if (c->dir)
        support_add_local_cluster(&b, c->dir);
    else
        support_add_machine(&b, m.config_dir, m.data_dir);
    rc = support_finish(&b, err);
    if (b.silent.len) fprintf(stderr, "These did not answer:\n%s", b.silent.data);
    if (b.missing.len) fprintf(stderr, "These parts are missing:\n%s", b.missing.data);
    buf_free(&b.silent);
    buf_free(&b.missing);
    if (!rc)
        print_line(stdout, "Wrote %s, with %zu master%s and %zu node%s.", b.path, b.masters,
                   b.masters == 1 ? "" : "s", b.nodes, b.nodes == 1 ? "" : "s");
    return rc;
}
