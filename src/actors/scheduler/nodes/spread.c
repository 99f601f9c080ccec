#include "actors/scheduler/nodes/spread.h"

#include "base/mem.h"

#include <assert.h>

static size_t spread_home(const struct spread_shard *s, uint64_t owner, uint32_t where)
{
    uint64_t h = (owner ^ ((uint64_t)where * 0x9e3779b97f4a7c15ULL)) * 0xff51afd7ed558ccdULL;
    return (size_t)(h >> 20) & (s->cap - 1);
}

static struct spread_slot *spread_find(const struct spread_shard *s, uint64_t owner, uint32_t where)
{
    size_t i = spread_home(s, owner, where);
    while (s->slots[i].owner && (s->slots[i].owner != owner || s->slots[i].where != where))
        i = (i + 1) & (s->cap - 1);
    return &s->slots[i];
}

static struct spread_shard *shard_of(const struct spread *s, uint64_t owner)
{
    return &s->shards[(owner * 0x9e3779b97f4a7c15ULL >> 32) % SPREAD_SHARDS];
}

uint32_t spread_count(const struct spread *s, uint64_t owner, uint32_t where)
{
    const struct spread_shard *shard = s->shards && owner ? shard_of(s, owner) : NULL;
    return shard && shard->live ? spread_find(shard, owner, where)->count : 0;
}

enum { SHARD_SLOTS_MIN = 8 };

/* Slots whose count has dropped to zero stay in use until the shard is rebuilt here. */
static void shard_rebuild(struct spread_shard *s)
{
    struct spread_shard old = *s;
    uint32_t cap = SHARD_SLOTS_MIN;
    while (cap < (old.live + 1) * 2) cap *= 2;
    *s = (struct spread_shard){mem_zalloc(cap * sizeof *s->slots), cap, old.live, old.live};
    for (size_t i = 0; i < old.cap; i++)
        if (old.slots[i].count)
            *spread_find(s, old.slots[i].owner, old.slots[i].where) = old.slots[i];
    mem_free(old.slots);
}

uint32_t spread_alter(struct spread *s, uint64_t owner, uint32_t where, int64_t by)
{
    if (!s->shards) s->shards = mem_zalloc(SPREAD_SHARDS * sizeof *s->shards);
    struct spread_shard *shard = shard_of(s, owner);
    bool is_sparse = shard->live + 1 < shard->cap / 16;
    if (is_sparse || (shard->used + 1) * 3 > shard->cap * 2) shard_rebuild(shard);
    struct spread_slot *slot = spread_find(shard, owner, where);
    if (!slot->owner) {
        slot->owner = owner;
        slot->where = where;
        shard->used++;
    }
    assert(by > 0 || slot->count >= (uint64_t)-by);
    shard->live -= slot->count > 0;
    slot->count = (uint32_t)(slot->count + by);
    shard->live += slot->count > 0;
    return slot->count;
}

uint32_t spread_add(struct spread *s, uint64_t owner, uint32_t index, uint32_t zone, int by)
{
    if (!owner) return 0;
    spread_alter(s, owner, SPREAD_ZONE + zone, by);
    spread_alter(s, owner, SPREAD_ALL, by);
    return spread_alter(s, owner, index, by);
}

void spread_free(struct spread *s)
{
    for (size_t i = 0; s->shards && i < SPREAD_SHARDS; i++) mem_free(s->shards[i].slots);
    mem_free(s->shards);
    *s = (struct spread){0};
}
