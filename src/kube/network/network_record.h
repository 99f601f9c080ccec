/* Records that tell nodes what they need to know to serve the cluster's network. Masters make them
 * from objects of the API and send them as a stream (api/network); nodes keep them in a view
 * (node/network/view).
 *
 * A record is its length, 4 bytes, big-endian, and a msgpack array: [type, namespace, name, body].
 * It holds all that nodes need of one object, so it replaces an earlier record of the same type,
 * namespace and name. The body is nil when the object has gone or concerns nodes no more; else it is an
 * array, one of the structs below, whose layouts stand in network_layouts.c.
 *
 * The body of REVISION is an integer; namespace and name are empty. The masters have sent all changes
 * up to this revision of the cluster. A fifth element is the writer's NETWORK_VERSION:
 * nodes need everything anew when it has grown.
 *
 * Pure. Readers take nothing on trust: a record may come from a damaged file. */
#ifndef LOGSHIP_KUBE_NETWORK_NETWORK_RECORD_H
#define LOGSHIP_KUBE_NETWORK_NETWORK_RECORD_H

#include "proto/object/object.h"
#include "proto/record/layout.h"
#include "proto/scalar/address.h"

enum network_type {
    NETWORK_NODE = 1,
    NETWORK_NAMESPACE,
    NETWORK_SERVICE,
    NETWORK_SLICE,
    NETWORK_POLICY,
    NETWORK_POD,
    NETWORK_INGRESS,
    NETWORK_CLASS,
    NETWORK_REVISION,
    /* In the order of enum gateway_kind. Masters and agents of earlier releases do not know these. */
    NETWORK_GATEWAY_CLASS,
    NETWORK_GATEWAY,
    NETWORK_ROUTE,
    NETWORK_GRANT,
    NETWORK_TYPES
};
/* What a REVISION says the writer knows. It grows with each new type, and with each new member that nodes
 * need also of objects that do not change. */
enum { NETWORK_VERSION = NETWORK_TYPES + 1 };

/* Nodes with this label, "true", are proxies for Ingresses. Nodes cannot set it themselves. */
#define INGRESS_NODE_LABEL "node-restriction.kubernetes.io/ingress"
/* spec.controller of the IngressClasses that these proxies serve. */
#define INGRESS_CONTROLLER "logship.io/ingress"
/* The condition of Services whose external address the cluster's nodes announce. */
#define LOAD_BALANCER_CONDITION "logship.io/Announced"
/* The class of an Ingress; empty: it has none. */
struct str ingress_class_of(const struct object *ingress);
/* Is it a proxy for Ingresses? */
bool node_is_ingress_proxy(const struct object *node);

/* The type of the records about objects of this kind, or 0: nodes need none. */
enum network_type network_type_of(const struct kind *kind);
const struct kind *
network_kind_of(enum network_type type); /* NULL: its records are about no object */
/* Appends the record of the object; `o` NULL or without interest for nodes: a record without body,
 * about the object that `id` names. */
void network_record_write(const struct ident *id, const struct object *o, struct buf *out);
/* `types`: NETWORK_VERSION, or what the view knows. */
void network_record_write_revision(uint64_t revision, unsigned types, struct buf *out);

struct network_record {
    enum network_type type;
    struct str ns, name;
    struct mp body;    /* MP_NIL: gone */
    uint64_t revision; /* of REVISION */
    unsigned types;    /* of REVISION: that the writer knows, and we do, too */
    struct str raw;    /* the whole record */
};
/* Reads the next record of a stream that was received in part. 1: done; 0: it is not complete yet;
 * E_INVALID. *used: how many bytes it took. A record of a type that is unknown here has type 0. */
int network_record_read(struct str bytes, struct network_record *out, size_t *used,
                        struct error *err);
enum { NETWORK_RECORD_MAX = 8 * 1024 * 1024 };

/* --- bodies --- */

struct network_node {
    struct mp addresses, ranges; /* texts; the ranges are those of its pods */
    struct str zone;
    bool is_proxy, is_ready; /* is_proxy: for Ingresses */
    bool is_kubelet;
};
struct network_service {
    struct mp spec; /* those fields that nodes obey: service_spec.h */
    struct mp ports;
    struct mp balancers; /* status.loadBalancer.ingress */
    bool announced;      /* nodes announce those addresses */
};
/* Only of pods that have a network of their own and have not finished. */
struct network_pod {
    struct mp labels, addresses, ports; /* the ports that have names */
    struct str node;
};
struct network_class { /* an IngressClass */
    bool ours, is_default;
};
/* Which object a record is about, and how old it is. Masters of earlier releases tell only created_s, and
 * only of the kinds of the Gateway API; the rest is zero then. */
struct network_origin {
    struct uid uid;
    uint64_t created_revision;
    int64_t created_s;
};
/* Negative if `a` is older. The revision decides between objects that were created in the same second. */
static inline int network_origin_compare(const struct network_origin *a,
                                         const struct network_origin *b)
{
    if (a->created_s != b->created_s) return a->created_s < b->created_s ? -1 : 1;
    return (a->created_revision > b->created_revision) -
           (a->created_revision < b->created_revision);
}
/* Of the other types, each with the members that it needs. ROUTE is an HTTPRoute. */
struct network_document {
    struct mp map;                /* the labels of a NAMESPACE, else the spec */
    struct str class;             /* of an INGRESS, or "" */
    struct network_origin origin; /* not of a NAMESPACE */
};
extern const struct record_layout network_node_layout, network_service_layout, network_pod_layout,
    network_class_layout, network_map_layout, network_policy_layout, network_ingress_layout,
    network_gateway_layout, network_slice_layout, network_port_layout, network_service_port_layout,
    network_record_layout;

/* The addresses or ranges in a list of texts, for mem_free. Other texts are left out: masters have
 * checked what clients sent. */
struct ip *network_ips_read(struct mp list, unsigned *count);
struct ip_range *network_ranges_read(struct mp list, unsigned *count);

/* --- endpoints of a slice --- */

enum network_endpoint_flags {
    ENDPOINT_READY = 1,
    ENDPOINT_SERVING = 2,
    ENDPOINT_TERMINATING = 4,
};
enum { NETWORK_NO_NODE = 0xffff };
struct network_endpoint {
    struct ip ip;
    uint8_t flags;
    uint16_t node;          /* its name's index in node_names, or NETWORK_NO_NODE */
    struct str hostname;    /* empty: none */
    struct mp zones, nodes; /* hints: arrays of names, or MP_END */
    uint32_t index;         /* in its slice */
};
struct network_port {
    struct str name;
    uint8_t protocol;   /* IPPROTO_TCP, IPPROTO_UDP, IPPROTO_SCTP */
    int64_t port;       /* 0: any; network_port_read refuses what is no port */
    uint16_t node_port; /* of a Service, or 0 */
    bool h2c;           /* of a Service: it speaks HTTP/2 without TLS */
};
struct network_slice {
    struct str service;
    struct mp ports, node_names;
    uint8_t ip_size;
    /* Of each endpoint its address, 2 bytes with the index of its node's name and one with its flags. */
    struct str packed;
    struct mp entry_list; /* of those endpoints that have a hostname or hints */
    /* Set by network_slice_read: */
    uint32_t endpoint_count, next;
    struct mp_iter records;
    struct network_endpoint record; /* the next one */
};
bool network_slice_read(struct mp body, struct network_slice *out);
bool network_port_read(struct mp port, struct network_port *out);
bool network_slice_next(struct network_slice *s, struct network_endpoint *out); /* false: the end */

#endif
