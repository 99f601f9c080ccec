/* Unusual files: those that shrink or fail during a salvage, the only segment of a log, and the descriptor 0. */
#include "store/small_log.h"

#include "store/log/salvage.h"

static off_t lost_bytes;

/* This replaces libc's function, and reports the size from before a truncation. */
int fstat(int fd, struct stat *out)
{
    int rc = fstatat(fd, "", out, AT_EMPTY_PATH);
    out->st_size += lost_bytes;
    return rc;
}

static void expect_salvage(struct scratch *t, const char *path)
{
    struct salvage *v;
    int fd = open(path, O_RDONLY);
    assert_ok(t, salvage_open(fd, "segment", (struct str){0}, 1, 2, &v, &t->err));
    assert_true(salvage_record(v, 1).n && salvage_record(v, 2).n);
    assert_false(salvage_has_read_errors(v));
    salvage_free(v);
    close(fd);
}

static void a_salvage_keeps_what_it_read_before_the_file_ended(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    mem_auto char *path = mem_printf("%s/log/%020d.mdb", t->dir, 1);
    lost_bytes = 10000;
    expect_salvage(t, path);
    lost_bytes = 0;
}

static void a_process_without_standard_input_reads_and_writes_its_files(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    mem_auto char *path = mem_printf("%s/log/%020d.mdb", t->dir, 1);
    int input = dup(STDIN_FILENO);
    close(STDIN_FILENO);
    expect_salvage(t, path);
    assert_ok(t, segment_pages_check(path, "segment", &t->err));
    assert_ok(t, segment_metas_check(path, "segment", &t->err));
    assert_int_equal(fcntl(STDIN_FILENO, F_GETFD), -1);
    assert_ok(t, write_keyframe(t, 1));
    assert_ok(t, keyframe_verify(t->store, 10, &t->err));
    scratch_reopen(t);
    scratch_close(t);
    assert_int_equal(dup(input), STDIN_FILENO);
    close(input);
}

static void a_salvage_that_cannot_read_its_file_says_so(void **state)
{
    struct scratch *t = *state;
    uint64_t term;
    t->options.repairs = true;
    small_log(t);
    t->store->segments[0]->is_damaged = true;
    fail_always("pread *01.mdb", EIO);
    assert_fails(t, store_term_at(t->store, 2, &term, &t->err), E_IO, "Input/output error");
    failing_calls_end();
    scratch_expect(t, 1, 30, 1);
}

static void the_only_segment_is_checked_at_the_start(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    scratch_append(t, 1, 10, 1, 5);
    scratch_close(t);
    damage_entry(t, 5, BAD_CHECKSUM);
    assert_fails(t, store_open(&t->store, &t->options, &t->err), E_CORRUPT, "entry 5");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(a_salvage_keeps_what_it_read_before_the_file_ended),
        story(a_salvage_that_cannot_read_its_file_says_so),
        story(the_only_segment_is_checked_at_the_start),
        story(a_process_without_standard_input_reads_and_writes_its_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
