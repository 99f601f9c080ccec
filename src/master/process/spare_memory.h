/* Gives memory back to the system after a burst. The allocator keeps what was freed between blocks in
 * use: a third of a master's memory after 100,000 pods were created.
 *
 * It looks for that memory when the process has grown and then stopped growing, so that a burst is not
 * slowed down, and only once for each burst.
 *
 * The pages of the log that were read leave the process every few seconds (store_unmap_pages). */
#ifndef LOGSHIP_MASTER_PROCESS_SPARE_MEMORY_H
#define LOGSHIP_MASTER_PROCESS_SPARE_MEMORY_H

#include "master/core.h"

#include <stdatomic.h>

struct spare_memory {
    struct bulk_job job;
    struct store *store; /* or NULL */
    bool running;
    bool trims; /* this job also gives the allocator's free memory back */
    uint64_t due_ms;
    size_t last;             /* resident bytes, without pages of files, at the last look */
    atomic_size_t remaining; /* the same after memory was given back last */
};

/* Every heartbeat. Finding the memory is a job for a bulk thread. */
void spare_memory_tick(struct spare_memory *s, struct bulk *bulk, uint64_t now_ms);
/* Whether to give memory back now that so much is resident. For spare_memory_tick, and tests. */
bool spare_memory_due(struct spare_memory *s, size_t resident);

#endif
