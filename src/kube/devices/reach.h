/* An index of the devices that each node can reach. This header is private to this directory. */
#pragma once

#include "kube/devices/cache.h"
#include "kube/devices/pool.h"
#include "proto/object/object.h"

struct slice_part {
    struct device_slice *slice;
    device_set devices;
};

/* A list of parts in the order of device_slice_compare. */
struct slice_parts {
    struct slice_part *items;
    uint32_t count, cap;
};

struct device_reach {
    struct map local;           /* The slice_parts that name a node, by that name. */
    struct slice_parts network; /* The devices that have node selectors or are on all nodes. */
    uint64_t network_version;
    struct device_cache matched; /* The network devices of each node. */
    struct slice_parts merged;
};

void device_reach_init(struct device_reach *r);
/* All slices must have been removed. */
void device_reach_free(struct device_reach *r);
void device_reach_add(struct device_reach *r, struct device_slice *slice);
void device_reach_remove(struct device_reach *r, struct device_slice *slice);
/* These functions return the devices that name a node, and all devices that it reaches. The list is valid until the
 * next call, and includes slices that are not usable. */
struct slice_parts device_reach_local(const struct device_reach *r, struct str node);
struct slice_parts device_reach_all(struct device_reach *r, const struct object *node,
                                    uint64_t *steps);
