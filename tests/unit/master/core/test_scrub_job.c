/* When the scrub reads which file, in virtual time. */
#include "store/scratch.h"

#include "base/files.h"
#include "master/core/core_internal.h"
#include "store/repair.h"

enum { MINUTE_MS = 60 * 1000, ENTRIES = 8000, TICK_MS = 100 };

static struct core core;
static uint64_t clock_ms;
static unsigned newest_checks;

static uint64_t read_clock(struct host *host)
{
    (void)host;
    return clock_ms;
}

static void run_step(struct bulk *bulk, struct bulk_job *job)
{
    (void)bulk;
    job->work(job);
    job->done(job, 0);
}

static void run_check(struct disk *disk, struct disk_job *job)
{
    (void)disk;
    newest_checks++;
    job->done(job, job->call(job, core.store));
}

/* With so short a pause between rounds, the budget covers only a few kilobytes. */
static void start(struct scratch *t, uint64_t period_ms)
{
    static struct host host = {.monotonic_ms = read_clock};
    static struct bulk bulk = {run_step};
    static struct disk disk = {.submit = run_check};
    scrub_job_free(core.scrub);
    clock_ms = 1000;
    newest_checks = 0;
    core.host = &host;
    core.store = t->store;
    core.options = (struct core_options){.bulk = &bulk,
                                         .disk = &disk,
                                         .scrub_bytes_s = 8 << 20,
                                         .scrub_round_ms = TICK_MS,
                                         .scrub_period_ms = period_ms};
    core.scrub = scrub_job_new(&core);
}

static void stop(void)
{
    scrub_job_free(core.scrub);
    core.scrub = NULL;
}

static void make_log(struct scratch *t, uint64_t entries)
{
    t->options.no_sync = true;
    scratch_open(t);
    scratch_append(t, 1, entries, 1, 50);
}

static struct gate_scrub report(void)
{
    struct gate_scrub out;
    scrub_job_report(core.scrub, &out);
    return out;
}

static void run(uint64_t ms)
{
    for (uint64_t end_ms = clock_ms + ms; clock_ms < end_ms; clock_ms += TICK_MS)
        scrub_job_tick(core.scrub);
}

/* Returns the time until the current round ends. */
static uint64_t finish_round(void)
{
    const uint64_t began_ms = clock_ms, rounds = report().rounds;
    while (report().rounds == rounds) {
        run(TICK_MS);
        assert_true(clock_ms - began_ms < 60ull * MINUTE_MS);
    }
    return clock_ms - began_ms;
}

static char *position_file(struct scratch *t)
{
    return mem_printf("%s/scrub", t->dir);
}

static void later_rounds_keep_to_the_budget_and_the_period(void **state)
{
    struct scratch *t = *state;
    make_log(t, ENTRIES);
    start(t, 1000ull * MINUTE_MS);
    assert_in_range(finish_round(), 0, 10000);
    assert_in_range(finish_round(), 2 * MINUTE_MS, 5 * MINUTE_MS); /* It reads about 10 MB. */
    core.options.scrub_period_ms = MINUTE_MS;
    assert_in_range(finish_round(), MINUTE_MS * 3 / 4, MINUTE_MS);
    assert_int_equal(report().segments, scratch_count(t, "log", ".mdb") - 1);
    stop();
}

static void a_small_directory_never_rests_and_has_no_position(void **state)
{
    struct scratch *t = *state;
    mem_auto char *file = position_file(t);
    make_log(t, ENTRIES);
    start(t, 1000ull * MINUTE_MS);
    core.options.scrub_round_ms = 0;
    finish_round();
    assert_in_range(finish_round(), 5 * MINUTE_MS, 5 * MINUTE_MS + 10000);
    assert_false(files_exists(file));
    stop();
}

static void frequent_restarts_do_not_postpone_a_round(void **state)
{
    struct scratch *t = *state;
    make_log(t, ENTRIES);
    const unsigned files = scratch_count(t, "log", ".mdb");
    unsigned starts = 0;
    start(t, 1000ull * MINUTE_MS);
    finish_round();
    do {
        start(t, 1000ull * MINUTE_MS);
        run(2500);
        assert_in_range(++starts, 1, files + 1);
    } while (!report().rounds);
    assert_true(starts > files / 2);
    assert_int_equal(report().segments, files - 1);
    stop();
}

