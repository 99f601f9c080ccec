/* How one master adopts, stores, rolls back and changes member lists. */
#include "raft/members/member_steps.h"

#include "raft/members/member_change.h"

/* Each letter is the master with that number: a voter (v), a learner (l) or one that was removed (-). */
static struct member_list *list_of(uint64_t index, const char *roles)
{
    static struct member_list l;
    l = (struct member_list){.index = index, .last_id = strlen(roles), .step = MEMBER_ADDED};
    for (unsigned i = 0; roles[i]; i++) {
        if (roles[i] == '-') continue;
        l.slots[i] = (struct member_seat){.id = i + 1,
                                          .role = roles[i] == 'v' ? MEMBER_VOTER : MEMBER_LEARNER};
        snprintf(l.slots[i].address, MEMBER_ADDRESS_MAX, "%s", m.servers[i].address);
    }
    return &l;
}

static void append_list(const char *roles)
{
    buf_auto struct buf bytes = BUF_INIT;
    member_list_write(list_of(0, roles), &bytes);
    append_stored(.term = current_term() < 2 ? 2 : current_term(), .count = 1,
                  .type = RECORD_MEMBERS, .payload = buf_str(&bytes));
}

static uint64_t subject;

static int change(enum quorum_change_kind kind, uint64_t member, const char *address)
{
    return quorum_change_members(q, &(struct quorum_change){kind, member, address, 77}, &subject,
                                 note_proposed, &m, &err);
}

static void lead_and_admit(void)
{
    lead();
    assert_ok(hello(2, .own = {1, 11, 2}));
    assert_ok(hello(3, .own = {1, 11, 2}));
    quorum_allow_changes(q, true);
}

static void a_list_counts_for_elections_until_it_is_truncated(void **state)
{
    (void)state;
    start();
    append_list("vvvv");
    append_list("-vvvl");
    assert_int_equal(libraft_configuration(q->raft)->n, 4);
    assert_int_equal(quorum_last_id(q), 5);
    assert_int_equal(quorum_slots(q), 3);
    assert_false(roster_may_campaign(q));
    append_stored(.count = 1);
    start();
    append_stored(.term = 3, .after = 3, .count = 1);
    assert_mark(members_cut, 0);
    append_stored(.term = 4, .after = 2, .count = 1);
    assert_int_equal(libraft_voters(q->raft), 4);
    assert_true(roster_may_campaign(q));
    append_stored(.term = 5, .after = 1, .count = 1, .commit = 2);
    assert_int_equal(libraft_voters(q->raft), 3);
    assert_mark(members_cut, 2);
    assert_int_equal(quorum_last_id(q), 3);
    assert_null(roster_configuration(q, 2, &(size_t){0}));
    assert_fatal("list of masters is malformed", roster_appended(q, 3, STR("x")));
}

static void a_committed_list_is_stored_and_reaches_the_network(void **state)
{
    (void)state;
    start();
    assert_ok(hello(2, .own = {4, 44, 2}));
    WITH_FAILING("*/identity*", append_list("vvvl"));
    assert_logged("WARN quorum", 1);
    append_list("vv-l");
    append(.commit = 2);
    assert_called("reach 4=m4@d:1");
    assert_int_equal(q->history.count, 2);
    assert_logged("server 4 is joining", 1);
    assert_false(hears(3) || hears(4) || hears(5));
    append(.commit = 3);
    assert_called("reach 3=m0@");
    assert_logged("slot 3 is now vacant", 1);
    assert_mark(members_listed, 1);
    assert_int_equal(q->history.count, 1);
    assert_int_equal(q->configured[3], 4);
    const struct stale_disk_evidence e = stored_evidence();
    assert_true(e.count == 8 && e.peers[0].start_id == 44 && !e.peers[1].id && e.peers[2].id == 4);
    assert_true(e.slot_entry_applied && !e.slot_entry);
    const char *all = "reach 2=m2@b:1; reach 3=m0@; reach 4=m4@d:1; reach 5=m0@; reach 6=m0@; "
                      "reach 7=m0@; reach 8=m0@; reach 9=m0@";
    m.options.server_count = 9;
    m.servers[8].id = 0;
    start();
    assert_called(all);
    assert_int_equal(stored_evidence().peers[0].start_id, 44);
    assert_true(quorum_seat(q, 2).votes && !quorum_seat(q, 4).votes && !quorum_seat(q, 10).member);
    assert_string_equal(quorum_seat(q, 4).address, "d:1");
    stop();
    assert_ok(quorum_open(&q, &m.options, &err));
    assert_ok(quorum_recover(q, &err));
    assert_called(all);
    assert_int_equal(quorum_stored_slot(m.store, 4, false), 4);
    m.options.id = 3;
    assert_error(try_start(), E_CONFLICT, "3 is not in the member list");
    assert_ok(store_members_set(m.store, STR("x"), &err));
    assert_int_equal(try_start(), E_CORRUPT);
    m.options.is_idle = true;
    m.options.server_count = 3;
    assert_ok(quorum_open(&q, &m.options, &err));
}

