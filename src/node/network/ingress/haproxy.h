/* The HAProxy process and its files, /run/logship/DEVICE-ingress, which is in memory:
 *
 *   haproxy.cfg, *.map       configuration and routes (routes.h)
 *   NAMESPACE_SECRET.pem     certificate and key of a Secret, for root only
 *   certificates-PORT.list   which of these is for which hosts
 *   check/, new/             configurations and certificates while HAProxy is asked about them
 *   pid                      of the process
 *
 * Blocking, for a worker thread; one call at a time. */
#ifndef LOGSHIP_NODE_NETWORK_INGRESS_HAPROXY_H
#define LOGSHIP_NODE_NETWORK_INGRESS_HAPROXY_H

#include "base/error.h"
#include "node/network/ingress/certificates.h"
#include "node/network/view/self.h"

/* Begins as {self, {api}}; certificates_free frees it. */
struct haproxy {
    const struct network_self *self;
    struct certificates certificates;
};

/* Serves these routes from now on: writes what has changed, and starts HAProxy or lets it load its
 * files again. A certificate that cannot be read now is used as it was; a bad one is left out, and
 * `notices`, if not NULL, gets the cause. E_BUSY: all is served, except for the ports that other programs
 * have. E_INVALID: HAProxy refuses the routes, and the former ones stay in force. */
int haproxy_serve(struct haproxy *h, const struct routes *r, struct notices *notices,
                  struct error *err);
/* Only asks whether HAProxy accepts the routes, with the certificates that were read last. */
int haproxy_try(const struct haproxy *h, const struct routes *r, struct error *err);
/* Ends it, if it runs, and removes its files. */
void haproxy_stop(const char *device);

#endif
