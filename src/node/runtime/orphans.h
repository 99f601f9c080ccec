/* Finds and removes what pods have left on this node, even if the node agent no longer knows those pods. The functions
 * block and are meant for worker threads. */
#pragma once

#include "base/map.h"
#include "node/runtime/runtime.h"

/* Adds the UID of each pod that has a sandbox, a directory, logs or a CSI volume on this node to `uids`. Each value is
 * the UID as a string, which is also the key; the caller frees it with mem_free. With an external runtime (--cri),
 * sandboxes are ignored, because only pods with a directory certainly belong to this node. */
void runtime_find_pods(struct runtime *r, struct map *uids);
/* Removes everything that is left of the pod, including its logs. The data of persistent volumes is kept. */
int runtime_remove_pod(struct runtime *r, const char *uid, struct error *err);
