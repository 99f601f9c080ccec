/* Durations: the same values and the same messages as Go. */
#include "proto/scalar/duration.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void durations_have_go_values(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t ns;
    } cases[] = {{"0", 0},
                 {"5s", 5000000000},
                 {"+5s", 5000000000},
                 {"-1.5h", -5400000000000},
                 {"1h30m", 5400000000000},
                 {".5s", 500000000},
                 {"1.s", 1000000000},
                 {"250ms", 250000000},
                 {"10us", 10000},
                 {"10\xc2\xb5s", 10000},
                 {"10\xce\xbcs", 10000},
                 {"0.100000000000000000000h", 360000000000},
                 {"9223372036854775807ns", INT64_MAX},
                 {"-9223372036854775808ns", INT64_MIN}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        int64_t ns;
        assert_int_equal(duration_parse(str_of(cases[i].text), &ns, NULL), 0);
        assert_true(ns == cases[i].ns);
    }
}

static void refusals_have_go_messages(void **state)
{
    (void)state;
    static const struct {
        const char *text, *message;
    } cases[] = {{"", "time: invalid duration \"\""},
                 {"-", "time: invalid duration \"-\""},
                 {"s", "time: invalid duration \"s\""},
                 {".", "time: invalid duration \".\""},
                 {".s", "time: invalid duration \".s\""},
                 {"5", "time: missing unit in duration \"5\""},
                 {"1h5", "time: missing unit in duration \"1h5\""},
                 {"5 s", "time: unknown unit \" s\" in duration \"5 s\""},
                 {"2d", "time: unknown unit \"d\" in duration \"2d\""},
                 {"9223372036854775808ns", "time: invalid duration \"9223372036854775808ns\""},
                 {"99999999999999999999s", "time: invalid duration \"99999999999999999999s\""},
                 {"9999999999h", "time: invalid duration \"9999999999h\""}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        int64_t ns;
        struct error err = {0};
        assert_int_equal(duration_parse(str_of(cases[i].text), &ns, &err), E_INVALID);
        assert_string_equal(err.text, cases[i].message);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(durations_have_go_values),
        cmocka_unit_test(refusals_have_go_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
