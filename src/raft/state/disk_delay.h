/* Raft's timeouts assume that disks are much faster than they. These functions say how much longer to wait if this
 * master's disk is not. The other masters are assumed to have similar disks. */
#pragma once

#include "raft/state/quorum_state.h"

/* Returns how long it takes to store a vote or an entry, but at most five election timeouts. */
uint64_t disk_delay_ms(const struct quorum *q);
/* Returns whether the oldest disk job has taken an election timeout longer than usual. */
bool disk_delay_is_excessive(const struct quorum *q);
