/* Halving a range of revisions that has gaps, and states that cannot be judged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "client/bisect/search.h"

enum { LAST = 300 };

struct history {
    bool missing[LAST + 1], skipped[LAST + 1];
    uint64_t first_bad;
};

/* As a master does: the first revision from the middle on, or else the last one before it. */
static uint64_t middle_of(const struct history *h, uint64_t from, uint64_t to)
{
    uint64_t found = 0;
    for (uint64_t r = from + 1; r < to && found < from + (to - from) / 2; r++)
        if (!h->missing[r]) found = r;
    return found;
}

static struct search run_search(const struct history *h, unsigned *trials)
{
    struct search s = search_begin(1, LAST);
    for (size_t stretch; search_next(&s, &stretch);) {
        uint64_t r = middle_of(h, s.marks[stretch].revision, s.marks[stretch + 1].revision);
        *trials += r != 0;
        search_record_result(&s, stretch, r,
                             h->skipped[r]       ? SEARCH_SKIP
                             : r >= h->first_bad ? SEARCH_BAD
                                                 : SEARCH_GOOD);
    }
    return s;
}

static void only_skipped_states_lie_between_the_ends(void **state)
{
    const char *text = getenv("SEED");
    unsigned seed = text ? (unsigned)atoi(text) : 1;
    (void)state;
    printf("seed %u\n", seed);
    srand(seed);
    for (int round = 0; round < 1000; round++) {
        struct history h = {.first_bad = 2 + (uint64_t)rand() % (LAST - 1)};
        unsigned trials = 0;
        for (int r = 2; round % 2 && r < LAST; r++) {
            h.missing[r] = rand() % 2;
            h.skipped[r] = rand() % 4 == 0;
        }
        struct search s = run_search(&h, &trials);
        uint64_t good = s.marks[0].revision, bad = s.marks[s.count - 1].revision;
        size_t between = 0;
        assert_true(good < h.first_bad && h.first_bad <= bad);
        for (uint64_t r = good + 1; r < bad; r++) {
            assert_true(h.missing[r] || h.skipped[r]);
            between += !h.missing[r];
        }
        assert_int_equal(s.count, 2 + between);
        if (round % 2 == 0) assert_in_range(trials, 8, 9);
    }
}

static void a_command_that_never_tells_ends_the_search(void **state)
{
    struct history h = {.first_bad = 100};
    unsigned trials = 0;
    (void)state;
    for (int r = 0; r <= LAST; r++) h.skipped[r] = true;
    run_search(&h, &trials);
    assert_int_equal(trials, SEARCH_SKIPS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_skipped_states_lie_between_the_ends),
        cmocka_unit_test(a_command_that_never_tells_ends_the_search),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
