/* Issues service account tokens with this master's keys, and inspects encrypted Secrets on behalf of the core
 * (actors/admission/issuers/account_tokens.h). */
#pragma once

#include "actors/admission/issuers/account_tokens.h"
#include "base/buf.h"

struct jwt_key;
struct seal_keys;

struct master_token_issuer {
    struct token_issuer base;
    const struct jwt_key *key;
    const struct seal_keys *seal_key;
    struct buf ca; /* The CA certificates in PEM format. */
};

/* Initializes the issuer and reads the CA certificate from `ca_file`. The keys must outlive the issuer. */
int master_token_issuer_open(struct master_token_issuer *m, const struct jwt_key *key,
                             const struct seal_keys *seal_key, const char *ca_file,
                             struct error *err);
