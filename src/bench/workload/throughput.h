/* Computes scheduling throughput from the times at which pods were seen to be bound. This code does no I/O. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Samples of pods per second, in ascending order. */
struct throughput_samples {
    double *items; /* The caller frees the array with mem_free. */
    size_t count;
};

/* Takes one sample per second as scheduler_perf does. The first second in which a pod is bound and the incomplete last
 * second give none, and seconds without a binding share the rate of the next second that has one. `at_s` holds the
 * times of the bindings in ascending order, counted from the start of the measurement. */
struct throughput_samples throughput_sample(const double *at_s, size_t count, double duration_s);
/* Returns the percentile of the samples, or their average if `percentile` is 0. There must be at least one sample. */
double throughput_summary(struct throughput_samples samples, unsigned percentile);

/* Returns whether a measurement with a time limit may create more pods now. It may as long as the pods that it has
 * `created` are likely to be `done` within the limit, or so few are waiting that the scheduler could become idle. */
bool throughput_has_time(uint64_t created, uint64_t done, double elapsed_s, double limit_s);
