/* The frames, deadlines and outcomes of linearizable reads, one step at a time. */
#include "raft/script_steps.h"

#include "raft/quorum/reads.h"

static void pong(uint64_t from, uint64_t nonce)
{
    deliver(from, PONG, .term = 2, .read = {.incarnation = SCRIPT_RANDOM, .nonce = nonce});
}

static void answer(uint64_t from, uint64_t nonce, uint64_t index, int status)
{
    deliver(from, ANSWER, .read = {SCRIPT_RANDOM, nonce, index, status});
}

static void tick_reads_after(uint64_t ms)
{
    m.now += ms;
    AS_EVENT(reads_tick(q));
}

static void ask_as_follower(void)
{
    start();
    append_stored(.count = 2);
    quorum_read(q, note_read, "first");
    assert_sent(ASK, "to 2: 7 1");
    assert_int_equal(m.job_count, 0);
}

static void a_leader_needs_a_majority_for_this_very_round(void **state)
{
    (void)state;
    m.options.server_count = 4;
    lead();
    quorum_read(q, note_read, "first");
    assert_sent(PING, "to 2: 7 1 2; to 3: 7 1 2; to 4: 7 1 2");
    assert_mark(read_joined, 0);
    quorum_read(q, note_read, "second");
    assert_mark(read_joined, 1);
    pong(2, 1);
    pong(2, 1);
    pong(3, 2);
    answer(3, 1, 1, 0);
    deliver(3, PONG, .term = 2, .read = {.incarnation = SCRIPT_RANDOM + 1, .nonce = 1});
    deliver(3, PONG, .term = 3, .read = {.incarnation = SCRIPT_RANDOM, .nonce = 1});
    assert_mark(read_late_answer, 3);
    assert_called("");
    assert_sent(PING, "");
    pong(4, 1);
    assert_called("first ok");
    assert_sent(PING, "to 2: 7 2 2; to 3: 7 2 2; to 4: 7 2 2");
    pong(2, 2);
    pong(3, 2);
    assert_called("second ok");
    pong(4, 2);
    assert_mark(read_late_answer, 4);
    assert_mark(read_round, 2);
}

static void a_round_does_not_outlast_its_term(void **state)
{
    (void)state;
    for (int leads_again = 0; leads_again < 2; leads_again++)
        for (int ticks = 0; ticks < 2; ticks++) {
            start_over();
            lead();
            quorum_read(q, note_read, "read");
            tick_reads_after(1);
            assert_mark(read_retried, 0);
            depose();
            /* The round is hidden from the tick that starts the election. */
            const struct read_round round = q->reads.round;
            q->reads.round.asking = true;
            if (leads_again) lead();
            q->reads.round = round;
            forget_output();
            if (ticks)
                tick_reads_after(1);
            else
                pong(2, 1);
            assert_called("");
            assert_mark(read_retried, 1);
            assert_sent(PING, leads_again && ticks ? "to 2: 7 2 4; to 3: 7 2 4" : "");
        }
}

static void a_follower_waits_for_the_index_from_its_leader(void **state)
{
    (void)state;
    ask_as_follower();
    answer(3, 1, 1, 0);
    pong(2, 1);
    answer(2, 1, 3, 0);
    assert_called("");
    append(.commit = 2);
    assert_called("apply 2");
    append(.commit = 3);
    assert_called("apply 3; first ok");
}

static void a_read_waits_for_the_backlog_of_the_application(void **state)
{
    (void)state;
    ask_as_follower();
    append(.commit = 3);
    forget_output();
    quorum_set_backlog(q, 3);
    assert_int_equal(m.job_count, 0);
    assert_int_equal(quorum_status(q).applied_index, 2);
    answer(2, 1, 3, 0);
    quorum_set_backlog(q, 0);
    assert_called("");
    run_disk();
    assert_called("first ok");
}

static void a_refused_round_is_repeated_at_the_next_tick_in_the_same_order(void **state)
{
    (void)state;
    ask_as_follower();
    quorum_read(q, note_read, "second");
    answer(2, 1, 1, E_NOTLEADER);
    assert_sent(ASK, "");
    assert_mark(read_retried, 1);
    tick_after(1);
    assert_sent(ASK, "to 2: 7 2");
    answer(2, 2, 1, 0);
    assert_called("first ok; second ok");
}

