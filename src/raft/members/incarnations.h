/* Keeps the random start IDs of this master's earlier starts (incarnations) on its own disk, to detect a stale disk
 * (stale_disk.h).
 *
 * A peer remembers which start ID it saw for which start number. If this directory generated a different ID for that
 * start, it is a stale copy, even if it has since started more often or reached a later term. This code runs on the
 * core thread. */
#pragma once

#include "raft/state/quorum_state.h"

/* Durably adds the current start to the list. It runs after the start has been counted and before any peer sees it. If
 * the list cannot be written because the disk is full, the master continues, and later starts do not know this ID. */
void incarnations_record(struct quorum *q);
/* Returns the ID of the start with this number, or 0 if it is unknown. */
uint64_t incarnations_start_id(const struct quorum *q, uint64_t incarnation);
