/* Builds the `kubernetes` Service, its Endpoints and its EndpointSlices, through which pods reach the masters. */
#include "actors/controllers/bootstrap_objects.h"

#include "proto/object/object_fields.h"

enum { HTTPS_PORT = 443 };

struct master_address {
    struct str host;
    uint64_t port;
};

/* Splits "host:port". The host may be an IPv6 address in brackets. */
static bool split_address(const char *address, struct master_address *out)
{
    const char *colon = strrchr(address, ':');
    if (!colon || !str_to_u64(str_of(colon + 1), &out->port)) return false;
    struct str host = {address, (size_t)(colon - address)};
    if (host.n > 2 && host.p[0] == '[') host = (struct str){host.p + 1, host.n - 2};
    out->host = host;
    return true;
}

/* Finds the first master of the group with this number, where a group consists of the masters that use the same port.
 * Masters on different machines share one port, whereas each master of `logship up` has a different one. Returns false
 * if there is no such group. */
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

/* Finds the next reachable master with this port, starting at index *at. Returns false if there is none. */
static bool group_next(const struct bootstrap_info *f, uint64_t port, unsigned *at,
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

/* Pods cannot reach a master's loopback address, so they get the address of the node, which forwards their
 * connections. */
static struct str reachable_host(const struct bootstrap_info *f, struct str host)
{
    struct ip ip;
    bool hidden = f->node_address.n && ip_parse(host, &ip) && ip.size == 4 && ip_is_loopback(ip);
    return hidden ? f->node_address : host;
}

#define FIELD_LABEL(key, value) FIELD_MAP("metadata", FIELD_MAP("labels", FIELD_TEXT(key, value)))
#define FIELD_HTTPS_PORT(port, target)                                                             \
    FIELD_ARRAY("ports", RECORD(FIELD_TEXT("name", "https"), FIELD_UINT("port", port),             \
                                FIELD_TEXT("protocol", "TCP"),                                     \
                                OMIT_EMPTY(FIELD_UINT("targetPort", target))))

struct doc *masters_service(const struct bootstrap_info *f, unsigned number)
{
    struct master_address first;
    (void)number;
    if (!group_begin(f->options, 0, &first)) return NULL;
    return RECORD_DOC(
        FIELD_MAP("metadata", FIELD_MAP("labels", FIELD_TEXT("component", "apiserver"),
                                        FIELD_TEXT("provider", "kubernetes"))),
        FIELD_MAP("spec", FIELD_TEXT("internalTrafficPolicy", "Cluster"),
                  FIELD_HTTPS_PORT(HTTPS_PORT, first.port), FIELD_TEXT("sessionAffinity", "None"),
                  FIELD_TEXT("type", "ClusterIP")));
}

/* Masters that serve on the same port share a subset. */
struct doc *masters_endpoints(const struct bootstrap_info *f, unsigned number)
{
    record_list_auto struct record_list subsets = {0};
    struct master_address first, master;
    (void)number;
    if (!f->options->api_count) return NULL;
    for (unsigned i = 0; group_begin(f->options, i, &first); i++) {
        record_list_auto struct record_list addresses = {0};
        for (unsigned at = 0; group_next(f, first.port, &at, &master);)
            record_list_add(&addresses, RECORD(FIELD_TEXT("ip", reachable_host(f, master.host))));
        if (!addresses.count) continue;
        record_list_add(
            &subsets, RECORD(FIELD_LIST("addresses", &addresses), FIELD_HTTPS_PORT(first.port, 0)));
    }
    /* The Endpoints must not be mirrored, because masters_slice builds the EndpointSlices. */
    return RECORD_DOC(FIELD_LABEL("endpointslice.kubernetes.io/skip-mirror", "true"),
                      FIELD_LIST("subsets", &subsets));
}

/* All endpoints of an EndpointSlice share its ports, so each port needs a separate slice. A slice remains even while
 * none of its masters is reachable. */
struct doc *masters_slice(const struct bootstrap_info *f, unsigned number)
{
    record_list_auto struct record_list endpoints = {0};
    struct master_address first, master;
    if (!group_begin(f->options, number, &first)) return NULL;
    bool six = memchr(first.host.p, ':', first.host.n);
    for (unsigned at = 0; group_next(f, first.port, &at, &master);)
        record_list_add(
            &endpoints,
            RECORD(FIELD_ARRAY("addresses", FIELD_TEXT(NULL, reachable_host(f, master.host))),
                   FIELD_MAP("conditions", FIELD_BOOL("ready", true))));
    return RECORD_DOC(FIELD_LABEL("kubernetes.io/service-name", "kubernetes"),
                      FIELD_TEXT("addressType", six ? "IPv6" : "IPv4"),
                      FIELD_LIST("endpoints", &endpoints), FIELD_HTTPS_PORT(first.port, 0));
}
