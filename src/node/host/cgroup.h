/* Manages the cgroups of pods, with cgroup v1 or v2. A pod's cgroup is the parent of the cgroups that the runtime
 * creates for its containers. The functions block, but only briefly. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

#include <stdint.h>

enum { CPU_PERIOD_US = 100 * 1000 };
/* A limit value that removes the existing limit of a cgroup. A value of 0 leaves the existing limit unchanged. */
enum { CGROUP_UNLIMITED = -1 };

struct cgroup_limits {
    /* The CPU weight relative to other cgroups, where 1024 stands for one core. */
    int64_t cpu_shares;
    /* The microseconds of CPU time allowed in each CPU_PERIOD_US, CGROUP_UNLIMITED, or 0 to leave the limit
     * unchanged. */
    int64_t cpu_quota;
    /* The memory limit in bytes, CGROUP_UNLIMITED, or 0 to leave the limit unchanged. */
    int64_t memory;
};

struct cgroups {
    const char *root; /* The mount point, normally "/sys/fs/cgroup". */
    bool unified;     /* The machine uses cgroup v2. */
    /* Limits cannot be set on this machine, as in some VMs and nested containers. */
    bool no_limits;
    bool systemd; /* The cgroups are managed as systemd slices (slice.h). */
};
/* Detects the cgroup version, and tests whether limits can be set. If they cannot, it returns E_UNSUPPORTED with the
 * reason. In that case cgroup_make still works but sets no limits, and containers must not have limits either. */
int cgroups_open(struct cgroups *c, const char *root, struct error *err);

/* Appends the path, relative to the root of the hierarchies, of the cgroup with a name such as
 * "/kubepods/burstable/podUID". The path differs from the name only with systemd. The other functions take paths. */
void cgroup_path(const struct cgroups *c, const char *name, struct buf *out);

/* Creates the cgroup and its parents, or changes the limits of an existing cgroup. */
int cgroup_make(const struct cgroups *c, const char *path, const struct cgroup_limits *limits,
                struct error *err);
/* Sets a cgroup's CPU shares to the sum of its children's shares. A cgroup that does not exist is ignored. */
void cgroup_share_sum(const struct cgroups *c, const char *path);
/* Sets a cgroup's CPU shares to the minimum. A cgroup that does not exist is ignored. */
void cgroup_share_least(const struct cgroups *c, const char *path);
/* Sets the CPU shares and the memory limit of an existing cgroup if they differ. The memory limit is not applied while
 * the cgroup's working set exceeds it, because the kernel would kill processes immediately. */
int cgroup_adjust(const struct cgroups *c, const char *path, int64_t cpu_shares, int64_t memory,
                  struct error *err);
/* Removes the cgroup and its descendants, and kills the processes that remain in them. A missing cgroup is not an
 * error. Returns E_BUSY if a process has not exited yet. */
int cgroup_remove(const struct cgroups *c, const char *path, struct error *err);
/* Works like cgroup_remove, but only on the descendants. */
int cgroup_clear(const struct cgroups *c, const char *path, struct error *err);
/* Removes the cgroup if it has no child cgroups. */
void cgroup_remove_empty(const struct cgroups *c, const char *path);

struct cgroup_usage {
    uint64_t cpu_us; /* The CPU time used since the cgroup was created. */
    /* The working set, which is the bytes that cannot be reclaimed immediately. */
    uint64_t memory;
};
/* Reads the usage of the cgroup, including its descendants. Returns false if it cannot be read. */
bool cgroup_measure(const struct cgroups *c, const char *path, struct cgroup_usage *out);

/* Returns the PID of one process in the cgroup, or 0 if there is none. */
int64_t cgroup_process(const struct cgroups *c, const char *path);

/* The limits of a cgroup. A value that cannot be read is 0. */
struct cgroup_details {
    uint64_t memory_limit; /* The memory limit in bytes, or 0 if there is none. */
    /* The microseconds of CPU time allowed in each period, or 0 if there is no limit. */
    uint64_t cpu_quota;
};
void cgroup_read_details(const struct cgroups *c, const char *path, struct cgroup_details *out);

/* Converts a cgroup v2 weight back to the CPU shares that it stands for. */
uint64_t cgroup_shares_of_weight(uint64_t weight);
