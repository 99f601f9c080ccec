/* One route to the node's device for each cluster IP that a Service has.
 *
 * The kernel looks for a route before any packet rule can translate a connection of a local process,
 * so without these routes a machine that has no default route could not reach Services. The rest of
 * the Service range gets no route, because hosts of the surrounding network may have addresses in it.
 * The routes outlive the agent, and go with the device. Blocking, but only while the kernel computes. */
#ifndef LOGSHIP_NODE_NETWORK_SERVICES_CLUSTER_IP_ROUTES_H
#define LOGSHIP_NODE_NETWORK_SERVICES_CLUSTER_IP_ROUTES_H

#include "node/network/view/self.h"

struct cluster_ip_routes;

struct cluster_ip_routes *cluster_ip_routes_new(const struct network_self *self);
void cluster_ip_routes_free(struct cluster_ip_routes *r); /* The kernel keeps its routes. */

/* Notes that an address needs a route, or no longer does. */
void cluster_ip_routes_want(struct cluster_ip_routes *r, struct ip ip, bool wanted);
/* Forgets which addresses are wanted. */
void cluster_ip_routes_clear(struct cluster_ip_routes *r);

/* Writes what has changed since the last call. Failures are logged. */
void cluster_ip_routes_write(struct cluster_ip_routes *r);
/* Reads the kernel's routes, adds the missing ones and then removes all others, including the route for
 * the whole Service range that earlier releases made. Failures are logged. */
void cluster_ip_routes_repair(struct cluster_ip_routes *r);

#endif
