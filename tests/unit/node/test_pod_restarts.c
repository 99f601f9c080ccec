/* Tests of what ends containers and pods early, and of what runs again: probes, sidecars, new images, lost
 * sandboxes. */
#include "node/pod_worker_fixture.h"

#define SIDECARS                                                                                   \
    "{\"restartPolicy\":\"Never\",\"terminationGracePeriodSeconds\":10,\"initContainers\":["       \
    "{\"name\":\"s1\",\"restartPolicy\":\"Always\",\"startupProbe\":{}},{\"name\":\"i\"},"         \
    "{\"name\":\"s2\",\"restartPolicy\":\"Always\"}],\"containers\":[{\"name\":\"a\"}]}"

static void sidecars_start_in_order_and_end_last(void **state)
{
    (void)state;
    struct fixture f;
    uint64_t wake = 0;
    fixture_open(&f, SIDECARS);
    set_up_sandbox(&f);
    start_container(&f, 0);
    expect_step(&f, STEP_NONE); /* until its startup probe succeeds */
    struct container_probes *probes = &f.w.containers[0].probes;
    assert_int_equal(container_probes_next(probes, false, f.now, &wake), PROBE_STARTUP);
    assert_false(pod_worker_probed(&f.w, 0, PROBE_STARTUP, PROBE_GOOD, f.now));
    start_container(&f, 1);
    exit_container(&f, 0, 1); /* sidecars restart whatever the pod's policy says */
    start_container(&f, 0);
    exit_container(&f, 1, 0);
    expect_step(&f, STEP_NONE);
    wake = 0;
    assert_int_equal(container_probes_next(probes, false, f.now, &wake), PROBE_STARTUP);
    pod_worker_probed(&f.w, 0, PROBE_STARTUP, PROBE_GOOD, f.now);
    start_container(&f, 2);
    assert_string_equal(pod_worker_phase(&f.w), "Pending");
    start_container(&f, 3);
    assert_string_equal(pod_worker_phase(&f.w), "Running");
    exit_container(&f, 3, 0);
    assert_string_equal(pod_worker_phase(&f.w), "Running"); /* sidecars still run */
    assert_int_equal(expect_stop(&f, 1 << 2), 10000);
    f.now += 9500;
    stopped(&f, 143);
    assert_int_equal(expect_stop(&f, 1 << 0), 2000); /* what is left, but at least two seconds */
    stopped(&f, 143);
    assert_string_equal(pod_worker_phase(&f.w), "Succeeded");
    expect_release(&f);
    fixture_close(&f);
}

static void failed_liveness_probe_restarts_the_container(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, "{\"containers\":[{\"name\":\"a\",\"livenessProbe\":{\"periodSeconds\":5,"
                     "\"failureThreshold\":2,\"terminationGracePeriodSeconds\":3}},"
                     "{\"name\":\"b\"}]}");
    set_up_sandbox(&f);
    start_container(&f, 0);
    start_container(&f, 1);
    for (int i = 0; i < 2; i++) {
        uint64_t wake = 0;
        struct container_probes *probes = &f.w.containers[0].probes;
        assert_int_equal(container_probes_next(probes, false, f.now, &wake), PROBE_LIVENESS);
        assert_int_equal(pod_worker_probed(&f.w, 0, PROBE_LIVENESS, PROBE_BAD, f.now), i == 1);
        f.now += 5000;
    }
    assert_int_equal(expect_stop(&f, 1), 3000);
    stopped(&f, 137);
    start_container(&f, 0);
    assert_int_equal(f.w.containers[0].restarts, 1);
    assert_int_equal(f.w.containers[1].restarts, 0);
    fixture_close(&f);
}

static void lost_sandbox_runs_the_pod_again_from_its_init_containers(void **state)
{
    (void)state;
    struct fixture f;
    mem_auto char *spec = mem_printf(TWO_INIT_CONTAINERS, "OnFailure");
    fixture_open(&f, spec);
    set_up_sandbox(&f);
    for (unsigned i = 0; i < 2; i++) {
        start_container(&f, i);
        exit_container(&f, i, 0);
    }
    start_container(&f, 2);
    pod_worker_sandbox_lost(&f.w);
    assert_int_equal(expect_stop(&f, 4), 30000); /* it may run on without its sandbox */
    stopped(&f, 0);
    set_up_sandbox(&f);
    assert_int_equal(f.w.sandboxes, 2);
    for (unsigned i = 0; i < 2; i++) {
        start_container(&f, i);
        exit_container(&f, i, 0);
    }
    start_container(&f, 2); /* at once: it did not fail by itself */
    assert_int_equal(f.w.containers[2].restarts, 1);
    fixture_close(&f);
}

static void pod_without_restarts_ends_with_its_sandbox(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, TWO_CONTAINERS_WITHOUT_RESTART);
    set_up_sandbox(&f);
    start_container(&f, 0);
    start_container(&f, 1);
    exit_container(&f, 0, 0);
    pod_worker_sandbox_lost(&f.w);
    expect_stop(&f, 2);
    stopped(&f, 255);
    assert_string_equal(pod_worker_phase(&f.w), "Failed");
    expect_release(&f);
    fixture_close(&f);
}

