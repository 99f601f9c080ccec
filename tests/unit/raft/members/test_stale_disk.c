/* Masters that have lost their disk, or start from an older copy of it. */
#include "raft/members/hello_exchange.h"

/* The first half of a handshake: the receiver does not learn what becomes of its answer. */
static void hello_send_only(struct master *from, struct master *to)
{
    struct buf buf_auto bytes = BUF_INIT;
    struct error err;
    quorum_hello_write(from->q, to->position + 1, &bytes);
    const struct str hello = {bytes.data, bytes.len};
    assert_int_equal(quorum_hello_check(to->q, from->position + 1, hello, false, &err), 0);
}

static void hello_exchange_all(struct cluster *c)
{
    struct error err = {0};
    for (unsigned i = 0; i < c->count; i++)
        for (unsigned k = 0; k < c->count; k++)
            if (i != k && hello_exchange(&c->masters[i], &c->masters[k], &err))
                fail_msg("master %u refuses master %u: %s", k + 1, i + 1, err.text);
}

static void stale_open(struct cluster *c, uint64_t seed)
{
    cluster_open(c, 3, seed);
    cluster_start(c);
    cluster_elect(c, 5000);
    hello_exchange_all(c);
    cluster_commit(c, 20, 10000);
    cluster_run(c, 500);
}

static void stale_copy(struct master *m, const char *to)
{
    mem_auto char *command = mem_printf("rm -rf %s && cp -r %s %s && rm -f %s/lock %s/log/*-lock",
                                        to, m->dir, to, to, to);
    assert_int_equal(system(command), 0);
}

static void stale_put_back(struct master *m, const char *copy)
{
    mem_auto char *command = copy ? mem_printf("rm -rf %s && cp -r %s %s", m->dir, copy, m->dir)
                                  : mem_printf("rm -rf %s", m->dir);
    assert_int_equal(system(command), 0);
}

static struct master *stale_follower(struct cluster *c)
{
    return &c->masters[(cluster_elect(c, 5000)->position + 1) % 3];
}

static void restarted_masters_are_accepted(void **state)
{
    struct cluster c;
    (void)state;
    stale_open(&c, 1);
    for (unsigned round = 0; round < 6; round++) {
        master_crash(&c.masters[round % 3]);
        cluster_commit(&c, 3, 10000);
        master_start(&c.masters[round % 3]);
        hello_exchange_all(&c);
        cluster_run(&c, 1500);
        hello_exchange_all(&c);
    }
    assert_int_equal(cluster_mark(&c, MARK_past_refused), 0);
    cluster_close(&c);
}

static void a_master_that_lost_its_disk_is_refused_and_ends(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    stale_open(&c, 2);
    struct master *m = stale_follower(&c), *other = &c.masters[(m->position + 1) % 3];
    master_crash(m);
    stale_put_back(m, NULL);
    assert_int_equal(master_try_start(m, &err),
                     0); /* it cannot see by itself that its disk is stale */
    assert_int_equal(hello_exchange(m, other, &err), E_DENIED);
    assert_non_null(strstr(err.text, "older copy"));
    assert_non_null(strstr(err.text, "how to replace it"));
    assert_int_equal(cluster_mark(&c, MARK_past_refused), 1);
    assert_true(hello_ends_receiver(other, m));
    cluster_close(&c);
}

static void a_copy_from_before_the_last_start_is_refused_for_ever(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    stale_open(&c, 3);
    struct master *m = stale_follower(&c), *other = &c.masters[(m->position + 1) % 3];
    mem_auto char *copy = mem_printf("%s/copy", c.root);
    master_crash(m);
    stale_copy(m, copy);
    for (unsigned i = 0; i < 2; i++) {
        master_start(m);
        hello_exchange_all(&c);
        master_crash(m);
    }
    stale_put_back(m, copy); /* only starts were written since: term and entries are equal */
    assert_int_equal(master_try_start(m, &err), 0);
    assert_int_equal(hello_exchange(m, other, &err), E_DENIED);
    assert_true(hello_ends_receiver(other, m));
    master_crash(m);
    assert_int_equal(master_try_start(m, &err), E_CORRUPT); /* the child has noted it on the disk */
    assert_non_null(strstr(err.text, "other masters have refused it"));
    cluster_close(&c);
}

static void a_copy_of_the_running_incarnation_is_refused_for_missing_entries(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    stale_open(&c, 4);
    struct master *leader = cluster_elect(&c, 5000), *m = stale_follower(&c);
    mem_auto char *copy = mem_printf("%s/copy", c.root);
    stale_copy(m, copy);
    cluster_commit(&c, 10, 10000);
    cluster_run(&c, 500);
    master_crash(m);
    stale_put_back(m, copy);
    assert_int_equal(master_try_start(m, &err), 0);
    assert_int_equal(hello_exchange(m, leader, &err), E_DENIED);
    assert_non_null(strstr(err.text, "it has entries up to"));
    assert_true(hello_ends_receiver(leader, m));
    cluster_close(&c);
}

