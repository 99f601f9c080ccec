/* 256-bit BLAKE2b digests, and a sum of digests that does not depend on order.
 *
 * The state digest of a cluster is the lane-wise sum of its objects' digests: replacing one object
 * costs one subtraction and one addition. Comparing it between masters finds states that diverged
 * by a defect. It does not protect against tampering; the hash chain of the log (store) does. */
#ifndef LOGSHIP_BASE_DIGEST_H
#define LOGSHIP_BASE_DIGEST_H

#include <stdbool.h>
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
/* Many digests at once take a fraction of the time where the processor has wide vectors. */
struct digest_job {
    const struct digest_part *parts;
    size_t count;
    struct digest *out;
};
void digest_many(const struct digest_job *jobs, size_t n);
/* For tests and benchmarks: as on a processor with narrower vectors. */
void digest_many_in_lanes(const struct digest_job *jobs, size_t n, unsigned most_lanes);
void digest_add(struct digest *sum, const struct digest *d);
void digest_sub(struct digest *sum, const struct digest *d);
bool digest_equal(const struct digest *a, const struct digest *b);
#define DIGEST_HEX 65
void digest_hex(const struct digest *d, char out[DIGEST_HEX]);

uint32_t crc32c(uint32_t seed, const void *bytes, size_t n); /* Castagnoli; start with seed 0 */

#endif
