#include "actors/scheduler/nodes/spread.h"

#include "base/mem.h"

#include <assert.h>

static size_t spread_home(const struct spread *s, uint64_t owner, uint32_t where)
{
    uint64_t h = (owner ^ ((uint64_t)where * 0x9e3779b97f4a7c15ULL)) * 0xff51afd7ed558ccdULL;
    return (size_t)(h >> 20) & (s->cap - 1);
}

static struct spread_slot *spread_find(const struct spread *s, uint64_t owner, uint32_t where)
{
    size_t i = spread_home(s, owner, where);
    while (s->slots[i].owner && (s->slots[i].owner != owner || s->slots[i].where != where))
        i = (i + 1) & (s->cap - 1);
    return &s->slots[i];
}

uint32_t spread_count(const struct spread *s, uint64_t owner, uint32_t where)
{
    return s->cap && owner ? spread_find(s, owner, where)->count : 0;
}

/* Slots whose count has dropped to zero stay in use until the table is rebuilt here. */
static void spread_grow(struct spread *s)
{
    struct spread old = *s;
    size_t live = 0;
    for (size_t i = 0; i < old.cap; i++) live += old.slots[i].count > 0;
    size_t cap = 64;
    while (cap < (live + 1) * 3) cap *= 2;
    *s = (struct spread){mem_zalloc(cap * sizeof *s->slots), cap, live};
    for (size_t i = 0; i < old.cap; i++)
        if (old.slots[i].count)
            *spread_find(s, old.slots[i].owner, old.slots[i].where) = old.slots[i];
    mem_free(old.slots);
}

uint32_t spread_alter(struct spread *s, uint64_t owner, uint32_t where, int64_t by)
{
    if ((s->used + 1) * 3 > s->cap * 2) spread_grow(s);
    struct spread_slot *slot = spread_find(s, owner, where);
    if (!slot->owner) {
        slot->owner = owner;
        slot->where = where;
        s->used++;
    }
    assert(by > 0 || slot->count >= (uint64_t)-by);
    return slot->count = (uint32_t)(slot->count + by);
}

uint32_t spread_add(struct spread *s, uint64_t owner, uint32_t index, uint32_t zone, int sign)
{
    if (!owner) return 0;
    spread_alter(s, owner, SPREAD_ZONE + zone, sign);
    spread_alter(s, owner, SPREAD_ALL, sign);
    return spread_alter(s, owner, index, sign);
}

void spread_free(struct spread *s)
{
    mem_free(s->slots);
    *s = (struct spread){0};
}
