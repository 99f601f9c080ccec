/* When a disk will be full (master/members/disk_forecast.h). */
#include "master/members/disk_forecast.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

enum { MINUTE_MS = 60 * 1000, HOUR = 60, DAY = 24 * HOUR, DAY_S = 24 * 3600 };
static const double GIB = 1 << 30;

/* Feeds a sample a minute: the disk loses so much a day, but for noise. */
static void pass(struct disk_forecast *f, unsigned minutes, double *free, double a_day,
                 double noise, unsigned *seed)
{
    static uint64_t now_ms = MINUTE_MS;
    for (unsigned i = 0; i < minutes; i++, now_ms += MINUTE_MS) {
        *free -= a_day / DAY;
        double wave = noise * ((double)rand_r(seed) / RAND_MAX - 0.5);
        disk_forecast_add(f, now_ms, (uint64_t)(*free + wave));
    }
}

static void a_steady_growth_is_foreseen(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 20; seed++) {
        unsigned random = seed;
        struct disk_forecast f = {0};
        double free = 100 * GIB, a_day = (double)(1 + rand_r(&random) % 5) * GIB;
        pass(&f, HOUR - 1, &free, a_day, 0, &random);
        assert_int_equal(disk_forecast_full_s(&f), 0); /* too early to tell */
        pass(&f, (unsigned)rand_r(&random) % (10 * DAY) + DAY, &free, a_day, GIB / 100, &random);
        double right = free / a_day * DAY_S, told = (double)disk_forecast_full_s(&f);
        if (told < right * 0.95 || told > right * 1.05)
            fail_msg("seed %u: full in %.0f s, not %.0f s", seed, told, right);
    }
}

static void a_disk_that_does_not_fill_has_no_end(void **state)
{
    (void)state;
    unsigned random = 1;
    struct disk_forecast f = {0};
    double free = 100 * GIB;
    assert_int_equal(disk_forecast_full_s(&f), 0);
    pass(&f, DAY, &free, 0, 0, &random);
    assert_int_equal(disk_forecast_full_s(&f), 0);
    pass(&f, DAY, &free, -GIB, 0, &random);
    assert_int_equal(disk_forecast_full_s(&f), 0);
}

static void a_large_file_that_comes_once_is_no_growth(void **state)
{
    (void)state;
    unsigned random = 1;
    struct disk_forecast f = {0};
    double free = 100 * GIB;
    pass(&f, 4 * DAY, &free, GIB, 0, &random);
    free -= 20 * GIB;
    pass(&f, DAY / 2, &free, GIB, 0, &random);
    double right = free / GIB * DAY_S, told = (double)disk_forecast_full_s(&f);
    assert_true(told > right * 0.8 && told < right * 1.2);
}

static void a_new_growth_counts_after_some_days(void **state)
{
    (void)state;
    unsigned random = 1;
    struct disk_forecast f = {0};
    double free = 1000 * GIB;
    pass(&f, 20 * DAY, &free, GIB, 0, &random);
    pass(&f, 9 * DAY, &free, 10 * GIB, 0, &random);
    double right = free / (10 * GIB) * DAY_S, told = (double)disk_forecast_full_s(&f);
    assert_true(told > right * 0.95 && told < right * 1.05);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_steady_growth_is_foreseen),
        cmocka_unit_test(a_disk_that_does_not_fill_has_no_end),
        cmocka_unit_test(a_large_file_that_comes_once_is_no_growth),
        cmocka_unit_test(a_new_growth_counts_after_some_days),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
