/* When a quorum's ticks are further apart, and what brings them back. */
#include "raft/script_steps.h"

static uint64_t tick_wait(void)
{
    const uint64_t due_ms = quorum_tick_due_ms(q);
    return due_ms > m.now ? due_ms - m.now : 0;
}

static void tick_when_due(void)
{
    m.now += tick_wait();
    quorum_tick(q);
}

static void beat(unsigned count)
{
    while (count--) {
        tick_when_due();
        replicate();
        quorum_turn_ends(q, false);
        forget_output();
    }
}

static void lead_quietly(void)
{
    m.options.may_be_quiet = true;
    lead();
    beat(5);
    assert_int_equal(tick_wait(), 100);
    beat(10);
}

static void hear_leader_after(uint64_t ms)
{
    m.now += ms;
    append(.term = 2, .commit = last_index());
    forget_output();
}

static void follow_quietly(void)
{
    m.options.may_be_quiet = true;
    start();
    quorum_peer_up(q, 2, true);
    append_stored(.term = 2, .count = 1, .commit = 2);
    for (int i = 0; i < 15; i++) {
        hear_leader_after(100);
        quorum_tick(q);
    }
    assert_int_equal(tick_wait(), 400);
}

static void a_leader_is_quiet_while_all_followers_respond(void **state)
{
    (void)state;
    lead_quietly();
    assert_int_equal(tick_wait(), 300);
    beat(20);
    assert_role("leader");
    tick_when_due();
    acknowledge(2, last_index());
    assert_int_equal(tick_wait(), 300);
    tick_when_due();
    assert_int_equal(tick_wait(), 100);
}

static void a_short_election_timeout_leaves_no_room_for_quiet(void **state)
{
    (void)state;
    m.options.election_ms = 800;
    lead_quietly();
    assert_int_equal(tick_wait(), 100);
}

static void a_follower_ticks_with_the_heartbeats_until_one_is_late(void **state)
{
    (void)state;
    follow_quietly();
    hear_leader_after(100);
    assert_int_equal(tick_wait(), 300);
    hear_leader_after(200);
    assert_int_equal(tick_wait(), 0);
    tick_when_due();
    assert_int_equal(tick_wait(), 400);
    tick_when_due();
    assert_int_equal(tick_wait(), 100);
    assert_mark(stalled_tick_skipped, 0);
}

static void a_new_entry_ends_the_quiet(void **state)
{
    (void)state;
    follow_quietly();
    append_stored(.term = 2, .count = 1);
    assert_int_equal(tick_wait(), 50);
}

static void a_follower_campaigns_as_soon_as_its_rank_allows(void **state)
{
    (void)state;
    follow_quietly();
    quorum_peer_up(q, 2, false);
    assert_int_equal(tick_wait(), 50);
    for (int i = 0; i < 4; i++) tick_when_due(); /* It is the second after the lost leader. */
    assert_role("candidate");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(a_leader_is_quiet_while_all_followers_respond),
        scripted_test(a_short_election_timeout_leaves_no_room_for_quiet),
        scripted_test(a_follower_ticks_with_the_heartbeats_until_one_is_late),
        scripted_test(a_new_entry_ends_the_quiet),
        scripted_test(a_follower_campaigns_as_soon_as_its_rank_allows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
