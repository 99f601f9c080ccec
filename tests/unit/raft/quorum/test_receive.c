/* Which frames reach libraft, when, and in what form. */
#include "raft/script_steps.h"

#include "raft/guards/guards.h"
#include "raft/quorum/receive.h"
#include "raft/state/invariants.h"

static void begin_truncation(void)
{
    start();
    append_stored(.count = 2);
    append(.term = 3, .after = 1, .count = 1);
    forget_output();
}

static void a_limited_number_of_messages_waits_for_a_truncation(void **state)
{
    (void)state;
    begin_truncation();
    append(.term = 3, .after = 1);
    assert_mark(held_for_disk, 0);
    for (unsigned i = 0; i <= HELD_MAX; i++)
        append(.term = 3, .after = 2 + i, .after_term = 3, .count = 1);
    append(.term = 3, .after = 1);
    assert_mark(held_for_disk, HELD_MAX);
    assert_mark(held_dropped, 1);
    tick_after(1);
    assert_int_equal(last_index(), 2);
    run_job();
    assert_int_equal(last_index(), 2 + HELD_MAX);
    run_disk();
    assert_int_equal(store_bounds(m.store).last_index, 2 + HELD_MAX);
}

static void held_messages_are_dropped_at_the_close_or_for_a_new_master(void **state)
{
    (void)state;
    begin_truncation();
    append(.term = 3, .count = 1);
    AS_EVENT(membership_forget_master(q, &q->peers[2]));
    assert_int_equal(q->held_count, 0);
    append(.term = 3, .count = 1);
    stop();
    assert_int_equal(store_bounds(m.store).last_index, 2);
}

static void entries_do_not_overtake_held_messages(void **state)
{
    (void)state;
    start();
    win_election();
    acknowledge(2, 2);
    append(.term = 3, .count = 1);
    assert_int_equal(q->held_count, 2);
    depose();
    tick_after(1);
    assert_int_equal(last_index(), 3);
}

static void only_a_matching_message_of_the_current_leader_verifies_the_log(void **state)
{
    (void)state;
    start();
    append_stored(.count = 4);
    assert_int_equal(q->accepted.match, 5);
    append(.after = 2);
    assert_int_equal(q->accepted.match, 5);
    append(.term = 3, .after = 2);
    append(.term = 2, .after = 4);
    append(.term = 3, .after = 4, .after_term = 3);
    assert_true(q->accepted.term == 3 && q->accepted.match == 2);
    assert_int_equal(last_sent(WIRE_APPENDED).appended.rejected, 4);
    WITH(q->installing, true, append(.term = 3, .count = 1));
    assert_int_equal(last_index(), 5);
    assert_int_equal(q->accepted.match, 2);
}

static void only_forgotten_entries_are_trimmed_from_a_message(void **state)
{
    (void)state;
    m.options.keyframe_entries = 5;
    m.options.trailing_entries = 2;
    start();
    append_stored(.count = 4, .commit = 5);
    deliver(2, APPEND, .term = 2);
    finish_keyframe(0, 0);
    append(.after = 4);
    append(.after = 9, .after_term = 2);
    append(.term = 1, .after = 1, .after_term = 1);
    assert_mark(append_trimmed, 0);
    char payloads[4][ENTRY_HEADER] = {{3}, {4}, {5}, {6}};
    struct raft_entry entries[4];
    buf_auto struct buf frame = BUF_INIT;
    for (size_t i = 0; i < COUNT_OF(entries); i++)
        entries[i] = (struct raft_entry){
            .term = 2, .type = RAFT_COMMAND, .buf = {payloads[i], ENTRY_HEADER}};
    wire_write_append(
        &frame,
        &(struct wire){.type = WIRE_APPEND, .term = 2, .append = {.prev_index = 2, .prev_term = 2}},
        entries, 4);
    quorum_deliver(q, 2, frame.data, frame.len);
    run_disk();
    assert_int_equal(last_index(), 6);
    assert_int_equal(*(char *)libraft_entry(q->raft, 6)->buf.base, 6);
}

