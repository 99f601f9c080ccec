/* Returns free memory to the operating system after a burst of activity. The allocator otherwise keeps freed memory
 * that lies between blocks in use, which amounts to a third of a master's memory after creating 100,000 pods.
 *
 * The heap is trimmed only once the process has grown and then stopped growing, so that the burst is not slowed down,
 * and only once per burst.
 *
 * In addition, the log pages that were read are unmapped every few seconds (store_unmap_pages). */
#pragma once

#include "master/core.h"

#include <stdatomic.h>

struct spare_memory {
    struct bulk_job job;
    struct store *store; /* The store whose pages are unmapped, or NULL. */
    bool running;
    bool trims; /* The current job also returns the allocator's free memory to the system. */
    uint64_t due_ms;
    size_t last; /* The resident bytes at the last check, excluding file-backed pages. */
    /* The resident bytes after the last trim, excluding file-backed pages. */
    atomic_size_t remaining;
};

/* Call this on every heartbeat. The actual work runs on a bulk thread. */
void spare_memory_tick(struct spare_memory *s, struct bulk *bulk, uint64_t now_ms);
/* Records the current resident size and returns whether the heap should be trimmed now. Only spare_memory_tick and
 * tests call it. */
bool spare_memory_due(struct spare_memory *s, size_t resident);
