/* A store that repairs opens a log whose end is lost, and remembers how far that log can have reached. */
#include "store/small_log.h"

#include "store/log/lmdb_format.h"

static void expect_floor(struct scratch *t, uint64_t term, uint64_t index)
{
    struct log_position floor;
    assert_ok(t, store_floor_get(t->store, &floor, &t->err));
    assert_int_equal(floor.term, term);
    assert_int_equal(floor.index, index);
}

static void expect_end(struct scratch *t, bool is_damaged, uint64_t last, uint64_t expected)
{
    uint64_t known = 99;
    assert_int_equal(store_end_is_damaged(t->store, &known), is_damaged);
    assert_int_equal(known, expected);
    assert_int_equal(store_bounds(t->store).last_index, last);
}

static void end_and_refill(struct scratch *t, uint64_t last)
{
    assert_ok(t, store_end_at(t->store, last, &t->err));
    expect_end(t, false, last, 0);
    small_reopen(t);
    expect_end(t, false, last, 0);
    scratch_append(t, last + 1, 31, 1, 40);
    expect_log(t, 1, 31);
}

static int open_store(struct scratch *t)
{
    return store_open(&t->store, &t->options, &t->err);
}

static void opening_suspects_the_faulty_segment_and_the_one_before_it(void **state)
{
    struct scratch *t = *state;
    const struct {
        uint64_t index;
        enum entry_damage how;
        const char *notes;
    } rows[] = {
        {10, BAD_CHECKSUM, "s1"},       {20, BAD_CHECKSUM, "s1 s11"},
        {25, BAD_CHECKSUM, "s11 s21"},  {10, OTHER_PAYLOAD, "s1 s11"},
        {20, OTHER_PAYLOAD, "s11 s21"}, {15, BAD_CHECKSUM, ""},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        small_log(t);
        damage_entry(t, rows[i].index, rows[i].how);
        for (int in_process = 0; in_process < 2; in_process++) {
            t->options.no_fork = t->options.no_sync = in_process;
            small_reopen(t);
            assert_string_equal(take_notes(t), rows[i].notes);
            expect_end(t, false, 30, 0);
            expect_floor(t, 0, 0);
        }
    }
}

static void a_fault_that_does_not_recur_is_still_suspected(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    t->options.no_fork = t->options.no_sync = false;
    fail_once("mdb_cursor_open *11.mdb", MDB_CORRUPTED);
    small_reopen(t);
    assert_string_equal(take_notes(t), "s1 s11");
}

static void a_damaged_last_entry_gives_an_exact_floor(void **state)
{
    struct scratch *t = *state;
    struct segment_state v;
    small_log(t);
    damage_entry(t, 30, BAD_CHECKSUM);
    assert_marks(end_damaged, 1, small_reopen(t));
    expect_end(t, true, 29, 30);
    expect_floor(t, 1, 30);
    assert_fails(t, store_roll(t->store, &t->err), E_CORRUPT, "until its end is repaired");
    assert_ok(t, store_examine(t->store, 21, &v, &t->err));
    assert_true(v.is_newest && v.is_file_damaged && v.scope.last == 29 && !v.hole_count);
    fail_once("rename *", EIO);
    assert_fails(t, store_end_at(t->store, 29, &t->err), E_IO, "cannot rename");
    expect_end(t, true, 29, 30);
    end_and_refill(t, 28);
    expect_floor(t, 1, 30);
}

static void damaged_pages_leave_the_end_unknown(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    small_close(t);
    damage_pages(t, 21);
    const char *const calls[] = {"open */floor", "rename */floor", "open */identity"};
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        fail_once(calls[i], EIO);
        assert_fails(t, open_store(t), E_IO, strchr(calls[i], '/'));
    }
    scratch_open(t);
    expect_end(t, true, 30, 20);
    expect_floor(t, 1, UINT64_MAX);
    end_and_refill(t, 30);
}