static void bad_frames_are_counted_and_logged_once_per_second(void **state)
{
    (void)state;
    start();
    quorum_deliver(q, 2, "x", 1);
    quorum_deliver(q, 2, "x", 1);
    assert_logged("bad frame from server 2", 1);
    m.now += 1000;
    deliver(2, PING, .term = 2 + (1ull << 32));
    assert_logged("too far ahead", 1);
    assert_mark(bad_frame, 3);
    assert_sent(PONG, "");
    deliver(2, PING, .term = 1 + (1ull << 32));
    assert_sent(PONG, "to 2: 0 0 1");
}

static void an_acknowledgment_is_limited_to_what_is_verified_and_stored(void **state)
{
    (void)state;
    static const struct {
        uint64_t term, match, rejected, index, expected, s2, s3;
    } rows[] = {{2, 3, 0, 3, 3, 0, 0}, {2, 3, 0, 4, 3, 1, 0}, {2, 9, 0, 9, 5, 1, 0},
                {2, 3, 7, 4, 4, 0, 0}, {1, 3, 0, 4, 0, 0, 1}, {1, 3, 0, 0, 0, 0, 0},
                {1, 3, 7, 4, 4, 0, 0}};
    start();
    append_stored(.count = 4);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct raft_message result = {.type = RAFT_APPEND_ENTRIES_RESULT,
                                      .server_id = 2,
                                      .append_entries_result = {.term = 2,
                                                                .rejected = rows[i].rejected,
                                                                .last_log_index = rows[i].index}};
        q->accepted = (struct accepted){rows[i].term, rows[i].match};
        memset(q->marks, 0, sizeof q->marks);
        assert_ok(io_send(&q->io, NULL, &result, NULL));
        assert_int_equal(last_sent(WIRE_APPENDED).appended.last_index, rows[i].expected);
        assert_mark(S2_clamped, rows[i].s2);
        assert_mark(S3_other_term, rows[i].s3);
        assert_true(list_empty(&q->deferred));
    }
}

static void only_a_refused_pre_vote_reveals_a_higher_term(void **state)
{
    (void)state;
    static const struct {
        uint64_t term;
        bool granted, pre;
        uint64_t expected;
    } rows[] = {{2, false, true, 3},
                {2, true, true, 2},
                {2, false, false, 2},
                {3, false, true, 3},
                {4, false, true, 4}};
    start();
    append(.term = 3);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct raft_message result = {
            .type = RAFT_REQUEST_VOTE_RESULT,
            .server_id = 2,
            .request_vote_result = libraft_vote_result(rows[i].term, rows[i].granted, rows[i].pre)};
        assert_ok(io_send(&q->io, NULL, &result, NULL));
        struct wire w = last_sent(WIRE_VOTED);
        assert_int_equal(w.term, rows[i].expected);
        assert_true(w.voted.granted == rows[i].granted && w.voted.pre == rows[i].pre);
        assert_mark(L1_term_told, 1);
    }
}

static void guards_count_only_their_interventions(void **state)
{
    (void)state;
    start();
    append_stored(.count = 1, .commit = 2);
    assert_mark(S6_clamped, 0);
    append(.commit = 3);
    assert_mark(S6_clamped, 1);
    assert_false(guard_s4_withholds_tick(q));
    WITH(q->writes, 1, assert_true(guard_s4_withholds_tick(q)));
    WITH(q->cuts, 1, assert_true(guard_s4_withholds_tick(q)));
    WITH(q->installing, true, assert_true(guard_s4_withholds_tick(q)));
    assert_mark(S4_tick_withheld, 3);
    for (uint64_t index = 2; index <= 3; index++) {
        struct raft_message request = {
            .type = RAFT_REQUEST_VOTE,
            .server_id = 2,
            .request_vote = {
                .term = 4, .last_log_index = index, .last_log_term = index, .pre_vote = true}};
        assert_ok(io_send(&q->io, NULL, &request, NULL));
        assert_sent(VOTE, "to 2: 4 2 2 true");
        assert_mark(S4_vote_rewritten, index - 2);
    }
    assert_false(guard_s7_conflict(q, 2, 2) || guard_s7_conflict(q, 3, 1));
    assert_true(guard_s7_conflict(q, 2, 1));
    assert_mark(S7_conflict, 1);
    assert_ok(q->io.set_vote(&q->io, 2));
    assert_false(guard_s5_second_vote(q, 0) || guard_s5_second_vote(q, 2));
    assert_true(guard_s5_second_vote(q, 3));
    assert_mark(S5_second_vote, 1);
    assert_fatal("tried to vote twice", q->io.set_vote(&q->io, 3));
}

