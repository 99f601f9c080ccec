/* The node's periodic maintenance of its container runtime: rotating logs, garbage-collecting images, and measuring
 * resources for eviction. All functions block and are meant for worker threads. */
#pragma once

#include "node/pod/eviction.h"
#include "node/runtime/runtime.h"

enum { LOG_MAX = 10 << 20, LOG_FILES = 5 };

/* Rotates the log of a running container if it has grown beyond 10 MiB. Old files are renamed to N.log.YYYYMMDD-HHMMSS,
 * and all but the newest of them are compressed. Five files are kept in total. A deleted log is begun again. */
void runtime_rotate_log(const struct runtime_pod *p, const char *container, unsigned attempt,
                        const char *id);
/* Measures the machine's memory, disks and process IDs for eviction. A resource that cannot be measured gets a capacity
 * of 0. */
void runtime_machine_state(const struct runtime *r, struct machine_state *out);
/* Removes unused images if the disk is nearly full, or regardless of the disk usage if `all` is set, and trims
 * containerd's log. It does nothing unless the node runs its own containerd. */
void runtime_collect_images(struct runtime *r, bool all);
/* Appends the array for the Node's status.images, or nothing if the runtime does not respond. */
void runtime_put_images(const struct runtime *r, struct buf *out);
/* Updates the CPU shares of the Burstable and BestEffort cgroups, which compete as groups, and the limits of all pods
 * together. These cgroups also hold the pods of other nodes on this machine. */
void runtime_update_cgroups(const struct runtime *r);
/* Measures the process IDs of the machine and of all pods together. */
void runtime_pid_usage(const struct runtime *r, struct pid_usage *out);
/* Returns the number of the pod's processes and threads, or 0 if it is unknown. */
int64_t runtime_pod_pids(const struct runtime *r, const struct pod_brief *p);
/* Updates the pod's limit on process IDs. `is_largest` is as in struct pid_pod. */
void runtime_limit_pod_pids(const struct runtime *r, const struct pod_brief *p,
                            const struct pid_usage *usage, bool is_largest);
/* Deletes the data of persistent volumes whose claims are gone, if their reclaim policy requires it. */
void runtime_reclaim_volumes(struct runtime *r);

/* The number of bytes that a container has written to its writable layer. */
struct container_disk {
    char id[WORKER_ID];
    int64_t bytes;
    uint64_t inodes;
};
/* Returns the disk usage of this node's containers. The caller frees *out with mem_free. */
int runtime_list_disk(struct runtime *r, struct container_disk **out, size_t *count,
                      struct error *err);
/* Returns the bytes that a pod's emptyDir volumes and logs use on disk. *over is set to the name of the first volume
 * that exceeds its sizeLimit, or to NULL. The caller frees it with mem_free. */
int64_t runtime_pod_disk(const struct runtime_pod *p, char **over);
