/* The rules of the Gateway API: which routes use which listeners of a Gateway, and what cannot be
 * served. The leader writes the answers into statuses, and the nodes that are proxies act on them,
 * so both ask these functions. Pure.
 *
 *   kinds.c      the kinds, which are defined by CustomResourceDefinitions of every cluster
 *   hostname.c   which hostnames cover which
 *   reference.c  references to other objects, also of other namespaces
 *   listener.c   the listeners of a Gateway
 *   attach.c     from a route's parentRef to listeners
 *   values.c     what an HTTPRoute asks for and proxies cannot do */
#ifndef LOGSHIP_KUBE_GATEWAY_GATEWAY_H
#define LOGSHIP_KUBE_GATEWAY_GATEWAY_H

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

#define GATEWAY_GROUP      "gateway.networking.k8s.io"
#define GATEWAY_CONTROLLER "logship.io/gateway" /* spec.controllerName of the classes served here */

enum gateway_kind {
    GATEWAY_CLASS,
    GATEWAY_GATEWAY,
    GATEWAY_ROUTE, /* HTTPRoute */
    GATEWAY_GRANT, /* ReferenceGrant */
    GATEWAY_KINDS
};
const struct kind *gateway_kind(enum gateway_kind k); /* its identity */
/* GATEWAY_KINDS: it is none of them. */
enum gateway_kind gateway_kind_of(const struct kind *kind);

/* Why something is refused, in the standard's words and in ours. reason NULL: nothing is wrong. */
struct gateway_fault {
    const char *reason, *text;
    struct str subject; /* what the text is about; may be empty */
};

/* --- hostnames: "" is any host, "*.example.com" all hosts below example.com --- */

bool hostname_is_valid(struct str name); /* no empty label; a star only as the first one */
bool hostname_covers(struct str pattern, struct str hostname);
/* The hosts that both mean; p NULL: there are none. */
struct str hostname_common(struct str a, struct str b);

/* --- what else the rules depend on --- */

struct gateway_reference {
    struct str from_kind, from_ns; /* a kind of the Gateway API */
    struct str group, kind, ns, name;
};
enum gateway_service {
    SERVICE_ABSENT,
    SERVICE_WITHOUT_PORT,
    SERVICE_WANTS_TLS, /* by the port's appProtocol; only the leader tells */
    SERVICE_FOUND
};
enum gateway_protocol { PORT_UNUSED, PORT_HTTP, PORT_HTTPS };

/* Implemented over the leader's world and over a node's view. */
struct gateway_lookup {
    struct mp (*labels)(const struct gateway_lookup *f, struct str ns); /* of a namespace */
    bool (*granted)(const struct gateway_lookup *f, const struct gateway_reference *r);
    enum gateway_service (*service)(const struct gateway_lookup *f, struct str ns, struct str name,
                                    int64_t port);
    bool (*secret)(const struct gateway_lookup *f, struct str ns, struct str name);
    const unsigned char *ports; /* enum gateway_protocol, by port */
};

/* Does a ReferenceGrant of the reference's namespace allow it? */
bool grant_allows(struct mp grant_spec, const struct gateway_reference *r);

enum { GATEWAY_PORTS = 65536 };
/* All Gateways share the ports of the proxies. The first one that names a port decides whether it
 * speaks TLS: add them in the order of their age. 80 and 443 are as Ingresses need them. */
void gateway_ports_init(unsigned char ports[GATEWAY_PORTS]);
void gateway_ports_add(unsigned char ports[GATEWAY_PORTS], struct mp gateway_spec);
/* Frees a port that no Gateway names any more, unless Ingresses need it. */
void gateway_ports_release(unsigned char ports[GATEWAY_PORTS], int64_t port);
/* Returns PORT_UNUSED for a protocol that proxies do not speak. */
enum gateway_protocol gateway_listener_protocol(struct mp listener);

/* --- listeners --- */

struct gateway_listener {
    struct str name, hostname;
    uint16_t port;
    bool tls;
    bool takes_routes; /* HTTPRoutes */
    struct mp spec;
    struct gateway_fault accepted, conflict, refs;
};
enum { GATEWAY_LISTENERS_MAX = 64 };
/* Reads the listeners of a Gateway; returns their number. */
unsigned gateway_listeners(const struct gateway_lookup *f, struct str ns, struct mp spec,
                           struct gateway_listener out[GATEWAY_LISTENERS_MAX]);
static inline bool listener_is_served(const struct gateway_listener *l)
{
    return !l->accepted.reason && !l->conflict.reason && l->takes_routes &&
           (!l->refs.reason || !l->tls);
}
/* What the whole Gateway asks for and proxies cannot do. */
struct gateway_fault gateway_check(struct mp spec);
/* The reference to a listener's certificate; `ns`: of the Gateway. */
struct gateway_reference certificate_reference(struct str ns, struct mp certificate_ref);

/* --- routes --- */

/* Of the matches that routes have for one path of a host, so many are tried: the most precise ones. Each
 * costs a proxy time for every request, and there may be many paths below it that need the same ones. */
enum { GATEWAY_MATCHES_MAX = 1024 };

/* Does the parentRef of an object in `ns` name this Gateway? */
bool parent_is(struct mp parent_ref, struct str ns, struct str gateway_ns, struct str gateway);
/* Bit i: the route uses listener i. 0: none, and why. */
uint64_t gateway_attach(const struct gateway_lookup *f, struct str gateway_ns,
                        const struct gateway_listener *listeners, unsigned count,
                        struct str route_ns, struct mp route_spec, struct mp parent_ref,
                        struct gateway_fault *why);
/* A value that cannot be served: then the whole route is refused. */
struct gateway_fault route_check(struct mp route_spec);
/* The first backend that cannot be used. */
struct gateway_fault route_check_refs(const struct gateway_lookup *f, struct str ns,
                                      struct mp route_spec);
struct gateway_fault backend_check(const struct gateway_lookup *f, struct str ns,
                                   struct mp backend_ref);
/* A duration such as "1m30s500ms"; -1: it is none. */
int64_t gateway_duration_ms(struct str text);

#endif
