/* Tells the mistakes that an update adds from those that the stored object already has. An earlier
 * release may have stored an object that today's rules refuse, and it must stay changeable: its
 * owner can scale it, repair it step by step, or remove its finalizers. Private to validation.
 *
 * The stored object is validated first, and its mistakes are counted. Then the new version is
 * validated, and each counted mistake excuses one equal mistake. Two mistakes are equal if they
 * break the same rule in the same field with the same value. Positions in lists do not count,
 * because elements move, but the name of an element does if both versions have it: a mistake
 * cannot move from one container to another. */
#ifndef LOGSHIP_KUBE_VALIDATION_RATCHET_H
#define LOGSHIP_KUBE_VALIDATION_RATCHET_H

#include "proto/codec/mp.h"

struct ratchet;

/* Both documents must outlive the result. It begins by counting mistakes. */
struct ratchet *ratchet_new(struct mp stored, struct mp next);
void ratchet_free(struct ratchet *r);
/* Ends the counting: the mistakes that follow are those of the new version. */
void ratchet_begin_update(struct ratchet *r);

/* Validation enters an element of a list, and leaves it with the returned mark. `r` may be NULL. */
uint64_t ratchet_enter(struct ratchet *r, struct mp element);
void ratchet_leave(struct ratchet *r, uint64_t mark);

/* Whether a mistake is not to be reported. `shown` is the value as the message may show it. */
bool ratchet_excuses(struct ratchet *r, struct str path, struct str message, struct str shown);

#endif
