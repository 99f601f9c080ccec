/* Computes the endpoints that a Service's EndpointSlices must contain, in the format of discovery.k8s.io/v1. */
#include "actors/controllers/endpoints/endpoints_internal.h"
#include "proto/object/object_fields.h"

/* Returns the zone of the pod's node, or an empty string if it has none. */
static struct str zone_of(struct world *w, const struct object *pod)
{
    const struct object *node = world_get(w, kind_node, NULL, istr_str(pod->node));
    if (!node) return (struct str){0};
    return mp_str(mp_get(object_labels(node), "topology.kubernetes.io/zone"));
}

/* Which clients should prefer an endpoint, according to spec.trafficDistribution. */
enum distribution { ANYWHERE, SAME_ZONE, SAME_NODE };

static enum distribution distribution_of(const struct object *service)
{
    struct str wanted = mp_str(doc_path(service->body, "spec.trafficDistribution"));
    return !wanted.n ? ANYWHERE : str_is(wanted, "PreferSameNode") ? SAME_NODE : SAME_ZONE;
}

/* All three conditions are written, because the API defines a missing `serving` as true. */
static void put_endpoint(struct buf *b, const struct endpoint *e, struct str zone,
                         enum distribution distribution)
{
    bool same_node = e->ready && distribution == SAME_NODE;
    bool same_zone = e->ready && distribution != ANYWHERE && zone.n;
    struct record_field hints = FIELD_MAP(
        "hints",
        FIELD_IF(same_node, FIELD_ARRAY("forNodes", RECORD(FIELD_TEXT("name", e->pod->node)))),
        FIELD_IF(same_zone, FIELD_ARRAY("forZones", RECORD(FIELD_TEXT("name", zone)))));
    record_write(b, RECORD(FIELD_ARRAY("addresses", FIELD_TEXT(NULL, e->ip)),
                           FIELD_MAP("conditions", FIELD_BOOL("ready", e->ready),
                                     FIELD_BOOL("serving", e->serving),
                                     FIELD_BOOL("terminating", e->terminating)),
                           OMIT_EMPTY(hints), OMIT_EMPTY(FIELD_TEXT("hostname", e->hostname)),
                           FIELD_TEXT("nodeName", e->pod->node),
                           FIELD_MAP("targetRef", FIELD_IDENTITY(e->pod)),
                           OMIT_EMPTY(FIELD_TEXT("zone", zone))));
}

static void add_family(const struct service *s, uint8_t family, struct slice_content *content)
{
    struct endpoint_list l = endpoints_collect(s, family, true);
    struct slice_span ports = {0};
    for (size_t i = 0; i < l.count; i++) {
        const struct endpoint *e = &l.items[i];
        struct str own = endpoint_ports(&l, e);
        const char *type = slice_address_type(e->ip);
        if (!i || !str_eq(own, endpoint_ports(&l, e - 1)))
            ports = slice_content_put_ports(content, mp_read(own.p, own.n));
        if (!type) continue;
        size_t start = content->arena.len;
        put_endpoint(&content->arena, e, zone_of(s->controller->reconciler.world, e->pod),
                     distribution_of(s->object));
        struct slice_endpoint *added = slice_content_add(content);
        added->address = e->ip;
        added->type = type;
        added->target = e->pod->id->uid;
        added->ports = ports;
        added->doc = (struct slice_span){start, content->arena.len - start};
    }
    endpoint_list_free(&l);
}

struct slice_content service_slice_content(const struct service *s)
{
    struct slice_content content = {0};
    uint8_t families[2];
    unsigned count = service_endpoint_families(s->object, families);
    for (unsigned i = 0; i < count; i++) add_family(s, families[i], &content);
    return content;
}
