/* Looks up terms in the log's index files, one file at a time. After many lookups in the same file, the reader loads
 * the whole file into memory. */
#pragma once

#include "history/index/index_file.h"

struct index_reader { /* A zeroed struct is ready for use. */
    uint64_t seed;    /* The seed of the most recently used file, which identifies that file. */
    unsigned looks;
    /* All postings of the current file, or none if they have not been loaded. */
    uint64_t *postings;
    size_t count, cap;
};
/* Adds to `out` the blocks that have a posting for this hash in the index file, which may already be loaded in memory.
 * Returns E_NOTFOUND if the file does not exist, and E_CORRUPT if a page is damaged. */
int index_reader_find(struct index_reader *r, const char *path, uint64_t seed, uint64_t hash,
                      struct block_set *out, struct error *err);
void index_reader_clear(struct index_reader *r);

/* Searches an array of sorted postings for the hash, and adds the matching blocks to `out`. */
void postings_find(const uint64_t *postings, size_t count, uint64_t hash, struct block_set *out);
