/* Parses the bodies of network records into the entries of the view. */
#include "node/network/view/view_internal.h"

#include "base/mem.h"
#include "proto/record/layout.h"

static uint32_t item_count(struct mp list)
{
    return list.type == MP_ARRAY ? list.count : 0;
}

/* Returns the addresses in status.loadBalancer.ingress whose packets reach the node with their destination unchanged,
 * which excludes those with ipMode Proxy. */
static struct ip *parse_balancer_ips(struct mp list, unsigned *count)
{
    *count = 0;
    if (!item_count(list)) return NULL;
    struct ip *ips = mem_zalloc(list.count * sizeof *ips);
    mp_each(it, list) {
        bool proxied = mp_is(mp_get(it.value, "ipMode"), "Proxy");
        if (!proxied && ip_parse(mp_str(mp_get(it.value, "ip")), &ips[*count])) ++*count;
    }
    return ips;
}

static struct view_port *parse_ports(struct mp list, unsigned *count)
{
    struct network_port port;
    *count = 0;
    if (!item_count(list)) return NULL;
    struct view_port *ports = mem_zalloc(list.count * sizeof *ports);
    mp_each(it, list)
        if (network_port_read(it.value, &port))
            ports[(*count)++] = (struct view_port){.name = istr_get(port.name),
                                                   .protocol = port.protocol,
                                                   .port = (uint16_t)port.port,
                                                   .node_port = port.node_port,
                                                   .h2c = port.h2c};
    return ports;
}

/* --- nodes --- */

void view_node_clear(struct view_node *n)
{
    mem_free(n->ips);
    mem_free(n->ranges);
    n->ips = NULL, n->ranges = NULL;
    n->ip_count = n->range_count = 0;
}

bool view_parse_node(struct view_node *n, struct mp body)
{
    struct network_node node = {0};
    view_node_clear(n);
    if (record_read(&network_node_layout, body, &node, NULL)) return false;
    n->ips = network_ips_read(node.addresses, &n->ip_count);
    n->ranges = network_ranges_read(node.ranges, &n->range_count);
    n->zone = istr_get(node.zone);
    n->is_proxy = node.is_proxy;
    n->may_announce = node.may_announce;
    n->is_kubelet = node.is_kubelet;
    return true;
}

/* --- services --- */

void view_service_clear(struct view_service *s)
{
    service_spec_free(&s->spec);
    mem_free(s->balancer_ips);
    mem_free(s->ports);
    s->balancer_ips = NULL, s->ports = NULL;
    s->balancer_ip_count = s->port_count = 0;
    s->exists = false;
}

bool view_parse_service(struct view_service *s, struct mp body)
{
    struct network_service service = {0};
    view_service_clear(s);
    if (record_read(&network_service_layout, body, &service, NULL) || service.spec.type != MP_MAP)
        return false;
    service_spec_read(service.spec, &s->spec);
    s->type = s->spec.is_external_name      ? SERVICE_EXTERNAL_NAME
              : s->spec.cluster_ips[0].size ? SERVICE_CLUSTER_IP
                                            : SERVICE_HEADLESS;
    s->ports = parse_ports(service.ports, &s->port_count);
    s->balancer_ips = parse_balancer_ips(service.balancers, &s->balancer_ip_count);
    s->announced = service.announced;
    s->has_other_proxy = service.has_other_proxy;
    s->exists = true;
    return true;
}

/* --- slices --- */

void view_slice_clear(struct view_slice *s)
{
    mem_free(s->ports);
    mem_free(s->endpoints);
    mem_free(s->hostnames);
    mem_free(s->hints);
    s->ports = NULL, s->endpoints = NULL, s->hostnames = NULL, s->hints = NULL;
    s->port_count = s->endpoint_count = 0;
}

/* Computes how much space the hostnames and topology hints of a slice need. */
static void measure_info(struct network_slice all, size_t *text, size_t *names)
{
    struct network_endpoint e;
    *text = *names = 0;
    while (network_slice_next(&all, &e)) {
        *text += e.hostname.n + (e.hostname.n > 0);
        *names += item_count(e.zones) ? item_count(e.zones) + 1 : 0;
        *names += item_count(e.nodes) ? item_count(e.nodes) + 1 : 0;
    }
}

