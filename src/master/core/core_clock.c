/* Compares this master's clock with those of the other masters, publishes the correction, and reports clock skew as a
 * health problem. */
#include "master/core/core_internal.h"

#include <stdlib.h>

/* Returns the clock skew to report, in seconds. It ignores small changes in a large skew, so that the warning is not
 * logged again and again. */
static double deviation_to_tell(struct corrected_clock *c, int64_t ahead_ms)
{
    if (llabs(ahead_ms - c->said_ms) > llabs(c->said_ms) / 10 + CLOCK_WRONG_MS / 2)
        c->said_ms = ahead_ms;
    return (double)llabs(c->said_ms) / 1000;
}

void core_clock_tick(struct core *core)
{
    struct corrected_clock *c = &core->clock;
    struct host *real = c->real;
    int64_t wall_ms = real->wall_ms(real);
    clock_check_update(&c->check, &core->members, real->monotonic_ms(real), wall_ms);
    atomic_store(&core->gate.gate.correction_ms, c->host.wall_ms(&c->host) - wall_ms);
    if (llabs(c->check.own_wall_ms - c->told_wall_ms) >= CLOCK_SET_MS) {
        c->told_wall_ms = c->check.own_wall_ms;
        /* Our clock was set, so send the other masters our status right away. */
        members_changed(&core->members);
    }
    int64_t ahead_ms = c->check.own_wall_ms - c->check.right_wall_ms;
    if (!c->corrects || c->check.verdict == CLOCK_RIGHT) {
        health_problem_clear(&core->health_problems, HEALTH_CLOCK);
        c->said_ms = 0;
    } else if (c->check.verdict == CLOCK_WRONG) {
        double s = deviation_to_tell(c, ahead_ms);
        health_problem_set(&core->health_problems, HEALTH_CLOCK, HEALTH_AVOID_LEADING,
                           ADVICE(ADVICE_SET_CLOCK),
                           "its clock is %.0f s %s those of the other masters, so it uses their "
                           "time, and becomes leader only if no other master can",
                           s, ahead_ms > 0 ? "ahead of" : "behind");
    } else {
        health_problem_set(&core->health_problems, HEALTH_CLOCK, HEALTH_NOTICE,
                           ADVICE(ADVICE_COMPARE_CLOCKS),
                           "the clocks of the connected masters differ by seconds, and too few are "
                           "connected to tell which is right");
    }
}
