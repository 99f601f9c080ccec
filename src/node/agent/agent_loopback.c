/* Lets pods reach masters that listen on this machine's loopback addresses, as the masters of `logship up` do. Such a
 * machine runs several nodes, each with its own address. */
#include "node/agent/agent.h"

#include "base/trace.h"
#include "node/host/pod_network/pod_loopback.h"
#include "node/network/host_ports.h"

void agent_network_open_pod_loopback(struct agent *a, const char *text)
{
    struct ip ip;
    if (a->network.loopback_masters && ip_parse(str_of(text), &ip)) pod_loopback_open(ip);
}

void agent_network_open_loopback(struct agent *a)
{
    struct agent_network *n = &a->network;
    char device[POD_DEVICE_NAME];
    struct error err = {0};
    struct agent_pod *p;
    bool local = ip_is_loopback(a->masters.path.own_ip);
    if (!local || n->loopback_masters || !n->pods.range_count) return;
    pod_device_name(n->pods.ranges[0], device);
    if (pod_loopback_guard(device, &err) < 0) {
        trace_warn("node", "pods do not reach the masters: %s", err.text);
        return;
    }
    n->loopback_masters = true;
    for (size_t i = 0; (p = map_next(&a->pods, &i));)
        agent_network_open_pod_loopback(a, p->brief.ip);
}

void agent_host_ports(const struct agent *a, const struct pod_brief *b, const struct ip ips[2])
{
    const struct pod_network *pods = &a->network.pods;
    struct host_ports_pod pod = {.device = a->network.device,
                                 .ranges = pods->ranges,
                                 .range_count = pods->range_count,
                                 .spec = doc_path(b->body, "spec")};
    struct error err = {0};
    if (!a->network.loopback_masters) return;
    for (unsigned i = 0; i < 2; i++) pod.ips[i] = ips ? ips[i] : pods->ranges[i].first;
    if (!ips)
        node_host_ports_close(&pod);
    else if (node_host_ports_open(&pod, &err) < 0)
        trace_warn("node", "the host ports of pod %s/%s may lead to a pod of another node: %s",
                   b->ns, b->name, err.text);
}
