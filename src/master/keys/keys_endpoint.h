/* /logship/keys, for the group system:masters, at masters with --manage-keys.
 *
 *   GET                           each master with its API address and the fingerprints of its keys
 *   GET ?secrets=old              also the first Secrets that are sealed with an old key
 *   POST ?add=KIND                the steps of key_change.h, on this master alone. The body is the new key, and `key`
 *   POST ?use=KIND&key=PRINT      in the answer its fingerprint. KIND is ca, account or seal. 409 with the reason
 *   POST ?retire=KIND             "Busy": not yet
 *
 * On an edge's thread. */
#ifndef LOGSHIP_MASTER_KEYS_KEYS_ENDPOINT_H
#define LOGSHIP_MASTER_KEYS_KEYS_ENDPOINT_H

#include "base/buf.h"
#include "base/error.h"

struct request;

void keys_endpoint_serve(struct request *r);

/* Answers with the JSON, which the audit log does not see; or with the error, if there is one. */
void keys_reply(struct request *r, const struct buf *json, const struct error *err);

#endif
