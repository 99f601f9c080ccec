/* A sift walks forward through the log, one chunk (chunk_file.h) at a time. It reads only the slices that its user adds
 * for that chunk, and those with events of the objects that it follows. */
#pragma once

#include "history/index/chunk_file.h"

struct sift { /* Zero it, and set `log`. */
    struct past_log *log;
    uint64_t from, to; /* The revisions to read in the current chunk. */
    struct block_set slices;
    bool has_all; /* The slices include those of any object that may be followed. */
    struct map followed;
};
/* Moves to the first chunk within the revisions that may have all of the terms. Returns false if there is none. */
bool sift_move(struct sift *s, const past_term *terms, unsigned count, uint64_t since,
               uint64_t until);
/* Adds the slices with all of the terms, within the blocks of the chunk whose bits are set. */
void sift_add(struct sift *s, const past_term *terms, unsigned count, uint64_t blocks);
/* Starts or stops following an object. The callbacks of sift_read may call this function and sift_add. */
void sift_follow(struct sift *s, past_term object, bool follows);
MUST_CHECK int sift_read(struct sift *s, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
                         struct error *err);
void sift_free(struct sift *s);
