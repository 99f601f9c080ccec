/* Computes BLAKE2b of several messages in parallel. Each lane of the CPU's SIMD vectors hashes a different message. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum { BLAKE2B_LANES_MAX = 8 };

/* The hash state and the input of all lanes. The last index of each array selects the lane. */
struct blake2b_lanes {
    uint64_t hash[8][BLAKE2B_LANES_MAX];
    const unsigned char *block[BLAKE2B_LANES_MAX];
    /* The number of message bytes hashed in each lane, including the block that `block` points to. */
    uint64_t hashed[BLAKE2B_LANES_MAX];
    /* All bits are set if the lane's block is the last one of its message. Otherwise the value is 0. */
    uint64_t last[BLAKE2B_LANES_MAX];
};

struct blake2b_vectors {
    unsigned lanes;
    /* The smallest number of messages for which this implementation is faster than hashing them one by one. */
    unsigned fewest;
    /* Hashes `blocks` consecutive blocks in each lane. */
    void (*hash)(struct blake2b_lanes *l, size_t blocks);
};
/* Returns the widest implementation that this CPU supports and that has at most `lanes` lanes, or NULL if there is
 * none. */
const struct blake2b_vectors *blake2b_vectors_find(unsigned lanes);

/* Hashes one block of a single message into `state`. `count` is the length of the message up to the block's end. */
void blake2b_words_hash(uint64_t state[8], const unsigned char *block, uint64_t count, bool last);
/* Does the same faster, with a column of the working state in each lane. Returns false if the CPU lacks AVX-512. */
bool blake2b_columns_hash(uint64_t state[8], const unsigned char *block, uint64_t count, bool last);
