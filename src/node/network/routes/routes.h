/* Keeps the kernel's routes to the pods of other nodes as peers.h computes them.
 *
 * They carry a protocol number and a metric of the node's own (node/host/pod_network/pod_device.h), so an agent
 * finds what an earlier one left. What others remove, such as an interface that goes down, is put
 * back within seconds. */
#ifndef LOGSHIP_NODE_NETWORK_ROUTES_ROUTES_H
#define LOGSHIP_NODE_NETWORK_ROUTES_ROUTES_H

#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <uv.h>

struct routes;

/* Before the view's first view_settle. All on the loop's thread; needs root. `self` must outlive
 * it. */
struct routes *routes_open(uv_loop_t *loop, struct view *view, const struct network_self *self);
/* The routes stay. The memory is freed when the loop has closed the handles. */
void routes_close(struct routes *r);

/* Removes the routes, the VXLAN device and its rules of a stopped node. Blocking. */
void routes_remove(const struct network_self *self);

#endif
