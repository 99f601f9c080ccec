/* How a follower completes its log and receives a keyframe, frame by frame. The leader in slot 2 leads term 3, and
 * offers the keyframe of entry 8, which has that term too. */
#include "raft/script_steps.h"

#include "raft/snapshot/install.h"
#include "raft/snapshot/install_internal.h"

static char file[64 * 1024];
static struct wire offer;

static struct record leader_record(uint64_t index)
{
    return (struct record){.index = index, .term = 3, .type = RAFT_COMMAND, .payload = STR("data")};
}

/* Both logs have the entries up to 3, of which entry 2 is committed. The follower has `extra` further ones. */
static void follow(unsigned extra)
{
    static const uint64_t holders[] = {1, 0, 2, 0, 3, 0};
    struct keyframe *k;
    size_t size;
    start();
    append_stored(.count = 2, .commit = 2);
    /* The follower's own store is borrowed to make the leader's keyframe. */
    for (uint64_t i = 4; i <= 8; i++) {
        const struct record r = leader_record(i);
        assert_ok(store_append(m.store, &r, 1, &err));
    }
    struct keyframe_meta meta = meta_at(8);
    meta.term = 3;
    write_keyframe(meta);
    assert_ok(keyframe_open(m.store, 80, &k, &err));
    assert_ok(keyframe_file_read(k, 0, file, sizeof file, &size, &err));
    keyframe_close(k);
    keyframe_discard(m.store, 80);
    assert_ok(store_truncate(m.store, 4, &err));
    append_stored(.count = extra);
    append(.term = 3, .after = 1);
    forget_output();
    offer = (struct wire){.type = WIRE_OFFER,
                          .term = 3,
                          .offer = {.stream = 5,
                                    .revision = 80,
                                    .index = 8,
                                    .index_term = 3,
                                    .size = size,
                                    .conf_index = 1,
                                    .conf = meta.configuration,
                                    .members = {(const char *)holders, sizeof holders}}};
}

static void send_offer(void)
{
    deliver_wire(2, &offer);
}

static void respond_with(uint64_t from, uint64_t after, enum wire_verdict verdict, unsigned count,
                         struct record r)
{
    buf_auto struct buf records = BUF_INIT;
    mp_put_array(&records, count);
    while (count--) wire_put_record(&records, &r);
    deliver(from, RECORDS,
            .log = {.stream = offer.offer.stream,
                    .after = after,
                    .verdict = verdict,
                    .records = mp_read_buf(&records)});
}

static void respond(uint64_t after, enum wire_verdict verdict, unsigned count)
{
    respond_with(2, after, verdict, count, leader_record(0));
}

static void send_chunk(uint64_t offset, size_t n)
{
    deliver(2, CHUNK, .chunk = {offer.offer.stream, offset, {file + offset, n}});
}

static void skip_history(void)
{
    send_offer();
    respond(3, RECORDS_GONE, 0);
    run_disk();
}

static void send_file(void)
{
    send_chunk(0, offer.offer.size);
    run_job();
    run_job();
}

static void tick_target_after(uint64_t ms)
{
    m.now += ms;
    AS_EVENT(install_target_tick(q));
}

