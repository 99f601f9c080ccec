/* Tracks the ready nodes that act as proxies for Ingresses and Gateways. The addresses of these nodes are published in
 * the status of each Ingress and Gateway. Only the core thread may use it. */
#pragma once

#include "actors/objects/world/world.h"
#include "base/map.h"

struct proxy_nodes {
    struct map nodes; /* Maps a node name to its struct object. */
};

/* Frees the contents and leaves the set empty and usable. */
void proxy_nodes_free(struct proxy_nodes *p);
/* Applies a change of a Node. Returns true if the list of addresses has changed. */
bool proxy_nodes_follow(struct proxy_nodes *p, const struct change *change);

/* Returns the sorted addresses. The strings point into the current versions of the nodes and are valid as long as those
 * are. The caller frees the array with mem_free. */
struct str *proxy_nodes_addresses(const struct proxy_nodes *p, uint32_t *count);
