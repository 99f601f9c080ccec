/* Runs make_room (history/retention) on a bulk thread, again and again while the disk is nearly full. */
#ifndef LOGSHIP_MASTER_PROCESS_ROOM_JOB_H
#define LOGSHIP_MASTER_PROCESS_ROOM_JOB_H

#include "master/core.h"

struct room_job {
    struct bulk_job job;
    struct core *core;
    uint64_t began_ms, due_ms;
    uint64_t revision, index; /* of the last run */
    int status;
    struct error err;
};

void room_job_tick(struct room_job *r, struct bulk *bulk); /* every heartbeat */

#endif
