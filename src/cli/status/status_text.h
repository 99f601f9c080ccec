/* The answer of /logship/status as one screen. Pure. */
#ifndef LOGSHIP_CLI_STATUS_STATUS_TEXT_H
#define LOGSHIP_CLI_STATUS_STATUS_TEXT_H

#include "base/buf.h"
#include "proto/codec/mp.h"

struct time_zone;

void status_put_screen(struct mp status, const struct time_zone *zone, bool colours,
                       struct buf *out);
/* The master that gave this answer reaches at most half of all masters. */
bool status_lacks_majority(struct mp status);
/* Nothing is wrong. */
bool status_is_good(struct mp status);

#endif
