/* Disruption budgets: how many pods may be evicted. */
#include "actors/fixture.h"

#include "proto/scalar/timefmt.h"

static const struct controller_times quick = {
    .node_grace_ms = 3600 * 1000, /* no node becomes silent in these tests */
    .gone_node_ms = 40000,
    .eviction_burst = 100,
    .evictions_per_s = 100,
    .status_every_ms = 100,
    .endpoints_every_ms = 100,
    .event_ttl_ms = 3600 * 1000,
};

static struct fixture *open_fixture(void)
{
    struct fixture *s = fixture_open(&quick);
    fixture_create_node(s, "n1");
    return s;
}

static void budget(struct fixture *s, const char *limit)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'b'},'spec':{%s,'selector':{'matchLabels':{'app':'web'}}}}", limit);
    fixture_create(s, kind_pdb, text);
}

static void ready(struct fixture *s, const char *name, const char *is)
{
    mem_auto char *status =
        mem_printf("{'phase':'Running','conditions':[{'type':'Ready','status':'%s'}]}", is);
    fixture_set_status(s, kind_pod, name, status);
}

static void pod(struct fixture *s, const char *name)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s','labels':{'app':'web'}},"
                                     "'spec':{'nodeName':'n1','containers':[{'name':'c'}]}}",
                                     name);
    fixture_create(s, kind_pod, text);
    ready(s, name, "True");
}

struct counts {
    int64_t expected, healthy, desired, allowed;
};

static void assert_counts(struct fixture *s, struct counts expected)
{
    fixture_advance(s, 300);
    const struct object *b = fixture_get(s, kind_pdb, "b");
    assert_int_equal(fixture_status(b, "expectedPods"), expected.expected);
    assert_int_equal(fixture_status(b, "currentHealthy"), expected.healthy);
    assert_int_equal(fixture_status(b, "desiredHealthy"), expected.desired);
    assert_int_equal(fixture_status(b, "disruptionsAllowed"), expected.allowed);
}

static void min_available_as_a_number(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    pod(s, "p1");
    budget(s, "'minAvailable':2");
    assert_counts(s, (struct counts){1, 1, 2, 0});
    assert_int_equal(fixture_status(fixture_get(s, kind_pdb, "b"), "observedGeneration"), 1);
    pod(s, "p2");
    pod(s, "p3");
    assert_counts(s, (struct counts){3, 3, 2, 1});
    ready(s, "p3", "False");
    assert_counts(s, (struct counts){3, 2, 2, 0});
    ready(s, "p3", "True");
    fixture_edit(s, kind_pod, "p3", "metadata.labels", "{'app':'other'}");
    assert_counts(s, (struct counts){2, 2, 2, 0});
    fixture_edit(s, kind_pod, "p3", "metadata.labels", "{'app':'web'}");
    assert_false(fixture_delete(s, kind_pod, "p1").removed);
    assert_counts(s,
                  (struct counts){3, 2, 2, 0}); /* it exists until its node has confirmed the end */
    fixture_edit(s, kind_pdb, "b", "spec.minAvailable", "1");
    assert_counts(s, (struct counts){3, 2, 1, 1});
    assert_int_equal(fixture_status(fixture_get(s, kind_pdb, "b"), "observedGeneration"), 2);
    uint64_t revision = s->world->revision;
    fixture_edit(s, kind_pod, "p2", "metadata.annotations", "{'a':'b'}");
    fixture_advance(s, 1000);
    assert_int_equal(s->world->revision,
                     revision + 1); /* only the pod: the status has not changed */
    fixture_close(s);
}

static void a_set(struct fixture *s, const char *name, unsigned replicas)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s'},'spec':{'replicas':%u,'selector':{'matchLabels':{'app':'web',"
        "'set':'%s'}},'template':{'metadata':{'labels':{'app':'web','set':'%s'}},"
        "'spec':{'nodeName':'n1','containers':[{'name':'c'}]}}}}",
        name, replicas, name, name);
    fixture_create(s, kind_replicaset, text);
}

