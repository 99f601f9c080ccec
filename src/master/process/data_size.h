/* Once a minute, measures the size of a master's data directory on a bulk thread, predicts when its disk will be full,
 * and reports both to the core. */
#pragma once

#include "master/core.h"
#include "master/members/disk_forecast.h"

struct data_size {
    struct bulk_job job;
    struct core *core;
    const char *dir;
    bool running;
    uint64_t due_ms;
    /* While the job is running, only its bulk thread may use the remaining fields. */
    uint64_t now_ms, bytes, full_s;
    struct disk_forecast forecast;
};

void data_size_tick(struct data_size *d, struct bulk *bulk); /* Call this on every heartbeat. */
