/* The node's own device in the pod network: an empty bridge that holds the first address of each of
 * its pod ranges. The routes to cluster IPs lead to it (node/network/services/cluster_ip_routes.h).
 *
 * Name and metric are made from the range, so that several nodes fit on one machine. Needs root. */
#ifndef LOGSHIP_NODE_HOST_POD_NETWORK_POD_DEVICE_H
#define LOGSHIP_NODE_HOST_POD_NETWORK_POD_DEVICE_H

#include "base/error.h"
#include "proto/scalar/address.h"

#include <stdint.h>

enum {
    POD_DEVICE_NAME = 16,
    ROUTE_PROTOCOL = 76, /* of the routes to pods, so that leftovers are found */
};

struct pod_device_ranges {
    const struct ip_range *pods; /* one of each family */
    unsigned pod_count;
};

/* "ls0af40300" for 10.244.3.0/24. */
void pod_device_name(struct ip_range range, char out[POD_DEVICE_NAME]);
/* Of all routes of the node with this first range. */
uint32_t pod_route_metric(struct ip_range range);

/* Makes the device, or what is missing of it, and switches forwarding on. `node` is the node's
 * directory, which is noted on the device as its owner. E_EXISTS: the range is in use by another node
 * of this machine (pod_device_owner.h). Blocking. */
int pod_device_make(const char *node, const struct pod_device_ranges *ranges, struct error *err);
/* Removes it, unless another node owns it now. Blocking. */
void pod_device_remove(const char *node, const char *name);
/* The input of 'ip -batch' for it. Pure. */
void pod_device_commands(const struct pod_device_ranges *ranges, const char *alias, bool exists,
                         struct buf *out);

#endif
