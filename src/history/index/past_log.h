/* A master's log as history queries read it. The log is divided into blocks of revisions, and an index (past_index.h)
 * records what each block contains. Only one thread may use a past_log. */
#pragma once

#include "history/index/past_event.h"
#include "history/replay/attributions.h"

#include <stdatomic.h>

struct entry_cache;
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
    struct past_index *index; /* The index, or NULL if every block has to be read. */
    uint64_t first_revision;  /* The oldest revision in the log. */
    /* The revision of the base keyframe, just before the log starts, or 0 if the log is complete. */
    uint64_t base_revision;
    uint64_t first_index;
    /* The last revision and the Raft index of the last committed entry. */
    uint64_t last_revision, last_index;
    int64_t first_ms, last_ms;
    struct buf left_out; /* The reasons why damaged entries were skipped, one per line. */
    /* How often something was skipped that may still be repaired, or that another master may have. */
    uint64_t damaged_count;
    uint64_t left_out_count; /* How often something was skipped. It is never reset. */
    /* The clock_now_ms deadline after which reads fail with E_TOOBIG, or 0 for no deadline. */
    uint64_t end_ms;
    /* Points to a flag that is set when the client disconnects, after which reads fail with E_CLOSED. It is NULL if
     * there is no client. */
    const atomic_bool *left;
    /* If the client may read only one namespace's history, its name and the revision that created it. Filters then skip
     * earlier namespaces of that name. Otherwise they are NULL and 0. */
    istr confined_ns;
    uint64_t confined_since;
    struct attributions attributions; /* The owner of a recording's past_log must clear it. */
    struct log_documents documents;   /* The owner clears it after each query. */
    struct entry_cache *entries;      /* The cache of the current query, or NULL. */
};

/* Updates `log` with the current start and end of the log. */
int past_log_refresh(struct past_log *log, struct error *err);

/* Calls `fn`, in order, for each event from revision `from` to `to`, inclusive, that `wants` accepts. Damaged entries
 * are skipped and noted in log->left_out. Returns E_GONE if the start of the log was dropped in the meantime. The
 * changes of a recording have their attributed users, and the Attributed events themselves are left out. */
MUST_CHECK int past_log_read(struct past_log *log, uint64_t from, uint64_t to,
                             entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
                             struct error *err);
/* Works like past_log_read, but includes the Attributed events. */
MUST_CHECK int past_log_scan(struct past_log *log, uint64_t from, uint64_t to,
                             entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
                             struct error *err);
/* Works like past_log_read, but skips the entries before the revision that `next` returns, which is the first one of
 * interest from the given one on. */
typedef uint64_t past_next_fn(void *ctx, uint64_t revision);
MUST_CHECK int past_log_read_sparse(struct past_log *log, uint64_t from, uint64_t to,
                                    past_next_fn *next, entry_wants_fn *wants, entry_event_fn *fn,
                                    void *ctx, struct error *err);

/* Reads the documents of a deferred event again, and does nothing for any other event. */
MUST_CHECK int past_log_load(struct past_log *log, struct past_event *e, struct error *err);

/* These functions return the nearest block before or after `block` that has events, or NO_BLOCK. Blocks can be empty,
 * because a restored cluster skips billions of revisions. */
#define NO_BLOCK UINT64_MAX
uint64_t past_log_block_before(struct past_log *log, uint64_t block);
uint64_t past_log_block_after(struct past_log *log, uint64_t block);
