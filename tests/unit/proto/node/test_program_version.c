/* The versions that programs print, and their order. */
#include "proto/node/program_version.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static void old_and_new_output_is_understood(void **state)
{
    (void)state;
    struct program_version v;
    struct error err = {0};
    assert_int_equal(program_version_parse(
                         STR("logship 0.4.0 (commit 0123456789ab)\nbuild 0.4.0~2.1\n"), &v, &err),
                     0);
    assert_string_equal(v.name, "0.4.0 (commit 01234567)");
    assert_string_equal(v.package, "0.4.0~2.1");
    assert_int_equal(program_version_parse(STR("logship 0.1.0 (commit abc)\n"), &v, &err), 0);
    assert_string_equal(v.package, "0.1.0");
    assert_int_equal(program_version_parse(STR("kubectl 1.36.2"), &v, &err), E_INVALID);
    assert_int_equal(program_version_parse((struct str){0}, &v, &err), E_INVALID);
}

static void versions_sort_as_packages_do(void **state)
{
    (void)state;
    static const char *const rising[] = {"",      "0.3.0", "0.4.0~20270103.1", "0.4.0~20270104.0",
                                         "0.4.0", "0.4.1", "0.10.0~20270101",  "1.0.0"};
    for (size_t a = 0; a < COUNT_OF(rising); a++)
        for (size_t b = 0; b < COUNT_OF(rising); b++) {
            int order = program_version_compare(rising[a], rising[b]);
            assert_true((order < 0) == (a < b) && (order > 0) == (a > b));
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_and_new_output_is_understood),
        cmocka_unit_test(versions_sort_as_packages_do),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
