/* Binary search, compared with a linear scan of random arrays. SEED=N chooses other arrays. */
#include "base/search.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

enum { ITEMS_MAX = 127, STEPS_MAX = 7 };

struct sorted_items {
    int at[ITEMS_MAX];
    size_t count;
    unsigned reads;
};

static int item_at(struct sorted_items *items, size_t index)
{
    assert_true(index < items->count);
    items->reads++;
    return items->at[index];
}

static void check_bounds_of(struct sorted_items *items, int wanted)
{
    size_t below = 0, up_to = 0;
    for (size_t i = 0; i < items->count; i++) {
        below += items->at[i] < wanted;
        up_to += items->at[i] <= wanted;
    }
    items->reads = 0;
    assert_int_equal(search_partition(i, items->count, item_at(items, i) < wanted), below);
    assert_true(items->reads <= STEPS_MAX);
    assert_int_equal(search_partition(i, items->count, item_at(items, i) <= wanted), up_to);
}

static void it_agrees_with_a_linear_scan(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    unsigned seed = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    print_message("SEED=%u\n", seed);
    for (size_t round = 0; round < 1000; round++) {
        struct sorted_items items = {.count = round % (ITEMS_MAX + 1)};
        int last = 0;
        for (size_t i = 0; i < items.count; i++) items.at[i] = last += rand_r(&seed) % 3;
        for (int wanted = -1; wanted <= last + 1; wanted++) check_bounds_of(&items, wanted);
    }
}

static void the_largest_range_does_not_overflow(void **state)
{
    (void)state;
    assert_true(search_partition(i, SIZE_MAX, i < SIZE_MAX - 1) == SIZE_MAX - 1);
    assert_true(search_partition(i, SIZE_MAX, true) == SIZE_MAX);
    assert_true(search_partition(i, SIZE_MAX, false) == 0);
}

static void the_count_is_evaluated_once(void **state)
{
    (void)state;
    size_t count = 10;
    assert_int_equal(search_partition(i, count++, true), 10);
    assert_int_equal(count, 11);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_agrees_with_a_linear_scan),
        cmocka_unit_test(the_largest_range_does_not_overflow),
        cmocka_unit_test(the_count_is_evaluated_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
