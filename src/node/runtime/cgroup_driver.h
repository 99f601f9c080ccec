/* Finds out whether a container runtime has systemd make its control groups. The node must do the same for
 * those of pods, or no container starts. */
#ifndef LOGSHIP_NODE_RUNTIME_CGROUP_DRIVER_H
#define LOGSHIP_NODE_RUNTIME_CGROUP_DRIVER_H

#include "node/cri/cri.h"

/* Asks the runtime. `option` is the value of --cgroup-driver, or NULL; it counts for a runtime that does not
 * tell, and is refused if the runtime tells otherwise. Blocking. */
int cgroup_driver_find(const struct cri *cri, const char *option, bool *systemd, struct error *err);

#endif
