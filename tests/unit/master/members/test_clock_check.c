/* Whose clock is wrong, from what the masters say of theirs. */
#include "master/members/clock_check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { HOUR_MS = 3600 * 1000 };

struct fixture {
    struct members members;
    struct clock_check check;
    uint64_t now_ms;
    int64_t wall_ms;
    unsigned late_ms; /* how long messages are on their way */
};

static int64_t correction(struct fixture *s)
{
    return clock_check_correction(&s->check, s->now_ms, s->wall_ms);
}

static void open_fixture(struct fixture *s, unsigned masters)
{
    *s = (struct fixture){.now_ms = 1000, .wall_ms = 1700000000000};
    members_init(&s->members, 1, masters);
}

static void says(struct fixture *s, uint64_t slot, int64_t ahead_ms)
{
    struct member *p = members_get(&s->members, slot);
    p->up = p->known = true;
    p->heard_ms = s->now_ms;
    p->peer_status.monotonic_ms = s->now_ms + 777 * slot - s->late_ms;
    p->peer_status.clock_ms = s->wall_ms - s->late_ms + ahead_ms;
}

static void passes(struct fixture *s, unsigned ms)
{
    s->now_ms += ms;
    s->wall_ms += ms;
    clock_check_update(&s->check, &s->members, s->now_ms, s->wall_ms);
}

static void the_clock_of_the_majority_is_right(void **state)
{
    (void)state;
    struct fixture s;
    open_fixture(&s, 3);
    says(&s, 2, HOUR_MS), says(&s, 3, HOUR_MS + 50);
    passes(&s, 100);
    assert_int_equal(s.check.verdict, CLOCK_WRONG);
    assert_true(correction(&s) >= HOUR_MS && correction(&s) <= HOUR_MS + 50);
    open_fixture(&s, 3);
    says(&s, 2, HOUR_MS), says(&s, 3, 50);
    passes(&s, 100);
    assert_int_equal(s.check.verdict, CLOCK_RIGHT);
    assert_int_equal(correction(&s), 0);
}

static void two_clocks_cannot_tell_which_is_right(void **state)
{
    (void)state;
    struct fixture s;
    open_fixture(&s, 3);
    says(&s, 2, -HOUR_MS);
    passes(&s, 100);
    assert_int_equal(s.check.verdict, CLOCK_UNKNOWN);
    assert_int_equal(correction(&s), 0);
}

static void what_was_known_holds_while_one_is_away(void **state)
{
    (void)state;
    struct fixture s;
    open_fixture(&s, 3);
    says(&s, 2, HOUR_MS), says(&s, 3, HOUR_MS);
    passes(&s, 100);
    members_get(&s.members, 3)->up = false;
    passes(&s, 100);
    assert_int_equal(s.check.verdict, CLOCK_WRONG);
    assert_int_equal(correction(&s), HOUR_MS);
}

static void late_messages_are_no_wrong_clocks(void **state)
{
    (void)state;
    struct fixture s;
    open_fixture(&s, 3);
    says(&s, 2, 0), says(&s, 3, 0);
    passes(&s, 1000);
    s.late_ms = 5000; /* they waited for this master */
    says(&s, 2, 0), says(&s, 3, 0);
    passes(&s, 1000);
    assert_int_equal(s.check.verdict, CLOCK_RIGHT);
}

static void a_clock_that_is_set_is_followed_at_once(void **state)
{
    (void)state;
    struct fixture s;
    open_fixture(&s, 3);
    says(&s, 2, HOUR_MS), says(&s, 3, HOUR_MS);
    passes(&s, 100);
    s.wall_ms += HOUR_MS; /* set right */
    passes(&s, 100);
    assert_int_equal(s.check.verdict, CLOCK_RIGHT);
    assert_int_equal(correction(&s), 0);
    s.wall_ms += HOUR_MS; /* and wrong: no message has come since */
    passes(&s, 100);
    assert_int_equal(s.check.verdict, CLOCK_WRONG);
    assert_int_equal(correction(&s), -HOUR_MS);
}

static void a_clock_that_others_have_set_right_counts_at_once(void **state)
{
    (void)state;
    struct fixture s;
    open_fixture(&s, 3);
    says(&s, 2, HOUR_MS), says(&s, 3, 0);
    passes(&s, 1000);
    says(&s, 2, 0), says(&s, 3, HOUR_MS); /* now the other one is wrong */
    passes(&s, 1000);
    assert_int_equal(s.check.verdict, CLOCK_RIGHT);
    assert_in_range(clock_check_ahead_ms(&s.check, 3), HOUR_MS - 10, HOUR_MS + 10);
}

/* All masters stop for ten minutes, and their monotonic clocks run apart meanwhile. */
static void stop(struct fixture *s)
{
    s->now_ms += HOUR_MS / 6;
    s->wall_ms += HOUR_MS / 6 + 25000;
}

static void a_stop_of_all_masters_makes_no_clock_wrong(void **state)
{
    (void)state;
    struct fixture s;
    open_fixture(&s, 3);
    says(&s, 2, 0), says(&s, 3, 0);
    passes(&s, 100);
    stop(&s);
    assert_int_equal(correction(&s), 0);
    s.late_ms = HOUR_MS / 6; /* what the others said before */
    says(&s, 2, 0), says(&s, 3, 0);
    for (unsigned ms = 0; ms < 4000; ms += 100) {
        passes(&s, 100);
        assert_int_equal(s.check.verdict, CLOCK_RIGHT);
        assert_int_equal(correction(&s), 0);
        s.late_ms = 0;
        if (ms % 1000 == 500) says(&s, 2, 0), says(&s, 3, 0);
    }
}

static void a_wrong_clock_stays_corrected_after_a_stop(void **state)
{
    (void)state;
    struct fixture s;
    open_fixture(&s, 3);
    says(&s, 2, HOUR_MS), says(&s, 3, HOUR_MS);
    passes(&s, 100);
    assert_int_equal(correction(&s), HOUR_MS);
    stop(&s);
    for (unsigned ms = 0; ms < 4000; ms += 100) {
        assert_in_range(correction(&s), HOUR_MS - 10, HOUR_MS + 10);
        if (ms % 1000 == 500) says(&s, 2, HOUR_MS), says(&s, 3, HOUR_MS);
        passes(&s, 100);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_clock_of_the_majority_is_right),
        cmocka_unit_test(two_clocks_cannot_tell_which_is_right),
        cmocka_unit_test(what_was_known_holds_while_one_is_away),
        cmocka_unit_test(late_messages_are_no_wrong_clocks),
        cmocka_unit_test(a_clock_that_is_set_is_followed_at_once),
        cmocka_unit_test(a_clock_that_others_have_set_right_counts_at_once),
        cmocka_unit_test(a_stop_of_all_masters_makes_no_clock_wrong),
        cmocka_unit_test(a_wrong_clock_stays_corrected_after_a_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
