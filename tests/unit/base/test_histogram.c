/* Histograms, and their text for Prometheus. */
#include "base/metric_text.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static const struct histogram_scale tenths = {10, {5, 10, 25}};

static void values_are_counted_up_to_each_bound(void **state)
{
    (void)state;
    struct histogram h = {.scale = &tenths};
    buf_auto struct buf out = BUF_INIT;
    histogram_add(&h, 0);
    histogram_add(&h, 5);
    histogram_add(&h, 6);
    histogram_add(&h, 1000);
    assert_int_equal(histogram_count(&h), 4);
    metric_put_histogram(&out, "wait", "verb=\"GET\"", &h);
    assert_string_equal(out.data, "wait_bucket{verb=\"GET\",le=\"0.5\"} 2\n"
                                  "wait_bucket{verb=\"GET\",le=\"1\"} 3\n"
                                  "wait_bucket{verb=\"GET\",le=\"2.5\"} 3\n"
                                  "wait_bucket{verb=\"GET\",le=\"+Inf\"} 4\n"
                                  "wait_sum{verb=\"GET\"} 101.09999999999999\n"
                                  "wait_count{verb=\"GET\"} 4\n");
    buf_clear(&out);
    metric_put_histogram(&out, "wait", "", &(struct histogram){.scale = &tenths});
    assert_string_equal(out.data, "wait_bucket{le=\"0.5\"} 0\nwait_bucket{le=\"1\"} 0\n"
                                  "wait_bucket{le=\"2.5\"} 0\nwait_bucket{le=\"+Inf\"} 0\n"
                                  "wait_sum 0\nwait_count 0\n");
}

static void all_scales_rise(void **state)
{
    (void)state;
    const struct histogram_scale *const scales[] = {&histogram_requests, &histogram_disk,
                                                    &histogram_waits};
    for (size_t i = 0; i < sizeof scales / sizeof *scales; i++) {
        const uint64_t *upper = scales[i]->upper;
        assert_int_equal(upper[HISTOGRAM_BOUNDS_MAX], 0);
        for (unsigned k = 1; upper[k]; k++) assert_true(upper[k] > upper[k - 1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_counted_up_to_each_bound),
        cmocka_unit_test(all_scales_rise),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
