/* Implements libraft's snapshots with keyframes. The application writes the keyframes, and libraft holds only a
 * descriptor with the revision. Once a keyframe is written, libraft frees the earlier entries from memory. The log on
 * disk is kept, because it is the cluster's history. */
#pragma once

#include "raft/state/quorum_state.h"

/* Fills in the apply, snapshot and restore callbacks of struct raft_fsm. */
void keyframes_fill_fsm(struct quorum *q);
/* Makes the application write a new keyframe, because a follower needs one and none is readable. Keyframes start only
 * when an entry is applied, so the leader appends a barrier, which is an empty entry. */
void keyframes_renew(struct quorum *q);
/* If a follower needs a released entry that cannot be read, this starts a keyframe that it receives instead. */
void keyframes_replace_unreadable(struct quorum *q);
/* Restores the newest undamaged keyframe. A damaged one is logged and the previous one is used, at the cost of
 * replaying more of the log. */
int keyframes_restore_at_start(struct quorum *q, struct error *err);
