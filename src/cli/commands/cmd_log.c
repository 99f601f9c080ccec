/* `logship log` prints the events in the log, one per line. */
#include "cli/commands/commands.h"

#include "client/past/log_print.h"
#include "setup/sites/lost_changes.h"
#include "terminal/local_time.h"
#include "terminal/print.h"

static const char about[] =
    "Print the events in the cluster's log, one per line: the revision, time, author, action\n"
    "and object, and after '<-' the revision that caused the event. Changes made by clients\n"
    "also show the authenticated user, credential, source address and client program.\n\n"
    "With --dir, the command reads the files of a cluster or of one master, whether running or\n"
    "stopped. Otherwise it queries a running master, chosen by --server or by the kubeconfig as\n"
    "in kubectl. To see the same history field by field, use 'logship past changes'.\n\n"
    "--lost lists the changes that the old leading site had when another site was promoted. With\n"
    "-o json, each change includes the object's content.";

/* Reads the events from a running master. With --dir, the administrator's kubeconfig in that directory is the
 * default. */
static int log_ask(struct invocation *c, const struct log_args *w, struct error *err)
{
    int rc = c->access.kubeconfig ? 0 : access_use_local_cluster(&c->access, w->dir, err);
    if (!rc) rc = cli_connect(c, err);
    return rc ? rc : log_from_server(c->session, w, err);
}

static int log_lost(struct invocation *c, struct log_args *w, struct error *err)
{
    const char *doubt = NULL;
    int rc = w->dir ? lost_changes_find_on_disk(&c->access, w->dir, &w->dir, &w->lost_after, err)
                    : lost_changes_find_master(&c->access, &c->access.server, &doubt, err);
    if (rc == E_NOTFOUND) print_line(stderr, "%s", err->text);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    rc = w->dir ? log_from_files(w, err) : log_ask(c, w, err);
    return rc || !doubt ? rc : error_set(err, E_CLOSED, "%s", doubt);
}

int cmd_log(struct invocation *c, struct error *err)
{
    struct log_args w = {0};
    const struct option_row rows[] = {
        {.name = "dir", OPTION_IN(w.dir), .help = "DIR  directory of a cluster or of one master"},
        {.name = "master",
         OPTION_IN(w.master),
         .help = "NAME  read the log of this master, such as m1 (default: the longest log)"},
        {.name = "since",
         OPTION_IN(w.since),
         .help = "REV  start at this revision or time (such as 2026-01-31T03:12:00Z)"},
        {.name = "until", OPTION_IN(w.until), .help = "REV  stop at this revision or time"},
        {.name = "kind",
         OPTION_IN(w.kind),
         .help = "KIND  show only this kind, such as pods, po or ReplicaSet"},
        {.name = "name",
         OPTION_IN(w.name),
         .help = "NAME  show only this object, given as NAME or NAMESPACE/NAME"},
        {.name = "namespace",
         .letter = 'n',
         OPTION_IN(w.ns),
         .help = "NS  show only this namespace"},
        {.name = "request",
         OPTION_IN(w.request),
         .help = "ID  show only changes made by this request; clients receive the ID in the "
                 "Audit-Id header"},
        {.name = "last",
         OPTION_IN(w.last),
         .help = "N  show only the last N events (requires --dir)"},
        {.name = "follow",
         .letter = 'f',
         OPTION_IN(w.follow),
         .help = "keep running and print new events as they occur"},
        {.name = "lost",
         OPTION_IN(w.lost),
         .help = "show the changes that were lost when a site was promoted"},
    };
    int rc = CLI_PARSE(c, about, rows);
    if (rc) return rc;
    bool ask = !w.dir || (c->access.server && !w.lost);
    if (w.lost && w.follow) return cli_usage(c, "--lost and --follow cannot be used together");
    if (ask && w.last) return cli_usage(c, "--last works with --dir only, not with a server");
    if (ask && w.master)
        fputs(
            "Warning: --master selects files in --dir, and is ignored here; use --server instead\n",
            stderr);
    w.json = c->output == OUTPUT_JSON;
    note_utc("log", "since", w.since);
    note_utc("log", "until", w.until);
    return w.lost ? log_lost(c, &w, err) : ask ? log_ask(c, &w, err) : log_from_files(&w, err);
}
