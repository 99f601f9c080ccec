/* Control groups of pods, version 1 or 2. Each is the parent of the groups that the runtime makes
 * for the pod's containers. Quick, but blocking. */
#ifndef LOGSHIP_NODE_CGROUP_H
#define LOGSHIP_NODE_CGROUP_H

#include "base/buf.h"
#include "base/error.h"

#include <stdbool.h>
#include <stdint.h>

enum { CPU_PERIOD_US = 100 * 1000 };
/* A limit of 0 leaves an existing group as it is; this value lifts the limit that it has. */
enum { CGROUP_UNLIMITED = -1 };

struct cgroup_limits {
    int64_t cpu_shares; /* against other groups; 1024 for a core */
    int64_t cpu_quota;  /* microseconds in each CPU_PERIOD_US; 0: no limit */
    int64_t memory;     /* bytes; 0: no limit */
};

struct cgroups {
    const char *root; /* "/sys/fs/cgroup" */
    bool unified;     /* version 2 */
    bool no_limits;   /* none can be set, as in some virtual machines and nested containers */
    bool systemd;     /* the groups are slices of systemd (slice.h) */
};
/* Finds the version, and tries whether limits can be set. E_UNSUPPORTED: they cannot, and the error
 * says why; then cgroup_make goes on without them, and containers must have none either. */
int cgroups_open(struct cgroups *c, const char *root, struct error *err);

/* Appends the path of the group with this name, such as "/kubepods/burstable/podUID", from the root of
 * the hierarchies. Only with systemd do the two differ. The functions below take paths. */
void cgroup_path(const struct cgroups *c, const char *name, struct buf *out);

/* Makes the group and those above it, or changes the limits of an existing one. */
int cgroup_make(const struct cgroups *c, const char *path, const struct cgroup_limits *limits,
                struct error *err);
/* Gives a group as much of the processor as the groups below it have in all, or as little as possible.
 * Ignores one that does not exist. */
void cgroup_share_sum(const struct cgroups *c, const char *path);
void cgroup_share_least(const struct cgroups *c, const char *path);
/* Gives an existing group these CPU shares and this memory limit, unless it has them. The memory limit waits
 * while the group needs more, since the kernel would kill processes at once. */
int cgroup_adjust(const struct cgroups *c, const char *path, int64_t cpu_shares, int64_t memory,
                  struct error *err);
/* Removes the group with all below it; none is fine. E_BUSY: processes are left. */
int cgroup_remove(const struct cgroups *c, const char *path, struct error *err);
/* Removes the group if no group is below it. */
void cgroup_remove_empty(const struct cgroups *c, const char *path);

struct cgroup_usage {
    uint64_t cpu_us; /* processor time since the group was made */
    uint64_t memory; /* bytes that cannot be reclaimed at once: the working set */
};
/* Of the group with all below it. False: it cannot be read. */
bool cgroup_measure(const struct cgroups *c, const char *path, struct cgroup_usage *out);

/* A process of the group; 0: there is none. */
int64_t cgroup_process(const struct cgroups *c, const char *path);

/* More of it, for metrics; what cannot be read is 0. */
struct cgroup_details {
    uint64_t memory_used, memory_limit; /* bytes; limit 0: none */
    uint64_t anonymous, cache;          /* parts of what is used */
    uint64_t periods, throttled; /* CPU_PERIOD_US long each; and in how many it had to wait */
    uint64_t throttled_us;
    uint64_t cpu_quota; /* microseconds in each period; 0: no limit */
};
void cgroup_read_details(const struct cgroups *c, const char *path, struct cgroup_details *out);

#endif