static void the_log_is_completed_before_the_keyframe_is_installed(void **state)
{
    (void)state;
    follow(0);
    m.now++;
    send_offer();
    assert_int_equal(quorum_status(q).heard_ms, m.now);
    assert_sent(FETCH, "to 2: 5 3 8 1048576 *");
    assert_sent(PULL, "");
    respond(3, RECORDS_FOLLOW, 2);
    assert_int_equal(q->storing, 1);
    run_disk();
    assert_sent(FETCH, "to 2: 5 5 8 1048576 *");
    assert_int_equal(stored_backfill(), 3);
    assert_int_equal(last_index(), 3);
    respond(5, RECORDS_FOLLOW, 3);
    run_disk();
    respond(8, RECORDS_FOLLOW, 0);
    run_disk();
    assert_sent(PULL, "to 2: 5 0");
    assert_mark(backfill_begun, 1);
    assert_mark(backfill_stored, 2);
    assert_mark(backfill_done, 1);
    send_file();
    assert_true(q->installing);
    assert_mark(install_delivered, 1);
    send_offer();
    assert_null(q->target);
    buf_auto struct buf hello = BUF_INIT;
    quorum_hello_write(q, 2, &hello);
    assert_int_equal(((uint64_t *)hello.data)[3], 3);
    run_disk();
    assert_called("restore 80");
    assert_sent(APPENDED, "to 2: 3 0 8");
    assert_mark(install_reset, 0);
    assert_int_equal(stored_backfill(), 0);
    assert_int_equal(quorum_status(q).keyframe_index, 8);
    assert_int_equal(q->since_bytes, 0);
}

static void without_history_the_keyframe_replaces_the_log(void **state)
{
    (void)state;
    follow(0);
    skip_history();
    assert_mark(backfill_without, 1);
    append_stored(.term = 3, .count = 1);
    send_file();
    run_disk();
    assert_mark(install_reset, 1);
    const struct log_bounds log = store_bounds(m.store);
    assert_true(log.first_index == 9 && log.last_term == 3);
    struct keyframe *k;
    assert_ok(keyframe_open(m.store, 80, &k, &err));
    assert_true(digest_equal(&log.chain, &keyframe_meta(k)->chain));
    keyframe_close(k);
    forget_output();
    offer.offer.index = 7;
    send_offer();
    assert_sent(FETCH, "");
    assert_mark(install_delivered, 2);
    assert_called("");
}

static void a_conflicting_log_of_the_same_length_is_replaced_too(void **state)
{
    (void)state;
    follow(5);
    send_offer();
    respond(8, RECORDS_GONE, 0);
    run_disk();
    send_file();
    run_disk();
    assert_mark(install_reset, 1);
}

static void responses_that_were_not_requested_are_ignored(void **state)
{
    (void)state;
    follow(0);
    respond(3, RECORDS_FOLLOW, 1);
    send_chunk(0, 1);
    send_offer();
    forget_output();
    respond_with(3, 3, RECORDS_GONE, 0, leader_record(0));
    WITH(offer.offer.stream, 6, respond(3, RECORDS_GONE, 0));
    respond(2, RECORDS_GONE, 0);
    respond(3, RECORDS_FOLLOW, 0);
    send_chunk(0, 1);
    assert_int_equal(m.job_count, 0);
    assert_sent(FETCH, "");
    respond(3, RECORDS_GONE, 0);
    respond(3, RECORDS_GONE, 0);
    run_disk();
    send_chunk(0, 10);
    send_chunk(0, 10);
    run_disk();
    assert_sent(PULL, "to 2: 5 0; to 2: 5 10");
    deliver(3, CHUNK, .chunk = {5, 10, STR("x")});
    WITH(offer.offer.stream, 6, send_chunk(10, 1));
    send_chunk(0, 10);
    send_chunk(10, 0);
    send_chunk(10, offer.offer.size - 9);
    assert_int_equal(m.job_count, 0);
    send_chunk(10, offer.offer.size - 10);
    run_disk();
    assert_called("restore 80");
}

static void a_chunk_has_a_size_limit(void **state)
{
    (void)state;
    mem_auto char *bytes = mem_zalloc(CHUNK_BYTES + 1);
    follow(0);
    offer.offer.size = 2 * CHUNK_BYTES;
    skip_history();
    for (size_t n = CHUNK_BYTES + 1; n >= CHUNK_BYTES; n--) {
        deliver(2, CHUNK, .chunk = {5, 0, {bytes, n}});
        assert_int_equal(m.job_count, n == CHUNK_BYTES);
    }
}

