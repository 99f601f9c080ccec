/* An allocator for the numbers 0 to size - 1, such as ports or addresses. It tracks which numbers are taken and finds
 * the next free one. The search is barely slower in a large pool, because above the bitmap of taken numbers there is a
 * hierarchy of bitmaps that mark which words of the level below are full.
 *
 * A number can be taken several times, and becomes free again after the same number of releases. The pool is not
 * thread-safe. */
#pragma once

#include "base/map.h"

/* Six levels are enough, because 64 to the power of 6 exceeds the range of a uint32_t. */
enum { NUMBER_POOL_LEVELS = 6 };
#define NUMBER_POOL_NONE UINT32_MAX

struct number_pool {
    uint32_t size;
    unsigned levels;
    /* The bitmaps. Level 0 has one bit per number, which is set if the number is taken. Each higher level has one bit
     * per word of the level below, which is set if that word is full. */
    uint64_t *full[NUMBER_POOL_LEVELS];
    struct map repeats; /* The extra counts of the numbers that are taken more than once. */
};

/* Initializes a pool in which all numbers are free. `size` must be greater than 0. */
void number_pool_init(struct number_pool *s, uint32_t size);
void number_pool_free(struct number_pool *s);
void number_pool_clear(struct number_pool *s); /* Releases all numbers. */
bool number_pool_is_taken(const struct number_pool *s, uint32_t n);
void number_pool_take(struct number_pool *s, uint32_t n);
/* Releases n once. It must be taken. */
void number_pool_release(struct number_pool *s, uint32_t n);
/* Returns the first free number at or after `from`, wrapping around to 0 if necessary. Returns NUMBER_POOL_NONE if all
 * numbers are taken. */
uint32_t number_pool_next_free(const struct number_pool *s, uint32_t from);
