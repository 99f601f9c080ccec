/* The objects by which pods find the masters. */
#include "actors/controllers/bootstrap_objects.h"

#include "actors/controllers/common/object_body.h"

enum { HTTPS_PORT = 443 };

struct master_address {
    struct str host;
    uint64_t port;
};

/* Splits "host:port", also with an IPv6 address in brackets. */
static bool split_address(const char *address, struct master_address *out)
{
    const char *colon = strrchr(address, ':');
    if (!colon || !str_to_u64(str_of(colon + 1), &out->port)) return false;
    struct str host = {address, (size_t)(colon - address)};
    if (host.n > 2 && host.p[0] == '[') host = (struct str){host.p + 1, host.n - 2};
    out->host = host;
    return true;
}

/* Masters on different machines use the same port; those of 'logship up' have one each. Finds the
 * first master of the group with this number: its port is that of no earlier master. */
static bool group_begin(const struct system_options *o, unsigned number, struct master_address *out)
{
    struct master_address earlier;
    for (unsigned i = 0; i < o->api_count; i++) {
        bool known = !split_address(o->api_addresses[i], out);
        for (unsigned k = 0; k < i && !known; k++)
            known = split_address(o->api_addresses[k], &earlier) && earlier.port == out->port;
        if (!known && !number--) return true;
    }
    return false;
}

/* The next master of the group that answers, from *at on. */
static bool group_next(const struct bootstrap_facts *f, uint64_t port, unsigned *at,
                       struct master_address *out)
{
    while (*at < f->options->api_count) {
        unsigned i = (*at)++;
        bool gone = f->masters_gone >> i & 1;
        if (!gone && split_address(f->options->api_addresses[i], out) && out->port == port)
            return true;
    }
    return false;
}

/* Pods cannot reach masters on loopback, but the node leads them there. */
static struct str reachable_host(const struct bootstrap_facts *f, struct str host)
{
    struct ip ip;
    bool hidden = f->node_address.n && ip_parse(host, &ip) && ip.size == 4 && ip_is_loopback(ip);
    return hidden ? f->node_address : host;
}

static void put_port(struct buf *b, uint64_t port, uint64_t target)
{
    mp_put_map(b, target ? 4 : 3);
    body_put_text(b, "name", STR("https"));
    mp_put_z(b, "port");
    mp_put_uint(b, port);
    body_put_text(b, "protocol", STR("TCP"));
    if (!target) return;
    mp_put_z(b, "targetPort");
    mp_put_uint(b, target);
}

struct doc *masters_service(const struct bootstrap_facts *f, unsigned number)
{
    struct master_address first;
    (void)number;
    if (!group_begin(f->options, 0, &first)) return NULL;
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 2);
    mp_put_z(&b, "metadata");
    mp_put_map(&b, 1);
    mp_put_z(&b, "labels");
    mp_put_map(&b, 2);
    body_put_text(&b, "component", STR("apiserver"));
    body_put_text(&b, "provider", STR("kubernetes"));
    mp_put_z(&b, "spec");
    mp_put_map(&b, 3);
    mp_put_z(&b, "ports");
    mp_put_array(&b, 1);
    put_port(&b, HTTPS_PORT, first.port);
    body_put_text(&b, "sessionAffinity", STR("None"));
    body_put_text(&b, "type", STR("ClusterIP"));
    return doc_from_buf(&b);
}

static void put_label(struct buf *b, const char *key, const char *value)
{
    mp_put_z(b, "metadata");
    mp_put_map(b, 1);
    mp_put_z(b, "labels");
    mp_put_map(b, 1);
    body_put_text(b, key, str_of(value));
}

/* False: no master of the group answers. */
static bool put_subset(struct buf *b, const struct bootstrap_facts *f, uint64_t port)
{
    struct master_address master;
    uint32_t addresses = 0;
    unsigned at = 0;
    size_t start = b->len;
    mp_put_map(b, 2);
    mp_put_z(b, "addresses");
    size_t mark = mp_begin(b);
    for (; group_next(f, port, &at, &master); addresses++) {
        mp_put_map(b, 1);
        mp_put_z(b, "ip");
        mp_put_str(b, reachable_host(f, master.host));
    }
    mp_end_array(b, mark, addresses);
    mp_put_z(b, "ports");
    mp_put_array(b, 1);
    put_port(b, port, 0);
    if (!addresses) b->len = start;
    return addresses;
}

/* Masters that serve at the same port share a subset. */
struct doc *masters_endpoints(const struct bootstrap_facts *f, unsigned number)
{
    buf_auto struct buf b = BUF_INIT;
    struct master_address first;
    uint32_t subsets = 0;
    (void)number;
    if (!f->options->api_count) return NULL;
    mp_put_map(&b, 2);
    put_label(&b, "endpointslice.kubernetes.io/skip-mirror", "true"); /* see masters_slice */
    mp_put_z(&b, "subsets");
    size_t all = mp_begin(&b);
    for (unsigned i = 0; group_begin(f->options, i, &first); i++)
        subsets += put_subset(&b, f, first.port);
    mp_end_array(&b, all, subsets);
    return doc_from_buf(&b);
}

/* All endpoints of an EndpointSlice share its ports, so each port needs a slice of its own, which
 * stays while none of its masters answers. */
struct doc *masters_slice(const struct bootstrap_facts *f, unsigned number)
{
    struct master_address first, master;
    uint32_t count = 0;
    unsigned at = 0;
    if (!group_begin(f->options, number, &first)) return NULL;
    bool six = memchr(first.host.p, ':', first.host.n);
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 4);
    put_label(&b, "kubernetes.io/service-name", "kubernetes");
    body_put_text(&b, "addressType", six ? STR("IPv6") : STR("IPv4"));
    mp_put_z(&b, "endpoints");
    size_t mark = mp_begin(&b);
    for (; group_next(f, first.port, &at, &master); count++) {
        mp_put_map(&b, 2);
        mp_put_z(&b, "addresses");
        mp_put_array(&b, 1);
        mp_put_str(&b, reachable_host(f, master.host));
        mp_put_z(&b, "conditions");
        mp_put_map(&b, 1);
        mp_put_z(&b, "ready");
        mp_put_bool(&b, true);
    }
    mp_end_array(&b, mark, count);
    mp_put_z(&b, "ports");
    mp_put_array(&b, 1);
    put_port(&b, first.port, 0);
    return doc_from_buf(&b);
}
