/* `logship log` prints the events in the log, one per line. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "client/past/log_from_server.h"
#include "history/replay/caller_finder.h"
#include "history/replay/event_line.h"
#include "history/replay/log_source.h"
#include "history/replay/replay.h"
#include "history/replay/undamaged.h"
#include "raft/wire/wire.h"
#include "setup/sites/lost_changes.h"
#include "terminal/local_time.h"
#include "terminal/print.h"

#include <raft.h>
#include <stdio.h>
#include <time.h>

static const char about[] =
    "Print the events in the cluster's log, one per line: the revision, time, author, action\n"
    "and object, and after '<-' the revision that caused the event. Changes made by clients\n"
    "also show the authenticated user, credential, source address and client program.\n\n"
    "With --dir, the command reads the files of a cluster or of one master, whether running or\n"
    "stopped. Otherwise it queries a running master, chosen by --server or by the kubeconfig as\n"
    "in kubectl. To see the same history field by field, use 'logship past changes'.\n\n"
    "--lost lists the changes that the old leading site had when another site was promoted. With\n"
    "-o json, each change includes the object's content.";

struct log_args {
    const char *dir, *master, *since, *until, *kind, *name, *ns, *request, *output;
    struct access_options access;
    unsigned long long last;
    bool follow, lost;
    uint64_t lost_after; /* With --lost and --dir, the last revision that is not lost. */
};

struct log_reader {
    struct event_filter filter;
    struct caller_finder callers;
    bool json;
    struct buf line;
    /* The number of events shown so far, and the number still to be skipped for --last. */
    uint64_t shown, skip;
    bool counts; /* This pass only counts events and prints nothing. */
    /* The revision from which to read the retained changes that precede the log. */
    uint64_t kept_since;
    /* The requested range starts before the log, where some changes have been dropped. */
    bool not_kept;
    /* Entries that are not known to be committed are shown too, because they may have been acknowledged. */
    bool reads_to_end;
    bool damaged; /* Damaged entries were skipped. */
};

static int log_print(void *ctx, const struct entry_head *head, const struct txn *txn,
                     uint64_t revision, const struct event *e)
{
    struct log_reader *r = ctx;
    if (!event_filter_wants(&r->filter, revision, txn, e)) return 0;
    if (r->skip) {
        r->skip--;
        return 0;
    }
    struct logged_event l = {head->time_ms, revision, txn, e, caller_find(&r->callers, txn)};
    buf_clear(&r->line);
    if (r->json)
        event_line_json(&l, &r->line, NULL);
    else
        event_line_text(&l, &r->line);
    buf_putc(&r->line, '\n');
    fwrite(r->line.data, 1, r->line.len, stdout);
    r->shown++;
    return 0;
}

static int log_count(void *ctx, const struct entry_head *head, const struct txn *txn,
                     uint64_t revision, const struct event *e)
{
    struct log_reader *r = ctx;
    (void)head;
    if (event_filter_wants(&r->filter, revision, txn, e)) r->shown++;
    return 0;
}

/* A membership entry is not an event of an object, but it is shown and counted like one. */
static void log_masters(struct log_reader *r, entry_event_fn *t, const struct record *record)
{
    buf_clear(&r->line);
    if (!event_line_masters(&r->filter, record, r->json, &r->line)) return;
    if (t == log_count || r->skip) {
        t == log_count ? r->shown++ : r->skip--;
        return;
    }
    buf_putc(&r->line, '\n');
    fwrite(r->line.data, 1, r->line.len, stdout);
    r->shown++;
}

static void log_left_out(void *ctx, const struct error *why)
{
    struct log_reader *r = ctx;
    r->damaged = true;
    if (!r->counts) print_line(stderr, "logship log: left out: %s", why->text);
}

