/* Creates HTTP clients for Services in the cluster, with end-to-end TLS, for calling webhooks and aggregated APIs. A
 * master needs no route to pods, because the server on the pod's node relays the encrypted bytes.
 *
 * Each connection goes to one of the ready endpoints and is kept for as long as it works. If it is lost, the next call
 * picks another endpoint. A call that was in progress then fails with E_UNKNOWN unless it was a GET or HEAD, as usual
 * for net/http_client.
 *
 * A dialer works on any thread that has an event loop and an inbox, and all its functions must be called on that
 * thread. */
#pragma once

#include "base/str.h"

struct gate;
struct http_client;
struct http_dialer;
struct inbox;
struct tls_config;
struct uv_loop_s;

struct service_dialer_options {
    struct uv_loop_s *loop;
    struct inbox *home; /* The inbox of the loop's thread. */
    struct gate *gate;
    /* The master's own TLS configuration, from which its identity for nodes is derived (net/tls/node_client.h). */
    struct tls_config *node_tls;
};
struct service_dialer;
struct service_dialer *service_dialer_new(const struct service_dialer_options *options);
/* Frees the dialer. Its clients must be closed first. */
void service_dialer_free(struct service_dialer *d);

/* Returns a client for https://NAME.NS.svc:PORT. The server's certificate must be valid for NAME.NS.svc. `tls` must
 * outlive the client. */
struct http_client *service_dialer_client(struct service_dialer *d, struct str ns, struct str name,
                                          unsigned port, struct tls_config *tls);

/* Returns the server address under which net/http_forward reaches a Service. The caller frees it. */
char *service_dialer_address(struct str ns, struct str name, unsigned port);
