/* Measures the process IDs of the machine and of cgroups, and limits those of cgroups. The functions take paths from
 * cgroup_path. They block, but only briefly. */
#pragma once

#include "node/host/cgroup.h"

/* Returns how many processes and threads the machine can have, or 0 if that is unknown. `proc` is normally "/proc". */
int64_t pids_capacity(const char *proc);
/* Returns how many processes and threads the machine has, or 0 if that is unknown. */
int64_t pids_used(const char *proc);

/* Returns whether the kernel's pids controller can be used. */
bool pids_can_limit(const struct cgroups *c);
/* Returns the number of processes and threads in the cgroup and its descendants, or 0 if it cannot be read. */
int64_t pids_cgroup_used(const struct cgroups *c, const char *path);
/* Returns the cgroup's limit, or CGROUP_UNLIMITED if it has none or the limit cannot be read. */
int64_t pids_cgroup_limit(const struct cgroups *c, const char *path);
/* Sets the cgroup's limit, which may be CGROUP_UNLIMITED. A limit below the usage kills nothing, and only makes forks
 * fail. A cgroup that does not exist is ignored. */
int pids_cgroup_set_limit(const struct cgroups *c, const char *path, int64_t limit,
                          struct error *err);
