/* When a commit costs a message of its own, and when that message costs a response. */
#include "raft/script_steps.h"

/* Commits one entry in a turn of its own, and keeps only the messages that follow the commit. */
static void commit_one(bool is_minor)
{
    commit_entries(1);
    if (is_minor) quorum_note_minor_entry(q, last_index());
    forget_output();
    quorum_turn_ends(q, false);
}

static void lead_with_late_commits_for_3(void)
{
    lead();
    quorum_turn_ends(q, false);
    quorum_allow_late_commits(q, 3, true);
}

static void only_minor_commits_wait_and_only_for_a_follower_that_allows_it(void **state)
{
    (void)state;
    lead_with_late_commits_for_3();
    commit_one(true);
    assert_sent(APPEND, "to 2: 2 3 2 3 [0]");
    commit_one(true);
    assert_sent(APPEND, "to 2: 2 4 2 4 [0]");
    commit_one(false);
    assert_sent(APPEND, "to 2: 2 5 2 5 [0]; to 3: 2 5 2 5 [0]");
    commit_one(true);
    assert_sent(APPEND, "to 2: 2 6 2 6 [0]");
    quorum_allow_late_commits(q, 3, false);
    quorum_turn_ends(q, false);
    assert_sent(APPEND, "to 3: 2 6 2 6 [0]");
}

static void a_minor_entry_does_not_hide_an_earlier_one_from_a_slow_follower(void **state)
{
    (void)state;
    lead_with_late_commits_for_3();
    for (uint64_t index = 3; index <= 4; index++) {
        assert_ok(propose());
        run_disk();
        acknowledge(2, index);
    }
    quorum_note_minor_entry(q, 4);
    quorum_turn_ends(q, false);
    acknowledge(3, 4);
    forget_output();
    quorum_turn_ends(q, false);
    assert_sent(APPEND, "to 3: 2 4 2 4 [0]");
}

static void a_follower_with_a_waiting_client_hears_of_a_minor_commit(void **state)
{
    (void)state;
    lead_with_late_commits_for_3();
    commit_one(true);
    forget_output();
    quorum_note_waiting_follower(q, 3);
    quorum_turn_ends(q, true);
    assert_sent(APPEND, "to 3: 2 3 2 3 [0]");
}

static void an_announcement_is_not_acknowledged_but_a_heartbeat_is(void **state)
{
    (void)state;
    start();
    append_stored(.count = 3);
    assert_sent(APPENDED, "to 2: 2 0 4");
    append(.commit = 2);
    assert_int_equal(quorum_status(q).commit_index, 2);
    assert_sent(APPENDED, "");
    append(.commit = 2);
    assert_sent(APPENDED, "to 2: 2 0 4");
    m.now += 50;
    append(.commit = 3);
    assert_sent(APPENDED, "to 2: 2 0 4");
    append(.after = 9, .after_term = 2, .commit = 9);
    assert_sent(APPENDED, "to 2: 2 9 4");
    append(.term = 3, .commit = 4);
    assert_sent(APPENDED, "to 2: 3 0 4");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(only_minor_commits_wait_and_only_for_a_follower_that_allows_it),
        scripted_test(a_minor_entry_does_not_hide_an_earlier_one_from_a_slow_follower),
        scripted_test(a_follower_with_a_waiting_client_hears_of_a_minor_commit),
        scripted_test(an_announcement_is_not_acknowledged_but_a_heartbeat_is),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
