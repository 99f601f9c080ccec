#include "node/network/explain/explain_internal.h"

#include "node/host/interface.h"
#include "node/host/pod_network/pod_device.h"

static const struct view_pod *pod_at(const struct view *v, struct ip ip)
{
    struct view_pod *pod;
    for (size_t i = 0; (pod = view_next_pod(v, &i));)
        if (ip_equal(pod->ips[0], ip) || ip_equal(pod->ips[1], ip)) return pod;
    return NULL;
}

/* Returns the node that has this address, or whose pod CIDR contains it. *is_pod is set in the second case. */
static const struct view_node *node_at(const struct view *v, struct ip ip, bool *is_pod)
{
    struct view_node *n;
    for (size_t i = 0; (n = view_next_node(v, &i));) {
        for (unsigned k = 0; k < n->ip_count; k++)
            if (ip_equal(n->ips[k], ip)) return *is_pod = false, n;
        for (unsigned k = 0; k < n->range_count; k++)
            if (ip_range_contains(n->ranges[k], ip)) return *is_pod = true, n;
    }
    return NULL;
}

/* A plugin may ignore the pod CIDRs of nodes, and the view has pods only while there are policies. */
static enum place place_beside_plugin(const struct explaining *x, struct ip ip)
{
    const struct network_self *self = x->self;
    const struct view_pod *pod = pod_at(x->view, ip);
    bool is_pod = false;
    (void)node_at(x->view, ip, &is_pod);
    for (unsigned i = 0; i < 2; i++) {
        if (ip_equal(self->ips[i], ip) ||
            ip_equal(pod_device_address(self->ranges[i], self->providers), ip))
            return PLACE_NODE;
        is_pod |= ip_range_contains(self->plugin_ranges[i], ip);
    }
    if (pod) return pod->node == self->node ? PLACE_OWN_POD : PLACE_POD;
    return is_pod ? PLACE_POD : PLACE_OUTSIDE;
}

enum place place_of(const struct explaining *x, struct ip ip)
{
    bool is_pod;
    if (x->self->providers & PROVIDERS_EXTERNAL_PODS) return place_beside_plugin(x, ip);
    for (unsigned i = 0; i < 2; i++) {
        if (ip_equal(x->self->ips[i], ip)) return PLACE_NODE;
        if (!x->self->ranges[i].first.size || !ip_range_contains(x->self->ranges[i], ip)) continue;
        return ip_equal(ip_range_at(x->self->ranges[i], 1), ip) ? PLACE_NODE : PLACE_OWN_POD;
    }
    return node_at(x->view, ip, &is_pod) && is_pod ? PLACE_POD : PLACE_OUTSIDE;
}

void put_place(const struct explaining *x, struct ip ip, struct buf *out)
{
    bool is_pod;
    const struct view_pod *pod = pod_at(x->view, ip);
    const struct view_node *n = node_at(x->view, ip, &is_pod);
    if (place_of(x, ip) == PLACE_NODE)
        buf_puts(out, "this node");
    else if (ip_is_loopback(ip))
        buf_puts(out, "this machine");
    else if (pod)
        buf_printf(out, "pod %s/%s on node %s", pod->ns, pod->name, pod->node ? pod->node : "?");
    else if (x->self->providers & PROVIDERS_EXTERNAL_PODS && (!n || is_pod))
        buf_puts(out, place_of(x, ip) == PLACE_POD ? "a pod" : "outside of cluster-cidr");
    else if (n)
        buf_printf(out, "%s %s", is_pod ? "a pod on node" : "node", n->name);
    else
        buf_puts(out, "outside of the cluster");
}

/* Checks the policies at one pod's end of the connection, and reports the deciding one. Returns true if the connection
 * is allowed. */
static bool side_is_open(struct explaining *x, struct ip pod_ip, enum policy_direction d,
                         const struct judged_connection *c)
{
    static const char *const does[] = {"takes", "opens"};
    const struct view_pod *pod = pod_at(x->view, pod_ip);
    if (!pod) return true; /* The masters send no pods while there are no policies. */
    struct judgement j = judge_decide(&x->judge, pod, d, c);
    if (j.verdict == VERDICT_ALLOWED)
        buf_printf(x->out, "      pod %s/%s %s it by network policy %s/%s\n", pod->ns, pod->name,
                   does[d], j.ns, j.name);
    if (j.verdict == VERDICT_DENIED)
        buf_printf(x->out,
                   "      DROPPED: network policy %s/%s isolates pod %s/%s for %s, and no policy "
                   "allows this\n",
                   j.ns, j.name, pod->ns, pod->name, d == INGRESS ? "ingress" : "egress");
    return j.verdict != VERDICT_DENIED;
}

bool path_is_open(struct explaining *x, const struct target *to, uint8_t protocol)
{
    struct judged_connection c = {x->from, to->ip, protocol, to->port};
    enum place place = place_of(x, to->ip);
    bool is_pod = x->from_place == PLACE_OWN_POD || x->from_place == PLACE_POD;
    if (x->self->providers & PROVIDERS_EXTERNAL_POLICIES) return true;
    if (ip_equal(x->from, to->ip)) return true; /* A pod can always reach itself. */
    if (is_pod && !side_is_open(x, x->from, EGRESS, &c)) return false;
    /* Policies cannot block a node from reaching its own pods. */
    if (x->from_place == PLACE_NODE && place == PLACE_OWN_POD) return true;
    /* If the client is not a pod, a pod on another node sees this node's address as the source. */
    if (!is_pod && place == PLACE_POD) c.from = x->self->ips[to->ip.size == 16];
    return side_is_open(x, to->ip, INGRESS, &c);
}
