/* What the checks at the start, store_verify and the scrub read, and what they say about it. */
#include "store/small_log.h"

#include "store/integrity/check.h"
#include "store/integrity/scrub.h"

#include <signal.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

/* Collects the lines without the directories and leading zeros of their file names. Damage starts with "!". */
static void collect(void *ctx, bool damage, const char *line)
{
    const char *name = strrchr(line, '/');
    buf_printf(ctx, "%s%s\n", damage ? "!" : "", name ? name + strspn(name, "/0") : line);
}

static void expect_report(struct scratch *t, const char *part)
{
    buf_auto struct buf text = BUF_INIT;
    assert_int_equal(store_verify(t->store, collect, &text, &t->err),
                     strchr(part, '!') ? E_CORRUPT : 0);
    if (!strstr(text.data, part)) fail_msg("the report lacks \"%s\":\n%s", part, text.data);
}

static int open_store(struct scratch *t)
{
    return store_open(&t->store, &t->options, &t->err);
}

static void a_verification_has_a_line_for_each_file(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    assert_ok(t, write_keyframe(t, 5));
    expect_report(t, "1.mdb: 10 entries, up to 10\n11.mdb: 10 entries, up to 20\n21.mdb: 10 "
                     "entries, up to 30\n50.mdb: 3 records\n");
    fail_once("open *50.mdb", ENOENT);
    expect_report(t, "up to 30\n");
    assert_int_equal(rename(keyframe_file(t, 50), keyframe_file(t, 60)), 0);
    expect_report(t, "!60.mdb: contains revision 50");
    scratch_remove(path_of(t, "keyframes"));
    expect_report(t, "!keyframes: No such file");
    store_committed_set(t->store, 31);
    t->options.check_only = true;
    small_reopen(t);
    assert_marks(log_shortened, 1,
                 expect_report(t, "!log: ends at entry 30, but entry 31 was committed"));
    damage_entry(t, 10, OTHER_PAYLOAD);
    expect_report(t, "!11.mdb: does not continue the hash chain of the previous segment\n21.mdb");
    for (uint64_t i = 11; i <= 18; i++) damage_entry(t, i, BAD_CHECKSUM);
    expect_report(t, "also damaged: 12, 13, 14, 15, 16, 17, 18\n!11.mdb: does not continue");
    damage_entry(t, 19, BAD_CHECKSUM);
    damage_entry(t, 20, BAD_CHECKSUM);
    expect_report(
        t,
        "18 and more\n!11.mdb: does not continue the hash chain of the previous segment\n21.mdb");
    unlink(segment_file(t, 11));
    expect_report(t, "!21.mdb: begins after entry 20, but the segment before it ends with 10");
    damage_pages(t, 21);
    scratch_flip(path_of(t, "slots"), 600, 1);
    expect_report(t, "!21.mdb: page 0: the meta page is damaged\n!slots: the second copy");
    scratch_flip(path_of(t, "slots"), 100, 1);
    assert_marks(slots_lost, 1, expect_report(t, "vote twice in a term\n!keyframes"));
    file_put(path_of(t, "slots"), "abc", 3);
    expect_report(t, "!slots: the file has 3 bytes");
    unlink(path_of(t, "slots"));
    expect_report(t, "!slots: No such file");
    fail_once("opendir *", EIO);
    assert_fails(t, store_verify(t->store, NULL, NULL, &t->err), E_IO, "read directory");
}

static void a_check_reads_the_tail_that_is_not_known_to_be_good(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    const uint64_t size = scratch_size(segment_file(t, 11));
    const struct {
        uint64_t tail, good_first, good_last, records;
    } rows[] = {{0, 0, 0, 1},      {size / 2, 0, 0, 6}, {size, 0, 0, 10},
                {size, 11, 11, 9}, {size, 12, 15, 10},  {size, 1, 9, 10}};
    for (int compressed = 0; compressed < 2; compressed++) {
        if (compressed) compress_segment(t, 11);
        for (size_t i = 0; i < COUNT_OF(rows); i++) {
            const struct check_job job = {.segment = t->store->segments[1],
                                          .tail_bytes = rows[i].tail,
                                          .good_first = rows[i].good_first,
                                          .good_last = rows[i].good_last};
            struct check_result result = {.records = 99};
            assert_ok(t, check_segment(t->store, &job, &result, &t->err));
            assert_int_equal(result.records, rows[i].records);
            assert_true(result.base.index == 10 && result.last.index == 20 && result.whole_end);
        }
    }
}

