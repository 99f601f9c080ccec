/* The defects of libraft (guards/guards.h), one after the other: a single master gets the messages
 * that lead into the defect, with the guard on and with it off. With the guard off the defect must
 * show, or the test proves nothing. */
#include "raft/single_master.h"

#include "raft/guards/guards.h"

static void single_grant(struct single *l, uint64_t from)
{
    struct wire w = {.type = WIRE_VOTED, .term = l->last[WIRE_VOTE].term};
    w.voted.granted = true;
    w.voted.pre = l->last[WIRE_VOTE].vote.pre;
    single_deliver(l, from, &w);
}

static void single_win_election(struct single *l)
{
    for (unsigned i = 0; i < 100 && libraft_state(l->m->q->raft) != RAFT_CANDIDATE; i++)
        cluster_run(&l->c, 100);
    single_grant(l, 2); /* pre-vote */
    l->m->disk->stuck = true;
    single_grant(l, 2);
    assert_int_equal(libraft_state(l->m->q->raft), RAFT_LEADER);
}

static uint64_t s1_commit(unsigned off)
{
    struct single l;
    single_open(&l, off);
    single_append(&l, 2, 2, 1, 1, 1, 1, 2); /* an entry of term 2, not committed */
    cluster_run(&l.c, 20);
    assert_int_equal(libraft_stored_index(l.m->q->raft), 2);
    single_win_election(&l); /* its barrier is not on disk yet */
    struct wire w = {.type = WIRE_APPENDED, .term = libraft_current_term(l.m->q->raft)};
    w.appended.last_index = 2;
    single_deliver(&l, 3, &w);
    uint64_t commit = libraft_commit_index(l.m->q->raft);
    if (!off) { /* and the confirmation is not lost: it counts once the barrier is durable */
        assert_int_equal(l.m->q->marks[MARK_held_for_disk], 1);
        l.m->disk->stuck = false;
        w.appended.last_index = 3;
        cluster_run(&l.c, 20);
        single_deliver(&l, 3, &w);
        assert_int_equal(libraft_commit_index(l.m->q->raft), 3);
    }
    single_close(&l);
    return commit;
}

static void s1_entries_of_an_older_term_are_not_committed_by_counting(void **state)
{
    (void)state;
    assert_int_equal(s1_commit(0), 1);
    assert_int_equal(s1_commit(1), FIXED_IN_0_22(2, 1));
}

static uint64_t s2_confirmed(unsigned off)
{
    struct single l;
    single_open(&l, off);
    single_append(&l, 2, 2, 1, 1, 1, 4, 2); /* 2 to 5, of the old leader */
    cluster_run(&l.c, 20);
    single_append(&l, 3, 3, 2, 2, 1, 0, 3); /* the new one has checked up to 2 */
    assert_int_equal(l.last[WIRE_APPENDED].appended.rejected, 0);
    uint64_t confirmed = l.last[WIRE_APPENDED].appended.last_index;
    single_close(&l);
    return confirmed;
}

static void s2_only_what_this_leader_checked_is_confirmed(void **state)
{
    (void)state;
    assert_int_equal(s2_confirmed(0), 2);
    assert_int_equal(s2_confirmed(2), FIXED_IN_0_22(5, 2));
}

/* libraft refuses a message of an older term by naming its previous index. If that is 0, the leader
 * reads the refusal as a confirmation. */
static uint64_t s2_confirmed_by_a_refusal(unsigned off)
{
    struct single l;
    single_open(&l, off);
    l.m->disk->stuck = true;
    single_append(&l, 2, 3, 1, 1, 1, 3, 3); /* Entries 2 to 4 do not reach the disk. */
    unsigned answers = l.sent[WIRE_APPENDED];
    single_append(&l, 2, 2, 0, 0, 0, 0, 2); /* The same leader sent this in an earlier term. */
    assert_int_equal(l.sent[WIRE_APPENDED], answers + 1);
    assert_int_equal(l.last[WIRE_APPENDED].term, 3);
    assert_int_equal(l.last[WIRE_APPENDED].appended.rejected, 0);
    assert_int_equal(libraft_stored_index(l.m->q->raft), 1);
    uint64_t confirmed = l.last[WIRE_APPENDED].appended.last_index;
    l.m->disk->stuck = false;
    cluster_run(&l.c, 20);
    assert_int_equal(l.last[WIRE_APPENDED].appended.last_index, 4);
    single_close(&l);
    return confirmed;
}

static void s2_only_what_is_on_disk_is_confirmed(void **state)
{
    (void)state;
    assert_int_equal(s2_confirmed_by_a_refusal(0), FIXED_IN_0_22(1, 0));
    assert_int_equal(s2_confirmed_by_a_refusal(2), FIXED_IN_0_22(4, 0));
}

