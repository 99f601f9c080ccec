/* The answers of /logship/past/access and /logship/past/trail as text. Pure. */
#ifndef LOGSHIP_CLI_PAST_TEXT_USER_ACTIONS_TEXT_H
#define LOGSHIP_CLI_PAST_TEXT_USER_ACTIONS_TEXT_H

#include "base/buf.h"
#include "proto/codec/mp.h"

struct time_zone;

struct user_actions_style {
    const struct time_zone *zone;
    bool wide; /* with address and credential */
    bool colours;
};

void accesses_put(struct mp answer, const struct user_actions_style *style, struct buf *out);
/* The steps, then what is certain, then what somebody else may have done. */
void trail_put(struct mp answer, const struct user_actions_style *style, struct buf *out);

#endif
