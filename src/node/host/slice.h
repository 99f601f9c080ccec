/* Manages cgroups as systemd slices, for container runtimes that use the systemd cgroup driver.
 *
 * systemd overwrites a slice's cgroup files with its own settings whenever it reloads, so limits must be set through
 * systemd. They last until the machine reboots. The functions block. */
#pragma once

#include "node/host/cgroup.h"

/* Appends the path that systemd uses for a cgroup name; "/a/b-c" becomes "/a.slice/a-b_c.slice". It does no I/O. */
void slice_path(const char *name, struct buf *out);

/* Starts the slice. Like slice_limit and slice_stop, it takes a path from slice_path. */
int slice_start(const char *path, struct error *err);
/* Sets those limits of the slice that are not 0. `cpu` is a weight with cgroup v2, and shares with cgroup v1. */
int slice_limit(const char *path, bool unified, int64_t cpu, const struct cgroup_limits *limits,
                struct error *err);
/* Limits the number of processes and threads in the slice. `limit` may be CGROUP_UNLIMITED. */
int slice_limit_tasks(const char *path, int64_t limit, struct error *err);
/* Stops the slice with all of its processes, and removes its stored limits. */
int slice_stop(const char *path, struct error *err);
/* Removes the settings with which slice_start keeps the pods' slices running during a shutdown. */
void slice_drop_ins_remove(void);
