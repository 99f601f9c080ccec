/* A small file in LMDB's format whose every field is at a known place, so that a test can change exactly one. */
#pragma once

#include "store/small_log.h"

#include "store/log/lmdb_format.h"

/* ROOT refers to LEFT, which has the keys 0 and 1, and to RIGHT, which has the keys 2 and 3. The value of key 3 fills
 * two pages from LONG_VALUE on. FREED holds two lists of free pages, of which the second is stored in LONG_LIST. */
enum {
    ROOT = 2,
    LEFT,
    RIGHT,
    FREED,
    LONG_LIST,
    FREE_A,
    FREE_B,
    FREE_C,
    LONG_VALUE,
    IMAGE_PAGES = 12
};
enum { IMAGE_PAGE = 512, LONG_BYTES = 2 * IMAGE_PAGE - PAGE_HEAD };
/* The offsets within a page. The two nodes are at its end. */
enum { AT_FLAGS = 10, AT_LOWER = 12, AT_UPPER = 14, AT_NODES = 16 };
enum { BRANCH_0 = 504, BRANCH_1 = 488, LEAF_0 = 472, LEAF_1 = 448 };
enum { AT_NODE_FLAGS = 4, AT_KEY_SIZE = 6, AT_KEY = 8, AT_DATA = 16 };
#define AT_META(field) (PAGE_HEAD + offsetof(struct meta, field))

static unsigned char image[IMAGE_PAGES][IMAGE_PAGE];

struct image_change {
    unsigned page, at, bytes;
    uint64_t value;
    const char *words; /* The error that the change causes, or NULL if the file stays valid. */
};

static inline void image_set(unsigned page, unsigned at, unsigned bytes, uint64_t value)
{
    memcpy(&image[page][at], &value, bytes);
}

static inline void image_page(unsigned page, unsigned flags, unsigned first, unsigned second)
{
    const uint16_t fields[] = {flags, AT_NODES + 4, second, first, second};
    memcpy(&image[page][AT_FLAGS], fields, sizeof fields);
}

static inline void image_put_node(unsigned page, unsigned at, uint64_t size, uint64_t key)
{
    image_set(page, at, 4, size);
    image_set(page, at + AT_KEY_SIZE, 2, 8);
    image_set(page, at + AT_KEY, 8, key);
}

static inline void image_overflow(unsigned leaf, unsigned page, unsigned count, unsigned bytes)
{
    image_set(leaf, LEAF_1, 4, bytes);
    image_set(leaf, LEAF_1 + AT_NODE_FLAGS, 2, NODE_BIG);
    image_set(leaf, LEAF_1 + AT_DATA, 8, page);
    image_set(page, AT_FLAGS, 2, PAGE_OVERFLOW);
    image_set(page, AT_LOWER, 4, count);
}

static inline void image_make(struct image_change change)
{
    struct meta meta = {
        .magic = META_MAGIC, .version = META_VERSION, .free.pad = IMAGE_PAGE, .txn = 2};
    memset(image, 0, sizeof image);
    for (unsigned page = 0; page < IMAGE_PAGES; page++) image_set(page, 0, 8, page);
    image[0][AT_FLAGS] = image[1][AT_FLAGS] = PAGE_META;
    memcpy(&image[0][PAGE_HEAD], &meta, sizeof meta);
    meta.main = (struct tree){.flags = TREE_INTEGER_KEYS,
                              .depth = 2,
                              .branches = 1,
                              .leaves = 2,
                              .overflows = 2,
                              .entries = 4,
                              .root = ROOT};
    meta.free = (struct tree){.pad = IMAGE_PAGE,
                              .flags = TREE_INTEGER_KEYS,
                              .depth = 1,
                              .leaves = 1,
                              .overflows = 1,
                              .entries = 2,
                              .root = FREED};
    meta.last_page = IMAGE_PAGES - 1;
    meta.txn = 3;
    memcpy(&image[1][PAGE_HEAD], &meta, sizeof meta);
    image_page(ROOT, PAGE_BRANCH, BRANCH_0, BRANCH_1);
    image_set(ROOT, BRANCH_0, 4, LEFT);
    image_put_node(ROOT, BRANCH_1, RIGHT, 2);
    for (unsigned page = LEFT; page <= FREED; page++) {
        image_page(page, PAGE_LEAF, LEAF_0, LEAF_1);
        image_put_node(page, LEAF_0, 24, page == RIGHT ? 2 : 0);
        image_put_node(page, LEAF_1, 7, page == RIGHT ? 3 : 1);
    }
    image_overflow(RIGHT, LONG_VALUE, 2, LONG_BYTES);
    image_overflow(FREED, LONG_LIST, 1, 16);
    memcpy(&image[FREED][LEAF_0 + AT_DATA], ((uint64_t[]){2, FREE_B, FREE_A}), 24);
    memcpy(&image[LONG_LIST][PAGE_HEAD], ((uint64_t[]){1, FREE_C}), 16);
    image_set(change.page, change.at, change.bytes, change.value);
}

static inline void image_expect(struct scratch *t, const struct image_change *change, int rc)
{
    if (change->words ? rc == E_CORRUPT && strstr(t->err.text, change->words) : !rc) return;
    fail_msg("page %u, offset %u, value %" PRIu64 ": %s", change->page, change->at, change->value,
             rc ? t->err.text : "accepted");
}
