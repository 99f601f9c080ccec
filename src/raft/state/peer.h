/* Looks up the other masters by member slot, and sends frames to them. */
#pragma once

#include "raft/state/quorum_state.h"

/* Returns the peer in slot `id`, or NULL if the slot is unknown or is this master's own. */
struct peer *peer_find(struct quorum *q, uint64_t id);
/* Sends a frame without tracking the outcome, because any message may be lost anyway. */
void peer_send(struct quorum *q, const struct peer *to, const struct wire *message);
void peer_send_frame(struct quorum *q, const struct peer *to, struct str frame);
/* Records that the peer has sent a frame that only a leader sends. */
void peer_note_leading(struct quorum *q, struct peer *p);
