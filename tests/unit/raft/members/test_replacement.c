/* A master whose disk is lost is replaced by an empty one under a new id. */
#include "raft/members/hello_exchange.h"

static int hello_exchange_both(struct master *a, struct master *b)
{
    int rc = hello_exchange(a, b, NULL);
    return rc ? rc : hello_exchange(b, a, NULL);
}

static void hello_exchange_all(struct cluster *c)
{
    for (unsigned i = 0; i < c->count; i++)
        for (unsigned k = 0; k < i; k++)
            if (c->masters[i].q && c->masters[k].q)
                assert_int_equal(hello_exchange_both(&c->masters[i], &c->masters[k]), 0);
}

static void replacement_open(struct cluster *c, unsigned count, uint64_t seed)
{
    cluster_open(c, count, seed);
    cluster_start(c);
    cluster_elect(c, 5000);
    hello_exchange_all(c);
    cluster_commit(c, 20, 10000);
    cluster_run(c, 500);
}

static void replacement_wipe(struct master *m)
{
    master_crash(m);
    mem_auto char *command = mem_printf("rm -rf %s", m->dir);
    assert_int_equal(system(command), 0);
}

struct answer {
    bool came;
    int status;
};

static void replacement_answered(void *arg, int status, uint64_t index)
{
    struct answer *a = arg;
    (void)index;
    *a = (struct answer){true, status};
}

/* Asks the leader again and again until the replacement is committed. */
static uint64_t replacement_complete(struct cluster *c, uint64_t lost)
{
    for (unsigned tries = 0; tries < 200; tries++) {
        struct master *leader = cluster_elect(c, 10000);
        struct answer answer = {0};
        uint64_t successor = 0;
        int rc =
            quorum_replace(leader->q, lost, 1, &successor, replacement_answered, &answer, NULL);
        if (rc == E_EXISTS) return successor;
        for (unsigned ms = 0; !rc && !answer.came && ms < 5000; ms += 10) cluster_run(c, 10);
        cluster_run(c, 50);
    }
    fail_msg("the replacement is not committed");
    return 0;
}

static int replacement_try(struct cluster *c, uint64_t lost, struct error *err)
{
    uint64_t successor;
    return quorum_replace(cluster_elect(c, 5000)->q, lost, 1, &successor, replacement_answered,
                          NULL, err);
}

static struct master *replacement_follower(struct cluster *c)
{
    return &c->masters[(cluster_elect(c, 5000)->position + 1) % c->count];
}

static void a_lost_master_is_replaced_and_its_successor_votes(void **state)
{
    struct cluster c;
    (void)state;
    replacement_open(&c, 3, 1);
    struct master *m = replacement_follower(&c), *leader = cluster_elect(&c, 5000),
                  *third = &c.masters[3 - m->position - leader->position];
    uint64_t lost = m->position + 1;
    replacement_wipe(m);
    cluster_commit(&c, 5, 10000);
    assert_int_equal(replacement_complete(&c, lost), lost + 3);
    m->id = lost + 3;
    master_start(m);
    assert_false(quorum_can_vote(m->q));
    hello_exchange_all(&c);
    cluster_converge(&c, 20000);
    cluster_run(&c, 500);
    assert_true(quorum_can_vote(m->q));
    assert_int_equal(quorum_member(leader->q, lost), lost + 3);
    assert_true(cluster_mark(&c, MARK_seat_given) >= 3);
    assert_int_equal(cluster_mark(&c, MARK_seat_held), 1);
    master_crash(leader); /* now a majority needs the new master's vote */
    cluster_commit(&c, 5, 20000);
    master_start(leader);
    master_crash(third);
    hello_exchange_all(&c);
    cluster_commit(&c, 5, 20000);
    master_start(third);
    hello_exchange_all(&c);
    cluster_converge(&c, 20000);
    cluster_close(&c);
}

static void a_successor_that_installs_a_keyframe_votes(void **state)
{
    struct cluster c;
    (void)state;
    cluster_open(&c, 3, 2);
    c.options.keyframe_entries = 10;
    c.options.trailing_entries = 4;
    cluster_start(&c);
    cluster_elect(&c, 5000);
    hello_exchange_all(&c);
    struct master *m = replacement_follower(&c);
    uint64_t lost = m->position + 1;
    replacement_wipe(m);
    assert_int_equal(replacement_complete(&c, lost), lost + 3);
    cluster_commit(&c, 60, 20000);   /* a keyframe replaces the entry */
    for (unsigned i = 0; i < 3; i++) /* and the replacement is still known after a restart */
        if (&c.masters[i] != m) {
            master_crash(&c.masters[i]);
            master_start(&c.masters[i]);
            assert_int_equal(quorum_member(c.masters[i].q, lost), lost + 3);
        }
    cluster_elect(&c, 10000);
    m->id = lost + 3;
    master_start(m);
    hello_exchange_all(&c);
    cluster_converge(&c, 20000);
    cluster_run(&c, 500);
    assert_true(m->restores > 0);
    assert_true(quorum_can_vote(m->q));
    master_crash(m);
    master_start(m);
    assert_true(quorum_can_vote(m->q));
    cluster_close(&c);
}

