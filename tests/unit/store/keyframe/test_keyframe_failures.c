/* Whichever call to the disk fails, a keyframe is complete or absent, and no temporary file stays. */
#include "store/sweep.h"

static void no_keyframe(struct scratch *t)
{
    if (!t->store) empty_log(t);
    mem_auto char *dir = mem_strdup(path_of(t, "keyframes"));
    scratch_remove(dir);
    assert_ok(t, files_make_dir(dir, &t->err));
}

static void one_keyframe(struct scratch *t)
{
    no_keyframe(t);
    assert_ok(t, write_keyframe(t, 5));
}

static int write_one(struct scratch *t)
{
    return write_keyframe(t, 5);
}

static int read_one(struct scratch *t)
{
    return read_keyframe(t, 5);
}

static int compress(struct scratch *t)
{
    return keyframe_set_compressed(t->store, 50, true, &t->err);
}

static int expand(struct scratch *t)
{
    return keyframe_set_compressed(t->store, 50, false, &t->err);
}

static int rewrite(struct scratch *t)
{
    return keyframe_rewrite(t->store, 50, keep_records, NULL, &t->err);
}

static int verify(struct scratch *t)
{
    return keyframe_verify(t->store, 50, &t->err);
}

static void compressed_keyframe(struct scratch *t)
{
    one_keyframe(t);
    assert_marks(keyframe_compressed, 1, assert_ok(t, compress(t)));
}

static void check_present(struct scratch *t, bool has_succeeded)
{
    (void)has_succeeded;
    assert_string_equal(listing(t, "keyframes"), "50.mdb");
    assert_ok(t, read_one(t));
}

static void check_new(struct scratch *t, bool has_succeeded)
{
    if (has_succeeded || *listing(t, "keyframes")) check_present(t, true);
}

static void writing_syncs_the_file_and_then_its_name(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = no_keyframe, .run = write_one, .check = check_new);
    assert_calls_in_order("unlink *.tmp", "pwrite *.tmp", "fsync *.tmp", "rename *50.mdb",
                          "fsync */keyframes");
    fail_once("mdb_put *", EDQUOT);
    assert_marks(keyframe_full, 1, assert_fails(t, write_one(t), E_FULL, "No space left"));
}

static void a_writer_halves_its_map_down_to_a_limit(void **state)
{
    struct scratch *t = *state;
    no_keyframe(t);
    fail_once("mdb_env_open *", ENOMEM);
    assert_ok(t, write_one(t));
    fail_always("mdb_env_open *", ENOMEM);
    assert_fails(t, write_one(t), E_IO, "Cannot allocate memory");
    assert_int_equal(recorded_calls(), 7);
}

static struct buf sent;

static int receive(struct scratch *t)
{
    struct keyframe_incoming *in = NULL;
    struct keyframe_meta meta = {0};
    int rc = keyframe_receive(t->store, sent.len, &in, &t->err);
    if (!rc) rc = keyframe_receive_write(in, 0, sent.data, sent.len, &t->err);
    if (rc)
        keyframe_receive_abandon(in);
    else
        rc = keyframe_receive_finish(in, &meta, &t->err);
    assert_int_equal(meta.revision, rc ? 0 : 50);
    assert_int_equal(meta.configuration.n, 0);
    return rc;
}

static void receiving_reserves_space_if_the_filesystem_can(void **state)
{
    struct scratch *t = *state;
    one_keyframe(t);
    sent = file_bytes(keyframe_file(t, 50));
    sweep(t, .prepare = no_keyframe, .run = receive, .check = check_new);
    assert_calls_in_order("fallocate *.tmp", "pwrite *.tmp", "fsync *.tmp", "rename *50.mdb",
                          "fsync */keyframes");
    fail_once("fallocate *", EOPNOTSUPP);
    assert_ok(t, receive(t));
    fail_once("fallocate *", ENOSYS);
    assert_ok(t, receive(t));
    buf_free(&sent);
}

