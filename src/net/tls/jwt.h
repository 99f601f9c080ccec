/* Signs and verifies JSON Web Tokens as service accounts use them: RS256 with an RSA key, or ES256 with a P-256 key.
 *
 * A key file may hold several keys. The first one signs, and tokens signed by any of them are valid. Any thread may use
 * a jwt_key, even while another thread reloads it. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

struct jwt_key;

/* Generates a 2048-bit RSA key and writes it to `file` in PEM format with mode 0600. The file must not exist yet. */
int jwt_key_make(const char *file, struct error *err);
MUST_CHECK int jwt_key_load(struct jwt_key **out, const char *file, struct error *err);
/* Replaces the keys with those in `file`. On failure, the keys are left unchanged. */
int jwt_key_reload(struct jwt_key *k, const char *file, struct error *err);
void jwt_key_free(struct jwt_key *k);

/* Appends all public keys as comma-separated JSON Web Keys. */
void jwt_put_public(const struct jwt_key *k, struct buf *json);
/* Appends the public key at index `i` as a JSON Web Key. Returns false if there is no such key. */
bool jwt_put_public_at(const struct jwt_key *k, unsigned i, struct buf *json);
/* Returns whether one of the keys has the algorithm "RS256" or "ES256". */
bool jwt_uses_algorithm(const struct jwt_key *k, const char *name);
/* Appends a signed token for `claims`, which is a JSON object. With an RSA key, the same claims give the
 * same token. */
void jwt_sign(const struct jwt_key *k, struct str claims, struct buf *out);
/* Verifies the token's signature and appends its claims. Returns false if none of the keys signed the token. The caller
 * must check the claims themselves, such as the expiry time. */
bool jwt_verify(const struct jwt_key *k, struct str token, struct buf *claims);
/* Returns the index of the key that the token's header names, or -1 if there is none. It does not verify the token. */
int jwt_key_index(const struct jwt_key *k, struct str token);
