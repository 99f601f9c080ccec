/* An arena is a pool of memory that is freed all at once. It suits structures that are built once and never change. One
 * thread builds them, and afterwards any thread may read them. */
#pragma once

#include "base/str.h"

struct arena;

struct arena *arena_new(void);
/* Frees the arena and everything that was allocated in it. The arena may be NULL. */
void arena_free(struct arena *a);
/* Returns zeroed memory that is aligned for any type. */
void *arena_alloc(struct arena *a, size_t size) __attribute__((alloc_size(2), returns_nonnull));
/* Returns a NUL-terminated copy of the text, allocated in the arena. */
char *arena_text(struct arena *a, struct str text);
/* Registers release(object) to be called by arena_free before the arena's memory is freed. Use it for objects that hold
 * memory outside the arena. */
void arena_on_free(struct arena *a, void *object, void (*release)(void *object));

#define arena_array(a, type, count) ((type *)arena_alloc((a), (count) * sizeof(type)))
#define arena_new_of(a, type)       arena_array(a, type, 1)
