/* Tests of a pod's steps from its sandbox to its end. */
#include "node/pod_worker_fixture.h"

static void containers_start_after_the_sandbox_one_by_one(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, TWO_CONTAINERS_WITHOUT_RESTART);
    assert_string_equal(pod_worker_phase(&f.w), "Pending");
    set_up_sandbox(&f);
    struct pod_step s = expect_step(&f, STEP_START);
    assert_int_equal(s.container, 0);
    expect_step(&f, STEP_NONE); /* busy */
    pod_worker_started(&f.w, 0, "id", "image", 1, f.now);
    assert_string_equal(pod_worker_phase(&f.w), "Pending");
    assert_false(pod_worker_ready(&f.w));
    start_container(&f, 1);
    assert_string_equal(pod_worker_phase(&f.w), "Running");
    assert_true(pod_worker_ready(&f.w));
    exit_container(&f, 0, 0);
    assert_string_equal(pod_worker_phase(&f.w), "Running");
    exit_container(&f, 1, 2);
    assert_string_equal(pod_worker_phase(&f.w), "Failed");
    expect_release(&f);
    fixture_close(&f);
}

static void restart_back_off_doubles_from_ten_seconds_to_five_minutes(void **state)
{
    (void)state;
    static const unsigned waits_s[] = {0, 10, 20, 40, 80, 160, 300, 300};
    struct fixture f;
    fixture_open(&f, ONE_CONTAINER);
    set_up_sandbox(&f);
    for (unsigned i = 0; i < sizeof waits_s / sizeof *waits_s; i++) {
        start_container(&f, 0);
        exit_container(&f, 0, 1);
        if (waits_s[i]) {
            uint64_t start_ms = f.now + waits_s[i] * 1000;
            struct pod_step s = expect_step(&f, STEP_NONE);
            assert_int_equal(f.w.containers[0].state, CONTAINER_ENDED);
            f.now = s.wake_ms;
            s = expect_step(&f, STEP_NONE);
            assert_int_equal(s.wake_ms, start_ms);
            assert_string_equal(f.w.containers[0].reason, "CrashLoopBackOff");
            f.now = start_ms - 1;
            expect_step(&f, STEP_NONE);
            f.now++;
        }
        assert_string_equal(pod_worker_phase(&f.w), "Running");
    }
    assert_int_equal(f.w.containers[0].restarts, 8);
    fixture_close(&f);
}

static void ten_minutes_of_running_reset_the_back_off(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, ONE_CONTAINER);
    set_up_sandbox(&f);
    for (int i = 0; i < 3; i++) {
        start_container(&f, 0);
        exit_container(&f, 0, 1);
        f.now += 40 * 1000;
    }
    start_container(&f, 0);
    f.now += 600 * 1000;
    exit_container(&f, 0, 0);
    start_container(&f, 0); /* without a back-off */
    fixture_close(&f);
}

static void policy_on_failure_restarts_only_failed_containers(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(
        &f, "{\"restartPolicy\":\"OnFailure\",\"containers\":[{\"name\":\"a\"},{\"name\":\"b\"}]}");
    set_up_sandbox(&f);
    start_container(&f, 0);
    start_container(&f, 1);
    exit_container(&f, 0, 0);
    exit_container(&f, 1, 1);
    assert_string_equal(pod_worker_phase(&f.w), "Running");
    start_container(&f, 1);
    exit_container(&f, 1, 0);
    expect_release(&f);
    assert_string_equal(pod_worker_phase(&f.w), "Succeeded");
    fixture_close(&f);
}

static void init_containers_run_in_order_before_the_others(void **state)
{
    (void)state;
    struct fixture f;
    mem_auto char *spec = mem_printf(TWO_INIT_CONTAINERS, "Always");
    fixture_open(&f, spec);
    set_up_sandbox(&f);
    start_container(&f, 0);
    expect_step(&f, STEP_NONE);
    exit_container(&f, 0, 1); /* failed: it is started again */
    start_container(&f, 0);
    exit_container(&f, 0, 0);
    start_container(&f, 1);
    assert_string_equal(pod_worker_phase(&f.w), "Pending");
    assert_false(pod_worker_initialized(&f.w));
    exit_container(&f, 1, 0);
    assert_true(pod_worker_initialized(&f.w));
    start_container(&f, 2);
    assert_string_equal(pod_worker_phase(&f.w), "Running");
    fixture_close(&f);
}

static void failed_init_container_with_policy_never_fails_the_pod(void **state)
{
    (void)state;
    struct fixture f;
    mem_auto char *spec = mem_printf(TWO_INIT_CONTAINERS, "Never");
    fixture_open(&f, spec);
    set_up_sandbox(&f);
    start_container(&f, 0);
    exit_container(&f, 0, 1);
    expect_release(&f);
    assert_string_equal(pod_worker_phase(&f.w), "Failed");
    fixture_close(&f);
}