/* After a restore on other machines, the first log entry still has the old machines' addresses,
 * while an empty master writes the new ones into its own first entry. */
static void a_successor_in_a_cluster_that_has_moved_gets_the_whole_log(void **state)
{
    static const char *const moved[] = {"x:1", "y:1", "z:1"};
    struct cluster c;
    struct digest ours, theirs;
    struct error err;
    (void)state;
    cluster_open(&c, 3, 4);
    c.options.keyframe_entries = 10;
    c.options.trailing_entries = 100;
    cluster_start(&c);
    cluster_elect(&c, 5000);
    cluster_commit(&c, 25, 20000);
    cluster_run(&c, 500);
    for (unsigned i = 0; i < 3; i++) master_crash(&c.masters[i]);
    for (unsigned i = 0; i < 3; i++) c.servers[i].address = moved[i];
    cluster_start(&c);
    cluster_elect(&c, 10000);
    hello_exchange_all(&c);
    struct master *m = replacement_follower(&c), *other = cluster_elect(&c, 5000);
    uint64_t lost = m->position + 1;
    replacement_wipe(m);
    assert_int_equal(replacement_complete(&c, lost), lost + 3);
    m->id = lost + 3;
    master_start(m);
    hello_exchange_all(&c);
    cluster_converge(&c, 20000);
    cluster_run(&c, 500);
    assert_true(quorum_can_vote(m->q));
    for (uint64_t i = 1; i <= 25; i += 6) {
        assert_int_equal(store_chain_at(m->store, i, &ours, &err), 0);
        assert_int_equal(store_chain_at(other->store, i, &theirs, &err), 0);
        assert_true(digest_equal(&ours, &theirs));
    }
    cluster_close(&c);
}

static void a_successor_is_refused_before_the_replacement(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    replacement_open(&c, 3, 3);
    struct master *m = replacement_follower(&c), *leader = cluster_elect(&c, 5000);
    replacement_wipe(m);
    m->id = m->position + 4;
    cluster_isolate(&c, m->position, true); /* a peer that refused a hello sends no frames */
    assert_int_equal(master_try_start(m, &err), 0);
    assert_int_equal(hello_exchange(m, leader, &err), E_DENIED);
    assert_non_null(strstr(err.text, "has not replaced its predecessor yet"));
    cluster_run(&c, 10000); /* it does not campaign meanwhile */
    assert_int_equal(libraft_current_term(m->q->raft), 1);
    assert_int_equal(replacement_complete(&c, m->position + 1), m->id);
    assert_int_equal(hello_exchange(m, leader, &err), 0);
    cluster_close(&c);
}

/* A real leader has no connection to a master whose hello it refused. This network would deliver its probe, which with
 * libraft 0.22 carries the replacement, and the master would end before the test has seen its campaigns. */
static bool drop_appends_to_the_replaced(void *arg, unsigned from, unsigned to, const void *bytes,
                                         size_t n)
{
    struct cluster *c = arg;
    struct wire w;
    return quorum_member(c->masters[from].q, to + 1) != c->masters[to].q->member &&
           wire_read((struct str){bytes, n}, &w, NULL) == 0 && w.type == WIRE_APPEND;
}

static void a_replaced_master_is_refused_and_ends(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    replacement_open(&c, 3, 4);
    struct master *m = replacement_follower(&c), *leader = cluster_elect(&c, 5000);
    uint64_t lost = m->position + 1;
    master_crash(m); /* its disk is not stale */
    assert_int_equal(replacement_complete(&c, lost), lost + 3);
    master_start(m);
    c.net.drop = drop_appends_to_the_replaced;
    uint64_t term = libraft_current_term(leader->q->raft);
    assert_int_equal(hello_exchange(m, leader, &err), E_DENIED);
    assert_non_null(strstr(err.text, "was replaced by"));
    assert_true(cluster_mark(&c, MARK_seat_refused) > 0);
    cluster_run(&c, 20000); /* its campaigns are ignored */
    assert_int_equal(libraft_current_term(leader->q->raft), term);
    assert_true(hello_ends_receiver(leader, m));
    cluster_close(&c);
}

static void unsafe_replacements_are_refused_with_a_reason(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    replacement_open(&c, 3, 5);
    struct master *leader = cluster_elect(&c, 5000), *m = replacement_follower(&c),
                  *third = &c.masters[3 - m->position - leader->position];
    assert_int_equal(replacement_try(&c, m->position + 1, &err), E_CONFLICT);
    assert_non_null(strstr(err.text, "alive"));
    assert_int_equal(replacement_try(&c, leader->position + 1, &err), E_CONFLICT);
    assert_int_equal(replacement_try(&c, 77, &err), E_NOTFOUND);
    assert_int_equal(replacement_try(&c, 0, &err), E_NOTFOUND);
    uint64_t successor;
    assert_int_equal(
        quorum_replace(third->q, m->position + 1, 1, &successor, replacement_answered, NULL, &err),
        E_NOTLEADER);
    replacement_wipe(m);
    struct answer answer = {0};
    assert_int_equal(quorum_replace(leader->q, m->position + 1, 1, &successor, replacement_answered,
                                    &answer, &err),
                     0);
    assert_int_equal(quorum_replace(leader->q, m->position + 1, 1, &successor, replacement_answered,
                                    &answer, &err),
                     E_BUSY);
    cluster_run(&c, 1000);
    assert_true(answer.came && answer.status == 0);
    master_crash(third);
    assert_int_equal(quorum_replace(leader->q, third->position + 1, 1, &successor,
                                    replacement_answered, &answer, &err),
                     E_CLOSED);
    cluster_close(&c);
}

