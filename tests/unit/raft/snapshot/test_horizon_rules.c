/* Which frames a follower accepts around its horizon, and what a leader concludes from a follower's horizon. */
#include "raft/script_steps.h"

#include "proto/log/features.h"
#include "proto/log/listed_doc.h"
#include "raft/erasures.h"
#include "raft/snapshot/horizon.h"
#include "store/state/horizon.h"

enum content { PLAIN, DELTA, ERASED };

static void put_content(enum content content, struct buf *out)
{
    mp_put_array(out, 5);
    mp_put_uint(out, feature_level(content == ERASED ? FEATURE_ERASURES : FEATURE_DELTAS));
    if (content == ERASED) {
        mp_put_bin(out, &(struct digest){0}, sizeof(struct digest));
        return;
    }
    mp_put_uint(out, 0);
    mp_put_uint(out, 0);
    mp_put_array(out, content == DELTA);
    if (content == DELTA)
        listed_delta_put(
            &(struct listed_doc){
                .bytes = STR("x"),
                .base = {.index = 2, .kind_key = STR("configmaps"), .name = STR("a")}},
            out);
}

static void assert_horizon(uint64_t index, uint64_t source)
{
    struct store_horizon stored;
    assert_ok(store_horizon_get(m.store, &stored, &err));
    assert_int_equal(stored.index, index);
    assert_int_equal(stored.source, source);
    assert_int_equal(q->horizon, index);
    assert_int_equal(q->horizon_source, source);
}

static void deltas_before_the_horizon_need_a_consistent_source(void **state)
{
    (void)state;
    static const struct {
        uint64_t horizon, source, after;
        enum content content;
        struct wire_stamp stamp;
        bool admitted;
        uint64_t new_horizon, new_source;
    } rows[] = {{5, 0, 4, DELTA, {0, 0}, false, 5, 0}, {5, 0, 4, PLAIN, {9, 0}, true, 5, 0},
                {5, 0, 5, DELTA, {0, 0}, true, 5, 0},  {5, 0, 5, DELTA, {9, 0}, true, 5, 0},
                {3, 0, 2, DELTA, {0, 0}, true, 3, 0},  {5, 0, 4, DELTA, {5, 5}, true, 5, 0},
                {5, 3, 4, DELTA, {5, 4}, false, 5, 3}, {5, 2, 4, DELTA, {5, 4}, true, 5, 2},
                {5, 2, 4, DELTA, {4, 4}, false, 5, 2}, {5, 3, 4, ERASED, {0, 0}, true, 5, 3},
                {5, 3, 4, ERASED, {4, 0}, true, 5, 0}, {5, 2, 6, ERASED, {9, 0}, true, 9, 2},
                {0, 0, 4, ERASED, {9, 0}, true, 9, 2}};
    start();
    append_stored(.count = 2);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf entry = BUF_INIT, records = BUF_INIT;
        assert_ok(store_horizon_set(
            m.store, (struct store_horizon){rows[i].horizon, rows[i].source, 0}, &err));
        start();
        append(.commit = 3);
        quorum_set_erased(q, 1);
        put_content(rows[i].content, &entry);
        mp_put_array(&records, 1);
        wire_put_record(&records, &(struct record){
                                      .term = 2, .type = RAFT_COMMAND, .payload = buf_str(&entry)});
        const struct wire w = {.type = WIRE_RECORDS,
                               .stamp = rows[i].stamp,
                               .log = {.after = rows[i].after, .records = mp_read_buf(&records)}};
        assert_int_equal(horizon_admits(q, &q->peers[1], 2, &w), rows[i].admitted);
        assert_sent(HORIZON, rows[i].admitted ? "" : "to 2: 2 5 1");
        assert_mark(horizon_refused, !rows[i].admitted);
        assert_mark(horizon_adopted, rows[i].content == ERASED && w.stamp.horizon);
        assert_horizon(rows[i].new_horizon, rows[i].new_source);
    }
}

static void erased_entries_wait_until_the_term_and_the_horizon_are_stored(void **state)
{
    (void)state;
    buf_auto struct buf entry = BUF_INIT;
    put_content(ERASED, &entry);
    const struct script_entries erased = {.count = 1, .payload = buf_str(&entry), .stamp = {9, 0}};
    start();
    deliver_entries(erased);
    assert_sent(APPENDED, "to 2: 2 0 1");
    m.now += 49;
    WITH_FAILING("*/horizon*", deliver_entries(erased));
    assert_sent(APPENDED, "");
    m.now++;
    WITH_FAILING("*/horizon*", deliver_entries(erased));
    assert_sent(APPENDED, "to 2: 2 0 1");
    assert_logged("cannot accept erased history", 1);
    assert_horizon(0, 0);
    deliver_entries(erased);
    assert_horizon(9, 2);
    assert_int_equal(last_index(), 2);
    failing_calls_begin((struct failing_calls){.error = EIO});
    assert_ok(quorum_begin_erasures(q, 8, &err));
    assert_null(failing_calls_end());
}

static void a_leader_takes_a_horizon_within_its_log_as_a_commit(void **state)
{
    (void)state;
    start();
    deliver(3, HORIZON, .term = 1, .stamp = {1, 0});
    lead();
    assert_ok(propose());
    run_disk();
    deliver(3, HORIZON, .term = 1, .stamp = {3, 0});
    deliver(3, HORIZON, .term = 2, .stamp = {4, 0});
    WITH_FAILING("*/horizon*", deliver(3, HORIZON, .term = 2, .stamp = {3, 0}));
    assert_horizon(0, 0);
    assert_false(quorum_erasure_is_awaited(q));
    quorum_set_erased(q, 2);
    deliver(3, HORIZON, .term = 2, .stamp = {2, 0});
    assert_mark(horizon_committed, 0);
    for (int i = 0; i < 2; i++) {
        deliver(3, HORIZON, .term = 2, .stamp = {3, 0});
        run_disk();
    }
    assert_called("apply 3; entry 3 ok");
    assert_mark(horizon_committed, 1);
    assert_logged("server 3 waits", 1);
    assert_horizon(3, 0);
    assert_true(quorum_erasure_is_awaited(q));
    quorum_set_erased(q, 3);
    assert_false(quorum_erasure_is_awaited(q));
}

static void an_idle_master_keeps_only_a_committed_horizon(void **state)
{
    (void)state;
    start();
    append_stored(.count = 2, .commit = 3);
    m.options.is_idle = true;
    for (uint64_t index = 3; index <= 4; index++) {
        stop();
        assert_ok(store_horizon_set(m.store, (struct store_horizon){index, 2, 0}, &err));
        assert_ok(quorum_open(&q, &m.options, &err));
        assert_horizon(3, index == 3 ? 2 : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(deltas_before_the_horizon_need_a_consistent_source),
        scripted_test(erased_entries_wait_until_the_term_and_the_horizon_are_stored),
        scripted_test(a_leader_takes_a_horizon_within_its_log_as_a_commit),
        scripted_test(an_idle_master_keeps_only_a_committed_horizon),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
