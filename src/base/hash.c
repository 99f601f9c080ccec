#include "base/hash.h"

#include "base/work.h"

#include <sodium.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

static uint64_t seed;

__attribute__((constructor(101))) static void draw_seed(void)
{
    randombytes_buf(&seed, sizeof seed);
}

uint64_t hash_bytes(const void *bytes, size_t n)
{
    work_add(WORK_LOOKUP + n / 8);
    return XXH3_64bits_withSeed(bytes, n, seed);
}
