#include "master/process/turn_timer.h"

#include "base/activity.h"
#include "base/list.h"

#include <sys/timerfd.h>
#include <unistd.h>

/* At this rate, a loop with many short turns still moves the timer before it expires. */
enum { MOVES_PER_S = 25, MOVES_BURST = 10 };

static thread_local struct turn_timer *own_turn_timer;

static void turn_timer_set(struct turn_timer *t, long ms)
{
    const struct itimerspec times = {.it_interval.tv_nsec = TURN_LOOK_MS * 1000000L,
                                     .it_value = {ms / 1000, ms % 1000 * 1000000}};
    timerfd_settime(t->fd, 0, &times, NULL);
}

static void turn_timer_begin_turn(void)
{
    turn_timer_set(own_turn_timer, TURN_LOOK_MS);
}

static void turn_timer_end_turn(uv_prepare_t *prepare)
{
    struct turn_timer *t = container_of(prepare, struct turn_timer, prepare);
    const int sleep_ms = uv_backend_timeout(prepare->loop);
    if (sleep_ms <= 0 || !rate_limit_take(&t->moves, uv_now(prepare->loop))) return;
    turn_timer_set(t, (long)sleep_ms + TURN_LOOK_MS);
    own_turn_timer = t;
    activity_alarm = turn_timer_begin_turn;
}

bool turn_timer_start(struct turn_timer *t, uv_loop_t *loop)
{
    t->fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (t->fd < 0) return false;
    t->moves = rate_limit_full(MOVES_PER_S, MOVES_BURST);
    turn_timer_set(t, TURN_LOOK_MS);
    uv_prepare_init(loop, &t->prepare);
    uv_prepare_start(&t->prepare, turn_timer_end_turn);
    uv_unref((uv_handle_t *)&t->prepare);
    return true;
}

bool turn_timer_take(struct turn_timer *t)
{
    uint64_t count;
    return read(t->fd, &count, sizeof count) > 0;
}
