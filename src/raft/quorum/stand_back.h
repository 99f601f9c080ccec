/* Keeps a master that should not lead (quorum_stand_back) from doing so: it steps down and does not campaign. With
 * STAND_BACK_IF_POSSIBLE, it leads after all if no other master is elected, which happens when the others lack entries
 * that only this master has. It then tries to step down again a minute later. */
#pragma once

#include "raft/state/quorum_state.h"

/* Call this before each libraft tick. Returns true if the tick must be skipped, so that no election starts. In that
 * case it also makes this master step down if it leads. */
bool stand_back_withholds_tick(struct quorum *q);
