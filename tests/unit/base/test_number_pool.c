#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"
#include "base/number_pool.h"

#include <stdio.h>
#include <string.h>

static uint64_t random_next(uint64_t *seed)
{
    *seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return *seed >> 33;
}

static uint32_t slow_next(const uint8_t *taken, uint32_t size, uint32_t from)
{
    for (uint32_t i = 0; i < size; i++)
        if (!taken[(from + i) % size]) return (from + i) % size;
    return NUMBER_POOL_NONE;
}

/* Filled up to the last, and emptied again, in any order. */
static void check_against_a_list(uint32_t size, uint64_t seed)
{
    struct number_pool s;
    uint8_t *taken = mem_zalloc(size);
    number_pool_init(&s, size);
    for (unsigned step = 0; step < 6000; step++) {
        uint32_t n = (uint32_t)(random_next(&seed) % size);
        bool fills = step % 2000 < 1200;
        if (fills && step % 3) n = number_pool_next_free(&s, n);
        if (n != NUMBER_POOL_NONE && fills && taken[n] < 3) {
            number_pool_take(&s, n);
            taken[n]++;
        } else if (n != NUMBER_POOL_NONE && !fills && taken[n]) {
            number_pool_release(&s, n);
            taken[n]--;
        }
        uint32_t from = (uint32_t)(random_next(&seed) % size);
        assert_int_equal(number_pool_next_free(&s, from), slow_next(taken, size, from));
        assert_int_equal(number_pool_is_taken(&s, from), taken[from] > 0);
    }
    number_pool_clear(&s);
    assert_int_equal(number_pool_next_free(&s, size - 1), size - 1);
    number_pool_free(&s);
    mem_free(taken);
}

static void the_next_free_number_is_found_in_pools_of_all_sizes(void **state)
{
    static const uint32_t sizes[] = {1, 2, 63, 64, 65, 100, 127, 500, 4096, 4097, 4160};
    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) check_against_a_list(sizes[i], 7 + i);
}

static void a_full_pool_has_no_free_number(void **state)
{
    (void)state;
    struct number_pool s;
    number_pool_init(&s, 5000);
    for (uint32_t i = 0; i < 5000; i++)
        number_pool_take(&s, number_pool_next_free(&s, i * 7 % 5000));
    assert_int_equal(number_pool_next_free(&s, 0), NUMBER_POOL_NONE);
    number_pool_release(&s, 4999);
    assert_int_equal(number_pool_next_free(&s, 17), 4999);
    number_pool_free(&s);
}

static void a_number_taken_twice_is_free_after_two_releases(void **state)
{
    (void)state;
    struct number_pool s;
    number_pool_init(&s, 10);
    number_pool_take(&s, 3);
    number_pool_take(&s, 3);
    number_pool_release(&s, 3);
    assert_true(number_pool_is_taken(&s, 3));
    number_pool_release(&s, 3);
    assert_false(number_pool_is_taken(&s, 3));
    number_pool_free(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_next_free_number_is_found_in_pools_of_all_sizes),
        cmocka_unit_test(a_full_pool_has_no_free_number),
        cmocka_unit_test(a_number_taken_twice_is_free_after_two_releases),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
