/* Control groups as slices of systemd, for container runtimes with the systemd cgroup driver.
 *
 * systemd overwrites the files of a slice with its own settings whenever it reloads, so limits are set
 * through systemd. They last until the machine restarts. Blocking. */
#ifndef LOGSHIP_NODE_HOST_SLICE_H
#define LOGSHIP_NODE_HOST_SLICE_H

#include "node/host/cgroup.h"

/* Appends the path that systemd gives to the group: "/a/b-c" is "/a.slice/a-b_c.slice". Pure. */
void slice_path(const char *name, struct buf *out);

/* The functions below take such a path. */
int slice_start(const char *path, struct error *err);
/* Sets the limits that are not 0. `cpu` is a weight with cgroup version 2, and shares with version 1. */
int slice_limit(const char *path, bool unified, int64_t cpu, const struct cgroup_limits *limits,
                struct error *err);
/* Ends the slice with all that runs in it, and forgets its limits. */
int slice_stop(const char *path, struct error *err);

#endif
