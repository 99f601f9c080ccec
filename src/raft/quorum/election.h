/* Starts elections early to shorten the time without a leader, where libraft alone would wait for its election timers.
 * None of this is needed for safety. */
#pragma once

#include "raft/state/quorum_state.h"

/* Called when the connection to the peer in slot `id` breaks. If that peer is the leader, this follower forgets it and
 * campaigns soon. */
void election_peer_lost(struct quorum *q, uint64_t id);
/* Campaigns soon if a majority is connected and no leader is known. It is called at startup and when a peer
 * connects. */
void election_peer_found(struct quorum *q);
/* Called when all masters are empty and may elect their first leader. */
void election_start_founding(struct quorum *q);
void election_vote_refused(struct quorum *q, uint64_t term);
void election_tick(struct quorum *q);
