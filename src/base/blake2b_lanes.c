#include "base/blake2b_lanes.h"

#include "base/blake2b_rounds.h"

#include <string.h>

#ifdef __x86_64__

/* UNROLL unrolls a loop so that the vectors stay in registers. With Clang, UNCHECKED turns off the undefined behavior
 * sanitizer, whose checks of each vector element would take minutes to compile. */
#ifdef __clang__
#define UNROLL    _Pragma("unroll 8")
#define UNCHECKED __attribute__((no_sanitize("undefined")))
#else
#define UNROLL _Pragma("GCC unroll 8")
#define UNCHECKED
#endif
#define INLINED         inline UNCHECKED __attribute__((always_inline))
#define TARGET(vectors) UNCHECKED __attribute__((target(vectors)))

/* Expands to the body of a blake2b_vectors.hash function. Each call of `transpose` reads as many words from each lane
 * as there are lanes. */
#define HASH_LANES(vector, transpose, turn)                                                        \
    enum { WIDTH = sizeof(vector) / sizeof(uint64_t) };                                            \
    vector m[16], v[16], hash[8], count, end;                                                      \
    UNROLL for (int i = 0; i < 8; i++) memcpy(&hash[i], l->hash[i], sizeof(vector));               \
    memcpy(&count, l->hashed, sizeof count);                                                       \
    memcpy(&end, l->last, sizeof end);                                                             \
    for (size_t at = 0; at < blocks * BLAKE2B_BLOCK; at += BLAKE2B_BLOCK) {                        \
        UNROLL for (size_t i = 0; i < 16; i += WIDTH) transpose(l->block, at + 8 * i, m + i);      \
        UNROLL for (int i = 0; i < 8; i++) v[i] = hash[i];                                         \
        UNROLL for (int i = 0; i < 8; i++) v[i + 8] = (vector){0} + blake2b_initial[i];            \
        v[12] ^= count + at;                                                                       \
        v[14] ^= end;                                                                              \
        BLAKE2B_ROUNDS(turn);                                                                      \
        UNROLL for (int i = 0; i < 8; i++) hash[i] ^= v[i] ^ v[i + 8];                             \
    }                                                                                              \
    UNROLL for (int i = 0; i < 8; i++) memcpy(l->hash[i], &hash[i], sizeof(vector))

/* --- AVX-512 --- */

typedef uint64_t eight __attribute__((vector_size(64)));

/* Reads eight words from the block of each lane and transposes them, so that out[i] holds word i of all lanes. */
static INLINED void transpose_eight(const unsigned char *const block[8], size_t from, eight out[8])
{
    eight r[8], t[8];
    UNROLL for (int i = 0; i < 8; i++) memcpy(&r[i], block[i] + from, sizeof r[i]);
    UNROLL for (int i = 0; i < 8; i += 2)
    {
        t[i] = __builtin_shufflevector(r[i], r[i + 1], 0, 8, 2, 10, 4, 12, 6, 14);
        t[i + 1] = __builtin_shufflevector(r[i], r[i + 1], 1, 9, 3, 11, 5, 13, 7, 15);
    }
    UNROLL for (int i = 0; i < 8; i += 4) UNROLL for (int k = 0; k < 2; k++)
    {
        r[i + k] = __builtin_shufflevector(t[i + k], t[i + k + 2], 0, 1, 8, 9, 4, 5, 12, 13);
        r[i + k + 2] = __builtin_shufflevector(t[i + k], t[i + k + 2], 2, 3, 10, 11, 6, 7, 14, 15);
    }
    UNROLL for (int k = 0; k < 4; k++)
    {
        out[k] = __builtin_shufflevector(r[k], r[k + 4], 0, 1, 2, 3, 8, 9, 10, 11);
        out[k + 4] = __builtin_shufflevector(r[k], r[k + 4], 4, 5, 6, 7, 12, 13, 14, 15);
    }
}

static TARGET("avx512f") void hash_eight(struct blake2b_lanes *l, size_t blocks)
{
    HASH_LANES(eight, transpose_eight, BLAKE2B_TURN);
}

/* --- AVX2 --- */

typedef uint64_t four __attribute__((vector_size(32)));
typedef uint8_t four_bytes __attribute__((vector_size(32)));

static INLINED void transpose_four(const unsigned char *const block[4], size_t from, four out[4])
{
    four r[4], t[4];
    UNROLL for (int i = 0; i < 4; i++) memcpy(&r[i], block[i] + from, sizeof r[i]);
    UNROLL for (int i = 0; i < 4; i += 2)
    {
        t[i] = __builtin_shufflevector(r[i], r[i + 1], 0, 4, 2, 6);
        t[i + 1] = __builtin_shufflevector(r[i], r[i + 1], 1, 5, 3, 7);
    }
    UNROLL for (int k = 0; k < 2; k++)
    {
        out[k] = __builtin_shufflevector(t[k], t[k + 2], 0, 1, 4, 5);
        out[k + 2] = __builtin_shufflevector(t[k], t[k + 2], 2, 3, 6, 7);
    }
}

