#include "history/diagnosis/causes/rank.h"

#include <stdlib.h>

static int descending(int64_t a, int64_t b)
{
    return (a < b) - (a > b);
}

static int by_evidence(const struct candidate *a, const struct candidate *b)
{
    int order = descending(a->weight, b->weight);
    return order ? order : descending(a->size, b->size);
}

static int by_revision(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    int order = descending((int64_t)a->revision, (int64_t)b->revision);
    return order ? order : by_evidence(a, b);
}

static int by_standing(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    int order = (int)a->standing - (int)b->standing;
    if (!order) order = by_evidence(a, b);
    return order ? order : by_revision(a, b);
}

static size_t drop_repeated(struct candidate *c, size_t count)
{
    size_t kept = 0;
    qsort(c, count, sizeof *c, by_revision);
    for (size_t i = 0; i < count; i++)
        if (!kept || c[kept - 1].revision != c[i].revision) c[kept++] = c[i];
    return kept;
}

/* A node was cordoned, opened, and cordoned again: the last time counts. The newest comes first in `c`. */
static bool was_done_again(const struct candidate *c, size_t i)
{
    for (size_t newer = 0; newer < i; newer++)
        if (c[newer].object == c[i].object && c[newer].rule == c[i].rule &&
            !by_evidence(&c[newer], &c[i]))
            return true;
    return false;
}

size_t rank_candidates(struct candidate *c, size_t count)
{
    if (!count) return 0;
    count = drop_repeated(c, count);
    const struct candidate *best = NULL;
    for (size_t i = 0; i < count; i++) {
        bool counts = c[i].weight >= WEIGHT_FITS && !was_done_again(c, i);
        c[i].standing = counts        ? STANDING_LIKELY
                        : c[i].weight ? STANDING_POSSIBLE
                                      : STANDING_SAME_TIME;
        if (counts && (!best || by_evidence(&c[i], best) < 0)) best = &c[i];
    }
    bool disputed = false;
    for (size_t i = 0; best && i < count; i++) {
        if (c[i].standing != STANDING_LIKELY) continue;
        if (by_evidence(&c[i], best))
            c[i].standing = STANDING_POSSIBLE;
        else
            disputed |= best->weight < WEIGHT_PROOF && !str_eq(c[i].author, best->author);
    }
    for (size_t i = 0; disputed && i < count; i++)
        if (c[i].standing == STANDING_LIKELY) c[i].standing = STANDING_POSSIBLE;
    qsort(c, count, sizeof *c, by_standing);
    return count;
}
