/* All PersistentVolumes, in an order in which the best one for a claim is found without looking at
 * the others.
 *
 * Volumes that are Available stand in one tree for each class, volume mode and set of access modes,
 * ordered by size. A claim looks only at volumes that are large enough, from the smallest on; nearly
 * always it takes the first. Volumes with few access modes are taken first, as in Kubernetes.
 * Volumes that name a claim are found by its name. Core thread only. */
#ifndef LOGSHIP_ACTORS_OBJECTS_VOLUMES_VOLUME_INDEX_H
#define LOGSHIP_ACTORS_OBJECTS_VOLUMES_VOLUME_INDEX_H

#include "actors/objects/volumes/claims.h"

struct volume_index { /* zero: empty */
    struct map by_name, by_claim, groups;
};

/* Takes in a change of a volume; others are ignored. True: the volume can be claimed now. */
bool volume_index_changed(struct volume_index *x, const struct change *change);
void volume_index_restored(struct volume_index *x, struct world *w);
void volume_index_free(struct volume_index *x); /* leaves it empty */

/* Calls `fn` for each volume that the claim could have, the best one first, until it returns true.
 * Returns the volume at which it did, or NULL. */
typedef bool volume_index_fn(void *ctx, struct object *volume);
struct object *volume_index_each(const struct volume_index *x, const struct claim_needs *needs,
                                 uint64_t now_ms, volume_index_fn *fn, void *ctx);
/* The best volume that this node can use; NULL: any node. */
struct object *volume_index_find(const struct volume_index *x, const struct claim_needs *needs,
                                 const struct object *node, uint64_t now_ms);
/* The volume whose claimRef names this claim, and that is good for it; or NULL. */
struct object *volume_index_reserved(const struct volume_index *x, const struct object *claim);
/* Calls `fn` for all volumes whose claimRef has this name. */
void volume_index_named(const struct volume_index *x, istr ns, struct str claim,
                        volume_index_fn *fn, void *ctx);
/* A command that claims the volume is on its way: until then nobody else finds it. */
void volume_index_hold(struct volume_index *x, const struct object *volume, uint64_t until_ms);

#endif
