/* Sets of completion indexes, which the status of a Job stores as text such as "1,3-5,7". This module does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

struct index_range {
    int32_t first, last;
};
/* The ranges are sorted, and neither overlap nor touch. {0} is the empty set. */
struct index_ranges {
    struct index_range *at;
    size_t count;
};
void index_ranges_free(struct index_ranges *r);
#define index_ranges_auto __attribute__((cleanup(index_ranges_free))) struct index_ranges

/* Parses the text form of a set. Indexes of `limit` and above are dropped, and so are malformed parts. */
struct index_ranges index_ranges_parse(struct str text, int32_t limit);
void index_ranges_put(const struct index_ranges *r, struct buf *out);

int64_t index_ranges_total(const struct index_ranges *r);
bool index_ranges_contain(const struct index_ranges *r, int32_t index);
/* Returns the lowest index that is at least `index` and is not in the set. */
int32_t index_ranges_gap(const struct index_ranges *r, int32_t index);
/* Returns the number of indexes that are in both sets. */
int64_t index_ranges_common(const struct index_ranges *a, const struct index_ranges *b);
/* Adds the indexes, which may contain duplicates, to the set. The `indexes` array is sorted in place. */
void index_ranges_add(struct index_ranges *r, int32_t *indexes, size_t count);
void index_ranges_add_all(struct index_ranges *r, const struct index_ranges *other);