static void all_ready(struct fixture *s)
{
    fixture_advance(s, 300);
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        ready(s, a->object->id->name, "True");
}

/* Percentages are of the wanted replicas, and rounded up. */
static void min_available_as_a_percentage(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    a_set(s, "one", 4);
    a_set(s, "two", 3);
    budget(s, "'minAvailable':'50%'");
    assert_counts(s, (struct counts){7, 0, 4, 0});
    all_ready(s);
    assert_counts(s, (struct counts){7, 7, 4, 3});
    fixture_edit(s, kind_replicaset, "two", "spec.replicas", "6");
    assert_counts(s, (struct counts){10, 7, 5, 2});
    all_ready(s);
    assert_counts(s, (struct counts){10, 10, 5, 5});
    fixture_close(s);
}

static void max_unavailable_as_a_number_or_percentage(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    a_set(s, "one", 10);
    budget(s, "'maxUnavailable':1");
    all_ready(s);
    assert_counts(s, (struct counts){10, 10, 9, 1});
    ready(s, world_first(s->world, kind_pod, NULL)->object->id->name, "False");
    assert_counts(s, (struct counts){10, 9, 9, 0});
    fixture_edit(s, kind_pdb, "b", "spec.maxUnavailable", "'25%'");
    assert_counts(s, (struct counts){10, 9, 7, 2});
    fixture_edit(s, kind_replicaset, "one", "spec.replicas", "0");
    fixture_advance(s, 500);
    assert_int_equal(fixture_status(fixture_get(s, kind_pdb, "b"), "disruptionsAllowed"), 0);
    fixture_close(s);
}

/* The replica sets of a deployment count with the deployment's replicas. */
static void replica_sets_of_a_deployment_count_once(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    a_set(s, "old", 2);
    a_set(s, "new", 3);
    fixture_edit(s, kind_replicaset, "old", "metadata.labels", "{'app':'web'}");
    fixture_edit(s, kind_replicaset, "new", "metadata.labels", "{'app':'web'}");
    /* It adopts both sets, and leaves them as they are. */
    fixture_create(s, kind_deployment,
                   "{'metadata':{'name':'d'},'spec':{'replicas':5,'paused':true,'selector':"
                   "{'matchLabels':{'app':'web'}},'template':{'metadata':{'labels':{'app':"
                   "'web'}}}}}");
    budget(s, "'maxUnavailable':1");
    all_ready(s);
    assert_counts(s, (struct counts){5, 5, 4, 1});
    fixture_close(s);
}

static unsigned count_events(struct fixture *s, const char *reason)
{
    unsigned events = 0;
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL))
        if (mp_is(doc_path(a->object->body, "reason"), reason))
            events += (unsigned)mp_i64(doc_path(a->object->body, "count"), 0);
    return events;
}

static void assert_condition(struct fixture *s, const char *status, const char *reason)
{
    fixture_advance(s, 300);
    struct mp condition =
        status_condition(fixture_get(s, kind_pdb, "b")->status, "DisruptionAllowed");
    assert_true(mp_is(mp_get(condition, "status"), status));
    assert_true(mp_is(mp_get(condition, "reason"), reason));
}

static void pods_without_a_controller_are_not_expected(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    a_set(s, "one", 3);
    budget(s, "'maxUnavailable':1");
    all_ready(s);
    assert_counts(s, (struct counts){3, 3, 2, 1});
    pod(s, "stray");
    assert_counts(s, (struct counts){3, 4, 2, 2});
    ready(s, "stray", "False");
    assert_counts(s, (struct counts){3, 3, 2, 1});
    assert_int_equal(count_events(s, "UnmanagedPods"), 1);
    fixture_close(s);
}