static void unacceptable_offers_and_records_are_refused(void **state)
{
    (void)state;
    follow(0);
    struct wire wrong[] = {offer, offer, offer, offer};
    wrong[0].term = wrong[0].offer.index_term = 2;
    wrong[1].offer.members.n--;
    wrong[2].term = 4;
    wrong[2].stamp.horizon = 9;
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        if (i == 3) wrong[i].offer.conf = configuration_of(2);
        deliver_wire(2, &wrong[i]);
        assert_mark(install_refused, i + 1);
        assert_null(q->target);
    }
    offer.offer.conf = configuration_of(3);
    send_offer();
    respond(3, RECORDS_FOLLOW, 6);
    assert_null(q->target);
    send_offer();
    respond_with(2, 3, RECORDS_FOLLOW, 1, (struct record){.term = 4, .type = RAFT_BARRIER});
    assert_null(q->target);
    send_offer();
    respond_with(2, 3, RECORDS_FOLLOW, 1,
                 (struct record){.term = 3, .type = RAFT_CHANGE, .payload = configuration_of(2)});
    assert_mark(install_refused, 7);
    assert_int_equal(m.job_count, 0);
}

static void a_file_other_than_the_offered_one_is_not_installed(void **state)
{
    (void)state;
    uint64_t *const fields[] = {&offer.offer.revision, &offer.offer.index, &offer.offer.index_term};
    follow(0);
    for (size_t i = 0; i < COUNT_OF(fields); i++) {
        WITH(*fields[i], *fields[i] - 1, skip_history(); send_file());
        assert_logged("not the one that was offered", i + 1);
    }
    file[100] ^= 1;
    skip_history();
    send_file();
    assert_logged("not the one that was offered", 3);
    assert_mark(install_refused, 4);
    assert_null(q->target);
    assert_called("");
}

static void only_the_same_offer_resumes_a_transfer(void **state)
{
    (void)state;
    follow(0);
    send_offer();
    skip_history();
    assert_sent(FETCH, "to 2: 5 3 8 1048576 *; to 2: 5 3 8 1048576 *");
    send_chunk(0, 10);
    forget_output();
    send_offer();
    assert_sent(PULL, "");
    run_disk();
    offer.term = 4;
    offer.offer.stream = 6;
    send_offer();
    assert_sent(PULL, "to 2: 5 10; to 2: 6 10");
    assert_int_equal(q->target->term, 4);
    send_chunk(10, 10);
    offer.offer.size++;
    send_offer();
    offer.offer.revision++;
    send_offer();
    offer.offer.index++;
    send_offer();
    deliver_wire(3, &offer);
    run_disk();
    assert_mark(install_resumed, 3);
    assert_mark(backfill_begun, 5);
    assert_sent(PULL, "");
}

static void requests_are_repeated_until_the_leader_is_silent_for_ten_timeouts(void **state)
{
    (void)state;
    follow(0);
    send_offer();
    forget_output();
    tick_after(499);
    assert_sent(FETCH, "");
    tick_after(1);
    assert_sent(FETCH, "to 2: 5 3 8 1048576 *");
    run_disk();
    respond(3, RECORDS_GONE, 0);
    tick_target_after(20000);
    assert_int_equal(last_sent(WIRE_PULL).chunk.offset, offer.offer.size);
    run_disk();
    tick_target_after(10000);
    send_chunk(1, 1);
    tick_target_after(10000);
    respond(1, RECORDS_GONE, 0);
    tick_target_after(10000);
    send_offer();
    tick_target_after(10000);
    assert_mark(install_stalled, 0);
    tick_target_after(1);
    assert_mark(install_stalled, 1);
    assert_null(q->target);
}

