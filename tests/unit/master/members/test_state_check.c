/* Comparing the states that masters make of the log (master/members/state_check.h). */
#include "master/members/state_check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { MASTERS = 5 };

/* Masters that fold the same revisions. From `wrong_from` on, some make another state. */
struct fixture {
    struct members members[MASTERS];
    struct state_check checks[MASTERS];
    unsigned count;
};

static struct digest state_at(uint64_t revision, bool wrong)
{
    uint64_t parts[] = {revision, wrong};
    return digest_of(parts, sizeof parts);
}

static void fixture_open(struct fixture *s, unsigned count)
{
    s->count = count;
    for (unsigned i = 0; i < count; i++) {
        members_init(&s->members[i], i + 1, count);
        state_check_init(&s->checks[i]);
    }
}

static void tell_all(struct fixture *s, unsigned from, uint64_t revision, bool wrong)
{
    struct digest d = state_at(revision, wrong);
    for (unsigned to = 0; to < s->count; to++) {
        if (to == from) continue;
        s->members[to].slots[from].peer_status.agreeing = state_check_agreeing(&s->checks[from]);
        state_check_peer_reported(&s->checks[to], from + 1, revision, &d);
    }
}

/* Bit i of `wrong`: master i makes another state. Each tells the others in the middle and at the
 * end of what it folds, so that some are ahead of others. */
static void run(struct fixture *s, uint64_t from, uint64_t to, unsigned wrong)
{
    for (unsigned i = 0; i < s->count; i++)
        for (uint64_t r = from; r <= to; r++) {
            struct digest d = state_at(r, wrong & 1u << i);
            state_check_folded(&s->checks[i], r, &d);
            if (r == to || r == (from + to) / 2) tell_all(s, i, r, wrong & 1u << i);
        }
    for (unsigned i = 0; i < s->count; i++) tell_all(s, i, to, wrong & 1u << i);
}

static void assert_verdicts(struct fixture *s, unsigned wrong, enum state_verdict others)
{
    for (unsigned i = 0; i < s->count; i++) {
        enum state_verdict v = state_check_evaluate(&s->checks[i], &s->members[i]);
        assert_int_equal(v, wrong & 1u << i ? STATE_IS_WRONG : others);
    }
}

static void equal_states_agree_however_long_the_log_is(void **state)
{
    (void)state;
    static struct fixture s;
    fixture_open(&s, 3);
    for (uint64_t from = 1; from < 10 * STATE_CHECK_ENTRIES; from += 700) {
        run(&s, from, from + 699, 0);
        assert_verdicts(&s, 0, STATE_AGREES);
        assert_int_equal(state_check_agreeing(&s.checks[0]), 3);
    }
}

static void the_minority_is_wrong(void **state)
{
    (void)state;
    static const struct {
        unsigned count, wrong;
    } cases[] = {{3, 1}, {3, 4}, {5, 2}, {5, 17}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        static struct fixture s;
        fixture_open(&s, cases[i].count);
        run(&s, 1, 50, 0);
        run(&s, 51, 100, cases[i].wrong);
        assert_verdicts(&s, cases[i].wrong, STATE_OTHERS_DIFFER);
        run(&s, 101, 150, 0); /* the wrong ones were corrected */
        run(&s, 151, 160, 0);
        assert_verdicts(&s, 0, STATE_AGREES);
    }
}

/* It still counts those that had its state a moment ago. */
static void the_first_word_of_a_wrong_master_does_not_stop_the_others(void **state)
{
    (void)state;
    static struct fixture s;
    struct digest right = state_at(51, false), wrong = state_at(51, true);
    fixture_open(&s, 3);
    run(&s, 1, 50, 0);
    for (unsigned i = 0; i < 3; i++) state_check_folded(&s.checks[i], 51, i ? &right : &wrong);
    tell_all(&s, 0, 51, true);
    for (unsigned i = 1; i < 3; i++)
        assert_int_equal(state_check_evaluate(&s.checks[i], &s.members[i]), STATE_OTHERS_DIFFER);
    tell_all(&s, 1, 51, false);
    tell_all(&s, 2, 51, false);
    assert_verdicts(&s, 1, STATE_OTHERS_DIFFER);
}

