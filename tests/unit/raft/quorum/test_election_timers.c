/* When a master campaigns, forgets its leader, waits for a stalled one, or stands back. */
#include "raft/script_steps.h"

#include "raft/quorum/election.h"
#include "raft/quorum/stalls.h"
#include "raft/quorum/stand_back.h"
#include "store/store_internal.h"

/* Returns the milliseconds until a follower's election timer expires. */
static uint64_t election_wait(void)
{
    uint64_t ms = 0;
    while (ms < 5000 && !libraft_election_is_due(q->raft, m.now + ms)) ms++;
    return ms;
}

static void follow(void)
{
    start();
    quorum_peer_up(q, 2, true);
    append(.term = 2);
}

static struct stall_notice busy_leader(void)
{
    return (struct stall_notice){
        .cluster = "c", .member = 2, .term = 2, .leads = true, .is_busy = true, .turn_ms = 500};
}

static void notify(struct stall_notice notice)
{
    quorum_note_stall(q, &notice);
}

static void masters_campaign_by_rank_once_a_majority_is_connected(void **state)
{
    (void)state;
    m.options.server_count = 4;
    m.options.id = 3;
    start();
    quorum_peer_up(q, 1, true);
    assert_true(election_wait() >= 1000);
    quorum_peer_up(q, 2, true);
    assert_int_equal(election_wait(), 650);
    m.now += 10;
    quorum_peer_up(q, 2, true);
    assert_int_equal(election_wait(), 640);
    append(.term = 2);
    quorum_peer_up(q, 4, true);
    quorum_peer_up(q, 1, false);
    quorum_allow_founding(q);
    assert_true(election_wait() >= 1000);
    assert_int_equal(quorum_status(q).leader_id, 2);
    quorum_peer_up(q, 2, false);
    assert_int_equal(election_wait(), 50); /* Master 3 is next after the lost leader. */
    assert_int_equal(quorum_status(q).leader_id, 0);
    assert_mark(leader_forgotten, 1);
}

static void connections_from_before_the_start_count(void **state)
{
    (void)state;
    assert_ok(quorum_open(&q, &m.options, &err));
    quorum_peer_up(q, 3, true);
    assert_ok(quorum_start(q, &err));
    assert_int_equal(election_wait(), 50);
    for (uint64_t slot = 0; slot < 5; slot++)
        assert_int_equal(quorum_is_up(q, slot), slot == 1 || slot == 3);
}

static void empty_masters_wait_until_they_may_found_the_cluster(void **state)
{
    (void)state;
    m.options.founds_when_told = true;
    start();
    assert_true(quorum_is_blank(q));
    WITH(q->installing, true, assert_false(quorum_is_blank(q)));
    WITH(q->keyframe_index, 1, assert_false(quorum_is_blank(q)));
    WITH(q->recovers, true, assert_false(quorum_is_blank(q)));
    WITH(q->floor.term, 1, assert_false(quorum_is_blank(q)));
    expire_election_timer();
    assert_sent(VOTE, "");
    deliver(2, VOTE, .term = 2, .vote = {1, 1, true});
    assert_sent(VOTED, "");
    assert_mark(founding_abstained, 1);
    deliver(2, VOTE, .term = 2, .vote = {2, 1, true});
    assert_true(last_sent(WIRE_VOTED).voted.granted);
    quorum_allow_founding(q);
    tick_after(249);
    quorum_allow_founding(q);
    assert_sent(VOTE, "");
    tick_after(1);
    assert_sent(VOTE, "to 2: 2 1 1 true; to 3: 2 1 1 true");
    append_stored(.count = 1);
    assert_false(quorum_is_blank(q));
}

static void a_silent_leader_is_forgotten_sooner_if_it_is_disconnected(void **state)
{
    (void)state;
    follow();
    assert_int_equal(quorum_status(q).heard_ms, m.now);
    m.now += 1000;
    append(.term = 1);
    election_tick(q);
    assert_int_equal(quorum_status(q).leader_id, 2);
    m.now++;
    election_tick(q);
    assert_int_equal(quorum_status(q).leader_id, 0);
    quorum_peer_up(q, 2, false);
    append(.term = 2);
    tick_after(150);
    assert_int_equal(quorum_status(q).leader_id, 2);
    tick_after(1);
    assert_int_equal(quorum_status(q).leader_id, 0);
    assert_int_equal(election_wait(), 350); /* Master 1 comes after master 3. */
}

static void only_a_refused_real_vote_hastens_the_next_campaign(void **state)
{
    (void)state;
    start();
    expire_election_timer();
    forget_output();
    election_vote_refused(q, 1);
    tick_after(50);
    assert_sent(VOTE, "");
    grant_votes();
    assert_sent(VOTE, "to 2: 2 1 1 false; to 3: 2 1 1 false");
    assert_hard_state(2, 1);
    deliver(3, VOTED, .term = 1);
    deliver(3, VOTED, .term = 2, .voted.pre = true);
    tick_after(50);
    assert_sent(VOTE, "");
    deliver(3, VOTED, .term = 2);
    tick_after(49);
    assert_sent(VOTE, "");
    tick_after(1);
    assert_int_equal(last_sent(WIRE_VOTE).term, 3);
}

