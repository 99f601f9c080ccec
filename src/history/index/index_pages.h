/* Files of the index: words in pages, each with a checksum. The last page is never full. */
#ifndef LOGSHIP_HISTORY_INDEX_INDEX_PAGES_H
#define LOGSHIP_HISTORY_INDEX_INDEX_PAGES_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

enum { PAGE_WORDS = 511 };
struct index_page {
    uint64_t words[PAGE_WORDS]; /* behind the last one of the file: all ones */
    uint64_t sum;
};

struct index_pages {
    int fd;
    uint64_t seed, count;
    const char *path; /* borrowed */
};

/* `seed` says which log and part it is: a file in another place is damaged. */
int index_pages_write(const char *path, uint64_t seed, const uint64_t *words, size_t count,
                      struct error *err);
/* E_NOTFOUND: there is no such file; E_CORRUPT: it is damaged, also when a page is read. */
int index_pages_open(struct index_pages *f, const char *path, uint64_t seed, struct error *err);
int index_pages_read(const struct index_pages *f, uint64_t number, struct index_page *out,
                     struct error *err);
void index_pages_close(struct index_pages *f);

#endif