static void without_a_majority_nobody_is_wrong(void **state)
{
    (void)state;
    static struct fixture s;
    fixture_open(&s, 2);
    run(&s, 1, 50, 2);
    assert_verdicts(&s, 0, STATE_OTHERS_DIFFER);
    state_check_forget(&s.checks[0], 2);
    assert_int_equal(state_check_evaluate(&s.checks[0], &s.members[0]), STATE_AGREES);
}

static void a_wrong_master_stays_wrong_when_it_is_cut_off(void **state)
{
    (void)state;
    static struct fixture s;
    fixture_open(&s, 3);
    run(&s, 1, 50, 1);
    assert_verdicts(&s, 1, STATE_OTHERS_DIFFER);
    for (uint64_t slot = 2; slot <= 3; slot++) {
        state_check_forget(&s.checks[0], slot);
        s.members[0].slots[slot - 1].peer_status.agreeing = 1;
        assert_int_equal(state_check_evaluate(&s.checks[0], &s.members[0]), STATE_IS_WRONG);
    }
    run(&s, 51, 100, 0);
    run(&s, 101, 110, 0);
    assert_verdicts(&s, 0, STATE_AGREES);
}

/* It has forgotten that it was wrong, and one of those who knew is away. */
static void a_wrong_master_does_not_serve_again_after_a_restart_with_two_of_three(void **state)
{
    (void)state;
    static struct fixture s;
    struct digest right = state_at(51, false), wrong = state_at(51, true);
    fixture_open(&s, 3);
    run(&s, 1, 50, 1);
    for (uint64_t slot = 1; slot <= 3; slot += 2) state_check_forget(&s.checks[1], slot);
    state_check_init(&s.checks[0]);
    members_init(&s.members[0], 1, 3);
    state_check_folded(&s.checks[0], 51, &wrong);
    state_check_folded(&s.checks[1], 51, &right);
    tell_all(&s, 0, 51, true);
    tell_all(&s, 1, 51, false);
    assert_int_equal(state_check_evaluate(&s.checks[0], &s.members[0]), STATE_IS_WRONG);
    assert_int_equal(state_check_evaluate(&s.checks[1], &s.members[1]), STATE_OTHERS_DIFFER);
}

static void after_a_keyframe_only_common_revisions_are_compared(void **state)
{
    (void)state;
    static struct fixture s;
    struct digest at_10 = state_at(10, false), at_90 = state_at(90, false);
    struct digest other = state_at(50, true);
    fixture_open(&s, 3);
    state_check_folded(&s.checks[0], 10, &at_10);
    state_check_peer_reported(&s.checks[0], 2, 50, &other); /* waits until this master gets there */
    state_check_folded(&s.checks[0], 90, &at_90);           /* but a keyframe skips it */
    assert_int_equal(state_check_evaluate(&s.checks[0], &s.members[0]), STATE_AGREES);
    state_check_peer_reported(&s.checks[0], 2, 90, &at_90);
    assert_int_equal(state_check_agreeing(&s.checks[0]), 2);
    state_check_folded(&s.checks[0], 10, &at_10); /* and one takes the state back */
    state_check_peer_reported(&s.checks[0], 3, 10, &at_10);
    assert_int_equal(state_check_agreeing(&s.checks[0]), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_states_agree_however_long_the_log_is),
        cmocka_unit_test(the_minority_is_wrong),
        cmocka_unit_test(the_first_word_of_a_wrong_master_does_not_stop_the_others),
        cmocka_unit_test(without_a_majority_nobody_is_wrong),
        cmocka_unit_test(a_wrong_master_stays_wrong_when_it_is_cut_off),
        cmocka_unit_test(a_wrong_master_does_not_serve_again_after_a_restart_with_two_of_three),
        cmocka_unit_test(after_a_keyframe_only_common_revisions_are_compared),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
