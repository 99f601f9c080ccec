/* Edits a world directly instead of following a log exactly. This is used to build a subset of a cluster, or an
 * alternative history. */
#pragma once

#include "actors/objects/world/world.h"

/* Adds a complete object, whose `id` must not be used by any other world, and takes over the reference. Subscribers are
 * not notified. Returns false if an object with that name already exists. */
bool world_put(struct world *w, struct object *o);
/* Folds one event at the given revision, regardless of the world's current revision. */
void world_fold_event(struct world *w, const struct entry_head *head, const struct txn *txn,
                      uint64_t revision, const struct event *e);
