/* The guards around the known defects of libraft 0.15.0, one function for each:
 *
 *   S1  a leader commits entries of an older term by counting replicas
 *   S2  a follower confirms a suffix that this leader never checked, or that is not on its disk
 *   S3  a confirmation meant for the old leader is sent to the new one
 *   S4  a candidate campaigns on entries that are not on its disk yet
 *   S5  two votes in one term
 *   S6  a follower takes a commit index beyond what the message proved
 *   S7  a follower keeps a conflicting suffix instead of a needed snapshot
 *   S8  an uncommitted configuration is taken for the committed one
 *   S9  the only voter leads again in the term of before, though others have its lost entries
 *   L1  (liveness) a refused pre-vote hides that the voter's term is higher
 *
 * and the rules for changes of the members (members/member_change.h), which are our own.
 *
 * quorum_options.guards_off switches single ones off: the simulation proves that it finds each
 * defect without its guard. */
#ifndef LOGSHIP_RAFT_GUARDS_GUARDS_H
#define LOGSHIP_RAFT_GUARDS_GUARDS_H

#include "base/str.h"

#include <stdbool.h>
#include <stdint.h>

struct error;
struct quorum;
struct raft_append_entries;
struct raft_append_entries_result;
struct raft_entry;
struct raft_request_vote;
struct raft_request_vote_result;

/* True: a confirmation has to wait until this leader's barrier is on its disk. */
bool guard_s1_holds(struct quorum *q);
void guard_s2_clamp(struct quorum *q, struct raft_append_entries_result *result);
void guard_s3_other_term(struct quorum *q, struct raft_append_entries_result *result);
bool guard_s4_withholds_tick(struct quorum *q);
void guard_s4_request_vote(struct quorum *q, struct raft_request_vote *vote);
/* True: the process has to end instead of voting for this candidate. */
bool guard_s5_second_vote(struct quorum *q, uint64_t candidate);
void guard_s6_clamp(struct quorum *q, struct raft_append_entries *args);
/* True: our entry at index conflicts with the snapshot's term, and libraft would keep it. */
bool guard_s7_conflict(struct quorum *q, uint64_t index, uint64_t term);
/* True: this encoded configuration is damaged, or has other members than those of the bootstrap. */
bool guard_s8_foreign_configuration(struct quorum *q, struct str configuration);
/* The same for an entry of the log, and for those among some entries from this index on. */
bool guard_s8_foreign_entry(struct quorum *q, uint64_t index, struct str configuration);
bool guard_s8_foreign_change(struct quorum *q, uint64_t index, const struct raft_entry *entries,
                             unsigned n);
/* Before libraft may make the only voter a leader: at a start, and before a tick. */
void guard_s9_new_term(struct quorum *q);
int guard_s9_first_list(struct quorum *q, struct error *err); /* before a change of the members */
void guard_l1_hidden_term(struct quorum *q, struct raft_request_vote_result *result);

/* Bits of guards_off beside those of S1 to S8 and those of the core (master/core.h). */
enum {
    GUARD_MEMBERS_PENDING = 1 << 16,  /* the next change comes after the last one is applied */
    GUARD_MEMBERS_OWN_TERM = 1 << 17, /* a leader changes nothing before its barrier is applied */
    GUARD_MEMBERS_CATCH_UP = 1 << 18, /* no vote before the log is there */
    GUARD_S9 = 1 << 20,
    GUARD_MEMBERS_CUT = 1 << 19, /* a list whose entry is cut off is not in force any more */
};
/* True: the rule holds. */
bool guard_members(const struct quorum *q, uint32_t rule);

#endif
