/* Builds a pod as a kubelet lists it at /pods. It does no I/O. */
#pragma once

#include "node/pod/pod_status.h"

struct pod_listing {
    const char *ns, *name, *uid, *node;
    const struct pod_info *info;
    uint64_t revision; /* The revision of the masters' last message about the pod. */
    bool is_static;
    struct mp body, status;
};
void pod_listing_put(const struct pod_listing *pod, struct buf *out);