/* It reaches a later term with one master before it connects to the one that remembers more. */
static void a_copy_that_another_master_accepted_is_detected_later(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    stale_open(&c, 8);
    struct master *leader = cluster_elect(&c, 5000), *m = stale_follower(&c),
                  *other = &c.masters[3 - leader->position - m->position];
    mem_auto char *copy = mem_printf("%s/copy", c.root);
    stale_copy(m, copy);
    cluster_commit(&c, 10, 10000);
    cluster_run(&c, 1500);
    master_crash(leader);
    master_crash(m);
    stale_put_back(m, copy);
    assert_int_equal(master_try_start(m, &err), 0);
    assert_int_equal(hello_exchange(m, other, &err), 0);
    assert_int_equal(hello_exchange(other, m, &err), 0);
    cluster_connect(&c, m->position, true);
    cluster_elect(&c, 10000);
    master_start(leader);
    assert_true(hello_ends_receiver(leader, m));
    cluster_close(&c);
}

static void evidence_survives_a_restart_of_the_peer(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    stale_open(&c, 5);
    struct master *m = stale_follower(&c), *other = &c.masters[(m->position + 1) % 3];
    master_crash(other);
    master_start(other);
    master_crash(m);
    stale_put_back(m, NULL);
    assert_int_equal(master_try_start(m, &err), 0);
    assert_int_equal(hello_exchange(m, other, &err), E_DENIED);
    cluster_close(&c);
}

/* A supervisor restarts it again and again, before its term and entries were seen. */
static void a_lost_disk_with_more_starts_than_were_seen_is_detected(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    cluster_open(&c, 3, 7);
    cluster_start(&c);
    hello_exchange_all(&c);
    struct master *m = &c.masters[2], *other = &c.masters[0];
    master_crash(m);
    stale_put_back(m, NULL);
    for (unsigned start = 1; start < 4; start++) {
        if (start > 1) master_crash(m);
        assert_int_equal(master_try_start(m, &err), 0);
    }
    hello_send_only(m, other); /* it has sent its hello, but not seen the answer */
    assert_true(hello_ends_receiver(other, m));
    cluster_close(&c);
}

static void damaged_hellos_are_refused(void **state)
{
    struct cluster c;
    struct error err = {0};
    (void)state;
    stale_open(&c, 6);
    enum { NUMBERS = 64, ALL = NUMBERS + 3 * 16 };
    struct quorum *q = c.masters[0].q;
    struct buf buf_auto hello = BUF_INIT;
    quorum_hello_write(q, 2, &hello);
    assert_int_equal(hello.len, ALL);
    buf_putc(&hello, '\0');
    memset(hello.data, 0, NUMBERS);
    for (size_t n = 0; n <= ALL + 1; n++)
        if (n != ALL)
            assert_int_equal(quorum_hello_check(q, 2, (struct str){hello.data, n}, true, &err),
                             E_INVALID);
    const struct str whole = {hello.data, ALL};
    assert_int_equal(quorum_hello_check(q, 9, whole, true, &err), E_INVALID);
    assert_int_equal(quorum_hello_check(q, 2, whole, true, &err), E_DENIED);
    for (unsigned slot = 0; slot < 3; slot++) { /* no master, and the master of another slot */
        char *member = hello.data + NUMBERS + slot * 16, was = *member;
        *member = 0;
        assert_int_equal(quorum_hello_check(q, 2, whole, true, &err), E_INVALID);
        *member = (char)(was + 1);
        assert_int_equal(quorum_hello_check(q, 2, whole, true, &err), E_INVALID);
        *member = was;
    }
    cluster_close(&c);
}

/* The cluster is idle after the failure, so no new observation causes another save. */
static void a_failed_save_is_repeated(void **state)
{
    struct cluster c;
    struct stale_disk_evidence before, after;
    (void)state;
    stale_open(&c, 1);
    cluster_run(&c, 3000);
    struct master *m = cluster_elect(&c, 5000);
    mem_auto char *file = mem_printf("%s/past", m->dir), *aside = mem_printf("%s/aside", c.root);
    assert_int_equal(store_stale_disk_get(m->store, &before, NULL), 0);
    assert_int_equal(rename(file, aside), 0);
    assert_int_equal(symlink(c.root, file), 0); /* A directory cannot be opened for writing. */
    cluster_commit(&c, 5, 10000);
    cluster_run(&c, 3000);
    assert_int_equal(rename(aside, file), 0);
    cluster_run(&c, 3000);
    assert_int_equal(store_stale_disk_get(m->store, &after, NULL), 0);
    assert_true(after.peers[0].index >= before.peers[0].index + 5);
    cluster_close(&c);
}

int main(void)
{
    trace_level = TRACE_ERROR + 1;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(restarted_masters_are_accepted),
        cmocka_unit_test(a_master_that_lost_its_disk_is_refused_and_ends),
        cmocka_unit_test(a_copy_from_before_the_last_start_is_refused_for_ever),
        cmocka_unit_test(a_copy_of_the_running_incarnation_is_refused_for_missing_entries),
        cmocka_unit_test(a_copy_that_another_master_accepted_is_detected_later),
        cmocka_unit_test(evidence_survives_a_restart_of_the_peer),
        cmocka_unit_test(a_lost_disk_with_more_starts_than_were_seen_is_detected),
        cmocka_unit_test(damaged_hellos_are_refused),
        cmocka_unit_test(a_failed_save_is_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
