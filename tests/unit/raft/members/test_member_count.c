/* A cluster keeps the number of masters with which it began. */
#include "raft/members/hello_exchange.h"

#include "raft/state/quorum_state.h"

/* Starts `m` with a list of so many masters. 0, or what quorum_start returns. */
static int start_with(struct master *m, unsigned count, struct error *err)
{
    static const char *const addresses[] = {"a:1", "b:1", "c:1", "d:1", "e:1"};
    struct cluster *c = m->cluster;
    for (unsigned i = 0; i < count; i++)
        c->servers[i] = (struct quorum_server){i + 1, addresses[i]};
    c->options.server_count = count;
    return master_try_start(m, err);
}

static void refuses(struct master *m, unsigned count, const char *why)
{
    struct error err = {0};
    assert_int_equal(start_with(m, count, &err), E_CONFLICT);
    if (!strstr(err.text, why)) fail_msg("%s", err.text);
    master_crash(m);
}

static void goes_on_with(struct master *m, unsigned count)
{
    m->cluster->options.server_count = count;
    master_start(m);
}

static void a_single_master_with_data_does_not_start_as_one_of_three(void **state)
{
    struct cluster c;
    (void)state;
    cluster_open(&c, 1, 1);
    cluster_start(&c);
    cluster_commit(&c, 5, 5000);
    master_crash(&c.masters[0]);
    refuses(&c.masters[0], 3, "to a cluster with 1 master, but --peer is given 3 times");
    goes_on_with(&c.masters[0], 1);
    cluster_commit(&c, 5, 5000);
    cluster_converge(&c, 5000);
    cluster_close(&c);
}

/* Its log begins behind the first entry, so only the keyframe names the masters. */
static void a_keyframe_tells_the_number_too(void **state)
{
    struct cluster c;
    struct error err;
    struct keyframe *k;
    (void)state;
    cluster_open(&c, 1, 2);
    c.options.keyframe_entries = 5;
    cluster_start(&c);
    cluster_commit(&c, 30, 5000);
    struct master *m = &c.masters[0];
    cluster_run(&c, 1000);
    assert_int_equal(keyframe_open(m->store, UINT64_MAX, &k, &err), 0);
    struct keyframe_meta meta = *keyframe_meta(k);
    master_crash(m);
    struct store_options so = {.dir = m->dir, .no_sync = true, .ballast_bytes = 4096};
    assert_int_equal(store_open(&m->store, &so, &err), 0);
    assert_int_equal(store_reset(m->store, meta.index, meta.term, &meta.chain, &err), 0);
    store_close(m->store);
    keyframe_close(k);
    refuses(m, 3, "1 master,");
    cluster_close(&c);
}

static void longer_and_shorter_lists_are_refused_and_expel_nobody(void **state)
{
    struct cluster c;
    (void)state;
    cluster_open(&c, 3, 3);
    cluster_start(&c);
    cluster_commit(&c, 5, 5000);
    struct master *m = &c.masters[0];
    master_crash(m);
    refuses(m, 5, "with 3 masters, but --peer is given 5 times");
    refuses(m, 1, "with 3 masters, but --peer is given 1 time:");
    refuses(m, 2, "with 3 masters, but --peer is given 2 times");
    goes_on_with(m, 3);
    for (unsigned i = 1; i < 3; i++) {
        assert_int_equal(hello_exchange(m, &c.masters[i], NULL), 0);
        assert_int_equal(hello_exchange(&c.masters[i], m, NULL), 0);
        for (uint64_t slot = 1; slot <= 3; slot++)
            assert_int_equal(quorum_member(c.masters[i].q, slot), slot);
    }
    cluster_commit(&c, 5, 5000);
    cluster_converge(&c, 5000);
    cluster_close(&c);
}

static void a_master_may_have_a_new_address(void **state)
{
    struct cluster c;
    (void)state;
    cluster_open(&c, 3, 4);
    cluster_start(&c);
    cluster_commit(&c, 5, 5000);
    for (unsigned i = 0; i < 3; i++) master_crash(&c.masters[i]);
    c.servers[1].address = "elsewhere:1";
    cluster_start(&c);
    cluster_commit(&c, 5, 10000);
    cluster_converge(&c, 5000);
    cluster_close(&c);
}

/* The first start had a list with a mistake; the cluster has not begun yet. */
static void an_empty_master_follows_a_corrected_list(void **state)
{
    static const unsigned wrong[] = {2, 5};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        struct cluster c;
        struct error err;
        struct digest chains[2];
        cluster_open(&c, 3, 5 + i);
        c.options.founds_when_told = true;
        assert_int_equal(start_with(&c.masters[0], wrong[i], &err), 0);
        master_crash(&c.masters[0]);
        c.options.server_count = 3;
        cluster_start(&c);
        for (unsigned k = 0; k < 3; k++) quorum_allow_founding(c.masters[k].q);
        for (unsigned k = 1; k < 3; k++)
            assert_int_equal(hello_exchange(&c.masters[0], &c.masters[k], NULL), 0);
        cluster_commit(&c, 5, 10000);
        cluster_converge(&c, 5000);
        for (unsigned k = 0; k < 2; k++) {
            assert_int_equal(libraft_configuration(c.masters[k].q->raft)->n, 3);
            assert_int_equal(store_chain_at(c.masters[k].store, 1, &chains[k], &err), 0);
        }
        assert_true(digest_equal(&chains[0], &chains[1]));
        cluster_close(&c);
    }
}

/* Earlier builds started with any number of masters, and stored that number: `count`. */
static void write_evidence_of_an_earlier_build(struct master *m, unsigned count)
{
    struct stale_disk_evidence evidence;
    struct error err;
    struct store_options so = {.dir = m->dir, .no_sync = true, .ballast_bytes = 4096};
    assert_int_equal(store_open(&m->store, &so, &err), 0);
    assert_int_equal(store_stale_disk_get(m->store, &evidence, &err), 0);
    evidence.count = count - 1;
    for (unsigned i = 1; i < count; i++) evidence.peers[i - 1] = (struct store_peer){.id = i + 1};
    assert_int_equal(store_stale_disk_set(m->store, &evidence, 1000, &err), 0);
    store_close(m->store);
}

static void a_list_with_which_an_earlier_build_started_changes_nothing(void **state)
{
    struct cluster c;
    (void)state;
    cluster_open(&c, 3, 7);
    cluster_start(&c);
    cluster_commit(&c, 5, 5000);
    master_crash(&c.masters[0]);
    write_evidence_of_an_earlier_build(&c.masters[0], 5);
    master_start(&c.masters[0]);
    for (uint64_t slot = 1; slot <= 3; slot++)
        assert_int_equal(quorum_member(c.masters[0].q, slot), slot);
    cluster_close(&c);
    cluster_open(&c, 1, 8);
    cluster_start(&c);
    cluster_commit(&c, 5, 5000);
    master_crash(&c.masters[0]);
    write_evidence_of_an_earlier_build(&c.masters[0], 3);
    refuses(&c.masters[0], 3, "with 1 master,");
    goes_on_with(&c.masters[0], 1);
    cluster_close(&c);
}

int main(void)
{
    trace_level = TRACE_ERROR;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_single_master_with_data_does_not_start_as_one_of_three),
        cmocka_unit_test(a_keyframe_tells_the_number_too),
        cmocka_unit_test(longer_and_shorter_lists_are_refused_and_expel_nobody),
        cmocka_unit_test(a_master_may_have_a_new_address),
        cmocka_unit_test(an_empty_master_follows_a_corrected_list),
        cmocka_unit_test(a_list_with_which_an_earlier_build_started_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
