/* store_close leaves the write-ahead log as a crash does, so reopening a store tests the recovery. */
#include "store/small_log.h"
#include "store/sweep.h"

#include "store/log/wal.h"

/* Writes the entries 1 to 10 into the segment, and 11 to 14 into four blocks of the write-ahead log. */
static void log_with_wal(struct scratch *t)
{
    t->options.read_only = t->options.check_only = false;
    t->uses_wal = false;
    empty_log(t);
    scratch_append(t, 1, 10, 1, 10);
    t->store->wal.is_wanted = t->uses_wal = true;
    scratch_append(t, 11, 14, 1, 1);
    assert_int_equal(t->store->segment_end.index, 10);
}

static bool wal_holds(struct scratch *t, uint64_t index)
{
    buf_auto struct buf file = file_bytes(path_of(t, "wal"));
    return memmem(file.data, file.len, link_of(index)->record.payload.p, 16);
}

static void zero_block(struct scratch *t, size_t block)
{
    buf_auto struct buf file = file_bytes(path_of(t, "wal"));
    memset(file.data + block * WAL_BLOCK, 0, WAL_BLOCK);
    file_put(path_of(t, "wal"), file.data, file.len);
}

static void damage_wal_entry(struct scratch *t, uint64_t index)
{
    scratch_flip(path_of(t, "wal"), (index - 11) * WAL_BLOCK + 120, 1);
}

static void collect_line(void *lines, bool damage, const char *line)
{
    buf_printf(lines, "%s%s\n", damage ? "damage: " : "", line);
}

/* Closes the store, and expects a line from `logship verify`. */
static void expect_verify(struct scratch *t, int code, const char *line)
{
    buf_auto struct buf lines = BUF_INIT;
    struct store *s;
    small_close(t);
    assert_ok(t,
              store_open(&s, &(struct store_options){.dir = t->dir, .check_only = true}, &t->err));
    assert_int_equal(store_verify(s, collect_line, &lines, &t->err), code);
    store_close(s);
    if (!strstr(lines.data, line)) fail_msg("\"%s\" lacks \"%s\"", lines.data, line);
}

static void expect_floor(struct scratch *t, uint64_t index)
{
    struct log_position floor;
    assert_ok(t, store_floor_get(t->store, &floor, &t->err));
    assert_int_equal(floor.index, index);
    assert_int_equal(store_end_is_damaged(t->store, NULL), index != 0);
}

static void a_commit_is_one_write_and_one_sync(void **state)
{
    struct scratch *t = *state;
    t->options.no_sync = false;
    log_with_wal(t);
    record_calls("!(fstat *)");
    scratch_append(t, 15, 17, 1, 3);
    assert_int_equal(recorded_calls(), 2);
    assert_calls_in_order("pwrite */wal", "fdatasync */wal");
}

static void a_full_file_is_moved_into_the_segment(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    const uint64_t bytes = store_log_bytes(t->store);
    scratch_append(t, 15, 18, 1, 1);
    assert_true(store_log_bytes(t->store) > bytes); /* Retention by size counts the file. */
    assert_int_equal(t->store->segment_end.index, 10);
    scratch_append(t, 19, 21, 1, 1);
    assert_int_equal(t->store->segment_end.index, 19);
    scratch_append(t, 22, 60, 1, 39); /* This commit is too large for the file. */
    assert_int_equal(t->store->segment_end.index, 60);
    scratch_append(t, 61, 61, 1, 1);
    expect_log(t, 1, 61);
    small_reopen(t);
    expect_log(t, 1, 61);
}

static void every_reader_sees_the_entries_after_a_crash(void **state)
{
    struct scratch *t = *state;
    uint64_t index = 0;
    log_with_wal(t);
    expect_verify(t, 0, "wal: 4 entries, up to 14");
    const struct store_options readers[] = {
        {.read_only = true}, {.log_only = true}, {.log_only = true, .repairs = true}, {0}};
    for (size_t i = 0; i < COUNT_OF(readers); i++) {
        t->options = readers[i];
        t->options.dir = t->dir;
        small_reopen(t);
        expect_log(t, 1, 14);
        assert_ok(t, store_find_revision(t->store, 13 * 3, &index, &t->err));
        assert_int_equal(index, 13);
    }
    scratch_append(t, 15, 30, 1, 1);
    small_reopen(t);
    expect_log(t, 1, 30);
}