static void a_list_that_cannot_be_stored_is_retried_at_each_tick(void **state)
{
    (void)state;
    start();
    assert_fatal("cannot store the cluster membership",
                 WITH_FAILING("*/past*", hello(2, .list = list_of(5, "vvvl"))));
    WITH_FAILING("*/members*", assert_ok(hello(2, .list = list_of(5, "vvvl"))); tick_after(1));
    assert_logged("cannot store the list of masters yet", 1);
    assert_int_equal(quorum_stored_slot(m.store, 4, false), 0);
    tick_after(1);
    assert_int_equal(quorum_stored_slot(m.store, 4, false), 4);
    assert_false(q->members_unsaved);
}

static void hellos_bring_newer_lists_of_the_same_branch(void **state)
{
    (void)state;
    start();
    assert_error(hello(4, .list = list_of(0, "---l")), E_DENIED, "logship master add");
    assert_error(hello(2, .list = list_of(0, "-l")), E_DENIED, "logship master add");
    assert_ok(hello(4, .list = list_of(5, "vv-l")));
    assert_true(hears(4));
    m.servers[3].address = "moved:1";
    assert_ok(hello(2, .list = list_of(5, "vv-l")));
    assert_called("");
    assert_ok(hello(2, .list = list_of(6, "vv-l")));
    assert_called("reach 4=m4@moved:1");
    assert_mark(members_told, 2);
    assert_true(hears(4));
    struct member_list *l = list_of(7, "vv");
    WITH(l->branch, 1, assert_error(hello(2, .list = l), E_DENIED, "diverged"));
    WITH(l->last_id, 1, assert_error(hello(2, .list = l), E_INVALID, "malformed"));
    assert_ok(hello(2, .opens = true));
    assert_error(hello(3, .opens = true), E_GONE, "3 was removed");
    assert_int_equal(hello(3, .holders[2] = {4, 7}), E_GONE);
    assert_int_equal(hello(1, .opens = true), E_GONE);
    assert_error(hello(5, .list = list_of(0, "----l")), E_DENIED, "5 has not been added");
    assert_int_equal(hello(2, .holders[1] = {5, 6}), E_DENIED);
    assert_mark(seat_refused, 2);
    assert_mark(seat_waits, 2);
    assert_fatal("older copy", hello(2, .list = list_of(6, "vv-l"), .seen = {9}));
    assert_fatal("1 was removed", hello(2, .holders[1] = {5, 7}));
    assert_fatal("Input/output error", WITH_FAILING("*/past*", hello(2, .list = list_of(7, "-v"))));
    assert_error(try_start(), E_CORRUPT, "m1 was removed");
}

static void a_joining_master_abstains_until_it_has_applied_its_list(void **state)
{
    (void)state;
    m.options.joins = true;
    m.options.id = 5;
    assert_int_equal(quorum_stored_slot(m.store, 14, true), 5);
    WITH(m.options.server_count, 0, assert_error(try_start(), E_INVALID, "its own address"));
    start();
    assert_string_equal(quorum_seat(q, 5).address, "b:1");
    assert_int_equal(q->members.last_id, 5);
    assert_int_equal(last_index(), 0);
    assert_int_equal(hello(2, .list = list_of(2, "vvvv")), E_DENIED);
    assert_int_equal(hello(2, .holders[1] = {8, 7}), E_DENIED);
    struct member_list *l = list_of(3, "vvvvl");
    l->branch = 4;
    assert_fatal("cannot store the list of masters:",
                 WITH_FAILING("*/members*", hello(2, .list = l)));
    assert_ok(hello(2, .list = l));
    l->index = 9;
    assert_ok(hello(2, .list = l));
    assert_int_equal(stored_evidence().slot_entry, 3);
    append_stored(.term = 1, .count = 1, .type = RAFT_CHANGE, .payload = configuration_of(5));
    assert_false(libraft_is_voter(q->raft, 5));
    append_list("vvvv");
    append_list("vvvvl");
    assert_true(last_sent(WIRE_APPENDED).appended.abstains);
    assert_false(libraft_is_voter(q->raft, 5));
    append(.commit = 3);
    tick_after(1);
    append(.commit = 3);
    assert_false(last_sent(WIRE_APPENDED).appended.abstains);
    assert_true(libraft_is_voter(q->raft, 5));
    assert_int_equal(q->members.index, 9);
    expire_election_timer();
    assert_sent(VOTE, "");
    l = list_of(10, "vvvv-");
    l->branch = 4;
    assert_fatal("5 was removed", hello(2, .list = l));
}

