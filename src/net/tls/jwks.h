/* Verifies JSON Web Tokens that somebody else has signed, with the keys that the issuer publishes as a JSON Web Key Set
 * (RFC 7515, 7517 and 7518). Only the asymmetric algorithms that Kubernetes accepts are supported. This code does no
 * I/O. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "proto/codec/mp.h"

#define JWS_ALGORITHM_NAMES "RS256, RS384, RS512, ES256, ES384, ES512, PS256, PS384 and PS512"
enum { JWS_TOKEN_MAX = 1 << 20, JWKS_KEYS_MAX = 256 };

/* Returns the algorithm's bit in a set of algorithms, or 0 if it is not supported. */
unsigned jws_algorithm_bit(struct str name);

/* A token that has been decoded, but not verified. A zeroed struct is empty. */
struct jws {
    struct buf header, claims; /* Both hold a msgpack map. */
    struct buf signature;
    struct str signed_text; /* This points into the token. */
};
/* Returns false if the text does not have the form of a token. The caller calls jws_free in any case. */
MUST_CHECK bool jws_decode(struct str token, struct jws *out);
void jws_free(struct jws *t);
#define jws_auto __attribute__((cleanup(jws_free)))
/* Checks that the token's header asks for one of these algorithms and for no extension. */
int jws_check_header(const struct jws *t, unsigned algorithms, struct error *err);
/* A token has the two numbers of an ECDSA signature side by side, but OpenSSL expects them in DER. Appends that form,
 * or returns false if the signature has the wrong length. */
bool jws_ecdsa_to_der(const struct buf *pair, size_t number_bytes, struct buf *out);

struct jwks;
/* Parses a key set, and skips the keys that cannot verify signatures. The result may be empty. */
MUST_CHECK int jwks_parse(struct str json, struct jwks **out, struct error *err);
size_t jwks_count(const struct jwks *keys);
void jwks_free(struct jwks *keys); /* The argument may be NULL. */
/* Returns whether one of the keys has signed the token. */
bool jwks_verify(const struct jwks *keys, const struct jws *t);
