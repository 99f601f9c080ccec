/* Writes the status of a pod as the kubelet reports it. Pure. */
#ifndef LOGSHIP_NODE_POD_STATUS_H
#define LOGSHIP_NODE_POD_STATUS_H

#include "node/pod/pod_allocation.h"
#include "node/pod/pod_worker.h"

/* A condition, and when it changed last. set: false until the first status. */
struct pod_condition_state {
    bool set, value;
    int64_t since_s;
};

struct pod_info {
    const struct pod_worker *worker;
    const char *host_ip;
    const char *runtime;   /* "containerd": in front of containers' ids */
    const char *full_name; /* "web_shop(UID)", for messages */
    int64_t started_s;     /* when the node first received the pod */
    uint64_t generation;   /* that the masters sent; 0: unknown */
    struct resize_pending resize_pending;
    uint64_t resize_generation; /* whose resources were allocated last */
    int64_t resize_since_s;     /* when that happened */
    /* pod_status_put updates them: */
    struct pod_condition_state sandbox, initialized, containers_ready, ready, disrupted;
};

/* `body` has the resources that the node has allocated.
 * told: the status that the masters hold. Its qosClass is kept, and so is each condition that the
 * node does not write itself, such as PodScheduled and those of readiness gates. */
void pod_status_put(struct pod_info *f, struct mp body, struct mp told, int64_t now_s,
                    struct buf *out);

#endif
