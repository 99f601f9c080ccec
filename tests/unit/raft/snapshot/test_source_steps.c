/* How a leader serves a keyframe and the history before it, frame by frame. */
#include "raft/script_steps.h"

#include "raft/erasures.h"
#include "raft/snapshot/install.h"

static struct raft_io_send first = {.data = "first"}, second = {.data = "second"};

/* Asks, as libraft would, to send a keyframe to slot 3. */
static void send_keyframe(struct raft_io_send *req, uint64_t revision, uint64_t term)
{
    const struct raft_install_snapshot args = {.term = term, .data = {&revision, sizeof revision}};
    AS_EVENT(install_send(q, &q->peers[2], req, &args, note_send));
}

/* Commits the entries up to 8, of which entry 4 has the payload "FOURTH", and takes a keyframe there. */
static void lead_with_keyframe(void)
{
    m.options.keyframe_entries = 8;
    m.options.trailing_entries = 1;
    m.options.chunk_bytes = 2000;
    lead_with(2);
    commit_entries(1);
    assert_ok(quorum_propose(q, STR("FOURTH"), 11, 12, note_proposed, &m));
    replicate();
    commit_entries(4);
    finish_keyframe(0, 0);
    forget_output();
}

static void begin_stream(void)
{
    lead_with_keyframe();
    send_keyframe(&first, 80, 2);
}

static void request_records(uint64_t after, uint64_t last, uint64_t limit, struct digest chain)
{
    deliver(3, FETCH,
            .log = {.stream = last_sent(WIRE_OFFER).offer.stream,
                    .after = after,
                    .last = last,
                    .limit = limit,
                    .chain = {(char *)&chain, sizeof chain}});
}

static void fetch(uint64_t after, uint64_t last, uint64_t limit)
{
    request_records(after, last, limit, meta_at(after).chain);
    run_disk();
}

static void pull(uint64_t stream, uint64_t offset)
{
    deliver(3, PULL, .chunk = {.stream = stream, .offset = offset});
}

static void drop_history_up_to(uint64_t index)
{
    write_keyframe(meta_at(index));
    assert_ok(store_roll(m.store, &err));
    assert_ok(store_drop_before(m.store, index + 1, &err));
}

static void a_stream_serves_one_chunk_at_a_time(void **state)
{
    (void)state;
    begin_stream();
    const struct wire w = last_sent(WIRE_OFFER);
    mem_auto char *expected = mem_printf("to 3: 2 1 80 8 2 %" PRIu64 " 1 * *", w.offer.size);
    assert_sent(OFFER, expected);
    assert_mark(install_offered, 1);
    assert_int_equal(w.offer.members.n, 48);
    pull(2, 0);
    pull(1, w.offer.size);
    assert_int_equal(m.job_count, 0);
    pull(1, 10);
    pull(1, 20);
    run_disk();
    assert_sent(CHUNK, "to 3: 1 10 *");
    assert_int_equal(last_sent(WIRE_CHUNK).chunk.bytes.n, 2000);
    assert_int_equal(m.compressed_frames, 0);
    quorum_set_catch_up(q, (struct catch_up_options){.compresses_frames = true});
    pull(1, 0);
    run_disk();
    assert_sent(CHUNK, "to 3: 1 0 *");
    assert_int_equal(m.compressed_frames, 1);
    pull(1, 0);
    depose();
    run_disk();
    assert_called("first canceled; stop leading 2");
    assert_sent(CHUNK, "");
}

static void a_later_request_joins_or_replaces_the_stream(void **state)
{
    (void)state;
    begin_stream();
    assert_ok(quorum_begin_erasures(q, 9, &err));
    send_keyframe(&second, 80, 3);
    assert_called("first sent");
    assert_mark(install_again, 1);
    struct wire w = last_sent(WIRE_OFFER);
    assert_true(w.term == 3 && w.offer.stream == 1 && w.stamp.horizon == 9);
    write_keyframe(meta_at(7));
    send_keyframe(&first, 70, 2);
    assert_called("second sent");
    w = last_sent(WIRE_OFFER);
    assert_true(w.offer.revision == 70 && w.offer.stream == 2);
    forget_output();
    send_keyframe(&second, 75, 2);
    assert_called("first sent; second failed");
    assert_logged("snapshot 75 no longer exists", 1);
    assert_sent(OFFER, "");
}

