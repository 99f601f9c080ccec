/* Compares the table of pod counts with a plain array. */
#include "actors/scheduler/nodes/spread.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <xxhash.h>

static void counts_match_an_array(void **state)
{
    (void)state;
    enum { OWNERS = 2 * SPREAD_SHARDS, NODES = 16 };
    static uint32_t counts[OWNERS][NODES];
    struct spread s = {0};
    for (uint64_t step = 0; step < 200000; step++) {
        uint64_t dice = XXH3_64bits(&step, sizeof step), owner = dice % OWNERS;
        uint32_t node = (dice >> 32) % NODES, *count = &counts[owner][node];
        assert_int_equal(spread_count(&s, owner + 1, node), *count);
        int by = *count && dice >> 62 ? -1 : 1;
        *count += (uint32_t)by;
        assert_int_equal(spread_alter(&s, owner + 1, node, by), *count);
    }
    spread_free(&s);
}

static void former_owners_leave_little_memory(void **state)
{
    (void)state;
    enum { OWNERS = 10, NODES = 3000 };
    struct spread s = {0};
    for (uint64_t owner = 1; owner <= OWNERS; owner++) {
        for (uint32_t node = 0; node < NODES; node++)
            assert_int_equal(spread_add(&s, owner, node, 0, 1), 1);
        assert_int_equal(spread_total(&s, owner), NODES);
        for (uint32_t node = 0; node < NODES; node++)
            assert_int_equal(spread_add(&s, owner, node, 0, -1), 0);
    }
    for (size_t i = 0; i < SPREAD_SHARDS; i++) assert_true(s.shards[i].cap <= 32);
    spread_free(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(counts_match_an_array),
        cmocka_unit_test(former_owners_leave_little_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
