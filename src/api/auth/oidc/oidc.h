/* Authenticates the ID tokens of OpenID Connect providers for one API instance, on that instance's thread. A verified
 * token is cached until it expires, or until the configuration or an issuer's keys change. */
#pragma once

#include "api/auth/credentials/account_token.h"

struct oidc;

/* Returns NULL if the instance's options have no configuration. The other functions accept NULL, which means that
 * no issuer is configured. */
struct oidc *oidc_new(struct api *a);
/* Rejects the waiting requests and stops all fetches. It must be called before the event loop ends. */
void oidc_close(struct oidc *o);
/* Applies a changed configuration, and keeps the keys current. Call it once a second. */
void oidc_tick(struct oidc *o);

/* Serves /logship/login (web_login.h). */
void oidc_serve_login(struct request *r);

/* Works like account_identify for a token of a configured issuer, but may call `then` before it returns. A rejection is
 * explained in a warning. */
bool oidc_identify(struct request *r, struct str token, struct mp audiences, account_then_fn *then);
/* Returns whether the server should read the body of a request with this token and this Content-Length header. Anybody
 * can forge a token that names a configured issuer, so only a small body is read if the token cannot be verified. This
 * is enough for most requests to wait for a new key, or to be told why they are rejected. */
bool oidc_admits_body(struct oidc *o, struct str token, struct str content_length);
/* Returns whether the configuration lets clients without credentials use this path. */
bool oidc_allows_anonymous(const struct oidc *o, struct str path);
/* Returns whether the configuration lets clients without credentials do all that their roles allow. */
bool oidc_grants_anonymous(const struct oidc *o);
