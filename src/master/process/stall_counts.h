/* Counts the stalls of event loops by their culprits, for /metrics. This code does no I/O and is not thread-safe. */
#pragma once

#include "base/buf.h"
#include "master/process/loop_meter.h"

/* Once this many series exist, further culprits share one series for each type of thread. */
enum { STALL_SERIES_MAX = 200 };

struct stall_counts {
    struct stall_series {
        const char *thread;
        struct activity culprit;
        uint64_t count, us, cpu_us;
    } series[STALL_SERIES_MAX + 2];
    unsigned count;
};

/* `thread` is "core" or "api". */
void stall_counts_add(struct stall_counts *c, const char *thread, const struct loop_turn *turn);
void stall_counts_put(const struct stall_counts *c, struct buf *out);
