#pragma once

#include <stdint.h>

/* Returns the connect timeout for the next of a host's `addresses` untried addresses. It divides `left_ms`, the time
 * that remains for all of them, so that an unresponsive address leaves time for the others. */
static inline uint64_t connect_share_ms(uint64_t left_ms, unsigned addresses)
{
    enum { LEAST_MS = 250 };
    uint64_t share = left_ms / addresses;
    if (share < LEAST_MS) share = LEAST_MS;
    return share < left_ms ? share : left_ms;
}
