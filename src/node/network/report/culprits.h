/* Finds the items that make a program reject a configuration, by bisection. The program is run on ever smaller groups
 * of items, so no knowledge of its validation rules is needed. This code does no I/O itself. */
#pragma once

#include "base/error.h"

#include <stddef.h>

struct culprit_search {
    /* Returns whether the program accepts the `count` items starting at `first`. `count` may be 0. Groups are tried in
     * ascending order, and every item ends up either in exactly one accepted group or passed to `blame`. */
    bool (*accepts)(struct culprit_search *s, size_t first, size_t count, struct error *why);
    void (*blame)(struct culprit_search *s, size_t item, const struct error *why);
};

/* Searches `count` items. It calls `accepts` once if all items are good, and at most about 2 log2(count) more times for
 * each bad one. If the program also rejects a configuration without any items, it fails and blames nothing. */
int culprits_find(struct culprit_search *s, size_t count, struct error *err);
