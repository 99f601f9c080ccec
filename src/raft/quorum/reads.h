/* Linearizable reads that do not write to the log (Raft's ReadIndex).
 *
 * A read first needs an index that covers every write acknowledged before the read started, and it is served once this
 * master has applied that index. The index is determined in rounds, one at a time. Reads that arrive during a round
 * join the next one.
 *   - On the leader, a round takes the commit index and pings the peers with a nonce. If a majority responds to
 *     that nonce in the leader's term, there was no newer leader when the round started.
 *   - On a follower, a round requests the index from the leader.
 *
 * A nonce is never reused, not even for a retry, so a late response confirms nothing.
 *
 * reads.c maintains the lists of reads, and read_index.c runs the rounds. */
#pragma once

#include "raft/state/quorum_state.h"

struct read {
    struct list link;
    /* The callback of a local read, or NULL if a follower requested the index. */
    quorum_read_fn *done;
    void *arg;
    /* The slot, incarnation and nonce of the follower that requested the index. */
    uint64_t asker, asker_incarnation, asker_nonce;
    uint64_t deadline_ms;
    uint64_t index;
};

void reads_init(struct quorum *q);
void reads_tick(struct quorum *q);
/* Starts a round if one is due, and completes the reads whose index has been applied. Returns true if callbacks ran,
 * which may have created more work. */
bool reads_serve(struct quorum *q);
/* Handles a frame of the ReadIndex protocol. */
void reads_receive(struct quorum *q, struct peer *from, const struct wire *w);
void reads_fail_all(struct quorum *q, int status);

/* --- Shared by reads.c and read_index.c --- */
/* Adds a new read to those that wait for the next round. */
struct read *reads_add(struct quorum *q);
void reads_move_all(struct list *from, struct list *to);
void reads_move(struct list *link, struct list *to);
void reads_finish_all(struct quorum *q, struct list *reads, int status);
void reads_expire(struct quorum *q);
void reads_begin_round(struct quorum *q);
/* Causes an event, at whose end the reads are served. */
void reads_serve_soon(struct quorum *q);
