/* Tracks one entry that this leader proposes, from raft_apply until its completion callback. */
#pragma once

#include "raft/state/quorum_state.h"

/* Proposes `entry`, which must be allocated with raft_malloc and belongs to the proposal afterwards. `p` must not be
 * active. Call it between dispatch_begin and dispatch_end_call. `done` runs at the end of an event. Its status is 0 if
 * the entry was applied, E_NOTLEADER if it is certainly not in the log, and E_UNKNOWN if it may or may not be
 * committed. */
void proposal_begin(struct quorum *q, struct proposal *p, struct raft_buffer entry,
                    quorum_done_fn *done, void *arg);
