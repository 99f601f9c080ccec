/* The rules of the Gateway API, which decide which routes attach to which listeners of a Gateway, and which
 * configurations cannot be served. The leader writes the results into the status of each object, and the nodes that act
 * as proxies apply them, so both call these functions. They do no I/O.
 *
 *   kinds.c      the Gateway API kinds, whose CRDs every cluster has
 *   hostname.c   hostname matching, including wildcards
 *   reference.c  references to other objects, including those in other namespaces
 *   address.c    Gateways that have their own address
 *   listener.c   the listeners of a Gateway
 *   attach.c     the listeners that a route's parentRef selects
 *   values.c     detection of HTTPRoute settings that the proxies do not support */
#pragma once

#include "proto/codec/mp.h"
#include "proto/object/object.h"
#include "proto/schema/schema.h"

#define GATEWAY_GROUP "gateway.networking.k8s.io"
/* The spec.controllerName of the GatewayClasses that Logship serves. */
#define GATEWAY_CONTROLLER "logship.io/gateway"
/* The name of the GatewayClass that every cluster has. */
#define GATEWAY_BUILT_IN_CLASS "logship"

enum gateway_kind {
    GATEWAY_CLASS,
    GATEWAY_GATEWAY,
    GATEWAY_ROUTE, /* An HTTPRoute. */
    GATEWAY_GRANT, /* A ReferenceGrant. */
    GATEWAY_KINDS
};
/* Returns the kind as kind_by_key does, without any CRD version. */
const struct kind *gateway_kind(enum gateway_kind k);
/* Returns which Gateway API kind this is, or GATEWAY_KINDS if it is none of them. */
enum gateway_kind gateway_kind_of(const struct kind *kind);

/* Describes why a Gateway, listener or route is rejected. `reason` is the condition reason that the Gateway API
 * defines, or NULL if nothing is wrong. `text` is Logship's own explanation. */
struct gateway_fault {
    const char *reason, *text;
    struct str subject; /* The name or value that `text` refers to. It may be empty. */
};

/* --- hostnames: "" matches any host, and "*.example.com" matches all subdomains of example.com --- */

/* Returns whether `name` is a lowercase hostname without empty labels. Only the first label may be the wildcard "*". */
bool hostname_is_valid(struct str name);
bool hostname_covers(struct str pattern, struct str hostname);
/* Returns the hostname or pattern for the hosts that match both `a` and `b`. The result has p == NULL if no host
 * matches both. */
struct str hostname_intersection(struct str a, struct str b);

/* --- lookups of other objects, and proxy ports --- */

struct gateway_reference {
    /* The kind and namespace of the referring object, which is of a Gateway API kind. */
    struct str from_kind, from_ns;
    struct str group, kind, ns, name;
};
enum gateway_service {
    SERVICE_ABSENT,
    SERVICE_WITHOUT_PORT,
    /* The port's appProtocol requires TLS. Only the leader's lookup reports this. */
    SERVICE_WANTS_TLS,
    SERVICE_FOUND
};
enum gateway_protocol { PORT_UNUSED, PORT_HTTP, PORT_HTTPS };

/* The callbacks through which the Gateway rules look up other objects. The leader implements them on its world, and a
 * node implements them on its view of the network. */
struct gateway_lookup {
    /* Returns the labels of a namespace. */
    struct mp (*labels)(const struct gateway_lookup *f, struct str ns);
    bool (*granted)(const struct gateway_lookup *f, const struct gateway_reference *r);
    enum gateway_service (*service)(const struct gateway_lookup *f, struct str ns, struct str name,
                                    int64_t port);
    bool (*secret)(const struct gateway_lookup *f, struct str ns, struct str name);
    /* The enum gateway_protocol of each proxy port, indexed by port number. */
    const unsigned char *ports;
};

/* Returns whether a ReferenceGrant allows the reference. The grant must be from the namespace of the referenced
 * object. */
bool grant_allows(struct mp grant_spec, const struct gateway_reference *r);

enum { GATEWAY_PORTS = 65536 };
/* These two functions build the table of the protocol on each proxy port. All Gateways share these ports, and the first
 * Gateway that uses a port decides whether it speaks TLS, so add the Gateways from oldest to newest. Ports 80 and 443
 * are preset to HTTP and HTTPS for Ingresses. */
