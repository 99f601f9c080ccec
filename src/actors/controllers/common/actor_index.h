/* An index of objects by keys that the caller chooses, such as pods by their labels or routes by their Gateways.
 *
 * The index stores the actors of the objects, so it needs no update for a change that keeps an object's keys. When an
 * object is removed, the caller must remove it from all of its keys. Only the core thread may use the index. */
#pragma once

#include "actors/objects/world/world.h"
#include "base/map.h"

struct actor_index { /* A zeroed index is empty. */
    struct map groups;
};

struct actor_list {
    struct actor **items;
    size_t count, cap;
};

/* Returns the actor of an object. The object must exist, or its removal must be the change that is being delivered to
 * the subscribers. */
struct actor *actor_of(struct world *w, const struct object *o);

/* Adds the actor to the key if `sign` is 1, or removes it if `sign` is -1. Returns whether the index changed. */
bool actor_index_update(struct actor_index *index, struct str key, struct actor *a, int sign);
size_t actor_index_count(const struct actor_index *index, struct str key);
/* Appends the actors that are stored under the key to `out`, in no particular order. */
void actor_index_collect(const struct actor_index *index, struct str key, struct actor_list *out);
void actor_index_clear(struct actor_index *index);

/* Sorts the list by namespace and name, so that the actions of a controller do not depend on hash table order. */
void actor_list_sort(struct actor_list *list);
void actor_list_free(struct actor_list *list);
#define actor_list_auto __attribute__((cleanup(actor_list_free)))
