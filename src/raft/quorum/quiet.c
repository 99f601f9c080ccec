#include "raft/quorum/quiet.h"

#include "raft/state/peer.h"

enum {
    QUIET_AFTER_HEARTBEATS = 10,
    /* The election timeout must hold this many quiet intervals: one of silence, one until the first stall notice, and
     * one for delays. */
    QUIET_INTERVALS_PER_ELECTION = 3,
};

static uint64_t quiet_interval_ms(const struct quorum *q)
{
    return (uint64_t)QUIET_HEARTBEATS * q->options.heartbeat_ms;
}

/* Returns the time at which a peer that was last heard at `heard_ms` is late. */
static uint64_t quiet_deadline_ms(const struct quorum *q, uint64_t heard_ms)
{
    return heard_ms + quiet_interval_ms(q) + q->options.heartbeat_ms;
}

static void quiet_plan(struct quorum *q, uint64_t due_ms)
{
    struct quiet *s = &q->quiet;
    const uint64_t usual_ms = s->tick_ms + q->options.heartbeat_ms;
    s->due_ms = due_ms;
    s->extra_ms = due_ms > usual_ms ? due_ms - usual_ms : 0;
}

/* The first master by rank campaigns half a heartbeat after it has lost its leader, and needs a tick for that. */
void quorum_end_quiet(struct quorum *q)
{
    struct quiet *s = &q->quiet;
    s->busy_ms = now_ms(q);
    const uint64_t soon_ms = s->busy_ms + q->options.heartbeat_ms / 2;
    if (s->is_on && soon_ms < s->due_ms) quiet_plan(q, soon_ms);
    s->is_on = false;
}

static void quiet_note_changes(struct quorum *q)
{
    const struct quiet_state now = {.term = libraft_current_term(q->raft),
                                    .leader = libraft_leader(q->raft),
                                    .last_index = libraft_last_index(q->raft),
                                    .applied_index = applied_index(q)};
    if (memcmp(&now, &q->quiet.state, sizeof now) != 0 || q->reads.paused) quorum_end_quiet(q);
    q->quiet.state = now;
}

static bool quiet_followers_are_current(const struct quorum *q)
{
    const uint64_t last = libraft_last_index(q->raft);
    for (unsigned i = 0; i < q->options.server_count; i++) {
        const struct peer *p = &q->peers[i];
        if (i == q->self || !p->member) continue;
        if (!p->up || now_ms(q) >= quiet_deadline_ms(q, p->responded_ms) || p->sent_commit < last ||
            libraft_progress(q->raft, p->id).match_index < last)
            return false;
    }
    return true;
}

static bool quiet_is_possible(struct quorum *q)
{
    if (!q->options.may_be_quiet ||
        election_ms(q) < QUIET_INTERVALS_PER_ELECTION * quiet_interval_ms(q))
        return false;
    if (applied_index(q) < libraft_last_index(q->raft) || q->held_count || q->target ||
        q->installing || q->reads.round.active || q->leads_without_disk)
        return false;
    if (is_leader(q)) return quiet_followers_are_current(q);
    const struct peer *leader = peer_find(q, libraft_leader(q->raft));
    return leader && leader->up && now_ms(q) < quiet_deadline_ms(q, leader->heard_ms);
}

void quiet_begin_tick(struct quorum *q)
{
    q->quiet.tick_ms = now_ms(q);
    q->quiet.due_ms = q->quiet.tick_ms + q->options.heartbeat_ms;
    q->quiet.is_on = false;
}

void quiet_end_tick(struct quorum *q)
{
    struct quiet *s = &q->quiet;
    s->extra_ms = 0;
    quiet_note_changes(q);
    if (!quiet_is_possible(q)) quorum_end_quiet(q);
    if (now_ms(q) - s->busy_ms < (uint64_t)QUIET_AFTER_HEARTBEATS * q->options.heartbeat_ms) return;
    const struct peer *leader = peer_find(q, s->state.leader);
    s->is_on = true;
    quiet_plan(q,
               leader ? quiet_deadline_ms(q, leader->heard_ms) : s->tick_ms + quiet_interval_ms(q));
}

bool quorum_is_quiet(struct quorum *q)
{
    if (q->quiet.is_on) quiet_note_changes(q);
    return q->quiet.is_on;
}

uint64_t quorum_tick_due_ms(struct quorum *q)
{
    const struct quiet *s = &q->quiet;
    const struct peer *leader = quorum_is_quiet(q) ? peer_find(q, s->state.leader) : NULL;
    /* A heartbeat may be half a heartbeat early. One that is earlier comes from a leader that is not quiet. */
    const bool has_heartbeat =
        leader && leader->heard_ms + q->options.heartbeat_ms * 3 / 2 >= s->due_ms;
    return has_heartbeat && leader->heard_ms < s->due_ms ? leader->heard_ms : s->due_ms;
}
