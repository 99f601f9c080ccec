/* The proxy for Ingresses and Gateways, which is HAProxy from Debian's package. It runs on nodes with the label
 * INGRESS_NODE_LABEL, and listens on the node's addresses at ports 80 and 443 and at the ports of Gateways.
 *
 * Every host and path is an entry in a map file. The entry leads to a Service's address or, for an HTTPRoute that does
 * more than forward, to a backend with its rules. The kernel's Service rules then choose the endpoint. HAProxy
 * therefore reloads only when a route or certificate changes, and a reload loses no requests. HAProxy keeps running
 * when the agent stops.
 *
 *   routes.c             translates the view's Ingresses into map entries, without I/O
 *   gateway_*.c          does the same for Gateways and HTTPRoutes, using the logic in kube/gateway
 *   haproxy_config.c     generates the configuration, without I/O
 *   certificates.c       reads Secrets, and leaves out those that HAProxy rejects
 *   certificate_lists.c  decides which certificate each host gets, without I/O
 *   haproxy_check.c      has HAProxy validate a configuration (blocking)
 *   refusals.c           finds the objects that make HAProxy reject a configuration (blocking)
 *   haproxy.c            manages the files and the process (blocking)
 *   ingress.c            coordinates all of these on the network thread */
#pragma once

#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <uv.h>

struct ingress;
struct node_api;
struct reporter;

/* Starts managing the proxy. Call it before the first view_settle. The result is used only on the loop's thread, and
 * `self`, `api` and `reporter` must outlive it. `reporter` may be NULL. */
struct ingress *ingress_open(uv_loop_t *loop, struct view *view, const struct network_self *self,
                             struct node_api *api, struct reporter *reporter);
/* Stops managing the proxy, but leaves HAProxy running. The memory is freed once the loop has closed the handles. */
void ingress_close(struct ingress *g);

/* Stops the HAProxy of a node whose agent has stopped. The call blocks. */
void ingress_remove(const char *device);
