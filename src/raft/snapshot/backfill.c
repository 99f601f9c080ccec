#include "raft/snapshot/backfill.h"

#include "raft/guards/guards.h"
#include "raft/members/floor.h"
#include "raft/members/membership.h"
#include "raft/snapshot/install.h"
#include "raft/state/dispatch.h"
#include "raft/state/peer.h"
#include "store/compression/compressor.h"

#include <assert.h>

enum { RECORDS_BYTES = PIECE_BYTES };

void quorum_set_catch_up(struct quorum *q, struct catch_up_options options)
{
    q->catch_up = options;
}

void backfill_restart(struct backfill *b)
{
    b->placed = b->asked = false;
    b->high = 0;
}

void backfill_free(struct backfill *b)
{
    buf_free(&b->frame);
    mem_free(b->records);
}

static void backfill_place(struct quorum *q, struct backfill *b)
{
    struct store *s = q->options.disk->store;
    uint64_t end = store_bounds(s).last_index, hint = store_committed_get(s);
    b->after = end < b->last ? end : b->last;
    b->low = libraft_commit_index(q->raft) > hint ? libraft_commit_index(q->raft) : hint;
    b->high = 0;
    b->placed = true;
    mark(q, MARK_backfill_begun);
}

bool backfill_send_request(struct quorum *q, struct backfill *b, const struct peer *to,
                           uint64_t stream)
{
    if (q->writes || q->cuts || q->storing || q->installing || is_leader(q)) return false;
    if (libraft_current_term(q->raft) < b->last_term) return false;
    if (!b->placed) backfill_place(q, b);
    assert(b->after <= b->last);
    struct digest chain;
    struct error err;
    if (store_chain_at(q->options.disk->store, b->after, &chain, &err)) {
        trace_error("quorum", "cannot copy older log entries from the leader: %s", err.text);
        return false;
    }
    struct wire w = {.type = WIRE_FETCH};
    w.log.stream = stream;
    w.log.after = b->after;
    w.log.last = b->last;
    w.log.limit = b->high ? 0 : RECORDS_BYTES;
    w.log.chain = (struct str){(const char *)&chain, sizeof chain};
    peer_send(q, to, &w);
    b->asked = true;
    return true;
}

/* Directs the next request at the midpoint between an index where the logs agree and one where they differ. */
static enum backfill_next backfill_search(struct quorum *q, struct backfill *b)
{
    assert(b->low < b->high);
    b->asked = false;
    b->after = b->low + (b->high - b->low) / 2;
    if (b->high - b->low <= 1) b->high = 0;
    mark(q, MARK_backfill_searched);
    return BACKFILL_ASK;
}

/* Returns whether the log has only the entry that this master wrote at bootstrap, which holds the masters' addresses.
 * It may differ from the leader's, because a cluster that was restored on other machines has the old addresses in its
 * first entry. */
static bool backfill_is_blank(const struct quorum *q)
{
    return (membership_is_catching_up(q) || floor_is_set(q)) &&
           store_bounds(q->options.disk->store).last_index == 1;
}

static enum backfill_next backfill_differs(struct quorum *q, struct backfill *b)
{
    b->conflict = true;
    if (b->after == 1 && backfill_is_blank(q)) {
        b->after = b->low = 0;
        b->asked = false;
        return BACKFILL_ASK;
    }
    if (b->after <= b->low) {
        trace_error("quorum",
                    "this master's log and the leader's differ at index %llu, which is committed",
                    (unsigned long long)b->after);
        q->diverged_index = b->after;
        return BACKFILL_REFUSED;
    }
    b->high = b->after;
    return backfill_search(q, b);
}

/* The entries after `after` may be truncated only if they were never committed, or if they were fetched and libraft
 * does not know them. */
static bool backfill_may_cut(struct quorum *q, const struct backfill *b)
{
    uint64_t fetched = 0;
    if (b->after < b->low || store_backfill_get(q->options.disk->store, &fetched, NULL))
        return false;
    return b->conflict || b->after >= (fetched ? fetched : q->log_last);
}

static bool backfill_is_foreign(struct quorum *q, const struct record *r)
{
    return r->type == RAFT_CHANGE && guard_s8_foreign_entry(q, r->index, r->payload);
}

/* Copies the records out of the frame. Returns false if they do not match the request. */
static bool backfill_read(struct quorum *q, struct backfill *b, const struct wire *w)
{
    buf_clear(&b->frame);
    buf_append(&b->frame, w->log.records.raw.p, w->log.records.raw.n);
    b->records = mem_resize(b->records, (w->log.count + 1) * sizeof *b->records);
    b->count = 0;
    struct mp_iter it = mp_items(mp_read_buf(&b->frame));
    for (struct record r; wire_record_next(&it, &r);) {
        r.index = b->after + b->count + 1;
        if (r.index > b->last || r.term > b->last_term || backfill_is_foreign(q, &r)) return false;
        b->records[b->count++] = r;
    }
    return true;
}

