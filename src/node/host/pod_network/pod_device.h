/* Manages the node's own device in the pod network. The device is a bridge without ports that holds the node's address
 * in each of its pod ranges, such as 10.244.3.1 in 10.244.3.0/24. The routes to cluster IPs point to it
 * (node/network/services/cluster_ip_routes.h).
 *
 * The device's name and the route metric are derived from the pod range, so that several nodes can share one machine.
 * Changing the device requires root. */
#pragma once

#include "base/error.h"
#include "proto/node/network_providers.h"
#include "proto/scalar/address.h"

#include <stdint.h>

enum {
    POD_DEVICE_NAME = 16,
    /* The protocol number that marks the routes to pods, so that leftover routes can be found. */
    ROUTE_PROTOCOL = 76,
};

struct pod_device_ranges {
    const struct ip_range *pods; /* There is at most one range for each IP family. */
    unsigned pod_count;
    unsigned providers; /* A mask of enum network_providers. */
    /* The first address of the first range is the node's address, so the device has it beside a plugin too. */
    bool has_node_address;
};

/* Returns the device's address in the family of this pod range, at which pods reach the node's DNS server. A network
 * plugin may give any address of the range to a pod, so the device then has a fixed one that never leaves the node. */
struct ip pod_device_address(struct ip_range range, unsigned providers);

/* Writes the name of the device for a pod range, such as "ls0af40300" for 10.244.3.0/24. */
void pod_device_name(struct ip_range range, char out[POD_DEVICE_NAME]);
/* Returns the metric for all routes of the node whose first pod range is `range`. */
uint32_t pod_route_metric(struct ip_range range);

/* Creates the device or completes its configuration, and enables IP forwarding. `node` is the node's directory, which
 * is recorded on the device as its owner. Returns E_EXISTS if another node on this machine is using the range
 * (pod_device_owner.h). The call blocks. */
int pod_device_make(const char *node, const struct pod_device_ranges *ranges, struct error *err);
/* Removes the device, unless another node now owns it. The call blocks. */
void pod_device_remove(const char *node, const char *name);
/* Appends the input for `ip -batch` that creates and configures the device. It does no I/O. */
void pod_device_commands(const struct pod_device_ranges *ranges, const char *alias, bool exists,
                         struct buf *out);