static void plain_reads_tell_damage_from_a_failing_disk(void **state)
{
    struct scratch *t = *state;
    struct check_result result;
    small_log(t);
    const struct check_job job = {.segment = t->store->segments[0]};
    fail_once("pread *", EINTR);
    assert_int_equal(check_disk(job.segment, E_CORRUPT, &t->err), E_CORRUPT);
    fail_once("open *", EIO);
    assert_int_equal(check_disk(job.segment, E_FULL, &t->err), E_FULL);
    assert_fails(t, check_disk(job.segment, E_CORRUPT, &t->err), E_IO, "cannot open");
    fail_once("mdb_env_open *", ENOENT);
    assert_fails(t, check_segment(t->store, &job, &result, &t->err), E_CORRUPT,
                 "the file is empty");
    fail_always("mdb_env_open *", EIO);
    assert_fails(t, check_segment(t->store, &job, &result, &t->err), E_IO, "cannot open");
    damage_pages(t, 1);
    assert_fails(t, check_segment(t->store, &job, &result, &t->err), E_CORRUPT,
                 "the meta page is damaged");
    failing_calls_end();
    unlink(segment_file(t, 1));
    assert_int_equal(check_segment(t->store, &job, &result, &t->err), E_NOTFOUND);
}

static int inspect_child(struct store *s, const void *ctx, struct check_result *out,
                         struct error *err)
{
    struct rlimit core;
    int at_death = 0;
    if (ctx) _exit(0);
    getrlimit(RLIMIT_CORE, &core);
    prctl(PR_GET_PDEATHSIG, &at_death);
    out->records++;
    mem_auto char *lock = mem_printf("%s/lock", s->dir);
    if (store_file_is_at(s->lock_fd, lock)) return error_set(err, E_INVALID, "it holds the lock");
    if (!store_file_is_at(STDERR_FILENO, "/dev/null"))
        return error_set(err, E_INVALID, "it can print");
    if (signal(SIGXFSZ, SIG_IGN) != SIG_IGN)
        return error_set(err, E_INVALID, "a size limit would kill it");
    return core.rlim_max || at_death != SIGKILL
               ? error_set(err, E_INVALID, "it can leave something behind")
               : 0;
}

static void the_checking_process_leaves_nothing_behind(void **state)
{
    struct scratch *t = *state;
    struct check_result result = {.records = 4};
    t->options.no_fork = false;
    empty_log(t);
    assert_ok(t, store_probe_run(t->store, "x", inspect_child, NULL, &result, &t->err));
    assert_int_equal(result.records, 5);
    assert_fails(t, store_probe_run(t->store, "x", inspect_child, t, &result, &t->err), E_IO,
                 "ended without a result");
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
    t->store->no_fork = true;
    assert_fails(t, store_probe_run(t->store, "x", inspect_child, NULL, &result, &t->err),
                 E_INVALID, "holds the lock");
}

