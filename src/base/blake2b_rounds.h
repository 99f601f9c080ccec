/* The rounds of BLAKE2b (RFC 7693), as macros. They hash one block when applied to 64-bit words, and several blocks in
 * parallel when applied to vectors. */
#pragma once

#include "base/blake2b.h"

static const uint64_t blake2b_initial[8] = {
    0x6a09e667f3bcc908, 0xbb67ae8584caa73b, 0x3c6ef372fe94f82b, 0xa54ff53a5f1d36f1,
    0x510e527fade682d1, 0x9b05688c2b3e6c1f, 0x1f83d9abfb41bd6b, 0x5be0cd19137e2179,
};
/* The BLAKE2b parameter block for an unkeyed, sequential hash. It is XORed into the first word of the state. */
enum { BLAKE2B_PARAMETERS = 0x01010000 | BLAKE2B_BYTES };

#define BLAKE2B_TURN(x, bits) ((x) >> (bits) | (x) << (64 - (bits)))

#define BLAKE2B_MIX(turn, a, b, c, d, x, y)                                                        \
    do {                                                                                           \
        v[a] = v[a] + m[x] + v[b];                                                                 \
        v[d] = turn(v[d] ^ v[a], 32);                                                              \
        v[c] += v[d];                                                                              \
        v[b] = turn(v[b] ^ v[c], 24);                                                              \
        v[a] = v[a] + m[y] + v[b];                                                                 \
        v[d] = turn(v[d] ^ v[a], 16);                                                              \
        v[c] += v[d];                                                                              \
        v[b] = turn(v[b] ^ v[c], 63);                                                              \
    } while (0)

/* One round mixes the four columns of the working state, and then its four diagonals. */
#define BLAKE2B_ROUND(turn, s0, s1, s2, s3, s4, s5, s6, s7, s8, s9, s10, s11, s12, s13, s14, s15)  \
    do {                                                                                           \
        BLAKE2B_MIX(turn, 0, 4, 8, 12, s0, s1);                                                    \
        BLAKE2B_MIX(turn, 1, 5, 9, 13, s2, s3);                                                    \
        BLAKE2B_MIX(turn, 2, 6, 10, 14, s4, s5);                                                   \
        BLAKE2B_MIX(turn, 3, 7, 11, 15, s6, s7);                                                   \
        BLAKE2B_MIX(turn, 0, 5, 10, 15, s8, s9);                                                   \
        BLAKE2B_MIX(turn, 1, 6, 11, 12, s10, s11);                                                 \
        BLAKE2B_MIX(turn, 2, 7, 8, 13, s12, s13);                                                  \
        BLAKE2B_MIX(turn, 3, 4, 9, 14, s14, s15);                                                  \
    } while (0)

/* Mixes the message block m[16] into the working state v[16]. `turn` must rotate to the right, as BLAKE2B_TURN does. */
#define BLAKE2B_ROUNDS(turn) BLAKE2B_SCHEDULE(BLAKE2B_ROUND, turn)

/* Expands `round` for each round, with the order in which it takes the words of the message block. */
#define BLAKE2B_SCHEDULE(round, turn)                                                              \
    do {                                                                                           \
        round(turn, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);                         \
        round(turn, 14, 10, 4, 8, 9, 15, 13, 6, 1, 12, 0, 2, 11, 7, 5, 3);                         \
        round(turn, 11, 8, 12, 0, 5, 2, 15, 13, 10, 14, 3, 6, 7, 1, 9, 4);                         \
        round(turn, 7, 9, 3, 1, 13, 12, 11, 14, 2, 6, 5, 10, 4, 0, 15, 8);                         \
        round(turn, 9, 0, 5, 7, 2, 4, 10, 15, 14, 1, 11, 12, 6, 8, 3, 13);                         \
        round(turn, 2, 12, 6, 10, 0, 11, 8, 3, 4, 13, 7, 5, 15, 14, 1, 9);                         \
        round(turn, 12, 5, 1, 15, 14, 13, 4, 10, 0, 7, 6, 3, 9, 2, 8, 11);                         \
        round(turn, 13, 11, 7, 14, 12, 1, 3, 9, 5, 0, 15, 4, 8, 6, 2, 10);                         \
        round(turn, 6, 15, 14, 9, 11, 3, 0, 8, 12, 2, 13, 7, 1, 4, 10, 5);                         \
        round(turn, 10, 2, 8, 4, 7, 6, 1, 5, 15, 11, 9, 14, 3, 12, 13, 0);                         \
        round(turn, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15);                         \
        round(turn, 14, 10, 4, 8, 9, 15, 13, 6, 1, 12, 0, 2, 11, 7, 5, 3);                         \
    } while (0)
