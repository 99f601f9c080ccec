/* How many processors a master can keep busy, and how many edge threads it therefore starts. libuv knows the
 * quotas of cgroups only from version 1.49 on. */
#pragma once

#include "base/str.h"

/* Returns the cores that the affinity mask and the CPU quotas of this process's cgroups allow, and at least 1. */
unsigned usable_cores(void);
/* Lowers `cores` to the quotas of the cgroups in `membership`, which is the text of /proc/self/cgroup, and of their
 * ancestors. `root` is where the cgroups are mounted. A quota that cannot be read is no limit. */
unsigned usable_cores_within(unsigned cores, const char *membership, const char *root);
/* Lowers `cores` to a quota in the form "200000 100000". Any other text, such as "max" or -1, is no limit. */
unsigned usable_cores_of_quota(unsigned cores, struct str text);
/* Returns the default of --edges. */
unsigned usable_cores_edges(unsigned cores);
