/* Cleans up after older node agents, which ran runc or crun under conmon instead of using the CRI. A newer agent that
 * uses the same directory then starts their pods again. */
#pragma once

/* Removes the containers, mounts, namespaces, cgroups and addresses that an older agent left behind, if there are any.
 * `dir` is the node's directory, with symbolic links resolved. The call blocks. */
void conmon_pods_remove(const char *dir);
