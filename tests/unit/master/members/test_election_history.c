/* Which elections are a problem, and how they are described. */
#include "master/members/election_history.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void lose(struct election_history *h, uint64_t term, enum election_cause cause)
{
    struct lost_leader lost = {
        .member = term % 2 + 1, .term = term, .at_ms = term * 1000, .cause = cause};
    if (cause == ELECTION_STALL) strcpy(lost.culprit, "job (turn)");
    election_history_add(h, &lost);
}

static void repeated_failures_are_a_problem_until_a_leader_lasts(void **state)
{
    (void)state;
    struct election_history h = {0};
    buf_auto struct buf text = BUF_INIT;
    for (uint64_t term = 1; term <= 3; term++) lose(&h, term, ELECTION_STALL);
    assert_false(election_history_is_problem(&h, false, 3000));
    lose(&h, 4, ELECTION_DISCONNECTED);
    assert_true(election_history_is_problem(&h, true, 5000));
    election_history_put(&h, &text);
    assert_string_equal(text.data,
                        "4 elections in the last 5 minutes: m1 died or lost its connections; "
                        "m2 stalled in job (turn), 2 times; m1 stalled in job (turn)");
    assert_false(election_history_is_problem(&h, true, 4000 + ELECTIONS_CALM_MS));
    assert_true(election_history_is_problem(&h, false, 4000 + ELECTIONS_CALM_MS));
    election_history_expire(&h, 302500);
    assert_int_equal(h.count, 2);
}

static void handovers_are_no_problem_whenever_they_are_announced(void **state)
{
    (void)state;
    struct election_history h = {0};
    for (uint64_t term = 1; term <= 100; term++) {
        if (term % 2) election_history_handover(&h, term);
        lose(&h, term, ELECTION_DISCONNECTED);
        if (term % 2 == 0) election_history_handover(&h, term);
    }
    assert_int_equal(h.count, ELECTIONS_KEPT);
    assert_false(election_history_is_problem(&h, false, 100000));
}

static void a_leader_that_returns_in_its_term_was_not_replaced(void **state)
{
    (void)state;
    struct election_history h = {0};
    lose(&h, 1, ELECTION_SILENT);
    election_history_found(&h, 2);
    lose(&h, 2, ELECTION_SILENT);
    election_history_found(&h, 2);
    assert_int_equal(h.count, 1);
    assert_int_equal(h.lost[0].term, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(repeated_failures_are_a_problem_until_a_leader_lasts),
        cmocka_unit_test(handovers_are_no_problem_whenever_they_are_announced),
        cmocka_unit_test(a_leader_that_returns_in_its_term_was_not_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
