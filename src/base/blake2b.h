/* Unkeyed BLAKE2b (RFC 7693) with 32-byte digests, which are identical to those of libsodium's crypto_generichash. On
 * common CPUs this portable code takes little more than half the time of the vector code that libsodium selects. That
 * matters because each event needs several digests. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum { BLAKE2B_BLOCK = 128, BLAKE2B_BYTES = 32 };

struct blake2b {
    uint64_t state[8];
    /* The number of bytes hashed so far, not counting those that are still in `block`. */
    uint64_t hashed;
    size_t used;
    unsigned char block[BLAKE2B_BLOCK];
};
void blake2b_init(struct blake2b *b);
void blake2b_add(struct blake2b *b, const void *bytes, size_t n);
void blake2b_end(struct blake2b *b, unsigned char out[BLAKE2B_BYTES]);
