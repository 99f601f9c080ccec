/* Tests of a node's pressures and of whom it evicts. */
#include "node/pod/eviction.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct machine_state machine(int64_t memory_mib, int64_t disk_percent)
{
    return (struct machine_state){
        .available = {[SIGNAL_MEMORY] = memory_mib << 20, [SIGNAL_DISK] = disk_percent},
        .capacity = {[SIGNAL_MEMORY] = 4096LL << 20, [SIGNAL_DISK] = 100},
    };
}

static void pressure_stays_for_five_minutes(void **state)
{
    (void)state;
    struct eviction_limits limits;
    struct pressures p = {0};
    assert_int_equal(eviction_limits_parse(NULL, &limits, NULL), 0);
    struct machine_state enough = machine(100, 10), little = machine(99, 10), full = machine(99, 9);
    assert_int_equal(pressures_update(&p, &limits, &enough, 1000), SIGNALS);
    assert_false(pressure_holds(&p, PRESSURE_MEMORY, 1000));
    assert_int_equal(pressures_update(&p, &limits, &full, 2000), SIGNAL_MEMORY);
    assert_true(pressure_holds(&p, PRESSURE_DISK, 2000));
    assert_int_equal(pressures_update(&p, &limits, &little, 200000), SIGNAL_MEMORY);
    assert_int_equal(pressures_update(&p, &limits, &enough, 302000), SIGNALS);
    assert_false(pressure_holds(&p, PRESSURE_DISK, 302000));
    assert_true(pressure_holds(&p, PRESSURE_MEMORY, 302000));
    assert_false(pressure_holds(&p, PRESSURE_MEMORY, 500000));
}

static void limits_are_written_as_for_kubelets(void **state)
{
    (void)state;
    struct eviction_limits limits;
    struct error err = {0};
    assert_int_equal(eviction_limits_parse("nodefs.available<1%,pid.available<100", &limits, &err),
                     0);
    assert_int_equal(limits.below[SIGNAL_DISK].percent, 1);
    assert_int_equal(limits.below[SIGNAL_PROCESSES].amount, 100);
    assert_int_equal(limits.below[SIGNAL_MEMORY].amount, 0);
    static const char *const bad[] = {"memory<1Gi",          "memory.available<",
                                      "memory.available",    "nodefs.available<101%",
                                      "nodefs.available<-1", ","};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(eviction_limits_parse(bad[i], &limits, &err), E_INVALID);
}

static void pods_over_their_requests_go_first_then_by_priority(void **state)
{
    (void)state;
    struct eviction_candidate pods[] = {
        {.priority = -5, .used = 50, .requested = 100},
        {.priority = 10, .used = 200, .requested = 100},
        {.priority = 5, .used = 101, .requested = 100},
        {.priority = 5, .used = 300, .requested = 100},
        {.priority = 2000000000, .used = 9000},
    };
    static const int order[] = {3, 2, 1, 0, -1};
    for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
        int chosen = eviction_choose(pods, sizeof pods / sizeof *pods);
        assert_int_equal(chosen, order[i]);
        if (chosen >= 0) pods[chosen].priority = 2000000000;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pressure_stays_for_five_minutes),
        cmocka_unit_test(limits_are_written_as_for_kubelets),
        cmocka_unit_test(pods_over_their_requests_go_first_then_by_priority),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
