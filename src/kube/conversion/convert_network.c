/* Conversion functions for the beta versions of Ingresses and EndpointSlices, which differ from the stored form by more
 * than field names. */
#include "kube/conversion/convert.h"
#include "proto/record/record.h"
#include "proto/schema/schema_tables.h"

/* Kubernetes shows servicePort 0 for a backend that refers to a resource, so a port of 0 does not indicate a
 * Service. */
static bool backend_has_service(struct mp name, struct mp port)
{
    return mp_str(name).n || port.type == MP_STR || mp_i64(port, 0);
}

convert_fn convert_ingress_backend;
/* The fields serviceName and servicePort of the beta versions correspond to the object `service` in the stable
 * version. */
void convert_ingress_backend(enum conversion how, struct mp object, struct buf *out)
{
    struct mp service = mp_get(object, "service"), name, port;
    struct record_field resource = FIELD_COPY("resource", object);
    if (how == TO_STORED) {
        name = mp_get(object, "serviceName"), port = mp_get(object, "servicePort");
        struct record_field port_field = FIELD_MAP(
            "port", OMIT_EMPTY(FIELD_VALUE(port.type == MP_STR ? "name" : "number", port)));
        record_write(out, RECORD(FIELD_IF(backend_has_service(name, port),
                                          FIELD_MAP("service", FIELD_TEXT("name", name),
                                                    OMIT_EMPTY(port_field))),
                                 resource));
        return;
    }
    name = mp_get(service, "name"), port = mp_path(service, "port.name");
    if (!mp_str(port).n) port = mp_path(service, "port.number");
    record_write(out,
                 RECORD(OMIT_EMPTY(FIELD_VALUE("serviceName", name)),
                        FIELD_IF(name.type != MP_END, OMIT_EMPTY(FIELD_VALUE("servicePort", port))),
                        resource));
}

/* ---- endpoint slices */

static const char topology_zone[] = "topology.kubernetes.io/zone";
static const char topology_host[] = "kubernetes.io/hostname";

/* Converts a beta endpoint, which has its zone and hostname as labels in `topology`. The zone moves to the field
 * `zone`, and the hostname is dropped if it equals nodeName. The remaining labels go to `deprecatedTopology`. */
static void endpoint_put_stored(struct mp object, struct buf *out)
{
    struct mp labels = mp_get(object, "topology"), host = mp_get(labels, topology_host);
    bool repeats_node = host.type != MP_END && mp_same(host, mp_get(object, "nodeName"));
    struct record_field rest =
        FIELD_EDIT("deprecatedTopology", labels, FIELD_REMOVED(topology_zone),
                   FIELD_IF(repeats_node, FIELD_REMOVED(topology_host)));
    record_write(out, RECORD(FIELD_OTHERS(object), FIELD_REMOVED("topology"),
                             OMIT_EMPTY(FIELD_VALUE("zone", mp_get(labels, topology_zone))),
                             OMIT_EMPTY(rest)));
}

static struct record_field label_unless_given(struct mp labels, const char *key, struct mp value)
{
    return FIELD_IF(mp_get(labels, key).type == MP_END, OMIT_EMPTY(FIELD_VALUE(key, value)));
}

static void endpoint_put_beta(struct mp object, struct buf *out)
{
    struct mp labels = mp_get(object, "deprecatedTopology");
    struct record_field topology =
        FIELD_MAP("topology", FIELD_ITEMS_OF(labels),
                  label_unless_given(labels, topology_zone, mp_get(object, "zone")),
                  label_unless_given(labels, topology_host, mp_get(object, "nodeName")));
    record_write(out, RECORD(FIELD_OTHERS(object), FIELD_REMOVED("zone"), FIELD_REMOVED("hints"),
                             FIELD_REMOVED("deprecatedTopology"), OMIT_EMPTY(topology)));
}

convert_fn convert_endpoint;
void convert_endpoint(enum conversion how, struct mp object, struct buf *out)
{
    (how == TO_STORED ? endpoint_put_stored : endpoint_put_beta)(object, out);
}