static void a_damaged_or_missing_position_starts_a_first_round(void **state)
{
    struct scratch *t = *state;
    mem_auto char *file = position_file(t);
    make_log(t, ENTRIES);
    start(t, 1000ull * MINUTE_MS);
    finish_round();
    for (int is_missing = 0; is_missing < 2; is_missing++) {
        if (is_missing)
            assert_int_equal(unlink(file), 0);
        else
            scratch_flip(file, 3, 1);
        start(t, 1000ull * MINUTE_MS);
        assert_in_range(finish_round(), 0, 10000);
        assert_int_equal(report().segments, scratch_count(t, "log", ".mdb") - 1);
    }
    stop();
}

static size_t count_notes(struct scratch *t)
{
    size_t count;
    mem_free(store_list_damage(t->store, &count));
    return count;
}

static void a_new_file_is_checked_once_while_the_round_rests(void **state)
{
    enum { LONG_LOG = 5 * ENTRIES };
    struct scratch *t = *state;
    mem_auto uint64_t *firsts = NULL;
    size_t count;
    make_log(t, LONG_LOG);
    start(t, 1000ull * MINUTE_MS);
    finish_round();
    scratch_append(t, LONG_LOG + 1, LONG_LOG + 1500, 1, 50);
    mem_auto char *log = mem_printf("%s/log", t->dir);
    assert_ok(t, files_numbers(log, ".mdb", &firsts, &count, &t->err));
    mem_auto char *sealed = mem_printf("%s/%020" PRIu64 ".mdb", log, firsts[count - 2]);
    for (uint64_t page = 2; page < scratch_size(sealed) / 4096; page++)
        scratch_flip(sealed, page * 4096 + 10, 0x40);
    run(6ull * MINUTE_MS);
    assert_int_equal(count_notes(t), 1);
    store_clear_damage(t->store, DAMAGE_SEGMENT, firsts[count - 2]);
    run(5ull * MINUTE_MS);
    assert_int_equal(count_notes(t), 0);
    assert_int_equal(report().rounds, 1);
    assert_int_equal(newest_checks, 3);
    stop();
}

static void a_restart_finds_unrepaired_damage_again(void **state)
{
    struct scratch *t = *state;
    mem_auto char *first = mem_printf("%s/log/%020d.mdb", t->dir, 1);
    make_log(t, ENTRIES);
    start(t, 1000ull * MINUTE_MS);
    finish_round();
    for (uint64_t page = 2; page < scratch_size(first) / 4096; page++)
        scratch_flip(first, page * 4096 + 10, 0x40);
    for (unsigned starts = 0; starts < 4; starts++) {
        store_clear_damage(t->store, DAMAGE_SEGMENT, 1);
        start(t, 1000ull * MINUTE_MS);
        run(3000);
        assert_int_equal(count_notes(t), 1);
    }
    stop();
}

static void an_unreadable_file_ends_the_rests(void **state)
{
    struct scratch *t = *state;
    mem_auto char *dir = mem_printf("%s/keyframes", t->dir), *away = mem_printf("%s/away", t->dir);
    make_log(t, ENTRIES);
    start(t, 1000ull * MINUTE_MS);
    assert_int_equal(rename(dir, away), 0);
    finish_round();
    assert_true(core.health_problems.of[HEALTH_UNSCRUBBED].effects);
    assert_int_equal(rename(away, dir), 0);
    assert_in_range(finish_round(), 0, 15000);
    assert_false(core.health_problems.of[HEALTH_UNSCRUBBED].effects);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(later_rounds_keep_to_the_budget_and_the_period),
        story(a_small_directory_never_rests_and_has_no_position),
        story(frequent_restarts_do_not_postpone_a_round),
        story(a_damaged_or_missing_position_starts_a_first_round),
        story(a_new_file_is_checked_once_while_the_round_rests),
        story(a_restart_finds_unrepaired_damage_again),
        story(an_unreadable_file_ends_the_rests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
