/* Counts how many pods of each owner run on each node, in each zone, and in total.
 *
 * It is a hash table from (owner, where) to a count. `where` is either the index of a node or one of the SPREAD_
 * constants. The table is divided into shards by owner. Pods of one owner usually arrive together, so their shard stays
 * in the CPU's cache, and growing it is quick. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Special values of `where`. SPREAD_ALL stands for all pods of an owner, and SPREAD_ZONE plus a zone's index for those
 * in one zone. Node indexes are always below SPREAD_MARKS. */
enum { SPREAD_MARKS = 0x70000000, SPREAD_ALL = SPREAD_MARKS, SPREAD_ZONE };

struct spread_slot {
    uint64_t owner; /* The owner, or 0 if the slot is free. */
    uint32_t where, count;
};
struct spread_shard {
    struct spread_slot *slots;
    uint32_t cap, used;
    uint32_t live; /* The number of slots whose count is not zero. */
};
enum { SPREAD_SHARDS = 2048 };
struct spread {
    struct spread_shard *shards; /* SPREAD_SHARDS shards, or NULL before the first count. */
};

uint32_t spread_count(const struct spread *s, uint64_t owner, uint32_t where);
static inline uint32_t spread_total(const struct spread *s, uint64_t owner)
{
    return spread_count(s, owner, SPREAD_ALL);
}
static inline uint32_t spread_in_zone(const struct spread *s, uint64_t owner, uint32_t zone)
{
    return spread_count(s, owner, SPREAD_ZONE + zone);
}
/* Adds `by` to the single count for (owner, where), and returns the new count. */
uint32_t spread_alter(struct spread *s, uint64_t owner, uint32_t where, int64_t by);
/* Adds `by` pods, which may be negative, to their owner's node, zone and total counts. Pods whose owner is 0 are not
 * counted. Returns the new count for the node. */
uint32_t spread_add(struct spread *s, uint64_t owner, uint32_t index, uint32_t zone, int by);
void spread_free(struct spread *s);
