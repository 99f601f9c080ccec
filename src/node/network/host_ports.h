/* Makes hostPort work when several nodes share one machine, as with `logship up`. The portmap CNI plugin forwards a
 * port on all of the machine's addresses to whichever pod claimed it first. These rules run before portmap's, and
 * forward the port on a node's own address (10.244.3.1 for the pod CIDR 10.244.3.0/24) to the pod on that node. */
#ifndef LOGSHIP_NODE_NETWORK_HOST_PORTS_H
#define LOGSHIP_NODE_NETWORK_HOST_PORTS_H

#include "base/error.h"
#include "proto/codec/mp.h"
#include "proto/scalar/address.h"

struct host_ports_pod {
    /* The name of the node's bridge device (host/pod_network/pod_device.h). */
    const char *device;
    const struct ip_range *ranges; /* The node's pod CIDRs. */
    unsigned range_count;
    struct mp spec;
    struct ip ips[2]; /* The pod's IP addresses. */
};
/* Adds the rules for the pod's host ports. Call it once the pod has its IP addresses. It blocks if the pod has host
 * ports. */
int node_host_ports_open(const struct host_ports_pod *pod, struct error *err);
/* Deletes the rules for the pod's host ports. Call it before the pod releases its IP addresses. */
void node_host_ports_close(const struct host_ports_pod *pod);
/* Deletes the node's whole nftables table for host ports. */
void node_host_ports_remove(const char *device);

/* Appends the nft commands that add or delete the pod's host ports, or nothing if it has none. It does no I/O. */
void node_host_ports_write(const struct host_ports_pod *pod, bool add, struct buf *out);

#endif
