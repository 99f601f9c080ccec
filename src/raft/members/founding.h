/* Decides when masters with empty logs may elect a leader and thereby start a new cluster.
 *
 * A master whose data disk is not mounted finds an empty directory, just as on its first start. If that happened to a
 * majority, they would elect each other and the cluster's data would be lost. With options.founds_when_told, an empty
 * master therefore neither campaigns nor votes for another empty master until quorum_allow_founding is called. The
 * application calls it when all masters are connected and empty.
 *
 * An empty master still follows a leader, and votes for a candidate that has entries. That is safe because their
 * handshake has shown that it lacks nothing that the candidate has seen from it (stale_disk.h). This code runs on the
 * core thread. */
#pragma once

#include "raft/state/quorum_state.h"

/* A log counts as empty if it has only this entry, which every founding master writes itself. */
enum { FIRST_ENTRY = 1 };

/* Returns whether this master has an empty log and must still wait for quorum_allow_founding. */
bool founding_waits(const struct quorum *q);
