/* Stateful sets: the names of pods, scaling, and faults. */
#include "actors/statefulset_fixture.h"

/* --- identity --- */

static void each_pod_has_a_name_that_stays(void **state)
{
    (void)state;
    struct fixture *s = open_with(2, "");
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one web-1:one");
    struct object *pod = fixture_get(s, kind_pod, "web-1");
    struct mp labels = object_labels(pod), spec = doc_path(pod->body, "spec");
    assert_true(mp_is(mp_get(labels, "app"), "web"));
    assert_true(mp_is(mp_get(labels, "statefulset.kubernetes.io/pod-name"), "web-1"));
    assert_true(mp_is(mp_get(labels, "apps.kubernetes.io/pod-index"), "1"));
    assert_true(
        str_eq(mp_str(mp_get(labels, "controller-revision-hash")), text_of(s, "currentRevision")));
    assert_true(mp_is(mp_get(spec, "hostname"), "web-1"));
    assert_true(mp_is(mp_get(spec, "subdomain"), "www"));
    struct uid before = pod->id->uid;
    assert_int_equal(fixture_delete(s, kind_pod, "web-1").http, 200);
    assert_pods(s, "web-0:one web-1:one-");
    fixture_advance(s, 1000);
    assert_pods(s, "web-0:one web-1:one-"); /* its place stays taken until it is gone */
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one web-1:one");
    assert_false(uid_equal(&before, &fixture_get(s, kind_pod, "web-1")->id->uid));
    assert_int_equal(fixture_edit(s, kind_pod, "web-0", "metadata.labels", "{'app':'web'}").http,
                     200);
    fixture_run(s, 100);
    assert_true(mp_is(mp_get(object_labels(fixture_get(s, kind_pod, "web-0")),
                             "statefulset.kubernetes.io/pod-name"),
                      "web-0"));
    fixture_close(s);
}

/* --- scaling --- */

static void pods_come_and_go_in_order(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    create_set(s, 3, "");
    fixture_advance(s, 200);
    assert_pods(s, "web-0:one");
    set_phase(s, "web-0", "Running", false);
    fixture_advance(s, 200);
    assert_pods(s, "web-0:one");
    set_phase(s, "web-0", "Running", true);
    fixture_advance(s, 200);
    assert_pods(s, "web-0:one web-1:one");
    set_phase(s, "web-1", "Running", true);
    fixture_advance(s, 200);
    set_phase(s, "web-2", "Running", true);
    fixture_advance(s, 200);
    assert_int_equal(count_of(s, "readyReplicas"), 3);
    /* Pods that are not ready stop the scale-down, too. */
    set_phase(s, "web-0", "Running", false);
    set_phase(s, "web-1", "Running", false);
    edit(s, "spec.replicas", "0");
    fixture_advance(s, 200);
    assert_pods(s, "web-0:one web-1:one");
    set_phase(s, "web-1", "Running", true);
    fixture_advance(s, 200);
    assert_pods(s, "");
    assert_int_equal(count_of(s, "replicas"), 0);
    fixture_close(s);
}

static void parallel_pods_come_and_go_at_once(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    create_set(s, 700, "'podManagementPolicy':'Parallel',");
    fixture_advance(s, 300);
    assert_int_equal(fixture_count_pods(s, NULL, true), 700);
    edit(s, "spec.replicas", "2");
    fixture_advance(s, 300);
    assert_pods(s, "web-0:one web-1:one");
    fixture_close(s);
}

/* The size that was asked for last counts, also while pods still come or go. */
static void a_scale_down_can_be_taken_back(void **state)
{
    (void)state;
    struct fixture *s = open_with(3, "");
    fixture_run(s, 1000);
    edit(s, "spec.replicas", "0");
    fixture_advance(s, 50);
    assert_pods(s, "web-0:one web-1:one web-2:one-");
    edit(s, "spec.replicas", "2");
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one web-1:one");
    edit(s, "spec.replicas", "3");
    fixture_advance(s, 50);
    edit(s, "spec.replicas", "1");
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one");
    fixture_close(s);
}

