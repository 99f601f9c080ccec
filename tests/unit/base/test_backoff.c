/* Doubling delays: their sequence, their limit, and the range of their jitter. */
#include "base/backoff.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void delays_double_up_to_the_limit(void **state)
{
    static const uint64_t crash_loop_s[] = {10, 20, 40, 80, 160, 300, 300};
    uint64_t previous = 0;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(crash_loop_s); i++) {
        previous = backoff_after(10, 300, previous);
        assert_int_equal(previous, crash_loop_s[i]);
        assert_int_equal(backoff_delay(10, 300, i), crash_loop_s[i]);
    }
    assert_int_equal(backoff_delay(10, 3, 0), 3);
    assert_int_equal(backoff_after(10, 3, 0), 3);
}

static void no_number_of_failures_overflows(void **state)
{
    (void)state;
    for (uint64_t n = 5; n < 200; n++) assert_int_equal(backoff_delay(1024, 30000, n), 30000);
    assert_int_equal(backoff_delay(1, 30000, UINT64_MAX), 30000);
    assert_true(backoff_delay(1, UINT64_MAX, 63) == UINT64_C(1) << 63);
    assert_true(backoff_after(1, UINT64_MAX, UINT64_C(1) << 63) == UINT64_MAX);
}

static void jitter_spreads_evenly_around_the_delay(void **state)
{
    enum { DELAY = 100 };
    bool seen[2 * DELAY] = {0};
    (void)state;
    for (uint32_t i = 0; i < DELAY; i++) {
        uint64_t delay = backoff_jitter(DELAY, UINT32_MAX - i);
        assert_in_range(delay, DELAY / 2, DELAY * 3 / 2 - 1);
        assert_false(seen[delay]);
        seen[delay] = true;
    }
    assert_int_equal(backoff_jitter(101, 0), 101);
    assert_int_equal(backoff_jitter(1, 7), 1);
    assert_int_equal(backoff_jitter(0, 7), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(delays_double_up_to_the_limit),
        cmocka_unit_test(no_number_of_failures_overflows),
        cmocka_unit_test(jitter_spreads_evenly_around_the_delay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
