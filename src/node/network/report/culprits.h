/* Finds the items because of which a program refuses a configuration, by asking it about ever smaller
 * groups of them. So it needs no knowledge of what the program refuses. Pure. */
#ifndef LOGSHIP_NODE_NETWORK_REPORT_CULPRITS_H
#define LOGSHIP_NODE_NETWORK_REPORT_CULPRITS_H

#include "base/error.h"

#include <stdbool.h>
#include <stddef.h>

struct culprit_search {
    /* Asks whether the program accepts `count` items from `first` on; there may be none. Groups come in
     * ascending order, and every item ends up either in one accepted group or blamed. */
    bool (*accepts)(struct culprit_search *s, size_t first, size_t count, struct error *why);
    void (*blame)(struct culprit_search *s, size_t item, const struct error *why);
};

/* Asks once if all items are good, and at most about 2 log2(count) times more for each bad one. Fails,
 * and blames nothing, if the program also refuses a configuration without any item. */
int culprits_find(struct culprit_search *s, size_t count, struct error *err);

#endif
