/* Converts the pods of a Service into endpoints. This part is the same for Endpoints and EndpointSlices. */
#include "actors/controllers/common/pods.h"
#include "actors/controllers/endpoints/endpoints_internal.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/object/doc_split.h"
#include "proto/record/record.h"
#include "proto/scalar/address.h"

static int endpoint_compare(const void *left, const void *right)
{
    const struct endpoint *a = left, *b = right;
    int order = str_cmp(a->ip, b->ip);
    return order ? order : str_cmp(object_name(a->pod), object_name(b->pod));
}

static int64_t port_named(struct mp container, struct str name, struct str protocol)
{
    for (struct mp_iter p = mp_items(mp_get(container, "ports")); mp_iter_next(&p);) {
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
    for (struct mp_iter it = mp_items(ports); mp_iter_next(&it);) {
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
    record_write(b, FIELD_LIST(NULL, &list));
}

/* A pod has a name in the Service's DNS domain only if its spec.subdomain is the name of the Service. */
static struct str endpoint_hostname(const struct object *service, const struct object *pod)
{
    struct str domain = mp_str(doc_path(pod->body, "spec.subdomain"));
    if (!domain.n || !str_eq(domain, object_name(service))) return (struct str){0};
    return mp_str(doc_path(pod->body, "spec.hostname"));
}

unsigned service_endpoint_families(const struct object *service, uint8_t out[2])
{
    unsigned count = 0;
    for (struct mp_iter it = mp_items(doc_path(service->body, "spec.ipFamilies"));
         count < 2 && mp_iter_next(&it);)
        out[count++] = mp_is(it.value, "IPv6") ? FAMILY_6 : FAMILY_4;
    if (!count) out[count++] = ANY_FAMILY;
    return count;
}

/* Returns the pod's address of this family. If it has none, returns its primary address if `others` is set, and an
 * empty string otherwise. */
static struct str pod_address(const struct object *pod, uint8_t family, bool others)
{
    struct ip ip;
    struct str first = mp_str(status_path(pod->status, "podIP"));
    if (family == ANY_FAMILY || (ip_parse(first, &ip) && ip.size == family)) return first;
    for (struct mp_iter it = mp_items(status_path(pod->status, "podIPs")); mp_iter_next(&it);) {
        struct str other = mp_str(status_value(pod->status, mp_get(it.value, "ip")));
        if (ip_parse(other, &ip) && ip.size == family) return other;
    }
    return others ? first : (struct str){0};
}

static struct endpoint endpoint_of(const struct object *pod, bool in_any_state)
{
    bool serving = pod_is_ready(pod), terminating = pod->deleted_s != 0;
    return (struct endpoint){.pod = pod,
                             .ready = in_any_state || (serving && !terminating),
                             .serving = serving,
                             .terminating = terminating};
}

/* Sets the hostname and the ports of endpoint `i`. They are copied from the previous endpoint if its pod has the same
 * spec, which is nearly always the case. */
static void endpoint_read_spec(struct endpoint_list *l, size_t i, const struct object *service)
{
    struct endpoint *e = &l->items[i];
    const struct doc *body = e->pod->body, *previous = i ? e[-1].pod->body : NULL;
    if (previous && (previous == body ||
                     (body->part_count && doc_spec_part(previous) == doc_spec_part(body)))) {
        e->hostname = e[-1].hostname;
        e->ports = e[-1].ports;
        e->ports_len = e[-1].ports_len;
        return;
    }
    e->hostname = endpoint_hostname(service, e->pod);
    e->ports = l->arena.len;
    put_ports(&l->arena, service, e->pod);
    e->ports_len = l->arena.len - e->ports;
}

struct endpoint_list endpoints_collect(const struct service *s, uint8_t family,
                                       bool with_terminating)
{
    struct endpoint_list l = {.items = mem_alloc((s->pods.count + 1) * sizeof *l.items)};
    bool in_any_state = mp_bool(doc_path(s->object->body, "spec.publishNotReadyAddresses"), false);
    /* A single-stack headless Service accepts any family, so that the DNS names of pods also work in clusters where
     * Services and pods use different families. */
    bool others =
        service_is_headless(s->object) && doc_path(s->object->body, "spec.ipFamilies").count < 2;
    struct object *pod;
    for (size_t i = 0; (pod = map_next(&s->pods, &i));) {
        struct str ip = pod_address(pod, family, others);
        if (!ip.n || (pod->deleted_s && !with_terminating && !in_any_state)) continue;
        l.items[l.count] = endpoint_of(pod, in_any_state);
        l.items[l.count++].ip = ip;
    }
    qsort(l.items, l.count, sizeof *l.items, endpoint_compare);
    for (size_t i = 0; i < l.count; i++) endpoint_read_spec(&l, i, s->object);
    return l;
}

static int endpoint_compare_ready(const void *left, const void *right)
{
    const struct endpoint *a = left, *b = right;
    return a->ready != b->ready ? (a->ready ? -1 : 1) : endpoint_compare(left, right);
}

bool endpoint_list_truncate(struct endpoint_list *l, size_t max)
{
    if (l->count <= max) return false;
    qsort(l->items, l->count, sizeof *l->items, endpoint_compare_ready);
    l->count = max;
    qsort(l->items, l->count, sizeof *l->items, endpoint_compare);
    return true;
}

void endpoint_list_free(struct endpoint_list *l)
{
    mem_free(l->items);
    buf_free(&l->arena);
}

struct str endpoint_ports(const struct endpoint_list *l, const struct endpoint *e)
{
    return (struct str){l->arena.data + e->ports, e->ports_len};
}
