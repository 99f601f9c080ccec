/* Plans the ticks of a quorum, which are further apart while it is quiet.
 *
 * A master is quiet once its log, term, leader and connections have not changed for QUIET_AFTER_HEARTBEATS, and nothing
 * is left to replicate. A quiet leader ticks, and thus sends heartbeats, every QUIET_HEARTBEATS. A quiet follower ticks
 * when such a heartbeat arrives, so that it wakes only once for both.
 *
 * Each master decides alone, and no timeout changes. A late heartbeat or response ends the quiet long before a timeout
 * expires, so that an election starts no later than otherwise. */
#pragma once

#include "raft/state/quorum_state.h"

/* Call these at the start and at the end of a tick. */
void quiet_begin_tick(struct quorum *q);
void quiet_end_tick(struct quorum *q);
