/* The Secret that revokes the credentials of one node. This code does no I/O.
 *
 * Each credential of a node has an epoch: its certificates, its tokens, the tokens of its pods, and the key with which
 * it joined. The epoch is 0 until the node's name is revoked for the first time. A revocation raises the name's epoch,
 * and only credentials with at least that epoch are valid. A machine that joins later under the same name gets the new
 * epoch, so the Secret stays. */
#pragma once

#include "actors/objects/world/world.h"

#define REVOCATION_PATH      "/logship/revoke-node"
#define REVOCATION_NAMESPACE "kube-system"
#define REVOCATION_PREFIX    "revoked-node-" /* The node's name follows. */
#define REVOCATION_TYPE      "logship.io/revoked-node"
/* The annotation with the epoch, in this Secret and in the one that records a node's key. */
#define EPOCH_ANNOTATION "logship.io/epoch"

/* The epoch of a user who impersonates a node, and so needs none of its credentials. */
#define EPOCH_NEVER_REVOKED ((uint64_t)INT64_MAX)

/* Returns a borrowed pointer to the Secret for this node, or NULL if its name was never revoked. */
struct object *node_revocation_find(struct world *w, struct str node);
/* Returns the name of the node that the object revokes, or an empty string. The object may be NULL. */
struct str node_revocation_name(const struct object *o);
/* Returns the lowest epoch that the Secret leaves valid, or 0 if `revocation` is NULL. */
uint64_t node_revocation_epoch(const struct object *revocation);
/* Returns the epoch for a new revocation. It is at least the time, so that it also exceeds the epochs that a restore
 * has made the cluster forget. */
uint64_t node_revocation_next_epoch(const struct object *previous, int64_t now_ms);
/* Returns the epoch for a new credential of the node. */
uint64_t node_epoch(struct world *w, struct str node);
/* Returns whether a credential with this epoch is invalid, given the node's Secret, which may be NULL. */
bool node_revocation_covers(const struct object *revocation, uint64_t epoch);
bool node_is_revoked(struct world *w, struct str node, uint64_t epoch);

#define NODE_REVOKED_ADVICE                                                                        \
    "the credentials of this node have been revoked; run 'logship reset' on its machine, and "     \
    "then 'logship join' with a token, or delete the Secret " REVOCATION_PREFIX                    \
    "NAME in " REVOCATION_NAMESPACE
