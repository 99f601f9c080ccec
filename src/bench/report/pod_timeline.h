/* Counts pod creations, bindings and latencies over time in a fixed amount of memory. Whenever a run outgrows the time
 * slots, neighboring slots are merged. This code does no I/O. */
#pragma once

#include "proto/record/record.h"

/* The latency buckets start at 10 microseconds and cover 40 doublings, which is about four months. */
enum {
    TIMELINE_SLOTS = 128,
    LATENCY_PER_DOUBLING = 8,
    LATENCY_BUCKETS = 40 * LATENCY_PER_DOUBLING
};

struct timeline_slot {
    uint64_t created, bound;
    uint32_t latencies[LATENCY_BUCKETS];
};

/* A timeline starts as all zeros. */
struct pod_timeline {
    unsigned merges; /* A slot spans 2^merges milliseconds. */
    double end_s;    /* The time of the latest event. */
    struct timeline_slot slots[TIMELINE_SLOTS];
};

/* `at_s` is the time since the start of the run. Events may be recorded in any order. */
void pod_timeline_created(struct pod_timeline *t, double at_s);
void pod_timeline_bound(struct pod_timeline *t, double at_s, double waited_s);
/* Adds the series "created", "bound", "p50", "p99" and "distribution" of report_page.h. Latencies are accurate to
 * 5%. */
void pod_timeline_series(const struct pod_timeline *t, struct record_list *series);
