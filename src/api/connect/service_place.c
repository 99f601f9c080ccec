#include "api/connect/service_place.h"

#include "actors/objects/world/world.h"
#include "api/connect/proxy_place.h"
#include "proto/node/kubelet.h"
#include "proto/node/reach.h"

void service_place_free(struct service_place *p)
{
    buf_free(&p->address);
    buf_free(&p->through);
    *p = (struct service_place){0};
}

/* Sets `out` to the endpoint's own address, for a direct connection, or fails if masters may not connect to that
 * address. This is used for an endpoint outside the cluster that an administrator has configured, and for a pod that
 * runs under a kubelet. */
static int place_direct(const struct endpoint *e, struct service_place *out, struct error *err)
{
    char ip[64];
    snprintf(ip, sizeof ip, "%.*s", STR_ARGS(e->ip));
    /* Kubernetes uses the same message. */
    if (!reach_allows(ip)) return error_set(err, E_INVALID, "address not allowed");
    bool six = strchr(ip, ':') != NULL;
    buf_printf(&out->address, "%s%s%s:%u", six ? "[" : "", ip, six ? "]" : "", e->port);
    return 0;
}

/* The pod is always looked up in the service's namespace, because an Endpoints object is only as trustworthy as its
 * author. */
static int place_of_pod(struct world *w, istr ns, const struct endpoint *e,
                        struct service_place *out, struct error *err)
{
    const struct object *pod = world_get(w, kind_pod, ns, e->pod);
    if (!pod || !pod->node)
        return error_set(err, E_NOTFOUND, "pods \"%.*s\" not found", STR_ARGS(e->pod));
    struct str node_name = istr_str(pod->node);
    const struct object *node = world_get(w, kind_node, NULL, node_name);
    if (!node) return error_set(err, E_NOTFOUND, "nodes \"%.*s\" not found", STR_ARGS(node_name));
    if (node_runs_kubelet(node)) {
        /* The pod's own IP is used, regardless of the address in the endpoint. */
        const struct endpoint own = {.ip = mp_str(status_path(pod->status, "podIP")),
                                     .port = e->port};
        return place_direct(&own, out, err);
    }
    if (node_place_find(node, &out->node, err)) return err->code;
    buf_puts(&out->address, out->node.address);
    buf_printf(&out->through, "/connect/%s/%s/%u", pod->id->ns, pod->id->name, e->port);
    return 0;
}

int service_place_find(struct world *w, struct str ns_name, struct str name, unsigned port,
                       uint32_t choice, struct service_place *out, struct error *err)
{
    istr ns = istr_find(ns_name);
    const struct object *service = ns ? world_get(w, kind_service, ns, name) : NULL;
    if (!service) return error_set(err, E_NOTFOUND, "service \"%.*s\" not found", STR_ARGS(name));
    if (mp_is(doc_path(service->body, "spec.type"), "ExternalName")) {
        struct str host = mp_str(doc_path(service->body, "spec.externalName"));
        buf_printf(&out->address, "%.*s:%u", STR_ARGS(host), port);
        return 0;
    }
    char number[16];
    struct str port_name;
    struct endpoint e;
    snprintf(number, sizeof number, "%u", port);
    int rc = service_port_name(service, str_of(number), &port_name, err);
    if (rc) return rc;
    const struct object *endpoints = world_get(w, kind_endpoints, ns, name);
    if (!endpoints)
        return error_set(err, E_NOTFOUND, "no endpoints available for service \"%.*s\"",
                         STR_ARGS(name));
    rc = endpoints_choose(endpoints, port_name, choice, &e, err);
    if (rc) return rc;
    return e.pod.n ? place_of_pod(w, ns, &e, out, err) : place_direct(&e, out, err);
}
