/* Declares what masters and nodes must agree on so that a node needs only outgoing connections. These functions do no
 * I/O.
 *
 * A tunnel takes the place of one connection from a master to a node's server (node_message.h has the messages):
 *
 *   1. The master connects to the leader's port for nodes, and sends tunnel_request.
 *   2. The leader sends tunnel_dial, with a random ticket, on the node's link.
 *   3. The node opens another connection to the leader, and sends tunnel_dialed with the ticket.
 *   4. The leader responds to the master with tunnel_open, and then copies bytes between the two connections.
 *   5. The master and the node's server perform their usual TLS handshake through the tunnel.
 *
 * Every tunnel has its own TCP connections, so TCP's flow control bounds its memory, and a stalled tunnel delays
 * neither the link nor other tunnels.
 *
 * A node that cannot connect to a master's port for nodes has any master's API relay the connection (RELAY_PATH). TLS
 * again runs end to end, so the leader authenticates the node in the same way as on a direct connection. */
#pragma once

#include "proto/object/object.h"

/* A GET with "Upgrade: tcp" turns the connection into one to the master whose port for nodes has the address in the
 * parameter `to`. The response is 503 if that master is unknown or unreachable. */
#define RELAY_PATH "/logship/relay"

/* An agent that opens tunnels reports this condition. Its message is TUNNEL_MESSAGE followed by the fingerprint of the
 * server's certificate. Private addresses repeat from one network to the next, so only the fingerprint tells a master
 * that it has reached the right node. A condition is used because masters of every version store it. */
#define TUNNEL_CONDITION "TunnelSupported"
#define TUNNEL_MESSAGE   "the node opens tunnels to its server, whose certificate has the SHA-256 "

enum { TUNNEL_FINGERPRINT_DIGITS = 64 };

/* Returns the fingerprint of the certificate of the node's server, or an empty slice if the node opens no tunnels. */
struct str tunnel_fingerprint(const struct object *node);
