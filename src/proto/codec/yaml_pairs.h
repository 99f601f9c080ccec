/* Collects the pairs of a YAML map while it is being parsed. The encoded values are stored consecutively in one buffer,
 * and the keys are unique. A merge key (<<) adds pairs that later pairs can override. Only yaml*.c may use this
 * header. */
#pragma once

#include "base/map.h"
#include "proto/codec/mp.h"

struct pair {
    char *key;
    /* The length of the key, and the offset and length of the value in `values`. */
    size_t key_len, at, len;
    /* The pair came from a merge key (<<), so a pair of the map itself may replace it. */
    bool merged;
};
struct pairs {
    struct pair *items;
    uint32_t count, cap;
    struct map index; /* Maps each key to its index in `items` plus 1. */
    struct buf values;
};

/* Returns the pair with this key, or NULL if there is none. */
struct pair *pairs_find(const struct pairs *p, struct str key);
/* Adds a pair with a copy of this key. The returned pointer is valid until the next pair is added. */
struct pair *pairs_add(struct pairs *p, struct str key);
/* Adds the pairs that a merge key (<<) refers to. Keys that `p` already has keep their values unless `overrides` is
 * set. `from` is a map or a list of maps, in which the first map that has a key wins. Returns false if `from` is
 * anything else. */
bool pairs_merge(struct pairs *p, struct mp from, bool overrides);
void pairs_write(const struct pairs *p, struct buf *out);
void pairs_free(struct pairs *p);
