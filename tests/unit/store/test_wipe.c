/* A deleted file is overwritten, but not while anything else can read it. */
#include "store/small_log.h"

#include "store/compression/compressor.h"

/* Returns a descriptor of a deleted file, and opens it a second time if `reader` is given. */
static int deleted_file(struct scratch *t, off_t size, int *reader)
{
    const char *path = path_of(t, "old");
    int fd = open(path, O_RDWR | O_CREAT, 0600);
    assert_int_equal(ftruncate(fd, size), 0);
    if (reader) *reader = open(path, O_RDONLY);
    assert_int_equal(unlink(path), 0);
    return fd;
}

static void zeros_are_synced_in_steps_until_a_call_fails(void **state)
{
    struct scratch *t = *state;
    int fd = deleted_file(t, 128 << 10, NULL);
    record_calls("@(pwrite|fdatasync) *");
    store_wipe(fd, "old");
    assert_int_equal(recorded_calls(), 3);
    assert_calls_in_order("pwrite *", "pwrite *", "fdatasync *");
    assert_int_equal(fcntl(fd, F_GETLEASE), F_UNLCK);
    fail_once("@(pwrite|fdatasync) *", EIO);
    store_wipe(fd, "old");
    assert_int_equal(recorded_calls(), 1);
    assert_int_equal(ftruncate(fd, 1 << 20), 0);
    failing_calls_begin(
        (struct failing_calls){.pattern = "@(pwrite|fdatasync) *", .after = 8, .error = EIO});
    store_wipe(fd, "old");
    assert_int_equal(recorded_calls(), 9);
    assert_calls_in_order("fdatasync *");
    close(fd);
}

static void a_file_is_spared_while_it_has_another_name(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    assert_ok(t, write_keyframe(t, 1));
    assert_int_equal(link(keyframe_file(t, 10), keyframe_file(t, 20)), 0);
    record_calls("@(pwrite|fdatasync|fstat) *");
    keyframe_discard(t->store, 20);
    keyframe_discard(t->store, 20);
    store_wipe_later(t->store, open(keyframe_file(t, 10), O_RDWR), WIPE_UNLESS_READ);
    assert_int_equal(recorded_calls(), 2);
    assert_ok(t, read_keyframe(t, 1));
    record_calls(NULL);
    keyframe_discard(t->store, 10);
    assert_calls_in_order("unlink *10.mdb", "pwrite *", "fdatasync *");
}

static void a_limited_number_of_files_wait_for_their_readers(void **state)
{
    struct scratch *t = *state;
    int readers[COUNT_OF(t->store->unwiped) + 1];
    empty_log(t);
    record_calls("pwrite *");
    for (size_t i = 0; i < COUNT_OF(readers); i++)
        store_wipe_later(t->store, deleted_file(t, 1, &readers[i]), WIPE_IF_UNREAD);
    store_wipe_waiting(t->store);
    assert_int_equal(recorded_calls(), 0);
    assert_int_equal(t->store->unwiped_count, COUNT_OF(readers) - 1);
    for (size_t i = 0; i < 3; i++) {
        close(readers[i]);
        record_calls("pwrite *deleted?");
        t->store->filled_first = 1;
        if (i == 0) store_wipe_waiting(t->store);
        if (i == 1) store_compress_filled(t->store);
        if (i == 2) small_close(t);
        assert_int_equal(recorded_calls(), 1);
    }
    for (size_t i = 3; i < COUNT_OF(readers); i++) close(readers[i]);
}

/* The duplicate shares the open file, so it is no reader. */
static void blocks_are_freed_in_steps_after_the_zeros(void **state)
{
    struct scratch *t = *state;
    struct stat st;
    empty_log(t);
    int fd = deleted_file(t, 2 << 20, NULL), duplicate = dup(fd);
    record_calls("pwrite *");
    store_wipe_later(t->store, fd, WIPE_UNLESS_READ);
    assert_int_equal(recorded_calls(), 32);
    assert_int_equal(fstat(duplicate, &st), 0);
    assert_int_equal(st.st_size, 512 << 10);
    close(duplicate);
}

static void a_scratch_directory_is_not_overwritten(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    store_set_scratch(t->store);
    record_calls("pwrite *");
    store_wipe_later(t->store, deleted_file(t, 1, NULL), WIPE_UNLESS_READ);
    assert_int_equal(recorded_calls() + t->store->unwiped_count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(zeros_are_synced_in_steps_until_a_call_fails),
        small_story(a_file_is_spared_while_it_has_another_name),
        small_story(a_limited_number_of_files_wait_for_their_readers),
        small_story(blocks_are_freed_in_steps_after_the_zeros),
        small_story(a_scratch_directory_is_not_overwritten),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