/* Flips one bit of a meta page in a directory whose file `committed` lags, and puts the directory back afterwards. */
static void expect_end_despite_flip(struct scratch *t, uint64_t offset, unsigned bit, uint64_t last)
{
    buf_auto struct buf good = file_bytes(segment_file(t, 1));
    scratch_flip(segment_file(t, 1), offset, (uint8_t)(1u << bit));
    scratch_open(t);
    if (store_bounds(t->store).last_index < last)
        fail_msg("bit %u of byte %" PRIu64 " undoes a commit", bit, offset);
    scratch_expect(t, 1, last, 1);
    small_close(t);
    file_put(segment_file(t, 1), good.data, good.len);
    unlink(path_of(t, "floor"));
}

/* Which bit swaps the pages depends on the number of commits, and only the first commits use new pages. */
static void no_bit_of_a_meta_page_undoes_a_commit(void **state)
{
    struct scratch *t = *state;
    const uint64_t page_size = (uint64_t)sysconf(_SC_PAGESIZE);
    const uint64_t at_number = PAGE_HEAD + offsetof(struct meta, txn);
    t->options.no_fork = t->options.no_sync = true;
    empty_log(t);
    for (uint64_t last = 1; last <= 12; last++) {
        scratch_append(t, last, last, 1, 1);
        small_close(t);
        for (uint64_t at = last < 12 ? at_number : 0; at < (last < 12 ? at_number + 1 : META_BYTES);
             at++)
            for (unsigned i = 0; i < 2 * 8; i++)
                expect_end_despite_flip(t, i / 8 * page_size + at, i % 8, last);
        scratch_open(t);
    }
    assert_ok(t, store_truncate(t->store, 3, &t->err));
    small_reopen(t);
    expect_end(t, false, 2, 0);
}

static void a_deleted_newest_segment_is_noticed(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    assert_ok(t, store_roll(t->store, &t->err));
    unlink(segment_file(t, 21));
    unlink(segment_file(t, 31));
    small_reopen(t);
    expect_end(t, true, 20, 30);
    assert_string_equal(take_notes(t), "s11");
    assert_says(t, "31.mdb: the file was deleted");
    const struct log_patch patch = {.scope = {21, 30}, .links = link_of(21), .count = 10};
    assert_ok(t, store_patch(t->store, &patch, &t->err));
    expect_log(t, 1, 30);
    end_and_refill(t, 30);
}

static void the_first_start_with_repairs_notes_the_newest_segment(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    assert_int_equal(scratch_size(path_of(t, "committed")), 16);
    t->options.repairs = true;
    small_reopen(t);
    unlink(segment_file(t, 21));
    small_reopen(t);
    small_reopen(t);
    expect_end(t, true, 20, 20);
}

static void a_log_must_reach_its_committed_index(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    store_committed_set(t->store, 30);
    small_reopen(t);
    expect_end(t, false, 30, 0);
    store_committed_set(t->store, 31);
    small_reopen(t);
    expect_end(t, true, 30, 31);
    assert_string_equal(take_notes(t), "s21");
    assert_says(t, "ends at entry 30, but entry 31 was committed");
    small_close(t);
    unlink(path_of(t, "identity"));
    assert_fails(t, open_store(t), E_CORRUPT, "entry 31 was committed (`logship verify`");
}

static void an_emptied_segment_is_deleted_only_by_a_writer(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    small_close(t);
    file_put(segment_file(t, 21), "", 0);
    file_put(path_of(t, "committed"), "", 0);
    t->options.log_only = true;
    scratch_open(t);
    expect_end(t, true, 20, 20);
    expect_floor(t, 0, 0);
    assert_string_equal(listing(t, "log"), "1.mdb 11.mdb 21.mdb");
    small_close(t);
    t->options.log_only = false;
    fail_once("unlink *21.mdb", EIO);
    assert_fails(t, open_store(t), E_IO, "cannot remove");
    scratch_open(t);
    assert_string_equal(listing(t, "log"), "1.mdb 11.mdb");
    assert_ok(t, store_drop_before(t->store, 11, &t->err));
    file_put(segment_file(t, 11), "", 0);
    small_reopen(t);
    expect_end(t, true, 10, 10);
}

