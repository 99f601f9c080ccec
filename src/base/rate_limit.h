/* A token bucket, which enforces a steady rate but allows bursts.
 *
 * The bucket gains `per_s` tokens per second, up to `burst`. The caller passes in the time from a monotonic clock. A
 * bucket that is initialized with only `per_s` and `burst` is empty at time 0 and fills from then on. It is not
 * thread-safe. */
#pragma once

#include <stdint.h>

struct rate_limit {
    uint64_t per_s, burst;
    /* The tokens that were available at filled_ms, in thousandths of a token. */
    uint64_t thousandths;
    uint64_t filled_ms;
};

/* Returns a bucket that starts out full. */
struct rate_limit rate_limit_full(uint64_t per_s, uint64_t burst);
/* Refills the bucket and returns the number of whole tokens in it. */
uint64_t rate_limit_available(struct rate_limit *r, uint64_t now_ms);
/* Removes tokens for work whose cost is known only afterwards. Spending more than the bucket holds empties it. */
void rate_limit_spend(struct rate_limit *r, uint64_t tokens);
/* Takes one token. Returns false if none is available. */
bool rate_limit_take(struct rate_limit *r, uint64_t now_ms);
