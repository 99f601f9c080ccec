/* Looks up the caller document, which describes the client behind a change, while a log is being read. Most entries
 * only refer to an earlier entry that holds the document (proto/log/callers.h). Only one thread may use a finder. */
#pragma once

#include "proto/log/event.h"

struct store;

struct caller_finder {
    struct store *store;
    struct map found; /* A cache that maps revisions to struct found_caller. */
    /* The last error that may have hidden a caller which the log has, or 0. */
    int read_error;
};

/* Returns the transaction's caller document, which is valid until the next call. Returns MP_END if there is none, or if
 * the log does not reach back far enough. */
struct mp caller_find(struct caller_finder *f, const struct txn *txn);
void caller_finder_clear(struct caller_finder *f);
