#include "history/index/index_reader.h"

#include "base/mem.h"
#include "base/search.h"

enum { LOOKS_MANY = 64 }; /* This many lookups take as long as reading the whole file. */

void postings_find(const uint64_t *postings, size_t count, uint64_t hash, struct block_set *out)
{
    uint64_t first = posting_of(hash, 0), last = posting_of(hash, PART_BLOCKS - 1) | ALL_SLICES;
    size_t at = search_partition(i, count, postings[i] < first);
    for (; at < count && postings[at] <= last; at++) block_set_add(out, postings[at]);
}

static void keep_posting(void *ctx, uint64_t posting)
{
    struct index_reader *r = ctx;
    if (r->count == r->cap) {
        r->cap = r->cap ? r->cap * 2 : 1 << 16;
        r->postings = mem_resize(r->postings, r->cap * sizeof *r->postings);
    }
    r->postings[r->count++] = posting;
}

int index_reader_find(struct index_reader *r, const char *path, uint64_t seed, uint64_t hash,
                      struct block_set *out, struct error *err)
{
    if (r->seed != seed) {
        r->count = r->looks = 0;
        r->seed = seed;
    }
    if (!r->count && ++r->looks < LOOKS_MANY) return index_file_find(path, seed, hash, out, err);
    int rc = r->count ? 0 : index_file_each(path, seed, keep_posting, r, err);
    if (rc)
        index_reader_clear(r);
    else if (r->postings)
        postings_find(r->postings, r->count, hash, out);
    return rc;
}

void index_reader_clear(struct index_reader *r)
{
    mem_free(r->postings);
    r->postings = NULL;
    r->count = r->cap = 0;
    r->looks = 0;
    r->seed = 0;
}
