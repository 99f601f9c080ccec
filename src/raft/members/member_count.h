/* Checks that a master is started with the same number of masters as when its cluster was created.
 *
 * libraft's servers are the member slots in the first log entry (membership.h). With a longer or shorter list of
 * masters, their IDs would map to different slots, so a healthy master would appear to have been replaced. In addition,
 * masters that the log does not name would never receive its entries. A master therefore refuses to start with a
 * different number. The addresses may change.
 *
 * A directory that has never taken part in a cluster adopts the new list, because someone has corrected a mistake
 * before the cluster was created. This code runs on the core thread. */
#pragma once

#include "raft/state/quorum_state.h"

/* Returns E_CONFLICT if the number of masters has changed. Call it before this start writes anything. `stored` is the
 * evidence that the previous start saved. */
int member_count_check(struct quorum *q, const struct stale_disk_evidence *stored,
                       struct error *err);
/* Returns E_CONFLICT if the configuration that libraft is about to use has a different number of masters than the
 * options. */
int member_count_check_loaded(const struct quorum *q, const struct raft_configuration *conf,
                              struct error *err);
