/* Converts the pods of a Service into endpoints. This part is the same for Endpoints and EndpointSlices. */
#include "actors/controllers/common/pods.h"
#include "actors/controllers/endpoints/endpoints_internal.h"
#include "proto/object/condition.h"
#include "proto/object/doc_split.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/address.h"

/* The IP families, each identified by the size of its addresses in bytes. ANY_FAMILY stands for a Service that an older
 * version stored without spec.ipFamilies. */
enum { ANY_FAMILY, FAMILY_4 = 4, FAMILY_6 = 16 };

bool service_is_headless(const struct object *service)
{
    struct str address = mp_str(doc_path(service->body, "spec.clusterIP"));
    /* An ExternalName Service has no cluster IP. */
    return !address.n || str_is(address, "None");
}

bool service_is_external(const struct object *service)
{
    return mp_is(doc_path(service->body, "spec.type"), "ExternalName");
}

static int64_t port_named(struct mp container, struct str name, struct str protocol)
{
    mp_each(p, mp_get(container, "ports")) {
        struct str proto = mp_str(mp_get(p.value, "protocol"));
        if (!proto.n) proto = STR("TCP");
        if (str_eq(mp_str(mp_get(p.value, "name")), name) && str_eq(proto, protocol))
            return mp_i64(mp_get(p.value, "containerPort"), 0);
    }
    return 0;
}

/* Returns the number of the named port of a container or sidecar, or 0 if the pod has no such port. */
static int64_t container_port(const struct object *pod, struct str name, struct str protocol)
{
    int64_t port = 0;
    struct mp spec = doc_path(pod->body, "spec");
    for (struct mp_iter c = mp_items(mp_get(spec, "containers")); !port && mp_iter_next(&c);)
        port = port_named(c.value, name, protocol);
    for (struct mp_iter c = mp_items(mp_get(spec, "initContainers")); !port && mp_iter_next(&c);)
        if (container_is_sidecar(c.value)) port = port_named(c.value, name, protocol);
    return port;
}

static int64_t target_port(struct mp port, const struct object *pod, struct str protocol)
{
    struct mp target = mp_get(port, "targetPort");
    if (target.type == MP_STR) return container_port(pod, mp_str(target), protocol);
    int64_t own = mp_i64(mp_get(port, "port"), 0), n = mp_i64(target, 0);
    return n ? n : own;
}

/* Appends the Service's ports as resolved for this pod. A named target port that the pod does not define is omitted. */
static void put_ports(struct buf *b, const struct object *service, const struct object *pod)
{
    record_list_auto struct record_list list = {0};
    struct mp ports = doc_path(service->body, "spec.ports");
    mp_each(it, ports) {
        struct str name = mp_str(mp_get(it.value, "name")),
                   protocol = mp_str(mp_get(it.value, "protocol"));
        if (!protocol.n) protocol = STR("TCP");
        int64_t number = target_port(it.value, pod, protocol);
        if (number <= 0) continue;
        record_list_add(
            &list, RECORD(OMIT_EMPTY(FIELD_TEXT("appProtocol", mp_get(it.value, "appProtocol"))),
                          OMIT_EMPTY(FIELD_TEXT("name", name)), FIELD_INT("port", number),
                          FIELD_TEXT("protocol", protocol)));
    }
    slice_put_ports(b, record_list_end(&list));
}

/* A pod has a name in the Service's DNS domain only if its spec.subdomain is the name of the Service. */
static struct str endpoint_hostname(const struct object *service, const struct object *pod)
{
    struct str domain = mp_str(doc_path(pod->body, "spec.subdomain"));
    if (!domain.n || !str_eq(domain, object_name(service))) return (struct str){0};
    return mp_str(doc_path(pod->body, "spec.hostname"));
}

/* Returns the pod's address of this family. If it has none, returns its primary address if `others` is set, and an
 * empty string otherwise. */
static struct str pod_address(const struct object *pod, uint8_t family, bool others)
{
    struct ip ip;
    struct str first = mp_str(status_path(pod->status, "podIP"));
    if (family == ANY_FAMILY || (ip_parse(first, &ip) && ip.size == family)) return first;
    mp_each(it, status_path(pod->status, "podIPs")) {
        struct str other = mp_str(status_value(pod->status, mp_get(it.value, "ip")));
        if (ip_parse(other, &ip) && ip.size == family) return other;
    }
    return others ? first : (struct str){0};
}

struct endpoint_reader endpoint_reader_of(struct service *s)
{
    struct mp spec = doc_path(s->object->body, "spec");
    struct endpoint_reader r = {.service = s,
                                .publishes_unready =
                                    mp_bool(mp_get(spec, "publishNotReadyAddresses"), false),
                                .distribution = mp_str(mp_get(spec, "trafficDistribution"))};
    if (service_has_auto_topology(s)) r.distribution = (struct str){0};
    for (struct mp_iter it = mp_items(mp_get(spec, "ipFamilies"));
         r.family_count < 2 && mp_iter_next(&it);)
        r.families[r.family_count++] = mp_is(it.value, "IPv6") ? FAMILY_6 : FAMILY_4;
    if (!r.family_count) r.families[r.family_count++] = ANY_FAMILY;
    /* A single-stack headless Service accepts any family, so that the DNS names of pods also work in clusters where
     * Services and pods use different families. */
    r.accepts_any_family = r.family_count == 1 && service_is_headless(s->object);
    return r;
}

