/* The masters of a cluster whose number changes while it runs.
 *
 * A cluster begins with fixed member slots (membership.h). The first change of its members writes their
 * list into the log (wire/member_list.h), and from then on only such entries say who belongs to it:
 *   - Elections and commits go by the last list in a server's own log, committed or not, as Raft has it.
 *     libraft does not know these entries: its configuration is set from here after each append and
 *     cut (roster_sync). If the entry is cut off the log again, the list before is in force again.
 *   - Connections go by the newest list that is known to be committed. It is stored, and part of every
 *     hello, so a master that was away learns of the changes from any other. A master that is not in it
 *     any more is refused, and ends.
 *   - A new master neither votes nor campaigns before it has applied the entry that names it: from then
 *     on it lacks nothing that an earlier master of its slot may have confirmed.
 *   - A master that has caught up votes for whoever asks, whatever its own log says of it: only the
 *     candidate's list counts. The vote of a new voter may be needed to commit its own entry.
 *
 * docs/internals/consensus.md says why this is safe. member_change.h makes the changes. Core's thread. */
#ifndef LOGSHIP_RAFT_MEMBERS_ROSTER_H
#define LOGSHIP_RAFT_MEMBERS_ROSTER_H

#include "raft/state/quorum_state.h"

/* At quorum_open, before anything else is set up: the stored list, if there is one. */
int roster_open(struct quorum *q, struct error *err);

/* The log: an entry with a list was appended, entries were cut off, an entry was applied, a keyframe has
 * replaced the state (`configuration`: the keyframe's). */
void roster_appended(struct quorum *q, uint64_t index, struct str payload);
void roster_cut(struct quorum *q, uint64_t from);
/* An entry that replaces a member by slot, after lists: the cluster was restored, and begins with fixed slots
 * again. */
void roster_replaced(struct quorum *q, uint64_t index);
void roster_applied(struct quorum *q, uint64_t index);
void roster_restored(struct quorum *q, struct str configuration);
void roster_started(struct quorum *q); /* libraft has loaded the log, and not elected anybody yet */
/* libraft's configuration becomes that of the last list in our log. */
void roster_sync(struct quorum *q);
/* For a keyframe at this index: what follows libraft's part of its configuration. */
void *roster_configuration(const struct quorum *q, uint64_t index,
                           size_t *out_n); /* NULL: no list */
/* The members as the next change finds them. */
void roster_current(const struct quorum *q, struct member_list *out);
void *roster_configuration_of(const struct member_list *l,
                              size_t *out_n); /* the same; any thread */

/* What hellos and offers say of the members, if the sender goes by lists. */
bool roster_is_told(struct str bytes);
int roster_read_told(struct str bytes, struct member_list *out);
void roster_write(const struct quorum *q, struct buf *out);
/* Takes over a newer list. *known_as: the master that the sender knows in our slot. Ends the process
 * if this master was removed. E_INVALID: damaged. */
int roster_learn(struct quorum *q, struct str bytes, uint64_t *known_as, struct error *err);
/* E_GONE: the master that says hello from this slot was removed. E_DENIED: it was not added yet. */
int roster_admit(struct quorum *q, uint64_t from, struct str bytes, struct error *err);

bool roster_may_campaign(const struct quorum *q);
void roster_tick(struct quorum *q);

#endif
