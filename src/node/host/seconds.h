/* Converts the durations in a pod's spec to the agent's 32-bit milliseconds. */
#pragma once

#include <stdint.h>

/* This is about 46 days, which leaves room for the margins that callers add. */
enum { POD_SECONDS_MAX = 4000000 };

/* A duration that is too long becomes the longest one, and a negative one becomes 0. */
static inline unsigned seconds_to_ms(int64_t seconds)
{
    if (seconds > POD_SECONDS_MAX) seconds = POD_SECONDS_MAX;
    return seconds > 0 ? (unsigned)seconds * 1000 : 0;
}
