/* The pod networks of local clusters on one machine. */
#include "setup/local/pod_range.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void clusters_get_different_ranges(void **state)
{
    (void)state;
    bool taken[POD_RANGES] = {false};
    for (unsigned i = 0; i < POD_RANGES; i++) { /* ports that are a multiple of 128 apart */
        unsigned range = pod_range_pick(25103 + 128 * i, taken);
        assert_in_range(range, POD_RANGE_FIRST, POD_RANGE_FIRST + POD_RANGES - 1);
        assert_false(taken[range - POD_RANGE_FIRST]);
        taken[range - POD_RANGE_FIRST] = true;
    }
    assert_int_equal(pod_range_pick(25103, taken), 127); /* none is free */
}

static void existing_clusters_keep_theirs(void **state)
{
    (void)state;
    struct cluster_settings s = {.api_port = 25103};
    assert_int_equal(pod_range_of(&s), 127);
    s.pod_range = 200;
    assert_int_equal(pod_range_of(&s), 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(clusters_get_different_ranges),
        cmocka_unit_test(existing_clusters_keep_theirs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
