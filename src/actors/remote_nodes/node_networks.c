#include "actors/remote_nodes/node_networks.h"

#include "proto/node/kubelet.h"

static struct map *network_group_of(struct node_networks *n, const struct object *node)
{
    const bool is_agent = node && node_runs_agent(node);
    if (!node || (!is_agent && !node_runs_kubelet(node))) return NULL;
    /* The annotation may be left over, so it does not excuse a node in the cluster's own network. */
    const bool is_accepted =
        mp_is(mp_get(doc_path(node->body, "metadata.annotations"), PROVIDERS_ANNOTATION), "true");
    if (!is_agent) return is_accepted ? NULL : &n->groups[NODE_NETWORK_KUBELET];
    if (node_has_own_network(node)) return is_accepted ? NULL : &n->groups[NODE_NETWORK_OWN];
    return &n->groups[network_providers_of(node, NULL)];
}

void node_networks_change(struct node_networks *n, const struct object *before,
                          const struct object *after)
{
    struct map *from = network_group_of(n, before), *to = network_group_of(n, after);
    if (from == to) return;
    istr name = istr_get(object_name(after ? after : before));
    if (from) map_del(from, name, strlen(name));
    if (to) map_put(to, name, strlen(name), (void *)name);
}

void node_networks_clear(struct node_networks *n)
{
    for (unsigned i = 0; i < NODE_NETWORK_GROUPS; i++) map_free(&n->groups[i]);
    *n = (struct node_networks){0};
}