static void a_term_and_its_vote_are_stored_together(void **state)
{
    (void)state;
    start();
    expire_election_timer();
    const uint64_t before = m.store->hard_state.sequence;
    grant_votes();
    assert_hard_state(2, 1);
    deliver(3, VOTE, .term = 3, .vote = {1, 1, false});
    assert_hard_state(3, 3);
    deliver(3, VOTE, .term = 4);
    assert_hard_state(4, 0);
    assert_int_equal(m.store->hard_state.sequence - before, 3);
}

static void the_watchdog_reports_a_long_turn_once_per_heartbeat(void **state)
{
    (void)state;
    struct stall_watch watch = {0};
    struct stall_notice n;
    lead();
    assert_false(quorum_watch_stall(q, &watch, 5000, 199, 4, &n));
    assert_true(quorum_watch_stall(q, &watch, 5001, 200, 4, &n));
    assert_string_equal(n.cluster, "c");
    assert_true(n.member == 1 && n.term == 2 && n.leads && !n.is_busy && n.turn_ms == 200);
    assert_false(quorum_watch_stall(q, &watch, 5100, 299, 5, &n));
    assert_true(quorum_watch_stall(q, &watch, 5101, 20000, 5, &n) && n.is_busy);
    assert_true(quorum_watch_stall(q, &watch, 5201, 20001, 6, &n) && !n.is_busy);
    depose();
    assert_true(quorum_watch_stall(q, &watch, 5301, 200, 6, &n) && !n.leads && n.term == 3);
}

static void a_leader_with_a_stuck_disk_falls_silent(void **state)
{
    (void)state;
    struct stall_notice n;
    lead();
    m.stuck_ms = 1001;
    tick_after(100);
    assert_sent(APPEND, "");
    assert_int_equal(propose(), E_BUSY);
    assert_true(quorum_watch_stall(q, &(struct stall_watch){0}, 5000, 200, 1, &n) && !n.leads);
    m.stuck_ms = 1000;
    tick_after(100);
    assert_sent(APPEND, "to 2: 2 2 2 2 [0]; to 3: 2 2 2 2 [0]");
    assert_ok(propose());
    depose();
    m.stuck_ms = 1001;
    tick_after(1);
    assert_mark(leader_disk_stuck, 1);
}

static void only_the_busy_leader_of_this_term_postpones_an_election(void **state)
{
    (void)state;
    follow();
    const uint64_t timeout = election_wait();
    struct stall_notice n = busy_leader();
    m.now += 400;
    WITH(n.cluster[0], 'd', notify(n));
    WITH(n.member, 1, notify(n));
    WITH(n.member, 5, notify(n));
    WITH(n.term, 1, notify(n));
    WITH(n.leads, false, notify(n));
    WITH(n.is_busy, false, notify(n));
    WITH(q->halted, true, notify(n));
    WITH(q->closing, true, notify(n));
    WITH(q->started, false, notify(n));
    assert_int_equal(election_wait(), timeout - 400);
    assert_false(stalls_leader_is_busy(q));
    notify(n);
    assert_int_equal(election_wait(), timeout);
    m.now += 1000;
    assert_true(stalls_leader_is_busy(q));
    m.now++;
    assert_false(stalls_leader_is_busy(q));
    notify(n);
    append(.term = 2);
    assert_false(stalls_leader_is_busy(q));
    notify(n);
    append(.from = 3, .term = 3);
    assert_false(stalls_leader_is_busy(q));
}

static void a_busy_leader_survives_a_broken_connection_for_three_heartbeats(void **state)
{
    (void)state;
    follow();
    notify(busy_leader());
    quorum_peer_up(q, 2, false);
    tick_after(300);
    assert_int_equal(quorum_status(q).leader_id, 2);
    tick_after(1);
    assert_int_equal(quorum_status(q).leader_id, 0);
    notify(busy_leader());
    deliver(3, VOTE, .term = 3, .vote = {1, 1, true});
    assert_sent(VOTED, "");
    deliver(3, VOTE, .term = 3, .vote = {1, 1, false});
    assert_sent(VOTED, "to 3: 3 true false");
    assert_hard_state(3, 3);
}

static void a_busy_follower_of_the_same_term_keeps_its_leader_in_office(void **state)
{
    (void)state;
    lead();
    struct stall_notice n = busy_leader();
    n.leads = false;
    for (n.term = 2; n.term; n.term--) {
        for (int i = 0; i < 10; i++) {
            notify(n);
            tick_after(300);
        }
        assert_int_equal(is_leader(q), n.term == 2);
    }
}

