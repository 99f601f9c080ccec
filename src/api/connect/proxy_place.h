/* Resolves the target of a proxy request, and rewrites the target's redirects for the client. This code does no I/O,
 * and its error messages are the same as in Kubernetes. */
#pragma once

#include "api/connect/node_call.h"
#include "proto/object/object.h"

/* The name in a proxy path, which has the form NAME, NAME:PORT or SCHEME:NAME:PORT. */
struct proxy_name {
    /* The scheme is "http", "https" or empty. The port may be empty too. */
    struct str scheme, name, port;
};
MUST_CHECK bool proxy_name_parse(struct str text, struct proxy_name *out);

/* Finds the pod port that `name` selects, either by number or by the name of a container port. If `name` has no port,
 * the result is the first port that a container declares, or failing that the scheme's default port. Returns 0 or
 * E_INVALID. */
int pod_proxy_port(const struct object *pod, const struct proxy_name *name, unsigned *port,
                   struct error *err);
/* Finds the name of the service port with this number. Returns E_NOTFOUND if there is none. */
int service_port_name(const struct object *service, struct str number, struct str *name,
                      struct error *err);

/* A ready address of a service. endpoints_choose uses `random` to pick one that has the named port, and returns
 * E_NOTFOUND if there is none. */
struct endpoint {
    struct str ip, pod; /* `pod` is the name of the pod behind the address, or empty. */
    unsigned port;
};
int endpoints_choose(const struct object *endpoints, struct str port_name, uint32_t random,
                     struct endpoint *out, struct error *err);

/* Appends a URL from a Location header or from a link in an HTML page, rewritten for the client. A URL that points to
 * the proxied server is prefixed with the proxy's path. */
void proxy_put_location(const struct node_call *c, struct str location, struct buf *out);
