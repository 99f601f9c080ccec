/* Tests the comparison of two retention policies (history/retention/policy.h). */
#include "base/mem.h"
#include "history/retention/policy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void every_way_to_keep_less_is_noticed(void **state)
{
    (void)state;
    static const struct {
        const char *before, *after;
        bool drops;
    } cases[] = {
        {.before = "", .after = "5y", .drops = true},
        {.before = "", .after = "events=1d", .drops = true},
        {.before = "30d", .after = "7d,people=5y", .drops = true},
        {.before = "30d", .after = "1y,size=20Gi", .drops = true},
        {.before = "30d,people=5y", .after = "1y", .drops = true},
        {.before = "size=20Gi,people=5y", .after = "size=20Gi", .drops = true},
        {.before = "30d,events=1d", .after = "30d"},
        {.before = "30d,people=1y", .after = "5y"},
        {.before = "size=1Gi,people=5y", .after = "size=2Gi,people=5y"},
        {.before = "30d,size=1Gi", .after = "forever"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct keep_policy before, after;
        assert_int_equal(keep_policy_parse(cases[i].before, &before, NULL), 0);
        assert_int_equal(keep_policy_parse(cases[i].after, &after, NULL), 0);
        if (keep_policy_keeps_less(&after, &before) != cases[i].drops)
            fail_msg("from '%s' to '%s'", cases[i].before, cases[i].after);
        assert_false(keep_policy_keeps_less(&after, &after));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_way_to_keep_less_is_noticed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
