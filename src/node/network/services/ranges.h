/* Lists of CIDRs without overlaps, as nftables interval sets require. Nothing here does I/O. */
#pragma once

#include "proto/scalar/address.h"

struct range_list {
    struct ip_range *at;
    unsigned count, cap;
};
/* Appends the range, unless it is empty. */
void ranges_add(struct range_list *l, struct ip_range range);
/* Sorts the list, and removes ranges that are contained in others. */
void ranges_normalize(struct range_list *l);
int range_compare(const void *a, const void *b); /* A qsort comparator for struct ip_range. */
