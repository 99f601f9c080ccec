/* When the application is asked for a keyframe, and which entries stay in memory afterwards. */
#include "raft/script_steps.h"

#include "raft/snapshot/keyframes.h"

/* Applies entries of 20 bytes on a follower, and returns the index of the first one that starts a keyframe, or 0. */
static uint64_t next_keyframe(void)
{
    m.requested.index = 0;
    for (int i = 0; i < 10 && !m.requested.index; i++)
        append_stored(.count = 1, .commit = last_index() + 1);
    return m.requested.index;
}

static void assert_requested(uint64_t index)
{
    const struct keyframe_meta expected = meta_at(index);
    assert_int_equal(m.requested.index, index);
    assert_true(m.requested.term == 2 && m.requested.configuration_index == 1);
    assert_true(digest_equal(&m.requested.chain, &expected.chain));
    assert_true(str_eq(m.requested.configuration, expected.configuration));
}

static void a_keyframe_follows_a_number_of_entries(void **state)
{
    (void)state;
    m.options.keyframe_entries = 4;
    start();
    assert_int_equal(next_keyframe(), 4);
    assert_requested(4);
    assert_mark(keyframe_begun, 1);
    quorum_keyframe_done(q, &(struct keyframe_meta){.index = 3}, 0, 0);
    assert_int_equal(m.job_count, 0);
    quorum_keyframe_done(q, &m.requested, 0, 0);
    finish_keyframe(0, E_IO);
    assert_mark(keyframe_done, 1);
    assert_int_equal(quorum_status(q).keyframe_index, 4);
    assert_int_equal(libraft_compacted_index(q->raft), 0);
    assert_false(libraft_is_storing_snapshot(q->raft));
    assert_int_equal(next_keyframe(), 8);
    assert_true(libraft_is_storing_snapshot(q->raft));
    assert_int_equal(next_keyframe(), 0);
}

static void a_keyframe_follows_as_many_bytes_as_the_last_one_had(void **state)
{
    (void)state;
    m.options.keyframe_bytes = 40;
    start();
    assert_int_equal(next_keyframe(), 3);
    finish_keyframe(10, 0);
    assert_int_equal(next_keyframe(), 5);
    finish_keyframe(61, 0);
    assert_int_equal(next_keyframe(), 9);
    finish_keyframe(5000, E_FULL);
    assert_mark(keyframe_failed, 1);
    assert_int_equal(libraft_snapshot_index(q->raft), 5);
    append_stored(.count = 1, .type = RAFT_BARRIER, .commit = 10);
    assert_mark(keyframe_begun, 3);
    m.now += 9999;
    assert_int_equal(next_keyframe(), 0);
    m.now++;
    assert_int_equal(next_keyframe(), 21);
}

static void no_keyframe_starts_without_the_chain_or_the_callback(void **state)
{
    (void)state;
    m.options.keyframe_entries = 2;
    start();
    append_stored(.count = 3);
    WITH(q->options.fsm.keyframe, NULL, append(.commit = 2));
    WITH_FAILING("mdb_txn_begin *", append(.commit = 3));
    assert_called("apply 2; apply 3");
    assert_mark(keyframe_failed, 1);
}

static void forgotten_and_released_entries_leave_memory_with_the_keyframe(void **state)
{
    (void)state;
    static const struct {
        uint64_t trailing, forget, released, compacted;
    } rows[] = {{0, 4, 0, 4}, {5, 4, 0, 4}, {2, 4, 0, 5}, {0, 7, 0, 6}, {5, 7, 0, 6}, {0, 1, 3, 3}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        start_over();
        m.options.trailing_entries = rows[i].trailing;
        start();
        append_stored(.count = 5, .commit = 6);
        quorum_forget_entries(q, rows[i].forget);
        q->released_index = rows[i].released;
        assert_int_equal(next_keyframe(), 7);
        finish_keyframe(0, 0);
        assert_int_equal(libraft_compacted_index(q->raft), rows[i].compacted);
        assert_int_equal(next_keyframe(), rows[i].forget == 7 ? 8 : 0);
    }
}

