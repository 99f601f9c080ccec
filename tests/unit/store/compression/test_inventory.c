/* What the compressor counts, which file it takes next, and when it removes the directory's mark. */
#include "store/sweep.h"

#include "store/compression/compressor.h"
#include "store/room.h"
#include "store/state/state_internal.h"

static void expect_counts(struct compressor *c, uint64_t compressed, uint64_t waiting,
                          uint64_t recent)
{
    const struct compression_inventory v = compressor_inventory(c);
    assert_int_equal(v.compressed_files, compressed);
    assert_int_equal(v.waiting_files, waiting);
    assert_int_equal(v.waiting_recent_keyframes, recent);
    assert_int_equal(v.marked, compressor_is_marked(c));
}

static uint64_t log_files_bytes(struct scratch *t)
{
    return scratch_size(segment_file(t, 1)) + scratch_size(segment_file(t, 11)) +
           scratch_size(segment_file(t, 21));
}

static void sizes_and_counts_follow_the_files(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    for (uint64_t i = 1; i <= 4; i++) assert_ok(t, write_keyframe(t, i));
    const uint64_t log = log_files_bytes(t), keyframe = scratch_size(keyframe_file(t, 10));
    struct compressor *c;
    for (uint64_t more = 0; more < 2; more++) {
        c = compressor_new(t->store, keyframe + more);
        expect_counts(c, 0, !more, more ? 0 : 3);
        compressor_free(c);
    }
    c = compressor_new(t->store, 0);
    store_committed_set(t->store, 19);
    expect_counts(c, 0, 2, 3);
    store_committed_set(t->store, 20);
    for (uint64_t i = 1; i <= 3; i++) {
        assert_marks(segment_compressed, i < 3,
                     assert_ok(t, compressor_compress(c, false, &t->err)));
        expect_counts(c, i, 3 - i, 3);
    }
    assert_fails(t, compressor_compress(c, false, &t->err), E_NOTFOUND, "no file is waiting");
    assert_ok(t, compressor_compress(c, true, &t->err));
    expect_counts(c, 4, 0, 2);
    record_calls("open *.mdb");
    const struct compression_inventory v = compressor_inventory(c);
    assert_int_equal(recorded_calls(), 0);
    assert_int_equal(v.log_bytes, log);
    assert_int_equal(v.uncompressed_bytes, log + 4 * keyframe);
    assert_int_equal(v.disk_bytes, log_files_bytes(t) + keyframe_bytes_up_to(t->store, 40));
    assert_int_equal(v.newest_bytes, segment_bytes_used(t->store->segments[2]));
    fail_always("opendir */log", EIO);
    expect_counts(c, 4, 0, 2);
    assert_fails(t, compressor_compress(c, true, &t->err), E_IO, "read directory");
    fail_once("stat *40.mdb", ENOENT);
    expect_counts(c, 4, 0, 1);
    compressor_free(c);
    compressor_free(NULL);
    c = compressor_new(t->store, 0);
    fail_always("open *.mdb", EIO);
    expect_counts(c, 4, 0, 2);
    compressor_free(c);
}

static void a_file_is_skipped_only_for_a_lasting_reason(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    store_committed_set(t->store, 30);
    assert_ok(t, write_keyframe(t, 1));
    struct compressor *c = compressor_new(t->store, 0);
    fail_once("rename */identity", EIO);
    assert_fails(t, compressor_compress(c, true, &t->err), E_IO, "identity");
    fail_once("pwrite */compress.tmp", ENOSPC);
    assert_fails(t, compressor_compress(c, true, &t->err), E_FULL, "cannot write");
    fail_once("mdb_cursor_open *", MDB_READERS_FULL);
    assert_int_equal(compressor_compress(c, true, &t->err), E_BUSY);
    expect_counts(c, 0, 2, 1);
    fail_once("pwrite */compress.tmp", EIO);
    assert_fails(t, compressor_compress(c, true, &t->err), E_IO, "cannot write");
    expect_counts(c, 0, 1, 1);
    assert_ok(t, store_rewrite(t->store, 1, keep_payloads, NULL, &t->err));
    expect_counts(c, 0, 2, 1);
    for (int i = 0; i < 3; i++) assert_ok(t, compressor_compress(c, true, &t->err));
    fail_always("rename *01.mdb", EIO);
    assert_fails(t, compressor_expand(c, &t->err), E_IO, "01.mdb");
    assert_ok(t, compressor_expand(c, &t->err));
    assert_false(is_compressed(segment_file(t, 11)));
    assert_ok(t, compressor_expand(c, &t->err));
    assert_fails(t, compressor_expand(c, &t->err), E_IO, "01.mdb");
    compressor_free(c);
}

