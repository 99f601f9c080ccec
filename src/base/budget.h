/* Limits how long one step of an event loop may run. A budget is spent when either the counted work (base/work.h) or
 * the elapsed time reaches it. The count gives a limit that tests can assert, and the time covers libraries and system
 * calls. Code that runs in the simulation must not use it. */
#pragma once

#include "base/clock.h"
#include "base/work.h"

enum {
    BUDGET_STEP_MS = 1,   /* For one of many requests that take turns. */
    BUDGET_PHASE_MS = 10, /* For one phase of a loop iteration, such as running the inbox. */
};

struct budget {
    uint64_t end_work, end_us;
};

static inline struct budget budget_of_ms(uint64_t ms)
{
    return (struct budget){work_done() + ms * WORK_PER_MS, clock_now_us() + ms * 1000};
}

static inline bool budget_is_spent(const struct budget *b)
{
    return work_done() >= b->end_work || clock_now_us() >= b->end_us;
}
