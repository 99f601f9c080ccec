#include "history/index/index_file.h"

#include "base/compare.h"
#include "base/mem.h"
#include "history/index/index_pages.h"

#include <stdlib.h>

static void bucket_sort(uint64_t *items, size_t count)
{
    enum { INSERTIONS_MAX = 16 };
    if (count > INSERTIONS_MAX) {
        qsort(items, count, sizeof *items, compare_u64s);
        return;
    }
    for (size_t i = 1; i < count; i++) {
        uint64_t item = items[i];
        size_t at = i;
        for (; at && items[at - 1] > item; at--) items[at] = items[at - 1];
        items[at] = item;
    }
}

/* Hashes are evenly distributed, so their first bits divide them into buckets that are almost all tiny. */
void postings_sort(uint64_t *postings, size_t count)
{
    if (count < 2) return;
    unsigned shift = (unsigned)__builtin_clzll(count) + 1;
    size_t buckets = (size_t)1 << (64 - shift);
    mem_auto size_t *next = mem_zalloc((buckets + 1) * sizeof *next);
    mem_auto uint64_t *copy = mem_copy(postings, count * sizeof *postings);
    for (size_t i = 0; i < count; i++) next[(copy[i] >> shift) + 1]++;
    for (size_t b = 1; b < buckets; b++) next[b] += next[b - 1];
    for (size_t i = 0; i < count; i++) postings[next[copy[i] >> shift]++] = copy[i];
    for (size_t b = 0, first = 0; b < buckets; first = next[b++])
        bucket_sort(postings + first, next[b] - first);
}

int index_file_write(const char *path, uint64_t seed, uint64_t *postings, size_t count,
                     struct error *err)
{
    postings_sort(postings, count);
    return index_pages_write(path, seed, postings, count, err);
}

bool index_file_exists(const char *path, uint64_t seed)
{
    struct index_pages f;
    struct index_page page;
    if (index_pages_open(&f, path, seed, NULL)) return false;
    int rc = index_pages_read(&f, 0, &page, NULL);
    index_pages_close(&f);
    return !rc;
}

/* Finds and reads the first page that may hold the wanted posting: the last page that starts below it, or page 0.
 * Hashes are evenly distributed, so an interpolated first guess is close. */
static int find_page(const struct index_pages *f, uint64_t wanted, uint64_t *number,
                     struct index_page *page, struct error *err)
{
    enum { NEAR = 4 };
    uint64_t low = 0, high = f->count; /* The page is in the range [low, high). */
    uint64_t guess = (uint64_t)((unsigned __int128)wanted * f->count >> 64);
    for (unsigned step = 0; high - low > 1; step++) {
        if (step > 1) guess = low + (high - low) / 2;
        if (guess <= low) guess = low + 1;
        if (guess >= high) guess = high - 1;
        int rc = index_pages_read(f, guess, page, err);
        if (rc) return rc;
        if (page->words[0] < wanted) {
            low = guess;
            if (page->words[PAGE_WORDS - 1] >= wanted) high = low + 1;
            guess += NEAR;
        } else {
            high = guess;
            guess = guess > NEAR ? guess - NEAR : 0;
        }
    }
    *number = low;
    return index_pages_read(f, low, page, err);
}

static int find_in(const struct index_pages *f, uint64_t hash, struct block_set *out,
                   struct error *err)
{
    struct index_page page;
    uint64_t number, first = posting_of(hash, 0),
                     last = posting_of(hash, PART_BLOCKS - 1) | ALL_SLICES;
    int rc = find_page(f, first, &number, &page, err);
    while (!rc) {
        for (int i = 0; i < PAGE_WORDS; i++) {
            if (page.words[i] > last) return 0;
            if (page.words[i] >= first) block_set_add(out, page.words[i]);
        }
        if (++number == f->count) return 0;
        rc = index_pages_read(f, number, &page, err);
    }
    return rc;
}

int index_file_find(const char *path, uint64_t seed, uint64_t hash, struct block_set *out,
                    struct error *err)
{
    struct index_pages f;
    int rc = index_pages_open(&f, path, seed, err);
    if (rc) return rc;
    rc = find_in(&f, hash, out, err);
    index_pages_close(&f);
    return rc;
}

int index_file_each(const char *path, uint64_t seed, void (*each)(void *ctx, uint64_t posting),
                    void *ctx, struct error *err)
{
    struct index_pages f;
    struct index_page page;
    int rc = index_pages_open(&f, path, seed, err);
    if (rc) return rc;
    for (uint64_t i = 0; !rc && i < f.count; i++) {
        rc = index_pages_read(&f, i, &page, err);
        for (int k = 0; !rc && k < PAGE_WORDS && page.words[k] != UINT64_MAX; k++)
            each(ctx, page.words[k]);
    }
    index_pages_close(&f);
    return rc;
}
