#include "raft/quorum/leadership.h"

#include "base/expensive.h"
#include "raft/io/io.h"
#include "raft/members/roster.h"
#include "raft/quorum/reads.h"
#include "raft/quorum/stalls.h"
#include "raft/state/dispatch.h"
#include "raft/state/peer.h"
#include "raft/state/quorum_state.h"

#include <assert.h>

/* A change of leadership that is waiting to be reported to fsm.lead. */
struct leadership_report {
    struct deferred deferred;
    bool leads;
    uint64_t term;
};

static void leadership_report(struct quorum *q, struct deferred *d)
{
    struct leadership_report *report = container_of(d, struct leadership_report, deferred);
    bool leads = report->leads;
    uint64_t term = report->term;
    mem_free(report);
    /* The report is dropped if the leadership has already been lost again. */
    if (leads && (!is_leader(q) || libraft_current_term(q->raft) != term)) return;
    if (leads == q->leads && term == q->leads_term) return;
    if (!leads && !q->leads) return;
    if (leads && q->backlog_index) {
        q->unreported_term = term;
        return;
    }
    /* Only then does the state include every write that an earlier leader has acknowledged. */
    assert(!leads || q->options.guards_off || applied_index(q) >= q->barrier_index);
    q->leads = leads;
    q->leads_term = term;
    if (q->options.fsm.lead) q->options.fsm.lead(q->options.fsm.ctx, leads, term);
}

static void leadership_defer_report(struct quorum *q, bool leads, uint64_t term)
{
    struct leadership_report *report = mem_new(struct leadership_report);
    report->leads = leads;
    report->term = term;
    dispatch_defer(q, &report->deferred, leadership_report);
}

void quorum_set_backlog(struct quorum *q, uint64_t first_index)
{
    assert(first_index <= libraft_applied_index(q->raft) + 1);
    q->backlog_index = first_index;
    if (q->closing) return;
    dispatch_begin(q);
    if (!first_index && q->unreported_term) {
        leadership_defer_report(q, true, q->unreported_term);
        q->unreported_term = 0;
    }
    if (!list_empty(&q->reads.confirmed)) reads_serve_soon(q);
    dispatch_end_call(q);
}

static void leadership_barrier_applied(struct raft_barrier *req, int status)
{
    struct quorum *q = req->data;
    if (status == 0 && !q->closing) leadership_defer_report(q, true, q->barrier_term);
}

/* Guard S1 and linearizable reads both need an entry from the leader's own term, so a new leader appends a barrier
 * before anything else can happen. */
static void leadership_begin(struct quorum *q)
{
    assert(!q->barrier_index && !q->barrier_term);
    assert_expensive(q->options.guards_off || q->led_term < libraft_current_term(q->raft));
    mark(q, MARK_became_leader);
    q->barrier_term = q->led_term = libraft_current_term(q->raft);
    q->barrier.data = q;
    for (unsigned i = 0; i < q->options.server_count; i++)
        q->peers[i].sent_commit = q->peers[i].horizon = 0;
    q->in_raft++;
    int rc = libraft_barrier(q->raft, &q->barrier, leadership_barrier_applied);
    q->in_raft--;
    if (rc != 0)
        trace_fatal("quorum", "the new leader cannot append its barrier entry: %s",
                    raft_strerror(rc));
    q->barrier_index = q->barrier.index;
    assert(q->barrier_index == libraft_last_index(q->raft));
    assert(libraft_term(q->raft, q->barrier_index) == q->barrier_term);
    trace_info("quorum", "server %llu leads term %llu", (unsigned long long)q->member,
               (unsigned long long)libraft_current_term(q->raft));
}

static void leadership_end(struct quorum *q)
{
    assert(q->barrier_index && q->barrier_term == q->seen_term);
    mark(q, MARK_lost_leadership);
    io_cancel_sends(q);
    q->barrier_index = q->barrier_term = 0;
    leadership_defer_report(q, false, q->seen_term);
    trace_info("quorum", "server %llu no longer leads term %llu", (unsigned long long)q->member,
               (unsigned long long)q->seen_term);
}