static void mark(struct scratch *t)
{
    assert_ok(t, identity_set_compressed(t->store, true, &t->err));
}

static int expand(struct scratch *t)
{
    struct compressor *c = compressor_new(t->store, 0);
    int rc = compressor_expand(c, &t->err);
    compressor_free(c);
    return rc;
}

static void the_mark_is_removed_after_both_directories_are_synced(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    sweep(t, .prepare = mark, .run = expand, .optional = "@(open|read) */identity");
    assert_calls_in_order("fsync */log", "fsync */keyframes", "rename */identity");
    assert_fails(t, expand(t), E_NOTFOUND, "no file is compressed");
}

static void a_writer_compresses_only_after_it_has_marked_the_directory(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    assert_ok(t, write_keyframe(t, 1));
    fail_always("rename */identity", EIO);
    store_compress_filled(t->store);
    store_compress_keyframe(t->store, 10);
    failing_calls_end();
    store_compress_filled(t->store);
    assert_false(identity_is_compressed(t->store) || is_compressed(segment_file(t, 11)) ||
                 is_compressed(keyframe_file(t, 10)));
    assert_ok(t, store_roll(t->store, &t->err));
    store_committed_set(t->store, 30);
    store_compress_filled(t->store);
    store_compress_keyframe(t->store, 10);
    assert_ok(t, store_rewrite(t->store, 21, keep_payloads, NULL, &t->err));
    assert_true(is_compressed(segment_file(t, 21)) && is_compressed(keyframe_file(t, 10)));
    assert_fails(t, segment_compress(t->store, 11, 19, &t->err), E_BUSY, "not committed yet");
    assert_fails(t, segment_compress(t->store, 31, 40, &t->err), E_BUSY, "still being written");
    assert_ok(t, store_drop_before(t->store, 11, &t->err));
    assert_int_equal(segment_compress(t->store, 1, 30, &t->err), E_GONE);
    assert_int_equal(segment_expand(t->store, 1, &t->err), E_GONE);
}

static void segments_are_measured_without_compression_and_reserved_space(void **state)
{
    struct scratch *t = *state;
    uint64_t index = 9;
    small_log(t);
    const uint64_t sizes[] = {scratch_size(segment_file(t, 1)), scratch_size(segment_file(t, 11)),
                              segment_bytes_used(t->store->segments[2])};
    compress_segment(t, 11);
    for (uint64_t i = 0; i < 30; i++) {
        assert_int_equal(store_segment_of(t->store, i + 1).first, i / 10 * 10 + 1);
        assert_int_equal(store_segment_of(t->store, i + 1).bytes, sizes[i / 10]);
    }
    assert_int_equal(store_segment_of(t->store, 0).bytes, 0);
    record_calls("open *");
    assert_int_equal(store_log_bytes(t->store), sizes[0] + sizes[1] + sizes[2]);
    assert_int_equal(recorded_calls(), 0);
    const uint64_t rows[][2] = {{store_log_bytes(t->store), 0},
                                {store_log_bytes(t->store) - 1, 1},
                                {sizes[2], 20},
                                {sizes[2] - 1, 21},
                                {sizes[2] + sizes[1] / 2, 16}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        assert_ok(t, store_find_bytes(t->store, rows[i][0], &index, &t->err));
        assert_int_equal(index, rows[i][1]);
    }
    assert_ok(t, segment_expand(t->store, 11, &t->err));
    assert_int_equal(store_segment_of(t->store, 11).bytes, scratch_size(segment_file(t, 11)));
}

