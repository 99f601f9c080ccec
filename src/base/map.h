/* A hash map from byte strings to pointers. It uses open addressing and XXH3 with a random seed, so that clients cannot
 * deliberately choose names that collide.
 *
 * The map does not copy keys. A key must live as long as its entry, and is usually stored inside the value. The
 * iteration order is arbitrary and differs between processes, so no output of the process may depend on it. The map is
 * not thread-safe. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct map_slot {
    const void *key;
    void *value; /* The value, or NULL if the slot is free or its entry was deleted. */
    uint32_t key_len;
    uint32_t hash; /* The hash of the key, or 0 if the slot has never been used. */
};

struct map {
    struct map_slot *slots;
    size_t cap;   /* The number of slots, which is a power of two or 0. */
    size_t count; /* The number of entries. */
    size_t used;  /* The number of slots that hold an entry or a deleted entry. */
};

void *map_get(const struct map *m, const void *key, size_t n);
/* Adds or replaces an entry. Returns the previous value, or NULL if the key is new. `value` must not be NULL. */
void *map_put(struct map *m, const void *key, size_t n, void *value);
/* Deletes an entry and returns its value, or returns NULL if the key is not in the map. */
void *map_del(struct map *m, const void *key, size_t n);
/* Returns the next value, or NULL at the end. The current entry may be deleted during the iteration. Usage:
 *
 *     for (size_t i = 0; (v = map_next(m, &i));) ... */
void *map_next(const struct map *m, size_t *i);
void map_free(struct map *m); /* Frees the table, but not the values. */