static void records_are_not_requested_while_the_log_or_the_term_may_change(void **state)
{
    (void)state;
    follow(0);
    send_offer();
    forget_output();
    struct keyframe_target *t = q->target;
    unsigned *const jobs[] = {&q->writes, &q->cuts, &q->storing};
    for (size_t i = 0; i < COUNT_OF(jobs); i++)
        WITH(*jobs[i], 1, install_target_send_request(q, t));
    WITH(q->installing, true, install_target_send_request(q, t));
    WITH(t->backfill.last_term, 4, install_target_send_request(q, t));
    assert_sent(FETCH, "");
    assert_int_equal(last_sent(WIRE_PULL).chunk.offset, offer.offer.size);
    WITH(t->backfill.after, 5, assert_false(backfill_send_request(q, &t->backfill, t->from, 5)));
    lead();
    assert_false(backfill_send_request(q, &t->backfill, t->from, 5));
}

static void a_binary_search_finds_the_last_shared_entry(void **state)
{
    (void)state;
    follow(7);
    send_offer();
    assert_sent(FETCH, "to 2: 5 8 8 1048576 *");
    respond(8, RECORDS_DIFFER, 0);
    assert_sent(FETCH, "to 2: 5 5 8 0 *");
    respond(5, RECORDS_DIFFER, 0);
    assert_sent(FETCH, "to 2: 5 3 8 0 *");
    respond(3, RECORDS_FOLLOW, 0);
    assert_sent(FETCH, "to 2: 5 4 8 0 *");
    respond(4, RECORDS_DIFFER, 0);
    assert_sent(FETCH, "to 2: 5 3 8 1048576 *");
    assert_mark(backfill_searched, 4);
    assert_ok(store_backfill_begin(m.store, 10, &err));
    respond(3, RECORDS_FOLLOW, 2);
    run_disk();
    assert_int_equal(store_bounds(m.store).last_index, 5);
    assert_int_equal(stored_backfill(), 3);
    respond(5, RECORDS_DIFFER, 0);
    assert_logged("differ at index 5, which is committed", 1);
    assert_null(q->target);
}

static void entries_are_cut_only_after_a_conflict_or_if_they_were_fetched(void **state)
{
    (void)state;
    follow(7);
    send_offer();
    respond(8, RECORDS_FOLLOW, 0);
    assert_mark(install_refused, 1);
    assert_ok(store_backfill_begin(m.store, 8, &err));
    send_offer();
    WITH_FAILING("open */backfill", respond(8, RECORDS_FOLLOW, 0));
    assert_mark(install_refused, 2);
    send_offer();
    q->target->backfill.low = 9;
    respond(8, RECORDS_FOLLOW, 0);
    assert_mark(install_refused, 3);
    store_committed_set(m.store, 8);
    send_offer();
    assert_int_equal(q->target->backfill.low, 8);
    respond(8, RECORDS_FOLLOW, 0);
    run_disk();
    assert_int_equal(store_bounds(m.store).last_index, 8);
}

static void only_a_master_that_starts_empty_replaces_its_first_entry(void **state)
{
    (void)state;
    follow(0);
    start_over();
    start();
    append(.term = 3);
    send_offer();
    respond(1, RECORDS_DIFFER, 0);
    assert_mark(install_refused, 1);
    q->floor = (struct log_position){2, 5};
    send_offer();
    forget_output();
    respond(1, RECORDS_DIFFER, 0);
    assert_sent(FETCH, "to 2: 5 0 8 1048576 *");
    respond(0, RECORDS_FOLLOW, 2);
    run_disk();
    assert_int_equal(store_bounds(m.store).last_index, 2);
    assert_int_equal(stored_backfill(), 1);
}

static void a_write_by_raft_discards_fetched_records_and_restarts_the_backfill(void **state)
{
    (void)state;
    for (uint64_t after = 2; after <= 3; after++) {
        start_over();
        follow(0);
        send_offer();
        respond(3, RECORDS_FOLLOW, 5);
        if (after == 2) {
            run_disk();
            respond(8, RECORDS_FOLLOW, 0);
            run_disk();
        }
        append_stored(.term = 3, .after = after, .count = 1);
        assert_mark(backfill_dropped, 1);
        assert_int_equal(store_bounds(m.store).last_index, after + 1);
        assert_int_equal(stored_backfill(), 0);
        assert_false(q->target->log_done);
        tick_target_after(500);
        assert_int_equal(last_sent(WIRE_FETCH).log.after, after + 1);
        append_stored(.term = 3, .count = 1);
        respond(after + 1, RECORDS_GONE, 0);
        assert_mark(backfill_without, 0);
        assert_mark(backfill_dropped, 1);
    }
}

