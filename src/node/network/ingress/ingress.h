/* The proxy for Ingresses and Gateways on this node: HAProxy, from Debian's package. It runs on nodes with
 * the label INGRESS_NODE_LABEL, on ports 80 and 443 of the node's addresses and those of Gateways.
 *
 * All hosts and paths are entries of files that HAProxy looks up, and each leads to a Service's address,
 * or to the rules of HTTPRoutes that say more than that; which endpoint takes the request is for the
 * rules of services. So HAProxy only loads its configuration again when a route or a certificate
 * changes, and that loses no request. It outlives the agent.
 *
 *   routes.c           from the view to the entries; pure
 *   gateway_*.c        the same for Gateways and HTTPRoutes, by the rules of kube/gateway
 *   haproxy_config.c   the configuration; pure
 *   certificates.c     reads Secrets, and leaves out those that HAProxy refuses
 *   certificate_lists.c  which certificate a host gets; pure
 *   haproxy_check.c    asks HAProxy about a configuration; blocking
 *   refusals.c         finds the objects because of which it refuses one; blocking
 *   haproxy.c          files and the process; blocking
 *   ingress.c          puts these together on the network's thread */
#ifndef LOGSHIP_NODE_NETWORK_INGRESS_INGRESS_H
#define LOGSHIP_NODE_NETWORK_INGRESS_INGRESS_H

#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <uv.h>

struct ingress;
struct node_api;
struct reporter;

/* Before the first view_settle. All on the loop's thread. `self`, `api` and `reporter`,
 * which may be NULL, must outlive it. */
struct ingress *ingress_open(uv_loop_t *loop, struct view *view, const struct network_self *self,
                             struct node_api *api, struct reporter *reporter);
/* HAProxy goes on. The memory is freed when the loop has closed the handles. */
void ingress_close(struct ingress *g);

/* Ends the HAProxy of a stopped node. Blocking. */
void ingress_remove(const char *device);

#endif
