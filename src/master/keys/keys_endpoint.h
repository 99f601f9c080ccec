/* /logship/keys lists and rotates keys on masters with --manage-keys. It is restricted to the group system:masters, and
 * its handler runs on an edge thread.
 *
 *   GET                        Lists each master with its API address and the fingerprints of its keys.
 *   GET ?secrets=old           Also lists the first Secrets that are encrypted with an old key.
 *   POST ?add=KIND             Adds the key in the request body. `key` in the response is its fingerprint.
 *   POST ?use=KIND&key=PRINT   Makes the key with this fingerprint the active one.
 *   POST ?retire=KIND          Removes all keys except the active one.
 *
 * Each POST performs one step of key_change.h, on this master only. KIND is ca, account or seal. A 409 with the reason
 * "Busy" means that the step is not possible yet. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

struct request;

void keys_endpoint_serve(struct request *r);

/* Responds with the error if err->code is set, and otherwise with `json`, which is kept out of the audit log. */
void keys_reply(struct request *r, const struct buf *json, const struct error *err);