/* Reads from the cursor up to the last committed entry. */
static int log_read(struct store *s, struct store_cursor *cursor, entry_event_fn *t,
                    struct log_reader *r, struct error *err)
{
    struct record record;
    int rc;
    while ((rc = undamaged_next(cursor, &record, log_left_out, r, err)) == 0) {
        if (record.index > store_committed_get(s) && !r->reads_to_end) return 0;
        log_masters(r, t, &record);
        bool command = record.type == RAFT_COMMAND;
        if (command && r->filter.until && record.first_revision > r->filter.until) return 0;
        if (command) rc = entry_read(record.payload, t, r, err);
        if (rc) return error_wrap(err, rc, "entry %llu", (unsigned long long)record.index);
    }
    return rc == E_NOTFOUND ? 0 : rc;
}

static int log_start(struct store *s, const struct log_args *w, struct log_reader *r,
                     uint64_t *index, struct error *err)
{
    int rc = 0;
    if (w->since) rc = replay_moment(s, w->since, MOMENT_BEGIN, &r->filter.since, err);
    if (!rc && w->until) rc = replay_moment(s, w->until, MOMENT_END, &r->filter.until, err);
    if (w->lost && r->filter.since <= w->lost_after) r->filter.since = w->lost_after + 1;
    r->reads_to_end = w->lost;
    r->kept_since = r->filter.since;
    /* If --until is before the first event, no event is shown. */
    if (rc == E_NOTFOUND) rc = 0, r->filter.since = UINT64_MAX;
    *index = store_bounds(s).first_index;
    if (!rc && r->filter.since) rc = store_find_revision(s, r->filter.since, index, err);
    if (rc == E_NOTFOUND) rc = 0, *index = store_bounds(s).last_index + 1;
    return rc;
}

/* Reads the retained changes that are older than the log, and advances *index to the first entry after them. */
static int log_kept(struct store *s, uint64_t *index, entry_event_fn *t, struct log_reader *r,
                    struct error *err)
{
    struct kept_past kept;
    struct kept_change c;
    int rc = kept_past_open_since(&kept, s, r->kept_since, index, err);
    if (rc || !kept.keyframe) return rc;
    r->not_kept = true;
    buf_clear(&r->line);
    event_line_not_kept(&kept, r->json, &r->line);
    if (t == log_print && !r->skip) puts(r->line.data);
    while (!rc && !(rc = kept_past_next(&kept, &c, err)))
        rc = kept_change_find(&c, NULL, t, r, err);
    kept_past_close(&kept);
    return rc == E_NOTFOUND ? 0 : rc;
}

static int log_pass(struct store *s, uint64_t index, entry_event_fn *t, struct log_reader *r,
                    struct error *err)
{
    struct store_cursor *cursor;
    int rc = log_kept(s, &index, t, r, err);
    if (!rc) rc = store_cursor_open(s, index, &cursor, err);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    r->counts = t == log_count;
    rc = log_read(s, cursor, t, r, err);
    store_cursor_close(cursor);
    if (rc || !r->damaged) return rc;
    return error_set(err, E_CORRUPT, "the log is damaged, and not all of it was shown");
}

/* Prints new events indefinitely. It opens a new cursor after the last shown entry every 100 ms, because the log grows
 * and gets new segments in the meantime. */
static int log_follow(struct store *s, uint64_t index, struct log_reader *r, struct error *err)
{
    for (;;) {
        struct record record;
        struct store_cursor *cursor = NULL;
        int rc = store_cursor_open(s, index, &cursor, err);
        while (!rc && index <= store_committed_get(s) &&
               (rc = store_cursor_next(cursor, &record, err)) == 0) {
            log_masters(r, log_print, &record);
            if (record.type == RAFT_COMMAND) rc = entry_read(record.payload, log_print, r, err);
            index = record.index + 1;
        }
        store_cursor_close(cursor);
        if (rc && rc != E_NOTFOUND) return rc;
        fflush(stdout);
        nanosleep(&(struct timespec){0, 100000000}, NULL);
    }
}