static void a_new_connection_ends_the_stream(void **state)
{
    (void)state;
    begin_stream();
    quorum_peer_up(q, 3, false);
    assert_called("");
    quorum_peer_up(q, 3, true);
    assert_called("first failed");
}

static void a_stream_ends_after_a_read_error_or_five_silent_timeouts(void **state)
{
    (void)state;
    begin_stream();
    pull(1, 0);
    WITH_FAILING("*read* */keyframes/*", run_disk());
    assert_called("first failed");
    assert_sent(CHUNK, "");
    assert_logged("snapshot 80: ", 1);
    send_keyframe(&second, 80, 2);
    m.stuck_ms = 5000; /* This keeps libraft from sending or stepping down. */
    tick_after(4999);
    pull(2, 1 << 30);
    tick_after(4999);
    assert_called("");
    tick_after(1);
    assert_called("second failed");
    assert_mark(install_stalled, 1);
    assert_mark(install_unstuck, 0);
}

static void a_response_has_the_committed_records_that_fit(void **state)
{
    (void)state;
    /* Each earlier record counts with 64 bytes more than its payload. */
    static const struct {
        uint64_t after, last, limit;
        const char *response;
    } rows[] = {{0, 8, 1000, "to 3: 1 0 0 [8]"}, {4, 6, 1000, "to 3: 1 4 0 [2]"},
                {4, 9, 1000, "to 3: 1 4 0 [4]"}, {8, 8, 1000, "to 3: 1 8 0 [0]"},
                {4, 8, 0, "to 3: 1 4 0 [0]"},    {4, 8, 1, "to 3: 1 4 0 [1]"},
                {4, 8, 71, "to 3: 1 4 0 [1]"},   {4, 8, 72, "to 3: 1 4 0 [2]"},
                {10, 10, 9, "to 3: 1 10 1 [0]"}};
    lead_with_keyframe();
    assert_ok(propose());
    run_disk();
    send_keyframe(&first, 80, 2);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        fetch(rows[i].after, rows[i].last, rows[i].limit);
        assert_sent(RECORDS, rows[i].response);
    }
    assert_ok(quorum_begin_erasures(q, 7, &err));
    quorum_set_erased(q, 6);
    request_records(4, 8, 1000, chain_at(3));
    quorum_set_erased(q, 7);
    fetch(5, 8, 1000);
    assert_sent(RECORDS, "to 3: 1 4 1 [0] 7 6");
    request_records(4, 8, 1000, chain_at(4));
    depose();
    run_disk();
    assert_sent(RECORDS, "");
    request_records(4, 8, 1000, chain_at(4));
    assert_int_equal(m.job_count, 0);
}

static unsigned unanswered_requests(struct digest chain)
{
    unsigned n = 0;
    for (forget_output(); n < 50; n++) {
        request_records(3, 8, 1000, chain);
        run_disk();
        if (m.sent[WIRE_RECORDS].len) break;
    }
    return n;
}

static void unreadable_history_is_given_up_after_several_requests(void **state)
{
    (void)state;
    m.repairs = true;
    stop();
    begin_stream();
    const struct digest chain = chain_at(3);
    WITH_FAILING("mdb_txn_begin *", assert_int_equal(unanswered_requests(chain), 8));
    assert_sent(RECORDS, "to 3: 1 3 2 [0]");
    assert_int_equal(unanswered_requests(chain), 0);
    assert_sent(RECORDS, "to 3: 1 3 0 [5]");
    assert_ok(store_roll(m.store, &err));
    damage_file("log/*1.mdb", "FOURTH");
    assert_int_equal(unanswered_requests(chain), 40);
    assert_sent(RECORDS, "to 3: 1 3 2 [0]");
    fetch(6, 8, 1000);
    assert_ok(store_holes_set(m.store, (struct log_range){1, 8}, &(struct log_range){4, 4}, 1, true,
                              &err));
    assert_int_equal(unanswered_requests(chain), 0);
    assert_sent(RECORDS, "to 3: 1 3 2 [0]");
}

