/* A cache of values that are keyed by a digest of everything that they depend on, so that none is ever stale. The least
 * recently used values are dropped first. This header is private to this directory. */
#pragma once

#include "base/digest.h"
#include "base/list.h"
#include "base/map.h"
#include "base/str.h"

struct device_cache {
    struct map by_key;
    struct list by_use;
    size_t size, size_max;
    void (*release)(void *value); /* Frees what a value points to. It may be NULL. */
};

/* `size_max` limits the sum of the sizes of the values. */
void device_cache_init(struct device_cache *c, size_t size_max, void (*release)(void *value));
/* Drops all values, and leaves the cache usable. */
void device_cache_free(struct device_cache *c);
/* Returns the value with this key, or NULL. */
void *device_cache_find(struct device_cache *c, const struct digest *key);
/* Adds a zeroed value with a new key, which may drop any other value. */
void *device_cache_add(struct device_cache *c, const struct digest *key, size_t size);

/* Returns the digest of the bytes in one role. Digests with different roles can be added to form a key. */
struct digest device_cache_key(const char *role, struct str bytes);
