/* Every change of the log reports a failed call to the disk, loses nothing, and syncs in the right order. */
#include "store/sweep.h"

static void restart(struct scratch *t)
{
    assert_false(strstr(listing(t, "log"), ".tmp"));
    small_reopen(t);
}

/* Most failures leave the directory as it was, which saves building it again. */
static bool is_reusable(struct scratch *t, const char *files, uint64_t last)
{
    return t->store && !strcmp(listing(t, "log"), files) &&
           store_bounds(t->store).last_index == last;
}

static void three_segments(struct scratch *t)
{
    if (!is_reusable(t, "1.mdb 11.mdb 21.mdb", 30)) small_log(t);
    expect_log(t, 1, 30);
}

static void full_segment(struct scratch *t)
{
    if (!is_reusable(t, "1.mdb", 10)) {
        empty_log(t);
        scratch_append(t, 1, 10, 1, 5);
    }
    t->store->segment_bytes = 1;
}

static int append(struct scratch *t)
{
    return store_append(t->store, &link_of(11)->record, 1, &t->err);
}

static void check_append(struct scratch *t, bool has_succeeded)
{
    assert_int_equal(store_bounds(t->store).last_index, 10 + has_succeeded);
    restart(t);
    expect_log(t, 1, 10 + has_succeeded);
}

static void an_append_that_starts_a_segment_is_complete_or_absent(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = full_segment, .run = append, .check = check_append,
          .optional = "*/committed|@(ftruncate|fstat|pread) *01.mdb");
    assert_calls_in_order("mdb_txn_commit */segment.tmp", "rename *11.mdb", "fsync */log",
                          "pwrite */committed", "fdatasync */committed", "ftruncate *01.mdb",
                          "fallocate *11.mdb-lock", "fallocate *11.mdb", "pwrite *11.mdb",
                          "mdb_txn_commit *11.mdb");
}

static void only_a_full_disk_allows_further_writes(void **state)
{
    struct scratch *t = *state;
    const char *const calls[] = {"mdb_txn_begin *", "mdb_put *", "mdb_txn_commit *"};
    const struct record *next = &link_of(31)->record;
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        small_log(t);
        fail_once(calls[i], EDQUOT);
        assert_marks(
            append_full, 1,
            assert_fails(t, store_append(t->store, next, 1, &t->err), E_FULL, "No space left"));
        assert_ok(t, store_append(t->store, next, 1, &t->err));
        fail_once(calls[i], EACCES);
        assert_marks(write_failed, 1,
                     assert_fails(t, store_append(t->store, &link_of(32)->record, 1, &t->err), E_IO,
                                  "Permission denied"));
        assert_fails(t, store_append(t->store, &link_of(32)->record, 1, &t->err), E_IO,
                     "an earlier write failed");
        assert_fails(t, store_roll(t->store, &t->err), E_IO, "an earlier write failed");
        assert_fails(t, store_truncate(t->store, 30, &t->err), E_IO, "an earlier write failed");
        assert_fails(t, store_reset(t->store, 40, 1, &link_of(40)->chain, &t->err), E_IO,
                     "an earlier write failed");
        expect_log(t, 1, 31);
    }
}

/* After a restart, the empty segment would hide everything that was appended to its predecessor. */
static void nothing_is_appended_while_an_abandoned_segment_may_exist(void **state)
{
    struct scratch *t = *state;
    const char *const calls[] = {"@(fsync */log|unlink *31.mdb)", "fsync */log"};
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        small_log(t);
        t->store->no_sync = false;
        fail_always(calls[i], EIO);
        assert_fails(t, store_roll(t->store, &t->err), E_IO, "cannot sync");
        failing_calls_end();
        assert_fails(t, store_append(t->store, &link_of(31)->record, 1, &t->err), E_IO,
                     "an earlier write failed");
        restart(t);
        expect_log(t, 1, 30);
    }
}

static int cut(struct scratch *t)
{
    return store_truncate(t->store, 8, &t->err);
}

static void check_cut(struct scratch *t, bool has_succeeded)
{
    restart(t);
    assert_false(store_end_is_damaged(t->store, NULL));
    expect_log(t, 1, has_succeeded ? 7 : store_bounds(t->store).last_index);
    assert_true(store_bounds(t->store).last_index >= 7);
}

static void a_truncation_leaves_a_prefix(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = small_log, .run = cut, .check = check_cut, .optional = "unlink *-lock");
    assert_calls_in_order("unlink *21.mdb", "unlink *21.mdb-lock", "fsync */log", "unlink *11.mdb",
                          "fsync */log", "pread *01.mdb", "fallocate *01.mdb",
                          "mdb_txn_commit *01.mdb");
}