static bool is_marked(struct scratch *t)
{
    bool has_wal = false;
    assert_ok(t, identity_get_wal(t->store, &has_wal, &t->err));
    return has_wal;
}

static void a_clean_stop_leaves_only_segments(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    assert_true(is_marked(t));
    assert_ok(t, store_remove_wal(t->store, &t->err));
    assert_false(is_marked(t) || files_exists(path_of(t, "wal")));
    small_reopen(t);
    expect_log(t, 1, 14);
}

static void removed_entries_do_not_return(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    assert_ok(t, store_truncate(t->store, 13, &t->err));
    small_reopen(t);
    expect_log(t, 1, 12);
    scratch_append(t, 13, 20, 1, 1);
    assert_ok(t, store_reset(t->store, 15, 1, &link_of(15)->chain, &t->err));
    small_reopen(t);
    assert_int_equal(store_bounds(t->store).last_index, 15);
}

/* An erasure seals the newest segment before it rewrites any. */
static void sealing_a_segment_overwrites_every_generation(void **state)
{
    struct scratch *t = *state;
    for (int crashes = 0; crashes < 2; crashes++) {
        log_with_wal(t);
        assert_ok(t, store_check_newest(t->store, &t->err));
        scratch_append(t, 15, 15, 1, 1);
        if (crashes) small_reopen(t);
        assert_true(wal_holds(t, 14) && wal_holds(t, 15));
        assert_ok(t, store_roll(t->store, &t->err));
        assert_false(wal_holds(t, 14) || wal_holds(t, 15));
        assert_null(t->store->wal.view);
        expect_log(t, 1, 15);
    }
}

static void an_incomplete_frame_is_dropped_without_an_alarm(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    buf_auto struct buf before = file_bytes(path_of(t, "wal"));
    scratch_append(t, 15, 15, 1, 1);
    buf_auto struct buf file = file_bytes(path_of(t, "wal"));
    memcpy(file.data + 4 * WAL_BLOCK + 700, before.data + 4 * WAL_BLOCK + 700, 324);
    file_put(path_of(t, "wal"), file.data, file.len);
    assert_marks(wal_torn, 1, small_reopen(t));
    expect_floor(t, 0);
    expect_log(t, 1, 14);
    scratch_append(t, 15, 17, 2, 1);
    small_reopen(t);
    scratch_expect(t, 15, 17, 2);
}

static void a_damaged_entry_costs_no_other(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    damage_wal_entry(t, 12);
    expect_verify(t, E_CORRUPT, "damage: wal: entry 12: missing or damaged");
    scratch_open(t);
    expect_floor(t, 14);
    assert_ok(t, store_end_at(t->store, 14, &t->err));
    small_reopen(t);
    assert_int_equal(read_entry(t, 12), E_CORRUPT);
    scratch_expect(t, 1, 11, 1);
    scratch_expect(t, 13, 14, 1);
}

static void a_damaged_last_entry_is_not_taken_for_a_torn_one(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    damage_wal_entry(t, 14);
    small_reopen(t);
    expect_floor(t, 14);
    log_with_wal(t);
    zero_block(t, 3);
    expect_verify(t, E_CORRUPT, "damage: wal: the file is damaged where its last entries");
    scratch_open(t);
    expect_floor(t, UINT64_MAX);
    assert_ok(t, store_end_at(t->store, 13, &t->err));
    scratch_append(t, 14, 16, 1, 1);
    expect_verify(t, 0, "up to 16");
}

static void a_deleted_file_is_noticed(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    assert_int_equal(unlink(path_of(t, "wal")), 0);
    expect_verify(t, E_CORRUPT, "damage: wal: the file was deleted");
    scratch_open(t);
    expect_floor(t, UINT64_MAX);
    assert_ok(t, store_end_at(t->store, 10, &t->err));
    scratch_append(t, 11, 12, 1, 1);
    expect_verify(t, 0, "wal: 2 entries, up to 12");
}

