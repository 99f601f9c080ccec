/* Gives a Gateway its own address, if its class asks for that. The address is that of a LoadBalancer Service with the
 * ports of the listeners. The proxies listen on its node ports, which no other Gateway has, and its
 * EndpointSlice leads there. The garbage collector deletes both objects with the Gateway. */
#include "actors/controllers/common/checked_create.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/gateway/gateway_internal.h"
#include "base/compare.h"
#include "base/mem.h"
#include "proto/object/owners.h"

#include <stdio.h>

enum { ENDPOINTS_MAX = 1000 }; /* The API allows no more in one EndpointSlice. */

/* FIELD_OWNERS does not fit, because the kind of a custom resource has no API version. */
#define FIELD_GATEWAY_OWNER(gateway)                                                               \
    FIELD_ARRAY("ownerReferences",                                                                 \
                RECORD(FIELD_TEXT("apiVersion", GATEWAY_GROUP "/v1"),                              \
                       FIELD_TEXT("kind", "Gateway"), FIELD_TEXT("name", object_name(gateway)),    \
                       FIELD_UID("uid", &(gateway)->id->uid), FIELD_BOOL("controller", true)))

static const struct object *find_class(const struct gateway_controller *c,
                                       const struct object *gateway)
{
    struct str name = mp_str(doc_path(gateway->body, "spec.gatewayClassName"));
    return name.n ? world_get(c->reconciler.world, gateway_kind(GATEWAY_CLASS), NULL, name) : NULL;
}

static const struct object *find_part(const struct gateway_controller *c, const struct kind *kind,
                                      const struct object *gateway)
{
    char name[GATEWAY_SERVICE_NAME];
    return world_get(c->reconciler.world, kind, gateway->id->ns,
                     gateway_service_name(&gateway->id->uid, name));
}

bool own_address_is_wanted(const struct gateway_controller *c, const struct object *gateway)
{
    const struct object *class = find_class(c, gateway);
    return class && gateway_class_is_ours(class) &&
           gateway_has_own_address(doc_path(class->body, "spec"),
                                   find_part(c, kind_service, gateway));
}

struct str *own_address_list(const struct gateway_controller *c, const struct object *gateway,
                             uint32_t *count)
{
    const struct object *service = find_part(c, kind_service, gateway);
    struct mp all = service ? status_path(service->status, "loadBalancer.ingress") : (struct mp){0};
    struct str *texts = mem_alloc((all.count + 1) * sizeof *texts);
    *count = 0;
    mp_each(it, all) {
        texts[*count] = mp_str(mp_get(it.value, "ip"));
        *count += texts[*count].n > 0;
    }
    return texts;
}

/* Takes ownership of `body`. */
static void update_part(struct work_item *item, const struct object *old, struct doc *body)
{
    if (mp_same(doc_root(old->body), doc_root(body))) {
        doc_unref(body);
        return;
    }
    struct command *update =
        command_on_version(COMMAND_UPDATE, old, item->queue->user, item->cause);
    update->body = body;
    work_item_send(item, update);
}

/* --- the Service --- */

static struct mp find_tcp_port(struct mp ports, int64_t number)
{
    mp_each(it, ports)
        if (mp_i64(mp_get(it.value, "port"), 0) == number &&
            mp_is(mp_get(it.value, "protocol"), "TCP"))
            return it.value;
    return (struct mp){0};
}

bool own_address_has_port(const struct gateway_controller *c, const struct object *gateway,
                          uint16_t port)
{
    const struct object *service = find_part(c, kind_service, gateway);
    return service &&
           mp_i64(mp_get(find_tcp_port(doc_path(service->body, "spec.ports"), port), "nodePort"),
                  0);
}

