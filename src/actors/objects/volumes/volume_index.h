/* An index of all PersistentVolumes that finds the best volume for a claim without scanning the others.
 *
 * Available volumes are kept in trees ordered by size, with one tree for each combination of StorageClass, volume mode
 * and access modes. A search starts at the smallest volume that is large enough, and almost always takes that one. As
 * in Kubernetes, volumes with fewer access modes are preferred. Volumes that have a claimRef are indexed by the claim's
 * name. Only the core thread may use the index. */
#pragma once

#include "actors/objects/volumes/claims.h"

struct volume_index { /* A zeroed struct is an empty index. */
    struct map by_name, by_claim, groups;
};

/* Updates the index for a change to a PersistentVolume, and ignores changes to other kinds. Returns true if the volume
 * has just become available to claims. */
bool volume_index_changed(struct volume_index *x, const struct change *change);
/* Frees the contents and leaves the index empty and usable. */
void volume_index_free(struct volume_index *x);

/* volume_index_each calls this function for each volume that suits the claim, best first, until it returns true.
 * volume_index_each then returns that volume, or NULL if no call returned true. */
typedef bool volume_index_fn(void *ctx, struct object *volume);
struct object *volume_index_each(const struct volume_index *x, const struct claim_needs *needs,
                                 uint64_t now_ms, volume_index_fn *fn, void *ctx);
/* Returns the best volume that meets the needs and that `node` can use, or NULL if there is none. If `node` is NULL,
 * node affinity is ignored. */
struct object *volume_index_find(const struct volume_index *x, const struct claim_needs *needs,
                                 const struct object *node, uint64_t now_ms);
/* Returns whether any volume of the StorageClass is available to some claim. */
bool volume_index_has_free(const struct volume_index *x, struct str class, uint64_t now_ms);
/* Returns a volume whose claimRef refers to this claim and whose size, volume mode and access modes suit it, or NULL.
 * The StorageClass and the claim's selector are not checked. Volumes that are being deleted are skipped. */
struct object *volume_index_reserved(const struct volume_index *x, const struct object *claim);
/* Calls `fn` for each volume whose claimRef has this namespace and name, until `fn` returns true. */
void volume_index_named(const struct volume_index *x, istr ns, struct str claim,
                        volume_index_fn *fn, void *ctx);
/* Hides an available volume from searches until `until_ms`, because a command that claims it is in flight. */
void volume_index_hold(struct volume_index *x, const struct object *volume, uint64_t until_ms);
