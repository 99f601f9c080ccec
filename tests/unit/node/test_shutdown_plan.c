/* Tests the order and the time limits of a graceful node shutdown. */
#include "node/pod/shutdown_plan.h"

#include <stdlib.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void periods_have_defaults_and_limits(void **state)
{
    (void)state;
    struct shutdown_periods p;
    assert_int_equal(shutdown_periods_parse(NULL, NULL, true, &p, NULL), 0);
    assert_true(p.total_ms == 30000 && p.critical_ms == 10000);
    assert_int_equal(shutdown_periods_parse(NULL, NULL, false, &p, NULL), 0);
    assert_int_equal(p.total_ms, 0);
    assert_int_equal(shutdown_periods_parse("0", NULL, true, &p, NULL), 0);
    assert_int_equal(p.total_ms, 0);
    assert_int_equal(shutdown_periods_parse("1m30s", "5s", false, &p, NULL), 0);
    assert_true(p.total_ms == 90000 && p.critical_ms == 5000);
    static const char *const bad[][2] = {
        {"30", NULL}, {"-1s", NULL}, {"26m", NULL}, {"", NULL}, {"5s", "6s"}};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(shutdown_periods_parse(bad[i][0], bad[i][1], true, &p, NULL), E_INVALID);
}

/* Runs a shutdown whose two groups of pods need these times to terminate once their stage has started. */
static void simulate(struct shutdown_periods periods, unsigned regular_ms, unsigned critical_ms)
{
    enum { TICK_MS = 50, START_MS = 1000 };
    struct shutdown_plan plan = {.periods = periods};
    uint64_t regular_end = UINT64_MAX, critical_end = UINT64_MAX, now = START_MS;
    for (; plan.stage != SHUTDOWN_DONE; now += TICK_MS) {
        struct shutdown_pods left = {now < regular_end, now < critical_end};
        assert_true(now <= START_MS + periods.total_ms + TICK_MS);
        while (shutdown_plan_advance(&plan, left, now)) {
            unsigned grace_ms = shutdown_plan_grace_ms(&plan, 20000, now);
            assert_true(grace_ms <= 20000 && (!grace_ms || now + grace_ms <= plan.stage_end_ms));
            if (plan.stage == SHUTDOWN_REGULAR) regular_end = now + regular_ms;
            if (plan.stage == SHUTDOWN_CRITICAL) {
                critical_end = now + critical_ms;
                assert_true(!left.regular ||
                            now >= START_MS + periods.total_ms - periods.critical_ms);
                assert_true(plan.stage_end_ms + TICK_MS >= now + periods.critical_ms);
                assert_true(grace_ms <= periods.critical_ms);
            }
        }
    }
    assert_true(now <= START_MS + regular_ms + critical_ms + 3000);
    assert_true(now >= critical_end || now >= START_MS + periods.total_ms);
}

static void critical_pods_go_last_and_the_period_is_kept(void **state)
{
    (void)state;
    unsigned seed = 1;
    for (unsigned i = 0; i < 2000; i++) {
        struct shutdown_periods periods = {.total_ms = 1 + (unsigned)rand_r(&seed) % 60000};
        periods.critical_ms = (unsigned)rand_r(&seed) % (periods.total_ms + 1);
        unsigned regular_ms = (unsigned)rand_r(&seed) % 40000;
        simulate(periods, regular_ms, (unsigned)rand_r(&seed) % 40000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(periods_have_defaults_and_limits),
        cmocka_unit_test(critical_pods_go_last_and_the_period_is_kept)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