void gateway_ports_init(unsigned char ports[GATEWAY_PORTS]);
void gateway_ports_add(unsigned char ports[GATEWAY_PORTS], struct mp gateway_spec);
/* Marks a port that no Gateway uses any longer as unused, unless it is one of the ports for Ingresses. */
void gateway_ports_release(unsigned char ports[GATEWAY_PORTS], int64_t port);
/* Returns the protocol of a listener, or PORT_UNUSED if the proxies do not support it. */
enum gateway_protocol gateway_listener_protocol(struct mp listener);

/* --- Gateways that have their own address, instead of sharing those of the proxies --- */

/* Returns whether the class's parametersRef names the address pool of load balancers. Each of its Gateways then has a
 * LoadBalancer Service, and the proxies serve its listeners on the node ports of that Service. */
bool gateway_class_has_pool(struct mp class_spec);
/* A Gateway also keeps its address while its class has invalid parameters. Otherwise, a typo in the class would release
 * the address, and expose the Gateway's routes on the shared addresses. */
bool gateway_has_own_address(struct mp class_spec, bool has_service);
#define GATEWAY_SERVICE_PREFIX "gateway-"
enum { GATEWAY_SERVICE_NAME = sizeof GATEWAY_SERVICE_PREFIX - 1 + UID_TEXT };
/* Returns the name of that Service, which is stored in `out`. It contains the Gateway's UID, because the Gateway's name
 * need not be valid for a Service, and a user's Service may have it. */
struct str gateway_service_name(const struct uid *gateway, char out[GATEWAY_SERVICE_NAME]);
bool gateway_is_service_name(struct str name);

/* --- listeners --- */

struct gateway_listener {
    struct str name, hostname;
    uint16_t port;
    /* The port on which the proxies get the listener's connections. Only nodes set it, and only if they serve the
     * listener. It differs from `port` if the Gateway has its own address. */
    uint16_t proxy_port;
    bool tls;
    bool takes_routes; /* The listener accepts HTTPRoutes. */
    struct mp spec;
    struct gateway_fault accepted, conflict, refs;
};
enum { GATEWAY_LISTENERS_MAX = 64 };
/* Reads and checks the listeners in the spec of a Gateway in the namespace `ns`, and returns their number. */
unsigned gateway_listeners(const struct gateway_lookup *f, struct str ns, struct mp spec,
                           struct gateway_listener out[GATEWAY_LISTENERS_MAX]);
static inline bool listener_is_served(const struct gateway_listener *l)
{
    return !l->accepted.reason && !l->conflict.reason && l->takes_routes &&
           (!l->refs.reason || !l->tls);
}
/* Checks a Gateway for Gateway-wide settings that the proxies do not support, and returns the first such fault. */
struct gateway_fault gateway_check(struct mp spec);
/* Parses an item of a listener's certificateRefs. `ns` is the namespace of the Gateway. */
struct gateway_reference certificate_reference(struct str ns, struct mp certificate_ref);

/* --- routes --- */

/* The maximum number of route matches that a proxy tries for one path of a host. The most specific matches are the ones
 * tried. The limit exists because each match costs the proxy time on every request, and many longer paths may have to
 * repeat the same matches. */
enum { GATEWAY_MATCHES_MAX = 1024 };

/* Returns whether a parentRef of an object in the namespace `ns` refers to the given Gateway. */
bool parent_ref_names_gateway(struct mp parent_ref, struct str ns, struct str gateway_ns,
                              struct str gateway);
/* Returns the listeners to which a route attaches through `parent_ref`, as a mask in which bit i stands for
 * listeners[i]. If the mask is 0, *why holds the reason. */
uint64_t gateway_attach(const struct gateway_lookup *f, struct str gateway_ns,
                        const struct gateway_listener *listeners, unsigned count,
                        struct str route_ns, struct mp route_spec, struct mp parent_ref,
                        struct gateway_fault *why);
/* Checks an HTTPRoute for settings that the proxies cannot serve, and returns the first such fault. Any fault rejects
 * the whole route. */
struct gateway_fault route_check(struct mp route_spec);
/* Returns the fault of the first backend of an HTTPRoute that cannot be used, if there is one. The targets of
 * RequestMirror filters count as backends. */
struct gateway_fault route_check_refs(const struct gateway_lookup *f, struct str ns,
                                      struct mp route_spec);
struct gateway_fault backend_check(const struct gateway_lookup *f, struct str ns,
                                   struct mp backend_ref);
/* Parses a duration such as "1m30s500ms" into milliseconds. Returns -1 if the text is not a duration. */
int64_t gateway_duration_ms(struct str text);