static void a_log_without_segments_starts_again_below_a_floor(void **state)
{
    struct scratch *t = *state;
    const char *const calls[] = {"open */identity", "open */slots", "rename */floor", "mkdir */log",
                                 "rename *01.mdb"};
    small_log(t);
    store_committed_set(t->store, 0);
    small_close(t);
    unlink(path_of(t, "committed"));
    scratch_remove(path_of(t, "log"));
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        fail_once(calls[i], EIO);
        assert_fails(t, open_store(t), E_IO, strchr(calls[i], '*') + 1);
        assert_string_equal(files_exists(path_of(t, "log")) ? listing(t, "log") : "", "");
    }
    scratch_open(t);
    expect_end(t, true, 0, 1);
    expect_floor(t, 1, UINT64_MAX);
    assert_string_equal(take_notes(t), "s1");
    assert_says(t, "has no segments");
    end_and_refill(t, 0);
}

static void removed_entries_raise_the_floor_first(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    assert_ok(t, store_end_at(t->store, 30, &t->err));
    expect_floor(t, 0, 0);
    fail_once("rename */floor", ENOSPC);
    assert_fails(t, store_end_at(t->store, 3, &t->err), E_FULL, "floor");
    assert_int_equal(store_committed_get(t->store), 5);
    damage_entry(t, 15, BAD_CHECKSUM);
    assert_fails(t, store_end_at(t->store, 15, &t->err), E_CORRUPT, "entry 15");
    fail_once("unlink *21.mdb", EIO);
    assert_fails(t, store_end_at(t->store, 14, &t->err), E_IO, "cannot remove");
    expect_end(t, false, 30, 0);
    end_and_refill(t, 3);
    expect_floor(t, 1, 30);
    assert_int_equal(store_committed_get(t->store), 3);
}

static void the_log_continues_after_a_keyframe(void **state)
{
    struct scratch *t = *state;
    const struct {
        uint64_t index, kept;
        const char *files, *notes;
    } rows[] = {
        {35, 29, "1.mdb 11.mdb 21.mdb 36.mdb", "s21"},
        {29, 28, "1.mdb 11.mdb 21.mdb 30.mdb", "s21"},
        {15, 14, "1.mdb 11.mdb 16.mdb", "s11"},
        {1, 0, "2.mdb", ""},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct record_base keyframe = base_of(rows[i].index);
        small_log(t);
        damage_entry(t, 30, BAD_CHECKSUM);
        small_reopen(t);
        if (!rows[i].kept) assert_ok(t, store_end_at(t->store, 29, &t->err));
        take_notes(t);
        fail_once("rename */log/*", ENOSPC);
        if (i == 0)
            assert_fails(t, store_continue_after(t->store, &keyframe, &t->err), E_FULL,
                         "cannot rename");
        failing_calls_end();
        assert_ok(t, store_continue_after(t->store, &keyframe, &t->err));
        assert_string_equal(listing(t, "log"), rows[i].files);
        assert_string_equal(take_notes(t), rows[i].notes);
        expect_end(t, false, keyframe.index, 0);
        assert_int_equal(store_committed_get(t->store), keyframe.index);
        if (rows[i].kept) scratch_expect(t, 1, rows[i].kept, 1);
        assert_int_equal(read_entry(t, keyframe.index), rows[i].kept ? E_CORRUPT : E_GONE);
        scratch_append(t, keyframe.index + 1, 40, 1, 40);
        const struct log_bounds b = store_bounds(t->store);
        assert_true(digest_equal(&b.chain, &link_of(40)->chain));
    }
}

