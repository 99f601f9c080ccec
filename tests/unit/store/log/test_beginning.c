/* store_drop_before: the log loses its beginning and nothing else, whenever it is interrupted. */
#include "store/scratch.h"

#include "base/files.h"

enum { LAST = 1500 };

static void expect_no_damage(void *ctx, bool damage, const char *line)
{
    (void)ctx;
    if (damage) fail_msg("%s", line);
}

static void expect_from(struct scratch *t, uint64_t first, uint64_t last)
{
    struct store_cursor *c;
    assert_int_equal(store_bounds(t->store).first_index, first);
    assert_int_equal(store_cursor_open(t->store, first - 1, &c, NULL), E_GONE);
    scratch_expect(t, first, last, 1);
    assert_ok(t, store_verify(t->store, expect_no_damage, NULL, &t->err));
}

static void fill(struct scratch *t)
{
    scratch_open(t);
    for (uint64_t at = 1; at <= LAST; at += 300) {
        scratch_append(t, at, at + 299, 1, 50);
        assert_ok(t, store_roll(t->store, &t->err));
    }
}

static void the_rest_and_its_chain_stay(void **state)
{
    static const uint64_t firsts[] = {2, 301, 302, 1000, LAST, LAST + 1};
    struct scratch *t = *state;
    fill(t);
    for (size_t i = 0; i < sizeof firsts / sizeof *firsts; i++) {
        struct digest before, after;
        uint64_t bytes = store_log_bytes(t->store);
        assert_ok(t, store_chain_at(t->store, firsts[i] - 1, &before, &t->err));
        assert_ok(t, store_drop_before(t->store, firsts[i], &t->err));
        assert_ok(t, store_drop_before(t->store, firsts[i], &t->err));
        if (i % 2) scratch_reopen(t);
        expect_from(t, firsts[i], LAST);
        assert_ok(t, store_chain_at(t->store, firsts[i] - 1, &after, &t->err));
        assert_true(digest_equal(&before, &after));
        if (firsts[i] == 1000) assert_true(store_log_bytes(t->store) < bytes / 2);
    }
    assert_int_equal(scratch_count(t, "log", ".mdb"), 1);
    scratch_append(t, LAST + 1, LAST + 20, 1, 20);
    assert_int_equal(store_drop_before(t->store, LAST + 10, &t->err), E_BUSY);
    expect_from(t, LAST + 1, LAST + 20);
}

static void write_note(struct scratch *t, uint64_t first)
{
    mem_auto char *path = mem_printf("%s/log/%020" PRIu64 ".first", t->dir, first);
    assert_ok(t, files_replace(path, "", 0, 0600, false, &t->err));
}

static void a_crash_leaves_the_old_log_or_the_new_one(void **state)
{
    struct scratch *t = *state;
    fill(t);
    write_note(t, 700); /* before the rename */
    scratch_reopen(t);
    scratch_expect(t, 1, LAST, 1);
    assert_int_equal(scratch_count(t, "log", ".first"), 0);

    mem_auto char *old = mem_printf("%s/log/%020d.mdb", t->dir, 1),
                  *aside = mem_printf("%s/aside", t->dir);
    assert_int_equal(link(old, aside), 0);
    assert_ok(t, store_drop_before(t->store, 7, &t->err));
    scratch_close(t);
    assert_int_equal(rename(aside, old), 0); /* after it, before the old files are removed */
    write_note(t, 7);
    for (int writes = 0; writes < 2; writes++) {
        const struct store_options options = {.dir = t->dir, .read_only = !writes};
        assert_ok(t, store_open(&t->store, &options, &t->err));
        expect_from(t, 7, LAST);
        assert_int_equal(files_exists(old), !writes);
        scratch_close(t);
    }
}

static void a_reader_goes_on_or_is_told(void **state)
{
    struct scratch *t = *state;
    struct store_cursor *early, *late;
    struct record r;
    fill(t);
    assert_ok(t, store_cursor_open(t->store, 1, &early, &t->err));
    assert_ok(t, store_cursor_open(t->store, 800, &late, &t->err));
    cursor_expect(t, late, 800, 810, 1);
    assert_ok(t, store_drop_before(t->store, 700, &t->err));
    cursor_expect(t, late, 811, LAST, 1);
    assert_int_equal(store_cursor_next(early, &r, NULL), E_GONE);
    store_cursor_close(early);
    store_cursor_close(late);
}

static void a_size_leads_to_an_entry(void **state)
{
    struct scratch *t = *state;
    uint64_t index;
    fill(t);
    uint64_t bytes = store_log_bytes(t->store);
    assert_ok(t, store_find_bytes(t->store, bytes, &index, &t->err));
    assert_int_equal(index, 0);
    assert_ok(t, store_find_bytes(t->store, bytes / 2, &index, &t->err));
    assert_in_range(index, LAST * 4 / 10, LAST * 6 / 10);
}

/* A clock that was far behind must not make the entries before it old. */
static void only_entries_before_the_first_young_one_are_old(void **state)
{
    static const int64_t times[] = {100, 200, 900, 5, 6, 950};
    static const int64_t wanted[][2] = {{99, 0}, {200, 2}, {899, 2}, {900, 5}, {1000, 6}};
    struct scratch *t = *state;
    scratch_open(t);
    for (uint64_t i = 1; i <= sizeof times / sizeof *times; i++) {
        const struct record r = {i, 1, 1, i, times[i - 1], STR("x")};
        assert_ok(t, store_append(t->store, &r, 1, &t->err));
    }
    for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++) {
        uint64_t index;
        assert_ok(t, store_find_older(t->store, wanted[i][0], &index, &t->err));
        assert_int_equal(index, wanted[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(the_rest_and_its_chain_stay),
        story(a_crash_leaves_the_old_log_or_the_new_one),
        story(a_reader_goes_on_or_is_told),
        story(a_size_leads_to_an_entry),
        story(only_entries_before_the_first_young_one_are_old),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
