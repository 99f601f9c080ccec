#include "base/arena.h"

#include "base/mem.h"

enum { ARENA_BLOCK = 4096 - 64 };

struct arena_block {
    struct arena_block *next;
    size_t used, size;
    alignas(max_align_t) char bytes[];
};

struct arena_cleanup {
    struct arena_cleanup *next;
    void *object;
    void (*release)(void *object);
};

struct arena {
    /* The list of blocks, newest first. New allocations come only from the first block. */
    struct arena_block *blocks;
    struct arena_cleanup *cleanups;
};

struct arena *arena_new(void)
{
    return mem_new(struct arena);
}

void arena_free(struct arena *a)
{
    if (!a) return;
    for (struct arena_cleanup *k = a->cleanups; k; k = k->next) k->release(k->object);
    while (a->blocks) {
        struct arena_block *b = a->blocks;
        a->blocks = b->next;
        mem_free(b);
    }
    mem_free(a);
}

static struct arena_block *arena_grow(struct arena *a, size_t size)
{
    size_t capacity = size > ARENA_BLOCK ? size : ARENA_BLOCK;
    struct arena_block *b = mem_zalloc(sizeof *b + capacity);
    b->size = capacity;
    b->next = a->blocks;
    a->blocks = b;
    return b;
}

void *arena_alloc(struct arena *a, size_t size)
{
    size_t align = alignof(max_align_t), rounded = (size + align - 1) & ~(align - 1);
    struct arena_block *b = a->blocks;
    if (!b || b->size - b->used < rounded) b = arena_grow(a, rounded);
    void *place = b->bytes + b->used;
    b->used += rounded;
    return place;
}

char *arena_text(struct arena *a, struct str text)
{
    char *copy = arena_alloc(a, text.n + 1);
    if (text.n) memcpy(copy, text.p, text.n);
    return copy;
}

void arena_on_free(struct arena *a, void *object, void (*release)(void *object))
{
    struct arena_cleanup *k = arena_new_of(a, struct arena_cleanup);
    *k = (struct arena_cleanup){a->cleanups, object, release};
    a->cleanups = k;
}
