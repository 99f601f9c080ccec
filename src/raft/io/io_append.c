/* The raft_io functions that append to the log and truncate it. Their disk jobs run in order, and a completed job is
 * durable. */
#include "base/expensive.h"
#include "raft/guards/guards.h"
#include "raft/io/io.h"
#include "raft/members/membership.h"
#include "raft/members/roster.h"
#include "raft/snapshot/backfill.h"
#include "raft/state/calls.h"
#include "raft/state/dispatch.h"

#include <assert.h>
#include <endian.h>

struct write {
    struct disk_job job;
    struct quorum *q;
    struct raft_io_append *req;
    raft_io_append_cb cb;
    struct record records[];
};

static struct record io_record_of(const struct raft_entry *e, uint64_t index)
{
    struct record r = {.index = index, .term = e->term, .type = (uint8_t)e->type};
    /* A barrier's 8-byte payload is uninitialized memory. */
    if (e->type == RAFT_BARRIER) return r;
    r.payload = (struct str){e->buf.base, e->buf.len};
    if (e->type == RAFT_COMMAND) {
        assert(e->buf.len >= ENTRY_HEADER);
        uint64_t header[2];
        memcpy(header, e->buf.base, sizeof header);
        r.payload = (struct str){(char *)e->buf.base + ENTRY_HEADER, e->buf.len - ENTRY_HEADER};
        if (membership_is_replacement(e)) {
            r.type = RECORD_REPLACEMENT;
            return r;
        }
        if (wire_is_member_list((struct str){e->buf.base, e->buf.len})) {
            r.type = RECORD_MEMBERS;
            return r;
        }
        r.first_revision = le64toh(header[0]);
        r.time_ms = (int64_t)le64toh(header[1]);
    }
    return r;
}

struct cut {
    struct disk_job job;
    struct quorum *q;
};

static void io_truncate_done(struct disk_job *job, int status)
{
    struct cut *c = container_of(job, struct cut, job);
    struct quorum *q = c->q;
    if (status != 0) trace_fatal("quorum", "the log cannot be truncated: %s", error_string(status));
    dispatch_begin(q);
    dispatch_job_done(q);
    assert(q->cuts > 0);
    q->cuts--;
    mem_free(c);
    q->hooks->retry_held(q);
    dispatch_end(q);
}

static void io_cut(struct quorum *q, uint64_t from)
{
    struct cut *c = mem_new(struct cut);
    c->q = q;
    c->job.type = DISK_TRUNCATE;
    c->job.index = from;
    c->job.done = io_truncate_done;
    q->cuts++;
    dispatch_submit_job(q, &c->job);
}

/* libraft is about to write the log from index `from` on, so any records that a backfill stored there are removed. */
static void io_drop_backfill(struct quorum *q, uint64_t from)
{
    if (!backfill_yield(q)) return;
    io_cut(q, from);
    backfill_end(q);
}

static void io_append_done(struct disk_job *job, int status)
{
    struct write *w = container_of(job, struct write, job);
    struct quorum *q = w->q;
    if (status != 0) trace_fatal("quorum", "the log cannot be written: %s", error_string(status));
    dispatch_begin(q);
    dispatch_job_done(q);
    assert(q->writes > 0);
    q->writes--;
    /* Success is reported even while closing, because the entries are durable, and because after a failed append
     * libraft would truncate beyond the end of its log. */
    RAFT_CALL(q, w->cb(w->req, 0));
    mem_free(w);
    q->hooks->retry_held(q);
    dispatch_end(q);
}

static void io_note_members(struct quorum *q, const struct raft_entry entries[], unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        struct str bytes = {entries[i].buf.base, entries[i].buf.len};
        if (entries[i].type == RAFT_COMMAND && wire_is_member_list(bytes))
            roster_appended(q, q->log_last + 1 + i,
                            (struct str){bytes.p + ENTRY_HEADER, bytes.n - ENTRY_HEADER});
        else if (membership_is_replacement(&entries[i]))
            roster_replaced(q, q->log_last + 1 + i);
    }
}

int io_append(struct raft_io *io, struct raft_io_append *req, const struct raft_entry entries[],
              unsigned n, raft_io_append_cb cb)
{
    struct quorum *q = io_quorum(io);
    io_store_term(q);
    if (guard_s8_foreign_change(q, q->log_last + 1, entries, n))
        trace_fatal("quorum",
                    "libraft tried to write a membership change, but the membership is fixed");
    for (unsigned i = 0; i < n; i++)
        if (membership_is_replacement(&entries[i])) membership_before_store(q, &entries[i]);
    uint64_t term, vote;
    store_hard_state_get(q->options.disk->store, &term, &vote);
    /* The next start would take an entry from beyond the stored term for damage. */
    assert(!n || entries[n - 1].term <= term);
    assert_expensive(!q->installing);
    io_note_members(q, entries, n);
    io_drop_backfill(q, q->log_last + 1);
    assert(!q->ahead);
    struct write *w = mem_zalloc(sizeof *w + n * sizeof w->records[0]);
    w->q = q;
    w->req = req;
    w->cb = cb;
    for (unsigned i = 0; i < n; i++) w->records[i] = io_record_of(&entries[i], ++q->log_last);
    w->job.type = DISK_APPEND;
    w->job.records = w->records;
    w->job.count = n;
    w->job.done = io_append_done;
    q->writes++;
    dispatch_submit_job(q, &w->job);
    return 0;
}

int io_truncate(struct raft_io *io, raft_index index)
{
    struct quorum *q = io_quorum(io);
    /* libraft itself stops if a leader contradicts a committed entry. */
    assert(index > libraft_commit_index(q->raft) && !is_leader(q));
    io_store_term(q);
    if (index > q->log_last) return 0;
    q->log_last = index - 1;
    roster_cut(q, index);
    if (q->ahead)
        io_drop_backfill(q, index);
    else
        io_cut(q, index);
    return 0;
}