static void the_dictionary_has_samples_at_even_distances(void **state)
{
    struct scratch *t = *state;
    enum { COUNT = 100, SIZE = 3000 };
    static char bytes[COUNT * SIZE];
    struct record records[COUNT];
    struct block_file *f;
    struct block *b;
    uint64_t seed = 1, index;
    empty_log(t);
    for (size_t i = 0; i < COUNT_OF(bytes); i++) bytes[i] = (char)dice(&seed, 4);
    for (size_t i = 0; i < COUNT_OF(records); i++)
        records[i] = (struct record){
            .index = i + 1, .first_revision = i + 1, .payload = {bytes + i * SIZE, SIZE}};
    assert_ok(t, store_append(t->store, records, COUNT, &t->err));
    assert_ok(t, store_roll(t->store, &t->err));
    compress_segment(t, 1);
    assert_ok(t, block_file_open(segment_file(t, 1), "file", &f, &t->err));
    assert_ok(t, block_file_get(f, 0, &b, &t->err));
    assert_int_equal(b->size, 8 + 2 * BLOCK_SAMPLE_BYTES);
    assert_memory_equal(b->bytes + 8, bytes, BLOCK_SAMPLE_BYTES);
    assert_memory_equal(b->bytes + 8 + BLOCK_SAMPLE_BYTES, bytes + (256 << 10), BLOCK_SAMPLE_BYTES);
    assert_int_equal(block_file_label(f, 2).key, 12);
    block_release(b);
    block_file_close(f);
    assert_ok(t, read_entry(t, 1));
    /* Thanks to the labels, a search reads only the dictionary and the block in which it ends. */
    for (uint64_t revision = 1; revision < COUNT; revision += 5) {
        store_unmap_pages(t->store);
        record_calls("pread *");
        assert_ok(t, store_find_revision(t->store, revision, &index, &t->err));
        assert_int_equal(index, revision);
        assert_int_equal(recorded_calls(), 2);
    }
}

static void compressed_entries_are_truncated_only_by_a_backfill_or_a_rewind(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    compress_segment(t, 1);
    compress_segment(t, 11);
    assert_fails(t, store_truncate(t->store, 20, &t->err), E_INVALID, "entry 20 is committed");
    expect_log(t, 1, 30);
    assert_ok(t, store_backfill_begin(t->store, 12, &t->err));
    const char *const calls[] = {"open */backfill", "unlink *21.mdb", "rename *21.mdb",
                                 "rename *11.mdb"};
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        fail_once(calls[i], EIO);
        assert_fails(t, store_truncate(t->store, 20, &t->err), E_IO, strchr(calls[i], '*') + 1);
    }
    fail_once("mdb_txn_commit */rewrite.tmp", MDB_READERS_FULL);
    assert_ok(t, store_truncate(t->store, 20, &t->err));
    expect_log(t, 1, 19);
    assert_ok(t, store_rewind(t->store, 11, &t->err));
    assert_true(is_compressed(segment_file(t, 1)));
    fail_once("rename *01.mdb", EIO);
    assert_fails(t, store_rewind(t->store, 10, &t->err), E_IO, "cannot rename");
    assert_ok(t, store_rewind(t->store, 10, &t->err));
    assert_string_equal(listing(t, "log"), "1.mdb");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(sizes_and_counts_follow_the_files),
        small_story(a_file_is_skipped_only_for_a_lasting_reason),
        small_story(the_mark_is_removed_after_both_directories_are_synced),
        small_story(a_writer_compresses_only_after_it_has_marked_the_directory),
        small_story(segments_are_measured_without_compression_and_reserved_space),
        small_story(the_dictionary_has_samples_at_even_distances),
        small_story(compressed_entries_are_truncated_only_by_a_backfill_or_a_rewind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
