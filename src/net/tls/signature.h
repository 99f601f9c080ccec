/* Signs and verifies short texts, using keys in PEM files as `openssl genpkey` writes them. Ed25519 is the usual
 * choice. RSA and ECDSA keys sign with SHA-256. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

struct signature_key;

MUST_CHECK int signature_key_load_private(struct signature_key **out, const char *file,
                                          struct error *err);
MUST_CHECK int signature_key_load_public(struct signature_key **out, const char *file,
                                         struct error *err);
void signature_key_free(struct signature_key *k); /* Frees the key. The argument may be NULL. */

/* Signs `text` and appends the signature in base64. */
int signature_make(const struct signature_key *k, struct str text, struct buf *out,
                   struct error *err);
/* Returns whether `base64` is a valid signature of `text` by this key. */
bool signature_check(const struct signature_key *k, struct str text, struct str base64);
