/* Caches what the client of one query may see. Each permission check needs a round trip to the thread that serves the
 * client, which is too slow to repeat for each of millions of changes. */
#pragma once

#include "history/query/question.h"

struct permission_cache { /* To initialize the cache, zero it and set `reader`. */
    struct past_reader *reader;
    struct map answers;
    struct buf key;
};
/* Returns whether the client has the permission. An empty name means all objects in the namespace, and an empty
 * namespace means all objects of the kind. */
bool permission_cache_may(struct permission_cache *k, enum past_right right,
                          const struct kind *kind, struct str ns, struct str name);
void permission_cache_free(struct permission_cache *k);
