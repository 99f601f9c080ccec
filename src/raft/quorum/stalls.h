/* Keeps a long turn of a master's core thread from causing an election (wire/stall_notice.h). */
#pragma once

#include "raft/state/quorum_state.h"

/* Makes this master's term and role known to its watchdog thread. */
void stalls_publish_role(struct quorum *q);
/* Called at the start of each tick. Returns whether the tick is so late that this master must have been stalled. */
bool stalls_tick(struct quorum *q);
/* Returns whether the leader of the current term has recently said that it is busy. */
bool stalls_leader_is_busy(const struct quorum *q);