static void only_the_founding_configuration_is_accepted(void **state)
{
    (void)state;
    start();
    assert_false(guard_s8_foreign_entry(q, 2, configuration_of(3)));
    assert_true(guard_s8_foreign_entry(q, 1, STR("x")));
    assert_true(guard_s8_foreign_entry(q, 1, configuration_of(2)));
    WITH(m.servers[0].id, 4, assert_true(guard_s8_foreign_entry(q, 1, configuration_of(3))));
    assert_mark(S8_foreign_change, 2);
    const struct str other = configuration_of(2);
    const struct raft_entry entries[] = {{.type = RAFT_BARRIER},
                                         {.type = RAFT_CHANGE, .buf = {(char *)other.p, other.n}}};
    assert_fatal("membership is fixed", io_append(&q->io, NULL, entries, 2, NULL));
    q->lists_members = true;
    assert_false(guard_s8_foreign_configuration(q, other));
    assert_false(guard_s8_foreign_change(q, 1, entries + 1, 1));
    assert_true(guard_s8_foreign_change(q, 2, entries, 2));
    assert_mark(S8_foreign_change, 3);
    q->lists_members = false;
}

static void a_promise_that_the_disk_does_not_hold_is_never_sent(void **state)
{
    (void)state;
    static const struct wire promises[] = {
        {.type = WIRE_VOTE, .term = 1},
        {.type = WIRE_VOTE, .term = 2, .vote = {2, 1, true}},
        {.type = WIRE_VOTED, .term = 1, .voted.granted = true},
        {.type = WIRE_APPENDED, .term = 1, .appended.last_index = 2}};
    start();
    for (size_t i = 0; i < COUNT_OF(promises); i++)
        assert_fatal("invariants_check_promise",
                     invariants_check_promise(q, &q->peers[1], &promises[i]));
    const struct raft_message early = {
        .type = RAFT_APPEND_ENTRIES_RESULT, .server_id = 2, .append_entries_result.term = 2};
    assert_fatal("invariants_check_promise", io_send(&q->io, NULL, &early, NULL));
}

static void a_failed_write_of_the_log_or_the_term_terminates_the_process(void **state)
{
    (void)state;
    begin_truncation();
    assert_fatal("cannot be truncated", end_job(E_IO));
    run_job();
    assert_fatal("cannot be written", end_job(E_IO));
    assert_fatal("cannot store term 4", WITH_FAILING("*/slots", append(.term = 4)));
}

static void a_leader_that_lacks_a_committed_entry_is_not_followed(void **state)
{
    (void)state;
    start();
    append_stored(.count = 3, .commit = 3);
    append_stored(.term = 3, .after = 3, .after_term = 2, .count = 1);
    assert_true(libraft_term(q->raft, 4) == 3 && !quorum_log(q).diverged_index);
    append_stored(.from = 3, .term = 4, .after = 2, .after_term = 2, .count = 2);
    assert_true(libraft_term(q->raft, 3) == 2 && quorum_log(q).diverged_index == 3);
    append_stored(.from = 3, .term = 4, .after = 2, .after_term = 2);
    assert_int_equal(quorum_log(q).diverged_index, 3);
    append_stored(.term = 5, .after = 4, .after_term = 3);
    assert_int_equal(quorum_log(q).diverged_index, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(a_limited_number_of_messages_waits_for_a_truncation),
        scripted_test(held_messages_are_dropped_at_the_close_or_for_a_new_master),
        scripted_test(a_leader_that_lacks_a_committed_entry_is_not_followed),
        scripted_test(entries_do_not_overtake_held_messages),
        scripted_test(only_a_matching_message_of_the_current_leader_verifies_the_log),
        scripted_test(only_forgotten_entries_are_trimmed_from_a_message),
        scripted_test(bad_frames_are_counted_and_logged_once_per_second),
        scripted_test(an_acknowledgment_is_limited_to_what_is_verified_and_stored),
        scripted_test(only_a_refused_pre_vote_reveals_a_higher_term),
        scripted_test(guards_count_only_their_interventions),
        scripted_test(only_the_founding_configuration_is_accepted),
        scripted_test(a_promise_that_the_disk_does_not_hold_is_never_sent),
        scripted_test(a_failed_write_of_the_log_or_the_term_terminates_the_process),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
