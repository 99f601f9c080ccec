/* Manages the VXLAN device for pod traffic between nodes, and its nftables rules. VXLAN (port 8472) does not
 * authenticate senders, so one rule accepts its packets only from the addresses of nodes. Another clamps the TCP MSS to
 * the tunnel's MTU. The functions block. */
#pragma once

#include "base/error.h"
#include "node/network/routes/peers.h"

/* Creates the VXLAN device and rewrites its nftables rules if any of these routes needs the tunnel. Removes both if
 * none does. */
int tunnel_prepare(const struct network_self *self, const struct peer_routes *routes,
                   struct error *err);
void tunnel_remove(const struct network_self *self);

/* Stores the addresses of this machine in *out and returns their number. The caller frees *out with mem_free. */
size_t own_links(struct own_link **out);

/* Appends the tunnel's rules as input for nft. It does no I/O. */
void tunnel_rules(const struct network_self *self, const struct peer_routes *routes,
                  struct buf *out);
