/* Says how an undo has read the times that select its changes, because a misread time can revert a whole day's work.
 * This module does no I/O. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

struct time_zone;

struct undo_times {
    const struct time_zone *zone;
    int64_t now_ms;
    /* The options as the user typed them, or NULL. Either `since` or `revisions` is set. */
    const char *since, *until, *revisions;
};

/* Appends a line such as "Since yesterday 19:27 EST (19 h ago): 23 changes by 5 people", without a line break. */
void undo_put_heading(const struct undo_times *t, struct mp plan, struct buf *out);

enum undo_doubt {
    UNDO_DOUBT_NONE,
    UNDO_DOUBT_REVISION,  /* A number that looks like a time of day was read as a revision. */
    UNDO_DOUBT_YESTERDAY, /* A time of day was read as yesterday's. */
    UNDO_DOUBT_AHEAD, /* The same, and today's is less than an hour ahead, which is almost certainly a mistake. */
};
/* If the user may have meant another time than --since was read as, appends a warning that says so. */
enum undo_doubt undo_put_doubt(const struct undo_times *t, struct buf *out);