static void the_base_is_offered_once_for_dropped_history(void **state)
{
    (void)state;
    begin_stream();
    assert_int_equal(install_source_offer_base(q, &q->peers[2]), E_NOTFOUND);
    drop_history_up_to(5);
    fetch(4, 8, 0);
    assert_sent(RECORDS, "to 3: 1 4 0 [0]");
    fetch(5, 8, 1000);
    assert_sent(RECORDS, "to 3: 1 5 0 [3]");
    fetch(4, 8, 1000);
    assert_sent(RECORDS, "");
    assert_int_equal(last_sent(WIRE_OFFER).offer.revision, 50);
    assert_mark(install_base, 1);
    AS_EVENT(install_sources_tick(q));
    assert_called("");
    fetch(4, 5, 1000);
    assert_sent(RECORDS, "to 3: 2 4 2 [0]");
    send_keyframe(&second, 80, 2);
    assert_called("first sent");
    assert_int_equal(last_sent(WIRE_OFFER).offer.revision, 50);
    drop_history_up_to(6);
    fetch(4, 5, 1000);
    assert_int_equal(last_sent(WIRE_OFFER).offer.revision, 60);
}

static void a_peer_that_has_the_base_is_not_offered_it(void **state)
{
    (void)state;
    lead();
    commit_entries(3);
    drop_history_up_to(5);
    write_keyframe(meta_at(6));
    send_keyframe(&first, 60, 2);
    assert_int_equal(install_source_offer_base(q, &q->peers[2]), E_NOTFOUND);
    forget_output();
    acknowledge(3, 5);
    assert_called("first sent");
}

static void reject_until_keyframe_is_needed(void)
{
    quorum_peer_up(q, 3, true);
    libraft_probe_from_end(q->raft, 3);
    deliver(3, APPENDED, .term = 2, .appended = {8, 1, false});
    assert_true(libraft_progress(q->raft, 3).is_sending_snapshot);
}

static void the_stream_of_the_base_ends_with_its_acknowledgment(void **state)
{
    (void)state;
    lead_with_keyframe();
    drop_history_up_to(5);
    reject_until_keyframe_is_needed();
    fetch(1, 8, 1000);
    acknowledge(3, 4);
    AS_EVENT(install_sources_tick(q));
    assert_non_null(q->peers[2].source);
    assert_mark(install_unstuck, 0);
    acknowledge(3, 5);
    assert_null(q->peers[2].source);
    assert_false(libraft_progress(q->raft, 3).is_sending_snapshot);
}

static void without_a_keyframe_the_peer_is_probed_again(void **state)
{
    (void)state;
    lead_with_keyframe();
    keyframe_discard(m.store, 80);
    reject_until_keyframe_is_needed();
    WITH(q->gets, 1, install_sources_tick(q));
    assert_mark(install_unstuck, 0);
    install_sources_tick(q);
    assert_mark(install_unstuck, 1);
    assert_false(libraft_progress(q->raft, 3).is_sending_snapshot);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(a_stream_serves_one_chunk_at_a_time),
        scripted_test(a_later_request_joins_or_replaces_the_stream),
        scripted_test(a_new_connection_ends_the_stream),
        scripted_test(a_stream_ends_after_a_read_error_or_five_silent_timeouts),
        scripted_test(a_response_has_the_committed_records_that_fit),
        scripted_test(unreadable_history_is_given_up_after_several_requests),
        scripted_test(the_base_is_offered_once_for_dropped_history),
        scripted_test(a_peer_that_has_the_base_is_not_offered_it),
        scripted_test(the_stream_of_the_base_ends_with_its_acknowledgment),
        scripted_test(without_a_keyframe_the_peer_is_probed_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
