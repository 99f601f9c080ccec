/* 256-bit BLAKE2b digests, and sums of digests that do not depend on the order of their terms.
 *
 * The state digest of a cluster is the sum of its objects' digests, computed separately for each 64-bit lane. Replacing
 * one object therefore costs one subtraction and one addition. Masters compare their state digests to detect states
 * that have diverged because of a bug. The sum does not protect against tampering; that is the job of the log's hash
 * chain in the store module. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct digest {
    uint64_t lane[4];
};

struct digest_part {
    const void *bytes;
    size_t n;
};

struct digest digest_of(const void *bytes, size_t n);
struct digest digest_of_parts(const struct digest_part *parts, size_t count);
/* One digest for digest_many to compute: the parts are hashed in order, and the result is stored in *out. On a CPU with
 * wide vectors, computing many digests together takes a fraction of the time. */
struct digest_job {
    const struct digest_part *parts;
    size_t count;
    struct digest *out;
};
void digest_many(const struct digest_job *jobs, size_t n);
/* Works like digest_many, but uses at most `most_lanes` vector lanes. Tests and benchmarks use it to imitate a CPU with
 * narrower vectors. */
void digest_many_in_lanes(const struct digest_job *jobs, size_t n, unsigned most_lanes);
void digest_add(struct digest *sum, const struct digest *d);
void digest_sub(struct digest *sum, const struct digest *d);
bool digest_equal(const struct digest *a, const struct digest *b);
#define DIGEST_HEX 65
void digest_hex(const struct digest *d, char out[DIGEST_HEX]);

/* Returns the CRC-32C (Castagnoli) of the bytes. Pass 0 as the seed to start, or an earlier result to continue. */
uint32_t crc32c(uint32_t seed, const void *bytes, size_t n);
