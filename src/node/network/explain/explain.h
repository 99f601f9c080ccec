/* Explains in words what happens to a connection on this node: which Service owns the address, which endpoints receive
 * the connection, and which NetworkPolicy allows or denies it. It uses only the node's view of the cluster, and does no
 * I/O. */
#pragma once

#include "base/error.h"
#include "node/network/services/frontends.h"

struct explain_question {
    /* The destination, such as "web.shop:80", "web.shop.svc.cluster.local:80", "10.96.0.9:80" or "[fd00::9]:80". A
     * Service name without a port stands for the Service's first port of this protocol. */
    const char *to;
    /* The source, as an address or a pod such as "shop/client". NULL means the node itself. */
    const char *from;
    uint8_t protocol;
};

enum explain_result { EXPLAIN_WORKS, EXPLAIN_PARTLY, EXPLAIN_REFUSED, EXPLAIN_LOST };

struct explain_answer {
    enum explain_result result;
    /* The destination belongs to a Service, so the kernel's rules should contain the frontend `key`. */
    bool is_service;
    struct frontend_key key;
    struct buf text; /* The explanation, as lines of text. */
};
/* Explains the connection that `q` describes. Returns E_NOTFOUND if there is no such Service or pod, and E_INVALID if
 * the request makes no sense. */
int explain(struct view *v, const struct network_self *self, const struct explain_question *q,
            struct explain_answer *out, struct error *err);
