/* Validation ratcheting, which separates the errors that an update introduces from those that the stored object already
 * has. An older version may have stored an object that the current rules reject. That object must remain editable, so
 * that its owner can scale it, repair it step by step, or remove its finalizers. This header is private to validation.
 *
 * The stored object is validated first, and its errors are counted. Then the new version is validated, and each counted
 * error excuses one equal error. Two errors are equal if they break the same rule in the same field with the same
 * value. List positions are ignored, because elements can move. The name of a list element does matter if both versions
 * have that name, so an error cannot move from one container to another. */
#pragma once

#include "proto/codec/mp.h"

struct ratchet;

/* Creates a ratchet, which starts by counting the errors of the stored object. Both documents must outlive it. */
struct ratchet *ratchet_new(struct mp stored, struct mp next);
void ratchet_free(struct ratchet *r);
/* Stops counting. All errors after this call belong to the new version of the object. */
void ratchet_begin_update(struct ratchet *r);

/* Records that validation enters a list element, and returns a mark to pass to ratchet_leave afterwards. `r` may be
 * NULL. */
uint64_t ratchet_enter(struct ratchet *r, struct mp element);
void ratchet_leave(struct ratchet *r, uint64_t mark);

/* Returns whether an error should be suppressed, either because it is being counted or because the stored object has an
 * equal one. `shown` is the formatted value that `message` may contain. */
bool ratchet_excuses(struct ratchet *r, struct str path, struct str message, struct str shown);
