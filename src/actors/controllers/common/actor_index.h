/* Files objects under keys of the caller's choice: pods under their labels, routes under their Gateways.
 *
 * The index holds the actors of the objects, so a change that keeps an object's keys needs no update. The
 * caller removes an object from all its keys when it is told of its removal. Core thread only. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_ACTOR_INDEX_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_ACTOR_INDEX_H

#include "actors/objects/world/world.h"
#include "base/map.h"

struct actor_index { /* A zeroed index is empty. */
    struct map groups;
};

struct actor_list {
    struct actor **items;
    size_t count, cap;
};

/* The actor of an object that exists, or whose removal subscribers are being told of. */
struct actor *actor_of(struct world *w, const struct object *o);

/* Files the actor under the key (sign 1) or takes it out (-1). Returns false if that changed nothing. */
bool actor_index_update(struct actor_index *index, struct str key, struct actor *a, int sign);
size_t actor_index_count(const struct actor_index *index, struct str key);
/* Appends the actors of the key in no particular order. */
void actor_index_collect(const struct actor_index *index, struct str key, struct actor_list *out);
void actor_index_clear(struct actor_index *index);

/* Sorts by namespace and name, so that what controllers do does not depend on a hash order. */
void actor_list_sort(struct actor_list *list);
void actor_list_free(struct actor_list *list);
#define actor_list_auto __attribute__((cleanup(actor_list_free)))

#endif
