/* Decides which TLS certificate the ingress proxy presents for each host on each port. If several objects have a
 * certificate for the same host, the oldest object with a usable certificate wins. It does no I/O. */
#pragma once

#include "node/network/ingress/certificates.h"

struct certificate_list {
    uint16_t port;
    /* One line of the form "DIR/FILE HOST ..." for each certificate. The first one is also the default for clients that
     * request no known host. */
    struct buf lines;
    struct map claims; /* Maps each host to the struct route_certificate that serves it. */
};
struct certificate_lists {
    struct certificate_list *items;
    unsigned count, cap;
};

/* Builds the list for each port. It adds a notice for each object whose certificate is not used, unless `notices` is
 * NULL. */
void certificate_lists_make(const struct certificates *all, const char *dir, const struct routes *r,
                            struct certificate_lists *out, struct notices *notices);
void certificate_lists_free(struct certificate_lists *lists);
/* Returns the list for this port, or NULL if the port has no certificate. */
struct certificate_list *certificate_list_of(const struct certificate_lists *lists, uint16_t port);
