/* Waits for a condition by checking it repeatedly. Commands never sleep in any other way.
 *
 *     for (struct polling p = polling_start(timeout_ms, 200); polling_next(&p);)
 *         if (is_ready()) return 0;
 *     return error_set(err, E_TIMEOUT, ...); */
#pragma once

#include <stdint.h>

#define POLLING_FOREVER UINT64_MAX

struct polling {
    uint64_t started_ms, timeout_ms;
    unsigned interval_ms; /* The caller may change it between checks. */
    unsigned checks;      /* How often polling_next has returned true. */
};

struct polling polling_start(uint64_t timeout_ms, unsigned interval_ms);
/* Returns whether to check again. The first call returns true at once. Each later call pauses first, and the last check
 * happens at the timeout. A signal ends a pause early. */
bool polling_next(struct polling *p);
uint64_t polling_elapsed_ms(const struct polling *p);
/* Pauses once, where there is no condition to check. */
void polling_pause(uint64_t ms);
