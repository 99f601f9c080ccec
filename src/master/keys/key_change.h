/* The steps by which a key is changed, on one master. `logship keys` makes each step on all masters before the next:
 *
 *   add      the new key is accepted
 *   use      it comes first. Refused until every master accepts it
 *   retire   all others are removed. Refused until every master uses the same one, and no Secret needs another
 *
 * So whatever one master signs or seals, all others accept, wherever the command is interrupted. Each step can be
 * repeated. E_BUSY: not yet, the text says why. Core's thread. */
#ifndef LOGSHIP_MASTER_KEYS_KEY_CHANGE_H
#define LOGSHIP_MASTER_KEYS_KEY_CHANGE_H

#include "master/keys/keyring.h"

extern const char *const key_kind_names[KEY_KINDS]; /* "ca" */

/* Appends a new key in the form that key_change_add takes. Any thread. */
void key_change_make(enum key_kind kind, struct buf *text);
/* *out: the fingerprint of the new key. */
int key_change_add(struct keyring *k, enum key_kind kind, struct str text, struct fingerprint *out,
                   struct error *err);
int key_change_use(struct keyring *k, enum key_kind kind, const struct fingerprint *key,
                   struct error *err);
int key_change_retire(struct keyring *k, enum key_kind kind, struct error *err);

/* Counts the Secrets that are sealed with another key than the first, and calls `each` for them unless it is NULL. */
size_t key_change_old_secrets(struct keyring *k, void (*each)(void *ctx, const struct object *o),
                              void *ctx);

#endif
