/* Tells the other masters which version this one would run after a restart. Use it only on the core thread. */
#pragma once

#include "master/core.h"
#include "node/host/own_process.h"

struct program_watch {
    struct core *core;
    struct bulk_job job;
    bool running;
    uint64_t due_ms, seen;
    struct installed_program installed; /* The job's thread fills this in. */
};
void program_watch_tick(struct program_watch *w, struct bulk *bulk);
