/* For how long has this master lacked a change that another one has? Pure. */
#ifndef LOGSHIP_MASTER_MEMBERS_LAG_CHECK_H
#define LOGSHIP_MASTER_MEMBERS_LAG_CHECK_H

#include <stdint.h>

struct lag_check {
    uint64_t awaited, since_ms; /* a revision that another master had at that time */
};

/* `newest`: the highest revision that others have told. Returns 0 if it is not behind. */
static inline uint64_t lag_check_update(struct lag_check *c, uint64_t own, uint64_t newest,
                                        uint64_t now_ms)
{
    if (own >= c->awaited) *c = (struct lag_check){newest, now_ms};
    return now_ms - c->since_ms;
}

#endif
