/* What a master with fixed slots learns from hellos, frames and entries about their holders and their disks. */
#include "raft/members/member_steps.h"

static void assert_own_hello(uint64_t to, struct script_hello expected)
{
    buf_auto struct buf written = BUF_INIT, bytes = BUF_INIT;
    quorum_hello_write(q, to, &written);
    put_hello(expected, &bytes);
    assert_int_equal(written.len, bytes.len);
    assert_memory_equal(written.data, bytes.data, bytes.len);
}

#define assert_seen(in_term, up_to)                                                                \
    (assert_int_equal(q->stale_disk.known.peers[0].term, in_term),                                 \
     assert_int_equal(q->stale_disk.known.peers[0].index, up_to))

static void only_frames_that_prove_something_count_as_evidence(void **state)
{
    (void)state;
    start();
    append_stored(.count = 2, .commit = 2);
    assert_seen(0, 0);
    assert_ok(hello(2, .own = {4, 44, 2, 9}, .opens = true));
    assert_own_hello(2, (struct script_hello){.own = {1, 7, 2, 3}});
    append(.commit = 3);
    append(.commit = 2);
    append(.term = 1, .after = 1, .commit = 8);
    assert_own_hello(2, (struct script_hello){.own = {1, 7, 2, 3}, .seen = {4, 44, 2, 3}});
    assert_own_hello(9, (struct script_hello){.own = {1, 7, 2, 3}});
    deliver(2, APPENDED, .term = 2, .appended = {7, 6, false});
    deliver(2, VOTE, .term = 3, .vote.pre = true);
    deliver(2, VOTED, .term = 3, .voted.pre = true);
    assert_seen(2, 3);
    deliver(2, APPENDED, .term = 2, .appended.last_index = 5);
    assert_seen(2, 5);
    deliver(2, VOTE, .term = 3, .vote = {300, 2, false});
    assert_seen(3, 0);
    deliver(2, VOTED, .term = 4);
    assert_seen(4, 0);
    assert_ok(hello(2, .own = {4, 44, 5, 9}, .opens = true));
    assert_seen(5, 0);
}

static void a_peer_that_is_behind_what_was_seen_is_refused(void **state)
{
    (void)state;
    start();
    assert_ok(hello(2, .own = {4, 44, 2}));
    assert_int_equal(stored_evidence().peers[0].start_id, 44);
    append(.commit = 3);
    assert_error(hello(2, .own = {3, 44, 2, 3}), E_DENIED, "records 3 starts");
    assert_error(hello(2, .own = {4, 45, 2, 3}), E_DENIED, "start number 4 had a different ID");
    assert_error(hello(2, .own = {4, 44, 1, 3}), E_DENIED, "in term 1, but was seen in term 2");
    assert_error(hello(2, .own = {5, 55, 2, 2}), E_DENIED, "up to 2, but had 3");
    assert_mark(past_refused, 4);
    assert_ok(hello(2, .own = {4, 44, 2, 3}));
    assert_int_equal(stored_evidence().peers[0].index, 0);
    WITH_FAILING("*/past*", assert_int_equal(hello(2, .own = {5, 55, 3, 0}), E_IO));
}

static void earlier_starts_are_compared_with_the_disk_as_it_was_found(void **state)
{
    (void)state;
    start();
    append_stored(.count = 2);
    m.random = 8;
    start();
    append_stored(.count = 2);
    assert_ok(hello(2, .seen = {1, 7, 2, 3}));
    assert_ok(hello(2, .seen = {2, 8, 2, 5}));
    assert_fatal("up to 3, but had 4", hello(2, .seen = {1, 7, 2, 4}));
    assert_fatal("up to 5, but had 6", hello(2, .seen = {2, 8, 2, 6}));
    assert_fatal("start number 1 had a different ID", hello(2, .seen = {1, 8, 2, 3}));
    assert_fatal("Input/output error", WITH_FAILING("*/past*", hello(2, .seen = {3})));
    assert_error(try_start(), E_CORRUPT, "older copy");
}

static void new_evidence_is_saved_at_most_once_per_second(void **state)
{
    (void)state;
    start();
    assert_ok(hello(2, .own = {1, 11, 2}));
    stale_disk_tick(q);
    assert_int_equal(m.job_count, 0);
    append(.commit = 3);
    tick_after(0);
    run_disk();
    assert_int_equal(stored_evidence().peers[0].index, 3);
    append(.commit = 4);
    m.now += 999;
    stale_disk_tick(q);
    assert_int_equal(m.job_count, 0);
    m.now++;
    stale_disk_tick(q);
    assert_int_equal(m.job_count, 1);
    append(.commit = 5);
    m.now += 1000;
    stale_disk_tick(q);
    assert_int_equal(m.job_count, 1);
    WITH_FAILING("*/past*", run_disk());
    assert_logged("cannot store the last known state", 1);
    stale_disk_tick(q);
    run_disk();
    assert_int_equal(stored_evidence().peers[0].index, 5);
    m.now += 1000;
    stale_disk_tick(q);
    assert_int_equal(m.job_count, 0);
}