/* Debian builds libraft without its assertions, so the ones that protect the log are repeated here. */
static void leadership_check_invariants(struct quorum *q)
{
    unsigned long long term = libraft_current_term(q->raft), commit = libraft_commit_index(q->raft);
    unsigned long long applied = libraft_applied_index(q->raft),
                       stored = libraft_stored_index(q->raft);
    unsigned long long last = libraft_last_index(q->raft);
    const char *broken = NULL;
    if (term < q->seen_term) broken = "the Raft term decreased";
    if (commit < q->seen_commit) broken = "the commit index decreased";
    if (applied > commit) broken = "the applied index exceeds the commit index";
    if (stored > last) broken = "the stored index exceeds the last log index";
    if (!q->installing && commit > stored) broken = "the commit index exceeds the stored index";
    if (broken)
        trace_fatal("quorum", "%s: term %llu, commit %llu, applied %llu, stored %llu, last %llu",
                    broken, term, commit, applied, stored, last);
}

void leadership_observe(struct quorum *q)
{
    io_store_term(q);
    if (q->closing || !q->started || q->in_raft > 0) return;
    roster_sync(q);
    unsigned short state = libraft_state(q->raft);
    if (state == RAFT_UNAVAILABLE)
        trace_fatal("quorum", "libraft stopped with an error: %s", libraft_error(q->raft));
    leadership_check_invariants(q);
    stalls_publish_role(q);
    bool led = q->seen_state == RAFT_LEADER, leads = state == RAFT_LEADER;
    bool other_term = q->seen_term != libraft_current_term(q->raft);
    if (led && (!leads || other_term)) leadership_end(q);
    q->seen_state = state;
    q->seen_term = libraft_current_term(q->raft);
    q->seen_commit = libraft_commit_index(q->raft);
    if (leads && (!led || other_term)) leadership_begin(q);
}

static void leadership_send_commit(struct quorum *q, struct peer *p)
{
    struct libraft_progress progress = libraft_progress(q->raft, p->id);
    if (!progress.exists || !p->up) return;
    uint64_t commit = libraft_commit_index(q->raft);
    if (commit > progress.match_index) commit = progress.match_index;
    if (commit <= p->sent_commit || libraft_term(q->raft, commit) == 0) return;
    p->sent_commit = commit;
    struct wire w = {.type = WIRE_APPEND, .term = libraft_current_term(q->raft)};
    w.append.prev_index = commit;
    w.append.prev_term = libraft_term(q->raft, commit);
    w.append.commit = commit;
    peer_send(q, p, &w);
    mark(q, MARK_commit_announced);
}

void leadership_note_commit(struct quorum *q)
{
    uint64_t commit = libraft_commit_index(q->raft);
    if (commit <= q->committed_hint) return;
    assert_expensive(commit <= q->log_last);
    q->committed_hint = commit;
    store_committed_set(q->options.disk->store, commit);
}

void quorum_note_minor_entry(struct quorum *q, uint64_t index)
{
    if (q->last_minor + 1 != index) q->first_minor = index;
    q->last_minor = index;
}

void quorum_allow_late_commits(struct quorum *q, uint64_t slot, bool allows)
{
    struct peer *p = peer_find(q, slot);
    if (p) p->accepts_late_commits = allows;
}

void quorum_note_waiting_follower(struct quorum *q, uint64_t slot)
{
    struct peer *p = q->closing || !q->started ? NULL : peer_find(q, slot);
    if (p) p->read_index = libraft_commit_index(q->raft);
}

static bool leadership_commit_may_wait(const struct quorum *q, const struct peer *p)
{
    return p->accepts_late_commits && q->last_minor == libraft_commit_index(q->raft) &&
           p->sent_commit + 1 >= q->first_minor;
}

void quorum_turn_ends(struct quorum *q, bool entry_follows)
{
    if (q->proposal.active || q->closing || !q->started || !is_leader(q)) return;
    for (unsigned i = 0; i < q->options.server_count; i++) {
        struct peer *p = &q->peers[i];
        bool may_wait = entry_follows || leadership_commit_may_wait(q, p);
        if (i != q->self && (!may_wait || p->sent_commit < p->read_index))
            leadership_send_commit(q, p);
    }
}
