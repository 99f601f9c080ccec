/* Worlds that follow no log exactly: a part of a cluster, or a past as it might have been. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_WORLD_EDIT_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_WORLD_EDIT_H

#include "actors/objects/world/world.h"

/* Adds a finished object whose `id` no other world uses, and takes over the reference. Subscribers are not told.
 * False: the name is taken. */
bool world_put(struct world *w, struct object *o);
/* Folds one event as this revision, whichever came before. */
void world_fold_event(struct world *w, const struct entry_head *head, const struct txn *txn,
                      uint64_t revision, const struct event *e);

#endif
