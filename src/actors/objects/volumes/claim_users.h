/* An index from each PersistentVolumeClaim to the pods that use it.
 *
 * The actor system owns a single shared instance (system_claim_users). It subscribes to the world before the
 * subscribers that use it, so it is already up to date when they see a pod change. Only the core thread may use it. */
#pragma once

#include "actors/objects/world/world.h"

struct claim_users;
struct claim_users *claim_users_new(struct world *w);
void claim_users_free(struct claim_users *u);

/* claim_users_moved calls this function for each claim of a pod that was created, removed or bound to a node. It
 * ignores all other changes. */
typedef void claim_users_fn(void *ctx, istr ns, struct str claim);
void claim_users_moved(const struct change *change, claim_users_fn *fn, void *ctx);

/* Returns whether the claim is used by a pod that is bound to a node. */
bool claim_users_any_placed(const struct claim_users *u, istr ns, struct str claim);

/* One pod that uses a claim. A claim's users are ordered by the name of their node, and then by age. */
struct claim_user {
    struct tree_node link;
    struct actor *pod;
    istr node;
    uint64_t created_revision;
};
/* Returns the claim's first user on this node or a later one, or NULL. The pods without a node come first, and are
 * found with an empty name. */
const struct claim_user *claim_users_from(const struct claim_users *u, istr ns, struct str claim,
                                          struct str node);
/* Returns the claim's first user that is bound to a node, or NULL. */
const struct claim_user *claim_users_placed(const struct claim_users *u, istr ns, struct str claim);
const struct claim_user *claim_users_next(const struct claim_user *user);
