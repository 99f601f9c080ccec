/* The clock that the core's state machine uses. It is this master's own clock, or the time of the majority of the
 * masters if the local clock is wrong (clock_check.h). The log therefore has correct timestamps even while a master
 * with a wrong clock is the leader, which happens only if no other master can lead. */
#pragma once

#include "base/host.h"
#include "master/members/clock_check.h"

struct corrected_clock {
    struct host host; /* Behaves like the real host, except that its wall clock is corrected. */
    struct host *real;
    struct clock_check check;
    int64_t said_ms; /* The clock skew that was last reported to the operator. */
    /* The value of check.own_wall_ms when the other masters were last notified of a clock change. */
    int64_t told_wall_ms;
    /* False only in the simulation, to show what happens without the correction. */
    bool corrects;
};

void corrected_clock_init(struct corrected_clock *c, struct host *real, bool corrects);
