/* Remembers what the client of one question may see. Each answer of the reader takes a turn of the thread that serves
 * the client, which a search through millions of changes must not need for each of them. */
#ifndef LOGSHIP_HISTORY_QUERY_KNOWN_RIGHTS_H
#define LOGSHIP_HISTORY_QUERY_KNOWN_RIGHTS_H

#include "history/query/question.h"

struct known_rights { /* zeroed but for `reader` at the beginning */
    struct past_reader *reader;
    struct map answers;
    struct buf key;
};
/* Without a name: all of the namespace; without a namespace: all of the kind. */
bool known_rights_may(struct known_rights *k, enum past_right right, const struct kind *kind,
                      struct str ns, struct str name);
void known_rights_free(struct known_rights *k);

#endif
