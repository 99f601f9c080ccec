/* Handles the events of a running quorum: ticks, incoming frames, and connections going up or down. */
#include "base/activity.h"
#include "raft/guards/guards.h"
#include "raft/io/io.h"
#include "raft/members/floor.h"
#include "raft/members/founding.h"
#include "raft/members/member_change.h"
#include "raft/members/membership.h"
#include "raft/members/roster.h"
#include "raft/members/stale_disk.h"
#include "raft/quorum/election.h"
#include "raft/quorum/quiet.h"
#include "raft/quorum/reads.h"
#include "raft/quorum/receive.h"
#include "raft/quorum/stalls.h"
#include "raft/quorum/stand_back.h"
#include "raft/snapshot/install.h"
#include "raft/snapshot/keyframes.h"
#include "raft/state/calls.h"
#include "raft/state/disk_delay.h"
#include "raft/state/dispatch.h"
#include "raft/state/peer.h"

#include <assert.h>

/* After a stall, frames from the leader may be waiting. The first tick is skipped so that they are handled first. A
 * leader needs that tick for its heartbeats, because the next one may be late too. */
static bool quorum_skips_tick(struct quorum *q)
{
    if (!stalls_tick(q) || is_leader(q)) return false;
    mark(q, MARK_stalled_tick_skipped);
    return true;
}

/* A leader whose disk is stuck gets no ticks, so it sends no heartbeats and another master is elected. Nothing else
 * would replace it, because its followers still respond to it. */
static bool quorum_leads_without_disk(struct quorum *q)
{
    if (!is_leader(q) || !disk_delay_is_excessive(q)) return false;
    mark(q, MARK_leader_disk_stuck);
    return true;
}

/* libraft must see the same time as guard S9. Otherwise its election timer could expire between the two. */
static void quorum_tick_libraft(struct quorum *q)
{
    assert(!q->in_raft);
    q->ticking_at_ms = now_ms(q);
    if (libraft_election_is_due(q->raft, q->ticking_at_ms)) guard_s9_new_term(q);
    RAFT_CALL(q, q->tick(&q->io));
    q->ticking_at_ms = 0;
}

void quorum_tick(struct quorum *q)
{
    quiet_begin_tick(q);
    if ((!q->started && !q->recovers) || q->halted || q->closing) return;
    dispatch_begin(q);
    if (q->recovers) {
        reads_fail_all(q, E_NOTLEADER);
        dispatch_end(q);
        return;
    }
    io_release_payloads(q);
    floor_tick(q);
    bool stalled = quorum_skips_tick(q);
    receive_retry_held(q);
    if (!stalled) election_tick(q);
    election_keep_followers(q);
    q->leads_without_disk = quorum_leads_without_disk(q);
    stalls_publish_role(q);
    if (!stalled && !q->leads_without_disk && !guard_s4_withholds_tick(q) &&
        !membership_is_catching_up(q) && roster_may_campaign(q) && !founding_waits(q) &&
        (!floor_is_set(q) || is_leader(q)) && !stand_back_withholds_tick(q) &&
        !election_waits_for_disks(q))
        quorum_tick_libraft(q);
    io_expire_sends(q);
    keyframes_replace_unreadable(q);
    install_sources_tick(q);
    install_target_tick(q);
    reads_tick(q);
    membership_tick(q);
    roster_tick(q);
    member_change_tick(q);
    stale_disk_tick(q);
    quiet_end_tick(q);
    dispatch_end(q);
}

void quorum_deliver(struct quorum *q, uint64_t from, const void *bytes, size_t n)
{
    ACTIVITY("job", "raft");
    if ((!q->started && !q->recovers) || q->halted || q->closing) return;
    struct peer *peer = peer_find(q, from);
    if (!peer || !membership_is_admitted(q, peer)) {
        mark(q, MARK_unknown_sender);
        return;
    }
    dispatch_begin(q);
    receive_frame(q, peer, (struct str){bytes, n});
    dispatch_end(q);
}

void quorum_peer_up(struct quorum *q, uint64_t id, bool up)
{
    struct peer *peer = peer_find(q, id);
    if (q->closing || !peer || peer->up == up) return;
    peer->up = up;
    peer->lost = !up;
    if (!q->started || q->halted) return;
    dispatch_begin(q);
    if (up) {
        install_source_restart(q, peer);
        libraft_send_soon(q->raft, id);
        election_peer_found(q);
    } else {
        election_peer_lost(q, id);
    }
    quorum_end_quiet(q);
    dispatch_end(q);
}

void quorum_halt(struct quorum *q)
{
    q->halted = true;
}

void quorum_allow_founding(struct quorum *q)
{
    if (q->founds || q->closing) return;
    q->founds = true;
    dispatch_begin(q);
    election_start_founding(q);
    dispatch_end(q);
}

int quorum_send(struct quorum *q, uint64_t to, struct str bytes)
{
    const struct peer *peer = q->closing ? NULL : peer_find(q, to);
    if (!peer || !peer->up) return E_CLOSED;
    if (bytes.n > WIRE_ENTRY_MAX) return E_TOOBIG;
    struct wire w = {.type = WIRE_APPLICATION};
    w.application = bytes;
    peer_send(q, peer, &w);
    return 0;
}
