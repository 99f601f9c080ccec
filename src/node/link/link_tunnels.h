/* The node's side of a tunnel (proto/node/tunnel.h): it opens a connection to the leader when the leader asks. */
#pragma once

#include "node/link/master_link.h"

/* Handles tunnel_dial. The connection takes the same route as the link, and is passed to the `tunnel` callback. */
void link_tunnels_dial(struct master_link *l, const struct uid *ticket);
/* Abandons the connections that are still being opened. */
void link_tunnels_cancel(struct masters *m);
