/* Tests which followers could lead, from what they report. */
#include "master/sites/sites_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* The first three arguments list the addresses that the followers a, b and c cannot reach. */
static bool could_elect(const char *a, const char *b, const char *c, bool listen)
{
    const char *const unreached[] = {a, b, c};
    struct site_report reports[3] = {{.at.peer = "a"}, {.at.peer = "b"}, {.at.peer = "c"}};
    const struct site_report *const all[] = {&reports[0], &reports[1], &reports[2]};
    for (unsigned i = 0; i < 3; i++) {
        struct site_fitness *f = &reports[i].fitness;
        f->listening_ms = listen;
        snprintf(f->unreached, sizeof f->unreached, "%s", unreached[i]);
    }
    return site_fitness_check_links(all, 3, 3, NULL) == 0;
}

static void a_majority_must_be_connected_in_both_directions(void **state)
{
    (void)state;
    assert_true(could_elect("", "", "", true));
    assert_true(could_elect("b c ", "a ", "a ", true));
    assert_false(could_elect("b ", "a ", "a b ", true));
    assert_false(could_elect("b ", "c ", "a ", true));
}

static void older_followers_do_not_listen_but_report_a_full_disk(void **state)
{
    (void)state;
    const struct site_report full = {.problems = "the disk with its data is nearly full. Unless"},
                             filling = {.problems = "a tenth of the disk with its data is free"};
    assert_true(could_elect("b c ", "a c ", "a b ", false));
    assert_int_equal(site_fitness_check("a", &full, NULL), E_CLOSED);
    assert_int_equal(site_fitness_check("a", &filling, NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_majority_must_be_connected_in_both_directions),
        cmocka_unit_test(older_followers_do_not_listen_but_report_a_full_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
