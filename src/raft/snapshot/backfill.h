/* A backfill copies the history before a keyframe. A follower that is so far behind that it needs a keyframe first
 * completes its log from the leader's, up to the keyframe's index, so that it too can serve every revision.
 *
 *   follower: FETCH (stream, after, last, limit, chain)   `chain` is the follower's hash chain at index `after`.
 *   leader:   RECORDS (stream, after, verdict, records)
 *               FOLLOW  The leader has the same chain value there, and sends the records that follow.
 *               DIFFER  The leader has a different chain value there, or no entry.
 *               GONE    The leader no longer has these records.
 *
 * The chain value in each request verifies all records that were fetched before. After DIFFER, the follower runs a
 * binary search above its commit index for the last entry that both logs share. Its own entries after that one were
 * never committed, because the leader has committed different entries up to `last`. If the search asks about an entry
 * that the leader has already dropped, the leader responds with FOLLOW, so that the search continues among later
 * entries.
 *
 * After GONE, the keyframe replaces the follower's log without a backfill. A leader that has dropped its oldest entries
 * first sends its base keyframe in this way, and the backfill then starts from there.
 *
 * libraft is unaware of the backfill. Its log still ends at quorum.log_last, while the log on disk continues beyond
 * that (quorum.ahead). store_backfill_begin preserves that position across a restart, so that a long history is never
 * loaded into memory. The fetched records are committed and have not been acknowledged, so they may be discarded at any
 * time, which libraft's next append or truncation does (backfill_yield). Installing the keyframe makes them part of
 * libraft's log.
 *
 * All functions run on the core thread, except for backfill_store and backfill_run_end. */
#pragma once

#include "raft/state/quorum_state.h"

struct backfill {
    uint64_t last, last_term; /* The index and term of the keyframe's last entry. */
    uint64_t after; /* The index after which the pending or next request asks for records. */
    /* The bounds of the search. The logs agree at `low` and differ at `high`, which is 0 if no search is running. */
    uint64_t low, high;
    /* `after` and `low` have been initialized from the local log. backfill_restart clears this. */
    bool placed;
    bool asked; /* A request is waiting for its response. */
    /* The logs were found to differ, so the tail of the local log may be truncated. */
    bool conflict;
    /* The remaining fields are the input of the disk job, backfill_store. */
    struct buf frame;
    struct record *records;
    size_t count;
    uint64_t raft_last; /* The last index of the part of the log that libraft knows. */
    bool compresses;
};

enum backfill_next {
    BACKFILL_WAIT,
    BACKFILL_ASK,
    BACKFILL_STORE, /* Run backfill_store as a disk job, and then call backfill_stored. */
    BACKFILL_DONE,
    BACKFILL_UNAVAILABLE,
    BACKFILL_REFUSED,
};

/* Makes the backfill determine the end of the log again, after the log was written to. */
void backfill_restart(struct backfill *b);
void backfill_free(struct backfill *b);
/* Sends the next request. Returns false if that is not possible yet, because the log must not be changing, and because
 * the term of every record must be stored before the record. */
bool backfill_send_request(struct quorum *q, struct backfill *b, const struct peer *to,
                           uint64_t stream);
enum backfill_next backfill_handle_response(struct quorum *q, struct backfill *b,
                                            const struct wire *w);
/* Writes the fetched records to the log, after truncating any local entries in their place and recording where
 * libraft's part of the log ends. It runs on the disk's thread. */
int backfill_store(struct backfill *b, struct store *s, struct error *err);
void backfill_stored(struct backfill *b);

/* Called before libraft writes the log. It makes a running backfill determine the end of the log again. Returns true if
 * fetched records are in the way, in which case the caller truncates them and then calls backfill_end. */
bool backfill_yield(struct quorum *q);
/* backfill_end submits a disk job that records in the store that libraft knows the whole log. backfill_run_end is the
 * `call` function of that job, and other jobs may use it too. */
void backfill_end(struct quorum *q);
int backfill_run_end(struct disk_job *job, struct store *s);
/* Determines the last record that libraft gets at startup. keyframe_index is the index of the restored keyframe, or
 * 0. */
int backfill_at_start(struct quorum *q, uint64_t keyframe_index, uint64_t *out_last,
                      struct error *err);

/* Responds to a FETCH request on the leader (backfill_source.c). */
void backfill_receive_fetch(struct quorum *q, struct peer *from, const struct wire *w);
