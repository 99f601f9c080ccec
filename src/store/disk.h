/* The interface through which the core thread writes to the store. It submits jobs, which run in order, and each job's
 * `done` callback runs later on the core thread.
 *
 * In production, the disk is a thread (lifecycle/committer.h) that runs the jobs and merges queued appends into one
 * commit (group commit). The simulation runs the same jobs under a virtual clock and injects faults.
 *
 * Appends, truncations and resets never report a failure, because libraft's error paths are not safe. If the disk is
 * full, the job is retried until there is space, and any other failure terminates the process. The one exception is
 * E_CLOSED, which means that the committer was stopped while the disk was full and that nothing was written. A
 * DISK_CALL may fail, and its status is passed to `done` unchanged.
 *
 * The job and everything it points to belong to the disk until `done` is called. */
#pragma once

#include "base/inbox.h"
#include "store/store.h"

enum disk_job_type { DISK_APPEND, DISK_TRUNCATE, DISK_RESET, DISK_CALL };

struct disk_job {
    struct inbox_task task; /* Carries the job to the committer and back. */
    enum disk_job_type type;
    /* The records that a DISK_APPEND writes. Their payloads must stay valid until `done` is called. */
    struct record *records;
    size_t count;
    /* For DISK_TRUNCATE, `index` is the first entry to remove. For DISK_RESET, both fields describe the entry after
     * which the new log starts. */
    uint64_t index, term;
    struct digest chain; /* For DISK_RESET, the hash chain value at `index`. */
    /* The function that a DISK_CALL runs on the writing thread, in order with the other jobs. */
    int (*call)(struct disk_job *job, struct store *s);
    /* Called on the core thread when the job has finished, never from inside `submit`. */
    void (*done)(struct disk_job *job, int status);
    int status; /* Only the disk implementation uses `status` and `submitted_ms`. */
    uint64_t submitted_ms;
};

struct disk {
    void (*submit)(struct disk *d, struct disk_job *job);
    /* Returns how long the oldest unfinished job has been waiting, in milliseconds, or 0 if the disk is idle. A leader
     * whose disk is stuck stops ticking, so that the other masters elect a new one. */
    uint64_t (*stuck_ms)(struct disk *d);
    /* The store itself, for reading and for the hard state, which is written synchronously. */
    struct store *store;
};
