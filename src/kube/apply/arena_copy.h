/* Copies strings, documents and arrays into an arena, for data structures that outlive their sources. */
#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "proto/codec/mp.h"

static inline struct str arena_copy_str(struct arena *a, struct str text)
{
    return (struct str){arena_text(a, text), text.n};
}

/* Returns a copy of the msgpack document in the buffer. */
static inline struct mp arena_copy_document(struct arena *a, const struct buf *b)
{
    return mp_whole(arena_text(a, buf_str(b)), b->len);
}

/* Returns `items` if it has capacity for one more element, or else a copy with twice the capacity. The old array stays
 * in the arena. */
static inline void *arena_grow_array(struct arena *a, void *items, size_t size, uint32_t count,
                                     uint32_t *cap)
{
    if (count < *cap) return items;
    *cap = *cap ? 2 * *cap : 4;
    void *grown = arena_alloc(a, *cap * size);
    if (count) memcpy(grown, items, count * size);
    return grown;
}
