/* How long the disk has recently taken to sync. The store measures the syncs of its commits and of its small files. */
#pragma once

#include "base/error.h"

#include <stdint.h>

struct store;

enum { SYNC_SAMPLES = 5 };

struct sync_times {
    uint64_t count; /* The number of measurements since the store was opened. */
    /* The duration of one sync in the last SYNC_SAMPLES measurements. Those that were not made yet count as 0. */
    uint32_t latest_ms, median_ms;
};

/* Any thread may call it. */
struct sync_times store_sync_times(const struct store *s);
/* Makes one more measurement, without changing any data. It has the threading rules of store_append. */
int store_measure_sync(struct store *s, struct error *err);
