/* Parses a path of the API: which group, version, kind and object it names. Pure. */
#ifndef LOGSHIP_API_ROUTING_ROUTE_H
#define LOGSHIP_API_ROUTING_ROUTE_H

#include "api/routing/definitions.h"

enum route_type {
    ROUTE_OTHER,    /* not under /api or /apis */
    ROUTE_CORE,     /* /api */
    ROUTE_GROUPS,   /* /apis */
    ROUTE_GROUP,    /* /apis/apps */
    ROUTE_VERSION,  /* /api/v1, /apis/apps/v1 */
    ROUTE_RESOURCE, /* a collection, an object or a subresource */
    ROUTE_UNKNOWN,  /* under /api or /apis, but not served */
};

struct route {
    enum route_type type;
    struct str group, version; /* group is empty for the core */
    const struct kind *kind;
    const struct kind_version *served;
    const struct subresource *sub; /* or NULL */
    struct str ns;                 /* p == NULL: all namespaces, or cluster-scoped */
    struct str name;               /* p == NULL: a collection */
    bool watch;                    /* the deprecated paths below /watch/ */
    /* "exec", "proxy": a connection to a pod or node, or n == 0. What follows it in the path is the
     * rest of the path there. */
    struct str connect;
    bool aggregated; /* ROUTE_UNKNOWN: another server has this group and version */
    bool bindings;   /* POST .../bindings: the pod's name is in the body */
};

/* `path` is percent-decoded; slices of the route point into it. `d` has the custom kinds, or is
 * NULL; the route of one points into its definition. */
struct route route_parse(struct str path, const struct definitions *d);
/* The connections that the kind's objects offer. */
struct connect_subresource {
    const char *name;    /* "exec" */
    const char *options; /* the kind that discovery names for it */
    uint32_t verbs;
};
const struct connect_subresource *route_connections(const struct kind *kind, unsigned *count);
const struct subresource *route_subresource(const struct kind *kind, struct str name); /* or NULL */

#endif
