/* Computes a node's allocatable resources from its capacity and from the kubelet's options --system-reserved and
 * --kube-reserved. It does no I/O. */
#pragma once

#include "node/pod/eviction.h"

enum reserved_resource {
    RESERVED_CPU,
    RESERVED_MEMORY,
    RESERVED_STORAGE,
    RESERVED_RESOURCES, /* The resources above appear in the Node's status. */
    RESERVED_PIDS = RESERVED_RESOURCES,
    RESERVABLE
};

/* The resources that pods may not use, in thousandths of a core for CPU and in whole units otherwise. */
struct reservation {
    int64_t amount[RESERVABLE];
};
/* Adds up the two options, which are lists such as "cpu=500m,memory=1Gi". Either may be NULL. */
MUST_CHECK int reservation_parse(const char *system_reserved, const char *kube_reserved,
                                 struct reservation *out, struct error *err);

struct reservation_result {
    /* The quantity for status.allocatable, or NULL for a resource of which nothing is reserved. */
    istr allocatable[RESERVED_RESOURCES];
    /* The memory limit of all pods together in bytes, or 0 if no memory is reserved. It exceeds the allocatable memory
     * by the eviction threshold, so that pods are evicted before the kernel has to kill one. */
    int64_t pods_memory;
};
/* Subtracts the reservation and the hard eviction threshold from the capacity of each reserved resource. `capacity`
 * holds valid quantities. Returns E_INVALID if nothing would be left for pods. */
int reservation_subtract(const struct reservation *reserved, const struct eviction_limits *limits,
                         const char *const capacity[RESERVED_RESOURCES],
                         struct reservation_result *out, struct error *err);
/* Takes the bytes of the machine's huge pages out of the allocatable memory, because only pods that ask for such pages
 * can use them. `memory` is the capacity. */
void reservation_subtract_huge_pages(const char *memory, int64_t bytes,
                                     struct reservation_result *result);
