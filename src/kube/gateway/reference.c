#include "kube/gateway/gateway.h"

bool grant_allows(struct mp grant_spec, const struct gateway_reference *r)
{
    bool from = false, to = false;
    for (struct mp_iter it = mp_items(mp_get(grant_spec, "from")); !from && mp_iter_next(&it);)
        from = mp_is(mp_get(it.value, "group"), GATEWAY_GROUP) &&
               str_eq(mp_str(mp_get(it.value, "kind")), r->from_kind) &&
               str_eq(mp_str(mp_get(it.value, "namespace")), r->from_ns);
    for (struct mp_iter it = mp_items(mp_get(grant_spec, "to"));
         from && !to && mp_iter_next(&it);) {
        struct str name = mp_str(mp_get(it.value, "name"));
        to = str_eq(mp_str(mp_get(it.value, "group")), r->group) &&
             str_eq(mp_str(mp_get(it.value, "kind")), r->kind) &&
             (!name.n || str_eq(name, r->name));
    }
    return from && to;
}

static struct str text_or(struct mp v, struct str otherwise)
{
    return v.type == MP_STR ? v.s : otherwise;
}

static struct gateway_reference reference(const char *from, struct str ns, struct mp ref,
                                          struct str kind)
{
    return (struct gateway_reference){.from_kind = str_of(from),
                                      .from_ns = ns,
                                      .group = text_or(mp_get(ref, "group"), STR("")),
                                      .kind = text_or(mp_get(ref, "kind"), kind),
                                      .ns = text_or(mp_get(ref, "namespace"), ns),
                                      .name = mp_str(mp_get(ref, "name"))};
}

struct gateway_reference certificate_reference(struct str ns, struct mp certificate_ref)
{
    return reference("Gateway", ns, certificate_ref, STR("Secret"));
}

struct gateway_fault backend_check(const struct gateway_lookup *f, struct str ns,
                                   struct mp backend_ref)
{
    struct gateway_reference r = reference("HTTPRoute", ns, backend_ref, STR("Service"));
    int64_t port = mp_i64(mp_get(backend_ref, "port"), 0);
    if (r.group.n || !str_is(r.kind, "Service"))
        return (struct gateway_fault){"InvalidKind", "backends must be Services, not", r.kind};
    if (!str_eq(r.ns, ns) && !f->granted(f, &r))
        return (struct gateway_fault){
            "RefNotPermitted",
            "no ReferenceGrant in its namespace allows this route to use Service", r.name};
    switch (f->service(f, r.ns, r.name, port)) {
    case SERVICE_ABSENT:
        return (struct gateway_fault){"BackendNotFound", "there is no Service", r.name};
    case SERVICE_WITHOUT_PORT:
        return (struct gateway_fault){"BackendNotFound",
                                      "the backendRef's port is not a TCP port of Service", r.name};
    case SERVICE_WANTS_TLS:
        return (struct gateway_fault){
            "UnsupportedProtocol",
            "TLS to backends is not supported, but is required by the appProtocol of Service",
            r.name};
    default:
        return (struct gateway_fault){0};
    }
}

static struct gateway_fault mirrors_check(const struct gateway_lookup *f, struct str ns,
                                          struct mp filters)
{
    struct gateway_fault fault = {0};
    for (struct mp_iter it = mp_items(filters); !fault.reason && mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "type"), "RequestMirror"))
            fault = backend_check(f, ns, mp_path(it.value, "requestMirror.backendRef"));
    return fault;
}

struct gateway_fault route_check_refs(const struct gateway_lookup *f, struct str ns,
                                      struct mp route_spec)
{
    struct gateway_fault fault = {0};
    struct mp rules = mp_get(route_spec, "rules");
    for (struct mp_iter r = mp_items(rules); !fault.reason && mp_iter_next(&r);) {
        struct mp backends = mp_get(r.value, "backendRefs");
        fault = mirrors_check(f, ns, mp_get(r.value, "filters"));
        for (struct mp_iter b = mp_items(backends); !fault.reason && mp_iter_next(&b);) {
            fault = backend_check(f, ns, b.value);
            if (!fault.reason) fault = mirrors_check(f, ns, mp_get(b.value, "filters"));
        }
    }
    return fault;
}
