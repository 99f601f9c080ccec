/* Decides by which routes a node tries to reach a master's port for nodes: directly, or relayed by the API of any
 * master (proto/node/tunnel.h). These functions do no I/O. */
#pragma once

#include "node/identity/join_call.h"

enum { ROUTE_ADDRESS_MAX = 272, ROUTES_MAX = KNOWN_SHARED_MAX + 3 };
/* The timeouts of a direct route are short, because a broken network reports no error and the node must reconnect soon
 * (net/link/link.h). */
enum { ROUTE_CONNECT_MS = 1000, ROUTE_UNACKED_MS = 2000 };

struct master_route {
    char relay[ROUTE_ADDRESS_MAX]; /* The API address that relays, or "" for a direct connection. */
    unsigned connect_ms;           /* The timeout for the TCP connection. */
    unsigned unacked_ms;           /* As in struct conn_target. */
};
struct master_routes {
    struct master_route at[ROUTES_MAX]; /* The routes in the order in which they are tried. */
    unsigned count;
    /* A relay that cannot reach the master is believed, so that a dead master costs no further timeouts. */
    bool trusts_relays;
};

/* What earlier connections have shown. It is all zeros when the agent starts. */
struct route_history {
    /* The relay that worked last. It is forgotten when the leader accepts a direct connection. */
    char relay[ROUTE_ADDRESS_MAX];
    bool direct_works; /* The leader last accepted the node on a direct connection. */
    unsigned failures; /* The number of failed attempts since the leader last accepted the node. */
};

/* Lists the routes to the master whose port for nodes is at `address`. `known` is NULL for a node without a
 * certificate, which cannot use relays. */
void master_routes_plan(const struct known_masters *known, const struct route_history *history,
                        const char *address, struct master_routes *out);
/* Returns whether this API address is one of a master's own, as opposed to a shared address. */
bool master_routes_is_own_address(const struct known_masters *known, const char *api);