void endpoint_reader_free(struct endpoint_reader *r)
{
    buf_free(&r->ports);
    buf_free(&r->encoded);
}

/* The hostname and the ports of the previous pod are kept if it has the same spec, which is nearly always the case. */
static void read_spec(struct endpoint_reader *r, const struct object *pod)
{
    const struct doc *body = pod->body;
    if (r->body &&
        (r->body == body || (body->part_count && doc_spec_part(r->body) == doc_spec_part(body))))
        return;
    r->body = body;
    r->hostname = endpoint_hostname(r->service->object, pod);
    buf_clear(&r->ports);
    put_ports(&r->ports, r->service->object, pod);
}

/* Returns the zone whose clients should use the endpoint, or an empty string. */
static struct str zone_to_serve(struct endpoint_reader *r, struct service_pod *p, struct str zone,
                                bool ready)
{
    struct service *s = r->service;
    if (ready && service_has_auto_topology(s)) {
        struct str served = zone_hints_put(&s->hints, &p->hint, zone);
        return s->gives_zone_hints ? served : (struct str){0};
    }
    zone_hints_remove(&s->hints, &p->hint);
    return ready && r->distribution.n ? zone : (struct str){0};
}

/* All three conditions are written, because the API defines a missing `serving` as true. */
static struct str encode_endpoint(struct endpoint_reader *r, struct service_pod *p,
                                  const struct object *pod, struct str ip, bool ready)
{
    struct world *w = r->service->controller->reconciler.world;
    struct str zone = endpoint_zone(world_get(w, kind_node, NULL, istr_str(pod->node)));
    struct str served = zone_to_serve(r, p, zone, ready);
    bool same_node = ready && str_is(r->distribution, "PreferSameNode");
    struct record_field hints = FIELD_MAP(
        "hints",
        FIELD_IF(same_node, FIELD_ARRAY("forNodes", RECORD(FIELD_TEXT("name", pod->node)))),
        FIELD_IF(served.n, FIELD_ARRAY("forZones", RECORD(FIELD_TEXT("name", served)))));
    buf_clear(&r->encoded);
    record_write(&r->encoded,
                 RECORD(FIELD_ARRAY("addresses", FIELD_TEXT(NULL, ip)),
                        FIELD_MAP("conditions", FIELD_BOOL("ready", ready),
                                  FIELD_BOOL("serving", pod_is_ready(pod)),
                                  FIELD_BOOL("terminating", pod->deleted_s)),
                        OMIT_EMPTY(hints), OMIT_EMPTY(FIELD_TEXT("hostname", r->hostname)),
                        FIELD_TEXT("nodeName", pod->node),
                        FIELD_MAP("targetRef", FIELD_IDENTITY(pod)),
                        OMIT_EMPTY(FIELD_TEXT("zone", zone))));
    return buf_str(&r->encoded);
}

/* The old endpoints are released last, so that one that is still wanted keeps its place. */
static void replace_endpoints(struct service *s, struct slice_endpoint *held[2],
                              struct slice_endpoint *const next[2])
{
    for (unsigned i = 0; i < 2; i++) {
        slice_set_release(&s->slices, held[i]);
        held[i] = next[i];
    }
}

void endpoint_reader_read(struct endpoint_reader *r, struct service_pod *p,
                          const struct object *pod)
{
    struct service *s = r->service;
    struct slice_endpoint *next[2] = {0};
    bool ready = r->publishes_unready || (pod_is_ready(pod) && !pod->deleted_s);
    read_spec(r, pod);
    for (unsigned i = 0; i < r->family_count; i++) {
        struct str ip = pod_address(pod, r->families[i], r->accepts_any_family);
        enum slice_type type = slice_type_of(ip);
        if (type == SLICE_NO_TYPE) continue;
        struct str encoded = encode_endpoint(r, p, pod, ip, ready);
        next[i] = slice_set_put(&s->slices, type, buf_str(&r->ports), encoded);
    }
    if (!next[0] && !next[1]) zone_hints_remove(&s->hints, &p->hint);
    /* Only slices list a terminating pod, so that it can keep serving until other pods are available. */
    bool has_address = !pod->deleted_s || r->publishes_unready;
    p->address =
        address_list_set(&s->addresses, p->address, p->id, has_address ? next[0] : NULL, ready);
    replace_endpoints(s, p->endpoints, next);
}

void endpoint_reader_finish(struct endpoint_reader *r)
{
    struct service *s = r->service;
    struct slice_endpoint *next[2] = {0};
    const size_t *counts = s->slices.addresses;
    for (unsigned i = 0; i < r->family_count; i++) {
        enum slice_type type = r->families[i] == FAMILY_6 ? SLICE_IPV6 : SLICE_IPV4;
        size_t count = r->family_count > 1 ? counts[type] : counts[SLICE_IPV4] + counts[SLICE_IPV6];
        if (count || service_is_external(s->object)) continue;
        buf_auto struct buf ports = BUF_INIT;
        slice_put_ports(&ports, (struct mp){0});
        next[i] = slice_set_put(&s->slices, type, buf_str(&ports), (struct str){0});
    }
    replace_endpoints(s, s->placeholders, next);
}
