/* Formats the response of /logship/status as one screen of text. This module does no I/O. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

struct time_zone;

/* `is_detour` says that the status comes from another master than the one that was asked first, which is a problem even
 * if the status reports none. */
void status_put_screen(struct mp status, bool is_detour, const struct time_zone *zone, bool colours,
                       struct buf *out);
/* Returns whether the responding master reaches at most half of all masters. */
bool status_lacks_majority(struct mp status);
/* Returns whether the status reports no problem. */
bool status_is_good(struct mp status);