static void a_segment_is_deleted_only_after_it_is_no_longer_noted_as_the_newest(void **state)
{
    struct scratch *t = *state;
    const char *const calls[] = {"pwrite */committed", "fdatasync */committed"};
    small_log(t);
    t->store->no_sync = false;
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        fail_always(calls[i], ENOSPC);
        assert_fails(t, cut(t), E_FULL, "committed");
        assert_fails(t, store_reset(t->store, 40, 1, &link_of(40)->chain, &t->err), E_FULL,
                     "committed");
        assert_string_equal(listing(t, "log"), "1.mdb 11.mdb 21.mdb");
    }
    failing_calls_end();
    t->options.repairs = false;
    small_reopen(t);
    assert_marks(segment_cut, 2, assert_ok(t, cut(t)));
    assert_int_equal(store_generation(t->store), 1);
    t->options.repairs = true;
    check_cut(t, true);
}

static int reset(struct scratch *t)
{
    return store_reset(t->store, 35, 1, &link_of(35)->chain, &t->err);
}

static void check_reset(struct scratch *t, bool has_succeeded)
{
    if (has_succeeded) assert_string_equal(listing(t, "log"), "36.mdb");
    if (has_succeeded) assert_int_equal(store_generation(t->store), 1);
    restart(t);
    if (has_succeeded || store_bounds(t->store).first_index > 1)
        expect_log(t, 36, 35);
    else
        expect_log(t, 1, 30);
}

static void a_reset_leaves_the_old_log_or_the_new_one(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = three_segments, .run = reset, .check = check_reset,
          .optional = "pwrite */committed");
    assert_calls_in_order("rename *36.reset", "fsync */log", "unlink *01.mdb", "rename *36.mdb",
                          "fsync */log", "pwrite */committed");
}

static int drop(struct scratch *t)
{
    return store_drop_before(t->store, 5, &t->err);
}

static void check_drop(struct scratch *t, bool has_succeeded)
{
    if (has_succeeded) assert_string_equal(listing(t, "log"), "5.mdb 11.mdb 21.mdb");
    if (has_succeeded) assert_int_equal(store_generation(t->store), 1);
    restart(t);
    uint64_t first = store_bounds(t->store).first_index;
    assert_true(first == 1 || first == 5);
    assert_false(strstr(listing(t, "log"), ".first"));
    expect_log(t, first, 30);
}

static void a_drop_keeps_the_remaining_entries(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = three_segments, .run = drop, .check = check_drop,
          .optional = "fstat *.first.tmp");
    assert_calls_in_order("mdb_env_sync */rest.tmp", "fsync *05.first.tmp", "rename *05.first",
                          "rename *05.mdb", "fsync */log", "unlink *01.mdb", "fsync */log",
                          "unlink *05.first");
}

static void a_repeated_drop_deletes_what_the_first_one_left(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    fail_once("unlink *01.mdb", EIO);
    assert_marks(beginning_dropped, 1,
                 assert_fails(t, store_drop_before(t->store, 15, &t->err), E_IO, "cannot remove"));
    assert_ok(t, store_drop_before(t->store, 11, &t->err));
    assert_string_equal(listing(t, "log"), "11.mdb 21.mdb");
    assert_fails(t, store_drop_before(t->store, 25, &t->err), E_BUSY, "still being written");
    expect_log(t, 21, 30);
}

static void sealed_segment(struct scratch *t)
{
    if (!is_reusable(t, "1.mdb 11.mdb", 10) || is_compressed(segment_file(t, 1))) full_segment(t);
    assert_ok(t, store_roll(t->store, &t->err));
    assert_ok(t, read_entry(t, 1));
}

static void check_unchanged(struct scratch *t, bool has_succeeded)
{
    assert_string_equal(listing(t, "log"), "1.mdb 11.mdb");
    if (has_succeeded) restart(t);
    expect_log(t, 1, 10);
}

static int rewrite(struct scratch *t)
{
    return store_rewrite(t->store, 1, keep_payloads, NULL, &t->err);
}

static void a_rewrite_is_verified_and_synced_before_the_old_file_is_overwritten(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = sealed_segment, .run = rewrite, .check = check_unchanged);
    assert_calls_in_order("unlink */rewrite.tmp", "mdb_env_sync */rewrite.tmp",
                          "pread */rewrite.tmp", "unlink *01.mdb-lock", "rename *01.mdb",
                          "fsync */log", "pwrite *deleted?", "fdatasync *deleted?");
    assert_false(is_compressed(segment_file(t, 1)));
}