static void a_custom_controller_counts_once_it_has_a_scale(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(
        s, kind_crd,
        "{'metadata':{'name':'herds.x.io'},'spec':{'group':'x.io','scope':'Namespaced','names':"
        "{'plural':'herds','singular':'herd','kind':'Herd','listKind':'HerdList'},'versions':[{'"
        "name':'v1','served':true,'storage':true}]}}");
    fixture_advance(s, 300);
    const struct kind *kind_herd = kind_by_key(STR("herds.x.io"));
    fixture_create(s, kind_herd, "{'metadata':{'name':'h'},'spec':{'size':2}}");
    char uid[UID_TEXT];
    uid_text(&fixture_get(s, kind_herd, "h")->id->uid, uid);
    mem_auto char *owners = mem_printf(
        "[{'apiVersion':'x.io/v1','kind':'Herd','name':'h','uid':'%s','controller':true}]", uid);
    pod(s, "p1");
    fixture_edit(s, kind_pod, "p1", "metadata.ownerReferences", owners);
    budget(s, "'maxUnavailable':2");
    assert_condition(s, "False", "SyncFailed");
    fixture_advance(s, 61000);
    assert_int_equal(count_events(s, "CalculateExpectedPodCountFailed"), 1);
    fixture_edit(s, kind_crd, "herds.x.io", "spec.versions",
                 "[{'name':'v1','served':true,'storage':true,'subresources':{'scale':"
                 "{'specReplicasPath':'.spec.size','statusReplicasPath':'.status.size'}}}]");
    fixture_advance(s, 61000);
    assert_counts(s, (struct counts){2, 1, 0, 1});
    assert_condition(s, "True", "SufficientPods");
    ready(s, "p1", "False");
    assert_condition(s, "False", "InsufficientPods");
    fixture_edit(s, kind_herd, "h", "spec.size", "5");
    fixture_advance(s, 61000);
    assert_counts(s, (struct counts){5, 0, 3, 0});
    fixture_close(s);
}

static void grant(struct fixture *s, const char *name, int64_t at_s)
{
    char when[TIME_TEXT];
    time_format_s(at_s, when);
    mem_auto char *status = mem_printf("{'currentHealthy':3,'desiredHealthy':1,'expectedPods':3,"
                                       "'disruptionsAllowed':1,'observedGeneration':1,"
                                       "'disruptedPods':{'%s':'%s'}}",
                                       name, when);
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pdb, "b");
    c->status = fixture_doc(status);
    assert_int_equal(fixture_send(s, c).http, 200);
}

/* A granted eviction counts until the pod is gone, or until it is too old. */
static void a_granted_eviction_counts_until_it_is_carried_out(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    for (unsigned i = 0; i < 3; i++) pod(s, (const char *[]){"p1", "p2", "p3"}[i]);
    budget(s, "'minAvailable':1");
    assert_counts(s, (struct counts){3, 3, 1, 2});
    grant(s, "p1", s->wall_ms / 1000);
    assert_counts(s, (struct counts){3, 2, 1, 1});
    struct mp granted = status_path(fixture_get(s, kind_pdb, "b")->status, "disruptedPods");
    assert_int_equal(granted.count, 1);
    fixture_delete(s, kind_pod, "p1");
    assert_counts(s, (struct counts){3, 2, 1, 1});
    granted = status_path(fixture_get(s, kind_pdb, "b")->status, "disruptedPods");
    assert_int_equal(granted.count, 0);
    grant(s, "p2", s->wall_ms / 1000);
    assert_counts(s, (struct counts){3, 1, 1, 0});
    fixture_advance(s, 121 * 1000);
    assert_counts(s, (struct counts){3, 2, 1, 1});
    fixture_close(s);
}

