/* The watchdog's timer runs during a turn, and waits while the loop sleeps. */
#include "master/process/turn_timer.h"

#include "base/activity.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <cmocka.h>

enum { HOUR_MS = 3600 * 1000 };

static struct turn_timer timer;

static long left_ms(void)
{
    struct itimerspec times;
    assert_int_equal(timerfd_gettime(timer.fd, &times), 0);
    assert_int_equal(times.it_interval.tv_nsec, TURN_LOOK_MS * 1000000L);
    return times.it_value.tv_sec * 1000 + times.it_value.tv_nsec / 1000000;
}

static void never_runs(uv_timer_t *unused)
{
    (void)unused;
    fail();
}

static void work(void)
{
    ACTIVITY("job", "work");
    assert_in_range(left_ms(), 0, TURN_LOOK_MS);
}

static void the_timer_waits_for_the_next_activity_or_timeout(void **state)
{
    (void)state;
    uv_loop_t loop;
    uv_timer_t timeout;
    uv_loop_init(&loop);
    uv_timer_init(&loop, &timeout);
    uv_timer_start(&timeout, never_runs, HOUR_MS, 0);
    assert_true(turn_timer_start(&timer, &loop));
    uv_run(&loop, UV_RUN_NOWAIT);
    uv_run(&loop, UV_RUN_NOWAIT);
    assert_in_range(left_ms(), HOUR_MS / 2, HOUR_MS + TURN_LOOK_MS);
    assert_false(turn_timer_take(&timer));
    /* The loop soon stops moving the timer in each turn, which must not hide any turn. */
    for (int i = 0; i < 100; i++) {
        uv_run(&loop, UV_RUN_NOWAIT);
        work();
    }
    uv_close((uv_handle_t *)&timeout, NULL);
    uv_close((uv_handle_t *)&timer.prepare, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    close(timer.fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_timer_waits_for_the_next_activity_or_timeout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