static uint64_t s3_confirmed(unsigned off)
{
    struct single l;
    single_open(&l, off);
    l.m->disk->stuck = true;
    single_append(&l, 2, 2, 1, 1, 1, 3, 2);
    single_append(&l, 3, 3, 50, 3, 1, 0, 3); /* a new leader, whose log we do not match */
    assert_int_equal(l.last[WIRE_APPENDED].appended.rejected, 50);
    l.m->disk->stuck = false;
    cluster_run(&l.c, 20);
    /* libraft 0.22 sends nothing after the rejection. */
    uint64_t rejected = l.last[WIRE_APPENDED].appended.rejected;
    assert_int_equal(rejected, FIXED_IN_0_22(0, 50));
    assert_int_equal(l.last[WIRE_APPENDED].term, 3);
    uint64_t confirmed = rejected ? 0 : l.last[WIRE_APPENDED].appended.last_index;
    single_close(&l);
    return confirmed;
}

static void s3_entries_of_the_old_leader_are_not_confirmed_to_the_new_one(void **state)
{
    (void)state;
    assert_int_equal(s3_confirmed(0), 0);
    assert_int_equal(s3_confirmed(3), FIXED_IN_0_22(4, 0));
}

static unsigned s4_votes(unsigned off, uint64_t *out_last_index)
{
    struct single l;
    single_open(&l, off);
    l.m->disk->stuck = true;
    single_append(&l, 2, 2, 1, 1, 1, 3, 2);
    cluster_run(&l.c, 5000);
    unsigned votes = l.sent[WIRE_VOTE];
    *out_last_index = l.last[WIRE_VOTE].vote.last_index;
    l.m->disk->stuck = false;
    cluster_run(&l.c, 5000);
    if (!off) {
        assert_true(l.sent[WIRE_VOTE] > 0);
        assert_int_equal(l.last[WIRE_VOTE].vote.last_index, 4);
    }
    single_close(&l);
    return votes;
}

static void s4_a_follower_campaigns_only_on_entries_on_its_disk(void **state)
{
    (void)state;
    uint64_t last;
    assert_int_equal(s4_votes(0, &last), 0);
    assert_int_equal(s4_votes(4, &last) > 0, FIXED_IN_0_22(true, false));
    assert_int_equal(last, FIXED_IN_0_22(4, 0)); /* a crash now would lose these entries */
}

/* Also when libraft has got a tick, its request for votes names the last stored entry. */
static void s4_a_request_for_votes_names_what_is_stored(void **state)
{
    (void)state;
    struct single l;
    single_open(&l, 0);
    l.m->disk->stuck = true;
    single_append(&l, 2, 2, 1, 1, 1, 3, 2);
    struct raft_request_vote v = {.term = 3, .last_log_index = 4, .last_log_term = 2};
    guard_s4_request_vote(l.m->q, &v);
    assert_int_equal(v.last_log_index, 1);
    assert_int_equal(v.last_log_term, 1);
    l.m->disk->stuck = false;
    single_close(&l);
}

static void s5_a_second_vote_in_a_term_stops_the_process(void **state)
{
    (void)state;
    struct single l;
    single_open(&l, 0);
    struct raft_io *io = &l.m->q->io;
    assert_int_equal(io->set_term(io, 7), 0);
    assert_int_equal(io->set_vote(io, 2), 0);
    assert_int_equal(io->set_vote(io, 2), 0);
    assert_false(guard_s5_second_vote(l.m->q, 2));
    assert_true(guard_s5_second_vote(l.m->q, 3));
    pid_t child = fork();
    if (child == 0) {
        fclose(stderr);
        signal(SIGABRT, SIG_DFL);
        io->set_vote(io, 3);
        _exit(0);
    }
    int status = 0;
    waitpid(child, &status, 0);
    assert_true(WIFSIGNALED(status) || WEXITSTATUS(status) != 0);
    assert_int_equal(io->set_term(io, 8), 0); /* a new term, a new vote */
    assert_int_equal(io->set_vote(io, 3), 0);
    single_close(&l);
}

static uint64_t s6_commit(unsigned off)
{
    struct single l;
    single_open(&l, off);
    single_append(&l, 2, 2, 1, 1, 1, 4, 2); /* 2 to 5, which no other master has */
    cluster_run(&l.c, 20);
    single_append(&l, 3, 3, 1, 1, 5, 0, 3); /* the first piece of a longer message proves only 1 */
    uint64_t commit = libraft_commit_index(l.m->q->raft);
    single_close(&l);
    return commit;
}

