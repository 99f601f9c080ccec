#include "kube/gateway/gateway.h"

void gateway_ports_init(unsigned char ports[GATEWAY_PORTS])
{
    memset(ports, PORT_UNUSED, GATEWAY_PORTS);
    ports[80] = PORT_HTTP;
    ports[443] = PORT_HTTPS;
}

enum gateway_protocol gateway_listener_protocol(struct mp listener)
{
    struct mp protocol = mp_get(listener, "protocol");
    if (mp_is(protocol, "HTTP")) return PORT_HTTP;
    return mp_is(protocol, "HTTPS") ? PORT_HTTPS : PORT_UNUSED;
}

void gateway_ports_add(unsigned char ports[GATEWAY_PORTS], struct mp gateway_spec)
{
    mp_each(it, mp_get(gateway_spec, "listeners")) {
        int64_t port = mp_i64(mp_get(it.value, "port"), 0);
        if (port > 0 && port < GATEWAY_PORTS && ports[port] == PORT_UNUSED)
            ports[port] = (unsigned char)gateway_listener_protocol(it.value);
    }
}

void gateway_ports_release(unsigned char ports[GATEWAY_PORTS], int64_t port)
{
    if (port > 0 && port < GATEWAY_PORTS && port != 80 && port != 443) ports[port] = PORT_UNUSED;
}

struct gateway_fault gateway_check(struct mp spec)
{
    if (mp_path(spec, "infrastructure.parametersRef").type != MP_END)
        return (struct gateway_fault){
            "InvalidParameters",
            "Gateways of this class do not support infrastructure.parametersRef",
            {0}};
    if (mp_path(spec, "tls.frontend").type != MP_END)
        return (struct gateway_fault){
            "Invalid", "client certificates (tls.frontend) are not supported", {0}};
    if (mp_path(spec, "tls.backend").type != MP_END)
        return (struct gateway_fault){
            "Invalid", "TLS to backends (tls.backend) is not supported", {0}};
    struct mp from = mp_path(spec, "allowedListeners.namespaces.from");
    if (from.type == MP_STR && !mp_is(from, "None"))
        return (struct gateway_fault){
            "Invalid", "ListenerSets (allowedListeners) are not supported", {0}};
    return (struct gateway_fault){0};
}

/* --- one listener --- */

static struct gateway_fault check_accepted(const struct gateway_lookup *f,
                                           const struct gateway_listener *l)
{
    enum gateway_protocol protocol = gateway_listener_protocol(l->spec);
    struct mp tls = mp_get(l->spec, "tls");
    if (!protocol)
        return (struct gateway_fault){"UnsupportedProtocol",
                                      "only HTTP and HTTPS are supported, not",
                                      mp_str(mp_get(l->spec, "protocol"))};
    if (!l->port || f->ports[l->port] != protocol)
        return (struct gateway_fault){"PortUnavailable",
                                      "an older Gateway or the Ingresses already use this port of "
                                      "the nodes with a different protocol",
                                      {0}};
    if (l->hostname.n && !hostname_is_valid(l->hostname))
        return (struct gateway_fault){"UnsupportedValue", "invalid hostname:", l->hostname};
    if (l->tls && mp_is(mp_get(tls, "mode"), "Passthrough"))
        return (struct gateway_fault){"UnsupportedValue", "tls.mode must be Terminate", {0}};
    if (mp_get(tls, "options").count)
        return (struct gateway_fault){"UnsupportedValue", "tls.options are not supported", {0}};
    return (struct gateway_fault){0};
}

static struct gateway_fault check_certificate(const struct gateway_lookup *f, struct str ns,
                                              struct mp ref)
{
    struct gateway_reference r = certificate_reference(ns, ref);
    if (r.group.n || !str_is(r.kind, "Secret"))
        return (struct gateway_fault){"InvalidCertificateRef", "certificates must be Secrets, not",
                                      r.kind};
    if (!str_eq(r.ns, ns) && !f->granted(f, &r))
        return (struct gateway_fault){
            "RefNotPermitted",
            "no ReferenceGrant in its namespace allows this Gateway to use Secret", r.name};
    if (!f->secret(f, r.ns, r.name))
        return (struct gateway_fault){
            "InvalidCertificateRef",
            "there is no certificate and key (type kubernetes.io/tls) in Secret", r.name};
    return (struct gateway_fault){0};
}

static struct gateway_fault check_refs(const struct gateway_lookup *f, struct str ns,
                                       struct gateway_listener *l)
{
    struct gateway_fault fault = {0};
    struct mp kinds = mp_path(l->spec, "allowedRoutes.kinds");
    struct mp certificates = mp_path(l->spec, "tls.certificateRefs");
    bool known = gateway_listener_protocol(l->spec) != PORT_UNUSED;
    l->takes_routes = known && !kinds.count;
    mp_each(it, kinds) {
        struct mp group = mp_get(it.value, "group"), kind = mp_get(it.value, "kind");
        if ((group.type == MP_END || mp_is(group, GATEWAY_GROUP)) && mp_is(kind, "HTTPRoute"))
            l->takes_routes = known;
        else
            fault = (struct gateway_fault){"InvalidRouteKinds",
                                           "listeners accept HTTPRoutes only, not", mp_str(kind)};
    }
    if (!l->tls || fault.reason) return fault;
    if (certificates.type != MP_ARRAY || !certificates.count)
        return (struct gateway_fault){
            "InvalidCertificateRef", "tls.certificateRefs is missing", {0}};
    for (struct mp_iter it = mp_items(certificates); !fault.reason && mp_iter_next(&it);)
        fault = check_certificate(f, ns, it.value);
    return fault;
}

/* Marks both listeners as conflicting if they use the same port with different protocols or with the same hostname. */
static void check_conflict(struct gateway_listener *a, struct gateway_listener *b)
{
    struct gateway_fault fault = {0};
    if (a->port != b->port) return;
    if (!str_eq(mp_str(mp_get(a->spec, "protocol")), mp_str(mp_get(b->spec, "protocol"))))
        fault = (struct gateway_fault){
            "ProtocolConflict", "two listeners use this port with different protocols", {0}};
    else if (str_eq(a->hostname, b->hostname))
        fault = (struct gateway_fault){
            "HostnameConflict", "two listeners have the same port and hostname", {0}};
    if (fault.reason) a->conflict = b->conflict = fault;
}

unsigned gateway_listeners(const struct gateway_lookup *f, struct str ns, struct mp spec,
                           struct gateway_listener out[GATEWAY_LISTENERS_MAX])
{
    unsigned count = 0;
    struct mp_iter it = mp_items(mp_get(spec, "listeners"));
    while (count < GATEWAY_LISTENERS_MAX && mp_iter_next(&it)) {
        int64_t port = mp_i64(mp_get(it.value, "port"), 0);
        struct gateway_listener *l = &out[count];
        *l =
            (struct gateway_listener){.name = mp_str(mp_get(it.value, "name")),
                                      .hostname = mp_str(mp_get(it.value, "hostname")),
                                      .port = port > 0 && port < GATEWAY_PORTS ? (uint16_t)port : 0,
                                      .tls = gateway_listener_protocol(it.value) == PORT_HTTPS,
                                      .spec = it.value};
        l->accepted = check_accepted(f, l);
        l->refs = check_refs(f, ns, l);
        for (unsigned i = 0; i < count; i++) check_conflict(&out[i], l);
        count++;
    }
    return count;
}
