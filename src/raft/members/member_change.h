/* Changes of the members, on the leader (quorum_change_members).
 *
 * A change is an entry with the new list of masters. It is written only
 *   - by a leader whose own-term barrier is applied, so that no list of an earlier leader can still come
 *     into force beside it;
 *   - when the last list is applied, so that lists in the logs differ by one step at most;
 *   - as one step, which makes one voter more or one less at most.
 * docs/internals/consensus.md says why this is enough.
 *
 * A master that was added is a learner first. When it has caught up with the log, the leader makes it a
 * voter by a change of its own. Core's thread. */
#ifndef LOGSHIP_RAFT_MEMBERS_MEMBER_CHANGE_H
#define LOGSHIP_RAFT_MEMBERS_MEMBER_CHANGE_H

#include "raft/state/quorum_state.h"

void member_change_tick(struct quorum *q); /* promotes learners that have caught up */
/* quorum_replace, once the log lists the members: the successor begins as a learner. */
int member_change_replace(struct quorum *q, uint64_t lost, int64_t time_ms, uint64_t *out_member,
                          quorum_done_fn *done, void *arg, struct error *err);

#endif
