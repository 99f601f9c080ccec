/* The exact bytes of deltas at the edges of the search, on which the masters of all versions must agree. */
#include "proto/log/delta.h"
#include "proto/log/listed_doc.h"
#include "proto/log/notation.h"

#define BLOCK "0123456789abcdef"

static void a_delta_may_fill_its_limit_exactly(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {BLOCK, BLOCK, "0 16"},
        {BLOCK, "A" BLOCK, "<65> 0 16"},
        {BLOCK, BLOCK "A", "0 16 <65>"},
        {"A" BLOCK, BLOCK, "1 16"},
        {BLOCK BLOCK, BLOCK, "0 16"},
        {BLOCK, "A", "<65>"},
        {BLOCK "A" BLOCK "C", BLOCK "B" BLOCK, "0 16 <66> 17 16"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf out = BUF_INIT;
        size_t size = packed("%s", cases[i][2]).n;
        mp_put_z(&out, "earlier");
        assert_false(delta_make(str_of(cases[i][0]), str_of(cases[i][1]), size - 1, &out));
        assert_true(delta_make(str_of(cases[i][0]), str_of(cases[i][1]), size, &out));
        assert_packed(buf_str(&out), "earlier %s", cases[i][2]);
        assert_false(delta_make((struct str){BLOCK, 15}, str_of(cases[i][1]), 99, &out));
    }
}

static void fill(char *bytes, size_t n, unsigned seed)
{
    for (size_t i = 0; i < n; i++) {
        seed = seed * 1103515245 + 12345;
        bytes[i] = (char)(seed >> 24);
    }
}

/* Which moved blocks are found depends on when the base is indexed, and on the size of the index. */
static void the_deltas_of_moved_blocks_never_change(void **state)
{
    (void)state;
    buf_auto struct buf deltas = BUF_INIT;
    char base[1025], target[200];
    fill(base, sizeof base, 1);
    for (size_t size = 1023; size <= 1025; size++) {
        for (size_t gap = 64; gap <= 65; gap++) {
            for (size_t block = 0; block < 64; block++) {
                fill(target, sizeof target, 2);
                memcpy(target + gap, base + 16 * block, 16);
                assert_true(
                    delta_make((struct str){base, size}, (struct str){target, 90}, 999, &deltas));
            }
        }
    }
    for (size_t matches = 5; matches <= 7; matches++) {
        fill(target, sizeof target, 2);
        for (size_t i = 0; i < matches; i++) memcpy(target + 17 * i, base + 17 * i, 16);
        memcpy(target + 17 * matches, base + 1008, 16);
        assert_true(delta_make((struct str){base, 1024}, (struct str){target, 200}, 999, &deltas));
    }
    assert_int_equal(listed_delta_checksum(buf_str(&deltas)), 0x5befcf81);
}

static void the_search_counts_its_work_and_ends_at_the_limit(void **state)
{
    (void)state;
    enum { SIZE = 8000, LIMIT = 100 };
    static char one[SIZE], other[SIZE];
    buf_auto struct buf out = BUF_INIT;
    fill(one, SIZE, 1);
    fill(other, SIZE, 2);
    buf_append(&out, one, SIZE);
    uint64_t before = work_done();
    assert_false(delta_make((struct str){one, 16}, (struct str){other, SIZE}, LIMIT, &out));
    assert_in_range(work_done() - before, LIMIT * WORK_STEP, 2 * LIMIT * WORK_STEP);
    struct str copy = packed("0 %d", SIZE);
    before = work_done();
    assert_true(delta_apply((struct str){one, SIZE}, copy, other, SIZE));
    assert_in_range(work_done() - before, SIZE / 8, SIZE / 4);
}

static void composing_cuts_pieces_and_accepts_the_largest_numbers(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    assert_true(delta_compose(packed("10 4 <1 2 3> 20 5"), packed("3 5 <9> 4 2 11 1"), 9, &out));
    assert_packed(buf_str(&out), "13 1 <1 2 3> 20 1 <9> <1 2> 24 1");
    buf_clear(&out);
    assert_true(delta_compose(packed("4294967295 4294967295"), packed("0 1"), 1, &out));
    assert_packed(buf_str(&out), "4294967295 1");
}

static void composing_checks_pieces_that_it_does_not_use(void **state)
{
    (void)state;
    static const char *const wrong[] = {"#c1",          "<>", "nil 1", "-1 1",
                                        "4294967296 1", "0",  "0 0",   "0 4294967296"};
    buf_auto struct buf out = BUF_INIT;
    for (size_t i = 0; i < COUNT_OF(wrong); i++)
        assert_false(delta_compose(packed("0 1 %s", wrong[i]), packed("0 1"), 1, &out));
    assert_false(delta_compose(STR(""), packed("0 1"), 1, &out));
    assert_false(delta_compose(packed("0 2"), packed("0 2"), 1, &out));
    assert_int_equal(out.len, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_delta_may_fill_its_limit_exactly),
        cmocka_unit_test(the_deltas_of_moved_blocks_never_change),
        cmocka_unit_test(the_search_counts_its_work_and_ends_at_the_limit),
        cmocka_unit_test(composing_cuts_pieces_and_accepts_the_largest_numbers),
        cmocka_unit_test(composing_checks_pieces_that_it_does_not_use),
    };
    return cmocka_run_group_tests(tests, NULL, notation_free);
}
