/* hostPort where several nodes share a machine, as those of `logship up`: the CNI plugin portmap leads a
 * port of all the machine's addresses to the pod that came first. Rules in front of its own lead the
 * port of a node's own address, the first of its pod range, to that node's pod. */
#ifndef LOGSHIP_NODE_NETWORK_HOST_PORTS_H
#define LOGSHIP_NODE_NETWORK_HOST_PORTS_H

#include "base/error.h"
#include "proto/codec/mp.h"
#include "proto/scalar/address.h"

struct host_ports_pod {
    const char *device;            /* of the node (host/pod_network/pod_device.h) */
    const struct ip_range *ranges; /* of its pods */
    unsigned range_count;
    struct mp spec;
    struct ip ips[2]; /* of the pod */
};
/* When a pod has got its addresses. Blocking, if it has such ports. */
int node_host_ports_open(const struct host_ports_pod *pod, struct error *err);
/* Before it gives them back. */
void node_host_ports_close(const struct host_ports_pod *pod);
void node_host_ports_remove(const char *device);

/* The text for nft that adds the pod's ports, or deletes them; nothing if there are none. Pure. */
void node_host_ports_write(const struct host_ports_pod *pod, bool add, struct buf *out);

#endif
