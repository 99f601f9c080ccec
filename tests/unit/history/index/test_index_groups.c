/* The coarser level of the index names every part that holds a term, and few others. */
#include "store/scratch.h"

#include "history/index/index_file.h"
#include "history/index/index_groups.h"
#include "history/index/index_reader.h"

#include <xxhash.h>

enum { TERMS = 2000, GROUP = 3, ABSENT = 62 };

static uint64_t term(uint64_t part, uint64_t i)
{
    return XXH3_64bits_withSeed(&i, sizeof i, part);
}

static void write_part(struct scratch *t, const struct index_place *p, uint64_t part)
{
    static uint64_t postings[2 * TERMS];
    mem_auto char *path = index_part_path(p, part);
    for (uint64_t i = 0; i < TERMS; i++) {
        postings[2 * i] = posting_of(term(part, i), i) | 1;
        postings[2 * i + 1] = posting_of(term(part, i), i + 1) | ALL_SLICES;
    }
    uint64_t seed = index_part_seed(p, part);
    assert_ok(t, index_file_write(path, seed, postings, 2 * TERMS, &t->err));
}

static void parts_with_a_term_are_found(void **state)
{
    struct scratch *t = *state;
    struct index_place p = {t->dir, "5f0e2c0a-0000-4000-8000-000000000001"};
    struct index_groups *g = index_groups_new();
    uint64_t parts = ~(1ULL << ABSENT), others = 0;
    for (uint64_t i = 0; i < GROUP_PARTS; i++)
        if (i != ABSENT) write_part(t, &p, GROUP * GROUP_PARTS + i);
    assert_true(index_groups_find(g, &p, term(0, 0), GROUP) ==
                UINT64_MAX); /* nothing is known yet */
    assert_false(index_groups_has(&p, GROUP));
    assert_ok(t, index_groups_write(g, &p, GROUP, &parts, &t->err));
    assert_true(index_groups_has(&p, GROUP));
    for (uint64_t i = 0; i < GROUP_PARTS * TERMS; i += 7) {
        uint64_t at = i % GROUP_PARTS, part = GROUP * GROUP_PARTS + at;
        uint64_t found = index_groups_find(g, &p, term(part, i / GROUP_PARTS), GROUP);
        if (at != ABSENT) assert_true(found >> at & 1);
        assert_false(found >> ABSENT & 1);
        others += (uint64_t)__builtin_popcountll(found) - (at != ABSENT);
    }
    assert_true(others <
                TERMS * GROUP_PARTS / 7 * GROUP_PARTS / 50); /* 2 %; half a percent is usual */
    index_groups_remove(g, &p, GROUP);
    assert_true(index_groups_find(g, &p, term(0, 0), GROUP) == UINT64_MAX);
    index_groups_free(g);
}

/* Also when the whole file is in memory, and after a look into another one. */
static void a_reader_finds_the_same_blocks(void **state)
{
    struct scratch *t = *state;
    struct index_place p = {t->dir, "5f0e2c0a-0000-4000-8000-000000000001"};
    struct index_reader r = {0};
    for (uint64_t part = 0; part < 2; part++) write_part(t, &p, part);
    for (uint64_t i = 0; i < 400; i++) {
        uint64_t part = i / 160 % 2, seed = index_part_seed(&p, part);
        mem_auto char *path = index_part_path(&p, part);
        struct block_set wanted = {0}, found = {0};
        uint64_t hash = term(i % 10 == 9, i);
        assert_ok(t, index_file_find(path, seed, hash, &wanted, &t->err));
        assert_ok(t, index_reader_find(&r, path, seed, hash, &found, &t->err));
        assert_memory_equal(&found, &wanted, sizeof found);
    }
    assert_int_equal(r.count, 2 * TERMS);
    index_reader_clear(&r);
}

static void a_damaged_part_is_named(void **state)
{
    struct scratch *t = *state;
    struct index_place p = {t->dir, "5f0e2c0a-0000-4000-8000-000000000001"};
    struct index_groups *g = index_groups_new();
    uint64_t parts = 7;
    for (uint64_t i = 0; i < 3; i++) write_part(t, &p, i);
    mem_auto char *path = index_part_path(&p, 1);
    scratch_flip(path, 5000, 1);
    assert_int_equal(index_groups_write(g, &p, 0, &parts, &t->err), E_CORRUPT);
    assert_int_equal(parts, 5);
    assert_false(index_groups_has(&p, 0));
    index_groups_free(g);
}

static int posting_order(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static void postings_are_sorted_as_by_qsort(void **state)
{
    (void)state;
    static uint64_t ours[TERMS], expected[TERMS];
    for (size_t count = 0; count < TERMS; count += 1 + count / 16) {
        /* Some terms repeat, and some share their first bits. */
        for (size_t i = 0; i < count; i++)
            ours[i] = expected[i] =
                posting_of(term(count, i % 3 ? i : i % 7) >> (i % 5 ? 0 : 20), i);
        postings_sort(ours, count);
        qsort(expected, count, sizeof *expected, posting_order);
        assert_memory_equal(ours, expected, sizeof ours);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(postings_are_sorted_as_by_qsort),
        cmocka_unit_test_setup_teardown(a_reader_finds_the_same_blocks, scratch_setup,
                                        scratch_teardown),
        cmocka_unit_test_setup_teardown(a_damaged_part_is_named, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(parts_with_a_term_are_found, scratch_setup,
                                        scratch_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
