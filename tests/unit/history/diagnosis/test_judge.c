/* Tests the judge with random facts, and that the manual prints its table. */
#include "history/diagnosis/causes/judge.h"

#include "base/mem.h"
#include "base/text_file.h"

#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum { ROUNDS = 20000, SUSPECTS = 4 };

static void check_accused(const struct candidate *accused, const struct candidate *all)
{
    int points = judge_points(accused->facts);
    assert_true(points >= LIKELY_POINTS);
    assert_false(accused->facts &
                 (FACT_UNEXPLAINED | FACT_CLEARED | FACT_UNCERTAIN | FACT_RELATED));
    for (const struct candidate *other = all; other < all + SUSPECTS; other++)
        if (!str_eq(other->author, accused->author))
            assert_true(points - judge_points(other->facts) >= MARGIN_POINTS);
}

static void only_a_clear_lead_accuses_in_any_order(void **state)
{
    static const char *const people[] = {"ann", "bob", "eve"};
    unsigned seed = 1;
    size_t accusations = 0;
    (void)state;
    for (int round = 0; round < ROUNDS; round++) {
        struct candidate suspects[SUSPECTS], reversed[SUSPECTS];
        for (unsigned i = 0; i < SUSPECTS; i++) {
            suspects[i] = (struct candidate){
                .sequence = i, .author = str_of(people[(size_t)rand_r(&seed) % COUNT_OF(people)])};
            for (int k = 0; k < 3; k++) suspects[i].facts |= 1U << rand_r(&seed) % FACT_COUNT;
            reversed[SUSPECTS - 1 - i] = suspects[i];
        }
        size_t leading, again, likely = judge_candidates(suspects, SUSPECTS, &leading);
        assert_int_equal(judge_candidates(reversed, SUSPECTS, &again), likely);
        assert_int_equal(again, leading);
        assert_int_equal(reversed->sequence, suspects->sequence);
        assert_false(likely && leading);
        for (size_t i = 0; i < likely; i++) check_accused(&suspects[i], suspects);
        accusations += likely;
    }
    assert_in_range(accusations, ROUNDS / 10, ROUNDS - ROUNDS / 10);
}

static void the_manual_prints_the_table(void **state)
{
    buf_auto struct buf manual = BUF_INIT, table = BUF_INIT;
    (void)state;
    assert_int_equal(text_file_read("docs/reference/diagnosis.md", &manual, NULL), 0);
    buf_puts(&table, "---|\n");
    for (const struct rule *r = judge_rules; r < judge_rules + FACT_COUNT; r++)
        buf_printf(&table, "| `%s` | %+d | %s | %c%s |\n", r->name, r->points,
                   r->may_accuse ? "Yes" : "No", toupper((unsigned char)*r->sentence),
                   r->sentence + 1);
    buf_putc(&table, '\n');
    if (!strstr(manual.data, table.data)) fail_msg("the manual must have %s", table.data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_clear_lead_accuses_in_any_order),
        cmocka_unit_test(the_manual_prints_the_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
