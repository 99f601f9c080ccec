/* Failures of the disk that are easily mistaken for a missing file, for the end of the data or for success. */
#include "store/small_log.h"

#include "store/state/horizon.h"

static void a_log_directory_that_cannot_be_examined_is_not_started_again(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    small_close(t);
    fail_once("stat */log", EIO);
    scratch_open(t);
    assert_true(failing_calls_end());
    expect_log(t, 1, 30);
}

static void entries_that_follow_a_failed_roll_survive_a_restart(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    t->store->no_sync = false;
    fail_once("fsync */log", ENOSPC);
    assert_fails(t, store_roll(t->store, &t->err), E_FULL, "cannot sync");
    scratch_append(t, 31, 32, 1, 2);
    small_reopen(t);
    expect_log(t, 1, 32);
}

static void a_file_that_cannot_be_examined_is_not_taken_for_missing(void **state)
{
    struct scratch *t = *state;
    buf_auto struct buf text = BUF_INIT;
    empty_log(t);
    assert_ok(t, store_backfill_begin(t->store, 1, &t->err));
    assert_ok(t, store_text_set(t->store, "text", STR("words"), &t->err));
    fail_always("@(stat|open|unlink) *", EACCES);
    assert_fails(t, store_backfill_end(t->store, &t->err), E_DENIED, "backfill");
    assert_fails(t, store_text_get(t->store, "text", &text, &t->err), E_DENIED, "text");
    assert_fails(t, store_text_set(t->store, "text", STR(""), &t->err), E_DENIED, "text");
    assert_fails(t, store_horizon_get(t->store, &(struct store_horizon){0}, &t->err), E_DENIED,
                 "horizon");
}

static int find_nothing(void *ctx, struct str record, struct keyframe_writer *w, struct error *err)
{
    (void)ctx, (void)record, (void)w;
    return error_set(err, E_NOTFOUND, "no such object");
}

static void only_the_last_record_completes_the_rewrite_of_a_keyframe(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    assert_ok(t, write_keyframe(t, 5));
    assert_fails(t, keyframe_rewrite(t->store, 50, find_nothing, NULL, &t->err), E_NOTFOUND,
                 "no such object");
    failing_calls_begin(
        (struct failing_calls){.pattern = "open *50.mdb", .after = 1, .error = ENOENT});
    assert_fails(t, keyframe_rewrite(t->store, 50, keep_records, NULL, &t->err), E_NOTFOUND,
                 "cannot open");
    assert_ok(t, read_keyframe(t, 5));
}

static void a_rewind_stops_if_it_cannot_lower_the_committed_index(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    fail_always("pwrite */committed", EIO);
    assert_fails(t, store_rewind(t->store, 3, &t->err), E_IO, "committed");
    failing_calls_end();
    assert_ok(t, store_rewind(t->store, 3, &t->err));
    small_reopen(t);
    expect_log(t, 1, 3);
}

static void a_search_by_time_names_the_file_that_it_cannot_read(void **state)
{
    struct scratch *t = *state;
    uint64_t index;
    small_log(t);
    fail_always("open */clock-steps", EIO);
    assert_fails(t, store_find_time(t->store, 1, &index, &t->err), E_IO, "clock-steps");
    assert_fails(t, store_find_older(t->store, 1, &index, &t->err), E_IO, "clock-steps");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        repair_story(a_log_directory_that_cannot_be_examined_is_not_started_again),
        small_story(entries_that_follow_a_failed_roll_survive_a_restart),
        small_story(a_file_that_cannot_be_examined_is_not_taken_for_missing),
        small_story(only_the_last_record_completes_the_rewrite_of_a_keyframe),
        small_story(a_rewind_stops_if_it_cannot_lower_the_committed_index),
        small_story(a_search_by_time_names_the_file_that_it_cannot_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