static void s6_nothing_beyond_what_a_message_proved_is_committed(void **state)
{
    (void)state;
    assert_int_equal(s6_commit(0), 1);
    assert_int_equal(s6_commit(6), FIXED_IN_0_22(5, 1));
}

static void single_respond(struct single *l, uint64_t from, uint64_t rejected, uint64_t last_index)
{
    struct wire w = {.type = WIRE_APPENDED, .term = libraft_current_term(l->m->q->raft)};
    w.appended.rejected = rejected;
    w.appended.last_index = last_index;
    single_deliver(l, from, &w);
}

static void a_leader_commits_only_what_is_on_its_own_disk(void **state)
{
    (void)state;
    struct single l;
    single_open(&l, 1); /* Guard S1 would hold back the acknowledgments. */
    single_win_election(&l);
    single_respond(&l, 2, 0, 2);
    single_respond(&l, 3, 0, 2);
    cluster_run(&l.c, 300);
    assert_int_equal(libraft_commit_index(l.m->q->raft), 1);
    assert_int_equal(l.last[WIRE_APPEND].append.commit, 1);
    l.m->disk->stuck = false;
    cluster_run(&l.c, 20);
    assert_int_equal(libraft_commit_index(l.m->q->raft), 2);
    single_close(&l);
}

static void late_rejections_do_not_stop_replication(void **state)
{
    (void)state;
    struct single l;
    single_open(&l, 0);
    single_append(&l, 2, 2, 1, 1, 1, 4, 2);
    cluster_run(&l.c, 20);
    single_win_election(&l); /* Its barrier is entry 6. */
    l.m->disk->stuck = false;
    cluster_run(&l.c, 20);
    quorum_peer_up(l.m->q, 3, true);
    single_respond(&l, 3, 0, 5);
    single_respond(&l, 3, 6, 4);
    single_respond(&l, 3, 5, 4); /* The leader now probes below what it knows the follower has. */
    libraft_send_soon(l.m->q->raft, 2);
    libraft_send_soon(l.m->q->raft, 3);
    quorum_tick(l.m->q);
    cluster_run(&l.c, 20);
    assert_int_equal(l.last[WIRE_APPEND].append.prev_index, 4);
    assert_int_equal(l.last[WIRE_APPEND].append.count, 2);
    single_close(&l);
}

static void a_follower_ignores_a_late_pre_vote(void **state)
{
    (void)state;
    struct single l;
    single_open(&l, 0);
    struct wire w = {.type = WIRE_VOTED, .term = 2};
    w.voted.granted = w.voted.pre = true;
    single_deliver(&l, 2, &w);
    assert_int_equal(libraft_current_term(l.m->q->raft), 1);
    single_close(&l);
}

static int refuse_term(struct raft_io *io, raft_term term)
{
    (void)io;
    fail_msg("term %llu is stored again, which erases the vote", term);
    return 0;
}

static void a_repeated_vote_stays_on_disk(void **state)
{
    (void)state;
    struct single l;
    single_open(&l, 0);
    struct wire w = {.type = WIRE_VOTE, .term = 2};
    w.vote.last_index = w.vote.last_term = 2;
    single_deliver(&l, 2, &w);
    l.m->q->io.set_term = refuse_term;
    single_deliver(&l, 2, &w);
    assert_int_equal(l.sent[WIRE_VOTED], 2);
    assert_true(l.last[WIRE_VOTED].voted.granted);
    single_close(&l);
}

int main(void)
{
    trace_level = TRACE_ERROR + 1;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(s1_entries_of_an_older_term_are_not_committed_by_counting),
        cmocka_unit_test(s2_only_what_this_leader_checked_is_confirmed),
        cmocka_unit_test(s2_only_what_is_on_disk_is_confirmed),
        cmocka_unit_test(s3_entries_of_the_old_leader_are_not_confirmed_to_the_new_one),
        cmocka_unit_test(s4_a_follower_campaigns_only_on_entries_on_its_disk),
        cmocka_unit_test(s4_a_request_for_votes_names_what_is_stored),
        cmocka_unit_test(s5_a_second_vote_in_a_term_stops_the_process),
        cmocka_unit_test(s6_nothing_beyond_what_a_message_proved_is_committed),
        cmocka_unit_test(a_leader_commits_only_what_is_on_its_own_disk),
        cmocka_unit_test(late_rejections_do_not_stop_replication),
        cmocka_unit_test(a_follower_ignores_a_late_pre_vote),
        cmocka_unit_test(a_repeated_vote_stays_on_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
