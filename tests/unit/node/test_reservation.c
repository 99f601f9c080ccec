/* Tests the allocatable resources of a node that reserves some for the system. */
#include "node/pod/reservation.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static int subtract(const char *system, const char *kube, struct reservation_result *out,
                    struct error *err)
{
    static const char *const capacity[] = {"4", "8Gi", "1000G"};
    struct eviction_limits limits;
    struct reservation reserved;
    assert_int_equal(eviction_limits_parse(NULL, &limits, NULL), 0);
    int rc = reservation_parse(system, kube, &reserved, err);
    return rc ? rc : reservation_subtract(&reserved, &limits, capacity, out, err);
}

static void both_options_and_the_threshold_are_subtracted(void **state)
{
    (void)state;
    struct reservation_result r = {0};
    assert_int_equal(
        subtract("cpu=500m, memory=1Gi,ephemeral-storage=1", "cpu=1,memory=1Gi", &r, NULL), 0);
    assert_string_equal(r.allocatable[RESERVED_CPU], "2500m");
    assert_string_equal(r.allocatable[RESERVED_MEMORY], "6044Mi");
    assert_string_equal(r.allocatable[RESERVED_STORAGE], "899999999999");
    assert_int_equal(r.pods_memory, 6LL << 30);
}

static void other_resources_stay_allocatable(void **state)
{
    (void)state;
    struct reservation_result r = {0};
    assert_int_equal(subtract("cpu=1", "", &r, NULL), 0);
    assert_null(r.allocatable[RESERVED_MEMORY]);
    assert_null(r.allocatable[RESERVED_STORAGE]);
    assert_int_equal(r.pods_memory, 0);
}

static void process_ids_are_added_up(void **state)
{
    (void)state;
    struct reservation reserved;
    assert_int_equal(reservation_parse("cpu=1,pid=1000", "pid=1k", &reserved, NULL), 0);
    assert_int_equal(reserved.amount[RESERVED_PIDS], 2000);
}

static void bad_reservations_are_rejected(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"memory", "not a reservation"},    {"memory=1GB", "not a reservation"},
        {"memory=-1", "not a reservation"}, {"gpu=1", "not a reservation"},
        {"cpu=1,cpu=2", "twice"},           {"pid=many", "not a reservation"},
        {"cpu=2", "none for pods"},         {"memory=4046Mi", "eviction threshold"},
        {"memory=7Ei", "none for pods"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct reservation_result r;
        struct error err = {0};
        assert_int_equal(subtract(cases[i][0], cases[i][0], &r, &err), E_INVALID);
        if (!strstr(err.text, cases[i][1])) fail_msg("%s: %s", cases[i][0], err.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_options_and_the_threshold_are_subtracted),
        cmocka_unit_test(other_resources_stay_allocatable),
        cmocka_unit_test(process_ids_are_added_up),
        cmocka_unit_test(bad_reservations_are_rejected)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
