/* Measuring the turns of an event loop, and counting its stalls. */
#include "master/process/stall_counts.h"

#include "base/work.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static struct loop_meter meter;
static struct loop_turn slow_turn;

static void note_stall(struct loop_meter *m, const struct loop_turn *turn)
{
    (void)m;
    if (strcmp(turn->culprit.name, "slow") == 0) slow_turn = *turn;
}

static void sleep_in_turn(uv_timer_t *timer)
{
    (void)timer;
    ACTIVITY("turn", "slow");
    loop_meter_sample(&meter, 0);
    work_add(WORK_PER_MS);
    uv_sleep(STALL_MS + 1);
    loop_meter_sample(&meter, 0);
    activity_rename("quick");
    assert_string_equal(loop_meter_sample(&meter, 0).culprit.name, "slow");
}

static void a_stall_has_a_culprit_and_waiting_is_no_cpu_time(void **state)
{
    (void)state;
    uv_loop_t loop;
    uv_timer_t timer;
    uv_loop_init(&loop);
    uv_timer_init(&loop, &timer);
    uv_timer_start(&timer, sleep_in_turn, 1, 0);
    work_add(50ull * WORK_PER_MS); /* Work before the loop starts belongs to no turn. */
    meter.stalled = note_stall;
    loop_meter_start(&meter, &loop);
    uv_run(&loop, UV_RUN_DEFAULT);
    uv_close((uv_handle_t *)&timer, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_true(slow_turn.us - slow_turn.cpu_us > STALL_MS * 1000 / 2);
    assert_int_equal(meter.longest_work, WORK_PER_MS);
    assert_null(activity_current.name);
    uv_close((uv_handle_t *)&meter.prepare, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

static void the_number_of_series_is_bounded(void **state)
{
    (void)state;
    static struct stall_counts counts;
    static char names[STALL_SERIES_MAX][16];
    buf_auto struct buf text = BUF_INIT;
    for (unsigned i = 0; i < STALL_SERIES_MAX; i++) {
        snprintf(names[i], sizeof names[i], "r%u", i);
        const struct loop_turn turn = {
            .us = 750000, .cpu_us = 250000, .culprit = {"LIST", names[i]}};
        stall_counts_add(&counts, "core", &turn);
        stall_counts_add(&counts, "api", &turn);
    }
    stall_counts_put(&counts, &text);
    assert_int_equal(counts.count, STALL_SERIES_MAX + 2);
    assert_non_null(strstr(text.data, "name=\"r0\",state=\"waiting\"} 0.5\n"));
    assert_non_null(strstr(text.data, "{thread=\"api\",activity=\"other\",name=\"other\"} 100\n"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stall_has_a_culprit_and_waiting_is_no_cpu_time),
        cmocka_unit_test(the_number_of_series_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