static void a_master_with_a_log_does_not_join_again(void **state)
{
    (void)state;
    start();
    m.options.joins = true;
    assert_int_equal(quorum_stored_slot(m.store, 1, true), 0);
    start();
    assert_int_equal(quorum_slots(q), 3);
    assert_true(quorum_seat(q, 3).votes);
}

static void a_keyframe_restores_a_lost_list(void **state)
{
    (void)state;
    m.options.keyframe_entries = 3;
    start();
    append_list("vvvl");
    append_list("vvvv");
    append(.commit = 3);
    finish_keyframe(0, 0);
    assert_ok(store_text_set(m.store, "members", STR(""), &err));
    assert_ok(store_stale_disk_set(m.store, &(struct stale_disk_evidence){.count = 2}, 99, &err));
    start();
    assert_int_equal(quorum_member(q, 4), 4);
    assert_int_equal(q->members.index, 3);
    assert_int_equal(q->history.count, 1);
    assert_int_equal(libraft_voters(q->raft), 4);
    size_t n;
    void *conf = roster_configuration_of(list_of(8, "vvvvl"), &n);
    roster_restored(q, (struct str){conf, n});
    raft_free(conf);
    assert_int_equal(quorum_member(q, 5), 5);
    assert_int_equal(q->history.count, 1);
}

static void a_replacement_entry_ends_the_lists_only_in_a_restored_cluster(void **state)
{
    (void)state;
    start();
    append_replacement(6);
    assert_int_equal(q->history.count, 0);
    append_list("vvvv");
    append_replacement(9);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(libraft_voters(q->raft), 3);
        assert_int_equal(q->history.count, 1);
        assert_true(q->history.lists->index == 4 && q->history.lists->last_id == 9);
        start();
    }
    start_over();
    start();
    assert_ok(hello(2, .list = list_of(9, "vvvv")));
    append_list("vv");
    append_replacement(6);
    append(.commit = 3);
    assert_int_equal(quorum_member(q, 6), 0);
    assert_int_equal(libraft_voters(q->raft), 2);
}

static void the_slot_of_a_master_follows_from_its_hello_or_from_the_list(void **state)
{
    (void)state;
    buf_auto struct buf fixed = BUF_INIT, listed = BUF_INIT;
    struct member_list *l = list_of(5, "vvv");
    l->slots[1].id = l->last_id = 8;
    put_hello((struct script_hello){0}, &fixed);
    put_hello((struct script_hello){.list = l}, &listed);
    start();
    assert_int_equal(quorum_slot(q, 0, STR("")), 0);
    assert_int_equal(quorum_slot(q, 6, STR("")), 3);
    assert_int_equal(quorum_slot(q, 8, buf_str(&listed)), 2);
    assert_int_equal(quorum_slot(q, 14, buf_str(&listed)), 5);
    assert_ok(hello(3, .list = l));
    assert_int_equal(quorum_slot(q, 8, STR("")), 2);
    assert_int_equal(quorum_slot(q, 6, buf_str(&fixed)), 3);
    assert_int_equal(quorum_slot(q, 6, STR("")), 6);
}

