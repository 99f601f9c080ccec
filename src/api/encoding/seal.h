/* Encryption of Secrets: their content is stored and replicated only in encrypted ("sealed") form.
 *
 * A sealed body has one binary field "sealed" in place of "data" and of the annotation in which
 * kubectl apply keeps a copy of the data. It holds a nonce and a libsodium secretbox over {"data":
 * ..., "applied": ...}. Equal content keeps its ciphertext from version to version, so that an
 * update without changes is recognized as one. */
#ifndef LOGSHIP_API_ENCODING_SEAL_H
#define LOGSHIP_API_ENCODING_SEAL_H

#include "base/error.h"
#include "proto/object/object.h"

enum { SEAL_KEY_BYTES = 32, SEAL_KEYS_MAX = 8 };
/* The first key seals, and each one opens. */
struct seal_keys {
    unsigned count;
    unsigned char keys[SEAL_KEYS_MAX][SEAL_KEY_BYTES];
};
/* While other threads use them for the functions below. */
void seal_keys_replace(struct seal_keys *in_use, const struct seal_keys *fresh);
/* Is it sealed with one of the keys, but not with the first? The next write seals it anew. */
bool seal_is_old(const struct seal_keys *key, const struct object *o);

/* Consumes the caller's reference to the body and returns one to the sealed body. `before`: the
 * version that it replaces, or NULL. */
struct doc *seal_close(const struct seal_keys *key, struct doc *body, const struct object *before);

/* A new reference: to a decrypted copy, which must not be sent to the core; or to `o` itself when
 * it is not sealed, or `key` is NULL. NULL: it was sealed with another key, or is damaged; the error
 * says what to do. What cannot be opened must not be taken for empty, nor be written back. */
struct object *seal_open(const struct seal_keys *key, struct object *o, struct error *err);
bool seal_opens(void *keys, struct object *secret); /* a callback; keys: struct seal_keys */

#endif
