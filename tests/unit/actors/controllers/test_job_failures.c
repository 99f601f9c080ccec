/* Jobs whose pods fail: limits, delays, and policies for failed pods. */
#include "actors/job_fixture.h"

static void a_job_fails_beyond_its_backoff_limit(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "");
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.backoffLimit", "2").http, 200);
    /* Each replacement waits twice as long. */
    static const unsigned waits_ms[] = {10000, 20000};
    for (int i = 0; i < 2; i++) {
        assert_int_equal(job_end_all(s, 1), 1);
        fixture_advance(s, waits_ms[i] - 1500);
        assert_int_equal(fixture_count_pods(s, NULL, true), 0);
        assert_int_equal(job_count(s, "failed"), i + 1);
        fixture_advance(s, 3000);
        assert_int_equal(fixture_count_pods(s, NULL, true), 1);
    }
    job_end_all(s, 1);
    fixture_advance(s, 1000);
    job_assert_failed(s, "BackoffLimitExceeded: Job has reached the specified backoff limit");
    assert_int_equal(job_count(s, "failed"), 3);
    assert_int_equal(fixture_count_pods(s, NULL, false), 3);
    fixture_close(s);
}

/* The others are stopped, and count as failed. */
static void a_failed_job_stops_its_pods(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    job_create(s, "j", "'completions':5,'parallelism':5,");
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.backoffLimit", "0").http, 200);
    fixture_run(s, 500);
    job_end_pod(s, job_pod(s, 0), 0);
    job_end_pod(s, job_pod(s, 0), 3);
    fixture_run(s, 2000);
    job_assert_failed(s, "BackoffLimitExceeded: Job has reached the specified backoff limit");
    assert_int_equal(job_count(s, "failed"), 4);
    assert_int_equal(job_count(s, "succeeded"), 1);
    fixture_close(s);
}

static void a_clock_that_is_set_back_holds_up_no_job(void **state)
{
    static const char *const jobs[] = {"", "'completionMode':'Indexed','completions':1,"
                                           "'backoffLimitPerIndex':3,"};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        struct fixture *s = fixture_open(NULL);
        job_create(s, "j", jobs[i]);
        job_end_all(s, 1);
        fixture_advance(s, 1000);
        s->wall_ms -= 3600 * 1000;
        fixture_advance(s, 30000);
        assert_int_equal(fixture_count_pods(s, NULL, true), 1);
        fixture_close(s);
    }
}

static void a_success_ends_the_delay(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "'completions':4,'parallelism':2,");
    job_end_pod(s, job_pod(s, 0), 1);
    fixture_advance(s, 2000);
    assert_int_equal(fixture_count_pods(s, NULL, true), 1);
    job_end_pod(s, job_pod(s, 0), 0);
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 2);
    fixture_close(s);
}

/* With restartPolicy OnFailure, nodes restart the containers. */
static void restarts_in_place_count(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_job,
                   "{'metadata':{'name':'j'},'spec':{'backoffLimit':3,'template':{'spec':{"
                   "'restartPolicy':'OnFailure','containers':[{'name':'c','image':'i'}]}}}}");
    fixture_advance(s, 100);
    mem_auto char *name = mem_strdup(job_pod(s, 0)->id->name);
    fixture_set_status(s, kind_pod, name,
                       "{'phase':'Running','containerStatuses':[{'name':'c','restartCount':2}]}");
    fixture_advance(s, 500);
    assert_string_equal(job_condition(s, "FailureTarget"), "");
    fixture_set_status(s, kind_pod, name,
                       "{'phase':'Running','containerStatuses':[{'name':'c','restartCount':3}]}");
    fixture_advance(s, 500);
    job_assert_failed(s, "BackoffLimitExceeded: Job has reached the specified backoff limit");
    fixture_close(s);
}

#define POLICY                                                                                     \
    "'completions':5,'parallelism':5,'podFailurePolicy':{'rules':["                                \
    "{'action':'FailJob','onExitCodes':{'containerName':'c','operator':'In','values':[42]}},"      \
    "{'action':'Ignore','onPodConditions':[{'type':'DisruptionTarget','status':'True'}]},"         \
    "{'action':'Count','onExitCodes':{'operator':'NotIn','values':[1,2]}}]},"

static void an_exit_code_can_fail_the_job(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", POLICY);
    job_end_pod(s, job_pod(s, 0), 1);
    fixture_advance(s, 500);
    assert_string_equal(job_condition(s, "FailureTarget"), "");
    mem_auto char *name = mem_strdup(job_pod(s, 0)->id->name);
    job_end_pod(s, job_pod(s, 0), 42);
    fixture_advance(s, 1000);
    mem_auto char *why = mem_printf("PodFailurePolicy: Container c for pod default/%s failed with "
                                    "exit code 42 matching FailJob rule at index 0",
                                    name);
    job_assert_failed(s, why);
    fixture_close(s);
}

