/* Searches by age and by time, and the record of a clock that was set back. */
#include "store/small_log.h"

#include "store/state/ages.h"

/* The time 0 stands for an entry without events. */
static int append_at(struct scratch *t, int64_t time_ms)
{
    const uint64_t index = store_bounds(t->store).last_index + 1;
    return store_append(
        t->store,
        &(struct record){.index = index, .first_revision = time_ms ? index : 0, .time_ms = time_ms},
        1, &t->err);
}

static void the_furthest_of_the_three_limits_counts(void **state)
{
    struct scratch *t = *state;
    const struct {
        struct age_limit limit;
        uint64_t index;
    } rows[] = {
        {{0}, 0},
        {{.revision = 5}, 0},
        {{.revision = 6}, 2},
        {{.revision = 35}, 10},
        {{.revision = 999}, 30},
        {{.revision = 12, .time_ms = 1000050}, 5},
        {{.revision = 18, .time_ms = 1000050}, 6},
        {{.next_revision = 24, .next_ms = 1000070}, 7},
        {{.next_revision = 24, .next_ms = 1000090}, 8},
    };
    uint64_t index = 99;
    empty_log(t);
    assert_ok(t, store_find_aged(t->store, &rows[4].limit, &index, &t->err));
    assert_int_equal(index, 0);
    small_log(t);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        assert_ok(t, store_find_aged(t->store, &rows[i].limit, &index, &t->err));
        assert_int_equal(index, rows[i].index);
    }
}

static void pauses_count_until_as_much_time_has_passed_again(void **state)
{
    struct scratch *t = *state;
    enum { MINUTE = 60 * 1000 };
    /* The log has an entry every 50 seconds for `since`, and before that a pause. It ended `idle` ago. */
    const struct {
        int64_t pause, since, idle, found;
    } rows[] = {
        {0, 0, MINUTE - 1, 0},
        {0, 0, MINUTE, MINUTE},
        {10 * MINUTE, 5 * MINUTE, 0, 10 * MINUTE},
        {10 * MINUTE, 5 * MINUTE, 100 * MINUTE, 110 * MINUTE},
        {20 * MINUTE, 55 * MINUTE, 0, 20 * MINUTE},
        {20 * MINUTE, 60 * MINUTE, 0, 0},
        {70 * MINUTE, 70 * MINUTE, 0, 0},
        {71 * MINUTE, 70 * MINUTE, 0, 71 * MINUTE},
        {10 * MINUTE, 0, -3 * MINUTE, 7 * MINUTE},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const int64_t resumed = 1000000000;
        int64_t found = -1;
        empty_log(t);
        assert_ok(t, append_at(t, resumed - rows[i].pause));
        assert_ok(t, append_at(t, 0));
        for (int64_t ms = 0; ms <= rows[i].since; ms += 50000)
            assert_ok(t, append_at(t, resumed + ms));
        assert_ok(t, store_find_pauses(t->store, resumed + rows[i].since + rows[i].idle, &found,
                                       &t->err));
        assert_int_equal(found, rows[i].found);
    }
}

static void expect_steps(struct scratch *t, size_t count, uint64_t last)
{
    uint64_t steps[CLOCK_STEPS_MAX + 1];
    size_t n = 99;
    assert_ok(t, clock_steps_read(t->store, steps, COUNT_OF(steps), &n));
    assert_int_equal(n, count);
    if (n) assert_int_equal(steps[n - 1], last);
}

