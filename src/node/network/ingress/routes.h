/* What the proxy has to know, from the Gateways and Ingresses that it serves: those of a class with our
 * controller, and Ingresses without a class. Pure. Gateways come first: a request whose host and path no
 * HTTPRoute has is for the Ingresses. gateway_conflicts.c has the exception.
 *
 * For Ingresses, as in Kubernetes, the longest path counts, `Exact` before `Prefix`, and a prefix ends at a slash.
 * If two Ingresses say the same, the older one does. */
#ifndef LOGSHIP_NODE_NETWORK_INGRESS_ROUTES_H
#define LOGSHIP_NODE_NETWORK_INGRESS_ROUTES_H

#include "base/digest.h"
#include "node/network/report/notices.h"

/* A target in the maps of Gateways: the request is for the Ingresses. */
#define ROUTE_TO_INGRESSES "ingress"

/* A Secret with a certificate, for these hosts. */
struct route_certificate {
    istr ns;
    char *secret;
    char *hosts; /* separated by blanks; "": all */
    uint16_t port;
    struct view_object owner;
    unsigned position; /* It keeps the order among those of one owner. */
};
struct route_port {
    uint16_t port;
    bool tls;
};
struct routes {
    /* Ingresses: lines "HOST/PATH ADDRESS_PORT". Paths of prefixes end with a slash; hosts are in lower
     * case, begin with "*" for a wildcard, and are empty for any host. */
    struct buf exact, prefix;

    /* Gateways: lines "PORT/HOST ID_ID...", with the ids of the host and of less precise ones whose
     * routes count, too; then lines "ID/PATH TARGET" as above, where the target may also be the name of
     * a backend; and those backends, as HAProxy's configuration. */
    struct buf hosts, path_exact, path_prefix, backends;
    unsigned depth;   /* the most ids of a host */
    bool labels[128]; /* [n]: there are wildcards "*." with n labels after it */

    struct route_port *ports; /* of Gateways; 80 and 443 are served anyway */
    unsigned port_count, port_cap;
    struct route_certificate *certificates; /* the oldest owner's first */
    unsigned certificate_count, certificate_cap;

    struct notices notices; /* about what is left out */
};

/* An object that is left out for as long as its record stays the same. */
struct route_refusal {
    struct error why;
    char record[];
};

struct routes *routes_new(struct view *v);
/* `refusals` maps records to their route_refusal. */
struct routes *routes_new_without(struct view *v, const struct map *refusals);
void routes_free(struct routes *r);
struct digest routes_digest(const struct routes *r); /* of all that they say */

/* For the writers of routes. */
void routes_add_port(struct routes *r, uint16_t port, bool tls);
void routes_add_certificate(struct routes *r, const struct view_entry *owner, uint16_t port,
                            struct str ns, struct str secret, struct str hosts);
/* Is the object among the refusals? Then a notice is added. */
bool routes_leave_out(struct routes *r, const struct map *refusals, const struct view_entry *e);

#endif
