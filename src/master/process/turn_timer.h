/* A timer that tells the watchdog when to look at an event loop. It expires every TURN_LOOK_MS during a turn, but not
 * while the loop sleeps.
 *
 * Before the loop sleeps, it moves the timer behind its own next timeout. The first activity of the next turn
 * (base/activity.h) brings the timer back. A turn without any activity is thus noticed once it overruns that timeout.
 * Both moves are system calls, so a busy loop omits most of them and leaves the timer running. */
#pragma once

#include "base/must_check.h"
#include "base/rate_limit.h"

#include <uv.h>

enum { TURN_LOOK_MS = 50 };

struct turn_timer {
    int fd; /* It is readable when the timer has expired. */
    uv_prepare_t prepare;
    struct rate_limit moves;
};

/* Call this just before running the loop. Returns false if no file descriptor is left. */
MUST_CHECK bool turn_timer_start(struct turn_timer *t, uv_loop_t *loop);
/* Returns whether the timer has expired since the last call. Any thread may call it. */
bool turn_timer_take(struct turn_timer *t);
