/* What the files about the Gateway API share. */
#ifndef LOGSHIP_NODE_NETWORK_INGRESS_GATEWAY_INTERNAL_H
#define LOGSHIP_NODE_NETWORK_INGRESS_GATEWAY_INTERNAL_H

#include "kube/gateway/gateway.h"
#include "node/network/ingress/routes.h"

/* A path of a host that an Ingress has won against all other Ingresses. */
struct ingress_claim {
    const struct view_ingress *ingress;
    struct str host, path; /* A prefix has no slash at its end. */
    bool exact;
};
struct ingress_claims {
    struct ingress_claim *items;
    size_t count, cap;
};
/* gateway_routes.c */
void routes_add_gateways(struct routes *r, struct view *v, const struct map *refusals,
                         const struct ingress_claims *claims);

/* The rules' questions, answered from a view. */
struct view_lookup {
    struct gateway_lookup lookup;
    struct view *view;
    struct grant *grants; /* what ReferenceGrants lead to, in order */
    size_t grant_count, grant_cap;
};
/* The view must not change until view_lookup_free. */
void view_lookup_init(struct view_lookup *f, struct view *v, const unsigned char *ports);
void view_lookup_free(struct view_lookup *f);
/* NULL: the Service has no such port. */
const struct view_port *service_tcp_port(const struct view_service *s, int64_t number);

/* One match of a route's rule: what a request must be like, and which rule it gets. */
struct rule_match {
    const struct view_gateway *route;
    struct mp rule, match; /* match MP_END: any request */
    struct str path;       /* without a slash at its end */
    bool exact;
    bool has_method;
    uint32_t headers, params;
    unsigned order; /* of two that are equally precise, the lower one counts */
};
/* Does it fit all requests with this path? */
static inline bool match_is_plain(const struct rule_match *m)
{
    return !m->has_method && !m->headers && !m->params;
}
/* For qsort: by path, then the more precise ones first. */
int rule_match_compare(const void *a, const void *b);

/* Matches in the order in which they are tried. */
struct rule_chain {
    const struct rule_match **matches;
    unsigned count;
    uint16_t port; /* on which the requests arrive */
    bool tls;
};
/* If every request of the chain goes to one address as it is: appends this as "ADDRESS_PORT". */
bool rule_chain_target(const struct view_lookup *f, const struct rule_chain *c, struct buf *out);
/* Appends the lines of an HAProxy backend that does what the rules say. */
void rule_chain_write(const struct view_lookup *f, const struct rule_chain *c, struct buf *out);

/* Appends a path as clients send it: what cannot stand in a request's line is written as %XX. So no
 * text of an object can become a line of its own. */
void put_path(struct buf *out, struct str path);

#endif
