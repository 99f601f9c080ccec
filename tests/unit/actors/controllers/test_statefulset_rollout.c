/* Stateful sets whose template changes. */
#include "actors/statefulset_fixture.h"

static void an_update_goes_from_the_last_pod_to_the_first(void **state)
{
    (void)state;
    struct fixture *s = open_with(3, "");
    fixture_run(s, 1000);
    struct str first = text_of(s, "currentRevision");
    mem_auto char *old = mem_strndup(first.p, first.n);
    assert_true(str_is(text_of(s, "updateRevision"), old));
    set_image(s, "two");
    fixture_advance(s, 200);
    assert_pods(s, "web-0:one web-1:one web-2:one-");
    assert_int_equal(count_of(s, "observedGeneration"), 2);
    assert_true(str_is(text_of(s, "currentRevision"), old));
    assert_false(str_is(text_of(s, "updateRevision"), old));
    assert_int_equal(count_of(s, "updatedReplicas"), 0);
    fixture_simulate_nodes(s);
    fixture_advance(s, 200);
    assert_pods(s, "web-0:one web-1:one web-2:two");
    assert_int_equal(count_of(s, "currentReplicas"), 2);
    assert_int_equal(count_of(s, "updatedReplicas"), 1);
    fixture_run(s, 2000);
    assert_pods(s, "web-0:two web-1:two web-2:two");
    assert_false(str_is(text_of(s, "currentRevision"), old));
    assert_true(str_eq(text_of(s, "currentRevision"), text_of(s, "updateRevision")));
    assert_int_equal(count_of(s, "currentReplicas"), 3);
    /* The old template has its revision already, which becomes the latest. */
    set_image(s, "one");
    fixture_run(s, 2000);
    assert_pods(s, "web-0:one web-1:one web-2:one");
    assert_true(str_is(text_of(s, "currentRevision"), old));
    assert_int_equal(world_count(s->world, kind_controllerrevision), 2);
    fixture_close(s);
}

static void the_last_template_wins(void **state)
{
    (void)state;
    struct fixture *s = open_with(3, "");
    fixture_run(s, 1000);
    set_image(s, "two");
    fixture_run(s, 200);
    set_image(s, "three");
    fixture_run(s, 100);
    set_image(s, "four");
    fixture_run(s, 3000);
    assert_pods(s, "web-0:four web-1:four web-2:four");
    fixture_close(s);
}

/* Kubernetes waits for a user to delete the broken pod. */
static void a_corrected_template_replaces_pods_that_cannot_start(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    create_set(s, 2, "");
    set_image(s, "missing");
    fixture_advance(s, 200);
    assert_pods(s, "web-0:missing");
    set_image(s, "two");
    fixture_advance(s, 200);
    assert_pods(s, "web-0:two");
    set_phase(s, "web-0", "Running", true);
    fixture_advance(s, 200);
    assert_pods(s, "web-0:two web-1:two");
    set_phase(s, "web-1", "Running", true);
    set_image(s, "crashes");
    fixture_advance(s, 200);
    assert_pods(s, "web-0:two web-1:crashes");
    fixture_set_status(s, kind_pod, "web-1",
                       "{'phase':'Running','containerStatuses':[{'name':'c','state':{'waiting':"
                       "{'reason':'CrashLoopBackOff'}}}]}");
    set_image(s, "two");
    fixture_advance(s, 200);
    assert_pods(s, "web-0:two web-1:two");
    /* One that runs and is not ready may recover: it is waited for. */
    set_phase(s, "web-1", "Running", true);
    set_phase(s, "web-0", "Running", false);
    set_image(s, "three");
    fixture_advance(s, 2000);
    assert_pods(s, "web-0:two web-1:two");
    fixture_close(s);
}

static void a_partition_keeps_the_pods_below_it(void **state)
{
    (void)state;
    struct fixture *s = open_with(3, "'updateStrategy':{'type':'RollingUpdate','rollingUpdate':"
                                     "{'partition':2}},");
    fixture_run(s, 1000);
    set_image(s, "two");
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one web-1:one web-2:two");
    assert_int_equal(fixture_delete(s, kind_pod, "web-0").http, 200);
    assert_int_equal(fixture_delete(s, kind_pod, "web-2").http, 200);
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one web-1:one web-2:two");
    edit(s, "spec.updateStrategy.rollingUpdate.partition", "1");
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one web-1:two web-2:two");
    assert_false(str_eq(text_of(s, "currentRevision"), text_of(s, "updateRevision")));
    edit(s, "spec.updateStrategy.rollingUpdate.partition", "0");
    fixture_run(s, 1000);
    assert_pods(s, "web-0:two web-1:two web-2:two");
    assert_true(str_eq(text_of(s, "currentRevision"), text_of(s, "updateRevision")));
    fixture_close(s);
}

static void on_delete_only_deleted_pods_are_updated(void **state)
{
    (void)state;
    struct fixture *s = open_with(2, "'updateStrategy':{'type':'OnDelete'},");
    fixture_run(s, 1000);
    set_image(s, "two");
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one web-1:one");
    assert_int_equal(fixture_delete(s, kind_pod, "web-0").http, 200);
    fixture_run(s, 1000);
    assert_pods(s, "web-0:two web-1:one");
    fixture_close(s);
}

static void several_pods_may_be_unavailable_in_an_update(void **state)
{
    (void)state;
    struct fixture *s = open_with(4, "'podManagementPolicy':'Parallel','updateStrategy':{'type':"
                                     "'RollingUpdate','rollingUpdate':{'maxUnavailable':'50%'}},");
    fixture_run(s, 1000);
    set_image(s, "two");
    fixture_advance(s, 200);
    assert_pods(s, "web-0:one web-1:one web-2:one- web-3:one-");
    fixture_run(s, 1500);
    assert_pods(s, "web-0:two web-1:two web-2:two web-3:two");
    fixture_close(s);
}

/* A strategy without `rollingUpdate` gets no default partition. */
static void a_pod_that_is_lost_during_a_rollout_may_start_again(void **state)
{
    (void)state;
    struct fixture *s = open_with(4, "'updateStrategy':{'type':'RollingUpdate'},");
    fixture_run(s, 1000);
    set_image(s, "two");
    assert_int_equal(fixture_delete(s, kind_pod, "web-0").http, 200);
    fixture_advance(s, 100);
    fixture_run(s, 3000);
    assert_pods(s, "web-0:two web-1:two web-2:two web-3:two");
    assert_int_equal(count_events(s, "SuccessfulDelete"), 4);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_update_goes_from_the_last_pod_to_the_first),
        cmocka_unit_test(the_last_template_wins),
        cmocka_unit_test(a_corrected_template_replaces_pods_that_cannot_start),
        cmocka_unit_test(a_partition_keeps_the_pods_below_it),
        cmocka_unit_test(on_delete_only_deleted_pods_are_updated),
        cmocka_unit_test(several_pods_may_be_unavailable_in_an_update),
        cmocka_unit_test(a_pod_that_is_lost_during_a_rollout_may_start_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