/* A port that the Service already has keeps its node port, so that its connections survive changes of other ports. */
static void list_ports(struct record_list *out, struct mp listeners, struct mp old_ports)
{
    int64_t seen[GATEWAY_LISTENERS_MAX] = {0};
    for (struct mp_iter it = mp_items(listeners);
         out->count < COUNT_OF(seen) && mp_iter_next(&it);) {
        int64_t port = mp_i64(mp_get(it.value, "port"), 0);
        char name[32];
        unsigned i = 0;
        while (i < out->count && seen[i] != port) i++;
        if (i < out->count || !gateway_listener_protocol(it.value)) continue;
        seen[i] = port;
        snprintf(name, sizeof name, "port-%d", (int)port);
        struct mp old = find_tcp_port(old_ports, port);
        record_list_add(out, RECORD(FIELD_TEXT("name", name), FIELD_TEXT("protocol", "TCP"),
                                    FIELD_INT("port", port), FIELD_INT("targetPort", port),
                                    FIELD_COPY("nodePort", old)));
    }
}

static struct str requested_ip(struct mp addresses)
{
    struct ip ip;
    mp_each(it, addresses)
        if (ip_parse(mp_str(mp_get(it.value, "value")), &ip))
            return mp_str(mp_get(it.value, "value"));
    return STR("");
}

/* Other controllers and users may label and annotate the Service too, so their keys stay. */
static void merge_pairs(struct record_list *out, struct mp old, struct mp wanted)
{
    mp_each(it, wanted) record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
    mp_each(it, old)
        if (mp_get_str(wanted, it.key).type == MP_END)
            record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
}

/* Returns NULL if no listener needs a port, because a Service must have one. `name` is empty for an update. */
static struct doc *service_body(const struct object *gateway, struct mp old, struct str name)
{
    record_list_auto struct record_list ports = {0}, labels = {0}, annotations = {0};
    struct mp spec = doc_path(gateway->body, "spec"), metadata = mp_get(old, "metadata");
    list_ports(&ports, mp_get(spec, "listeners"), mp_path(old, "spec.ports"));
    if (!ports.count) return NULL;
    merge_pairs(&labels, mp_get(metadata, "labels"), mp_path(spec, "infrastructure.labels"));
    merge_pairs(&annotations, mp_get(metadata, "annotations"),
                mp_path(spec, "infrastructure.annotations"));
    return record_doc(FIELD_EDIT(
        NULL, old,
        FIELD_EDIT("metadata", metadata, OMIT_EMPTY(FIELD_TEXT("name", name)),
                   OMIT_EMPTY(FIELD_MAP("labels", FIELD_PAIRS(&labels))),
                   OMIT_EMPTY(FIELD_MAP("annotations", FIELD_PAIRS(&annotations))),
                   FIELD_GATEWAY_OWNER(gateway)),
        /* With the policy Local, a proxy announces the address, and it sees the addresses of clients. */
        FIELD_EDIT(
            "spec", mp_get(old, "spec"), FIELD_TEXT("type", "LoadBalancer"),
            FIELD_TEXT("externalTrafficPolicy", "Local"),
            FIELD_BOOL("allocateLoadBalancerNodePorts", true), FIELD_LIST("ports", &ports),
            OMIT_EMPTY(FIELD_TEXT("loadBalancerIP", requested_ip(mp_get(spec, "addresses")))))));
}

/* An update is also checked as a new Service would be, because the Gateway's schema allows invalid labels. */
static void write_service(struct work_item *item, const struct object *gateway,
                          const struct object *old, struct str name, struct buf *invalid)
{
    struct doc *whole = service_body(gateway, (struct mp){0}, name);
    if (!whole) return;
    struct command *create = checked_create(item, kind_service, doc_root(whole), invalid);
    doc_unref(whole);
    if (!create) return;
    if (old) {
        command_free(create);
        update_part(item, old, service_body(gateway, doc_root(old->body), STR("")));
    } else {
        work_item_send(item, create);
    }
}

/* --- the EndpointSlice --- */

static void add_endpoint(struct record_list *out, const struct object *node, uint8_t ip_size)
{
    mp_each(it, status_path(node->status, "addresses")) {
        struct str address = mp_str(mp_get(it.value, "address"));
        struct ip ip;
        if (!mp_is(mp_get(it.value, "type"), "InternalIP") || !ip_parse(address, &ip) ||
            ip.size != ip_size)
            continue;
        record_list_add(out, RECORD(FIELD_ARRAY("addresses", FIELD_TEXT(NULL, address)),
                                    FIELD_MAP("conditions", FIELD_BOOL("ready", true)),
                                    FIELD_TEXT("nodeName", object_name(node))));
        return;
    }
}