static void opening_says_why_it_refuses_a_directory(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    small_close(t);
    int fd = open(path_of(t, "lock"), O_RDONLY);
    mem_auto char *pid = mem_printf("(pid %d)", getpid());
    assert_int_equal(flock(fd, LOCK_EX), 0);
    assert_fails(t, open_store(t), E_LOCKED, pid);
    file_put(path_of(t, "lock"), "", 0);
    assert_fails(t, open_store(t), E_LOCKED, "(pid unknown)");
    t->options.log_only = true;
    assert_fails(t, open_store(t), E_LOCKED, "a running master");
    close(fd);
    fail_once("open *", EACCES);
    assert_true(store_is_in_use(t->dir));
    assert_false(store_is_in_use(path_of(t, "none")));
    file_put(path_of(t, "backup"), "", 0);
    unlink(path_of(t, "slots"));
    for (int repairs = 1; repairs >= 0; repairs--) {
        t->options.repairs = repairs;
        scratch_open(t);
        expect_log(t, 1, 30);
        small_close(t);
    }
    damage_entry(t, 3, BAD_CHECKSUM);
    assert_fails(t, open_store(t), E_CORRUPT, "entry 3");
    t->options.log_only = false;
    assert_fails(t, open_store(t), E_CONFLICT, "logship restore --from");
    unlink(path_of(t, "backup"));
    assert_fails(t, open_store(t), E_CORRUPT, "term and vote are lost");
    scratch_remove(path_of(t, "log"));
    t->options.repairs = true;
    assert_fails(t, open_store(t), E_CORRUPT, "has been in use");
    unlink(path_of(t, "identity"));
    t->options.log_only = true;
    assert_fails(t, open_store(t), E_NOTFOUND, "is not the data directory");
    scratch_remove(t->dir);
    assert_fails(t, open_store(t), E_NOTFOUND, "cannot open");
}

static void only_a_reader_tries_to_open_twice(void **state)
{
    struct scratch *t = *state;
    const int errors[] = {MDB_CORRUPTED, ENOENT};
    small_log(t);
    for (size_t i = 0; i < COUNT_OF(errors); i++) {
        small_close(t);
        t->options.read_only = t->options.no_sync = false;
        fail_once("mdb_cursor_open *", errors[i]);
        assert_int_equal(store_open(&t->store, &t->options, NULL), lmdb_code(errors[i]));
        t->options.read_only = true;
        fail_once("mdb_cursor_open *", errors[i]);
        scratch_open(t);
    }
    record_calls("@(fsync|fdatasync|mkdir|unlink|pwrite|statvfs) *");
    small_reopen(t);
    assert_int_equal(recorded_calls(), 0);
}

static void a_deferred_check_runs_once_and_skips_what_was_read(void **state)
{
    struct scratch *t = *state;
    const struct {
        uint64_t first, last;
        int code;
        bool reads;
    } rows[] = {{21, 30, 0, false},
                {21, 25, 0, true},
                {21, 24, E_CORRUPT, true},
                {22, 30, E_CORRUPT, true}};
    small_log(t);
    damage_entry(t, 25, BAD_CHECKSUM);
    t->options.read_only = t->options.check_later = true;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        small_reopen(t);
        record_calls("mdb_env_open *");
        t->store->no_fork = t->store->no_sync = false;
        assert_int_equal(store_finish_check(t->store, rows[i].first, rows[i].last, &t->err),
                         rows[i].code);
        assert_int_equal(recorded_calls() > 0, rows[i].reads);
        assert_ok(t, store_finish_check(t->store, 1, 0, &t->err));
    }
}

static void opening_checks_the_newest_eight_segments(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    for (uint64_t i = 1; i <= 8; i++) {
        scratch_append(t, i, i, 1, 1);
        assert_ok(t, store_roll(t->store, &t->err));
    }
    damage_pages(t, 1);
    file_put(path_of(t, "log/left.tmp"), "", 0);
    assert_marks(leftover_swept, 1, small_reopen(t));
    small_close(t);
    damage_pages(t, 2);
    assert_fails(t, open_store(t), E_CORRUPT, "02.mdb");
}

static void another_directory_under_the_same_name_is_not_the_own_one(void **state)
{
    struct scratch *t = *state;
    mem_auto char *moved = mem_printf("%s-moved", t->dir);
    struct store *other;
    empty_log(t);
    assert_int_equal(rename(t->dir, moved), 0);
    assert_ok(t, store_open(&other, &t->options, &t->err));
    assert_true(store_is_in_place(other));
    assert_false(store_is_in_place(t->store));
    store_close(other);
    scratch_remove(moved);
}