static void a_step_is_measured_against_the_last_entry_that_is_in_the_log(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    assert_ok(t, append_at(t, 50));
    assert_ok(t, append_at(t, 0));
    expect_steps(t, 0, 0);
    small_reopen(t);
    assert_ok(t, append_at(t, 40));
    record_calls("mdb_cursor_open *");
    assert_ok(t, append_at(t, 40));
    assert_int_equal(recorded_calls(), 0);
    expect_steps(t, 1, 3);
    assert_ok(t, append_at(t, 30));
    assert_ok(t, store_truncate(t->store, 3, &t->err));
    assert_ok(t, append_at(t, 45));
    fail_once("mdb_txn_commit *", ENOSPC);
    assert_int_equal(append_at(t, 90), E_FULL);
    assert_ok(t, append_at(t, 46));
    fail_once("open */clock-steps", EIO);
    assert_ok(t, append_at(t, 20));
    assert_ok(t, store_reset(t->store, 9, 0, &(struct digest){0}, &t->err));
    assert_ok(t, append_at(t, 10));
    expect_steps(t, 1, 3);
    t->options.repairs = true;
    small_reopen(t);
    assert_ok(t, append_at(t, 90));
    assert_ok(t, store_end_at(t->store, 10, &t->err));
    assert_ok(t, append_at(t, 20));
    expect_steps(t, 1, 3);
}

static void the_oldest_step_makes_room_for_a_new_one(void **state)
{
    struct scratch *t = *state;
    uint64_t steps[CLOCK_STEPS_MAX];
    empty_log(t);
    for (size_t i = 0; i < COUNT_OF(steps); i++) steps[i] = htole64(i + 1);
    file_put(path_of(t, "clock-steps"), steps, sizeof steps);
    assert_ok(t, store_reset(t->store, 2000, 0, &(struct digest){0}, &t->err));
    assert_ok(t, append_at(t, 2));
    assert_ok(t, append_at(t, 1));
    expect_steps(t, CLOCK_STEPS_MAX, 2002);
}

static void searches_by_time_agree_with_a_scan(void **state)
{
    struct scratch *t = *state;
    const int64_t times[] = {0, 3, 5, 0, 2, 2, 8, 7, 0, 0, 9, 12, 1};
    empty_log(t);
    for (size_t i = 0; i < COUNT_OF(times); i++) {
        assert_ok(t, append_at(t, times[i]));
        for (int64_t ms = 0; ms <= 12; ms++) {
            uint64_t last = 0, older = 0, found = 0;
            bool has_younger = false;
            for (size_t k = 0; k <= i; k++) {
                has_younger |= times[k] > ms;
                if (times[k] && times[k] <= ms) last = k + 1;
                if (!has_younger) older = last;
            }
            assert_int_equal(store_find_time(t->store, ms, &found, &t->err), last ? 0 : E_NOTFOUND);
            assert_int_equal(found, last);
            assert_ok(t, store_find_older(t->store, ms, &found, &t->err));
            assert_int_equal(found, older);
        }
    }
}

static void a_search_in_an_even_log_needs_few_reads_and_passes_some_damage(void **state)
{
    struct scratch *t = *state;
    uint64_t index;
    empty_log(t);
    for (int64_t ms = 1; ms <= 512; ms++) assert_ok(t, append_at(t, ms));
    record_calls("mdb_txn_begin *");
    for (uint64_t revision = 130; revision < 380; revision += 25)
        assert_ok(t, store_find_revision(t->store, revision, &index, &t->err));
    assert_in_range(recorded_calls(), 10, 50);
    small_log(t);
    damage_entry(t, 16, BAD_CHECKSUM);
    assert_ok(t, store_find_revision(t->store, 48, &index, &t->err));
    assert_int_equal(index, 15);
    assert_ok(t, store_find_revision(t->store, UINT64_MAX, &index, &t->err));
    assert_int_equal(index, 30);
    scratch_append(t, 31, 40, 1, 10);
    fail_always("mdb_cursor_open *", MDB_CORRUPTED);
    assert_int_equal(store_find_revision(t->store, 48, &index, &t->err), E_CORRUPT);
    assert_int_equal(recorded_calls(), 17);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(the_furthest_of_the_three_limits_counts),
        small_story(pauses_count_until_as_much_time_has_passed_again),
        small_story(a_step_is_measured_against_the_last_entry_that_is_in_the_log),
        small_story(the_oldest_step_makes_room_for_a_new_one),
        small_story(searches_by_time_agree_with_a_scan),
        small_story(a_search_in_an_even_log_needs_few_reads_and_passes_some_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
