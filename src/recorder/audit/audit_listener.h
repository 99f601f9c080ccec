/* The server to which kube-apiserver sends its audit records. Whoever can send records can put names on changes, so the
 * server has a CA of its own and accepts only the certificate in the kubeconfig that it writes. */
#pragma once

#include "net/http_server/http_server.h"

#define AUDIT_WEBHOOK_KUBECONFIG "webhook.kubeconfig"

/* Starts a server with the loop, the address and the handler in `options`. `dir` keeps the certificates and the
 * kubeconfig. The caller frees options->tls after the server has stopped. */
MUST_CHECK int audit_listener_start(struct http_server **out, struct http_server_options *options,
                                    const char *dir, struct error *err);
/* Works like audit_listener_start, but reads tls.crt, tls.key and the senders' ca.crt from `dir`. */
MUST_CHECK int audit_listener_start_with(struct http_server **out,
                                         struct http_server_options *options, const char *dir,
                                         struct error *err);
