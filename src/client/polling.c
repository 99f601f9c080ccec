#include "client/polling.h"

#include "base/clock.h"

struct polling polling_start(uint64_t timeout_ms, unsigned interval_ms)
{
    return (struct polling){
        .started_ms = clock_now_ms(), .timeout_ms = timeout_ms, .interval_ms = interval_ms};
}

bool polling_next(struct polling *p)
{
    if (p->checks) {
        uint64_t elapsed_ms = polling_elapsed_ms(p);
        if (elapsed_ms >= p->timeout_ms) return false;
        uint64_t left_ms = p->timeout_ms - elapsed_ms;
        polling_pause(left_ms < p->interval_ms ? left_ms : p->interval_ms);
    }
    p->checks++;
    return true;
}

uint64_t polling_elapsed_ms(const struct polling *p)
{
    return clock_now_ms() - p->started_ms;
}

void polling_pause(uint64_t ms)
{
    nanosleep(&(struct timespec){(time_t)(ms / 1000), (long)(ms % 1000) * 1000000}, NULL);
}
