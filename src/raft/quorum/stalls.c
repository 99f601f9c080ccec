#include "raft/quorum/stalls.h"

#include "raft/members/membership.h"
#include "raft/state/peer.h"

#include <stdatomic.h>
#include <stdio.h>

/* A tick or a notice is late after this many heartbeats. */
enum { LATE_HEARTBEATS = 3 };

void stalls_publish_role(struct quorum *q)
{
    uint64_t role = libraft_current_term(q->raft) * 2 + (is_leader(q) && !q->leads_without_disk);
    atomic_store_explicit(&q->published_role, role, memory_order_relaxed);
}

bool quorum_watch_stall(const struct quorum *q, struct stall_watch *w, uint64_t at_ms,
                        uint64_t turn_ms, uint64_t work, struct stall_notice *out)
{
    uint64_t heartbeat_ms = q->options.heartbeat_ms;
    if (turn_ms < STALL_FIRST_HEARTBEATS * heartbeat_ms) {
        w->work = work;
        return false;
    }
    if (at_ms - w->notice_ms < heartbeat_ms) return false;
    uint64_t role = atomic_load_explicit(&q->published_role, memory_order_relaxed);
    bool is_endless = turn_ms > (uint64_t)STALL_LIMIT_ELECTIONS * election_ms(q);
    *out = (struct stall_notice){.member = q->member,
                                 .term = role / 2,
                                 .leads = role % 2,
                                 .is_busy = work != w->work && !is_endless,
                                 .turn_ms = turn_ms};
    snprintf(out->cluster, sizeof out->cluster, "%s", q->options.cluster);
    *w = (struct stall_watch){.work = work, .notice_ms = at_ms};
    return true;
}

static void stalls_wait_for(struct quorum *q, struct peer *p)
{
    uint64_t term = libraft_current_term(q->raft);
    if (is_leader(q)) {
        if (p->stall.term == term) libraft_note_contact(q->raft, p->id, p->stall_ms);
    } else if (p->stall.leads && p->stall.term == term) {
        p->busy_term = term;
        p->silent_since_ms = p->stall_ms;
        libraft_restart_election_timer(q->raft, p->stall_ms);
    }
}

void quorum_note_stall(struct quorum *q, const struct stall_notice *n)
{
    if (!q->started || q->halted || q->closing || strcmp(n->cluster, q->options.cluster) != 0)
        return;
    for (unsigned i = 0; i < q->options.server_count; i++) {
        struct peer *p = &q->peers[i];
        if (p->member != n->member) continue;
        p->stall = *n;
        p->stall_ms = now_ms(q);
        if (n->is_busy && i != q->self && membership_is_admitted(q, p)) stalls_wait_for(q, p);
    }
}

const struct stall_notice *quorum_recent_stall(const struct quorum *q, uint64_t slot)
{
    const struct peer *p = &q->peers[slot - 1];
    bool is_recent = p->stall_ms >= p->heard_ms && now_ms(q) - p->stall_ms < election_ms(q);
    return is_recent && p->stall.turn_ms >= election_ms(q) / 2 ? &p->stall : NULL;
}

/* A stalled master has neither sent heartbeats nor read frames, so the others' silence in that time proves nothing. One
 * heartbeat still counts, so that the timeouts expire even if every tick is late. A planned pause is no stall. */
bool stalls_tick(struct quorum *q)
{
    uint64_t now = now_ms(q), gap_ms = now - q->last_tick_ms;
    q->last_tick_ms = now;
    gap_ms -= gap_ms < q->quiet.extra_ms ? gap_ms : q->quiet.extra_ms;
    if (gap_ms <= (uint64_t)LATE_HEARTBEATS * q->options.heartbeat_ms) return false;
    uint64_t lost_ms = gap_ms - q->options.heartbeat_ms;
    struct peer *leader = peer_find(q, libraft_leader(q->raft));
    if (leader || is_leader(q)) libraft_discount_time(q->raft, lost_ms, now);
    if (leader)
        leader->silent_since_ms =
            now - leader->silent_since_ms > lost_ms ? leader->silent_since_ms + lost_ms : now;
    return true;
}

/* The connection to a busy leader breaks if it has no room for more frames, so that alone does not prove its death. */
bool stalls_leader_is_busy(const struct quorum *q)
{
    for (unsigned i = 0; i < q->options.server_count; i++) {
        const struct peer *p = &q->peers[i];
        if (!p->busy_term || p->busy_term != libraft_current_term(q->raft)) continue;
        unsigned patience_ms = p->lost ? LATE_HEARTBEATS * q->options.heartbeat_ms : election_ms(q);
        return now_ms(q) - p->silent_since_ms <= patience_ms;
    }
    return false;
}
