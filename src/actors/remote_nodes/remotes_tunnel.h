/* Asks a node to open a tunnel (proto/node/tunnel.h). Only the core thread may call this function. */
#pragma once

#include "proto/object/object.h"

struct remote_edge;
struct remotes;

enum tunnel_outlook {
    TUNNEL_ASKED,       /* The node is connected, and has been sent the ticket. */
    TUNNEL_AWAITED,     /* The node is not connected, but is expected to connect shortly. */
    TUNNEL_NODE_LOST,   /* The node has disconnected, or has been silent for the grace period. */
    TUNNEL_UNSUPPORTED, /* The node does not exist, or does not open tunnels. */
    TUNNEL_NOT_LEADER,
};

struct tunnel_request {
    const char *node;
    struct uid ticket;
    /* The link on which the ticket was last sent. `edge` is NULL until then, and is only ever compared. */
    const struct remote_edge *edge;
    uint64_t link;
};
/* Sends the ticket to the node, unless it has already been sent on the node's current link. Call it repeatedly while
 * the tunnel is awaited, because the link may turn out to be broken and be replaced. */
enum tunnel_outlook remotes_request_tunnel(struct remotes *r, struct tunnel_request *request);