static void a_keyframe_waits_for_the_other_writes(void **state)
{
    (void)state;
    m.options.keyframe_entries = 3;
    follow(0);
    skip_history();
    append(.term = 3, .commit = 3);
    send_file();
    assert_mark(install_delivered, 0);
    finish_keyframe(0, 0);
    assert_called("apply 3; keyframe 3; restore 80");
    start_over();
    follow(0);
    append(.term = 3, .count = 5);
    send_offer();
    append(.term = 3, .count = 1);
    run_job();
    assert_mark(install_delivered, 0);
    WITH(q->writes, 0, q->cuts++; install_try_deliver(q); q->cuts--; q->in_raft++;
         install_try_deliver(q); q->in_raft--);
    assert_mark(install_delivered, 0);
    run_job();
    assert_mark(install_delivered, 1);
    assert_sent(FETCH, "");
    assert_int_equal(last_index(), 9);
    offer.term = 4;
    send_offer();
    assert_true(q->accepted.term == 4 && q->accepted.match == 8);
    assert_int_equal(q->seen_term, 4);
}

static void a_master_that_has_become_the_leader_discards_the_keyframe(void **state)
{
    (void)state;
    follow(0);
    skip_history();
    lead();
    send_file();
    assert_mark(install_refused, 1);
    assert_mark(install_delivered, 0);
    assert_null(q->target);
}

static void a_failure_that_leaves_the_log_uncertain_terminates_the_process(void **state)
{
    (void)state;
    follow(0);
    send_offer();
    respond(3, RECORDS_FOLLOW, 1);
    assert_fatal("cannot copy older log entries", end_job(E_IO));
    end_job(E_FULL);
    assert_mark(install_refused, 1);
    backfill_end(q);
    assert_fatal("cannot mark the log as complete", end_job(E_IO));
    run_disk();
    skip_history();
    send_chunk(0, 1);
    end_job(E_IO);
    assert_mark(install_refused, 2);
    skip_history();
    send_file();
    assert_fatal("cannot be replaced", end_job(E_IO));
    run_job();
    assert_fatal("cannot mark the log as complete", end_job(E_IO));
    m.restore_status = E_CORRUPT;
    assert_fatal("cannot be restored", end_job(0));
    quorum_close(q, script_closed, &m);
    end_job(E_IO);
    assert_called("");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(the_log_is_completed_before_the_keyframe_is_installed),
        scripted_test(without_history_the_keyframe_replaces_the_log),
        scripted_test(a_conflicting_log_of_the_same_length_is_replaced_too),
        scripted_test(responses_that_were_not_requested_are_ignored),
        scripted_test(a_chunk_has_a_size_limit),
        scripted_test(unacceptable_offers_and_records_are_refused),
        scripted_test(a_file_other_than_the_offered_one_is_not_installed),
        scripted_test(only_the_same_offer_resumes_a_transfer),
        scripted_test(requests_are_repeated_until_the_leader_is_silent_for_ten_timeouts),
        scripted_test(records_are_not_requested_while_the_log_or_the_term_may_change),
        scripted_test(a_binary_search_finds_the_last_shared_entry),
        scripted_test(entries_are_cut_only_after_a_conflict_or_if_they_were_fetched),
        scripted_test(only_a_master_that_starts_empty_replaces_its_first_entry),
        scripted_test(a_write_by_raft_discards_fetched_records_and_restarts_the_backfill),
        scripted_test(a_keyframe_waits_for_the_other_writes),
        scripted_test(a_master_that_has_become_the_leader_discards_the_keyframe),
        scripted_test(a_failure_that_leaves_the_log_uncertain_terminates_the_process),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
