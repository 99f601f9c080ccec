#include "base/blake2b_rounds.h"

#include "base/blake2b_lanes.h"
#include "base/work.h"

#include <endian.h>
#include <string.h>

void blake2b_words_hash(uint64_t state[8], const unsigned char *block, uint64_t count, bool last)
{
    uint64_t m[16], v[16];
    memcpy(m, block, sizeof m);
    for (int i = 0; i < 16; i++) m[i] = le64toh(m[i]);
    memcpy(v, state, 64);
    memcpy(v + 8, blake2b_initial, 64);
    v[12] ^= count;
    if (last) v[14] = ~v[14];
    BLAKE2B_ROUNDS(BLAKE2B_TURN);
    for (int i = 0; i < 8; i++) state[i] ^= v[i] ^ v[i + 8];
}

static void compress(uint64_t *state, const unsigned char *block, uint64_t count, bool last)
{
    if (!blake2b_columns_hash(state, block, count, last))
        blake2b_words_hash(state, block, count, last);
}

void blake2b_init(struct blake2b *b)
{
    memcpy(b->state, blake2b_initial, sizeof b->state);
    b->state[0] ^= BLAKE2B_PARAMETERS;
    b->hashed = 0;
    b->used = 0;
}

/* A full block stays buffered until more bytes arrive, because the last block of a message is hashed differently. */
void blake2b_add(struct blake2b *b, const void *bytes, size_t n)
{
    work_add(n);
    const unsigned char *p = bytes;
    while (n) {
        if (b->used == BLAKE2B_BLOCK) {
            compress(b->state, b->block, b->hashed += BLAKE2B_BLOCK, false);
            b->used = 0;
        }
        for (; !b->used && n > BLAKE2B_BLOCK; p += BLAKE2B_BLOCK, n -= BLAKE2B_BLOCK)
            compress(b->state, p, b->hashed += BLAKE2B_BLOCK, false);
        size_t space = BLAKE2B_BLOCK - b->used, take = n < space ? n : space;
        memcpy(b->block + b->used, p, take);
        b->used += take;
        p += take;
        n -= take;
    }
}

void blake2b_end(struct blake2b *b, unsigned char out[BLAKE2B_BYTES])
{
    memset(b->block + b->used, 0, BLAKE2B_BLOCK - b->used);
    compress(b->state, b->block, b->hashed + b->used, true);
    for (int i = 0; i < BLAKE2B_BYTES / 8; i++) {
        uint64_t word = htole64(b->state[i]);
        memcpy(out + 8 * i, &word, 8);
    }
}
