/* Tells work that rewrites history whether it fits on the disk before it writes anything. A master rejects writes while
 * its disk is `low` (store.h), so such work must leave that reserve alone. Any thread may call these functions. */
#pragma once

#include "base/must_check.h"
#include "store/store.h"

/* Returns how many bytes a rewrite may take on a disk with these sizes. That is the free space above the reserve, less
 * a margin for the writes of clients in the meantime. It is UINT64_MAX if `disk_bytes` is 0, which means unknown. */
uint64_t store_room(uint64_t free_bytes, uint64_t disk_bytes);
/* Returns E_FULL unless the store has room for `bytes`. `purpose` continues "not enough disk space to". */
MUST_CHECK int store_check_room(struct store *s, uint64_t bytes, const char *purpose,
                                struct error *err);
/* While the reserve is lent, half of it counts as room, and using that does not make the disk `low`. This is for a
 * drop, which gives the space back. If it had to wait instead, the log would grow until writes are rejected. */
void store_lend_reserve(struct store *s, bool is_lent);
/* Works like store_check_drop_space for a caller that has yet to write `written_bytes`. */
MUST_CHECK int store_check_drop_room(struct store *s, uint64_t index, uint64_t written_bytes,
                                     uint64_t freed_bytes, struct error *err);

/* The history index can be rebuilt, so it takes only space that nothing else needs. It may grow while three times the
 * reserve is free, which is far more than any of its files. */
bool store_index_may_grow(struct store *s);
/* Returns the size from which the index has to be deleted, or 0 if it may stay. Any index has to go shortly before the
 * disk is low, because a master then rejects writes and may delete keyframes and history. Otherwise, this is
 * what store_check_room has last lacked since the previous call. */
uint64_t store_take_shortage(struct store *s);
/* Makes the index leave this much more free until the store is closed. An index that had to go has shown that its
 * space is needed, and would otherwise be rebuilt and deleted over and over. */
void store_widen_index_margin(struct store *s, uint64_t bytes);

/* A rewrite copies one file at a time, without compression. These functions return the sizes of such copies. */
struct segment_extent {
    uint64_t first, bytes; /* Both are 0 if the log starts after the entry. */
};
struct segment_extent store_segment_of(struct store *s, uint64_t index);
uint64_t keyframe_largest_bytes(struct store *s);

/* Converts a size for a message, rounding up. */
static inline unsigned long long room_mib(uint64_t bytes)
{
    return (bytes + (1 << 20) - 1) >> 20;
}
