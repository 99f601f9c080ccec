/* Recognizes the digests that a recording has in place of the values of Secrets (recorder/secrets). */
#pragma once

#include "base/str.h"

/* A digest is this prefix and 32 hexadecimal digits. In fields that hold Base64, it is encoded like any other value. */
#define SECRET_DIGEST_PREFIX        "logship-digest-"
#define SECRET_DIGEST_PREFIX_BASE64 "bG9nc2hpcC1kaWdlc3Qt"

/* Returns whether a string, or a whole document in JSON or msgpack, contains a digest. Such a value must never be
 * written to a cluster or compared with a real one. */
static inline bool secret_digest_is_in(struct str bytes)
{
    const struct str plain = STR(SECRET_DIGEST_PREFIX), encoded = STR(SECRET_DIGEST_PREFIX_BASE64);
    return bytes.n && (memmem(bytes.p, bytes.n, plain.p, plain.n) ||
                       memmem(bytes.p, bytes.n, encoded.p, encoded.n));
}
