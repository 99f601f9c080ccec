/* Measures how long this master has been missing a change that another master already has. This code does no I/O. */
#pragma once

#include <stdint.h>

struct lag_check {
    /* `awaited` is a revision that another master had at the time `since_ms`. */
    uint64_t awaited, since_ms;
};

/* Returns the lag in milliseconds, or 0 if this master is not behind. `own` is this master's revision, and `newest` is
 * the highest revision that the other masters have reported. */
static inline uint64_t lag_check_update(struct lag_check *c, uint64_t own, uint64_t newest,
                                        uint64_t now_ms)
{
    if (own >= c->awaited) *c = (struct lag_check){newest, now_ms};
    return now_ms - c->since_ms;
}
