/* BLAKE2b of several messages at once: each lane of the processor's vectors works on another one. */
#ifndef LOGSHIP_BASE_BLAKE2B_LANES_H
#define LOGSHIP_BASE_BLAKE2B_LANES_H

#include <stddef.h>
#include <stdint.h>

enum { BLAKE2B_LANES_MAX = 8 };

/* The last index is the lane. */
struct blake2b_lanes {
    uint64_t hash[8][BLAKE2B_LANES_MAX];
    const unsigned char *block[BLAKE2B_LANES_MAX];
    uint64_t hashed[BLAKE2B_LANES_MAX]; /* bytes, with this block */
    uint64_t last[BLAKE2B_LANES_MAX];   /* all bits are set if it ends its message */
};

struct blake2b_vectors {
    unsigned lanes;
    unsigned fewest; /* messages; fewer are hashed sooner one by one */
    void (*hash)(struct blake2b_lanes *l,
                 size_t blocks); /* so many consecutive ones in each lane */
};
/* The widest of this processor that have at most so many lanes, or NULL. */
const struct blake2b_vectors *blake2b_vectors_find(unsigned lanes);

#endif
