#include "raft/quorum/election.h"

#include "base/backoff.h"
#include "raft/quorum/stalls.h"
#include "raft/state/disk_delay.h"
#include "raft/state/peer.h"
#include "raft/state/quorum_state.h"

/* Each server waits longer according to its rank among the voters, so that they do not split the vote. The ranks
 * start after the lost leader and wrap around. So the previous leader comes last: it may have just restarted, and then
 * lacks the nodes' spare connections. */
static unsigned election_rank(const struct quorum *q, uint64_t lost)
{
    unsigned rank = 0;
    for (unsigned i = 0; i < q->options.server_count; i++) {
        uint64_t other = q->peers[i].id;
        if (other != lost && other - lost < q->options.id - lost &&
            libraft_is_voter(q->raft, other))
            rank++;
    }
    return rank;
}

static uint64_t election_early_time(const struct quorum *q, uint64_t lost)
{
    const uint64_t heartbeat_ms = q->options.heartbeat_ms;
    return now_ms(q) + heartbeat_ms / 2 + 3 * heartbeat_ms * election_rank(q, lost);
}

/* Makes this server campaign soon. A campaign is safe at any time, and because of the pre-vote it does not disturb a
 * leader that the others can still hear. */
static void election_hasten(struct quorum *q, uint64_t lost)
{
    libraft_set_election_time(q->raft, election_early_time(q, lost));
    q->waits.hastened_ms = now_ms(q);
    q->waits.hastened_rank = election_rank(q, lost);
}

/* A leader sends no heartbeats while its core thread stores a small file. */
static bool election_leader_is_overdue(const struct quorum *q, const struct peer *leader)
{
    return now_ms(q) - leader->silent_since_ms > election_ms(q) + disk_delay_ms(q);
}

static void election_forget_leader(struct quorum *q)
{
    libraft_forget_leader(q->raft);
    mark(q, MARK_leader_forgotten);
}

/* If the connection to the leader broke, the leader has most likely died. It is forgotten, because a server that knows
 * no leader grants pre-votes immediately. If the leader is alive, its next heartbeat undoes this. */
void election_peer_lost(struct quorum *q, uint64_t id)
{
    if (libraft_state(q->raft) != RAFT_FOLLOWER || libraft_leader(q->raft) != id) return;
    if (stalls_leader_is_busy(q)) return;
    election_forget_leader(q);
    election_hasten(q, id);
}

/* Frames that the leader sent before it died may arrive after its connection broke, and libraft then treats it as the
 * leader again. A disconnected leader is therefore forgotten again once its heartbeat is late. A leader that has been
 * silent for an election timeout is forgotten too. libraft would remember it until this server's own, longer timer
 * expires, so a new leader would have to wait for the slowest timer in a majority. */
void election_tick(struct quorum *q)
{
    const struct peer *leader = peer_find(q, libraft_leader(q->raft));
    if (leader || is_leader(q)) q->waits = (struct election_waits){0};
    if (!leader) return;
    uint64_t silent = now_ms(q) - leader->silent_since_ms;
    if (leader->lost && silent > q->options.heartbeat_ms * 3 / 2)
        election_peer_lost(q, leader->id);
    else if (election_leader_is_overdue(q, leader))
        election_forget_leader(q);
}

/* A campaign that starts before the disks have stored the votes of the previous one makes those votes worthless, and
 * that would repeat forever. So each master with a lower rank gets the time to store its own vote, and a campaign gets
 * twice the time that its voters need. The ranks keep two candidates from trying again together. */
bool election_waits_for_disks(struct quorum *q)
{
    const struct election_waits *w = &q->waits;
    const struct peer *leader = peer_find(q, libraft_leader(q->raft));
    const uint64_t now = now_ms(q), delay_ms = disk_delay_ms(q);
    if (is_leader(q)) return false;
    if (leader) return delay_ms && !election_leader_is_overdue(q, leader);
    const uint64_t last_ms = w->stored_ms > w->late_vote_ms ? w->stored_ms : w->late_vote_ms;
    return now < w->hastened_ms + w->hastened_rank * delay_ms ||
           now < w->stored_ms + 2 * delay_ms * (1 + election_rank(q, 0)) ||
           (libraft_requests_votes(q->raft) && now < last_ms + w->late_vote_wait_ms);
}

/* Only a late vote shows that a voter's disk is slower than the candidate's. */
void election_vote_granted(struct quorum *q, uint64_t term)
{
    enum { FIRST_ELECTIONS = 3, LIMIT_ELECTIONS = 12 };
    if (!libraft_requests_votes(q->raft) || term >= libraft_current_term(q->raft)) return;
    q->waits.late_vote_ms = now_ms(q);
    q->waits.late_vote_wait_ms =
        backoff_after((uint64_t)FIRST_ELECTIONS * election_ms(q),
                      (uint64_t)LIMIT_ELECTIONS * election_ms(q), q->waits.late_vote_wait_ms);
}

/* libraft steps down if it gets no responses for an election timeout. But a follower sends none while it stores a small
 * file, and guard S1 holds them back until the barrier is stored. */
void election_keep_followers(struct quorum *q)
{
    const uint64_t now = now_ms(q), delay_ms = disk_delay_ms(q);
    for (unsigned i = 0; is_leader(q) && i < q->options.server_count; i++)
        if (q->peers[i].responded_ms && now - q->peers[i].responded_ms < delay_ms)
            libraft_note_contact(q->raft, q->peers[i].id, now);
}

/* If the pre-vote was won but the vote was rejected, another candidate is campaigning in the same term. The next
 * attempt is staggered by rank, so that the vote is not split again and the attempt need not wait for seconds. */
void election_vote_refused(struct quorum *q, uint64_t term)
{
    if (libraft_requests_votes(q->raft) && libraft_current_term(q->raft) == term)
        election_hasten(q, 0);
}

/* When a whole cluster starts, it does not wait for an election timeout. As soon as a majority is connected and no
 * leader is known, the first master by rank requests votes. A vote may be lost because the voter is not connected to
 * the candidate yet, so each new connection triggers another request. */
void election_peer_found(struct quorum *q)
{
    unsigned up = 1;
    for (unsigned i = 0; i < q->options.server_count; i++)
        up += q->peers[i].up && libraft_is_voter(q->raft, q->peers[i].id);
    if (up <= libraft_voters(q->raft) / 2 || is_leader(q) || libraft_leader(q->raft) != 0) return;
    election_hasten(q, 0);
}

/* The campaign waits two extra heartbeats, because the other masters learn at about the same time that all are empty,
 * and do not vote before then. */
void election_start_founding(struct quorum *q)
{
    if (is_leader(q) || libraft_leader(q->raft) != 0) return;
    libraft_set_election_time(q->raft, election_early_time(q, 0) + 2ull * q->options.heartbeat_ms);
}