static void ordinals_can_start_anywhere(void **state)
{
    (void)state;
    struct fixture *s = open_with(2, "'ordinals':{'start':5},");
    fixture_run(s, 1000);
    assert_pods(s, "web-5:one web-6:one");
    edit(s, "spec.ordinals", "{'start':6}");
    fixture_run(s, 1500);
    assert_pods(s, "web-6:one web-7:one");
    fixture_close(s);
}

static void a_pod_counts_after_min_ready_seconds(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create_node(s, "n1");
    s->wall_ms = 1700000000000; /* when the fixture's pods say that they became ready */
    create_set(s, 2, "'minReadySeconds':3,");
    fixture_run(s, 2000);
    assert_pods(s, "web-0:one");
    assert_int_equal(count_of(s, "readyReplicas"), 1);
    assert_int_equal(count_of(s, "availableReplicas"), 0);
    fixture_run(s, 2000);
    assert_pods(s, "web-0:one web-1:one");
    fixture_close(s);
}

static void finished_pods_are_replaced(void **state)
{
    (void)state;
    static const char *const phases[] = {"Failed", "Succeeded"};
    struct fixture *s = open_with(2, "");
    fixture_run(s, 1000);
    for (unsigned i = 0; i < 2; i++) {
        struct uid before = fixture_get(s, kind_pod, "web-0")->id->uid;
        set_phase(s, "web-0", phases[i], false);
        fixture_run(s, 1000);
        assert_true(uid_equal(&before, &fixture_get(s, kind_pod, "web-0")->id->uid)); /* not yet */
        fixture_run(s, 5000);
        assert_pods(s, "web-0:one web-1:one");
        assert_false(uid_equal(&before, &fixture_get(s, kind_pod, "web-0")->id->uid));
        assert_int_equal(count_of(s, "readyReplicas"), 2);
    }
    fixture_close(s);
}

/* Notes the cause of the last object of a kind that was created. */
struct watcher {
    struct subscriber subscriber;
    const struct kind *kind;
    uint64_t cause;
};

static void watcher_changed(struct subscriber *s, const struct change *c)
{
    struct watcher *w = container_of(s, struct watcher, subscriber);
    if (!c->before && c->after->id->kind == w->kind) w->cause = c->txn->cause;
}

/* --- faults --- */

static void a_refused_pod_is_tried_again(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_quota,
                   "{'metadata':{'name':'few'},'spec':{'hard':{'pods':'1'}},'status':{'hard':"
                   "{'pods':'1'},'used':{'pods':'0'}}}");
    create_set(s, 2, "");
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one");
    assert_true(has_event(s, "FailedCreate", "Create Pod web-1 in StatefulSet web failed error: "));
    assert_true(has_event(s, "SuccessfulCreate", "Create Pod web-0 in StatefulSet web successful"));
    fixture_run(s, 60000);
    assert_in_range(count_events(s, "FailedCreate"), 4, 8); /* less and less often */
    assert_int_equal(fixture_delete(s, kind_quota, "few").http, 200);
    fixture_run(s, 64000);
    assert_pods(s, "web-0:one web-1:one");
    fixture_close(s);
}

/* The template's volumes are known only when a pod is made. */
static void an_invalid_pod_is_explained(void **state)
{
    (void)state;
    struct fixture *s = open_with(1, "");
    edit(s, "spec.template.spec.containers",
         "[{'name':'c','image':'one','volumeMounts':[{'name':'data','mountPath':'/x'}]}]");
    fixture_run(s, 1000);
    assert_pods(s, "");
    assert_true(has_event(s, "FailedCreate",
                          "Pod \"web-0\" is invalid: spec.containers[0].volumeMounts[0].name: Not "
                          "found: \"data\""));
    set_image(s, "two");
    fixture_run(s, 1000);
    assert_pods(s, "web-0:two");
    fixture_close(s);
}

