/* What the options of `logship up` do to a cluster that exists. */
#include "setup/local/settings_change.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define NOT SETTING_NOT_GIVEN

static const struct settings_given nothing = {
    .masters = NOT, .nodes = NOT, .sim_nodes = NOT, .api_port = NOT};

static void a_new_cluster_has_defaults(void **state)
{
    (void)state;
    struct cluster_settings s = settings_new(&nothing);
    assert_true(s.masters == 3 && s.nodes == 2 && s.sim_nodes == 0 && s.api_port == 6443);
    assert_string_equal(s.runtime, "oci");
}

static void what_is_not_given_stays(void **state)
{
    (void)state;
    struct settings_given made = {1, 4, 7, 7000, "sim", NULL};
    struct cluster_settings s = settings_new(&made), before = s;
    struct settings_in_use used = {4, true};
    struct error err = {0};
    bool changed = true;
    assert_int_equal(settings_change(&s, &nothing, &used, "/d", &changed, &err), 0);
    assert_false(changed);
    assert_int_equal(settings_change(&s, &made, &used, "/d", &changed, &err), 0);
    assert_false(changed);
    assert_memory_equal(&s, &before, sizeof s);
}

/* Any options: masters and port never change, nothing that runs changes, and a refusal changes
 * nothing at all. */
static void only_what_does_not_run_changes(void **state)
{
    (void)state;
    srand(3);
    for (unsigned round = 0; round < 20000; round++) {
        struct cluster_settings s = settings_new(&nothing), before = s;
        struct settings_in_use used = {(unsigned)rand() % 3, rand() % 2};
        struct settings_given g = {
            .masters = rand() % 4 ? NOT : 2 + (unsigned)rand() % 2,
            .nodes = rand() % 2 ? NOT : (unsigned)rand() % 5,
            .sim_nodes = rand() % 2 ? NOT : (unsigned)rand() % 2,
            .api_port = rand() % 4 ? NOT : 6443 + (unsigned)rand() % 2,
            .runtime = rand() % 2   ? NULL
                       : rand() % 2 ? "sim"
                                    : "oci",
        };
        struct error err = {0};
        bool changed = false;
        int rc = settings_change(&s, &g, &used, "/d", &changed, &err);
        bool sim = g.runtime && !strcmp(g.runtime, "sim");
        bool wrong = g.masters == 2 || g.api_port == 6444 || (g.sim_nodes == 1 && used.sim_nodes) ||
                     (g.nodes < used.last_node) || (sim && used.last_node);
        assert_int_equal(rc, wrong ? E_CONFLICT : 0);
        assert_int_equal(changed, memcmp(&s, &before, sizeof s) != 0);
        if (wrong) assert_false(changed);
        if (wrong) assert_non_null(strstr(err.text, "--"));
        if (!wrong && g.nodes != NOT) assert_true(s.nodes == g.nodes);
        if (!wrong && sim) assert_string_equal(s.runtime, "sim");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_cluster_has_defaults),
        cmocka_unit_test(what_is_not_given_stays),
        cmocka_unit_test(only_what_does_not_run_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
