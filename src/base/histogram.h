/* A histogram that counts values, such as durations, in buckets for metrics. Adding a value takes no lock and allocates
 * nothing, so any thread may add on a hot path while another thread reads. An empty histogram has `scale` set and all
 * other fields zero. */
#pragma once

#include <stdatomic.h>
#include <stdint.h>
#include <time.h>

enum { HISTOGRAM_BOUNDS_MAX = 24 };

/* The unit and the buckets of a histogram. Values are integers that count fractions of the reported unit, for example
 * microseconds for a metric in seconds. */
struct histogram_scale {
    /* How many of the counted fractions make up one reported unit, such as 1000000 for microseconds. */
    uint64_t parts;
    /* The inclusive upper bound of each bucket. A zero ends the list. */
    uint64_t upper[HISTOGRAM_BOUNDS_MAX + 1];
};
/* Scales for values in microseconds. They use the bucket bounds of Kubernetes and etcd, because Prometheus rules refer
 * to those bounds. */
extern const struct histogram_scale histogram_requests, histogram_disk;
/* A scale for values in milliseconds, with buckets up to about 20 minutes. */
extern const struct histogram_scale histogram_waits;

struct histogram {
    const struct histogram_scale *scale;
    /* The number of values in each bucket. The last bucket has no upper bound. */
    atomic_uint_least64_t counts[HISTOGRAM_BOUNDS_MAX + 1];
    atomic_uint_least64_t sum;
};

static inline void histogram_add(struct histogram *h, uint64_t value)
{
    unsigned i = 0;
    while (h->scale->upper[i] && value > h->scale->upper[i]) i++;
    atomic_fetch_add_explicit(&h->counts[i], 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&h->sum, value, memory_order_relaxed);
}

static inline uint64_t histogram_count(const struct histogram *h)
{
    uint64_t count = 0;
    for (unsigned i = 0; i <= HISTOGRAM_BOUNDS_MAX; i++)
        count += atomic_load_explicit(&((struct histogram *)h)->counts[i], memory_order_relaxed);
    return count;
}
