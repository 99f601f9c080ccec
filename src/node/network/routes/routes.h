/* Maintains the kernel's routes to the pods of other nodes, as computed by peers.h.
 *
 * The routes carry a protocol number and a node-specific metric (node/host/pod_network/pod_device.h), so that an agent
 * can find the routes that an earlier one left behind. Routes that disappear, for example because an interface goes
 * down, are restored within seconds. */
#pragma once

#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <uv.h>

struct notices;
struct peer_routes;
struct reporter;
struct routes;

/* Starts maintaining the routes. Call it before the first view_settle. The result is used only on the loop's thread and
 * needs root, and `self` must outlive it. */
struct routes *routes_open(uv_loop_t *loop, struct view *view, const struct network_self *self,
                           struct reporter *reporter);
/* Stops maintaining the routes, which stay in the kernel. The memory is freed once the loop has closed the handles. */
void routes_close(struct routes *r);

/* Removes a stopped node's routes, its VXLAN device and the device's firewall rules. The call blocks. */
void routes_remove(const struct network_self *self);
/* Calls peers_find with the networks that this machine has now. */
void routes_find(struct view *v, const struct network_self *self, struct peer_routes *out,
                 struct notices *refused);
