/* The disk job of a backfill, and the rules for the entries that it may replace. */
#include "raft/script_steps.h"

#include "raft/snapshot/backfill.h"
#include "store/store_internal.h"

static struct record fetched = {.index = 4, .term = 2, .type = RAFT_BARRIER};

static struct backfill one_record_after_3(void)
{
    start();
    append_stored(.count = 4, .commit = 2);
    return (struct backfill){.after = 3, .raft_last = 3, .records = &fetched, .count = 1};
}

static void no_record_is_stored_before_the_end_of_the_known_log_is(void **state)
{
    (void)state;
    struct backfill b = one_record_after_3();
    WITH_FAILING("open */backfill", assert_int_equal(backfill_store(&b, m.store, &err), E_IO));
    assert_int_equal(store_bounds(m.store).last_index, 5);
    WITH_FAILING("rename */backfill", assert_int_equal(backfill_store(&b, m.store, &err), E_IO));
    assert_int_equal(store_bounds(m.store).last_index, 3);
    assert_ok(backfill_store(&b, m.store, &err));
    assert_int_equal(store_bounds(m.store).last_index, 4);
    assert_int_equal(stored_backfill(), 3);
    failing_calls_begin((struct failing_calls){.pattern = "rename */backfill", .error = EIO});
    assert_ok(backfill_store(&b, m.store, &err));
    assert_null(failing_calls_end());
    WITH_FAILING("unlink */backfill", assert_int_equal(backfill_run_end(NULL, m.store), E_IO));
    assert_logged("ERROR quorum", 1);
}

static void filled_segments_are_compressed_only_on_request(void **state)
{
    (void)state;
    struct backfill b = one_record_after_3();
    assert_ok(store_truncate(m.store, 4, &err));
    assert_ok(store_roll(m.store, &err));
    assert_ok(backfill_store(&b, m.store, &err));
    assert_int_equal(m.store->filled_first, 1);
    b = (struct backfill){.after = 4, .raft_last = 3, .compresses = true};
    assert_ok(backfill_store(&b, m.store, &err));
    assert_int_equal(m.store->filled_first, 0);
}

static enum backfill_next respond(struct backfill *b, enum wire_verdict verdict)
{
    const struct wire w = {
        .log = {.after = b->after, .verdict = verdict, .records = mp_read("\x90", 1)}};
    return backfill_handle_response(q, b, &w);
}

static void even_a_conflict_does_not_cut_committed_entries(void **state)
{
    (void)state;
    one_record_after_3();
    struct backfill b = {.after = 3, .last = 3, .low = 4, .conflict = true, .asked = true};
    assert_int_equal(respond(&b, RECORDS_FOLLOW), BACKFILL_REFUSED);
    b.low = 3;
    b.asked = true;
    WITH_FAILING("open */backfill",
                 assert_int_equal(respond(&b, RECORDS_FOLLOW), BACKFILL_REFUSED));
    b.asked = true;
    assert_int_equal(respond(&b, RECORDS_FOLLOW), BACKFILL_STORE);
    assert_int_equal(respond(&b, RECORDS_FOLLOW), BACKFILL_WAIT);
    backfill_free(&b);
}

static void each_request_of_a_search_takes_one_response(void **state)
{
    (void)state;
    start();
    q->floor.term = 2;
    for (uint64_t after = 1; after < 10; after += 8) {
        struct backfill b = {.after = after, .last = 9, .low = 1, .asked = true, .placed = true};
        assert_int_equal(respond(&b, RECORDS_DIFFER), BACKFILL_ASK);
        assert_int_equal(respond(&b, RECORDS_DIFFER), BACKFILL_WAIT);
        backfill_restart(&b);
        assert_false(b.placed || b.high);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        scripted_test(no_record_is_stored_before_the_end_of_the_known_log_is),
        scripted_test(filled_segments_are_compressed_only_on_request),
        scripted_test(even_a_conflict_does_not_cut_committed_entries),
        scripted_test(each_request_of_a_search_takes_one_response),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
