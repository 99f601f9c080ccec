/* Where a connection to a Service leads. Pure; the error texts are Kubernetes' own where it has them. */
#ifndef LOGSHIP_API_CONNECT_SERVICE_PLACE_H
#define LOGSHIP_API_CONNECT_SERVICE_PLACE_H

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

#include <stdint.h>

struct world;

/* One of the service's ready endpoints, or its external name. */
struct service_place {
    struct buf
        address; /* of the server of the pod's node; without a pod or with a kubelet the endpoint's own */
    struct buf through; /* the path there that leads to the pod; or empty */
    struct buf node;    /* its name, or empty */
};
/* `choice` is a random number: the next ones lead to the other endpoints. On failure the place is empty. */
int service_place_find(struct world *w, struct str ns, struct str name, unsigned port,
                       uint32_t choice, struct service_place *out, struct error *err);
void service_place_free(struct service_place *p);

#endif
