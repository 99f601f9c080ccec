#include "raft/members/divergence.h"

/* Logs that have the same term at an index are equal up to it, so only the last committed entry in the message is
 * compared. The store decides, because libraft may have compacted the entry, or be unaware of a backfill. */
bool divergence_check(struct quorum *q, const struct raft_append_entries *a)
{
    struct store *s = q->options.disk->store;
    const uint64_t hint = store_committed_get(s), commit = libraft_commit_index(q->raft),
                   committed = hint > commit ? hint : commit,
                   end = a->prev_log_index + a->n_entries,
                   index = end < committed ? end : committed;
    if (a->term < libraft_current_term(q->raft) || q->installing) return false;
    if (a->prev_log_index > committed) {
        if (libraft_term(q->raft, a->prev_log_index) == a->prev_log_term) q->diverged_index = 0;
        return false;
    }
    const uint64_t theirs = index == a->prev_log_index
                                ? a->prev_log_term
                                : a->entries[index - a->prev_log_index - 1].term;
    uint64_t own = index ? libraft_term(q->raft, index) : theirs;
    if (own != theirs && store_term_at(s, index, &own, NULL)) return false;
    if (own != theirs)
        q->diverged_index = index;
    else if (index == committed)
        q->diverged_index = 0;
    return own != theirs;
}
