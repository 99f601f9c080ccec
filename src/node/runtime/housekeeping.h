/* What a node does now and then for its runtime: rotates logs, collects images, and measures what
 * runs short. Blocking, for worker threads. */
#ifndef LOGSHIP_NODE_RUNTIME_HOUSEKEEPING_H
#define LOGSHIP_NODE_RUNTIME_HOUSEKEEPING_H

#include "node/pod/eviction.h"
#include "node/runtime/runtime.h"

/* Begins a new log file if a running container's has grown beyond 10 MiB. The old ones are renamed to
 * N.log.YYYYMMDD-HHMMSS and compressed, all but the newest; five files stay in all. */
void runtime_rotate_log(const struct runtime_pod *p, const char *container, unsigned attempt,
                        const char *id);
/* Fills in what can be measured. */
void runtime_machine_state(const struct runtime *r, struct machine_state *out);
/* Removes images that nobody uses if the disk is rather full; all: in any case. */
void runtime_collect_images(struct runtime *r, bool all);
/* Pods with requests compete as a group against those without: gives both groups their shares of the
 * processor, and all pods together their limits. Other nodes of this machine have pods there, too. */
void runtime_update_cgroups(const struct runtime *r);
/* Deletes data of persistent volumes whose claims are gone, as their reclaim policy says. */
void runtime_reclaim_volumes(struct runtime *r);

/* What each container has written to its own file system, by its id. */
struct container_disk {
    char id[WORKER_ID];
    int64_t bytes;
};
/* *out: mem_free. */
int runtime_list_disk(struct runtime *r, struct container_disk **out, size_t *count,
                      struct error *err);
/* What a pod's emptyDir volumes and logs take. *over: the first volume above its sizeLimit
 * (mem_free), or NULL. */
int64_t runtime_pod_disk(const struct runtime_pod *p, char **over);

#endif
