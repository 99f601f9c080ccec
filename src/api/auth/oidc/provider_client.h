/* Prepares an HTTP client for a URL of an OpenID Connect provider. */
#pragma once

#include "net/http_client/http_client.h"
#include "net/http_client/http_proxy.h"

/* The header lines that all requests to a provider have. */
extern const char provider_headers[];

/* Returns whether a provider's document may refer to this URL, which is so only for https. */
bool provider_url_is_valid(const char *url);
/* Returns a client for a valid URL, and appends the request target to `target`. `proxy` is storage for the settings
 * from HTTPS_PROXY. It must be zeroed before its first use, and must outlive the client. */
struct http_client *provider_client_new(struct uv_loop_s *loop, const char *url,
                                        struct tls_config *tls, struct http_proxy *proxy,
                                        struct buf *target);
