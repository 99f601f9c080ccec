/* Equality and order of values. */
#ifndef LOGSHIP_KUBE_CEL_EQUALITY_H
#define LOGSHIP_KUBE_CEL_EQUALITY_H

#include "kube/cel/run.h"

/* Numbers are compared by value, whatever their types; other types differ. NaN equals nothing. */
bool cel_equal(struct cel_run *run, struct cel_value a, struct cel_value b);
/* Equal values have equal hashes. */
uint64_t cel_hash(struct cel_run *run, struct cel_value v);

enum { CEL_UNORDERED = 2 };
/* -1, 0, 1; CEL_UNORDERED for NaN, and for values that have no order. */
int cel_compare(struct cel_value a, struct cel_value b);

/* A set of values, for finding equal ones in constant time. */
struct cel_index {
    uint32_t mask;
    uint32_t slots[]; /* number of the item + 1; 0: free */
};
/* Indexes items[0], items[stride], ... NULL: out of memory. */
struct cel_index *cel_index_new(struct cel_run *run, uint32_t count);
/* The number of the equal item, which is `next` and was added if there was none before. */
uint32_t cel_index_add(struct cel_run *run, struct cel_index *x, const struct cel_value *items,
                       uint32_t stride, uint32_t next);
/* The number of the equal item, or UINT32_MAX. */
uint32_t cel_index_find(struct cel_run *run, const struct cel_index *x,
                        const struct cel_value *items, uint32_t stride, struct cel_value v);

#endif
