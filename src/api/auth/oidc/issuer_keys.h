/* Fetches the signing keys of one OpenID Connect issuer, and keeps them current. The last keys stay in use while the
 * issuer is unreachable, so that valid tokens keep working during an outage. All functions must be called on the
 * thread of the event loop. */
#pragma once

#include "api/auth/oidc/authentication_config.h"
#include "base/list.h"
#include "net/tls/jwks.h"

struct issuer_keys;
struct tls_config;
struct uv_loop_s;

/* Starts fetching the keys. The authenticator's settings are copied. */
struct issuer_keys *issuer_keys_new(struct uv_loop_s *loop, const struct jwt_authenticator *a);
/* Resumes all waiters. The memory is freed once a running request has ended. */
void issuer_keys_close(struct issuer_keys *k);
/* Returns whether the authenticator gets its keys from the same place. */
bool issuer_keys_are_for(const struct issuer_keys *k, const struct jwt_authenticator *a);
/* Uses the keys of `old` until the first fetch succeeds, if both belong to the same issuer. A mistake in a changed
 * configuration then locks out nobody. */
void issuer_keys_inherit(struct issuer_keys *k, const struct issuer_keys *old);
/* Starts a fetch if one is due. Call it once a second. */
void issuer_keys_tick(struct issuer_keys *k);

/* Returns the keys, or NULL if no fetch has succeeded yet. */
const struct jwks *issuer_keys_get(const struct issuer_keys *k);
/* Returns a number that increases whenever the issuer publishes other keys. */
uint64_t issuer_keys_version(const struct issuer_keys *k);
enum provider_endpoint { ENDPOINT_AUTHORIZATION, ENDPOINT_TOKEN, PROVIDER_ENDPOINTS };
/* Returns an https URL from the issuer's last discovery document, or NULL if none is known. */
const char *issuer_keys_endpoint(const struct issuer_keys *k, enum provider_endpoint which);
enum secret_method { SECRET_BY_BASIC, SECRET_BY_POST, SECRET_NOT_ACCEPTED };
/* Returns how the token endpoint takes a client's secret, according to the same document. */
enum secret_method issuer_keys_secret_method(const struct issuer_keys *k);
/* Returns the TLS configuration for the issuer's servers, which exists once an endpoint is known. */
struct tls_config *issuer_keys_tls(const struct issuer_keys *k);
/* Returns why the last fetch failed, or NULL if it did not. A slow first fetch counts as failed. */
const char *issuer_keys_problem(const struct issuer_keys *k);

/* Asks for a fetch like issuer_keys_await, without waiting for it. */
void issuer_keys_want(struct issuer_keys *k);

struct key_waiter {
    struct list link;
    size_t bytes; /* The memory that the waiting request holds. */
    void (*resume)(struct key_waiter *w);
};
/* Calls w->resume after the end of a fetch that starts later than this call, whether it succeeds or not. Returns false
 * instead if too many requests are waiting. Anybody can send tokens with unknown keys, so these fetches start at most
 * once a second. */
bool issuer_keys_await(struct issuer_keys *k, struct key_waiter *w);