static enum backfill_next backfill_follows(struct quorum *q, struct backfill *b,
                                           const struct wire *w)
{
    uint64_t end = store_bounds(q->options.disk->store).last_index;
    b->asked = false;
    if (!backfill_read(q, b, w) || (end > b->after && !backfill_may_cut(q, b)))
        return BACKFILL_REFUSED;
    if (b->after == b->last && end == b->last) {
        mark(q, MARK_backfill_done);
        return BACKFILL_DONE;
    }
    if (b->count == 0 && b->after < b->last) { /* This is a duplicate of an old response. */
        b->asked = true;
        return BACKFILL_WAIT;
    }
    assert(b->after + b->count <= b->last);
    assert(end <= b->after || b->after >= b->low); /* No committed entry is truncated. */
    b->raft_last = b->after < q->log_last ? b->after : q->log_last;
    if (!b->raft_last) b->raft_last = 1; /* libraft always needs a first entry at startup. */
    b->compresses = q->catch_up.compresses_segments;
    q->ahead = true;
    mark(q, MARK_backfill_stored);
    return BACKFILL_STORE;
}

enum backfill_next backfill_handle_response(struct quorum *q, struct backfill *b,
                                            const struct wire *w)
{
    if (!b->asked || w->log.after != b->after) return BACKFILL_WAIT;
    switch ((enum wire_verdict)w->log.verdict) {
    case RECORDS_GONE:
        mark(q, MARK_backfill_without);
        return BACKFILL_UNAVAILABLE;
    case RECORDS_DIFFER:
        return backfill_differs(q, b);
    case RECORDS_FOLLOW:
        break;
    }
    if (!b->high) return backfill_follows(q, b, w);
    b->low = b->after;
    return backfill_search(q, b);
}

/* Truncates conflicting entries, records where libraft's part of the log ends, and then appends the records. With this
 * order, a start after any interruption finds a log that is safe to give to libraft up to the recorded index. */
int backfill_store(struct backfill *b, struct store *s, struct error *err)
{
    static const struct digest beginning;
    uint64_t noted;
    int rc = store_backfill_get(s, &noted, err);
    if (!rc && b->after == 0)
        rc = store_reset(s, 0, 0, &beginning, err);
    else if (!rc && store_bounds(s).last_index > b->after)
        rc = store_truncate(s, b->after + 1, err);
    if (!rc && (noted == 0 || noted > b->raft_last))
        rc = store_backfill_begin(s, b->raft_last, err);
    if (!rc) rc = store_append(s, b->records, b->count, err);
    if (!rc && b->compresses) store_compress_filled(s);
    return rc;
}

void backfill_stored(struct backfill *b)
{
    if (!b->placed) return; /* The backfill was restarted in the meantime. */
    b->after += b->count;
    b->low = b->after;
}

struct ending {
    struct disk_job job;
    struct quorum *q;
};

int backfill_run_end(struct disk_job *job, struct store *s)
{
    (void)job;
    struct error err;
    int rc = store_backfill_end(s, &err);
    if (rc) trace_error("quorum", "%s", err.text);
    return rc;
}

static void backfill_end_done(struct disk_job *job, int status)
{
    struct ending *e = container_of(job, struct ending, job);
    struct quorum *q = e->q;
    if (status && !q->closing)
        trace_fatal("quorum", "cannot mark the log as complete: %s", error_string(status));
    mem_free(e);
    dispatch_begin(q);
    dispatch_job_done(q);
    dispatch_end(q);
}

bool backfill_yield(struct quorum *q)
{
    install_log_changed(q);
    if (!q->ahead) return false;
    q->ahead = false;
    mark(q, MARK_backfill_dropped);
    return true;
}

void backfill_end(struct quorum *q)
{
    struct ending *e = mem_new(struct ending);
    e->q = q;
    e->job =
        (struct disk_job){.type = DISK_CALL, .call = backfill_run_end, .done = backfill_end_done};
    dispatch_submit_job(q, &e->job);
}

/* If the file `backfill` is damaged, libraft gets the whole log. That only costs memory, because the records after the
 * recorded index are committed. */
int backfill_at_start(struct quorum *q, uint64_t keyframe_index, uint64_t *out_last,
                      struct error *err)
{
    struct store *s = q->options.disk->store;
    uint64_t end = store_bounds(s).last_index, noted = 0;
    *out_last = end;
    int rc = store_backfill_get(s, &noted, err);
    if (rc && rc != E_CORRUPT) return rc;
    if (rc) trace_warn("quorum", "%s", err->text);
    uint64_t last = noted > keyframe_index ? noted : keyframe_index;
    if (rc || noted == 0 || last >= end) return store_backfill_end(s, err);
    if (last > noted && (rc = store_backfill_begin(s, last, err))) return rc;
    trace_info("quorum",
               "copying older log entries was interrupted: Raft resumes at entry %llu of %llu",
               (unsigned long long)last, (unsigned long long)end);
    mark(q, MARK_backfill_resumed);
    q->ahead = true;
    *out_last = last;
    return 0;
}
