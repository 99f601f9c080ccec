/* Builds the status of a pod in the form in which the kubelet reports it. It does no I/O. */
#pragma once

#include "node/pod/pod_allocation.h"
#include "node/pod/pod_worker.h"

/* The value of a pod condition and the time of its last transition. `set` is false until the condition is first
 * reported. */
struct pod_condition_state {
    bool set, value;
    int64_t since_s;
};

struct pod_info {
    const struct pod_worker *worker;
    const char *host_ip;
    const char *other_host_ip; /* The node's address in the other IP family, or NULL. */
    /* The runtime's name, such as "containerd", which is the prefix of container IDs. */
    const char *runtime;
    const char *full_name; /* The pod's name for messages, in the form "NAME_NAMESPACE(UID)". */
    int64_t started_s;     /* The time at which the node first received the pod. */
    /* The pod's generation as sent by the masters, or 0 if it is unknown. */
    uint64_t generation;
    /* The pod's creation time, deletion time and grace period, as in struct node_message. */
    int64_t created_s, deleted_s, grace_s;
    /* The pod's devices have not been released. A terminal phase is withheld, because it frees them for others. */
    bool holds_devices;
    /* Appends a container's allocatedResourcesStatus if it has devices. The function may be NULL. */
    void (*put_devices)(const struct pod_info *f, struct mp container, struct buf *out);
    struct resize_pending resize_pending;
    /* The generation of the pod whose resources were allocated last. */
    uint64_t resize_generation;
    int64_t resize_since_s; /* The time at which the pod's resources were last allocated. */
    /* The states of the pod's conditions, which pod_status_put updates. */
    /* The node is shutting down, so the pod is not ready even while its containers are. */
    bool shutting_down;
    struct pod_condition_state sandbox, initialized, containers_ready, ready, disrupted,
        restarting_all;
};

/* Appends the pod's status. `body` is the pod with the resources that the node has allocated, and `told` is the status
 * that the masters have stored. The qosClass of `told` is kept, and so is each condition that the node does not write
 * itself, such as PodScheduled and those of readiness gates. */
void pod_status_put(struct pod_info *f, struct mp body, struct mp told, int64_t now_s,
                    struct buf *out);