/* AVX2 has no rotate instruction. A rotation by whole bytes can be done as a shuffle, which takes one instruction
 * instead of three. */
#define WORD_TURNED(w, n)                                                                          \
    w + (n) % 8, w + (n + 1) % 8, w + (n + 2) % 8, w + (n + 3) % 8, w + (n + 4) % 8,               \
        w + (n + 5) % 8, w + (n + 6) % 8, w + (n + 7) % 8
#define BYTES_TURNED(x, n)                                                                         \
    (four) __builtin_shufflevector((four_bytes)(x), (four_bytes)(x), WORD_TURNED(0, n),            \
                                   WORD_TURNED(8, n), WORD_TURNED(16, n), WORD_TURNED(24, n))
#define TURN_FOUR(x, bits) ((bits) % 8 ? BLAKE2B_TURN(x, bits) : BYTES_TURNED(x, (bits) / 8))

static TARGET("avx2") void hash_four(struct blake2b_lanes *l, size_t blocks)
{
    HASH_LANES(four, transpose_four, TURN_FOUR);
}

const struct blake2b_vectors *blake2b_vectors_find(unsigned lanes)
{
    static const struct blake2b_vectors avx512 = {8, 2, hash_eight}, avx2 = {4, 3, hash_four};
    if (lanes >= avx512.lanes && __builtin_cpu_supports("avx512f")) return &avx512;
    return lanes >= avx2.lanes && __builtin_cpu_supports("avx2") ? &avx2 : NULL;
}

/* --- A single message --- */

#define COLUMN_WORD(i) ((four){0} + m[i])
#define COLUMN_WORDS(i, j, k, l)                                                                   \
    __builtin_shufflevector(__builtin_shufflevector(COLUMN_WORD(i), COLUMN_WORD(j), 0, 5, 2, 7),   \
                            __builtin_shufflevector(COLUMN_WORD(k), COLUMN_WORD(l), 0, 5, 2, 7),   \
                            0, 1, 6, 7)

/* Each step waits for `b`. The empty statement keeps the compiler from adding `b` before the message. */
#define COLUMNS_STEP(turn, words, d_bits, b_bits)                                                  \
    do {                                                                                           \
        a += (words);                                                                              \
        __asm__("" : "+v"(a));                                                                     \
        a += b;                                                                                    \
        d = turn(d ^ a, d_bits);                                                                   \
        c += d;                                                                                    \
        b = turn(b ^ c, b_bits);                                                                   \
    } while (0)

#define COLUMNS_SHIFT(x, n)                                                                        \
    x = __builtin_shufflevector(x, x, n, (n + 1) % 4, (n + 2) % 4, (n + 3) % 4)

/* Three rows are shifted so that the diagonals become columns. Row `b` stays, because it is ready last. */
#define COLUMNS_ROUND(turn, s0, s1, s2, s3, s4, s5, s6, s7, s8, s9, s10, s11, s12, s13, s14, s15)  \
    do {                                                                                           \
        COLUMNS_STEP(turn, COLUMN_WORDS(s0, s2, s4, s6), 32, 24);                                  \
        COLUMNS_STEP(turn, COLUMN_WORDS(s1, s3, s5, s7), 16, 63);                                  \
        COLUMNS_SHIFT(a, 3), COLUMNS_SHIFT(d, 2), COLUMNS_SHIFT(c, 1);                             \
        COLUMNS_STEP(turn, COLUMN_WORDS(s14, s8, s10, s12), 32, 24);                               \
        COLUMNS_STEP(turn, COLUMN_WORDS(s15, s9, s11, s13), 16, 63);                               \
        COLUMNS_SHIFT(a, 1), COLUMNS_SHIFT(d, 2), COLUMNS_SHIFT(c, 3);                             \
    } while (0)

typedef uint64_t unaligned_word __attribute__((aligned(1), may_alias));
typedef four unaligned_four __attribute__((aligned(1), may_alias));

static TARGET("avx512vl") void hash_columns(uint64_t *state, const unsigned char *block,
                                            uint64_t count, bool last)
{
    const unaligned_word *m = (const unaligned_word *)block;
    const unaligned_four *initial = (const unaligned_four *)blake2b_initial;
    unaligned_four *hash = (unaligned_four *)state;
    four a = hash[0], b = hash[1], c = initial[0];
    four d = initial[1] ^ (four) { count, 0, last ? UINT64_MAX : 0, 0 };
    BLAKE2B_SCHEDULE(COLUMNS_ROUND, BLAKE2B_TURN);
    hash[0] ^= a ^ c;
    hash[1] ^= b ^ d;
}

bool blake2b_columns_hash(uint64_t state[8], const unsigned char *block, uint64_t count, bool last)
{
    if (!__builtin_cpu_supports("avx512vl")) return false;
    hash_columns(state, block, count, last);
    return true;
}

#else

bool blake2b_columns_hash(uint64_t state[8], const unsigned char *block, uint64_t count, bool last)
{
    (void)state, (void)block, (void)count, (void)last;
    return false;
}

const struct blake2b_vectors *blake2b_vectors_find(unsigned lanes)
{
    (void)lanes;
    return NULL;
}

#endif
