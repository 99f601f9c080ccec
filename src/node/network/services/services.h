/* Services of the cluster on this node: connections to a Service's addresses go to its endpoints.
 *
 * The kernel does it, by rules that are the same for all services (ruleset.c) and look up addresses,
 * ports and endpoints in maps. A change alters elements of these maps only, so it takes as long with
 * 10,000 services as with one, and open connections notice nothing.
 *
 *   targets.c    which endpoints take the connections to a port of a service; pure
 *   plan.c       what is wanted at the addresses of a port; pure
 *   frontends.c  which service has an address and port; pure
 *   elements.c   from what is wanted and what the kernel has to changes of elements; pure
 *   ruleset.c    the rules, as text for the program nft
 *   cluster_ip_routes.c  the routes that let processes of the node connect to cluster IPs
 *   stale.c      clients that must leave an endpoint which has gone
 *   health.c     HTTP servers that tell load balancers whether this node has endpoints
 *   services.c   puts these together on the network's thread */
#ifndef LOGSHIP_NODE_NETWORK_SERVICES_SERVICES_H
#define LOGSHIP_NODE_NETWORK_SERVICES_SERVICES_H

#include "base/error.h"
#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <uv.h>

struct services;

/* Before the first record of the view. All on the loop's thread; needs root. `self` must outlive
 * it. Rules that an earlier agent left serve until the view is complete. */
int services_open(struct services **out, uv_loop_t *loop, struct view *view,
                  const struct network_self *self, struct error *err);
/* Whether the kernel has all that the view told last. */
bool services_are_written(const struct services *s);
/* The rules stay in force. The memory is freed when the loop has closed the handles. */
void services_close(struct services *s);

/* Removes the rules of a stopped node from this machine. Blocking. */
void services_remove(const char *device);

#endif
