/* Maintains a route to the node's bridge device for each cluster IP that is assigned to a Service.
 *
 * For a connection from a local process, the kernel looks up a route before any NAT rule runs. Without these routes, a
 * machine that has no default route could not reach Services. The rest of the Service CIDR gets no route, because hosts
 * on the surrounding network may have addresses in it. The routes outlive the agent, and are removed with the device.
 * The functions block, but only while the kernel is processing a request. */
#pragma once

#include "node/network/view/self.h"

struct cluster_ip_routes;

struct cluster_ip_routes *cluster_ip_routes_new(const struct network_self *self);
/* Frees `r`, but leaves the routes in the kernel. */
void cluster_ip_routes_free(struct cluster_ip_routes *r);

/* Records whether an address needs a route. */
void cluster_ip_routes_want(struct cluster_ip_routes *r, struct ip ip, bool wanted);
/* Marks all addresses as not needing a route, without changing the kernel's routes. */
void cluster_ip_routes_clear(struct cluster_ip_routes *r);

/* Applies the changes since the last call to the kernel. Failures are logged. */
void cluster_ip_routes_write(struct cluster_ip_routes *r);
/* Reads the device's routes from the kernel, adds the missing ones and then removes the unwanted ones, including the
 * route for the whole Service CIDR that older versions installed. Failures are logged. */
void cluster_ip_routes_repair(struct cluster_ip_routes *r);
