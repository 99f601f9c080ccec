/* Frees disk space by running make_room (history/retention/make_room.h) on a bulk thread, repeatedly for as long as the
 * disk is nearly full. */
#pragma once

#include "master/core.h"

struct room_job {
    struct bulk_job job;
    struct core *core;
    uint64_t began_ms, due_ms;
    uint64_t revision, index; /* The revision and log index at which the last run started. */
    int status;
    struct error err;
};

void room_job_tick(struct room_job *r, struct bulk *bulk); /* Call this on every heartbeat. */
