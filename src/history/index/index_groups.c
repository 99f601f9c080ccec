#include "history/index/index_groups.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "history/index/index_file.h"
#include "history/index/index_pages.h"

#include <string.h>
#include <xxhash.h>

/* The format goes into the checksums, so older files with other terms count as damaged and are rebuilt. */
enum { INDEX_FORMAT = 6, GROUP_LEVEL = 1 };

/* Each posting sets a bit in three words. With one word for every four postings of the 64 parts, a sixth of the bits
 * are set, and one part in 200 is a false positive. */
enum { CHOICES = 3, POSTINGS_A_WORD = 4 };

enum { KNOWN = 1024 };
struct known { /* The cached result of a recent lookup. */
    uint64_t hash, group, parts;
    bool valid;
};

struct index_groups {
    struct known known[KNOWN];
};

static uint64_t seed_of(const struct index_place *p, uint64_t level, uint64_t number)
{
    return XXH3_64bits_withSeed(p->cluster, strlen(p->cluster),
                                number | level << 55 | (uint64_t)INDEX_FORMAT << 56);
}

char *index_part_path(const struct index_place *p, uint64_t part)
{
    return mem_printf("%s/%llu.index", p->dir, (unsigned long long)part);
}

uint64_t index_part_seed(const struct index_place *p, uint64_t part)
{
    return seed_of(p, 0, part);
}

static char *group_path(const struct index_place *p, uint64_t group)
{
    return mem_printf("%s/%llu.group", p->dir, (unsigned long long)group);
}

struct index_groups *index_groups_new(void)
{
    return mem_new(struct index_groups);
}

void index_groups_free(struct index_groups *g)
{
    mem_free(g);
}

static uint64_t word_of(uint64_t hash, unsigned choice, uint64_t words)
{
    static const uint64_t factors[CHOICES] = {0x9e3779b97f4a7c15, 0xc2b2ae3d27d4eb4f,
                                              0x165667b19e3779f9};
    return (uint64_t)((unsigned __int128)(posting_of(hash, 0) * factors[choice]) * words >> 64);
}

/* --- looking up --- */

static int find_in_file(const char *path, uint64_t seed, uint64_t hash, uint64_t *parts,
                        struct error *err)
{
    struct index_pages f;
    struct index_page page;
    int rc = index_pages_open(&f, path, seed, err);
    if (rc) return rc;
    /* Word positions depend on the length, so a truncated file must fail its checksums. */
    f.seed += f.count;
    for (unsigned i = 0; i < CHOICES && !rc; i++) {
        uint64_t word = word_of(hash, i, (f.count - 1) * PAGE_WORDS);
        rc = index_pages_read(&f, word / PAGE_WORDS, &page, err);
        if (!rc) *parts &= page.words[word % PAGE_WORDS];
    }
    index_pages_close(&f);
    return rc;
}

uint64_t index_groups_find(struct index_groups *g, const struct index_place *p, uint64_t hash,
                           uint64_t group)
{
    struct known *k = &g->known[(hash ^ group * 0x9e3779b97f4a7c15) % KNOWN];
    if (k->valid && k->hash == hash && k->group == group) return k->parts;
    struct error err = {0};
    mem_auto char *path = group_path(p, group);
    uint64_t parts = UINT64_MAX;
    int rc = find_in_file(path, seed_of(p, GROUP_LEVEL, group), hash, &parts, &err);
    if (rc) parts = UINT64_MAX;
    if (rc && rc != E_NOTFOUND) {
        trace_warn("past", "rebuilding part of the history index: %s", err.text);
        files_remove(path, NULL);
    }
    *k = (struct known){hash, group, parts, true};
    return parts;
}

/* --- building a group file --- */

struct making {
    uint64_t *words;
    uint64_t count, bit;
    /* The term of the previous posting. A term repeats for each block that contains it. */
    uint64_t last;
};

static void add_posting(void *ctx, uint64_t posting)
{
    struct making *m = ctx;
    uint64_t term = posting_of(posting, 0);
    if (term == m->last) return;
    m->last = term;
    for (unsigned i = 0; i < CHOICES; i++) m->words[word_of(term, i, m->count)] |= m->bit;
}

static void count_posting(void *ctx, uint64_t posting)
{
    (void)posting;
    ++*(uint64_t *)ctx;
}

static int each_part(const struct index_place *p, uint64_t group, uint64_t *parts, struct making *m,
                     uint64_t *postings, struct error *err)
{
    for (unsigned i = 0; i < GROUP_PARTS; i++) {
        if (!(*parts >> i & 1)) continue;
        uint64_t part = group * GROUP_PARTS + i, seed = index_part_seed(p, part);
        mem_auto char *path = index_part_path(p, part);
        if (m) m->bit = 1ULL << i, m->last = UINT64_MAX;
        int rc = index_file_each(path, seed, m ? add_posting : count_posting,
                                 m ? (void *)m : (void *)postings, err);
        if (!rc) continue;
        *parts &= ~(1ULL << i);
        return rc;
    }
    return 0;
}

int index_groups_write(struct index_groups *g, const struct index_place *p, uint64_t group,
                       uint64_t *parts, struct error *err)
{
    uint64_t postings = 0;
    int rc = each_part(p, group, parts, NULL, &postings, err);
    if (rc) return rc;
    struct making m = {.count = (postings / POSTINGS_A_WORD / PAGE_WORDS + 1) * PAGE_WORDS};
    mem_auto char *path = group_path(p, group);
    m.words = mem_zalloc(m.count * sizeof *m.words);
    rc = each_part(p, group, parts, &m, NULL, err);
    uint64_t seed = seed_of(p, GROUP_LEVEL, group) + m.count / PAGE_WORDS + 1;
    if (!rc) rc = index_pages_write(path, seed, m.words, m.count, err);
    mem_free(m.words);
    memset(g->known, 0, sizeof g->known);
    return rc;
}

bool index_groups_has(const struct index_place *p, uint64_t group)
{
    mem_auto char *path = group_path(p, group);
    return files_exists(path);
}

void index_groups_remove(struct index_groups *g, const struct index_place *p, uint64_t group)
{
    mem_auto char *path = group_path(p, group);
    files_remove(path, NULL);
    memset(g->known, 0, sizeof g->known);
}

void index_remove_before(struct index_groups *g, const struct index_place *p, uint64_t part)
{
    uint64_t *numbers = NULL;
    size_t n = 0;
    if (files_numbers(p->dir, ".index", &numbers, &n, NULL)) return;
    for (size_t i = 0; i < n && numbers[i] < part; i++) {
        mem_auto char *path = index_part_path(p, numbers[i]);
        uint64_t group = numbers[i] / GROUP_PARTS;
        if (group < part / GROUP_PARTS) index_groups_remove(g, p, group);
        files_remove(path, NULL);
    }
    mem_free(numbers);
}
