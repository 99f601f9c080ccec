/* Opens the keyframes that a leader sends, and remembers which large ones were verified (raft/verification.h). */
#pragma once

#include "raft/state/quorum_state.h"

/* Works like keyframe_open, but returns E_BUSY until a large keyframe has been verified, so the caller must try again.
 * If a large keyframe is damaged, it does not try older ones. */
int verifier_open_keyframe(struct quorum *q, uint64_t at_most, struct keyframe **out,
                           struct error *err);
void verifier_close(struct quorum *q);
