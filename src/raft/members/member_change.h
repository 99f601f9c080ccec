/* Carries out membership changes on the leader (quorum_change_members).
 *
 * A change is a log entry with the complete new member list. It is written only under these conditions:
 *   - The leader has applied the barrier that starts its term, so that no list from an earlier leader can still
 *     take effect alongside the new one.
 *   - The previous list has been applied, so that the lists in the masters' logs differ by at most one step.
 *   - The change is a single step, which adds or removes at most one voter.
 *
 * docs/internals/consensus.md explains why these conditions are sufficient.
 *
 * A new master starts as a learner. Once it has caught up with the log, the leader promotes it to a voter in a separate
 * change. This code runs on the core thread. */
#pragma once

#include "raft/state/quorum_state.h"

void member_change_tick(struct quorum *q); /* Promotes learners that have caught up. */
/* Implements quorum_replace for a cluster that uses member lists. The successor starts as a learner. */
int member_change_replace(struct quorum *q, uint64_t lost, int64_t time_ms, uint64_t *out_member,
                          quorum_done_fn *done, void *arg, struct error *err);