static void problems_with_the_list_of_starts_are_only_logged(void **state)
{
    (void)state;
    start();
    assert_logged("WARN", 0);
    WITH_FAILING("open */lives", start());
    assert_logged("WARN", 1);
    WITH_FAILING("rename */lives", start());
    assert_logged("cannot record this start", 1);
}

static void a_malformed_hello_is_refused(void **state)
{
    (void)state;
    buf_auto struct buf bytes = BUF_INIT;
    start();
    put_hello((struct script_hello){0}, &bytes);
    const size_t valid = bytes.len;
    put_hello((struct script_hello){0}, &bytes);
    for (size_t n = 0; n < bytes.len; n++)
        if (n != valid)
            assert_error(quorum_hello_check(q, 2, (struct str){bytes.data, n}, true, &err),
                         E_INVALID, "malformed handshake");
    assert_error(hello(1, .opens = true), E_INVALID, "malformed");
    assert_error(hello(4, .opens = true), E_INVALID, "malformed");
    assert_error(hello(2, .holders[2] = {5}), E_INVALID, "wrong slot");
    assert_error(membership_receive(q, 2, STR("x"), &(bool){0}, &err), E_INVALID, "wrong length");
}

static void a_successor_is_admitted_once_its_entry_is_committed(void **state)
{
    (void)state;
    m.options.id = 2;
    start();
    quorum_peer_up(q, 3, true);
    assert_ok(hello(3, .own = {4, 44}));
    q->peers[2].horizon = 5;
    assert_error(hello(3, .holders[2] = {6}), E_DENIED, "6 has not replaced its predecessor");
    assert_true(hears(3));
    assert_ok(hello(1, .holders[2] = {6}, .opens = true));
    assert_false(hears(3) || quorum_is_up(q, 3));
    assert_true(!q->peers[2].horizon && !q->peers[2].hello.incarnation && !q->peers[2].admitted);
    assert_mark(seat_lost, 1);
    assert_logged("server 6 is replacing", 1);
    assert_int_equal(stored_evidence().peers[1].id, 6);
    assert_error(hello(3, .opens = true), E_DENIED, "3 was replaced by server 6");
    assert_error(hello(3, .holders[2] = {6}), E_DENIED, "has not replaced");
    assert_mark(seat_refused, 1);
    assert_mark(seat_waits, 2);
    assert_ok(hello(3, .holders[2] = {6, 20}));
    assert_true(hears(3));
    assert_ok(hello(1, .holders[2] = {6, 30}));
    assert_mark(seat_lost, 1);
    const uint64_t offered[] = {4, 25, 2, 0, 3, 0};
    assert_ok(
        membership_receive_offer(q, (struct str){(const char *)offered, sizeof offered}, &err));
    start();
    assert_own_hello(
        1, (struct script_hello){.own = {2, 7, 1, 1}, .holders = {{4, 25}, {2, 0}, {6, 20}}});
    assert_int_equal(quorum_last_id(q), 6);
    assert_int_equal(quorum_member(q, 0) + quorum_member(q, 4), 0);
}

static void an_entry_excludes_the_old_master_before_it_is_committed(void **state)
{
    (void)state;
    start();
    append_replacement(0);
    assert_fatal("cannot store the cluster membership",
                 WITH_FAILING("*/past*", append_replacement(6)));
    append_replacement(6);
    assert_int_equal(stored_evidence().peers[1].id, 6);
    assert_int_equal(stored_evidence().slot_entries[1], 0);
    start();
    append(.commit = 3);
    assert_called("");
    assert_int_equal(stored_evidence().slot_entries[1], 3);
    assert_mark(seat_given, 1);
    append_replacement(4);
    assert_int_equal(quorum_member(q, 1), 1);
    assert_error(hello(2, .holders[0] = {4}, .seen = {9}), E_DENIED, "4 is replacing this master");
    assert_fatal("1 was replaced by server 4", append(.commit = 4));
    assert_int_equal(try_start(), E_CORRUPT);
}

