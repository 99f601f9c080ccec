/* Decides whether this master, whose log is blank, may take part in founding a new cluster. It may do so only when
 * every other master is connected and also blank. Otherwise this master may simply have lost its data, and a majority
 * of such masters would restart the cluster from scratch and lose everything. This code does no I/O. */
#pragma once

#include "master/members/members.h"

/* Returns whether the cluster may be founded. If not, it appends the reason for each master to `why`, such as "m2 is
 * not connected, m3 has data". */
bool members_may_found(struct members *m, uint64_t now_ms, struct buf *why);
