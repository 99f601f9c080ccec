/* Summarizes measured durations as their median, 99th percentile and maximum. */
#pragma once

#include <stddef.h>
#include <uv.h>

struct bench_times {
    double p50_ms, p99_ms, max_ms;
};
/* Sorts `ms` in place and returns its summary, which is all zeros if `n` is 0. */
struct bench_times bench_times_of(double *ms, size_t n);

/* Returns whether a server has kept up with operations that were due at a fixed rate. `ms` has their latencies in that
 * order, and is reordered. */
bool bench_rate_is_sustained(double *ms, size_t n, double per_s);

/* Returns the number of samples that a percentile needs, so that ten of them lie in the tail that it describes. */
static inline size_t bench_samples_needed(unsigned percentile)
{
    return 10 * 100 / (100 - percentile);
}

/* Sorts numbers in ascending order. */
void bench_sort(double *values, size_t n);

static inline double bench_seconds_since(uint64_t start_ns)
{
    return (double)(uv_hrtime() - start_ns) / 1e9;
}
