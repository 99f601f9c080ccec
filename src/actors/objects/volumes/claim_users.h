/* Which pods use which claim: an index of the pods whose volumes have claims, by claim.
 *
 * The actor system has one for all (system_claim_users). It subscribes to the world before them, so
 * they see each change of a pod taken in. Core thread only. */
#ifndef LOGSHIP_ACTORS_OBJECTS_VOLUMES_CLAIM_USERS_H
#define LOGSHIP_ACTORS_OBJECTS_VOLUMES_CLAIM_USERS_H

#include "actors/objects/world/world.h"

struct claim_users;
struct claim_users *claim_users_new(struct world *w);
void claim_users_free(struct claim_users *u);

/* For a change of a pod: calls `fn` for each claim that has a pod more or less now, or whose pod got a
 * node. Other changes are ignored. */
typedef void claim_users_fn(void *ctx, istr ns, struct str claim);
void claim_users_moved(const struct claim_users *u, const struct change *change, claim_users_fn *fn,
                       void *ctx);

/* A pod that has a node uses the claim. */
bool claim_users_any_placed(const struct claim_users *u, istr ns, struct str claim);
/* The pods that use the claim, oldest first; freed by the caller. */
struct object **claim_users_pods(const struct claim_users *u, istr ns, struct str claim,
                                 size_t *count);

#endif