static void a_name_that_is_taken_is_waited_for(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'web-1'},'spec':{'containers':[{'name':'c',"
                   "'image':'other'}]}}");
    create_set(s, 2, "");
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one web-1:other");
    assert_true(has_event(s, "FailedCreate", "Create Pod web-1"));
    assert_int_equal(fixture_delete(s, kind_pod, "web-1").http, 200);
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one web-1:one");
    fixture_close(s);
}

static void only_pods_with_its_name_are_adopted(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create_node(s, "n1");
    static const char *const names[] = {"web-0", "web-01", "web-x", "web-1-0", "db-0"};
    for (unsigned i = 0; i < 5; i++) {
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'%s','labels':{'app':'web'}},'spec':{'containers':"
                       "[{'name':'c','image':'old'}]}}",
                       names[i]);
        fixture_create(s, kind_pod, text);
    }
    create_set(s, 1, "'updateStrategy':{'type':'OnDelete'},");
    fixture_run(s, 1000);
    for (unsigned i = 0; i < 5; i++)
        assert_int_equal(
            doc_path(fixture_get(s, kind_pod, names[i])->body, "metadata.ownerReferences").count,
            i == 0);
    assert_int_equal(count_of(s, "replicas"), 1);
    fixture_close(s);
}

static void a_new_leader_continues_a_rollout(void **state)
{
    (void)state;
    struct fixture *s = open_with(3, CLAIMS);
    fixture_run(s, 1000);
    set_image(s, "two");
    for (unsigned i = 0; i < 40; i++) {
        fixture_run(s, 50);
        system_lead(s->system, false);
        fixture_simulate_nodes(s);
        system_lead(s->system, true);
        assert_in_range(fixture_count_pods(s, NULL, true), 2, 3);
    }
    fixture_run(s, 500);
    assert_pods(s, "web-0:two web-1:two web-2:two");
    assert_int_equal(world_count(s->world, kind_controllerrevision), 2);
    fixture_close(s);
}

static void a_pod_leads_back_to_the_request(void **state)
{
    (void)state;
    struct fixture *s = open_with(1, "");
    uint64_t asked = fixture_get(s, kind_statefulset, "web")->id->created_revision;
    struct watcher watcher = {.subscriber.changed = watcher_changed, .kind = kind_pod};
    world_subscribe(s->world, &watcher.subscriber);
    fixture_run(s, 1000);
    assert_int_equal(watcher.cause, asked);
    list_remove(&watcher.subscriber.link);
    fixture_close(s);
}

static void a_failed_pod_is_not_ready_whatever_its_condition_says(void **state)
{
    (void)state;
    struct fixture *s = open_with(2, "");
    fixture_run(s, 1000);
    set_phase(s, "web-1", "Failed", true);
    fixture_advance(s, 500);
    assert_int_equal(count_of(s, "replicas"), 2);
    assert_int_equal(count_of(s, "readyReplicas"), 1);
    assert_int_equal(count_of(s, "availableReplicas"), 1);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_pod_has_a_name_that_stays),
        cmocka_unit_test(pods_come_and_go_in_order),
        cmocka_unit_test(parallel_pods_come_and_go_at_once),
        cmocka_unit_test(a_scale_down_can_be_taken_back),
        cmocka_unit_test(ordinals_can_start_anywhere),
        cmocka_unit_test(a_pod_counts_after_min_ready_seconds),
        cmocka_unit_test(finished_pods_are_replaced),
        cmocka_unit_test(a_refused_pod_is_tried_again),
        cmocka_unit_test(an_invalid_pod_is_explained),
        cmocka_unit_test(a_name_that_is_taken_is_waited_for),
        cmocka_unit_test(only_pods_with_its_name_are_adopted),
        cmocka_unit_test(a_new_leader_continues_a_rollout),
        cmocka_unit_test(a_pod_leads_back_to_the_request),
        cmocka_unit_test(a_failed_pod_is_not_ready_whatever_its_condition_says),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