static void stop_ends_the_containers_then_tears_down(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, TWO_CONTAINERS_WITHOUT_RESTART);
    set_up_sandbox(&f);
    start_container(&f, 0);
    start_container(&f, 1);
    assert_false(pod_worker_stop(&f.w, 30000, f.now));
    assert_int_equal(expect_stop(&f, 3), 30000);
    assert_false(pod_worker_stop(&f.w, 40000, f.now)); /* a second delete cannot extend it */
    assert_true(pod_worker_stop(&f.w, 2000, f.now));   /* but shorten it: cut the step short */
    pod_worker_stopped(&f.w, f.now);
    assert_int_equal(expect_stop(&f, 3), 2000); /* with the new grace period, at once */
    pod_worker_stopped(&f.w, f.now);
    f.now += 1000;
    assert_true(expect_step(&f, STEP_NONE).wake_ms > f.now);
    f.now += 1000;
    assert_int_equal(expect_stop(&f, 3), 0);
    stopped(&f, 137);
    expect_step(&f, STEP_TEARDOWN);
    pod_worker_torn_down(&f.w, false, f.now); /* the runtime is away */
    assert_true(expect_step(&f, STEP_NONE).wake_ms > f.now);
    f.now += 10000;
    expect_step(&f, STEP_TEARDOWN);
    pod_worker_torn_down(&f.w, true, f.now);
    expect_step(&f, STEP_GONE);
    fixture_close(&f);
}

static void stop_during_a_start_cuts_it_short(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, ONE_CONTAINER);
    set_up_sandbox(&f);
    expect_step(&f, STEP_START);
    assert_true(pod_worker_stop(&f.w, 1000, f.now));
    expect_step(&f, STEP_NONE);
    pod_worker_started(&f.w, 0, "id", "image", 1, f.now);
    assert_int_equal(expect_stop(&f, 1), 1000);
    fixture_close(&f);
}

static void failed_image_pull_is_retried_with_back_off(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, ONE_CONTAINER);
    set_up_sandbox(&f);
    expect_step(&f, STEP_START);
    pod_worker_start_failed(&f.w, 0, "ErrImagePull", "no", f.now, 1);
    assert_string_equal(f.w.containers[0].reason, "ErrImagePull");
    assert_int_equal(expect_step(&f, STEP_NONE).wake_ms, f.now + 10000);
    f.now += 10000;
    expect_step(&f, STEP_START);
    pod_worker_start_failed(&f.w, 0, "ErrImagePull", "no", f.now, 1);
    assert_string_equal(f.w.containers[0].reason, "ImagePullBackOff");
    assert_int_equal(expect_step(&f, STEP_NONE).wake_ms, f.now + 20000);
    assert_int_equal(f.w.containers[0].restarts, 0);
    assert_string_equal(pod_worker_phase(&f.w), "Pending");
    fixture_close(&f);
}

static void container_starts_when_its_missing_secret_arrives(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, ONE_CONTAINER);
    set_up_sandbox(&f);
    expect_step(&f, STEP_START);
    pod_worker_start_failed(&f.w, 0, "CreateContainerConfigError", "secret not found", f.now, 1);
    expect_step(&f, STEP_NONE);
    pod_worker_retry(&f.w);
    start_container(&f, 0);
    fixture_close(&f);
}

static void failed_start_counts_as_exit_code_128(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open(&f, TWO_CONTAINERS_WITHOUT_RESTART);
    set_up_sandbox(&f);
    expect_step(&f, STEP_START);
    pod_worker_start_failed(&f.w, 0, "StartError", "no such file", f.now, 1);
    assert_int_equal(f.w.containers[0].end.code, 128);
    start_container(&f, 1);
    exit_container(&f, 1, 0);
    assert_string_equal(pod_worker_phase(&f.w), "Failed");
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(containers_start_after_the_sandbox_one_by_one),
        cmocka_unit_test(restart_back_off_doubles_from_ten_seconds_to_five_minutes),
        cmocka_unit_test(ten_minutes_of_running_reset_the_back_off),
        cmocka_unit_test(policy_on_failure_restarts_only_failed_containers),
        cmocka_unit_test(init_containers_run_in_order_before_the_others),
        cmocka_unit_test(failed_init_container_with_policy_never_fails_the_pod),
        cmocka_unit_test(stop_ends_the_containers_then_tears_down),
        cmocka_unit_test(stop_during_a_start_cuts_it_short),
        cmocka_unit_test(failed_image_pull_is_retried_with_back_off),
        cmocka_unit_test(container_starts_when_its_missing_secret_arrives),
        cmocka_unit_test(failed_start_counts_as_exit_code_128),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
