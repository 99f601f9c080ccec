/* Computes how well pods were placed, from when and where each of them ran. This code does no I/O. */
#pragma once

#include "bench/arrivals/arrivals.h"

/* The first three gauges are the requested percentage of the nodes' allocatable amount. The others count the nodes that
 * have at least one pod, and the pods that wait for a node. */
enum { GAUGE_CPU, GAUGE_MEMORY, GAUGE_GPU, GAUGE_NODES, GAUGE_PENDING, GAUGE_COUNT };
enum { GAUGE_INTERVALS = 200 };

struct quality_gauge {
    double peak, mean; /* The mean is weighted by time. */
    /* Pairs of a time and the mean in the interval around it, followed by the final value. */
    double xy[2 * (GAUGE_INTERVALS + 1)];
};

struct placement_quality {
    uint64_t nodes, pods, placed, unplaced;
    uint64_t evicted; /* The pods that lost their node before their time, normally by preemption. */
    uint64_t delayed; /* The placed pods that waited for more than a second. */
    /* The waiting time of the placed pods, excluding those that were running from the start. */
    double wait_p50_s, wait_p90_s, wait_p99_s, wait_max_s;
    bool has_gpus;
    double gpus_peak; /* The largest number of GPUs that placed pods had at one time. */
    struct quality_gauge gauges[GAUGE_COUNT];
    size_t points; /* The number of pairs in each gauge. */
};

/* `stays` has one element for each pod. If it is NULL, the recorded stays of the trace are used. */
void placement_quality_of(const struct arrivals *a, const struct arrival_stay *stays,
                          struct placement_quality *out);
