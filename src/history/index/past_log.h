/* The log of a master as questions about the past read it: in blocks of revisions, of which an index
 * (past_index.h) says what they hold. One thread. */
#ifndef LOGSHIP_HISTORY_INDEX_PAST_LOG_H
#define LOGSHIP_HISTORY_INDEX_PAST_LOG_H

#include "history/index/past_event.h"
#include "store/store.h"

#include <stdatomic.h>

struct past_index;

enum { BLOCK_REVISIONS = 256 };
static inline uint64_t block_of(uint64_t revision)
{
    return (revision - 1) / BLOCK_REVISIONS;
}
static inline uint64_t block_first(uint64_t block)
{
    return block * BLOCK_REVISIONS + 1;
}
static inline uint64_t block_last(uint64_t block)
{
    return (block + 1) * BLOCK_REVISIONS;
}

struct past_log {
    struct store *store;
    char cluster[37];
    struct past_index *index; /* NULL: every block may hold anything */
    uint64_t first_revision;  /* the oldest one in the log */
    uint64_t base_revision;   /* the one before it, of the base keyframe; 0: the log is whole */
    uint64_t first_index;
    uint64_t last_revision, last_index; /* of the last committed entry */
    int64_t first_ms, last_ms;
    struct buf left_out; /* why entries are left out, a line each */
    uint64_t end_ms;     /* clock_now_ms: reading fails with E_TOOBIG after it; 0: never */
    /* True once the client has left: reading then fails with E_CLOSED. NULL: there is no client. */
    const atomic_bool *left;
};

/* Waits until the entries that this master knows to be committed are also on its own disk, but no longer than
 * `limit_ms`. A quorum of the others can commit a write first, and its client may ask about it at once. */
void past_log_await_stored(struct past_log *log, unsigned limit_ms);

/* Finds where the log begins and ends now. */
int past_log_refresh(struct past_log *log, struct error *err);

/* Reads the wanted events of these revisions, inclusive, in order. */
int past_log_read(struct past_log *log, uint64_t from, uint64_t to, entry_wants_fn *wants,
                  entry_event_fn *fn, void *ctx, struct error *err);

/* The nearest block before or after this one that has events: a restored cluster leaves out billions of
 * revisions. */
#define NO_BLOCK UINT64_MAX
uint64_t past_log_block_before(struct past_log *log, uint64_t block);
uint64_t past_log_block_after(struct past_log *log, uint64_t block);

#endif