static int compress(struct scratch *t)
{
    return segment_compress(t->store, 1, 10, &t->err);
}

static void so_is_a_compression(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = sealed_segment, .run = compress, .check = check_unchanged);
    assert_calls_in_order("unlink */compress.tmp", "fsync */compress.tmp", "pread */compress.tmp",
                          "rename *01.mdb", "fsync */log", "pwrite *deleted?");
    assert_true(is_compressed(segment_file(t, 1)));
}

static int patch(struct scratch *t)
{
    const struct log_patch p = {.scope = {1, 10},
                                .links = link_of(1),
                                .count = 10,
                                .generation = store_generation(t->store)};
    return store_patch(t->store, &p, &t->err);
}

static void salvaged_segment(struct scratch *t)
{
    sealed_segment(t);
    segment_note_damage(t->store, t->store->segments[0], E_CORRUPT, NULL);
    assert_ok(t, read_entry(t, 1));
}

static void so_is_a_patch(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = salvaged_segment, .run = patch, .check = check_unchanged,
          .optional = "open *01.mdb");
    assert_calls_in_order("mdb_env_sync */patch.tmp", "unlink *01.mdb-lock", "rename *01.mdb",
                          "fsync */log", "pwrite *deleted?");
}

static void dropped_segment(struct scratch *t)
{
    if (!is_reusable(t, "11.mdb", 10)) sealed_segment(t);
    assert_ok(t, store_drop_before(t->store, 11, &t->err));
}

static void check_added(struct scratch *t, bool has_succeeded)
{
    if (has_succeeded) assert_int_equal(store_bounds(t->store).first_index, 1);
    restart(t);
    expect_log(t, has_succeeded ? 1 : store_bounds(t->store).first_index, 10);
}

static void a_patch_before_the_first_segment_is_complete_or_absent(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = dropped_segment, .run = patch, .check = check_added);
    assert_calls_in_order("mdb_env_sync */patch.tmp", "rename *01.mdb", "fsync */log");
}

static void with_keyframes(struct scratch *t)
{
    full_segment(t);
    store_committed_set(t->store, 10);
    assert_ok(t, write_keyframe(t, 7));
    assert_ok(t, write_keyframe(t, 8));
    file_put(keyframe_file(t, 20), "damaged", 7);
    assert_ok(t, store_backfill_begin(t->store, 9, &t->err));
}

static int rewind_log(struct scratch *t)
{
    return store_rewind(t->store, 7, &t->err);
}

static void check_rewind(struct scratch *t, bool has_succeeded)
{
    if (!has_succeeded) {
        restart(t);
        assert_ok(t, rewind_log(t));
    }
    expect_log(t, 1, 7);
    assert_int_equal(store_committed_get(t->store), 7);
    assert_string_equal(listing(t, "keyframes"), "70.mdb");
    assert_false(files_exists(path_of(t, "backfill")));
    restart(t);
}

static void an_interrupted_rewind_can_be_repeated(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = with_keyframes, .run = rewind_log, .check = check_rewind);
    assert_calls_in_order("pwrite */committed", "fdatasync */committed", "unlink *80.mdb",
                          "fsync */keyframes", "mdb_txn_commit *01.mdb", "unlink */backfill",
                          "fsync *");
    assert_ok(t, store_rewind(t->store, 9, &t->err));
    assert_int_equal(store_committed_get(t->store), 7);
    assert_ok(t, reset(t));
    assert_ok(t, store_rewind(t->store, 0, &t->err));
    expect_log(t, 1, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        repair_story(an_append_that_starts_a_segment_is_complete_or_absent),
        small_story(only_a_full_disk_allows_further_writes),
        small_story(nothing_is_appended_while_an_abandoned_segment_may_exist),
        small_story(a_truncation_leaves_a_prefix),
        repair_story(a_segment_is_deleted_only_after_it_is_no_longer_noted_as_the_newest),
        small_story(a_reset_leaves_the_old_log_or_the_new_one),
        small_story(a_drop_keeps_the_remaining_entries),
        small_story(a_repeated_drop_deletes_what_the_first_one_left),
        small_story(a_rewrite_is_verified_and_synced_before_the_old_file_is_overwritten),
        small_story(so_is_a_compression),
        repair_story(so_is_a_patch),
        repair_story(a_patch_before_the_first_segment_is_complete_or_absent),
        small_story(an_interrupted_rewind_can_be_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
