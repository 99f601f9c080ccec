#include "base/hash_set.h"

#include "base/mem.h"
#include "base/work.h"

#include <assert.h>

/* ITEM_BITS is the width of a user-space pointer on x86-64 and arm64, unless the process explicitly requests higher
 * addresses. REMOVED marks the slot of a removed item. AHEAD is how many slots ahead a rehash prefetches. */
enum { ITEM_BITS = 48, REMOVED = 1, AHEAD = 8 };

static void *slot_item(uint64_t slot)
{
    return (void *)(uintptr_t)(slot & ((UINT64_C(1) << ITEM_BITS) - 1)); // NOLINT(*-int-to-ptr)
}

static uint64_t slot_of(uint64_t hash, const void *item)
{
    assert(!((uintptr_t)item >> ITEM_BITS) && (uintptr_t)item > REMOVED);
    return hash >> ITEM_BITS << ITEM_BITS | (uintptr_t)item;
}

static bool slot_may_be(uint64_t slot, uint64_t hash)
{
    return (slot ^ hash) >> ITEM_BITS == 0 && slot != REMOVED;
}

void *hash_set_find(const struct hash_set *s, uint64_t hash, hash_set_same *same, const void *key)
{
    if (!s->count) return NULL;
    for (size_t i = hash & (s->cap - 1); s->slots[i]; i = (i + 1) & (s->cap - 1)) {
        void *item = slot_item(s->slots[i]);
        if (slot_may_be(s->slots[i], hash) && same(item, key)) return item;
    }
    return NULL;
}

void *hash_set_guess(const struct hash_set *s, uint64_t hash)
{
    if (!s->count) return NULL;
    for (size_t i = hash & (s->cap - 1); s->slots[i]; i = (i + 1) & (s->cap - 1))
        if (slot_may_be(s->slots[i], hash)) return slot_item(s->slots[i]);
    return NULL;
}

static void set_insert(struct hash_set *s, uint64_t hash, const void *item)
{
    size_t i = hash & (s->cap - 1);
    while (s->slots[i] > REMOVED) i = (i + 1) & (s->cap - 1);
    if (!s->slots[i]) s->used++;
    s->slots[i] = slot_of(hash, item);
    s->count++;
}

/* Prefetches three cache lines, because an item's key is not necessarily at its start. */
static void fetch_item(const char *item)
{
    enum { LINE = 64 };
    if (!item) return;
    __builtin_prefetch(item);
    __builtin_prefetch(item + LINE);
    __builtin_prefetch(item + 2 * LINE);
}

static void set_grow(struct hash_set *s)
{
    work_add(s->cap * WORK_STEP);
    struct hash_set old = *s;
    size_t cap = 8;
    while (cap * 5 < old.count * 8 + 8) cap *= 2;
    if (s->roomy) cap *= 2;
    s->slots = mem_zalloc(cap * sizeof *s->slots);
    s->cap = cap;
    s->count = s->used = 0;
    for (size_t i = 0; i < old.cap; i++) {
        if (i + AHEAD < old.cap) fetch_item(slot_item(old.slots[i + AHEAD]));
        void *item = slot_item(old.slots[i]);
        if (old.slots[i] > REMOVED) set_insert(s, s->hash(item), item);
    }
    mem_free(old.slots);
}

void hash_set_add(struct hash_set *s, uint64_t hash, void *item)
{
    if ((s->used + 1) * 4 > s->cap * 3) set_grow(s);
    set_insert(s, hash, item);
}

void hash_set_remove(struct hash_set *s, uint64_t hash, const void *item)
{
    uint64_t slot = slot_of(hash, item);
    size_t i = hash & (s->cap - 1);
    while (s->slots[i] != slot) {
        assert(s->slots[i]);
        i = (i + 1) & (s->cap - 1);
    }
    s->slots[i] = REMOVED;
    s->count--;
    /* No search needs to probe past a removed slot that is followed by a free one, so such slots are freed. This keeps
     * a table with many additions and removals from filling up quickly. */
    if (s->slots[(i + 1) & (s->cap - 1)]) return;
    for (; s->slots[i] == REMOVED; i = (i - 1) & (s->cap - 1), s->used--) s->slots[i] = 0;
}

void *hash_set_at(const struct hash_set *s, size_t i)
{
    return s->slots[i] > REMOVED ? slot_item(s->slots[i]) : NULL;
}

void *hash_set_next(const struct hash_set *s, size_t *i)
{
    work_add(WORK_LOOKUP);
    while (*i < s->cap) {
        uint64_t slot = s->slots[(*i)++];
        if (slot > REMOVED) return slot_item(slot);
    }
    return NULL;
}

void hash_set_free(struct hash_set *s)
{
    mem_free(s->slots);
    *s = (struct hash_set){.roomy = s->roomy, .hash = s->hash};
}