/* The leader crashes when the entry may be on its own disk only, and starts again. */
static void an_interrupted_replacement_is_completed_by_repeating_it(void **state)
{
    (void)state;
    for (uint64_t seed = 10; seed < 40; seed++) {
        struct cluster c;
        replacement_open(&c, 5, seed);
        struct master *m = replacement_follower(&c), *leader = cluster_elect(&c, 5000);
        uint64_t lost = m->position + 1, successor, random = seed;
        replacement_wipe(m);
        struct answer answer = {0};
        assert_int_equal(
            quorum_replace(leader->q, lost, 1, &successor, replacement_answered, &answer, NULL), 0);
        if (seed % 2) cluster_isolate(&c, leader->position, true);
        cluster_run(&c, fake_random(&random) % 40);
        master_crash(leader);
        cluster_isolate(&c, leader->position, false);
        cluster_commit(&c, 3, 20000);
        master_start(leader);
        hello_exchange_all(&c);
        assert_int_equal(replacement_complete(&c, lost), lost + 5);
        m->id = lost + 5;
        master_start(m);
        hello_exchange_all(&c);
        cluster_commit(&c, 3, 20000);
        cluster_converge(&c, 20000);
        cluster_run(&c, 500);
        assert_true(quorum_can_vote(m->q));
        cluster_close(&c);
    }
}

static void successors_can_be_replaced_too(void **state)
{
    struct cluster c;
    (void)state;
    replacement_open(&c, 3, 6);
    for (unsigned round = 0; round < 4; round++) {
        struct master *m = replacement_follower(&c);
        replacement_wipe(m);
        uint64_t before = m->id ? m->id : m->position + 1;
        m->id = replacement_complete(&c, before);
        assert_int_equal(m->id, before + 3);
        master_start(m);
        hello_exchange_all(&c);
        cluster_commit(&c, 5, 20000);
        cluster_converge(&c, 20000);
        cluster_run(&c, 500);
        assert_true(quorum_can_vote(m->q));
        assert_int_equal(replacement_try(&c, before, NULL), E_EXISTS);
    }
    cluster_close(&c);
}

static void a_master_that_was_down_learns_of_the_replacement_from_the_successor(void **state)
{
    struct cluster c;
    (void)state;
    replacement_open(&c, 5, 7);
    struct master *leader = cluster_elect(&c, 5000), *m = replacement_follower(&c),
                  *away = &c.masters[(m->position + 1) % 5];
    uint64_t lost = m->position + 1;
    master_crash(away);
    replacement_wipe(m);
    assert_int_equal(replacement_complete(&c, lost), lost + 5);
    m->id = lost + 5;
    master_start(m);
    hello_exchange_all(&c);
    cluster_converge(&c, 20000);
    cluster_run(&c, 500);
    master_crash(leader);
    master_start(away);
    assert_int_equal(quorum_member(away->q, lost), lost);
    assert_int_equal(hello_exchange(m, away, NULL), 0);
    assert_int_equal(quorum_member(away->q, lost), lost + 5);
    hello_exchange_all(&c);
    cluster_commit(&c, 5, 20000);
    cluster_converge(&c, 20000);
    cluster_close(&c);
}

static void an_id_implies_its_member_slot(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    assert_int_equal(quorum_slot_of(2, 3), 2);
    assert_int_equal(quorum_slot_of(5, 3), 2);
    assert_int_equal(quorum_slot_of(9, 3), 3);
    cluster_open(&c, 1, 8); /* a single master has no leader that could replace it */
    c.masters[0].id = 2;
    assert_int_equal(master_try_start(&c.masters[0], &err), E_INVALID);
    store_close(c.masters[0].store);
    mem_free(c.masters[0].disk);
    cluster_close(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lost_master_is_replaced_and_its_successor_votes),
        cmocka_unit_test(a_successor_that_installs_a_keyframe_votes),
        cmocka_unit_test(a_successor_in_a_cluster_that_has_moved_gets_the_whole_log),
        cmocka_unit_test(a_successor_is_refused_before_the_replacement),
        cmocka_unit_test(a_replaced_master_is_refused_and_ends),
        cmocka_unit_test(unsafe_replacements_are_refused_with_a_reason),
        cmocka_unit_test(an_interrupted_replacement_is_completed_by_repeating_it),
        cmocka_unit_test(successors_can_be_replaced_too),
        cmocka_unit_test(a_master_that_was_down_learns_of_the_replacement_from_the_successor),
        cmocka_unit_test(an_id_implies_its_member_slot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
