/* Reads and writes one file of the log's search index (past_index.h). The index divides the log into parts of
 * PART_BLOCKS blocks of revisions, and each file holds the sorted postings of one part.
 *
 * A posting records that a block contains a search term. It is the term's hash, with the lowest bits replaced by the
 * block's number within the part, and by one bit for each of the block's slices, which is set if that has the term. */
#pragma once

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

enum { PART_BLOCKS = 512, BLOCK_SLICES = 16, ALL_SLICES = (1 << BLOCK_SLICES) - 1 };
struct block_set {
    uint16_t slices[PART_BLOCKS];
};
static inline uint64_t part_of(uint64_t block)
{
    return block / PART_BLOCKS;
}
/* Returns a posting without slices. */
static inline uint64_t posting_of(uint64_t hash, uint64_t block)
{
    return (part_of(hash >> BLOCK_SLICES) * PART_BLOCKS + block % PART_BLOCKS) << BLOCK_SLICES;
}
void postings_sort(uint64_t *postings, size_t count);
static inline void block_set_add(struct block_set *s, uint64_t posting)
{
    s->slices[(posting >> BLOCK_SLICES) % PART_BLOCKS] |= (uint16_t)posting;
}

/* Sorts the postings in place and writes them to the file. `seed` identifies the log and the part. It goes into the
 * checksums, so a file from another log or part counts as damaged. */
int index_file_write(const char *path, uint64_t seed, uint64_t *postings, size_t count,
                     struct error *err);
/* Returns whether the file exists and is usable. A file in an older format, or with a damaged first page, is not. */
bool index_file_exists(const char *path, uint64_t seed);
/* Adds to `out` the blocks that have a posting for this hash. Returns E_NOTFOUND if the file does not exist, and
 * E_CORRUPT if a page is damaged. */
int index_file_find(const char *path, uint64_t seed, uint64_t hash, struct block_set *out,
                    struct error *err);
/* Calls `each` for every posting in the file, in ascending order. */
int index_file_each(const char *path, uint64_t seed, void (*each)(void *ctx, uint64_t posting),
                    void *ctx, struct error *err);
