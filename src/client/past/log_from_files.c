/* Prints the log in a data directory. */
#include "client/past/log_print.h"

#include "client/polling.h"
#include "history/query/stored_coverage.h"
#include "history/replay/attributions.h"
#include "history/replay/caller_finder.h"
#include "history/replay/event_line.h"
#include "history/replay/log_source.h"
#include "history/replay/replay.h"
#include "history/replay/undamaged.h"
#include "terminal/print.h"

#include <raft.h>
#include <stdio.h>

struct log_reader {
    struct event_filter filter;
    struct caller_finder callers;
    struct attributions attributions;
    struct log_documents documents;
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

/* Counts a line, and returns whether to print it. */
static bool log_admit(struct log_reader *r)
{
    if (r->skip) {
        r->skip--;
        return false;
    }
    r->shown++;
    return !r->counts;
}

/* Events that are only counted are not decoded. */
static bool log_wants(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    struct log_reader *r = ctx;
    return event_filter_wants(&r->filter, revision, txn, e) && log_admit(r);
}

static int log_print(void *ctx, const struct entry_head *head, const struct txn *txn,
                     uint64_t revision, const struct event *e)
{
    struct log_reader *r = ctx;

    struct logged_event l = {head->time_ms, revision, txn, e, caller_find(&r->callers, txn)};
    buf_clear(&r->line);
    if (r->json)
        event_line_json(&l, &r->line, NULL);
    else
        event_line_text(&l, &r->line);
    buf_putc(&r->line, '\n');
    fwrite(r->line.data, 1, r->line.len, stdout);
    return 0;
}

/* A membership entry is not an event of an object, but it is shown and counted like one. */
static void log_masters(struct log_reader *r, const struct record *record)
{
    buf_clear(&r->line);
    if (!event_line_masters(&r->filter, record, r->json, &r->line) || !log_admit(r)) return;
    buf_putc(&r->line, '\n');
    fwrite(r->line.data, 1, r->line.len, stdout);
}

static void log_left_out(void *ctx, const struct error *why)
{
    struct log_reader *r = ctx;
    r->damaged = true;
    if (!r->counts) print_line(stderr, "logship log: left out: %s", why->text);
}

/* Reads from the cursor up to the last committed entry. */
static int log_read(struct store *s, struct store_cursor *cursor, struct log_reader *r,
                    struct error *err)
{
    struct record record;
    int rc;
    while ((rc = undamaged_next(cursor, &record, log_left_out, r, err)) == 0) {
        if (record.index > store_committed_get(s) && !r->reads_to_end) return 0;
        log_masters(r, &record);
        bool command = record.type == RAFT_COMMAND;
        if (command && r->filter.until && record.first_revision > r->filter.until) return 0;
        if (command)
            rc = attributions_read_entry(&r->attributions, &r->documents, s, &record, log_wants,
                                         log_print, r, err);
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
static int log_kept(struct store *s, uint64_t *index, struct log_reader *r, struct error *err)
{
    struct kept_past kept;
    struct kept_change c;
    int rc = kept_past_open_since(&kept, s, r->kept_since, index, err);
    if (rc || !kept.keyframe) return rc;
    r->not_kept = true;
    buf_clear(&r->line);
    event_line_not_kept(&kept, r->json, &r->line);
    if (!r->counts && !r->skip) puts(r->line.data);
    while (!rc && !(rc = kept_past_next(&kept, &c, err)))
        rc = kept_change_find(&c, log_wants, log_print, r, err);
    kept_past_close(&kept);
    return rc == E_NOTFOUND ? 0 : rc;
}

static int log_pass(struct store *s, uint64_t index, struct log_reader *r, struct error *err)
{
    struct store_cursor *cursor;
    int rc = log_kept(s, &index, r, err);
    if (!rc) rc = store_cursor_open(s, index, &cursor, err);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    rc = log_read(s, cursor, r, err);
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
            log_masters(r, &record);
            if (record.type == RAFT_COMMAND)
                rc = attributions_read_entry(&r->attributions, &r->documents, s, &record, log_wants,
                                             log_print, r, err);
            index = record.index + 1;
        }
        store_cursor_close(cursor);
        if (rc && rc != E_NOTFOUND) return rc;
        r->filter.shows_attributions = true;
        fflush(stdout);
        polling_pause(100);
    }
}

int log_from_files(const struct log_args *w, struct error *err)
{
    struct store *s;
    struct log_reader r = {.filter = {.kind = w->kind, .name = w->name, .ns = w->ns},
                           .json = w->json};
    int rc = event_filter_check(&r.filter, err);
    if (!rc) rc = event_filter_set_request(&r.filter, w->request, err);
    if (!rc) rc = log_source_open(w->dir, w->master, &s, err);
    if (rc) return rc;
    uint64_t index;
    r.callers.store = s;
    r.documents = (struct log_documents){.left_out = log_left_out, .ctx = &r};
    rc = log_start(s, w, &r, &index, err);
    const struct coverage_scope scope = {.kind = w->kind ? kind_find_by_name(w->kind, NULL) : NULL,
                                         .ns = str_of(w->ns)};
    bool is_partial = !rc && stored_coverage_warn(s, w->since, w->until, scope);
    if (!rc && w->last) {
        r.counts = true;
        rc = log_pass(s, index, &r, err);
        r.counts = false;
        if (rc == E_CORRUPT) rc = 0; /* The second pass reports the damage. */
        r.skip = r.shown > w->last ? r.shown - w->last : 0;
    }
    if (!rc && w->follow) rc = log_kept(s, &index, &r, err);
    if (!rc && w->follow)
        rc = log_follow(s, index, &r, err);
    else if (!rc)
        rc = log_pass(s, index, &r, err);
    if (!rc && !r.shown)
        fprintf(stderr, "No events found%s.\n",
                is_partial   ? " in what was recorded"
                : r.not_kept ? " in the retained history"
                             : "");
    buf_free(&r.line);
    caller_finder_clear(&r.callers);
    attributions_clear(&r.attributions);
    log_documents_clear(&r.documents);
    store_close(s);
    return rc;
}