static void a_damaged_segment_keeps_the_entries_after_it(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    small_close(t);
    damage_pages(t, 1);
    scratch_open(t);
    expect_floor(t, UINT64_MAX);
    assert_ok(t, store_end_at(t->store, 14, &t->err));
    small_reopen(t);
    expect_log(t, 1, 14);
}

static void the_file_of_another_log_is_damage(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    buf_auto struct buf other = file_bytes(path_of(t, "wal"));
    assert_ok(t, store_truncate(t->store, 10, &t->err));
    scratch_append(t, 10, 10, 2, 1);
    assert_ok(t, store_check_newest(t->store, &t->err));
    file_put(path_of(t, "wal"), other.data, other.len);
    expect_verify(t, E_CORRUPT, "wal: entry 11: does not continue the hash chain");
}

static void a_running_master_survives_the_loss_of_either_file(void **state)
{
    struct scratch *t = *state;
    for (int how = 0; how < 4; how++) {
        log_with_wal(t);
        if (how < 2) assert_int_equal(unlink(path_of(t, "wal")), 0);
        if (how == 2) zero_block(t, 0);
        if (how == 3) damage_pages(t, 1);
        if (how) assert_ok(t, store_check_newest(t->store, &t->err));
        scratch_append(t, 15, 16, 1, 1);
        small_reopen(t);
        expect_floor(t, 0);
        expect_log(t, 1, 16);
        assert_int_equal(t->store->segment_end.index, how ? 14 : 15);
    }
}

static void a_full_disk_refuses_a_commit_only_until_there_is_space(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    fail_once("pwrite */wal", ENOSPC);
    assert_fails(t, store_append(t->store, &link_of(15)->record, 1, &t->err), E_FULL, "wal");
    scratch_append(t, 15, 17, 1, 1);
    small_reopen(t);
    expect_log(t, 1, 17);
}

static void a_frame_whose_sync_has_failed_does_not_contradict_later_entries(void **state)
{
    struct scratch *t = *state;
    t->options.no_sync = false;
    log_with_wal(t);
    const struct record records[] = {link_of(15)->record, link_of(16)->record};
    fail_once("fdatasync */wal", ENOSPC);
    assert_fails(t, store_append(t->store, records, 2, &t->err), E_FULL, "wal");
    scratch_append(t, 15, 15, 2, 1);
    small_reopen(t);
    expect_floor(t, 0);
    assert_int_equal(store_bounds(t->store).last_index, 15);
}

static void an_older_file_does_not_hide_a_deleted_segment(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    assert_ok(t, store_roll(t->store, &t->err));
    scratch_append(t, 15, 16, 1, 1);
    scratch_append(t, 17, 60, 1, 44);
    small_close(t);
    assert_int_equal(unlink(segment_file(t, 15)), 0);
    scratch_open(t);
    expect_floor(t, UINT64_MAX);
}

static void no_append_bypasses_the_replacement_of_an_empty_segment(void **state)
{
    struct scratch *t = *state;
    log_with_wal(t);
    assert_ok(t, store_roll(t->store, &t->err));
    scratch_append(t, 15, 16, 1, 1);
    damage_pages(t, 15);
    fail_once("mdb_txn_commit */patch.tmp", ENOSPC);
    assert_int_equal(store_check_newest(t->store, &t->err), E_FULL);
    scratch_append(t, 17, 18, 1, 1);
    assert_ok(t, store_check_newest(t->store, &t->err));
    expect_log(t, 1, 18);
}

static void the_log_can_be_cut_back_into_a_compressed_segment(void **state)
{
    struct scratch *t = *state;
    for (int is_deleted = 0; is_deleted < 2; is_deleted++) {
        log_with_wal(t);
        assert_ok(t, store_roll(t->store, &t->err));
        compress_segment(t, 1);
        scratch_append(t, 15, 16, 1, 1);
        if (is_deleted) assert_int_equal(unlink(path_of(t, "wal")), 0);
        small_reopen(t);
        assert_ok(t, store_end_at(t->store, 14, &t->err));
        small_reopen(t);
        expect_log(t, 1, 14);
    }
}

