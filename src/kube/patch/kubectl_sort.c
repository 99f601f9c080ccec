#include "kube/patch/kubectl_sort.h"

#include "base/mem.h"

#include <inttypes.h>
#include <stdio.h>

enum { SORT_FEW = 12, SORT_MANY = 50, SORT_DIGITS = 24 };

/* Numbers are compared as text too. */
static struct str sort_text(struct mp key, char digits[SORT_DIGITS])
{
    if (key.type == MP_STR) return key.s;
    snprintf(digits, SORT_DIGITS, "%" PRId64, mp_i64(key, 0));
    return str_of(digits);
}

/* This is also true for equal keys, which is why the sort moves them. */
static bool sort_precedes(const struct keyed_element *a, const struct keyed_element *b)
{
    char digits[2][SORT_DIGITS];
    return str_cmp(sort_text(a->key, digits[0]), sort_text(b->key, digits[1])) <= 0;
}

static void sort_swap(struct keyed_element *a, struct keyed_element *b)
{
    struct keyed_element kept = *a;
    *a = *b;
    *b = kept;
}

static struct keyed_element *sort_median(struct keyed_element *a, struct keyed_element *b,
                                         struct keyed_element *c)
{
    struct keyed_element *low = sort_precedes(b, a) ? b : a, *high = low == a ? b : a;
    if (sort_precedes(c, high)) high = c;
    return sort_precedes(high, low) ? low : high;
}

static struct keyed_element *sort_pivot(struct keyed_element *e, size_t count)
{
    struct keyed_element *samples[3];
    for (size_t i = 0; i < COUNT_OF(samples); i++) {
        struct keyed_element *at = e + count / 4 * (i + 1);
        samples[i] = count < SORT_MANY ? at : sort_median(at - 1, at, at + 1);
    }
    return sort_median(samples[0], samples[1], samples[2]);
}

/* Returns the index at which the pivot ends up. */
static size_t sort_partition(struct keyed_element *e, size_t count)
{
    size_t low = 1, high = count - 1;
    sort_swap(e, sort_pivot(e, count));
    while (low <= high) {
        if (sort_precedes(&e[low], e))
            low++;
        else if (!sort_precedes(&e[high], e))
            high--;
        else
            sort_swap(&e[low++], &e[high--]);
    }
    sort_swap(e, &e[high]);
    return high;
}

/* After a bad pivot, the middle elements trade places with others, which a generator picks from the count alone. */
static void sort_scatter(struct keyed_element *e, size_t count)
{
    uint64_t random = count, mask = 1;
    while (mask < count) mask = 2 * mask + 1;
    for (size_t i = 0; i < 3; i++) {
        random ^= random << 13;
        random ^= random >> 7;
        random ^= random << 17;
        sort_swap(&e[count / 4 * 2 - 1 + i], &e[(random & mask) % count]);
    }
}

void kubectl_sort(struct keyed_element *elements, size_t count)
{
    while (count > SORT_FEW) {
        size_t below = sort_partition(elements, count), above = count - below - 1;
        bool is_lopsided = (below <= above ? below : above + 1) < count / 8;
        /* Only the smaller side is a recursion, which bounds the depth. */
        if (below <= above) {
            kubectl_sort(elements, below);
            elements += below + 1;
            count = above;
        } else {
            kubectl_sort(elements + below + 1, above);
            count = below;
        }
        if (is_lopsided && count > SORT_FEW) sort_scatter(elements, count);
    }
    for (size_t i = 1; i < count; i++)
        for (size_t at = i; at && sort_precedes(&elements[at], &elements[at - 1]); at--)
            sort_swap(&elements[at], &elements[at - 1]);
}
