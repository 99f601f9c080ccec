/* Computes the routes from this node to the pods of other nodes. It does no I/O.
 *
 * A node on the same subnet gets a direct route. Other nodes are reached through a VXLAN device, which encapsulates the
 * pods' packets. The device uses neither flooding nor learning, because each node's MAC address and VXLAN network
 * identifier (VNI) are derived from its first pod CIDR. */
#pragma once

#include "base/buf.h"
#include "node/network/report/notices.h"
#include "node/network/view/self.h"
#include "node/network/view/view.h"

enum { VXLAN_PORT = 8472 };

/* An address of this machine, and the subnet that it belongs to. */
struct own_link {
    struct ip ip;
    struct ip_range network;
};

struct peer_route {
    struct ip_range range; /* The peer's pod CIDR. */
    struct ip address;     /* The peer node's address. */
    bool tunnel;
    uint32_t number; /* The peer's number, which is pod_route_metric of its first pod CIDR. */
};
struct peer_routes {
    struct peer_route *items;
    size_t count, cap;
    struct map by_range; /* Maps a struct ip_range to its entry in `items`. */
};

/* What this machine knows about its own network. */
struct own_network {
    const struct network_self *self;
    const struct own_link *links;
    size_t link_count;
    const struct ip_range *cluster; /* The cluster's pod CIDRs. */
    unsigned cluster_count;
};

/* Computes the routes to the nodes in the view. Nodes on this machine need no route, and nodes without a reachable
 * address get none. Neither does a range that would take traffic from other machines, whoever has chosen it. Such
 * ranges are added to `refused`, which may be NULL. */
void peers_find(struct view *v, const struct own_network *own, struct peer_routes *out,
                struct notices *refused);
void peer_routes_free(struct peer_routes *p);
bool peers_need_tunnel(const struct peer_routes *p);

/* Writes the name of the VXLAN device, such as "lv0af40300". */
void tunnel_name(const struct network_self *self, char out[16]);
uint32_t tunnel_number(uint32_t node_number); /* Returns the 24-bit VNI for a node's number. */

/* Parses the output of `ip route show` and `ip -6 route show` for ROUTE_PROTOCOL, and keeps the routes that have this
 * node's metric. */
void routes_parse(struct str listing, const struct network_self *self, struct peer_routes *out);

/* Writes the input for `ip -batch` and `bridge -batch` that installs the `wanted` routes. `listed` holds the routes
 * that the kernel has, and `made` holds those that this agent installed last time. */
void routes_change(const struct peer_routes *wanted, const struct peer_routes *made,
                   const struct peer_routes *listed, const struct network_self *self,
                   struct buf *ip, struct buf *bridge);
