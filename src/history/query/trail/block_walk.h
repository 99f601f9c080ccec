/* Goes through the blocks of the log that may hold any of several terms (history/index/past_index.h). */
#ifndef LOGSHIP_HISTORY_QUERY_TRAIL_BLOCK_WALK_H
#define LOGSHIP_HISTORY_QUERY_TRAIL_BLOCK_WALK_H

#include "history/index/past_index.h"

struct block_walk { /* zeroed behind `forwards` at the beginning */
    struct past_log *log;
    uint64_t since, until; /* revisions that are still to be read, inclusive */
    bool forwards;
    struct walked_term *terms;
    size_t count, cap;
};

void block_walk_add(struct block_walk *w, past_term term); /* unless it has it */
static inline bool block_walk_is_done(const struct block_walk *w)
{
    return w->since > w->until;
}
/* Adds the wanted events of the next block, in the order of their revisions. */
int block_walk_read(struct block_walk *w, entry_wants_fn *wants, void *ctx, struct past_events *out,
                    struct error *err);
void block_walk_free(struct block_walk *w);

#endif
