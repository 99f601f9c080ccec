/* A read that the disk fails is reported as such, and never as damage, as the end of the log or as a wrong answer. */
#include "store/sweep.h"

#include "store/room.h"
#include "store/state/ages.h"

static void mixed_log(struct scratch *t)
{
    small_log(t);
    compress_segment(t, 1);
    assert_ok(t, store_text_set(t->store, "clock-steps", STR("\x0f\0\0\0\0\0\0\0"), &t->err));
    expect_log(t, 1, 30);
}

static int scan(struct scratch *t)
{
    struct store_cursor *c = NULL;
    struct record r;
    int rc = store_cursor_open(t->store, 1, &c, &t->err);
    for (uint64_t i = 1; !rc && i <= 30; i++)
        if (!(rc = store_cursor_next(c, &r, &t->err)))
            assert_true(entry_same(&r, &link_of(i)->record));
    store_cursor_close(c);
    return rc;
}

static void check_scan(struct scratch *t, bool has_succeeded)
{
    (void)has_succeeded;
    assert_ok(t, scan(t));
}

static void a_scan_works_again_after_a_failure(void **state)
{
    struct scratch *t = *state;
    mixed_log(t);
    sweep(t, .prepare = small_reopen, .run = scan, .check = check_scan);
}

static int search(struct scratch *t)
{
    uint64_t n;
    struct digest chain;
    int rc = store_find_revision(t->store, 46, &n, &t->err);
    if (!rc) assert_int_equal(n, 15);
    if (!rc && !(rc = store_find_time(t->store, 1000135, &n, &t->err))) assert_int_equal(n, 13);
    if (!rc && !(rc = store_find_older(t->store, 1000175, &n, &t->err))) assert_int_equal(n, 17);
    if (!rc && !(rc = store_term_at(t->store, 12, &n, &t->err))) assert_int_equal(n, 1);
    if (!rc && !(rc = store_chain_at(t->store, 12, &chain, &t->err)))
        assert_true(digest_equal(&chain, &link_of(12)->chain));
    if (!rc && !(rc = store_chain_after(t->store, 13, &chain, &t->err)))
        assert_true(digest_equal(&chain, &link_of(13)->chain));
    if (!rc && !(rc = store_find_bytes(t->store, 0, &n, &t->err))) assert_int_equal(n, 30);
    return rc ? rc : store_check_drop_space(t->store, 15, 1 << 30, &t->err);
}

static int search_ages(struct scratch *t)
{
    const struct age_limit limit = {
        .revision = 36, .time_ms = 1000020, .next_revision = 60, .next_ms = 1000140};
    uint64_t index;
    int64_t ms;
    int rc = store_find_aged(t->store, &limit, &index, &t->err);
    if (!rc) assert_int_equal(index, 14);
    if (!rc && !(rc = store_find_pauses(t->store, 1060250, &ms, &t->err))) assert_int_equal(ms, 0);
    return rc;
}

static void a_search_has_the_right_answer_or_none(void **state)
{
    struct scratch *t = *state;
    mixed_log(t);
    sweep(t, .run = search);
    sweep(t, .run = search_ages);
}

static int verify(struct scratch *t)
{
    return store_verify(t->store, NULL, NULL, &t->err);
}

static void a_verification_that_could_not_read_everything_does_not_pass(void **state)
{
    struct scratch *t = *state;
    mixed_log(t);
    assert_ok(t, write_keyframe(t, 30));
    sweep(t, .run = verify, .optional = "open */lock");
}

static int open_synced(struct scratch *t)
{
    struct store_options options = t->options;
    options.no_sync = false;
    return store_open(&t->store, &options, &t->err);
}

static void remove_directory(struct scratch *t)
{
    small_close(t);
    scratch_remove(t->dir);
}

static void check_created(struct scratch *t, bool has_succeeded)
{
    if (!has_succeeded) scratch_open(t);
    expect_log(t, 1, 0);
}

static void a_directory_whose_creation_failed_can_be_created_again(void **state)
{
    struct scratch *t = *state;
    sweep(t, .prepare = remove_directory, .run = open_synced, .check = check_created,
          .optional = "@(ftruncate|pwrite) */lock|*/ballast|*-lock");
    assert_calls_in_order("mkdir */log", "mkdir */keyframes", "rename */slots", "rename *01.mdb",
                          "fsync */log", "fsync */logship-store-??????", "open */committed");
}

static void leave_leftovers(struct scratch *t)
{
    small_close(t);
    file_put(path_of(t, "log/a.tmp"), "", 0);
    file_put(path_of(t, "log/a.tmp-lock"), "", 0);
    file_put(path_of(t, "keyframes/1.tmp"), "", 0);
}

static void check_opened(struct scratch *t, bool has_succeeded)
{
    if (!has_succeeded) scratch_open(t);
    expect_log(t, 1, 10);
    assert_int_equal(store_committed_get(t->store), 5);
    assert_string_equal(listing(t, "log"), "1.mdb");
    assert_string_equal(listing(t, "keyframes"), "");
}

static void a_failed_start_loses_nothing(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    scratch_append(t, 1, 10, 1, 10);
    store_committed_set(t->store, 5);
    for (int repairs = 0; repairs < 2; repairs++) {
        t->options.repairs = repairs;
        sweep(t, .prepare = leave_leftovers, .run = open_synced, .check = check_opened,
              .optional = "@(ftruncate|pwrite) */lock|*/ballast");
        assert_calls_in_order("fdatasync *01.mdb", "fsync */log", "fsync */keyframes",
                              "fsync */logship-store-??????");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(a_scan_works_again_after_a_failure),
        small_story(a_search_has_the_right_answer_or_none),
        small_story(a_verification_that_could_not_read_everything_does_not_pass),
        small_story(a_directory_whose_creation_failed_can_be_created_again),
        small_story(a_failed_start_loses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
