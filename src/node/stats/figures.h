/* Reads the usage and the limits of a cgroup, with cgroup v1 or v2, and the same figures of the whole machine. A figure
 * that the kernel does not offer stays unknown. The functions block. */
#pragma once

#include "node/host/cgroup.h"
#include "node/stats/kernel_text.h"

/* Memory is in bytes. A limit that is not set has the value KERNEL_UNLIMITED. */
enum figure {
    FIGURE_CPU_NS,
    FIGURE_MEMORY,
    FIGURE_INACTIVE_FILE,
    FIGURE_WORKING_SET, /* The memory without the inactive file cache. */
    FIGURE_RSS,
    FIGURE_PAGE_FAULTS,
    FIGURE_MAJOR_FAULTS,
    FIGURE_MEMORY_LIMIT, /* For the machine, this is the size of its memory. */
    FIGURE_SWAP,
    FIGURE_SWAP_SETTING, /* With cgroup v1, this limits the sum of memory and swap. */
    FIGURE_SWAP_LIMIT,   /* For the machine, this is the size of its swap. */
    FIGURE_PROCESSES,    /* The processes in the cgroup itself. */
    /* Of a cgroup, only FIGURES_ALL includes the following. */
    FIGURE_USER_NS,
    FIGURE_SYSTEM_NS,
    FIGURE_PERIODS,
    FIGURE_THROTTLED_PERIODS,
    FIGURE_THROTTLED_NS,
    FIGURE_QUOTA_US,
    FIGURE_PERIOD_US,
    FIGURE_SHARES,
    FIGURE_CACHE,
    FIGURE_ACTIVE_FILE,
    FIGURE_MAPPED_FILE,
    FIGURE_KERNEL_MEMORY,
    FIGURE_MEMORY_PEAK,
    FIGURE_LIMIT_HITS,
    FIGURE_OOM_KILLS,
    FIGURE_RESERVATION,
    FIGURE_THREADS,
    FIGURE_THREADS_LIMIT,
    FIGURE_COUNT
};
enum stall_resource { STALL_CPU, STALL_MEMORY, STALL_IO, STALL_RESOURCES };

struct figures {
    bool known[FIGURE_COUNT];
    uint64_t values[FIGURE_COUNT];
    struct stalls stalls[STALL_RESOURCES];
    struct device_ios io;
};

/* Each level includes the earlier ones, and reads more files. */
enum figures_level {
    FIGURES_USAGE,   /* The CPU time and the working set. */
    FIGURES_SUMMARY, /* The figures up to FIGURE_PROCESSES, and the stalls. */
    FIGURES_ALL,     /* All figures and a cgroup's I/O. The caller frees io.items with mem_free. */
};
void figures_of_cgroup(const struct cgroups *c, const char *path, enum figures_level level,
                       struct figures *out);
/* `proc` is the mount point of the proc file system. */
void figures_of_machine(const char *proc, enum figures_level level, struct figures *out);

static inline bool figure_is_limit(const struct figures *f, enum figure which)
{
    return f->known[which] && f->values[which] != KERNEL_UNLIMITED;
}
