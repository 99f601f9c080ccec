/* Decides which user the claims of a token stand for, by the same rules as Kubernetes. The caller has verified the
 * token's signature. This code does no I/O. */
#pragma once

#include "api/auth/oidc/authentication_config.h"

/* Returns whether the token's "iss" claim names the authenticator's issuer. */
bool claims_name_issuer(const struct jwt_authenticator *a, struct mp claims);
/* Returns the last second of the token's lifetime, or a number below 1 if it has no valid expiry time. */
int64_t claims_expiry(struct mp claims);
/* Checks the token's lifetime, its audience and the authenticator's rules, and appends the UserInfo to `out`. On
 * failure, it appends nothing, and the message says what is wrong with the token. */
int claims_to_user(const struct jwt_authenticator *a, struct mp claims, int64_t now_s,
                   struct buf *out, struct error *err);
