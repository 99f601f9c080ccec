/* The state that the files of the repair job share. */
#pragma once

#include "history/repair/repair.h"
#include "master/core/core_internal.h"
#include "master/core/repair_job.h"

struct repair_job {
    struct core *core;
    struct repair *repair;
    struct bulk_job bulk;
    struct disk_job roll;
    enum { JOB_IDLE, JOB_WORKING, JOB_AWAITS_ANSWER, JOB_AWAITS_LOCK } state;
    enum repair_step step;
    bool has_lock;
    uint64_t started_ms, look_ms, erasure_ms;
    /* The entry that this master must apply before it knows which losses were accepted before its start, or 0. */
    uint64_t unapplied_index;
    struct repair_outcome outcome; /* A copy from the end of the last run. */

    /* The sources of the current run, and for each its member slot or the API address of a master of another site. */
    struct repair_situation situation;
    struct source_address {
        uint64_t slot;
        char api[PEER_ADDRESS_MAX];
    } addresses[REPAIR_SOURCES_MAX];
    bool reads_backups; /* The next work begins with a request to the backups. */
    uint64_t asked_slot, sequence, deadline_ms;

    /* --- repair_votes.c --- */
    uint64_t leader_since_ms; /* Since when a leader has been known, or 0. */
    uint64_t awaited;         /* The last lost entry whose revisions this process has skipped. */
    bool must_skip, is_skipping;
    bool end_is_settled; /* The next run records this, together with `lost`. */
    struct lost_end lost;
};

void repair_votes_tick(struct repair_job *job);
void repair_health_update(struct repair_job *job);