static void list_endpoints(struct record_list *out, const struct map *nodes, uint8_t ip_size)
{
    mem_auto struct str *names = mem_alloc((nodes->count + 1) * sizeof *names);
    const struct object *node;
    size_t count = 0;
    for (size_t i = 0; (node = map_next(nodes, &i));) names[count++] = object_name(node);
    qsort(names, count, sizeof *names, compare_strs);
    for (size_t i = 0; i < count && out->count < ENDPOINTS_MAX; i++)
        add_endpoint(out, map_get(nodes, names[i].p, names[i].n), ip_size);
}

static struct doc *slice_body(const struct gateway_controller *c, const struct object *gateway,
                              const struct object *service, struct mp old)
{
    record_list_auto struct record_list endpoints = {0}, ports = {0};
    struct mp metadata = mp_get(old, "metadata");
    struct ip ip;
    bool six = ip_parse(mp_str(doc_path(service->body, "spec.clusterIP")), &ip) && ip.size == 16;
    list_endpoints(&endpoints, &c->proxies.nodes, six ? 16 : 4);
    mp_each(it, doc_path(service->body, "spec.ports"))
        record_list_add(&ports,
                        RECORD(FIELD_COPY("name", it.value), FIELD_COPY("protocol", it.value),
                               OMIT_EMPTY(FIELD_VALUE("port", mp_get(it.value, "nodePort")))));
    return RECORD_DOC(
        FIELD_EDIT(
            "metadata", metadata,
            FIELD_EDIT("labels", mp_get(metadata, "labels"),
                       FIELD_TEXT("endpointslice.kubernetes.io/managed-by", "gateway.logship.io"),
                       FIELD_TEXT("kubernetes.io/service-name", object_name(service))),
            FIELD_GATEWAY_OWNER(gateway)),
        FIELD_TEXT("addressType", six ? "IPv6" : "IPv4"), FIELD_LIST("endpoints", &endpoints),
        FIELD_LIST("ports", &ports));
}

/* --- reconciling --- */

static void delete_part(struct work_item *item, const struct object *part)
{
    if (part && !part->deleted_s)
        work_item_send(item, command_on(COMMAND_DELETE, part, item->queue->user, item->cause));
}

void own_address_reconcile(struct gateway_controller *c, const struct object *gateway,
                           struct work_item *item, struct buf *invalid)
{
    const struct object *service = find_part(c, kind_service, gateway);
    const struct object *slice = find_part(c, kind_endpointslice, gateway);
    char space[GATEWAY_SERVICE_NAME];
    struct str name = gateway_service_name(&gateway->id->uid, space);
    /* The class may only be being replaced, and a released address may go to another Service. */
    if (!find_class(c, gateway)) return;
    if (!own_address_is_wanted(c, gateway)) {
        delete_part(item, service);
        delete_part(item, slice);
        return;
    }
    if (service && service->deleted_s) return;
    write_service(item, gateway, service, name, invalid);
    if (!service) return;
    struct doc *body =
        slice_body(c, gateway, service, slice ? doc_root(slice->body) : (struct mp){0});
    if (slice)
        update_part(item, slice, body);
    else
        work_item_send(item, work_item_create(item, kind_endpointslice, item->ns, name, body));
}

void own_address_queue_owner(struct gateway_controller *c, const struct change *change)
{
    const struct object *part = change->before ? change->before : change->after;
    if (!gateway_is_service_name(object_name(part))) return;
    struct mp owner = body_controller(part->body);
    if (mp_is(mp_get(owner, "kind"), "Gateway"))
        work_queue_add(&c->reconciler.queue, gateway_kind(GATEWAY_GATEWAY), part->id->ns,
                       mp_str(mp_get(owner, "name")), change->revision);
}
