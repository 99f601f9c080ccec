/* The revision after which a restored cluster continues. It must be above every revision that the cluster has ever
 * issued, including those of other restores, of which the backup knows nothing. Pure.
 *
 * The rule counts from a fixed time: a restore at a given millisecond since 1970 continues at that number times
 * REVISIONS_PER_MS. No cluster issues revisions that fast, so none catches up with a later restore. The result stays
 * below 2^53, which JSON numbers hold exactly, until the year 2255.
 *
 * A wrong clock breaks this rule, so every revision that is known to have existed raises the bound as well. */
#ifndef LOGSHIP_HISTORY_BACKUP_REVISION_BOUND_H
#define LOGSHIP_HISTORY_BACKUP_REVISION_BOUND_H

#include <stdint.h>

enum { REVISIONS_PER_MS = 1000 };

/* A revision that the cluster had reached at a time, according to its own clock. */
struct revision_sample {
    uint64_t revision;
    int64_t time_ms;
};

/* Returns a revision that the cluster of this sample cannot have passed by now. Of several samples, the highest
 * result counts. */
uint64_t revision_bound(struct revision_sample known, int64_t now_ms);

#endif
