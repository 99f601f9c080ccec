/* Opens a TLS connection from a master to the server of a node, either directly or through a tunnel
 * (proto/node/tunnel.h).
 *
 * The direct connection is preferred, because it depends on no other master. A tunnel is requested as soon as the
 * direct connection fails or seems to be dropped by a firewall, and the first of the two to open is used. Nothing is
 * remembered between connections, so a change in the network takes effect immediately. */
#pragma once

#include "api/connect/service_dialer.h"
#include "base/error.h"
#include "net/tls/node_client.h"

struct conn;
struct object;

/* What a master must know about a node in order to reach its server. */
struct node_place {
    struct node_client client;
    char address[280];
    /* The fingerprint that the server's certificate must have, or "" if the node opens no tunnels. */
    char fingerprint[65];
};
int node_place_find(const struct object *node, struct node_place *out, struct error *err);

/* Receives either an open connection, on which it must set an owner, or NULL and an error that names cause and fix. */
typedef void node_dial_then(void *arg, struct conn *c, const struct error *err);
/* Starts connecting, and later calls `then` exactly once. It waits at most `timeout_ms` for any one step, and less if
 * the node is evidently unreachable. */
void node_dial(const struct service_dialer_options *options, const struct node_place *node,
               unsigned timeout_ms, node_dial_then *then, void *arg);
