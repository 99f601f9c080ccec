/* Counts values by their size: durations, for metrics. Adding takes no lock and no memory, so any thread may add on a
 * hot path while another reads. Zeroed but for `scale`, it is empty. */
#ifndef LOGSHIP_BASE_HISTOGRAM_H
#define LOGSHIP_BASE_HISTOGRAM_H

#include <stdatomic.h>
#include <stdint.h>
#include <time.h>

enum { HISTOGRAM_BOUNDS_MAX = 24 };

/* Values are whole numbers of parts: microseconds, say, of which a second has a million. */
struct histogram_scale {
    uint64_t parts; /* of the unit that is shown */
    /* Upper bounds, each the last value of its range. A zero ends them. */
    uint64_t upper[HISTOGRAM_BOUNDS_MAX + 1];
};
/* In microseconds. Their bounds are those of Kubernetes and etcd, which rules name. */
extern const struct histogram_scale histogram_requests, histogram_disk;
extern const struct histogram_scale histogram_waits; /* in milliseconds, up to 20 minutes */

struct histogram {
    const struct histogram_scale *scale;
    atomic_uint_least64_t counts[HISTOGRAM_BOUNDS_MAX + 1]; /* by range; the last has no end */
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

#endif
