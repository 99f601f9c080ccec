/* Iterates over the blocks of the log that may contain at least one of several index terms
 * (history/index/past_index.h). */
#pragma once

#include "history/index/past_index.h"

struct block_walk { /* To start a walk, set the fields up to `forwards` and zero the rest. */
    struct past_log *log;
    uint64_t since, until; /* The range of revisions that remains to be read, inclusive. */
    bool forwards;
    struct walked_term *terms;
    size_t count, cap;
};

/* Adds a term, unless the walk already has it. */
void block_walk_add(struct block_walk *w, past_term term);
static inline bool block_walk_is_done(const struct block_walk *w)
{
    return w->since > w->until;
}
/* Appends the events of the next block that `wants` accepts, in revision order. */
MUST_CHECK int block_walk_read(struct block_walk *w, entry_wants_fn *wants, void *ctx,
                               struct past_events *out, struct error *err);
void block_walk_free(struct block_walk *w);
