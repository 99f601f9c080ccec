/* JSON Web Tokens signed with RSA and SHA-256 (RS256), the form of service accounts' tokens.
 *
 * A key file may list several keys: the first one signs, and the tokens of all are valid. All threads may use a
 * jwt_key, also while one of them loads it again. */
#ifndef LOGSHIP_NET_TLS_JWT_H
#define LOGSHIP_NET_TLS_JWT_H

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

#include <stdbool.h>

struct jwt_key;

/* Writes a new RSA key of 2048 bits to a file (PEM, mode 0600), which must not exist. */
int jwt_key_make(const char *file, struct error *err);
int jwt_key_load(struct jwt_key **out, const char *file, struct error *err);
/* On a failure the keys stay as they were. */
int jwt_key_reload(struct jwt_key *k, const char *file, struct error *err);
void jwt_key_free(struct jwt_key *k);

/* Appends the public keys as JSON Web Keys, with commas between them. */
void jwt_put_public(const struct jwt_key *k, struct buf *json);
bool jwt_put_public_at(const struct jwt_key *k, unsigned i, struct buf *json); /* false: no more */
/* Appends the token for these claims (a JSON object). The same claims give the same token. */
void jwt_sign(const struct jwt_key *k, struct str claims, struct buf *out);
/* Appends the claims. False: this key has not signed the token. The caller checks the claims
 * themselves, such as the time of expiry. */
bool jwt_verify(const struct jwt_key *k, struct str token, struct buf *claims);
/* The place in the list of the key that the token names, or -1. The token is not verified. */
int jwt_key_place(const struct jwt_key *k, struct str token);

#endif