static const char *scrub_round(struct scratch *t, struct scrub *c)
{
    while (scrub_step(c)) continue;
    return take_notes(t);
}

static void each_step_of_the_scrub_returns_what_it_has_read(void **state)
{
    struct scratch *t = *state;
    small_log(t);
    store_committed_set(t->store, 25);
    assert_ok(t, write_keyframe(t, 1));
    struct scrub *c = scrub_new(t->store);
    for (uint64_t round = 1; round <= 2; round++) {
        for (uint64_t first = 1; first < 30; first += 10) {
            uint64_t bytes = 1;
            for (uint64_t i = first; i < first + 10 && i <= 25; i++)
                bytes += link_of(i)->record.payload.n + 128;
            assert_int_equal(scrub_step(c),
                             1 + (first < 21 ? scratch_size(segment_file(t, first)) : 0));
            assert_int_equal(scrub_step(c), bytes);
        }
        assert_int_equal(scrub_step(c), 1 + scratch_size(keyframe_file(t, 10)));
        assert_int_equal(scrub_step(c), 0);
        const struct scrub_report *r = scrub_report(c);
        assert_true(r->rounds == round && r->last.segments == 2 && r->last.keyframes == 1 &&
                    !r->last.unread.code);
    }
    scrub_step(c);
    scrub_step(c);
    assert_ok(t, store_drop_before(t->store, 11, &t->err));
    damage_entry(t, 15, BAD_CHECKSUM);
    assert_marks(scrub_segment, 1, assert_string_equal(scrub_round(t, c), "s11"));
    scrub_step(c);
    scrub_free(c);
    scrub_free(NULL);
}

static void the_scrub_notes_what_a_repair_may_mend(void **state)
{
    struct scratch *t = *state;
    const struct {
        const char *calls;
        int error, unread;
        const char *notes, *words;
    } rows[] = {
        {"open */keyframes/*", EIO, E_IO, "k10 k20", "10.mdb"},
        {"open */keyframes/*", EACCES, E_DENIED, "", "10.mdb"},
        {"open */keyframes/*", ENOENT, 0, "", ""},
        {"opendir *", EIO, E_IO, "", "keyframes"},
        {"mdb_cursor_open *11.mdb", EACCES, E_DENIED, "", "11.mdb"},
    };
    small_log(t);
    assert_ok(t, write_keyframe(t, 1));
    assert_ok(t, write_keyframe(t, 2));
    struct scrub *c = scrub_new(t->store);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        fail_always(rows[i].calls, rows[i].error);
        assert_string_equal(scrub_round(t, c), rows[i].notes);
        assert_int_equal(scrub_report(c)->last.unread.code, rows[i].unread);
        assert_true(strstr(scrub_report(c)->last.unread.text, rows[i].words));
    }
    failing_calls_end();
    struct record_base base = base_of(20);
    base.term++;
    record_base_seal(&base);
    replace_base(t, 21, base);
    assert_string_equal(scrub_round(t, c), "s11 s21");
    compress_segment(t, 11);
    damage_pages(t, 11);
    damage_pages(t, 1);
    assert_ok(t, read_entry(t, 1));
    take_notes(t);
    assert_string_equal(scrub_round(t, c), "s1 s11");
    scrub_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(a_verification_has_a_line_for_each_file),
        small_story(a_check_reads_the_tail_that_is_not_known_to_be_good),
        small_story(plain_reads_tell_damage_from_a_failing_disk),
        small_story(the_checking_process_leaves_nothing_behind),
        small_story(opening_says_why_it_refuses_a_directory),
        small_story(only_a_reader_tries_to_open_twice),
        small_story(a_deferred_check_runs_once_and_skips_what_was_read),
        small_story(opening_checks_the_newest_eight_segments),
        small_story(another_directory_under_the_same_name_is_not_the_own_one),
        small_story(each_step_of_the_scrub_returns_what_it_has_read),
        repair_story(the_scrub_notes_what_a_repair_may_mend),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
