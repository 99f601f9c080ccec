/* A hash set of things that hold their own keys, at 8 bytes a slot: for tables with an entry for each object
 * of a large cluster, where map.h takes three times as much. The caller hashes (hash.h) and compares.
 *
 * The order of iteration is arbitrary and differs between processes. Not thread-safe. */
#ifndef LOGSHIP_BASE_HASH_SET_H
#define LOGSHIP_BASE_HASH_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct hash_set {
    uint64_t *slots; /* 0: never used; 1: removed; else the item, below 16 bits of its hash */
    size_t cap;      /* a power of two, or 0 */
    size_t count;    /* items */
    size_t used;     /* items and removed ones */
    bool roomy;      /* twice the slots: for a table in which items come and go all the time */
    uint64_t (*hash)(
        const void *item); /* set it before the first hash_set_add: a full table is hashed anew */
};

typedef bool hash_set_same(const void *item, const void *key);
void *hash_set_find(const struct hash_set *s, uint64_t hash, hash_set_same *same, const void *key);
void hash_set_add(struct hash_set *s, uint64_t hash, void *item); /* it must not be there */
void hash_set_remove(struct hash_set *s, uint64_t hash, const void *item); /* it must be there */
/* for (size_t i = 0; (item = hash_set_next(s, &i));) ... ; removing the current item is allowed. */
void *hash_set_next(const struct hash_set *s, size_t *i);
void *hash_set_at(const struct hash_set *s, size_t i); /* in slot i < cap, or NULL */
void hash_set_free(struct hash_set *s);                /* the table, not the items */

/* Looking up many: first bring the slots near for all, then the items, and then find them. */
static inline void hash_set_near(const struct hash_set *s, uint64_t hash)
{
    if (s->cap) __builtin_prefetch(&s->slots[hash & (s->cap - 1)]);
}
/* The first item that may be the one, or NULL. */
void *hash_set_guess(const struct hash_set *s, uint64_t hash);

#endif
