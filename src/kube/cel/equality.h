/* Equality, ordering and hashing of CEL values. */
#pragma once

#include "kube/cel/run.h"

/* Returns whether two values are equal. Numbers are compared by value across int, uint and double, and a map can equal
 * an object. Other values of different types are unequal, and NaN equals nothing. */
bool cel_equal(struct cel_run *run, struct cel_value a, struct cel_value b);
/* Returns a hash that is the same for all values that cel_equal considers equal. */
uint64_t cel_hash(struct cel_run *run, struct cel_value v);

enum { CEL_UNORDERED = 2 };
/* Returns -1, 0 or 1 if `a` is less than, equal to or greater than `b`. Returns CEL_UNORDERED for NaN, and for values
 * that have no order. */
int cel_compare(struct cel_value a, struct cel_value b);

/* A hash index over an array of values, which finds an equal value in constant time. */
struct cel_index {
    uint32_t mask;
    uint32_t slots[]; /* Each slot holds an item's number plus 1, or 0 if it is free. */
};
/* Creates an empty index for up to `count` items. The items stay in the caller's array, at items[0], items[stride] and
 * so on. Returns NULL if the evaluation is out of memory. */
struct cel_index *cel_index_new(struct cel_run *run, uint32_t count);
/* Adds item number `next` to the index and returns `next`. If an equal item is already indexed, it returns the number
 * of that item instead. */
uint32_t cel_index_add(struct cel_run *run, struct cel_index *x, const struct cel_value *items,
                       uint32_t stride, uint32_t next);
/* Returns the number of the item that equals `v`, or UINT32_MAX if there is none. */
uint32_t cel_index_find(struct cel_run *run, const struct cel_index *x,
                        const struct cel_value *items, uint32_t stride, struct cel_value v);
