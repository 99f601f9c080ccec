/* Containers with their own restart policies and rules. */
#include "node/pod_worker_fixture.h"

#include <stdlib.h>

#define RULE(action, how, codes)                                                                   \
    "{'action':'" action "','exitCodes':{'operator':'" how "','values':[" codes "]}}"
#define RESTARTS_ALL "'restartPolicyRules':[" RULE("RestartAllContainers", "NotIn", "0,1") "]"
#define GANG                                                                                       \
    "{'restartPolicy':'Never','initContainers':[{'name':'i'},{'name':'s','restartPolicy':'Always'" \
    "," RESTARTS_ALL "}],'containers':[{'name':'a'," RESTARTS_ALL "},{'name':'b'}]}"

static void open_pod(struct fixture *f, const char *spec)
{
    mem_auto char *json = mem_strdup(spec);
    for (char *quote = json; (quote = strchr(quote, '\''));) *quote = '"';
    fixture_open(f, json);
    set_up_sandbox(f);
}

static void start_gang(struct fixture *f)
{
    start_container(f, 0);
    exit_container(f, 0, 0);
    for (unsigned i = 1; i < 4; i++) start_container(f, i);
}

static void the_first_rule_that_matches_precedes_the_policy(void **state)
{
    (void)state;
    struct fixture f;
    open_pod(&f, "{'containers':[{'name':'a','restartPolicy':'Never','restartPolicyRules':[" RULE(
                     "Restart", "In", "42") "," RULE("RestartAllContainers", "In", "42") "]}]}");
    start_container(&f, 0);
    exit_container(&f, 0, 42);
    assert_false(f.w.restarting_all);
    assert_string_equal(pod_worker_phase(&f.w), "Running");
    start_container(&f, 0);
    exit_container(&f, 0, 1);
    assert_string_equal(pod_worker_phase(&f.w), "Failed");
    fixture_close(&f);
}

static void an_init_container_can_fail_a_pod_that_always_restarts(void **state)
{
    (void)state;
    struct fixture f;
    open_pod(
        &f,
        "{'initContainers':[{'name':'i','restartPolicy':'Never'}],'containers':[{'name':'a'}]}");
    start_container(&f, 0);
    exit_container(&f, 0, 1);
    assert_string_equal(pod_worker_phase(&f.w), "Failed");
    fixture_close(&f);
}

static void all_containers_restart_in_order_and_back_off_together(void **state)
{
    (void)state;
    struct fixture f;
    open_pod(&f, GANG);
    for (unsigned round = 0; round < 2; round++) {
        start_gang(&f);
        exit_container(&f, 3, 1);
        exit_container(&f, 2, 88);
        assert_int_equal(expect_stop(&f, 1 << 1), 0);
        stopped(&f, 137);
        assert_false(pod_worker_is_over(&f.w));
    }
    assert_int_equal(expect_step(&f, STEP_NONE).wake_ms, f.now + BACKOFF_FIRST_MS);
    assert_string_equal(f.w.containers[1].last.reason, REASON_RESTARTING_ALL);
    f.now += BACKOFF_FIRST_MS;
    start_gang(&f);
    for (unsigned i = 0; i < 4; i++) assert_int_equal(f.w.containers[i].restarts, 2);
    exit_container(&f, 2, 0);
    exit_container(&f, 3, 0);
    expect_stop(&f, 1 << 1);
    stopped(&f, 143); /* The sidecar's rule matches, but the pod has finished. */
    assert_string_equal(pod_worker_phase(&f.w), "Succeeded");
    expect_release(&f);
    fixture_close(&f);
}

static void a_finished_pod_stays_finished_whatever_the_order_of_exits(void **state)
{
    (void)state;
    static const int codes[] = {0, 0, 0, 1, 88};
    for (unsigned run = 1; run <= 300; run++) {
        struct fixture f;
        unsigned seed = run;
        bool finished = false;
        open_pod(&f, GANG);
        for (unsigned turn = 0; turn < 100; turn++, f.now += 5000) {
            struct pod_step s = pod_worker_next(&f.w, f.now);
            assert_false(finished && s.kind == STEP_START);
            if (s.kind == STEP_START && s.container)
                assert_true(worker_container_ready(&f.w.containers[0]));
            unsigned exits = (unsigned)rand_r(&seed) % 4;
            exit_container(&f, exits, codes[rand_r(&seed) % 5]);
            if (s.kind == STEP_START)
                pod_worker_started(&f.w, s.container, "id", "image", 1, f.now);
            if (s.kind == STEP_STOP) stopped(&f, 137);
            if (s.kind == STEP_RELEASE) pod_worker_released(&f.w, true, f.now);
            assert_true(!finished || pod_worker_has_finished(&f.w));
            finished = pod_worker_has_finished(&f.w);
        }
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_rule_that_matches_precedes_the_policy),
        cmocka_unit_test(an_init_container_can_fail_a_pod_that_always_restarts),
        cmocka_unit_test(all_containers_restart_in_order_and_back_off_together),
        cmocka_unit_test(a_finished_pod_stays_finished_whatever_the_order_of_exits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
