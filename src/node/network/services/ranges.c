#include "node/network/services/ranges.h"

#include "base/mem.h"

void ranges_add(struct range_list *l, struct ip_range range)
{
    if (!range.first.size) return;
    mem_grow(l->at, l->count, l->cap, 4);
    l->at[l->count++] = range;
}

int range_compare(const void *a, const void *b)
{
    const struct ip_range *x = a, *y = b;
    int order = memcmp(&x->first, &y->first, sizeof x->first);
    return order ? order : (int)x->bits - (int)y->bits;
}

void ranges_normalize(struct range_list *l)
{
    unsigned kept = 0;
    if (l->count) qsort(l->at, l->count, sizeof *l->at, range_compare);
    for (unsigned i = 0; i < l->count; i++)
        if (!kept || !ip_range_contains(l->at[kept - 1], l->at[i].first)) l->at[kept++] = l->at[i];
    l->count = kept;
}