static void a_round_is_repeated_after_half_a_timeout_or_for_a_new_leader(void **state)
{
    (void)state;
    ask_as_follower();
    tick_reads_after(499);
    assert_sent(ASK, "");
    tick_reads_after(1);
    assert_sent(ASK, "to 2: 7 2");
    append(.from = 3, .term = 3);
    tick_reads_after(1);
    assert_sent(ASK, "to 3: 7 3");
}

static void read_in_each_stage(void)
{
    ask_as_follower();
    answer(2, 1, 3, 0);
    quorum_read(q, note_read, "second");
    quorum_read(q, note_read, "third");
}

static void reads_expire_in_each_stage_after_three_timeouts(void **state)
{
    (void)state;
    read_in_each_stage();
    m.now += 2999;
    reads_expire(q);
    assert_called("");
    assert_mark(read_timeout, 0);
    tick_reads_after(1);
    assert_called("third timeout; second timeout; first timeout");
    assert_mark(read_timeout, 1);
    start();
    quorum_read(q, note_read, "read");
    tick_reads_after(3000);
    assert_called("read not leader");
}

static void closing_fails_the_reads_in_each_stage(void **state)
{
    (void)state;
    read_in_each_stage();
    stop();
    assert_called("third closed; second closed; first closed");
}

static void a_follower_answers_pings_with_its_own_term_and_refuses_questions(void **state)
{
    (void)state;
    start();
    append(.term = 4);
    deliver(3, PING, .term = 2, .read = {.incarnation = 8, .nonce = 9});
    assert_sent(PONG, "to 3: 8 9 4");
    deliver(3, ASK, .read = {.incarnation = 8, .nonce = 10});
    assert_int_equal(last_sent(WIRE_ANSWER).read.status, E_NOTLEADER);
    assert_int_equal(last_sent(WIRE_ANSWER).read.nonce, 10);
    assert_sent(ASK, "");
}

static void a_leader_answers_despite_its_backlog_and_announces_the_commit(void **state)
{
    (void)state;
    lead();
    commit_entries(1);
    quorum_set_backlog(q, 3);
    deliver(3, ASK, .read = {.incarnation = 8, .nonce = 9});
    assert_sent(ANSWER, "");
    pong(2, 1);
    assert_sent(ANSWER, "to 3: 8 9 0 3");
    forget_output();
    q->peers[1].sent_commit = q->peers[1].read_index = q->peers[2].sent_commit = 2;
    quorum_turn_ends(q, true);
    assert_sent(APPEND, "to 3: 2 3 2 3 [0]");
}

static void read_again(void *arg, int status)
{
    assert_ok(status);
    if (++*(unsigned *)arg < 5000) quorum_read(q, read_again, arg);
}

static void endless_reads_do_not_monopolize_an_event(void **state)
{
    (void)state;
    unsigned served = 0;
    m.options.server_count = 1;
    start();
    run_disk();
    quorum_read(q, read_again, &served);
    assert_int_equal(served, 0);
    run_job();
    assert_int_equal(served, 4095);
    run_job();
    assert_int_equal(served, 5000);
    assert_int_equal(m.job_count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(a_leader_needs_a_majority_for_this_very_round),
        scripted_test(a_round_does_not_outlast_its_term),
        scripted_test(a_follower_waits_for_the_index_from_its_leader),
        scripted_test(a_read_waits_for_the_backlog_of_the_application),
        scripted_test(a_refused_round_is_repeated_at_the_next_tick_in_the_same_order),
        scripted_test(a_round_is_repeated_after_half_a_timeout_or_for_a_new_leader),
        scripted_test(reads_expire_in_each_stage_after_three_timeouts),
        scripted_test(closing_fails_the_reads_in_each_stage),
        scripted_test(a_follower_answers_pings_with_its_own_term_and_refuses_questions),
        scripted_test(a_leader_answers_despite_its_backlog_and_announces_the_commit),
        scripted_test(endless_reads_do_not_monopolize_an_event),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
