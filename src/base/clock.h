/* Reads this machine's clocks. No other file reads them directly, and ARCHITECTURE.md explains which code uses which
 * clock. Any thread may call these functions. */
#pragma once

#include <stdint.h>
#include <time.h>

static inline int64_t clock_read_us(clockid_t clock)
{
    struct timespec t = {0};
    clock_gettime(clock, &t);
    return (int64_t)t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

/* Returns the monotonic time, which is used for durations and timeouts. */
static inline uint64_t clock_now_us(void)
{
    return (uint64_t)clock_read_us(CLOCK_MONOTONIC);
}
static inline uint64_t clock_now_ms(void)
{
    return clock_now_us() / 1000;
}
/* Returns the CLOCK_MONOTONIC time `in_ms` milliseconds from now, for calls such as pthread_cond_clockwait. */
static inline struct timespec clock_deadline(uint64_t in_ms)
{
    uint64_t us = clock_now_us() + in_ms * 1000;
    return (struct timespec){(time_t)(us / 1000000), (long)(us % 1000000 * 1000)};
}

/* Returns the Unix time. The wall clock may be wrong, and it may jump. */
static inline int64_t clock_wall_us(void)
{
    return clock_read_us(CLOCK_REALTIME);
}
static inline int64_t clock_wall_ms(void)
{
    return clock_wall_us() / 1000;
}
static inline int64_t clock_wall_s(void)
{
    return clock_wall_us() / 1000000;
}

static inline int64_t clock_uptime_s(void)
{
    return clock_read_us(CLOCK_BOOTTIME) / 1000000;
}
