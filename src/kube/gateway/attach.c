#include "kube/gateway/gateway.h"

#include "kube/selector/selector.h"
#include "proto/object/namespace_labels.h"

bool parent_ref_names_gateway(struct mp parent_ref, struct str ns, struct str gateway_ns,
                              struct str gateway)
{
    struct mp group = mp_get(parent_ref, "group"), kind = mp_get(parent_ref, "kind");
    struct mp other = mp_get(parent_ref, "namespace");
    return (group.type == MP_END || mp_is(group, GATEWAY_GROUP)) &&
           (kind.type == MP_END || mp_is(kind, "Gateway")) &&
           str_eq(mp_str(mp_get(parent_ref, "name")), gateway) &&
           str_eq(other.type == MP_STR ? other.s : ns, gateway_ns);
}

static bool is_named(const struct gateway_listener *l, struct mp parent_ref)
{
    struct mp section = mp_get(parent_ref, "sectionName"), port = mp_get(parent_ref, "port");
    return (section.type == MP_END || str_eq(mp_str(section), l->name)) &&
           (port.type == MP_END || mp_i64(port, 0) == l->port);
}

static bool selects(struct mp selector, struct str ns, struct mp labels)
{
    struct selector *s = NULL;
    buf_auto struct buf all = BUF_INIT;
    namespace_labels_put(ns, labels, &all);
    bool yes = !selector_from_doc(selector, &s, NULL) && selector_matches(s, mp_read_buf(&all));
    selector_free(s);
    return yes;
}

static bool allows(const struct gateway_lookup *f, const struct gateway_listener *l,
                   struct str gateway_ns, struct str route_ns)
{
    struct mp namespaces = mp_path(l->spec, "allowedRoutes.namespaces");
    struct mp from = mp_get(namespaces, "from");
    if (!l->takes_routes) return false;
    if (mp_is(from, "All")) return true;
    if (mp_is(from, "Selector"))
        return selects(mp_get(namespaces, "selector"), route_ns, f->labels(f, route_ns));
    return str_eq(gateway_ns, route_ns);
}

static bool shares_host(const struct gateway_listener *l, struct mp hostnames)
{
    bool shares = hostnames.type != MP_ARRAY || !hostnames.count;
    for (struct mp_iter it = mp_items(hostnames); !shares && mp_iter_next(&it);)
        shares = hostname_intersection(l->hostname, mp_str(it.value)).p;
    return shares;
}

uint64_t gateway_attach(const struct gateway_lookup *f, struct str gateway_ns,
                        const struct gateway_listener *listeners, unsigned count,
                        struct str route_ns, struct mp route_spec, struct mp parent_ref,
                        struct gateway_fault *why)
{
    uint64_t attached = 0;
    bool named = false, allowed = false;
    for (unsigned i = 0; i < count; i++) {
        const struct gateway_listener *l = &listeners[i];
        if (!is_named(l, parent_ref)) continue;
        named = true;
        if (!allows(f, l, gateway_ns, route_ns)) continue;
        allowed = true;
        if (shares_host(l, mp_get(route_spec, "hostnames"))) attached |= UINT64_C(1) << i;
    }
    *why = (struct gateway_fault){0};
    if (!named)
        *why = (struct gateway_fault){
            "NoMatchingParent", "the Gateway has no listener with this sectionName and port", {0}};
    else if (!allowed)
        *why = (struct gateway_fault){"NotAllowedByListeners",
                                      "allowedRoutes of the Gateway's listeners does not allow "
                                      "routes of this namespace or kind",
                                      {0}};
    else if (!attached)
        *why = (struct gateway_fault){"NoMatchingListenerHostname",
                                      "no listener has a hostname in common with this route",
                                      {0}};
    return attached;
}
