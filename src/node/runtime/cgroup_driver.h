/* Detects whether a container runtime creates its cgroups through systemd. The node must use the same cgroup driver for
 * the cgroups of pods, or no container will start. */
#pragma once

#include "node/cri/cri.h"

/* Queries the runtime for its cgroup driver and sets *systemd. `option` is the value of --cgroup-driver, or NULL. It is
 * used if the runtime does not report a driver, and is an error if the runtime reports a different one. The call
 * blocks. */
int cgroup_driver_find(const struct cri *cri, const char *option, bool *systemd, struct error *err);
