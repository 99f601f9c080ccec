/* Holds the OpenID Connect state that a master's threads share. The core thread publishes the current configuration,
 * and the API threads report their problems with issuers. Any thread may call these functions. */
#pragma once

#include "api/auth/oidc/authentication_config.h"

struct oidc_shared;

/* The result has no configuration yet, and lives until the process exits. */
struct oidc_shared *oidc_shared_new(void);

unsigned oidc_shared_algorithms(const struct oidc_shared *s);

/* Replaces the configuration, which may be NULL, and takes over the caller's reference. `algorithms` is the set of
 * accepted signature algorithms (jws_algorithm_bit). */
void oidc_shared_set_config(struct oidc_shared *s, struct authentication_config *config,
                            unsigned algorithms);
/* Returns a new reference to the configuration, or NULL if there is none. */
struct authentication_config *oidc_shared_config(struct oidc_shared *s);

/* Stores the problems of an API thread, as lines from advice_put_problem. All threads talk to the same issuers, so only
 * the problems of the first `reporter` that calls this function are kept. */
void oidc_shared_set_problems(struct oidc_shared *s, const void *reporter, struct str lines);
void oidc_shared_put_problems(struct oidc_shared *s, struct buf *lines);