static void a_leader_renews_its_keyframe_with_one_barrier(void **state)
{
    (void)state;
    lead();
    for (uint64_t round = 1; round <= 2; round++) {
        AS_EVENT(keyframes_renew(q), keyframes_renew(q));
        replicate();
        assert_requested(2 + round);
        AS_EVENT(keyframes_renew(q));
        assert_int_equal(last_index(), 2 + round);
        assert_mark(keyframe_renewed, round);
        finish_keyframe(0, 0);
    }
    depose();
    AS_EVENT(keyframes_renew(q));
    append_stored(.term = 3, .count = 1, .commit = 5);
    assert_int_equal(m.requested.index, 5);
}

static void the_application_can_have_its_applied_state_saved(void **state)
{
    (void)state;
    m.options.keyframe_entries = 5;
    start();
    append_stored(.count = 3, .commit = 3);
    forget_output();
    quorum_request_keyframe(q, 4);
    WITH(q->started, false, quorum_request_keyframe(q, 3));
    WITH(q->halted, true, quorum_request_keyframe(q, 3));
    WITH(q->closing, true, quorum_request_keyframe(q, 3));
    WITH(q->installing, true, quorum_request_keyframe(q, 3));
    WITH_FAILING("mdb_txn_begin *", quorum_request_keyframe(q, 3));
    assert_called("");
    quorum_request_keyframe(q, 3);
    quorum_request_keyframe(q, 3);
    assert_called("keyframe 3");
    assert_requested(3);
    finish_keyframe(0, 0);
    append(.commit = 4);
    quorum_request_keyframe(q, 1);
    assert_requested(4);
    assert_int_equal(next_keyframe(), 0);
    finish_keyframe(0, E_IO);
    assert_int_equal(next_keyframe(), 15);
}

static void note_snapshot(struct raft_io_snapshot_get *req, struct raft_snapshot *s, int status)
{
    (void)req;
    assert_int_equal(!status, s != NULL);
    if (!s) {
        note_call("%s", status == RAFT_CANCELED ? "canceled" : "none");
        return;
    }
    assert_true(s->term == 2 && s->configuration_index == 1 && s->configuration.n == 3 &&
                s->n_bufs == 1);
    note_call("revision %" PRIu64 " at %llu", *(uint64_t *)s->bufs[0].base, s->index);
    raft_configuration_close(&s->configuration);
    raft_free(s->bufs[0].base);
    raft_free(s->bufs);
    raft_free(s);
}

static void libraft_gets_only_a_keyframe_that_its_entries_continue(void **state)
{
    (void)state;
    m.options.keyframe_entries = 4;
    start();
    next_keyframe();
    finish_keyframe(0, 0);
    forget_output();
    AS_EVENT(io_snapshot_get(&q->io, NULL, note_snapshot));
    assert_called("revision 40 at 4");
    assert_false(q->renew);
    keyframe_discard(m.store, 40);
    for (int has_older = 0; has_older < 2; has_older++) {
        if (has_older) write_keyframe(meta_at(3));
        q->renew = false;
        AS_EVENT(io_snapshot_get(&q->io, NULL, note_snapshot));
        assert_called("none");
        assert_true(q->renew);
    }
    assert_ok(io_snapshot_get(&q->io, NULL, note_snapshot));
    stop();
    assert_called("canceled");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(a_keyframe_follows_a_number_of_entries),
        scripted_test(a_keyframe_follows_as_many_bytes_as_the_last_one_had),
        scripted_test(no_keyframe_starts_without_the_chain_or_the_callback),
        scripted_test(forgotten_and_released_entries_leave_memory_with_the_keyframe),
        scripted_test(a_leader_renews_its_keyframe_with_one_barrier),
        scripted_test(the_application_can_have_its_applied_state_saved),
        scripted_test(libraft_gets_only_a_keyframe_that_its_entries_continue),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
