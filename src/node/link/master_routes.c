#include "node/link/master_routes.h"

#include <stdio.h>

enum {
    /* A relayed node often has a slow uplink, on which streams delay and displace the packets of its link. */
    RELAY_UNACKED_MS = 4000,
    RELAY_CONNECT_MS = 1500,
    /* A node that has needed a relay still tries the direct route first, so that it notices an opened firewall. */
    DOUBTFUL_CONNECT_MS = 200,
};

static void routes_add_relay(struct master_routes *routes, const char *relay)
{
    for (unsigned i = 0; i < routes->count; i++)
        if (strcmp(routes->at[i].relay, relay) == 0) return;
    struct master_route *route = &routes->at[routes->count++];
    snprintf(route->relay, sizeof route->relay, "%s", relay);
    route->connect_ms = RELAY_CONNECT_MS;
    route->unacked_ms = RELAY_UNACKED_MS;
}

void master_routes_plan(const struct known_masters *known, const struct route_history *history,
                        const char *address, struct master_routes *out)
{
    const unsigned count = known ? known->count : 0;
    out->at[0] = (struct master_route){.connect_ms = history->relay[0] ? DOUBTFUL_CONNECT_MS
                                                                       : ROUTE_CONNECT_MS,
                                       .unacked_ms = ROUTE_UNACKED_MS};
    out->count = 1;
    /* After a whole round of failures, it may be the relay that is cut off. */
    out->trusts_relays = history->failures < count;
    /* When a leader dies, all nodes reconnect at once. Those with a direct route must not double the handshakes that
     * the other masters have to perform. */
    if (!count || (history->direct_works && out->trusts_relays)) return;
    /* One lost packet at startup must not make a node use a relay, from which it may also derive another address. */
    if (!history->relay[0] && !history->failures) return;
    routes_add_relay(out, history->relay);
    for (unsigned i = 0; i < known->shared_count; i++) routes_add_relay(out, known->shared[i]);
    unsigned own = 0;
    while (own < count && strcmp(known->node[own], address) != 0) own++;
    // NOLINTNEXTLINE(clang-analyzer-core.DivideZero): the function has returned if count is 0
    routes_add_relay(out, known->api[own < count ? own : history->failures % count]);
}

bool master_routes_is_own_address(const struct known_masters *known, const char *api)
{
    for (unsigned i = 0; i < known->count; i++)
        if (strcmp(known->api[i], api) == 0) return true;
    return false;
}
