/* Implements Services on this node, as kube-proxy does: connections to a Service's addresses are forwarded to its
 * endpoints.
 *
 * The kernel does the forwarding, with nftables rules that are the same for all Services (ruleset.c) and look up
 * addresses, ports and endpoints in maps. A change only modifies elements of these maps, so it takes as long with
 * 10,000 Services as with one, and does not affect open connections.
 *
 *   targets.c            selects the endpoints for a Service port, without I/O
 *   plan.c               computes the desired state for the addresses of a port, without I/O
 *   frontends.c          decides which Service owns an address and port, without I/O
 *   elements.c           computes the element changes that reach the desired state, without I/O
 *   ruleset.c            writes the rules as input for the nft program
 *   cluster_ip_routes.c  maintains the routes that let the node's processes connect to cluster IPs
 *   stale.c              moves clients off endpoints that have been removed
 *   health.c             runs the HTTP servers that tell load balancers whether this node has endpoints
 *   services.c           coordinates all of these on the network thread */
#pragma once

#include "base/error.h"
#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <uv.h>

struct services;

/* Starts serving Services. Call it before the view receives its first record. The result is used only on the loop's
 * thread and needs root, and `self` must outlive it. Rules left by an earlier agent stay in effect until the view is
 * complete. */
int services_open(struct services **out, uv_loop_t *loop, struct view *view,
                  const struct network_self *self, struct error *err);
/* Returns whether the kernel's rules reflect the current view. */
bool services_are_written(const struct services *s);
/* Stops updating the rules, which stay in effect. The memory is freed once the loop has closed the handles. */
void services_close(struct services *s);

/* Removes a stopped node's Service rules from this machine. The call blocks. */
void services_remove(const char *device);