static void a_stall_explains_an_election_if_it_was_long_and_recent(void **state)
{
    (void)state;
    follow();
    struct stall_notice n = busy_leader();
    WITH(n.turn_ms, 499, notify(n));
    assert_null(quorum_recent_stall(q, 2));
    notify(n);
    m.now += 999;
    assert_int_equal(quorum_recent_stall(q, 2)->turn_ms, 500);
    assert_null(quorum_recent_stall(q, 3));
    m.now++;
    assert_null(quorum_recent_stall(q, 2));
    notify(n);
    m.now++;
    append(.term = 2);
    assert_null(quorum_recent_stall(q, 2));
}

static void a_stall_of_this_master_counts_as_one_heartbeat(void **state)
{
    (void)state;
    follow();
    const uint64_t timeout = election_wait();
    m.now += 300;
    quorum_tick(q);
    assert_mark(stalled_tick_skipped, 0);
    m.now += 301;
    quorum_tick(q);
    assert_mark(stalled_tick_skipped, 1);
    assert_int_equal(election_wait(), timeout - 400);
    assert_int_equal(q->peers[1].silent_since_ms, m.now - 400);
    m.now += 5000;
    append(.term = 2);
    m.now += 10;
    quorum_tick(q);
    assert_int_equal(election_wait(), timeout);
    assert_int_equal(q->peers[1].silent_since_ms, m.now);
    quorum_peer_up(q, 2, false);
    m.now += 5000;
    quorum_tick(q);
    assert_role("follower");
    quorum_tick(q);
    assert_role("candidate");
}

static void a_stalled_leader_sends_heartbeats_and_stays(void **state)
{
    (void)state;
    lead();
    for (int i = 0; i < 3; i++) {
        m.now += 5000;
        quorum_tick(q);
        assert_sent(APPEND, "to 2: 2 2 2 2 [0]; to 3: 2 2 2 2 [0]");
    }
    assert_role("leader");
}

static void a_leader_resigns_only_if_another_can_be_elected(void **state)
{
    (void)state;
    m.options.server_count = 4;
    lead();
    quorum_peer_up(q, 2, false);
    quorum_peer_up(q, 3, false);
    quorum_resign(q);
    tick_after(0);
    assert_role("leader");
    quorum_peer_up(q, 3, true);
    tick_after(0);
    assert_called("stop leading 2");
    assert_hard_state(3, 0);
    assert_int_equal(quorum_status(q).resigned_term, 2);
    assert_mark(resigned, 1);
    assert_mark(stood_back, 1);
    tick_after(4999);
    assert_role("follower");
    tick_after(1);
    assert_role("candidate");
}

static void the_only_master_does_not_resign(void **state)
{
    (void)state;
    m.options.server_count = 1;
    start();
    run_disk();
    quorum_resign(q);
    tick_after(1);
    assert_role("leader");
}

static void standing_back_gives_the_others_five_timeouts_each_minute(void **state)
{
    (void)state;
    start();
    quorum_stand_back(q, STAND_BACK_IF_POSSIBLE);
    m.now += 10;
    assert_false(stand_back_withholds_tick(q));
    quorum_peer_up(q, 2, true);
    static const struct {
        uint64_t after_ms;
        bool waits;
    } steps[] = {{4990, true}, {1, false}, {54999, false}, {1, true}, {5000, true}, {1, false}};
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        m.now += steps[i].after_ms;
        quorum_stand_back(q, STAND_BACK_IF_POSSIBLE);
        assert_int_equal(stand_back_withholds_tick(q), steps[i].waits);
    }
    append(.term = 2);
    assert_false(stand_back_withholds_tick(q));
    libraft_forget_leader(q->raft);
    assert_true(stand_back_withholds_tick(q));
    m.now += 5001;
    quorum_resign(q);
    assert_true(stand_back_withholds_tick(q));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(masters_campaign_by_rank_once_a_majority_is_connected),
        scripted_test(connections_from_before_the_start_count),
        scripted_test(empty_masters_wait_until_they_may_found_the_cluster),
        scripted_test(a_silent_leader_is_forgotten_sooner_if_it_is_disconnected),
        scripted_test(only_a_refused_real_vote_hastens_the_next_campaign),
        scripted_test(a_term_and_its_vote_are_stored_together),
        scripted_test(the_watchdog_reports_a_long_turn_once_per_heartbeat),
        scripted_test(a_leader_with_a_stuck_disk_falls_silent),
        scripted_test(only_the_busy_leader_of_this_term_postpones_an_election),
        scripted_test(a_busy_leader_survives_a_broken_connection_for_three_heartbeats),
        scripted_test(a_busy_follower_of_the_same_term_keeps_its_leader_in_office),
        scripted_test(a_stall_explains_an_election_if_it_was_long_and_recent),
        scripted_test(a_stall_of_this_master_counts_as_one_heartbeat),
        scripted_test(a_stalled_leader_sends_heartbeats_and_stays),
        scripted_test(a_leader_resigns_only_if_another_can_be_elected),
        scripted_test(the_only_master_does_not_resign),
        scripted_test(standing_back_gives_the_others_five_timeouts_each_minute),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