static void a_change_needs_a_leader_a_majority_and_no_earlier_change(void **state)
{
    (void)state;
    start();
    assert_int_equal(change(QUORUM_REMOVE, 3, NULL), E_NOTLEADER);
    lead_and_admit();
    WITH(q->closing, true, assert_int_equal(change(QUORUM_REMOVE, 3, NULL), E_NOTLEADER));
    WITH(q->may_change_members, false,
         assert_error(change(QUORUM_REMOVE, 3, NULL), E_BUSY, "upgrade"));
    WITH(q->promotion.active, true, assert_int_equal(change(QUORUM_REMOVE, 3, NULL), E_BUSY));
    WITH(q->peers[2].member, 6, assert_error(change(QUORUM_ADD, 0, "d:1"), E_BUSY, "in progress"));
    WITH(q->peers[1].up, false,
         assert_error(change(QUORUM_REMOVE, 3, NULL), E_CLOSED, "only 1 of the 2"));
    assert_int_equal(change(QUORUM_REMOVE, 1, NULL), E_LOCKED);
    assert_int_equal(change(QUORUM_MOVE + 1, 1, NULL), E_INVALID);
    assert_ok(change(QUORUM_REMOVE, 3, NULL));
    assert_int_equal(subject, 3);
    assert_sent(APPEND, "to 2: 2 2 2 2 [1]");
    assert_int_equal(libraft_progress(q->raft, 2).match_index, 2);
    WITH(q->replacement.active, false, assert_int_equal(change(QUORUM_ADD, 0, "d:1"), E_BUSY));
    replicate();
    assert_called("reach 3=m0@; entry 3 ok");
    assert_int_equal(q->members.time_ms, 77);
    quorum_allow_changes(q, false);
    WITH(q->peers[1].admitted, 0, assert_int_equal(change(QUORUM_ADD, 0, "d:1"), E_CLOSED));
    assert_ok(change(QUORUM_ADD, 0, "d:1"));
    assert_int_equal(quorum_replace(q, 4, 88, &subject, note_proposed, &m, &err), E_BUSY);
    replicate();
    assert_int_equal(quorum_replace(q, 2, 88, &subject, note_proposed, &m, &err), E_CONFLICT);
    assert_ok(quorum_replace(q, 4, 88, &subject, note_proposed, &m, &err));
    replicate();
    assert_true(subject == 5 && q->members.time_ms == 88 && q->members.slots[4].replaces == 4);
}

static void check_learners_after(uint64_t ms)
{
    m.now += ms;
    AS_EVENT(member_change_tick(q));
}

static void a_learner_is_promoted_after_a_round_within_an_election_timeout(void **state)
{
    (void)state;
    lead_and_admit();
    assert_ok(change(QUORUM_ADD, 0, "d:1"));
    replicate();
    struct peer *p = &q->peers[3];
    quorum_peer_up(q, 4, true);
    check_learners_after(0);
    assert_int_equal(p->round_index, 0);
    assert_ok(hello(4, .list = list_of(0, "---l")));
    WITH(p->up, false, check_learners_after(0));
    assert_int_equal(p->round_index, 0);
    check_learners_after(0);
    assert_int_equal(p->round_index, 3);
    deliver(4, APPENDED, .term = 2, .appended = {0, 2, true});
    check_learners_after(0);
    assert_int_equal(p->round_index, 0);
    acknowledge(4, 2);
    check_learners_after(0);
    check_learners_after(1000);
    acknowledge(4, 3);
    check_learners_after(1);
    q->peers[1].up = false;
    WITH(q->peers[2].up, false, check_learners_after(0));
    assert_mark(member_promoted, 0);
    check_learners_after(1000);
    assert_mark(member_promoted, 1);
    assert_int_equal(p->round_index, 0);
    assert_int_equal(libraft_progress(q->raft, 4).match_index, 3);
    replicate();
    assert_true(quorum_seat(q, 4).votes);
    assert_int_equal(q->members.time_ms, SCRIPT_WALL_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(a_list_counts_for_elections_until_it_is_truncated),
        scripted_test(a_committed_list_is_stored_and_reaches_the_network),
        scripted_test(a_list_that_cannot_be_stored_is_retried_at_each_tick),
        scripted_test(hellos_bring_newer_lists_of_the_same_branch),
        scripted_test(a_joining_master_abstains_until_it_has_applied_its_list),
        scripted_test(a_master_with_a_log_does_not_join_again),
        scripted_test(a_keyframe_restores_a_lost_list),
        scripted_test(a_replacement_entry_ends_the_lists_only_in_a_restored_cluster),
        scripted_test(the_slot_of_a_master_follows_from_its_hello_or_from_the_list),
        scripted_test(a_change_needs_a_leader_a_majority_and_no_earlier_change),
        scripted_test(a_learner_is_promoted_after_a_round_within_an_election_timeout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
