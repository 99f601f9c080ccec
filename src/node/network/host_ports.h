/* Keeps the host ports of the node's pods in an nftables table, in addition to the rules of the portmap CNI plugin. The
 * table has two purposes:
 *
 * - Several nodes can share one machine, as with `logship up`, and portmap forwards a port on all of the machine's
 *   addresses to whichever pod claimed it first. Rules that run before portmap's forward the port on a node's own
 *   address (10.244.3.1 for the pod CIDR 10.244.3.0/24) to the pod on that node.
 * - portmap writes its rules only once, so a reload of the firewall removes them for good. Rules that run after
 *   portmap's then take over, because the agent can write this table again.
 *
 * Any thread may call the functions. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"
#include "proto/scalar/address.h"

/* The name of the table is that of the node's device (host/pod_network/pod_device.h), followed by this suffix. */
#define HOST_PORTS_TABLE "-ports"

struct node_host_ports;
struct node_host_ports *node_host_ports_new(void);
/* Frees the list of ports. Their rules stay in effect. */
void node_host_ports_free(struct node_host_ports *h);

struct host_ports_pod {
    const char *uid;
    const struct ip_range *ranges; /* The node's pod CIDRs. */
    unsigned range_count;
    struct mp spec;
    struct ip ips[2]; /* The pod's IP addresses. */
};
/* The next two functions change only the list, and return whether node_host_ports_write is needed. */
/* Adds the pod's host ports, and takes them from any other pod that has them. */
bool node_host_ports_add(struct node_host_ports *h, const struct host_ports_pod *pod);
bool node_host_ports_forget(struct node_host_ports *h, const char *uid);

/* Replaces the table in one transaction, or deletes it if the list is empty. The call blocks. */
int node_host_ports_write(struct node_host_ports *h, const char *device, struct error *err);
/* Returns whether the kernel has the current list, given whether the table exists. */
bool node_host_ports_are_written(struct node_host_ports *h, bool table_exists);
/* Deletes the table of a stopped node. */
void node_host_ports_remove(const char *device);
