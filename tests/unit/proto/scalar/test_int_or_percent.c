#include "proto/scalar/int_or_percent.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static int64_t of_text(const char *text, int64_t whole, bool up)
{
    buf_auto struct buf b = BUF_INIT;
    mp_put_z(&b, text);
    return int_or_percent(mp_read(b.data, b.len), whole, up);
}

static void percentages_are_rounded_as_asked(void **state)
{
    (void)state;
    assert_int_equal(of_text("25%", 10, true), 3);
    assert_int_equal(of_text("25%", 10, false), 2);
    assert_int_equal(of_text("100%", 7, false), 7);
    assert_int_equal(of_text("0%", 7, true), 0);
    assert_int_equal(of_text("1%", 0, true), 0);
}

static void numbers_count_as_they_are_and_missing_values_as_none(void **state)
{
    (void)state;
    buf_auto struct buf b = BUF_INIT;
    mp_put_int(&b, 4);
    assert_int_equal(int_or_percent(mp_read(b.data, b.len), 10, true), 4);
    assert_int_equal(int_or_percent((struct mp){0}, 10, true), 0);
    assert_int_equal(of_text("half", 10, true), 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(percentages_are_rounded_as_asked),
        cmocka_unit_test(numbers_count_as_they_are_and_missing_values_as_none)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