static void the_writer_leaves_a_damaged_or_deleted_segment(void **state)
{
    struct scratch *t = *state;
    for (uint64_t i = 0; i < 6; i++) {
        const uint64_t last = i < 2 ? 30 : i < 4 ? 31 : 35;
        small_log(t);
        assert_ok(t, store_roll(t->store, &t->err));
        scratch_append(t, 31, last, 1, 5);
        if (last == 30) assert_ok(t, store_drop_before(t->store, 31, &t->err));
        assert_marks(newest_abandoned, 0, assert_ok(t, store_check_newest(t->store, &t->err)));
        if (i % 2)
            unlink(segment_file(t, 31));
        else
            damage_pages(t, 31);
        fail_once(last == 31 ? "rename *" : "mkdir *", ENOSPC);
        assert_fails(t, store_check_newest(t->store, &t->err), E_FULL, "No space left");
        assert_marks(newest_abandoned, 1, scratch_append(t, last + 1, 40, 1, 40));
        assert_string_equal(take_notes(t), "s31");
        assert_says(t, i % 2 ? "the file was deleted" : "meta page is damaged");
        scratch_expect(t, 31, 40, 1);
        assert_true(files_exists(segment_file(t, last + 1)));
        const struct log_patch patch = {.scope = {31, last},
                                        .generation = store_generation(t->store)};
        if (last == 35) assert_ok(t, store_patch(t->store, &patch, &t->err));
        if (last != 31) assert_ok(t, store_verify(t->store, NULL, NULL, &t->err));
        uint64_t term;
        assert_ok(t, store_term_at(t->store, 30, &term, &t->err));
        const struct log_bounds b = store_bounds(t->store);
        assert_true(term == 1 && digest_equal(&b.chain, &link_of(40)->chain));
    }
}

static void the_writer_waits_while_the_whole_directory_is_gone(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    assert_true(store_is_in_place(t->store));
    scratch_remove(path_of(t, "log"));
    assert_false(store_is_in_place(t->store));
    assert_ok(t, store_check_newest(t->store, &t->err));
    assert_string_equal(listing(t, "log"), "31.mdb");
    scratch_remove(t->dir);
    assert_false(store_has_its_dir(t->store));
    assert_fails(t, store_append(t->store, &link_of(31)->record, 1, &t->err), E_FULL,
                 "was deleted");
}

static void a_truncation_writes_a_damaged_segment_again(void **state)
{
    struct scratch *t = *state;
    const struct {
        uint64_t damaged, from;
        unsigned patches;
    } rows[] = {{11, 15, 1}, {11, 21, 1}, {21, 21, 0}, {21, 22, 1}, {11, 22, 0}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        small_log(t);
        damage_pages(t, rows[i].damaged);
        assert_marks(segment_patched, rows[i].patches,
                     assert_ok(t, store_truncate(t->store, rows[i].from, &t->err)));
        assert_int_equal(*take_notes(t) != 0, rows[i].patches);
        scratch_append(t, rows[i].from, 31, 1, 40);
        expect_log(t, 1, 31);
        expect_floor(t, 0, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        repair_story(opening_suspects_the_faulty_segment_and_the_one_before_it),
        repair_story(a_fault_that_does_not_recur_is_still_suspected),
        repair_story(a_damaged_last_entry_gives_an_exact_floor),
        repair_story(damaged_pages_leave_the_end_unknown),
        repair_story(no_bit_of_a_meta_page_undoes_a_commit),
        repair_story(a_deleted_newest_segment_is_noticed),
        small_story(the_first_start_with_repairs_notes_the_newest_segment),
        repair_story(a_log_must_reach_its_committed_index),
        repair_story(an_emptied_segment_is_deleted_only_by_a_writer),
        repair_story(a_log_without_segments_starts_again_below_a_floor),
        repair_story(removed_entries_raise_the_floor_first),
        repair_story(the_log_continues_after_a_keyframe),
        repair_story(the_writer_leaves_a_damaged_or_deleted_segment),
        repair_story(the_writer_waits_while_the_whole_directory_is_gone),
        repair_story(a_truncation_writes_a_damaged_segment_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
