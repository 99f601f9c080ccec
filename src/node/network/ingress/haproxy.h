/* Manages the HAProxy process and its files. The files are in /run/logship/DEVICE-ingress, which is held in memory:
 *
 *   haproxy.cfg, *.map       the configuration and the routes (routes.h)
 *   NAMESPACE_SECRET.pem     the certificate and key from a Secret, readable only by root
 *   certificates-PORT.list   which certificate serves which hosts
 *   check/, new/             configurations and certificates that HAProxy is validating
 *   pid                      the process ID
 *
 * The functions block, so they belong on a worker thread. They must not be called concurrently. */
#pragma once

#include "base/error.h"
#include "node/network/ingress/certificates.h"
#include "node/network/view/self.h"

/* The state of the proxy. Initialize it as {self, {api}}, and free it by calling certificates_free on
 * `certificates`. */
struct haproxy {
    const struct network_self *self;
    struct certificates certificates;
};

/* Makes HAProxy serve these routes: writes the files if they changed, and starts or reloads the process. A certificate
 * that is temporarily unreadable keeps its previous contents. An invalid one is left out, and the cause is added to
 * `notices` unless that is NULL.
 *
 * Returns E_BUSY if everything is served except for ports that other programs use. Returns E_INVALID if HAProxy rejects
 * the routes, in which case the previous ones stay in effect. */
int haproxy_serve(struct haproxy *h, const struct routes *r, struct notices *notices,
                  struct error *err);
/* Checks whether HAProxy accepts the routes with the most recently read certificates, without serving them. */
int haproxy_try(const struct haproxy *h, const struct routes *r, struct error *err);
/* Stops HAProxy if it is running, and removes its files. */
void haproxy_stop(const char *device);
