/* Resolves a Service to the address that a master must connect to. This code does no I/O, and it uses the error
 * messages of Kubernetes where they exist. */
#pragma once

#include "api/connect/node_dial.h"
#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

#include <stdint.h>

struct world;

/* The route to one of the service's ready endpoints, or to its external name. */
struct service_place {
    /* The address of the server on the pod's node. If the endpoint has no pod, or the node runs a kubelet, it is the
     * endpoint's own address. */
    struct buf address;
    /* The path on the node's server that tunnels to the pod, or empty for a direct connection. */
    struct buf through;
    struct node_place node; /* The node that relays the connection, if `through` is set. */
};
/* Resolves a port of a Service. `choice` is a random number that selects the endpoint, and consecutive values select
 * the other endpoints. On failure, `out` is empty. */
int service_place_find(struct world *w, struct str ns, struct str name, unsigned port,
                       uint32_t choice, struct service_place *out, struct error *err);
void service_place_free(struct service_place *p);