static const istr *put_names(struct mp list, istr **at)
{
    if (!item_count(list)) return NULL;
    istr *first = *at;
    mp_each(it, list) *(*at)++ = istr_get(mp_str(it.value));
    *(*at)++ = NULL;
    return first;
}

static void parse_endpoints(struct view_slice *s, struct network_slice all)
{
    size_t text_size, name_count;
    uint32_t node_count = 0;
    measure_info(all, &text_size, &name_count);
    istr *nodes = mem_zalloc((all.node_names.count + 1) * sizeof *nodes);
    mp_each(it, all.node_names) nodes[node_count++] = istr_get(mp_str(it.value));
    char *text = s->hostnames = mem_alloc(text_size + 1);
    istr *names = s->hints = mem_alloc((name_count + 1) * sizeof *names);
    s->endpoints = mem_zalloc((all.endpoint_count + 1) * sizeof *s->endpoints);
    for (struct network_endpoint e; network_slice_next(&all, &e);) {
        struct view_endpoint *v = &s->endpoints[s->endpoint_count++];
        *v = (struct view_endpoint){.ip = e.ip, .flags = e.flags};
        if (e.node < node_count) v->node = nodes[e.node];
        v->zones = put_names(e.zones, &names);
        v->nodes = put_names(e.nodes, &names);
        if (!e.hostname.n) continue;
        v->hostname = memcpy(text, e.hostname.p, e.hostname.n);
        text[e.hostname.n] = '\0';
        text += e.hostname.n + 1;
    }
    mem_free(nodes);
}

bool view_parse_slice(struct view_slice *s, struct mp body, struct str *service)
{
    struct network_slice slice;
    view_slice_clear(s);
    if (!network_slice_read(body, &slice)) return false;
    *service = slice.service;
    s->ip_size = slice.ip_size;
    s->cluster = slice.cluster.n ? istr_get(slice.cluster) : NULL;
    s->is_fallback = slice.is_fallback;
    s->is_headless = slice.is_headless;
    s->ports = parse_ports(slice.ports, &s->port_count);
    parse_endpoints(s, slice);
    return true;
}

/* --- pods --- */

/* Pods from one template have equal labels, so they share a single document. */
static struct doc *share_labels(struct view *v, struct mp labels)
{
    struct doc *d = labels.type == MP_MAP ? doc_new(labels.raw.p, labels.raw.n) : doc_empty();
    struct doc *known = map_get(&v->labels, doc_digest(d), sizeof(struct digest));
    if (!known) {
        map_put(&v->labels, doc_digest(d), sizeof(struct digest), d);
        return doc_ref(d);
    }
    doc_unref(d);
    return doc_ref(known);
}

static void drop_labels(struct view *v, struct doc *labels)
{
    if (!labels) return;
    /* Only the map and this pod hold references. */
    bool last = atomic_load(&labels->refs) == 2;
    if (last) doc_unref(map_del(&v->labels, doc_digest(labels), sizeof(struct digest)));
    doc_unref(labels);
}

void view_pod_clear(struct view *v, struct view_pod *p)
{
    drop_labels(v, p->labels);
    mem_free(p->ports);
    p->labels = NULL, p->ports = NULL, p->port_count = 0;
    memset(p->ips, 0, sizeof p->ips);
}

bool view_parse_pod(struct view *v, struct view_pod *p, struct mp body)
{
    struct network_pod pod = {0};
    unsigned n = 0;
    view_pod_clear(v, p);
    if (record_read(&network_pod_layout, body, &pod, NULL)) return false;
    p->labels = share_labels(v, pod.labels);
    for (struct mp_iter it = mp_items(pod.addresses); n < 2 && mp_iter_next(&it);)
        n += ip_parse(mp_str(it.value), &p->ips[n]);
    p->node = istr_get(pod.node);
    p->ports = parse_ports(pod.ports, &p->port_count);
    return true;
}
