/* Announces the external addresses of LoadBalancer Services on the local network. For each address, one node answers
 * ARP or neighbor discovery requests and receives the connections. If that node is no longer ready, another one takes
 * over.
 *
 * All nodes have the same view of the cluster, so each one computes independently which addresses it owns (choice.c).
 * The addresses are not assigned to any interface, so the kernel answers for them by proxy ARP or proxy NDP. A node
 * that loses contact with the masters stops announcing before they consider it lost. */
#pragma once

#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <uv.h>

struct announcer;

/* Starts the announcer. Call it before the first view_settle. The announcer is used only on the loop's thread, and
 * `self` must outlive it. */
struct announcer *announcer_open(uv_loop_t *loop, struct view *view,
                                 const struct network_self *self);
/* Withdraws all addresses, because without an agent nobody knows whether this node still serves them. The memory is
 * freed once the loop has closed the handles. */
void announcer_close(struct announcer *a);

/* --- choice.c, which does no I/O --- */

/* Returns the node that announces this address of the Service, or NULL if no node qualifies. With externalTrafficPolicy
 * Local, the node must have a ready endpoint. The choice is independent of other addresses, and changes only when the
 * chosen node drops out or a new node wins the address. */
istr announce_node(const struct view *v, const struct view_service *s, struct ip ip);
