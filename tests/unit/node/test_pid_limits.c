/* Tests the limits on the process IDs of pods, with pods that take all that the limits allow. */
#include "node/pod/pid_limits.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum { PODS = 8 };

struct machine {
    struct pid_policy policy;
    struct pid_usage usage;
    int64_t used[PODS], limits[PODS];
};

static void update_limits(struct machine *m)
{
    int64_t largest = 0;
    m->usage.pods_limit = pid_limits_of_all(&m->policy, &m->usage);
    for (unsigned i = 0; i < PODS; i++) largest = m->used[i] > largest ? m->used[i] : largest;
    for (unsigned i = 0; i < PODS; i++)
        m->limits[i] =
            pid_limits_of_pod(&m->policy, &m->usage,
                              (struct pid_pod){m->used[i], m->limits[i], m->used[i] == largest});
}

/* Starts as many of the wanted threads as the kernel would allow, and returns that number. */
static int64_t grow(struct machine *m, unsigned pod, int64_t wanted)
{
    const int64_t left[] = {m->limits[pod] - m->used[pod], m->usage.pods_limit - m->usage.pods,
                            m->usage.capacity - m->usage.used};
    for (unsigned i = 0; i < COUNT_OF(left); i++) wanted = left[i] < wanted ? left[i] : wanted;
    if (wanted < 0) wanted = 0;
    m->used[pod] += wanted, m->usage.pods += wanted, m->usage.used += wanted;
    return wanted;
}

static struct machine machine_of(int64_t capacity, int64_t system)
{
    struct machine m = {.usage = {.capacity = capacity,
                                  .used = system,
                                  .allocatable = capacity,
                                  .pods_limit = PIDS_UNLIMITED}};
    for (unsigned i = 0; i < PODS; i++) m.limits[i] = PIDS_UNLIMITED;
    update_limits(&m);
    return m;
}

/* The pods that are larger than this one count as critical, since the agent asks about the largest of the others. */
static bool is_blamed(const struct machine *m, unsigned pod)
{
    int64_t evictable = 0;
    for (unsigned i = 0; i < PODS; i++) evictable += m->used[i] <= m->used[pod] ? m->used[i] : 0;
    return pid_limits_blames(&m->policy, &m->usage, m->used[pod], evictable);
}

static void a_leak_stops_late_and_leaves_room_for_the_others(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    unsigned seed = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    for (unsigned run = 0; run < 2000; run++) {
        int64_t capacity = 7000 + rand_r(&seed) % (run % 2 ? 30000 : 4000000);
        struct machine m = machine_of(capacity, rand_r(&seed) % (capacity / 4));
        for (unsigned i = 1; i < PODS; i++) {
            int64_t wanted = rand_r(&seed) % (capacity / 20);
            assert_int_equal(grow(&m, i, wanted), wanted);
            m.usage.used += rand_r(&seed) % 100;
            update_limits(&m);
        }
        for (unsigned round = 0; round < 5; round++) grow(&m, 0, capacity), update_limits(&m);
        int64_t available = pid_limits_available(&m.usage);
        assert_true(available <= 3000 && available <= capacity / 10);
        assert_false(is_blamed(&m, 0));
        assert_int_equal(grow(&m, 1 + run % (PODS - 1), 100), 100);
        assert_true(capacity - m.usage.used >= 100);
    }
}

static void several_leaks_spare_the_system_and_are_blamed(void **state)
{
    (void)state;
    struct machine m = machine_of(32768, 300);
    grow(&m, 2, 5000);
    grow(&m, 0, 15000), grow(&m, 1, 32768);
    update_limits(&m);
    assert_int_equal(pid_limits_available(&m.usage), 1000);
    assert_true(is_blamed(&m, 0));
    assert_false(is_blamed(&m, 2));
}

static void pods_are_not_blamed_for_a_leak_in_the_system(void **state)
{
    (void)state;
    struct machine m = machine_of(32768, 300);
    grow(&m, 0, 2000);
    m.usage.used = 32768;
    update_limits(&m);
    assert_false(is_blamed(&m, 0));
    m.usage.used = 2300;
    update_limits(&m);
    assert_int_equal(grow(&m, 0, 20000), 20000);
}

static void a_leak_can_reach_the_eviction_threshold(void **state)
{
    (void)state;
    struct machine m = machine_of(32768, 300);
    assert_int_equal(eviction_limits_parse("pid.available<400", &m.policy.eviction, NULL), 0);
    update_limits(&m);
    grow(&m, 0, 32768);
    assert_in_range(pid_limits_available(&m.usage), 100, 399);
}

static void reservations_and_the_option_apply_exactly(void **state)
{
    (void)state;
    struct machine m = machine_of(32768, 300);
    m.usage.allocatable = 31400;
    assert_int_equal(pid_limits_parse("4096", &m.policy.pod_max, NULL), 0);
    update_limits(&m);
    assert_int_equal(m.usage.pods_limit, 31400);
    assert_int_equal(grow(&m, 0, 32768), 4096);
    assert_int_equal(pid_limits_available(&m.usage), 31400 - 4096);
    static const char *const none[] = {"-1", "0"}, *const bad[] = {"", "-2", "1k", "4194305"};
    for (unsigned i = 0; i < COUNT_OF(none); i++) {
        assert_int_equal(pid_limits_parse(none[i], &m.policy.pod_max, NULL), 0);
        assert_int_equal(pid_limits_of_pod(&m.policy, &m.usage, (struct pid_pod){.limit = 4096}),
                         PIDS_UNLIMITED);
    }
    for (unsigned i = 0; i < COUNT_OF(bad); i++)
        assert_int_equal(pid_limits_parse(bad[i], &m.policy.pod_max, NULL), E_INVALID);
}

static void small_changes_leave_the_limits_alone(void **state)
{
    (void)state;
    struct machine m = machine_of(32768, 300), before = m;
    grow(&m, 0, 50), grow(&m, 1, 50);
    m.usage.used += 50;
    update_limits(&m);
    assert_int_equal(m.usage.pods_limit, before.usage.pods_limit);
    assert_memory_equal(m.limits, before.limits, sizeof m.limits);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leak_stops_late_and_leaves_room_for_the_others),
        cmocka_unit_test(several_leaks_spare_the_system_and_are_blamed),
        cmocka_unit_test(pods_are_not_blamed_for_a_leak_in_the_system),
        cmocka_unit_test(a_leak_can_reach_the_eviction_threshold),
        cmocka_unit_test(reservations_and_the_option_apply_exactly),
        cmocka_unit_test(small_changes_leave_the_limits_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
