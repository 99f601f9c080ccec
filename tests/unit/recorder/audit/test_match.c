/* Simulates several users who write one object, and checks the matcher against what really happened. */
#include "store/scratch.h"

#include "recorder/audit/held_writes.h"

enum { REQUESTS = 40, SEEDS = 100, USERS = 3 };

/* The shares are percentages of the requests. */
struct conditions {
    unsigned pause_ms, jitter_ms;
    unsigned with_response, updates, without_effect, stamped, late, after_gap;
    bool omits_a_user, stalls, skews;
};

struct simulation {
    uint64_t random;
    struct seen_change changes[REQUESTS];
    uint64_t authors[REQUESTS];
    size_t count;
    struct buf writes;
};

static int64_t below(struct simulation *s, unsigned n)
{
    s->random = s->random * 6364136223846793005ULL + 1442695040888963407ULL;
    return (int64_t)((s->random >> 33) % n);
}

static bool chance(struct simulation *s, unsigned percent)
{
    return below(s, 100) < percent;
}

static void simulate(struct simulation *s, const struct conditions *k)
{
    int64_t now_ms = 1000000000, seen_ms = 0, skew_ms = k->skews ? below(s, 120000) - 60000 : 0;
    int64_t offset_ms = skew_ms + below(s, 1000);
    uint64_t version = 100;
    for (int i = 0; i < REQUESTS; i++) {
        now_ms += 1 + k->pause_ms + below(s, k->jitter_ms);
        struct audited_write w = {.verb = WRITE_CHANGE, .user = "someone", .id = {{(uint8_t)i}}};
        w.start_ms = now_ms - below(s, 50);
        w.end_ms = now_ms + below(s, chance(s, 5) ? 800 : 50);
        w.identity = (uint64_t)below(s, USERS);
        w.manager = 1 + (uint64_t)below(s, 2);
        if (chance(s, k->updates)) w.precondition = version;
        if (!chance(s, k->without_effect)) {
            int64_t lag_ms = below(s, k->stalls && chance(s, 10) ? 25000 : 300);
            if (now_ms + lag_ms > seen_ms) seen_ms = now_ms + lag_ms;
            struct seen_change c = {.type = EVENT_UPDATED,
                                    .previous = version,
                                    .time_ms = seen_ms + skew_ms,
                                    .offset_ms = offset_ms,
                                    .has_offset = true};
            c.version = version += 1 + (uint64_t)below(s, 9);
            if (chance(s, k->stamped)) {
                c.stamp_ms = now_ms - now_ms % 1000;
                c.manager = w.manager;
            }
            if (chance(s, k->late)) c.how = OBSERVED_LATE;
            if (chance(s, k->after_gap)) c.how = OBSERVED_AFTER_GAP;
            if (c.how) c.time_ms += below(s, 60000);
            s->authors[s->count] = w.identity;
            s->changes[s->count++] = c;
        }
        if (chance(s, k->with_response)) w.result = version;
        for (int copies = 1 + chance(s, 10); copies && (w.identity || !k->omits_a_user); copies--)
            buf_append(&s->writes, &w, sizeof w);
    }
}

/* Fails if anyone is named wrongly, and returns the percentage of the changes that have a name. */
static size_t named_share(struct conditions k)
{
    size_t named = 0, all = 0;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        struct simulation s = {.random = seed};
        struct match matches[REQUESTS];
        simulate(&s, &k);
        size_t count = held_writes_sort(&s.writes);
        match_changes(s.changes, s.count, (struct audited_write *)s.writes.data, count, matches);
        for (size_t i = 0; i < s.count; i++, all++) {
            if (matches[i].grade != GRADE_ONLY && matches[i].grade != GRADE_EXACT) continue;
            if (matches[i].write->identity != s.authors[i])
                fail_msg("seed %u: change %zu names the wrong user", seed, i);
            named++;
        }
        buf_free(&s.writes);
    }
    return all ? 100 * named / all : 0;
}

#define NAMED(...) named_share((struct conditions){__VA_ARGS__})

static void separate_changes_are_all_named(void **state)
{
    (void)state;
    assert_int_equal(NAMED(3000, 9000, .stamped = 50, .skews = true), 100);
}

static void versions_tell_busy_writers_apart(void **state)
{
    (void)state;
    assert_int_equal(NAMED(0, 20, .with_response = 100, .updates = 30, .stalls = true), 100);
    assert_in_range(NAMED(0, 500, .with_response = 100, .without_effect = 40), 80, 100);
    assert_int_equal(NAMED(0, 20, .updates = 100), 100);
}

static void a_complete_log_never_names_a_wrong_user(void **state)
{
    (void)state;
    for (unsigned jitter_ms = 30; jitter_ms <= 30000; jitter_ms *= 10)
        for (unsigned share = 0; share <= 100; share += 50)
            NAMED(0, jitter_ms, share, .updates = 20, .without_effect = 30, .stamped = 50,
                  .late = 5, .after_gap = 5, .stalls = true, .skews = true);
}

static void the_changes_of_an_omitted_user_go_to_nobody(void **state)
{
    (void)state;
    for (unsigned jitter_ms = 30; jitter_ms <= 30000; jitter_ms *= 10)
        for (unsigned share = 0; share <= 100; share += 50)
            NAMED(0, jitter_ms, share, .updates = 20, .stamped = 50, .omits_a_user = true,
                  .skews = true);
    /* A request without effect can pass for a change without a record, but only within four seconds of it. */
    assert_in_range(NAMED(4000, 9000, 50, .without_effect = 30, .omits_a_user = true), 30, 67);
}

static void a_delayed_timeout_withdraws_a_name(void **state)
{
    const struct seen_change c = {EVENT_UPDATED, .version = 5, .time_ms = 9000, .grade = GRADE_ONLY,
                                  .identity = 1};
    const struct audited_write writes[] = {
        {8900, 8950, .identity = 1, .verb = WRITE_CHANGE, .user = "ann"},
        {8900, 40000, .arrived_ms = 31000, .identity = 2, .verb = WRITE_CHANGE,
         .only_competes = true, .user = "bob"}};
    struct match m;
    (void)state;
    for (size_t count = 1; count <= 2; count++) {
        match_changes(&c, 1, writes, count, &m);
        assert_int_equal(match_next_grade(&c, &m), count == 1 ? GRADE_ONLY : GRADE_SEVERAL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(separate_changes_are_all_named),
        cmocka_unit_test(versions_tell_busy_writers_apart),
        cmocka_unit_test(a_complete_log_never_names_a_wrong_user),
        cmocka_unit_test(the_changes_of_an_omitted_user_go_to_nobody),
        cmocka_unit_test(a_delayed_timeout_withdraws_a_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
