/* Keeps a follower from storing an original delta (proto/log/listed_doc.h) after the erased form of its base. It could
 * neither fold that delta nor erase it. Reading one master's files forward is always consistent, but masters carry out
 * an erasure at different times, and the leader may change while a follower catches up.
 *
 * Each master stores a horizon: a committed index after which no erasure has changed its data. It raises the horizon
 * before it erases anything, and adopts the leader's before it stores a rewritten entry or an older keyframe. Frames
 * with data before the leader's horizon carry that horizon, and the index up to which its erasures are complete.
 *
 * Before its own horizon, a follower accepts deltas only from the master that it has been reading, or from one whose
 * erasures are complete that far. It responds to any other leader with HORIZON. That leader may not know yet that the
 * erasure is committed, and may need this very follower to find out. It therefore takes the horizon as proof, applies
 * the log up to there, and continues when it has carried out the erasure. */
#pragma once

#include "raft/state/quorum_state.h"

MUST_CHECK int horizon_open(struct quorum *q, struct error *err);

/* Returns the stamp for a frame with a keyframe at the entry `after`, or with the entries that follow it. Any thread
 * may call it, after it has read that data. `erased_index` is the value of q->erased_index from before it did. */
struct wire_stamp horizon_stamp(const struct quorum *q, uint64_t after, uint64_t erased_index);

/* Returns whether this follower may store the data of an APPEND, OFFER or RECORDS frame from the leader of `term`. */
bool horizon_admits(struct quorum *q, const struct peer *from, uint64_t term, const struct wire *w);
void horizon_receive(struct quorum *q, struct peer *from, const struct wire *w);