static int log_local(const struct log_args *w, struct error *err)
{
    struct store *s;
    struct log_reader r = {.filter = {.kind = w->kind, .name = w->name, .ns = w->ns},
                           .json = w->output && strcmp(w->output, "json") == 0};
    int rc = event_filter_check(&r.filter, err);
    if (!rc) rc = event_filter_set_request(&r.filter, w->request, err);
    if (!rc) rc = log_source_open(w->dir, w->master, &s, err);
    if (rc) return rc;
    uint64_t index;
    r.callers.store = s;
    rc = log_start(s, w, &r, &index, err);
    if (!rc && w->last) {
        rc = log_pass(s, index, log_count, &r, err);
        if (rc == E_CORRUPT) rc = 0; /* The second pass reports the damage. */
        r.skip = r.shown > w->last ? r.shown - w->last : 0;
    }
    if (!rc && w->follow) rc = log_kept(s, &index, log_print, &r, err);
    if (!rc && w->follow)
        rc = log_follow(s, index, &r, err);
    else if (!rc)
        rc = log_pass(s, index, log_print, &r, err);
    if (!rc && !r.shown)
        fputs(r.not_kept ? "No events found in the past that is kept.\n" : "No events found.\n",
              stderr);
    buf_free(&r.line);
    caller_finder_clear(&r.callers);
    store_close(s);
    return rc;
}

/* Reads the events from a running master. With --dir, the administrator's kubeconfig in that directory is the
 * default. */
static int log_ask(const struct log_args *w, struct error *err)
{
    mem_auto char *own = w->dir ? mem_printf("%s/kubeconfig", w->dir) : NULL;
    struct log_server_query query = {w->access, w->since,   w->until,          w->kind,   w->name,
                                     w->ns,     w->request, w->output != NULL, w->follow, w->lost};
    if (own && !query.access.kubeconfig) query.access.kubeconfig = own;
    return log_from_server(&query, err);
}

static int log_lost(struct log_args *w, struct error *err)
{
    const char *doubt = NULL;
    int rc = w->dir ? lost_changes_find_on_disk(&w->access, w->dir, &w->dir, &w->lost_after, err)
                    : lost_changes_find_master(&w->access, &w->access.server, &doubt, err);
    if (rc == E_NOTFOUND) print_line(stderr, "%s", err->text);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    rc = w->dir ? log_local(w, err) : log_ask(w, err);
    return rc || !doubt ? rc : error_set(err, E_CLOSED, "%s", doubt);
}

static int cmd_log(int argc, char **argv)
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
        {.name = "namespace", OPTION_IN(w.ns), .help = "NS  show only this namespace"},
        {.name = "n", OPTION_IN(w.ns), .help = "NS  same as --namespace"},
        {.name = "request",
         OPTION_IN(w.request),
         .help = "ID  show only changes made by this request; clients receive the ID in the "
                 "Audit-Id header"},
        {.name = "last",
         OPTION_IN(w.last),
         .help = "N  show only the last N events (requires --dir)"},
        {.name = "output", OPTION_IN(w.output), .help = "json  print a JSON object for each event"},
        {.name = "o", OPTION_IN(w.output), .help = "json  same as --output"},
        {.name = "follow",
         OPTION_IN(w.follow),
         .help = "keep running and print new events as they occur"},
        {.name = "f", OPTION_IN(w.follow), .help = "same as --follow"},
        {.name = "lost",
         OPTION_IN(w.lost),
         .help = "show the changes that were lost when a site was promoted"},
        ACCESS_OPTIONS(w.access),
    };
    int rc = OPTIONS_PARSE("log", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    if (w.output && strcmp(w.output, "json") != 0) {
        fputs("logship log: --output can only be json\n", stderr);
        return 2;
    }
    if (w.lost && w.follow) {
        fputs("logship log: --lost and --follow exclude each other\n", stderr);
        return 2;
    }
    bool ask = !w.dir || (w.access.server && !w.lost);
    if (ask && w.last) {
        fputs("logship log: --last works with --dir only, not with a server\n", stderr);
        return 2;
    }
    struct error err = {0};
    note_utc("log", "since", w.since);
    note_utc("log", "until", w.until);
    rc = w.lost ? log_lost(&w, &err) : ask ? log_ask(&w, &err) : log_local(&w, &err);
    return rc ? cli_fail("log", &err) : 0;
}

const struct verb verb_log = {.name = "log",
                              .summary = "Print the event log: who changed what, when and why",
                              .run = cmd_log};
