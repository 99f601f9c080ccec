/* Finds the callers of changes while a log is read: most entries only say which earlier one holds
 * theirs (proto/log/callers.h). One thread. */
#ifndef LOGSHIP_HISTORY_REPLAY_CALLER_FINDER_H
#define LOGSHIP_HISTORY_REPLAY_CALLER_FINDER_H

#include "proto/log/event.h"

struct store;

struct caller_finder {
    struct store *store;
    struct map found; /* revision -> struct found_caller */
};

/* The caller's document, which lives until the next call; MP_END: there is none, or the log does not go
 * back far enough. */
struct mp caller_find(struct caller_finder *f, const struct txn *txn);
void caller_finder_clear(struct caller_finder *f);

#endif