/* The file is read one MiB at a time. */
static int open_with_unreadable_half(struct scratch *t)
{
    small_close(t);
    failing_calls_begin((struct failing_calls){"pread */wal", 1, EIO, true});
    int rc = store_open(&t->store, &t->options, &t->err);
    failing_calls_end();
    return rc;
}

static void unreadable_blocks_matter_only_if_they_are_needed(void **state)
{
    struct scratch *t = *state;
    t->options.segment_bytes = 128 << 20;
    log_with_wal(t);
    assert_ok(t, open_with_unreadable_half(t));
    expect_log(t, 1, 14);
    scratch_append(t, 15, 300, 1, 1);
    assert_fails(t, open_with_unreadable_half(t), E_IO, "keep the directory");
    scratch_open(t);
    expect_floor(t, 0);
}

static void without_the_file_commits_go_to_the_segment(void **state)
{
    struct scratch *t = *state;
    t->uses_wal = true;
    empty_log(t);
    fail_once("* */wal.tmp", ENOSPC);
    scratch_append(t, 1, 256, 1, 1);
    assert_int_equal(t->store->segment_end.index, 256);
    scratch_append(t, 257, 258, 1, 1);
    assert_int_equal(t->store->segment_end.index, 256);
}

static int append_twice(struct scratch *t)
{
    int rc = store_append(t->store, &link_of(15)->record, 1, &t->err);
    return rc ? rc : store_append(t->store, &link_of(16)->record, 1, &t->err);
}

static int truncate_last(struct scratch *t)
{
    return store_truncate(t->store, 14, &t->err);
}

static int stop(struct scratch *t)
{
    return store_remove_wal(t->store, &t->err);
}

/* Whatever the store has acknowledged is there after a restart, and nothing looks damaged. */
static void check_restart(struct scratch *t, bool has_succeeded)
{
    const uint64_t acknowledged = store_bounds(t->store).last_index;
    small_reopen(t);
    const uint64_t last = store_bounds(t->store).last_index;
    expect_floor(t, 0);
    assert_true(has_succeeded ? last == acknowledged : last >= (acknowledged > 14 ? 15 : 13));
    scratch_expect(t, 1, last, 1);
}

static void a_failed_call_loses_nothing(void **state)
{
    struct scratch *t = *state;
    /* The store works around a file whose state it cannot read. */
    const char *optional = "fstat */wal|@(pread|fstat|open) *.mdb";
    sweep(t, log_with_wal, append_twice, check_restart, optional);
    sweep(t, log_with_wal, truncate_last, check_restart, optional);
    sweep(t, log_with_wal, stop, check_restart, optional);
    assert_calls_in_order("mdb_txn_commit *", "fdatasync */wal", "rename */identity",
                          "unlink */wal");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        repair_story(a_commit_is_one_write_and_one_sync),
        repair_story(a_full_file_is_moved_into_the_segment),
        repair_story(every_reader_sees_the_entries_after_a_crash),
        repair_story(a_clean_stop_leaves_only_segments),
        repair_story(removed_entries_do_not_return),
        repair_story(sealing_a_segment_overwrites_every_generation),
        repair_story(an_incomplete_frame_is_dropped_without_an_alarm),
        repair_story(a_damaged_entry_costs_no_other),
        repair_story(a_damaged_last_entry_is_not_taken_for_a_torn_one),
        repair_story(a_deleted_file_is_noticed),
        repair_story(a_damaged_segment_keeps_the_entries_after_it),
        repair_story(the_file_of_another_log_is_damage),
        repair_story(a_running_master_survives_the_loss_of_either_file),
        repair_story(a_full_disk_refuses_a_commit_only_until_there_is_space),
        repair_story(a_frame_whose_sync_has_failed_does_not_contradict_later_entries),
        repair_story(an_older_file_does_not_hide_a_deleted_segment),
        repair_story(no_append_bypasses_the_replacement_of_an_empty_segment),
        repair_story(the_log_can_be_cut_back_into_a_compressed_segment),
        repair_story(unreadable_blocks_matter_only_if_they_are_needed),
        repair_story(without_the_file_commits_go_to_the_segment),
        repair_story(a_failed_call_loses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
