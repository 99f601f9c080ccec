/* Remembers what the client of one question may see. Each answer of the reader takes a turn of the thread that serves
 * the client, which a search through millions of changes must not need for each of them. */
#ifndef LOGSHIP_HISTORY_QUERY_PERMISSION_CACHE_H
#define LOGSHIP_HISTORY_QUERY_PERMISSION_CACHE_H

#include "history/query/question.h"

struct permission_cache { /* zeroed but for `reader` at the beginning */
    struct past_reader *reader;
    struct map answers;
    struct buf key;
};
/* Without a name: all of the namespace; without a namespace: all of the kind. */
bool permission_cache_may(struct permission_cache *k, enum past_right right,
                          const struct kind *kind, struct str ns, struct str name);
void permission_cache_free(struct permission_cache *k);

#endif
