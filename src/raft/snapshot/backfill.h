/* The history before a keyframe. A follower that is so far behind that it gets a keyframe first
 * completes its log from the leader's, up to the keyframe's index, so that it too can show every
 * revision.
 *
 *   follower: FETCH (stream, after, last, limit, chain)   chain: of its own log at index `after`
 *   leader:   RECORDS (stream, after, verdict, records)
 *               FOLLOW: the leader's log has the same chain there; the records after it
 *               DIFFER: it has another chain there, or no entry
 *               GONE:   the leader no longer has these records
 *
 * The chain of each question proves every record that was taken before. After DIFFER the follower
 * searches, by halves and above what is committed, for the last entry that both logs have. What
 * lies behind it in its own log was never committed, since the leader has committed other entries
 * up to `last`. If this search asks about an entry that the leader has already dropped, the leader
 * answers FOLLOW, so that the search continues among later entries.
 * After GONE the keyframe replaces the follower's log, without a backfill. A leader that has
 * dropped its oldest entries first sends its base keyframe in this way, and the backfill begins there.
 *
 * libraft does not know of this. Its log ends where it ended (quorum.log_last), and the log on disk
 * goes on behind it (quorum.ahead). store_backfill_begin remembers the place over a restart, so
 * that a long history is never loaded into memory. The fetched records are committed, and nothing
 * was confirmed for them, so they may be dropped at any moment: the first append or truncation of
 * libraft does that (backfill_yield). Installing the keyframe makes them part of libraft's log.
 *
 * Core's thread, but for backfill_store. */
#ifndef LOGSHIP_RAFT_SNAPSHOT_BACKFILL_H
#define LOGSHIP_RAFT_SNAPSHOT_BACKFILL_H

#include "raft/state/quorum_state.h"

struct backfill {
    uint64_t last, last_term; /* the keyframe's */
    uint64_t after;           /* of the question that is open, or comes next */
    uint64_t low, high; /* the search: the logs agree at low, and differ at high (0: no search) */
    bool placed;        /* after and low are set */
    bool asked;         /* an answer is awaited */
    bool conflict;      /* the logs differed somewhere: the end of this one may be cut off */
    /* for the job at the disk */
    struct buf frame;
    struct record *records;
    size_t count;
    uint64_t raft_last; /* where libraft's part ends */
};

enum backfill_next {
    BACKFILL_WAIT,
    BACKFILL_ASK,
    BACKFILL_STORE, /* backfill_store at the disk, then backfill_stored */
    BACKFILL_DONE,
    BACKFILL_WITHOUT,
    BACKFILL_REFUSED,
};

void backfill_restart(struct backfill *b); /* the log was written to: looks again where it ends */
void backfill_free(struct backfill *b);
/* Sends the next question. False: not now. The log must not be changing, and the term of every
 * record has to be stored before the record. */
bool backfill_ask(struct quorum *q, struct backfill *b, const struct peer *to, uint64_t stream);
enum backfill_next backfill_take(struct quorum *q, struct backfill *b, const struct wire *w);
int backfill_store(struct backfill *b, struct store *s, struct error *err); /* disk's thread */
void backfill_stored(struct backfill *b);

/* libraft is about to write the log itself. True: fetched records lie where it writes; the caller
 * cuts them off the log and then calls backfill_end. */
bool backfill_yield(struct quorum *q);
/* Notes in the store that all of the log is libraft's: by a job of its own, or as the call of
 * one. */
void backfill_end(struct quorum *q);
int backfill_run_end(struct disk_job *job, struct store *s);
/* The last record that a start gives to libraft. keyframe_index: of the restored keyframe, or 0. */
int backfill_at_start(struct quorum *q, uint64_t keyframe_index, uint64_t *out_last,
                      struct error *err);

/* The leader's side (backfill_source.c): answers a question. */
void backfill_receive_fetch(struct quorum *q, struct peer *from, const struct wire *w);

#endif