/* The leader before did not write the last change of a pod to the status. */
static void a_new_leader_updates_the_status(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    pod(s, "p1");
    budget(s, "'minAvailable':0");
    assert_counts(s, (struct counts){1, 1, 0, 1});
    s->slow = true;
    fixture_turn(s);
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, "p1");
    c->status = fixture_doc("{'phase':'Running','conditions':[{'type':'Ready','status':'False'}]}");
    system_send(s->system, c);
    fixture_turn(s);
    system_lead(s->system, false);
    fixture_commit(s);
    s->slow = false;
    system_lead(s->system, true);
    assert_counts(s, (struct counts){1, 0, 0, 0});
    fixture_close(s);
}

static void a_disruption_that_does_not_happen_is_taken_back(void **state)
{
    (void)state;
    static const struct {
        const char *pod, *phase, *reason;
        bool stays;
    } cases[] = {{"stale", "Running", "EvictionByEvictionAPI", false},
                 {"ended", "Failed", "EvictionByEvictionAPI", true},
                 {"by-node", "Running", "TerminationByKubelet", true},
                 {"deleted", "Running", "EvictionByEvictionAPI", true}};
    struct fixture *s = open_fixture();
    char now[TIME_TEXT];
    time_format_s(s->wall_ms / 1000, now);
    for (unsigned i = 0; i < COUNT_OF(cases); i++) {
        pod(s, cases[i].pod);
        mem_auto char *status =
            mem_printf("{'phase':'%s','conditions':[{'type':'DisruptionTarget','status':'True',"
                       "'reason':'%s','lastTransitionTime':'%s'}]}",
                       cases[i].phase, cases[i].reason, now);
        fixture_set_status(s, kind_pod, cases[i].pod, status);
    }
    fixture_delete(s, kind_pod, "deleted");
    fixture_advance(s, 110 * 1000);
    assert_true(
        status_condition_is_true(fixture_get(s, kind_pod, "stale")->status, "DisruptionTarget"));
    fixture_fail_over(s);
    fixture_advance(s, 20 * 1000);
    for (unsigned i = 0; i < COUNT_OF(cases); i++) {
        struct mp c =
            status_condition(fixture_get(s, kind_pod, cases[i].pod)->status, "DisruptionTarget");
        assert_true(mp_is(mp_get(c, "status"), cases[i].stays ? "True" : "False"));
        assert_int_equal(mp_get(c, "reason").type, cases[i].stays ? MP_STR : MP_END);
    }
    fixture_close(s);
}

static void a_budget_that_a_finalizer_keeps_still_counts(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    budget(s, "'minAvailable':1");
    fixture_edit(s, kind_pdb, "b", "metadata.finalizers", "['a.b/c']");
    fixture_delete(s, kind_pdb, "b");
    pod(s, "one");
    pod(s, "two");
    assert_counts(s, (struct counts){2, 2, 1, 1});
    fixture_close(s);
}

static void a_pod_with_two_budgets_is_reported(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    budget(s, "'minAvailable':1");
    pod(s, "one");
    fixture_create(s, kind_pdb,
                   "{'metadata':{'name':'all'},'spec':{'minAvailable':1,'selector':{}}}");
    pod(s, "two");
    fixture_advance(s, 100);
    assert_int_equal(count_events(s, "MultiplePodDisruptionBudgets"), 1);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(min_available_as_a_number),
        cmocka_unit_test(min_available_as_a_percentage),
        cmocka_unit_test(max_unavailable_as_a_number_or_percentage),
        cmocka_unit_test(replica_sets_of_a_deployment_count_once),
        cmocka_unit_test(pods_without_a_controller_are_not_expected),
        cmocka_unit_test(a_custom_controller_counts_once_it_has_a_scale),
        cmocka_unit_test(a_granted_eviction_counts_until_it_is_carried_out),
        cmocka_unit_test(a_new_leader_updates_the_status),
        cmocka_unit_test(a_disruption_that_does_not_happen_is_taken_back),
        cmocka_unit_test(a_budget_that_a_finalizer_keeps_still_counts),
        cmocka_unit_test(a_pod_with_two_budgets_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