/* An evicted pod says nothing about its program. */
static void disrupted_pods_can_be_ignored(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", POLICY);
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.backoffLimit", "0").http, 200);
    fixture_set_status(s, kind_pod, job_pod(s, 0)->id->name,
                       "{'phase':'Failed','conditions':[{'type':'DisruptionTarget',"
                       "'status':'True'}]}");
    fixture_advance(s, 20000);
    assert_string_equal(job_condition(s, "FailureTarget"), "");
    assert_int_equal(job_count(s, "failed"), 0);
    assert_int_equal(fixture_count_pods(s, NULL, true), 5);
    assert_int_equal(job_end_all(s, 0), 5);
    fixture_advance(s, 1000);
    job_assert_complete(s);
    fixture_close(s);
}

/* The node is unreachable, or its object is gone. */
static void pods_of_lost_nodes_can_be_ignored(void **state)
{
    (void)state;
    for (int gone = 0; gone <= 1; gone++) {
        struct fixture *s = fixture_open(&fixture_times);
        fixture_create_node(s, "n1");
        job_create(s, "j",
                   "'podFailurePolicy':{'rules':[{'action':'Ignore','onPodConditions':[{'type':"
                   "'DisruptionTarget','status':'True'}]}]},");
        fixture_run(s, 500);
        fixture_create_node(s, "n2");
        s->dead[0] = "n1";
        if (gone) assert_int_equal(fixture_delete(s, kind_node, "n1").http, 200);
        fixture_run(s, gone ? 80000 : 350000);
        struct mp why = status_condition(world_first(s->world, kind_pod, NULL)->object->status,
                                         "DisruptionTarget");
        if (!gone) assert_true(mp_is(mp_get(why, "reason"), "DeletionByTaintManager"));
        assert_int_equal(fixture_count_pods(s, "n2", true), gone); /* else it may still run */
        assert_int_equal(job_count(s, "failed"), 0);
        assert_int_equal(job_count(s, "terminating"), !gone);
        fixture_close(s);
    }
}

/* With podReplacementPolicy Failed there are never two pods for one piece of work. */
static void a_pod_is_replaced_when_it_has_ended(void **state)
{
    (void)state;
    for (int waits = 0; waits <= 1; waits++) {
        struct fixture *s = fixture_open(NULL);
        fixture_create_node(s, "n1");
        job_create(s, "j", waits ? "'podReplacementPolicy':'Failed'," : "");
        fixture_run(s, 500);
        mem_auto char *name = mem_strdup(job_pod(s, 0)->id->name);
        s->dead[0] = "n1"; /* the containers go on */
        assert_int_equal(fixture_delete(s, kind_pod, name).http, 200);
        fixture_advance(s, 15000);
        assert_int_equal(fixture_count_pods(s, NULL, true), !waits);
        assert_int_equal(job_count(s, "terminating"), 1);
        assert_int_equal(job_count(s, "failed"), !waits);
        s->dead[0] = NULL;
        fixture_run(s, 15000);
        assert_int_equal(fixture_count_pods(s, NULL, false), 1);
        assert_int_equal(job_count(s, "terminating"), 0);
        assert_int_equal(job_count(s, "failed"), 1);
        assert_null(fixture_get(s, kind_pod, name));
        fixture_close(s);
    }
}

static void the_backoff_can_be_shortened(void **state)
{
    (void)state;
    struct controller_times times = fixture_times;
    times.job_backoff_ms = 3000;
    struct fixture *s = fixture_open(&times);
    fixture_create_node(s, "n1");
    job_create(s, "j", "");
    fixture_run(s, 500);
    job_end_pod(s, job_pod(s, 0), 1);
    fixture_advance(s, 1000);
    assert_int_equal(fixture_count_pods(s, NULL, false), 1);
    fixture_advance(s, 3000);
    assert_int_equal(fixture_count_pods(s, NULL, false), 2);
    fixture_close(s);
}

static void a_deletion_without_grace_is_not_an_end(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    job_create(s, "j",
               "'podFailurePolicy':{'rules':[{'action':'Ignore','onExitCodes':{'operator':'In','"
               "values':[137]}}]},");
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.backoffLimit", "0").http, 200);
    fixture_run(s, 500);
    mem_auto char *name = mem_strdup(job_pod(s, 0)->id->name);
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, name);
    c->grace_s = 0;
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_advance(s, 15000);
    assert_int_equal(job_count(s, "terminating"), 1);
    assert_int_equal(fixture_count_pods(s, NULL, true), 0);
    job_end_pod(s, fixture_get(s, kind_pod, name), 137);
    fixture_advance(s, 15000);
    assert_int_equal(job_count(s, "terminating"), 0);
    assert_int_equal(job_count(s, "failed"), 0);
    assert_int_equal(fixture_count_pods(s, NULL, true), 1);
    fixture_close(s);
}

