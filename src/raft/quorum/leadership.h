/* Reacts when this server gains or loses the leadership, and records and announces the commit index. */
#pragma once

#include "raft/state/quorum_state.h"

/* Checks libraft's invariants, updates its configuration from the member lists (roster_sync), and handles a change of
 * leadership. It runs after every call into libraft. */
void leadership_observe(struct quorum *q);
/* Writes the commit index to the store if it has advanced. It runs after every event. */
void leadership_note_commit(struct quorum *q);