static void a_successor_votes_once_it_has_applied_its_entry(void **state)
{
    (void)state;
    m.options.id = 4;
    start();
    expire_election_timer();
    assert_sent(VOTE, "");
    deliver(2, VOTE, .term = 2, .vote = {1, 1, false});
    assert_sent(VOTED, "");
    assert_mark(seat_abstained, 1);
    assert_fatal("before this master has caught up", q->io.set_vote(&q->io, 2));
    assert_ok(hello(2, .holders[0] = {4, 3}));
    start();
    append_stored(.count = 2, .commit = 2);
    assert_sent(APPENDED, "to 2: 2 0 3");
    tick_after(1);
    assert_false(quorum_can_vote(q));
    assert_own_hello(3, (struct script_hello){.own = {2, 7, 2, 3}, .holders[0] = {4, 0}});
    append(.commit = 3);
    tick_after(1);
    tick_after(1);
    assert_mark(seat_held, 1);
    start();
    assert_true(quorum_can_vote(q));
    assert_own_hello(3, (struct script_hello){.own = {3, 7, 2, 3}, .holders[0] = {4, 3}});
    stop();
    mem_auto char *past = mem_printf("%s/past", store_dir(m.store));
    assert_int_equal(unlink(past), 0);
    assert_error(try_start(), E_CORRUPT, "past: the file is missing");
}

static uint64_t successor;

static int replace(uint64_t lost)
{
    return quorum_replace(q, lost, 77, &successor, note_proposed, &m, &err);
}

static void a_replacement_needs_a_lost_master_and_a_majority(void **state)
{
    (void)state;
    m.options.server_count = 4;
    m.options.id = 3;
    start();
    assert_int_equal(replace(4), E_NOTLEADER);
    lead();
    WITH(q->closing, true, assert_int_equal(replace(4), E_NOTLEADER));
    assert_int_equal(replace(0), E_NOTFOUND);
    assert_int_equal(replace(5), E_NOTFOUND);
    assert_error(replace(3), E_CONFLICT, "is the leader");
    assert_error(replace(4), E_CONFLICT, "alive and connected");
    quorum_peer_up(q, 4, false);
    WITH(q->peers[0].up, false, assert_error(replace(4), E_CLOSED, "only 2 of 4"));
    assert_ok(replace(4));
    assert_int_equal(successor, 8);
    assert_int_equal(libraft_progress(q->raft, 4).match_index, 0);
    assert_int_equal(replace(4), E_BUSY);
    const uint64_t words[] = {REPLACEMENT_REVISION, 0, 8, 4, 77};
    assert_memory_equal(libraft_entry(q->raft, 3)->buf.base, words, sizeof words);
    replicate();
    assert_called("entry 3 ok");
    quorum_peer_up(q, 1, false);
    assert_int_equal(replace(4), E_EXISTS);
    assert_int_equal(successor, 8);
    quorum_peer_up(q, 4, true);
    assert_error(replace(8), E_CLOSED, "only 2 of 4");
}

static void the_number_of_masters_is_fixed_by_the_first_term_or_entry(void **state)
{
    (void)state;
    start();
    m.options.server_count = 2;
    start();
    assert_int_equal(libraft_voters(q->raft), 2);
    append(.term = 2);
    m.options.server_count = 1;
    assert_error(try_start(), E_CONFLICT, "2 masters, but --peer is given 1 time:");
    assert_int_equal(stored_evidence().incarnation, 2);
    m.options.server_count = 2;
    start();
    append_stored(.count = 1);
    stop();
    struct stale_disk_evidence evidence = stored_evidence();
    evidence.count = 2;
    assert_ok(store_stale_disk_set(m.store, &evidence, 1, &err));
    stop();
    m.options.server_count = 3;
    assert_error(try_start(), E_CONFLICT, "2 masters, but --peer is given 3 times:");
}

static void an_unreadable_first_entry_leaves_the_number_of_masters_to_the_load(void **state)
{
    (void)state;
    assert_ok(store_hard_state_set(m.store, 1, 0, &err));
    assert_ok(store_append(
        m.store, &(struct record){.index = 1, .term = 1, .type = RAFT_CHANGE, .payload = STR("x")},
        1, &err));
    assert_error(try_start(), E_INVALID, "unknown format");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(only_frames_that_prove_something_count_as_evidence),
        scripted_test(a_peer_that_is_behind_what_was_seen_is_refused),
        scripted_test(earlier_starts_are_compared_with_the_disk_as_it_was_found),
        scripted_test(new_evidence_is_saved_at_most_once_per_second),
        scripted_test(problems_with_the_list_of_starts_are_only_logged),
        scripted_test(a_malformed_hello_is_refused),
        scripted_test(a_successor_is_admitted_once_its_entry_is_committed),
        scripted_test(an_entry_excludes_the_old_master_before_it_is_committed),
        scripted_test(a_successor_votes_once_it_has_applied_its_entry),
        scripted_test(a_replacement_needs_a_lost_master_and_a_majority),
        scripted_test(the_number_of_masters_is_fixed_by_the_first_term_or_entry),
        scripted_test(an_unreadable_first_entry_leaves_the_number_of_masters_to_the_load),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
