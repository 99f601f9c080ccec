/* A file of the index: the sorted postings of one part.
 *
 * A posting is a term's hash whose lowest bits are the block's number in the part. */
#ifndef LOGSHIP_HISTORY_INDEX_INDEX_FILE_H
#define LOGSHIP_HISTORY_INDEX_INDEX_FILE_H

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { PART_BLOCKS = 512, PART_WORDS = PART_BLOCKS / 64 };
struct block_set {
    uint64_t words[PART_WORDS];
};
static inline uint64_t posting_of(uint64_t hash, uint64_t block)
{
    return (hash & ~(uint64_t)(PART_BLOCKS - 1)) | block % PART_BLOCKS;
}
static inline void block_set_add(struct block_set *s, uint64_t block)
{
    s->words[block % PART_BLOCKS / 64] |= 1ULL << block % 64;
}

/* `seed` says which log and part it is: a file in another place is damaged. Sorts the postings. */
int index_file_write(const char *path, uint64_t seed, uint64_t *postings, size_t count,
                     struct error *err);
/* False also for a file of an older format, or whose beginning is damaged. */
bool index_file_exists(const char *path, uint64_t seed);
/* Adds the blocks of this hash. E_NOTFOUND: there is no such file; E_CORRUPT: a page is damaged. */
int index_file_find(const char *path, uint64_t seed, uint64_t hash, struct block_set *out,
                    struct error *err);
/* All postings, in order. */
int index_file_each(const char *path, uint64_t seed, void (*each)(void *ctx, uint64_t posting),
                    void *ctx, struct error *err);

#endif
