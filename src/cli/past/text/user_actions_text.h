/* Formats the responses of /logship/past/access and /logship/past/trail as text. This module does no I/O. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

struct time_zone;

struct user_actions_style {
    const struct time_zone *zone;
    bool wide; /* Also show the client's address and credential. */
    bool colours;
    bool clusters; /* Show a CLUSTER column. Every item must then have a `cluster`. */
};

void accesses_put(struct mp answer, const struct user_actions_style *style, struct buf *out);
/* Appends three tables: the steps by which the person obtained other identities, the actions that are certainly theirs,
 * and the actions that someone else may have performed. */
void trail_put(struct mp answer, const struct user_actions_style *style, struct buf *out);
