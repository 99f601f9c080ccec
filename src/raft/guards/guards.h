/* The guards that work around the known defects of libraft 0.15.0. Version 0.22.1 has only some of them
 * (docs/internals/libraft.md), but all guards are enabled there too. Each guard is named after its defect:
 *
 *   S1  A leader commits entries of an older term by counting replicas.
 *   S2  A follower acknowledges entries that this leader never checked, or that are not on the follower's disk.
 *   S3  An acknowledgment meant for the old leader is sent to the new one.
 *   S4  A candidate campaigns with entries that are not on its disk yet.
 *   S5  A server votes twice in one term.
 *   S6  A follower accepts a commit index beyond the entries that the message verified.
 *   S7  A follower keeps conflicting entries instead of installing a snapshot that it needs.
 *   S8  An uncommitted configuration is treated as committed.
 *   S9  The only voter leads again in its previous term, although it has lost entries of that term.
 *   L1  (Liveness.) A rejected pre-vote does not reveal that the voter's term is higher.
 *
 * The header also names the rules for membership changes (members/member_change.h), which are our own.
 *
 * quorum_options.guards_off disables individual guards. The simulation uses that to prove that it detects each defect
 * when its guard is missing. */
#pragma once

#include "base/str.h"

#include <stdint.h>

struct error;
struct quorum;
struct raft_append_entries;
struct raft_append_entries_result;
struct raft_entry;
struct raft_request_vote;
struct raft_request_vote_result;

/* Returns true if the followers' acknowledgments must be held back, because this leader's barrier (the empty entry that
 * starts its term) is not on its disk yet. */
bool guard_s1_delays_acks(struct quorum *q);
void guard_s2_clamp(struct quorum *q, struct raft_append_entries_result *result);
void guard_s3_other_term(struct quorum *q, struct raft_append_entries_result *result);
bool guard_s4_withholds_tick(struct quorum *q);
void guard_s4_request_vote(struct quorum *q, struct raft_request_vote *vote);
/* Returns true if voting for this candidate would be a second vote in the term. The process must then exit instead. */
bool guard_s5_second_vote(struct quorum *q, uint64_t candidate);
void guard_s6_clamp(struct quorum *q, struct raft_append_entries *args);
/* Returns true if the local entry at `index` conflicts with the snapshot's `term`, and libraft would wrongly keep
 * it. */
bool guard_s7_conflict(struct quorum *q, uint64_t index, uint64_t term);
/* Returns true if the encoded configuration is damaged, or has different members than the bootstrap configuration.
 * Different members are allowed if this master uses member lists (members/roster.h) or if a member list follows the
 * configuration. */
bool guard_s8_foreign_configuration(struct quorum *q, struct str configuration);
/* Returns true if the libraft configuration entry at `index` must be rejected. Without member lists,
 * guard_s8_foreign_configuration decides. With them, only the first entry of the log may be a configuration. */
bool guard_s8_foreign_entry(struct quorum *q, uint64_t index, struct str configuration);
/* Returns true if guard_s8_foreign_entry rejects any configuration entry among the `n` entries that start at
 * `index`. */
bool guard_s8_foreign_change(struct quorum *q, uint64_t index, const struct raft_entry *entries,
                             unsigned n);
/* Starts a new term if this master is the only voter and its current term may have had a leader. Call it before libraft
 * can make it the leader, which is at startup and before a tick. */
void guard_s9_new_term(struct quorum *q);
void guard_l1_hidden_term(struct quorum *q, struct raft_request_vote_result *result);

/* Further bits of guards_off, in addition to those for S1 to S8 and those of the core (master/core.h). */
enum {
    /* A membership change starts only after the previous one has been applied. */
    GUARD_MEMBERS_PENDING = 1 << 16,
    /* A leader changes the membership only after its barrier has been applied. */
    GUARD_MEMBERS_OWN_TERM = 1 << 17,
    /* A new master does not vote before it has caught up with the log. */
    GUARD_MEMBERS_CATCH_UP = 1 << 18,
    GUARD_S9 = 1 << 20,
    /* A member list stops being in effect when its entry is truncated. */
    GUARD_MEMBERS_CUT = 1 << 19,
    /* Masters of different branches of the log do not connect (wire/member_list.h). */
    GUARD_MEMBERS_BRANCH = 1 << 22,
};
/* Returns whether the rule is enforced, which it is unless its bit is set in guards_off. */
bool guard_rule_is_enabled(const struct quorum *q, uint32_t rule);
