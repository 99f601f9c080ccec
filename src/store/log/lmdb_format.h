/* The data format of LMDB 0.9 is as follows, with sizes in bytes:
 *   page  A 16-byte header: page number (8), unused (2), flags (2), and then either the lower and upper end of
 *         the free space (2 + 2) or the number of overflow pages (4). The 16-bit offsets of the nodes follow.
 *   node  An 8-byte header: data size (4), flags (2), key length (2). In a branch page, the first 6 bytes are a
 *         page number instead. The key and the data follow. */
#pragma once

#include <assert.h>
#include <stdint.h>
#include <string.h>

enum {
    PAGE_HEAD = 16,
    NODE_HEAD = 8,
    PAGE_BRANCH = 1,
    PAGE_LEAF = 2,
    PAGE_OVERFLOW = 4,
    PAGE_META = 8,
    PAGE_DIRTY = 16,
    NODE_BIG = 1,
    TREE_INTEGER_KEYS = 8,
    TREE_FLAGS = 0x3f,
    DEPTH_MAX = 32,
    META_BYTES = 152,
    META_VERSION = 1,
};
#define META_MAGIC 0xBEEFC0DEu

struct tree {
    uint32_t pad;
    uint16_t flags, depth;
    uint64_t branches, leaves, overflows, entries, root;
};

struct meta {
    uint32_t magic, version;
    uint64_t address, map_size;
    struct tree free, main;
    uint64_t last_page, txn;
};
static_assert(sizeof(struct meta) == META_BYTES - PAGE_HEAD, "as on disk");

static inline uint64_t page_field(const unsigned char *p, unsigned bytes)
{
    uint64_t value = 0;
    memcpy(&value, p, bytes);
    return value;
}

static inline bool page_size_is_valid(size_t size)
{
    return size >= 512 && size <= 65536 && !(size & (size - 1));
}
