/* The token bucket: bursts, the steady rate, and fractions of a token. */
#include "base/rate_limit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static unsigned take_all(struct rate_limit *r, uint64_t now_ms)
{
    unsigned taken = 0;
    while (rate_limit_take(r, now_ms)) taken++;
    return taken;
}

static void a_full_bucket_allows_one_burst(void **state)
{
    (void)state;
    struct rate_limit r = rate_limit_full(10, 50);
    assert_int_equal(take_all(&r, 0), 50);
    assert_int_equal(take_all(&r, 1000), 10);
    assert_int_equal(take_all(&r, 3600 * 1000), 50);
}

static void fractions_of_a_token_add_up(void **state)
{
    (void)state;
    struct rate_limit r = rate_limit_full(1, 1);
    assert_true(rate_limit_take(&r, 5000));
    for (uint64_t now_ms = 5000; now_ms < 6000; now_ms += 111)
        assert_false(rate_limit_take(&r, now_ms));
    assert_false(rate_limit_take(&r, 5999));
    assert_true(rate_limit_take(&r, 6000));
    assert_false(rate_limit_take(&r, 6999));
    assert_true(rate_limit_take(&r, 9000));
    assert_false(rate_limit_take(&r, 9999));
}

static void a_bucket_of_only_rate_and_burst_begins_empty(void **state)
{
    (void)state;
    struct rate_limit r = {.per_s = 100, .burst = 20};
    assert_int_equal(rate_limit_available(&r, 0), 0);
    assert_int_equal(rate_limit_available(&r, 55), 5);
    assert_int_equal(rate_limit_available(&r, UINT64_MAX), 20);
}

static void spending_more_than_there_is_empties_the_bucket(void **state)
{
    (void)state;
    struct rate_limit r = rate_limit_full(10, 50);
    rate_limit_spend(&r, 8);
    assert_int_equal(rate_limit_available(&r, 0), 42);
    rate_limit_spend(&r, 1000);
    assert_int_equal(rate_limit_available(&r, 0), 0);
    assert_int_equal(rate_limit_available(&r, 100), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_bucket_allows_one_burst),
        cmocka_unit_test(fractions_of_a_token_add_up),
        cmocka_unit_test(a_bucket_of_only_rate_and_burst_begins_empty),
        cmocka_unit_test(spending_more_than_there_is_empties_the_bucket),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
