/* Random sequences of writes, backups and restores: revisions never go backwards. SEED=N repeats one sequence. */
#include "history/backup/single/revision_bound.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

enum { SEEDS = 3000, STEPS = 40, HOUR_MS = 3600 * 1000 };
static const int64_t birth_ms = INT64_C(1798000000000);

struct history {
    unsigned seed, random;
    int64_t now_ms;              /* the true time */
    int64_t clock_error_ms;      /* of the machine on which the cluster runs */
    struct revision_sample last; /* the newest change, by that machine's clock */
    uint64_t highest;            /* of all revisions that were ever issued */
    struct revision_sample backups[STEPS + 1];
    unsigned backup_count;
};

static int64_t below(struct history *h, int64_t limit)
{
    return ((int64_t)rand_r(&h->random) << 31 | rand_r(&h->random)) % limit;
}

/* Milliseconds are as likely as months. */
static int64_t some_duration_ms(struct history *h)
{
    return 1 + below(h, INT64_C(1) << below(h, 34));
}

static void issue(struct history *h, uint64_t revision)
{
    h->last = (struct revision_sample){revision, h->now_ms + h->clock_error_ms};
    if (revision > h->highest) h->highest = revision;
}

static void run_and_back_up(struct history *h, int64_t most_per_ms)
{
    int64_t duration_ms = some_duration_ms(h);
    h->now_ms += duration_ms;
    issue(h, h->last.revision + 1 + (uint64_t)below(h, duration_ms * most_per_ms));
    if (!h->backup_count || below(h, 2)) h->backups[h->backup_count++] = h->last;
}

static struct history history_begin(unsigned seed)
{
    struct history h = {.seed = seed, .random = seed, .now_ms = birth_ms};
    run_and_back_up(&h, 1);
    return h;
}

static struct revision_sample some_backup(struct history *h)
{
    h->now_ms += some_duration_ms(h);
    return h->backups[below(h, h->backup_count)];
}

static void continue_after(struct history *h, uint64_t bound)
{
    if (bound < h->highest)
        fail_msg("seed %u: a restore continues after %llu, but %llu was issued", h->seed,
                 (unsigned long long)bound, (unsigned long long)h->highest);
    issue(h, bound);
}

/* Earlier builds added the age of the backup and an hour, which could go backwards. */
static void restore_with_an_earlier_build(struct history *h)
{
    struct revision_sample backup = some_backup(h);
    issue(h, backup.revision + (uint64_t)(h->now_ms - backup.time_ms + HOUR_MS) * 1000);
}

static void for_each_seed(void (*play)(struct history *h))
{
    const char *given = getenv("SEED");
    unsigned first = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    for (unsigned seed = first; seed < first + (given ? 1 : SEEDS); seed++) {
        struct history h = history_begin(seed);
        play(&h);
    }
}

/* Each restore is on a new machine, so it knows nothing but its backup and the time. */
static void play_with_right_clocks(struct history *h)
{
    int64_t upgrade_at = below(h, STEPS / 2);
    for (int step = 0; step < STEPS; step++) {
        if (below(h, 2)) {
            run_and_back_up(h, REVISIONS_PER_MS);
        } else if (step < upgrade_at) {
            restore_with_an_earlier_build(h);
        } else {
            struct revision_sample backup = some_backup(h);
            continue_after(h, revision_bound(backup, h->now_ms));
        }
    }
    assert_true(h->highest < UINT64_C(1) << 53);
}

/* The directory of the last master is still there, and tells its newest change. */
static void play_with_wrong_clocks(struct history *h)
{
    for (int step = 0; step < STEPS; step++) {
        if (below(h, 2)) {
            run_and_back_up(h, REVISIONS_PER_MS);
            continue;
        }
        struct revision_sample backup = some_backup(h);
        const int64_t errors_ms[] = {0, some_duration_ms(h), -some_duration_ms(h), -h->now_ms};
        h->clock_error_ms = errors_ms[below(h, 4)];
        uint64_t by_backup = revision_bound(backup, h->now_ms + h->clock_error_ms);
        uint64_t by_directory = revision_bound(h->last, h->now_ms + h->clock_error_ms);
        continue_after(h, by_backup > by_directory ? by_backup : by_directory);
    }
}

static void restores_on_new_machines_need_only_right_clocks(void **state)
{
    (void)state;
    for_each_seed(play_with_right_clocks);
}

static void restores_on_one_machine_survive_any_clock(void **state)
{
    (void)state;
    for_each_seed(play_with_wrong_clocks);
}

static void a_clock_that_is_known_to_be_wrong_leaves_room_for_lost_changes(void **state)
{
    (void)state;
    const uint64_t hour = (uint64_t)HOUR_MS * REVISIONS_PER_MS;
    const struct revision_sample restored = {(uint64_t)birth_ms * REVISIONS_PER_MS, birth_ms};
    const struct revision_sample ahead = {2 * restored.revision, birth_ms};
    assert_true(revision_bound(restored, 0) >= restored.revision + hour);
    assert_true(revision_bound(restored, -1) >= restored.revision + hour);
    assert_true(revision_bound(ahead, birth_ms) >= ahead.revision + hour);
    assert_true(revision_bound((struct revision_sample){5, birth_ms}, 0) >= restored.revision);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(restores_on_new_machines_need_only_right_clocks),
        cmocka_unit_test(restores_on_one_machine_survive_any_clock),
        cmocka_unit_test(a_clock_that_is_known_to_be_wrong_leaves_room_for_lost_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
