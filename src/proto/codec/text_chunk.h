/* Examines text 16 bytes at a time, with the vector instructions that every x86-64 and arm64 CPU has. */
#pragma once

#include "base/str.h"

enum { CHUNK_BYTES = 16, SHORT_BYTES = 2 * CHUNK_BYTES };

typedef unsigned char text_chunk __attribute__((vector_size(CHUNK_BYTES)));

static inline text_chunk chunk_at(const void *p)
{
    text_chunk chunk;
    memcpy(&chunk, p, sizeof chunk);
    return chunk;
}

/* Returns 0xff for each byte of half 0 or 1 that belongs to a string of n bytes, where n is at most SHORT_BYTES. */
static inline text_chunk chunk_mask(size_t n, size_t half)
{
    static const unsigned char masks[2 * SHORT_BYTES] = {[0 ... SHORT_BYTES - 1] = 0xff};
    return chunk_at(masks + SHORT_BYTES - n + half * CHUNK_BYTES);
}

/* Returns half 0 or 1 of a short string, padded with zeros. SHORT_BYTES must be readable regardless of the length,
 * because a loop over the length would be mispredicted for nearly every string. */
static inline text_chunk chunk_of_short(struct str s, size_t half)
{
    return chunk_at(s.p + half * CHUNK_BYTES) & chunk_mask(s.n, half);
}

static inline bool chunk_has_high_bit(text_chunk chunk)
{
    uint64_t words[2];
    memcpy(words, &chunk, sizeof words);
    return (words[0] | words[1]) & 0x8080808080808080;
}
