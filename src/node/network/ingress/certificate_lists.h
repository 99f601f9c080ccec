/* Which certificate is for which hosts of a port. If several objects have a certificate for one host, the
 * oldest one with a usable certificate keeps the host. Pure. */
#ifndef LOGSHIP_NODE_NETWORK_INGRESS_CERTIFICATE_LISTS_H
#define LOGSHIP_NODE_NETWORK_INGRESS_CERTIFICATE_LISTS_H

#include "node/network/ingress/certificates.h"

struct certificate_list {
    uint16_t port;
    struct buf
        lines; /* "DIR/FILE HOST ...". The first is also for clients that name no known host. */
    struct map claims; /* host -> the route_certificate that has it */
};
struct certificate_lists {
    struct certificate_list *items;
    unsigned count, cap;
};

/* Adds a notice about each object whose certificate is not used. `notices` may be NULL. */
void certificate_lists_make(const struct certificates *all, const char *dir, const struct routes *r,
                            struct certificate_lists *out, struct notices *notices);
void certificate_lists_free(struct certificate_lists *lists);
/* NULL: the port has no certificate. */
struct certificate_list *certificate_list_of(const struct certificate_lists *lists, uint16_t port);

#endif
