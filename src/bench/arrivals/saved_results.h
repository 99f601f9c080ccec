/* Writes the files of --save for a comparison of schedulers. */
#pragma once

#include "bench/arrivals/placement_check.h"
#include "proto/record/record.h"

struct saved_run {
    const char *workload; /* It is NULL for a replay. */
    const char *scheduler;
    size_t round; /* The first round is 0. */
};

/* Returns a time in the trace, which is left out if it is ARRIVAL_NEVER. */
static inline struct record_field arrival_seconds_field(const char *name, double s)
{
    return FIELD_IF(s != ARRIVAL_NEVER, FIELD_DOUBLE(name, round(s * 1e3) / 1e3));
}

/* Adds a row for each pod of one run. */
void saved_results_add_pods(struct saved_run run, const struct arrivals *a,
                            const struct pod_result *pods, const struct wrong_placements *wrong,
                            struct record_list *rows);
/* Writes results.json and pods.csv. */
MUST_CHECK int saved_results_write(const char *dir, const struct buf *json,
                                   struct record_list *rows, struct error *err);
