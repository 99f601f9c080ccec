#include "bench/report/pod_timeline.h"

#include "bench/report/report_page.h"

#include <math.h>

#define LATENCY_LEAST_S 1e-5

static double timeline_slot_s(const struct pod_timeline *t)
{
    return ldexp(1e-3, (int)t->merges);
}

static void timeline_slot_add(struct timeline_slot *to, const struct timeline_slot *from)
{
    to->created += from->created;
    to->bound += from->bound;
    for (size_t k = 0; k < LATENCY_BUCKETS; k++) to->latencies[k] += from->latencies[k];
}

static struct timeline_slot *timeline_slot_at(struct pod_timeline *t, double at_s)
{
    at_s = fmax(at_s, 0);
    t->end_s = fmax(t->end_s, at_s);
    for (; at_s / timeline_slot_s(t) >= TIMELINE_SLOTS; t->merges++) {
        for (size_t i = 1; i < TIMELINE_SLOTS; i++) {
            timeline_slot_add(&t->slots[i / 2], &t->slots[i]);
            t->slots[i] = (struct timeline_slot){0};
        }
    }
    return &t->slots[(size_t)(at_s / timeline_slot_s(t))];
}

void pod_timeline_created(struct pod_timeline *t, double at_s)
{
    timeline_slot_at(t, at_s)->created++;
}

void pod_timeline_bound(struct pod_timeline *t, double at_s, double waited_s)
{
    struct timeline_slot *slot = timeline_slot_at(t, at_s);
    double bucket = log2(fmax(waited_s / LATENCY_LEAST_S, 1)) * LATENCY_PER_DOUBLING;
    slot->bound++;
    slot->latencies[(size_t)fmin(bucket, LATENCY_BUCKETS - 1)]++;
}

static double latency_of_bucket(size_t bucket)
{
    return LATENCY_LEAST_S * exp2(((double)bucket + 0.5) / LATENCY_PER_DOUBLING);
}

static double latency_percentile(const struct timeline_slot *slot, uint64_t percent)
{
    uint64_t rank = slot->bound * percent / 100, seen = 0;
    size_t k = 0;
    while (k < LATENCY_BUCKETS - 1 && (seen += slot->latencies[k]) <= rank) k++;
    return latency_of_bucket(k);
}

struct timeline_points {
    double xy[2 * (LATENCY_BUCKETS + 1)];
    size_t count;
};

static void timeline_point(struct timeline_points *p, double x, double y)
{
    p->xy[2 * p->count] = x;
    p->xy[2 * p->count++ + 1] = y;
}

static void timeline_distribution(const struct timeline_slot *all, struct record_list *series)
{
    struct timeline_points p = {0};
    uint64_t seen = 0;
    for (size_t k = 0; k < LATENCY_BUCKETS; k++) {
        if (!all->latencies[k]) continue;
        if (!seen) timeline_point(&p, latency_of_bucket(k), 0);
        seen += all->latencies[k];
        timeline_point(&p, latency_of_bucket(k), 100 * (double)seen / (double)all->bound);
    }
    report_series_add(series, "distribution", p.xy, p.count);
}

void pod_timeline_series(const struct pod_timeline *t, struct record_list *series)
{
    struct timeline_points created = {0}, bound = {0}, p50 = {0}, p99 = {0};
    struct timeline_slot all = {0};
    double slot_s = timeline_slot_s(t);
    /* Pods are bound in batches, so short intervals would show only noise. Each point therefore covers two slots. */
    for (size_t i = 0; i < TIMELINE_SLOTS && (double)i * slot_s <= t->end_s; i += 2) {
        struct timeline_slot both = t->slots[i];
        timeline_slot_add(&both, &t->slots[i + 1]);
        timeline_slot_add(&all, &both);
        double x = (double)(i + 1) * slot_s;
        timeline_point(&created, x, (double)both.created / (2 * slot_s));
        timeline_point(&bound, x, (double)both.bound / (2 * slot_s));
        if (!both.bound) continue;
        timeline_point(&p50, x, latency_percentile(&both, 50));
        timeline_point(&p99, x, latency_percentile(&both, 99));
    }
    if (all.created) report_series_add(series, "created", created.xy, created.count);
    if (all.bound) report_series_add(series, "bound", bound.xy, bound.count);
    report_series_add(series, "p50", p50.xy, p50.count);
    report_series_add(series, "p99", p99.xy, p99.count);
    timeline_distribution(&all, series);
}
