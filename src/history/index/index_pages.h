/* The storage format of the log's index files: 64-bit words in pages, each with a checksum. The last page of a file is
 * never full. */
#pragma once

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

enum { PAGE_WORDS = 511 };
struct index_page {
    uint64_t words[PAGE_WORDS]; /* The unused words at the end of the file have all bits set. */
    uint64_t sum;
};

struct index_pages {
    int fd;
    uint64_t seed, count;
    const char *path; /* The path is borrowed from the caller of index_pages_open. */
};

/* Writes the words to the file. `seed` identifies the log and the part. It goes into the checksums, so a file from
 * another log or part counts as damaged. */
int index_pages_write(const char *path, uint64_t seed, const uint64_t *words, size_t count,
                      struct error *err);
/* Opens the file, or returns E_NOTFOUND if it does not exist. This function and index_pages_read return E_CORRUPT if
 * the file is damaged. */
int index_pages_open(struct index_pages *f, const char *path, uint64_t seed, struct error *err);
MUST_CHECK int index_pages_read(const struct index_pages *f, uint64_t number,
                                struct index_page *out, struct error *err);
void index_pages_close(struct index_pages *f);
