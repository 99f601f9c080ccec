/* A stretch of the log from one moment to another: the state at its beginning, and its events. Any thread. */
#ifndef LOGSHIP_HISTORY_QUERY_PERIOD_H
#define LOGSHIP_HISTORY_QUERY_PERIOD_H

#include "actors/objects/world/world.h"
#include "history/index/past_log.h"

struct period {
    struct past_log log;
    uint64_t before,
        last; /* revisions: that of the state at the beginning, and the last one in it */
    int64_t from_ms, until_ms;
    bool cut; /* it begins later than was asked for: the older past is not kept */
};

/* Moments are as in proto/scalar/moment.h. until NULL: now. since NULL: as until, so that there are no events.
 * `left`: as in struct past_log. */
int period_find(struct period *p, struct store *s, const char *since, const char *until,
                int64_t now_ms, const atomic_bool *left, struct error *err);
/* The caller owns the world. */
int period_state(const struct period *p, struct world **out, struct error *err);
/* As entry_find, and every transaction has the document of its caller. E_CORRUPT: an entry is damaged. */
int period_read(const struct period *p, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
                struct error *err);

#endif
