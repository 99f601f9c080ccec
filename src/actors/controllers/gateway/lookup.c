#include "actors/controllers/gateway/gateway_internal.h"

static struct world *world_of(const struct gateway_lookup *f)
{
    return container_of(f, struct gateway_controller, lookup)->reconciler.world;
}

static struct mp labels_of(const struct gateway_lookup *f, struct str ns)
{
    const struct object *o = world_get(world_of(f), kind_namespace, NULL, ns);
    return o ? object_labels(o) : (struct mp){0};
}

static bool is_granted(const struct gateway_lookup *f, const struct gateway_reference *r)
{
    const struct kind *grants = gateway_kind(GATEWAY_GRANT);
    istr ns = istr_find(r->ns);
    struct actor *a = ns ? world_first(world_of(f), grants, ns) : NULL;
    while (a && !grant_allows(doc_path(a->object->body, "spec"), r)) a = world_next(a, ns);
    return a;
}

static bool wants_tls(struct mp port)
{
    struct mp protocol = mp_get(port, "appProtocol");
    return mp_is(protocol, "https") || mp_is(protocol, "HTTPS") ||
           mp_is(protocol, "kubernetes.io/wss");
}

static enum gateway_service find_service(const struct gateway_lookup *f, struct str ns,
                                         struct str name, int64_t port)
{
    istr space = istr_find(ns);
    const struct object *o = space ? world_get(world_of(f), kind_service, space, name) : NULL;
    if (!o || mp_is(doc_path(o->body, "spec.type"), "ExternalName")) return SERVICE_ABSENT;
    mp_each(it, doc_path(o->body, "spec.ports")) {
        struct mp protocol = mp_get(it.value, "protocol");
        bool tcp = protocol.type == MP_END || mp_is(protocol, "TCP");
        if (tcp && mp_i64(mp_get(it.value, "port"), 0) == port)
            return wants_tls(it.value) ? SERVICE_WANTS_TLS : SERVICE_FOUND;
    }
    return SERVICE_WITHOUT_PORT;
}

static bool has_secret(const struct gateway_lookup *f, struct str ns, struct str name)
{
    istr space = istr_find(ns);
    struct object *o = space ? world_get(world_of(f), kind_secret, space, name) : NULL;
    return o && secret_is_for_tls(o) &&
           certificate_is_good(container_of(f, struct gateway_controller, lookup), o);
}

void gateway_lookup_init(struct gateway_controller *c)
{
    c->lookup = (struct gateway_lookup){.labels = labels_of,
                                        .granted = is_granted,
                                        .service = find_service,
                                        .secret = has_secret,
                                        .ports = c->ports};
}

bool gateway_class_is_ours(const struct object *class)
{
    return class && mp_is(doc_path(class->body, "spec.controllerName"), GATEWAY_CONTROLLER);
}

bool gateway_is_ours(const struct gateway_controller *c, const struct object *gateway)
{
    struct world *w = c->reconciler.world;
    struct str class = mp_str(doc_path(gateway->body, "spec.gatewayClassName"));
    return class.n && gateway_class_is_ours(world_get(w, gateway_kind(GATEWAY_CLASS), NULL, class));
}

const struct object *gateway_served(const struct gateway_controller *c, istr ns, struct str name)
{
    struct world *w = c->reconciler.world;
    const struct object *o = ns ? world_get(w, gateway_kind(GATEWAY_GATEWAY), ns, name) : NULL;
    return o && gateway_is_ours(c, o) ? o : NULL;
}
