/* Amounts of extended resources, such as example.com/gpu. Huge pages count as extended resources here.
 *
 * Each pod and node lists only its own resources, so there is no table of names that could fill up. This code does no
 * I/O. */
#pragma once

#include "base/str.h"

struct extended_amount {
    __int128 amount; /* The amount is positive. Only a sum can exceed INT64_MAX. */
    uint64_t id;     /* The result of extended_id for the name. */
    /* In a pod's requests, the name points into the spec. In all other lists, it is empty. */
    struct str name;
    /* A DeviceClass provides the resource on nodes that do not offer it. Only a pending pod's own list says so. */
    bool has_class;
};

/* A list that is sorted by ID. A zeroed struct is empty. */
struct extended {
    struct extended_amount *at;
    uint32_t count;
};

/* Returns a cryptographic hash of the name, so that a tenant cannot invent an alias for a resource. Only the IDs
 * of accelerators are below EXTENDED_ORDINARY, so they come first in every list. */
uint64_t extended_id(struct str name);
#define EXTENDED_ORDINARY (1ULL << 63)
/* Returns the number of accelerators of all kinds in the list. */
static inline __int128 extended_accelerators(const struct extended *list)
{
    __int128 sum = 0;
    for (uint32_t i = 0; i < list->count && list->at[i].id < EXTENDED_ORDINARY; i++)
        sum += list->at[i].amount;
    return sum;
}
/* Returns the position of the resource in the list, or -1. */
int extended_find(const struct extended *list, uint64_t id);
static inline __int128 extended_get(const struct extended *list, uint64_t id)
{
    int i = extended_find(list, id);
    return i < 0 ? 0 : list->at[i].amount;
}
/* Returns whether a pod gets this resource through a ResourceClaim on a node that offers these. */
static inline bool extended_is_claimed(const struct extended_amount *wanted,
                                       const struct extended *offered)
{
    return wanted->has_class && extended_find(offered, wanted->id) < 0;
}
/* Adds `more` to the sum if `sign` is 1, or subtracts it if `sign` is -1. An empty sum holds no memory. */
void extended_add(struct extended *sum, const struct extended *more, int sign);
/* Returns whether `offered` has at least the wanted amount of every resource that is not claimed. */
bool extended_covers(const struct extended *offered, const struct extended *wanted);
bool extended_equal(const struct extended *a, const struct extended *b);
void extended_free(struct extended *list);
