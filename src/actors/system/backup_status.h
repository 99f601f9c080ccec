/* The state of the scheduled backups, as the leader reports it to the other masters and to `logship status`. */
#pragma once

#include <stdint.h>

enum backups_state {
    BACKUPS_UNKNOWN, /* The master runs a version without scheduled backups. */
    BACKUPS_NONE,
    BACKUPS_SCHEDULED,
    BACKUPS_PAUSED,
};

/* A number is 0 if it is unknown. */
struct backup_status {
    uint64_t state; /* An enum backups_state. */
    /* The time and revision of the last verified backup. */
    int64_t verified_ms;
    uint64_t verified_revision;
    int64_t copied_ms; /* The time up to which the log is copied. */
    /* The revision of the schedule if the backup that it asks for is failing, and otherwise 0. */
    uint64_t failed_revision;
};
