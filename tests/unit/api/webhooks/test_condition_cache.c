/* The matchConditions of a webhook are compiled once, and the memory for them is bounded. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "api/webhooks/condition_cache.h"
#include "base/mem.h"
#include "proto/record/record.h"

/* Gets the condition "NUMBER == 0" from the cache. Its text is freed afterwards, so the cache must have copied it. */
static const struct match_conditions *conditions_for(struct condition_cache *cache, unsigned number)
{
    buf_auto struct buf list = BUF_INIT;
    mem_auto char *text = mem_printf("%u == 0", number);
    record_write(&list, FIELD_ARRAY(NULL, RECORD(FIELD_TEXT("expression", text))));
    return condition_cache_get(cache, mp_read_buf(&list));
}

static void equal_conditions_are_compiled_once(void **state)
{
    (void)state;
    struct condition_cache cache = {0};
    const struct policy_input in = {0};
    const struct match_conditions *first = conditions_for(&cache, 0);
    assert_int_equal(match_conditions_evaluate(conditions_for(&cache, 1), &in, NULL), MATCH_NO);
    assert_ptr_equal(conditions_for(&cache, 0), first);
    assert_int_equal(match_conditions_evaluate(first, &in, NULL), MATCH_YES);
    assert_int_equal(cache.compiled.count, 2);
    condition_cache_clear(&cache);
}

static void the_cache_is_bounded(void **state)
{
    (void)state;
    struct condition_cache cache = {0};
    for (unsigned i = 0; i <= CONDITION_CACHE_MAX; i++) assert_non_null(conditions_for(&cache, i));
    assert_in_range(cache.compiled.count, 1, CONDITION_CACHE_MAX);
    condition_cache_clear(&cache);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_conditions_are_compiled_once),
        cmocka_unit_test(the_cache_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