static void a_conversion_overwrites_the_old_file_last(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = one_keyframe, .run = compress, .check = check_present,
          .optional = "fstat *50.mdb");
    assert_calls_in_order("unlink *.tmp", "fsync *.tmp", "pread *.tmp", "rename *50.mdb",
                          "fsync */keyframes", "fstat *deleted?");
    sweep(t, .prepare = compressed_keyframe, .run = expand, .check = check_present,
          .optional = "fstat *50.mdb");
    assert_calls_in_order("statvfs *", "fsync *.tmp", "pread *.tmp", "rename *50.mdb",
                          "fsync */keyframes", "fstat *deleted?");
}

static void a_rewrite_keeps_the_form_of_the_file(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = one_keyframe, .run = rewrite, .check = check_present,
          .optional = "@(open|fstat|pread) *50.mdb");
    assert_calls_in_order("statvfs *", "rename *50.mdb", "fsync */keyframes", "pwrite *deleted?");
    assert_false(is_compressed(keyframe_file(t, 50)));
    failing_calls_begin(
        (struct failing_calls){.pattern = "open *50.mdb", .after = 1, .error = EACCES});
    assert_fails(t, rewrite(t), E_DENIED, "cannot open");
    assert_ok(t, compress(t));
    assert_ok(t, rewrite(t));
    assert_true(is_compressed(keyframe_file(t, 50)));
}

static int find_and_send(struct scratch *t)
{
    struct keyframe *k = NULL;
    struct keyframe_place base;
    char bytes[64];
    size_t n;
    int rc = keyframe_find_base(t->store, &base, &t->err);
    if (!rc) assert_int_equal(base.index, 5);
    if (!rc) rc = keyframe_find_from(t->store, 5, &k, &t->err);
    if (!rc) assert_int_equal(keyframe_meta(k)->index, 5);
    if (!rc && !(rc = keyframe_file_read(k, base.bytes, bytes, sizeof bytes, &n, &t->err))) {
        assert_int_equal(n, sizeof(struct keyframe_trailer));
        assert_memory_equal(bytes, "keyframe", 8);
    }
    keyframe_close(k);
    return rc;
}

static void an_unreadable_keyframe_is_not_skipped(void **state)
{
    struct scratch *t = *state;
    one_keyframe(t);
    assert_ok(t, write_keyframe(t, 4));
    assert_ok(t, write_keyframe(t, 6));
    assert_ok(t, store_reset(t->store, 5, 1, &link_of(5)->chain, &t->err));
    for (int is_small = 0; is_small < 2; is_small++) {
        if (is_small) assert_ok(t, compress(t));
        sweep(t, .run = read_one);
        assert_string_equal(take_notes(t), "k50");
        sweep(t, .run = verify);
        sweep(t, .run = find_and_send);
    }
}

static void three_keyframes(struct scratch *t)
{
    one_keyframe(t);
    assert_ok(t, write_keyframe(t, 3));
    assert_ok(t, write_keyframe(t, 4));
}

static int drop(struct scratch *t)
{
    return keyframe_drop_before(t->store, 50, &t->err);
}

static void a_drop_deletes_the_oldest_keyframe_last(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = three_keyframes, .run = drop);
    assert_calls_in_order("unlink *40.mdb", "fsync */keyframes", "unlink *30.mdb",
                          "fsync */keyframes");
    check_present(t, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(writing_syncs_the_file_and_then_its_name),
        small_story(a_writer_halves_its_map_down_to_a_limit),
        small_story(receiving_reserves_space_if_the_filesystem_can),
        small_story(a_conversion_overwrites_the_old_file_last),
        small_story(a_rewrite_keeps_the_form_of_the_file),
        small_story(an_unreadable_keyframe_is_not_skipped),
        small_story(a_drop_deletes_the_oldest_keyframe_last),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
