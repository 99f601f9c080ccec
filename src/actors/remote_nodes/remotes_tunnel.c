#include "actors/remote_nodes/remotes_tunnel.h"

#include "actors/remote_nodes/remotes_internal.h"
#include "proto/node/tunnel.h"
#include "proto/object/condition.h"

/* If a node's connection closes only after a tunnel was requested over it, it has probably lost its NAT mapping, and
 * the node reconnects at its next heartbeat. If it closed earlier, the agent has more likely stopped. */
static bool node_is_expected(const struct remote *remote, const struct object *node,
                             const struct tunnel_request *request)
{
    bool silent = mp_is(mp_get(status_condition(node->status, "Ready"), "status"), "Unknown");
    return request->edge || (!remote->left && !silent);
}

enum tunnel_outlook remotes_request_tunnel(struct remotes *r, struct tunnel_request *request)
{
    if (!system_leads(r->options.system)) return TUNNEL_NOT_LEADER;
    const struct object *node = world_get(r->world, kind_node, NULL, str_of(request->node));
    if (!node || !tunnel_fingerprint(node).n) return TUNNEL_UNSUPPORTED;
    struct remote *remote = remote_of(r, istr_of(request->node));
    if (!remote->edge)
        return node_is_expected(remote, node, request) ? TUNNEL_AWAITED : TUNNEL_NODE_LOST;
    if (request->edge != remote->edge || request->link != remote->link)
        remotes_queue(remote->edge, remote->link, NODE_MESSAGE_TUNNEL_DIAL)->uid = request->ticket;
    request->edge = remote->edge;
    request->link = remote->link;
    return TUNNEL_ASKED;
}
