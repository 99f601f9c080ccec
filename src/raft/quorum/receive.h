/* Handles frames from peers. Each frame is validated, held back while a guard or the disk requires it, and then passed
 * to libraft or to our own code. */
#pragma once

#include "raft/state/quorum_state.h"

void receive_frame(struct quorum *q, struct peer *from, struct str frame);
/* Passes the held messages that no longer need to wait to libraft, followed by a received keyframe if one is ready. */
void receive_retry_held(struct quorum *q);
void receive_drop_held(struct quorum *q);
