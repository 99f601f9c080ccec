#include "master/members/corrected_clock.h"

#include "base/list.h"

static struct corrected_clock *clock_of(struct host *h)
{
    return container_of(h, struct corrected_clock, host);
}

static uint64_t corrected_monotonic_ms(struct host *h)
{
    struct corrected_clock *c = clock_of(h);
    return c->real->monotonic_ms(c->real);
}

static int64_t corrected_wall_ms(struct host *h)
{
    struct corrected_clock *c = clock_of(h);
    int64_t wall_ms = c->real->wall_ms(c->real);
    if (!c->corrects) return wall_ms;
    return wall_ms + clock_check_correction(&c->check, c->real->monotonic_ms(c->real), wall_ms);
}

static void corrected_random(struct host *h, void *bytes, size_t n)
{
    struct corrected_clock *c = clock_of(h);
    c->real->random(c->real, bytes, n);
}

static uint64_t corrected_cost(struct host *h)
{
    struct corrected_clock *c = clock_of(h);
    return c->real->cost(c->real);
}

void corrected_clock_init(struct corrected_clock *c, struct host *real, bool corrects)
{
    *c = (struct corrected_clock){.host = {corrected_monotonic_ms, corrected_wall_ms,
                                           corrected_random, real->cost ? corrected_cost : NULL},
                                  .real = real,
                                  .corrects = corrects};
}
