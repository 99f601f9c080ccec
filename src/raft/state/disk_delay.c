#include "raft/state/disk_delay.h"

#include "store/sync_times.h"

enum {
    SYNCS_PER_WRITE = 2,
    DELAY_MAX_ELECTIONS = 5,
    /* A job may wait for others, and an append may have to create a segment first. */
    WRITES_PER_JOB = 4,
};

/* The latest sync counts at once, because the one that stores a vote may be the first to show that the disk is slow. */
uint64_t disk_delay_ms(const struct quorum *q)
{
    const struct sync_times t = store_sync_times(q->options.disk->store);
    const uint64_t sync_ms = t.latest_ms > t.median_ms ? t.latest_ms : t.median_ms;
    const uint64_t limit_ms = (uint64_t)DELAY_MAX_ELECTIONS * election_ms(q);
    return SYNCS_PER_WRITE * sync_ms < limit_ms ? SYNCS_PER_WRITE * sync_ms : limit_ms;
}

bool disk_delay_is_excessive(const struct quorum *q)
{
    struct disk *d = q->options.disk;
    return d->stuck_ms && d->stuck_ms(d) > election_ms(q) + WRITES_PER_JOB * disk_delay_ms(q);
}