static void pod_that_the_node_ends_has_failed_with_the_reason(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, ONE_CONTAINER);
    set_up_sandbox(&f);
    start_container(&f, 0);
    pod_worker_fail(&f.w, "Evicted", "The node was low on memory", 1000, f.now);
    assert_int_equal(expect_stop(&f, 1), 1000);
    assert_string_equal(pod_worker_phase(&f.w), "Running");
    stopped(&f, 0);
    assert_string_equal(pod_worker_phase(&f.w), "Failed");
    expect_release(&f);
    fixture_close(&f);
}

static void new_image_restarts_only_its_container(void **state)
{
    (void)state;
    struct fixture f;
    struct buf buf_auto spec = BUF_INIT;
    const char *json = "{\"containers\":[{\"name\":\"a\",\"image\":\"new\"},"
                       "{\"name\":\"b\",\"image\":\"old\"}],"
                       "\"ephemeralContainers\":[{\"name\":\"debug\"}]}";
    fixture_open(&f, "{\"containers\":[{\"name\":\"a\"},{\"name\":\"b\"}]}");
    set_up_sandbox(&f);
    start_container(&f, 0);
    start_container(&f, 1);
    for (unsigned i = 0; i < 2; i++) strcpy(f.w.containers[i].image, "old");
    assert_int_equal(json_parse(json, strlen(json), &spec, NULL), 0);
    pod_worker_update(&f.w, mp_read(spec.data, spec.len));
    assert_int_equal(expect_stop(&f, 1), 30000);
    stopped(&f, 143);
    start_container(&f, 0);
    start_container(&f, 2); /* the ephemeral container, which is started once */
    exit_container(&f, 2, 1);
    expect_step(&f, STEP_NONE);
    assert_string_equal(pod_worker_phase(&f.w), "Running");
    fixture_close(&f);
}

static void new_image_ends_the_back_off_of_the_old_one(void **state)
{
    (void)state;
    struct fixture f;
    struct buf buf_auto spec = BUF_INIT;
    const char *json = "{\"containers\":[{\"name\":\"a\",\"image\":\"right\"}]}";
    fixture_open(&f, "{\"containers\":[{\"name\":\"a\",\"image\":\"wrong\"}]}");
    set_up_sandbox(&f);
    expect_step(&f, STEP_START);
    pod_worker_start_failed(&f.w, 0, "ErrImagePull", "no", f.now, 1);
    expect_step(&f, STEP_NONE);
    assert_int_equal(json_parse(json, strlen(json), &spec, NULL), 0);
    pod_worker_update(&f.w, mp_read(spec.data, spec.len));
    start_container(&f, 0);
    fixture_close(&f);
}

/* Whatever the container makes of the signal, it did not end by itself. */
static void container_that_a_probe_ends_runs_again_though_it_ends_well(void **state)
{
    (void)state;
    static const char *const policies[] = {"OnFailure", "Never"};
    for (unsigned i = 0; i < 2; i++) {
        struct fixture f;
        mem_auto char *spec =
            mem_printf("{\"restartPolicy\":\"%s\",\"containers\":[{\"name\":\"a\","
                       "\"livenessProbe\":{\"failureThreshold\":1}}]}",
                       policies[i]);
        fixture_open(&f, spec);
        set_up_sandbox(&f);
        start_container(&f, 0);
        uint64_t wake = 0;
        assert_int_equal(container_probes_next(&f.w.containers[0].probes, false, f.now, &wake),
                         PROBE_LIVENESS);
        assert_true(pod_worker_probed(&f.w, 0, PROBE_LIVENESS, PROBE_BAD, f.now));
        assert_string_equal(f.w.containers[0].end_why,
                            i ? "Container a failed liveness probe"
                              : "Container a failed liveness probe, will be restarted");
        expect_stop(&f, 1);
        stopped(&f, 0);
        if (i == 0)
            start_container(&f, 0);
        else
            assert_string_equal(pod_worker_phase(&f.w), "Succeeded");
        fixture_close(&f);
    }
}

static void pod_that_is_deleted_before_it_starts_has_failed(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, ONE_CONTAINER);
    set_up_sandbox(&f);
    pod_worker_stop(&f.w, 1000, f.now);
    expect_step(&f, STEP_TEARDOWN);
    assert_string_equal(pod_worker_phase(&f.w), "Pending");
    pod_worker_torn_down(&f.w, true, f.now);
    expect_step(&f, STEP_GONE);
    assert_string_equal(pod_worker_phase(&f.w), "Failed");
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sidecars_start_in_order_and_end_last),
        cmocka_unit_test(failed_liveness_probe_restarts_the_container),
        cmocka_unit_test(lost_sandbox_runs_the_pod_again_from_its_init_containers),
        cmocka_unit_test(pod_without_restarts_ends_with_its_sandbox),
        cmocka_unit_test(pod_that_the_node_ends_has_failed_with_the_reason),
        cmocka_unit_test(new_image_restarts_only_its_container),
        cmocka_unit_test(new_image_ends_the_back_off_of_the_old_one),
        cmocka_unit_test(container_that_a_probe_ends_runs_again_though_it_ends_well),
        cmocka_unit_test(pod_that_is_deleted_before_it_starts_has_failed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
