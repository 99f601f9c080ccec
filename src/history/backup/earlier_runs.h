/* What the directories on this machine tell about how far the cluster has come since a backup was made. A restore
 * stays above it even if the clock is wrong now, or was wrong at an earlier restore. */
#ifndef LOGSHIP_HISTORY_BACKUP_EARLIER_RUNS_H
#define LOGSHIP_HISTORY_BACKUP_EARLIER_RUNS_H

#include <stdint.h>

struct earlier_runs {
    uint64_t revision; /* the highest bound (revision_bound.h), or 0 */
    uint64_t term;     /* the highest Raft term, or 0 */
};

/* Reads the directories of masters and nodes directly below `dir`, and skips those that cannot be read. */
struct earlier_runs earlier_runs_find(const char *dir, const char *cluster, int64_t now_ms);

#endif
