/* Which changes are called the cause: by examples, and by properties of random ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "history/diagnosis/causes/rank.h"

enum { MOST = 12, SEEDS = 3000 };
static const char things[4], *const authors[] = {"ann", "bob", "cy"};

static struct candidate by(const char *author, uint64_t revision, int weight, int object)
{
    return (struct candidate){.revision = revision,
                              .object = &things[object],
                              .rule = things,
                              .author = str_of(author),
                              .weight = weight};
}

static void evidence_beats_closeness(void **state)
{
    struct candidate c[] = {by("bob", 9, WEIGHT_NONE, 0), by("cy", 8, WEIGHT_CONNECTED, 1),
                            by("ann", 1, WEIGHT_FITS, 2)};
    (void)state;
    assert_int_equal(rank_candidates(c, 3), 3);
    for (int i = 0; i < 3; i++) assert_int_equal(c[i].standing, i);
    assert_int_equal(c[0].revision, 1);
}

static void equal_evidence_short_of_proof_names_nobody(void **state)
{
    struct candidate weak[] = {by("ann", 1, WEIGHT_STRONG, 0), by("bob", 2, WEIGHT_STRONG, 1)};
    struct candidate proven[] = {by("ann", 1, WEIGHT_PROOF, 0), by("bob", 2, WEIGHT_PROOF, 1)};
    (void)state;
    rank_candidates(weak, 2);
    rank_candidates(proven, 2);
    assert_int_equal(weak[0].standing, STANDING_POSSIBLE);
    assert_int_equal(proven[1].standing, STANDING_LIKELY);
}

static void of_the_same_deed_the_last_counts(void **state)
{
    struct candidate c[] = {by("ann", 1, WEIGHT_PROOF, 0), by("bob", 2, WEIGHT_PROOF, 0),
                            by("bob", 2, WEIGHT_NONE, 0)};
    (void)state;
    assert_int_equal(rank_candidates(c, 3), 2);
    assert_true(c[0].revision == 2 && c[0].standing == STANDING_LIKELY);
    assert_int_equal(c[1].standing, STANDING_POSSIBLE);
}

static unsigned draw(uint64_t *seed, unsigned below)
{
    *seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)(*seed >> 33) % below;
}

static void check_ranked(const struct candidate *c, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        assert_true(!i || c[i - 1].standing <= c[i].standing);
        assert_int_equal(c[i].standing == STANDING_SAME_TIME, c[i].weight == WEIGHT_NONE);
        if (c[i].standing != STANDING_LIKELY) continue;
        assert_true(c[i].weight >= WEIGHT_FITS);
        assert_true(c[i].weight >= WEIGHT_PROOF || str_eq(c[i].author, c[0].author));
        for (size_t k = 0; k < count; k++) assert_true(c[k].weight <= c[i].weight);
    }
}

/* Neither the order in which changes are found nor innocent ones, however close, make a difference. */
static void random_changes(void **state)
{
    static const int weights[] = {WEIGHT_NONE, WEIGHT_CONNECTED, WEIGHT_FITS, WEIGHT_STRONG,
                                  WEIGHT_PROOF};
    unsigned explained = 0;
    (void)state;
    for (uint64_t n = 1; n <= SEEDS; n++) {
        uint64_t seed = n;
        struct candidate plain[MOST], crowded[2 * MOST];
        size_t count = 1 + draw(&seed, MOST);
        for (size_t i = 0; i < count; i++) {
            const char *author = authors[draw(&seed, 3)];
            int weight = weights[draw(&seed, 5)];
            plain[i] = by(author, i + 1, weight, (int)draw(&seed, 4));
            plain[i].size = weight ? draw(&seed, 2) : 0;
            crowded[2 * count - 1 - i] = plain[i];
            crowded[i] =
                by("innocent", 100 + i, draw(&seed, 2) ? WEIGHT_CONNECTED : WEIGHT_NONE, 0);
        }
        check_ranked(plain, rank_candidates(plain, count));
        check_ranked(crowded, rank_candidates(crowded, 2 * count));
        explained += plain[0].standing == STANDING_LIKELY;
        for (size_t i = 0; i < count; i++)
            if ((plain[i].standing == STANDING_LIKELY) !=
                    (crowded[i].standing == STANDING_LIKELY) ||
                (plain[i].standing == STANDING_LIKELY && plain[i].revision != crowded[i].revision))
                fail_msg("seed %d", (int)n);
    }
    assert_in_range(explained, SEEDS / 2, SEEDS - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(evidence_beats_closeness),
        cmocka_unit_test(equal_evidence_short_of_proof_names_nobody),
        cmocka_unit_test(of_the_same_deed_the_last_counts),
        cmocka_unit_test(random_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