static struct fixture *open_with_legacy(bool is_enabled, const struct controller_times *times)
{
    struct fixture *s = fixture_open(times);
    if (!is_enabled)
        fixture_edit(s, kind_namespace, "kube-system", "metadata.labels",
                     "{'logship.io/legacy-behavior':'disabled'}");
    return s;
}

static void a_forced_deletion_ends_a_pod_of_a_lost_node_with_legacy_behavior(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        bool is_legacy = i & 1, is_noticed = i & 2;
        struct fixture *s = open_with_legacy(is_legacy, &fixture_times);
        fixture_create_node(s, "n1");
        job_create(s, "j", "'podReplacementPolicy':'Failed',");
        fixture_run(s, 500);
        fixture_create_node(s, "n2");
        s->dead[0] = "n1";
        if (is_noticed) fixture_run(s, 70000);
        struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, job_pod(s, 0)->id->name);
        c->grace_s = 0;
        assert_int_equal(fixture_send(s, c).http, 200);
        fixture_run(s, 70000);
        assert_int_equal(fixture_count_pods(s, "n2", true), is_legacy);
        assert_int_equal(job_count(s, "terminating"), !is_legacy);
        fixture_close(s);
    }
}

/* Only podgc sets the phase of such a pod, and that controller may be disabled. */
static void a_deleted_pod_without_a_node_has_ended_with_legacy_behavior(void **state)
{
    (void)state;
    for (int is_legacy = 0; is_legacy <= 1; is_legacy++) {
        struct fixture *s = open_with_legacy(is_legacy, NULL);
        job_create(s, "j", "'podReplacementPolicy':'Failed',");
        fixture_run(s, 500);
        assert_int_equal(fixture_delete(s, kind_pod, job_pod(s, 0)->id->name).http, 200);
        fixture_advance(s, 2000);
        assert_int_equal(job_count(s, "failed"), is_legacy);
        fixture_advance(s, 15000);
        assert_int_equal(job_count(s, "failed"), 1);
        fixture_close(s);
    }
}

static void a_job_has_failed_only_when_its_pods_have_ended(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_job,
                   "{'metadata':{'name':'j'},'spec':{'parallelism':2,'backoffLimit':0,'template':{"
                   "'metadata':{'finalizers':['a.b/c']},'spec':{'terminationGracePeriodSeconds':0,"
                   "'restartPolicy':'Never','containers':[{'name':'c','image':'i'}]}}}}");
    fixture_run(s, 500);
    job_end_pod(s, job_pod(s, 0), 1);
    fixture_advance(s, 1000);
    assert_string_not_equal(job_condition(s, "FailureTarget"), "");
    assert_string_equal(job_condition(s, "Failed"), "");
    assert_int_equal(job_count(s, "terminating"), 1);
    fixture_run(s, 1000); /* The node confirms the end, and reports no phase. */
    job_assert_failed(s, "BackoffLimitExceeded: Job has reached the specified backoff limit");
    assert_int_equal(job_count(s, "failed"), 2);
    fixture_close(s);
}

/* A container may exit with 0 when it is told to stop. */
static void a_pod_that_is_listed_as_failed_stays_so(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    job_create(s, "j", "");
    fixture_run(s, 500);
    mem_auto char *name = mem_strdup(job_pod(s, 0)->id->name);
    fixture_delete(s, kind_pod, name);
    s->slow = true;
    fixture_advance(s, 100); /* The status that lists the pod is in flight. */
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, name);
    c->status = fixture_doc("{'phase':'Succeeded'}");
    system_send(s->system, c);
    s->slow = false;
    fixture_advance(s, 1000);
    assert_int_equal(job_count(s, "failed"), 1);
    assert_int_equal(job_count(s, "succeeded"), 0);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_fails_beyond_its_backoff_limit),
        cmocka_unit_test(a_failed_job_stops_its_pods),
        cmocka_unit_test(a_clock_that_is_set_back_holds_up_no_job),
        cmocka_unit_test(a_success_ends_the_delay),
        cmocka_unit_test(restarts_in_place_count),
        cmocka_unit_test(an_exit_code_can_fail_the_job),
        cmocka_unit_test(disrupted_pods_can_be_ignored),
        cmocka_unit_test(pods_of_lost_nodes_can_be_ignored),
        cmocka_unit_test(a_pod_is_replaced_when_it_has_ended),
        cmocka_unit_test(the_backoff_can_be_shortened),
        cmocka_unit_test(a_deletion_without_grace_is_not_an_end),
        cmocka_unit_test(a_forced_deletion_ends_a_pod_of_a_lost_node_with_legacy_behavior),
        cmocka_unit_test(a_deleted_pod_without_a_node_has_ended_with_legacy_behavior),
        cmocka_unit_test(a_job_has_failed_only_when_its_pods_have_ended),
        cmocka_unit_test(a_pod_that_is_listed_as_failed_stays_so),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
