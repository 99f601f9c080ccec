/* Looks things up in one file of the index after the other. Who looks for much in the same file has it in memory. */
#ifndef LOGSHIP_HISTORY_INDEX_INDEX_READER_H
#define LOGSHIP_HISTORY_INDEX_INDEX_READER_H

#include "history/index/index_file.h"

struct index_reader { /* zeroed at the beginning */
    uint64_t seed;    /* of the last file */
    unsigned looks;
    uint64_t *postings; /* all of that file, or NULL */
    size_t count, cap;
};
/* The same as index_file_find. */
int index_reader_find(struct index_reader *r, const char *path, uint64_t seed, uint64_t hash,
                      struct block_set *out, struct error *err);
void index_reader_clear(struct index_reader *r);

/* Adds the blocks of this hash among sorted postings. */
void postings_find(const uint64_t *postings, size_t count, uint64_t hash, struct block_set *out);

#endif
