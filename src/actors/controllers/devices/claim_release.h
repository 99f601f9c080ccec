/* Releases a ResourceClaim from the pods that no longer need it. */
#pragma once

#include "actors/controllers/common/work_queue.h"

/* Returns the pod that an owner reference or an entry of reservedFor names, or NULL if that pod is gone, has been
 * replaced or will not run again. */
const struct object *claim_live_pod(struct world *w, istr ns, struct mp reference);
/* Returns the owner reference to the pod that controls the claim, or MP_END. */
struct mp claim_owning_pod(const struct object *claim);
/* Sends at most one command. It removes stale entries from reservedFor and deallocates the claim with the last of them,
 * or deletes a claim whose owner is done. */
void claim_release(struct work_item *item, struct world *w, const struct object *claim);
