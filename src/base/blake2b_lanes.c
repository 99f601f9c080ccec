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

#else

const struct blake2b_vectors *blake2b_vectors_find(unsigned lanes)
{
    (void)lanes;
    return NULL;
}

#endif
