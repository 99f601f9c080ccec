/* Notices a leader that lacks an entry which this master knows to be committed. That happens only if a majority was put
 * back to older copies of its disks, and no peer had evidence of that (stale_disk.h). This master's log may then be the
 * only copy of acknowledged changes, so it follows no such leader, and keeps running to report that. */
#pragma once

#include "raft/state/quorum_state.h"

/* Returns whether the message contradicts a committed entry, and must be dropped. It sets q->diverged_index to that
 * entry, and clears it once a leader proves to have all committed entries. */
bool divergence_check(struct quorum *q, const struct raft_append_entries *a);
