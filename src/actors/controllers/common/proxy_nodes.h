/* The nodes that are proxies for Ingresses and Gateways and ready, whose addresses go into the
 * statuses of these. Core thread only. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_PROXY_NODES_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_PROXY_NODES_H

#include "actors/objects/world/world.h"
#include "base/map.h"

struct proxy_nodes {
    struct map nodes; /* name -> struct object */
};

void proxy_nodes_restore(struct proxy_nodes *p, struct world *w); /* from all nodes */
void proxy_nodes_free(struct proxy_nodes *p);
/* A change of a Node. True: the addresses are other ones now. */
bool proxy_nodes_follow(struct proxy_nodes *p, const struct change *change);

/* The addresses, sorted; the texts live as long as the nodes' versions. Free the array. */
struct str *proxy_nodes_addresses(const struct proxy_nodes *p, uint32_t *count);

#endif
