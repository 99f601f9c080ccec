/* A hash set of items that contain their own keys, using 8 bytes per slot. It is meant for tables with an entry for
 * each object of a large cluster, where map.h needs three times as much memory. The caller computes the hashes (hash.h)
 * and compares the keys.
 *
 * The iteration order is arbitrary and differs between processes. The set is not thread-safe. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct hash_set {
    /* Each slot is 0 if it is unused, or 1 if its item was removed. Otherwise it holds the item's pointer in its low 48
     * bits and the top 16 bits of the item's hash in the rest. */
    uint64_t *slots;
    size_t cap;   /* The number of slots, which is a power of two or 0. */
    size_t count; /* The number of items. */
    size_t used;  /* The number of slots that hold an item or are marked as removed. */
    /* Allocates twice as many slots. Set it for a table in which items are added and removed constantly. */
    bool roomy;
    /* Returns the hash of an item. It must be set before the first hash_set_add, because a full table is rehashed. */
    uint64_t (*hash)(const void *item);
};

typedef bool hash_set_same(const void *item, const void *key);
void *hash_set_find(const struct hash_set *s, uint64_t hash, hash_set_same *same, const void *key);
/* Adds an item, which must not be in the set yet. */
void hash_set_add(struct hash_set *s, uint64_t hash, void *item);
/* Removes an item, which must be in the set. */
void hash_set_remove(struct hash_set *s, uint64_t hash, const void *item);
/* Returns the next item, or NULL at the end. The current item may be removed during the iteration. Usage:
 *
 *     for (size_t i = 0; (item = hash_set_next(s, &i));) ... */
void *hash_set_next(const struct hash_set *s, size_t *i);
/* Returns the item in slot i, or NULL if the slot is empty. The index must be less than `cap`. */
void *hash_set_at(const struct hash_set *s, size_t i);
void hash_set_free(struct hash_set *s); /* Frees the table, but not the items. */

/* Prefetches the slot for this hash. To look up many keys quickly, first prefetch all their slots, then prefetch the
 * items that hash_set_guess returns, and only then call hash_set_find. */
static inline void hash_set_prefetch(const struct hash_set *s, uint64_t hash)
{
    if (s->cap) __builtin_prefetch(&s->slots[hash & (s->cap - 1)]);
}
/* Returns the first item whose stored hash bits match, without comparing keys. Returns NULL if there is none. */
void *hash_set_guess(const struct hash_set *s, uint64_t hash);
