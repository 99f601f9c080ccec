/* In a quiet cluster, a controller's pod is placed as it is created, and takes few entries until it is ready. */
#include "actors/controllers/deployment_fixture.h"
#include "actors/load.h"
#include "actors/scheduler_fixture.h"
#include "actors/system/interim_status.h"

static struct {
    struct subscriber subscriber;
    unsigned placed, bound;
} seen;

static void note_change(struct subscriber *s, const struct change *c)
{
    (void)s;
    seen.placed += c->type == EVENT_CREATED && c->after->node;
    seen.bound += c->type == EVENT_BOUND;
}

static struct sched_fixture open_with_nodes(unsigned count)
{
    struct sched_fixture p = {
        .fixture = fixture_open_as(NULL, &(struct system_options){.hold_clients = 8})};
    p.scheduler = p.fixture->scheduler = scheduler_start(p.fixture->system, LEAST_ALLOCATED);
    for (unsigned i = 1; i <= count; i++) {
        mem_auto char *name = mem_printf("n%u", i);
        sched_create_node(&p, name, "'cpu':'4','memory':'8Gi','pods':'110'", NULL, NULL);
    }
    sched_advance(&p, 2000);
    seen.subscriber = (struct subscriber){.name = "seen", .changed = note_change};
    seen.placed = seen.bound = 0;
    world_subscribe(p.fixture->world, &seen.subscriber);
    return p;
}

/* Sends the creation of a ReplicaSet, without taking a turn. */
static void send_set(struct fixture *s, const char *name, unsigned replicas, const char *cpu,
                     const char *spec)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s'},'spec':{'replicas':%u,'selector':{'matchLabels':{'app':'%s'}},"
        "'template':{'metadata':{'labels':{'app':'%s'}},'spec':{%s'containers':[{'name':'c','image'"
        ":"
        "'i','resources':{'requests':{'cpu':'%s'}}}]}}}}",
        name, replicas, name, name, spec, cpu);
    system_send(s->system, fixture_command(COMMAND_CREATE, kind_replicaset, text));
}

static struct object *pod_of(struct fixture *s, const char *set)
{
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        if (mp_is(mp_get(object_labels(a->object), "app"), set)) return a->object;
    fail_msg("%s has no pod", set);
    return NULL;
}

/* Scales a ready Deployment with a Service from one pod to two, and stops when the node is to report on that pod. */
static uint64_t add_pod(struct fixture *s)
{
    deploy(s, "v1", "'replicas':1");
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'web'},'spec':{'type':'ClusterIP','selector':{'app':'web'},"
                   "'ports':[{'port':80,'targetPort':80,'protocol':'TCP'}]}}");
    fixture_settle(s);
    fixture_run(s, 1000);
    uint64_t before = s->entries;
    deploy_edit(s, "spec.replicas", "2");
    fixture_settle(s);
    return before;
}

/* The clock stands still, so nothing that is asserted here has waited for a timer. */
static void one_more_pod_takes_four_entries_until_ready_and_six_in_all(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(2);
    struct fixture *s = p.fixture;
    uint64_t before = add_pod(s);
    assert_int_equal(s->entries - before, 3);
    assert_int_equal(seen.placed, 2);
    assert_true(system_load(s->system).awaits_report);
    fixture_simulate_nodes(s);
    fixture_turn(s);
    assert_int_equal(s->entries - before, 4);
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL)) {
        assert_true(status_condition_is_true(a->object->status, "Ready"));
        assert_int_equal(sched_count_events(&p, a->name, "Scheduled"), 1);
        assert_true(has_event(s, "SuccessfulCreate", a->name));
    }
    fixture_settle(s);
    assert_int_equal(fixture_status(web(s), "availableReplicas"), 2);
    sched_advance(&p, 1000);
    assert_int_equal(s->entries - before, 6);
    assert_int_equal(p.scheduler->counts.bound, 2);
    assert_int_equal(seen.bound, 0);
    sched_close(&p);
}

static void a_silent_node_delays_the_status_only_once(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    struct fixture *s = p.fixture;
    add_pod(s);
    assert_int_equal(system_held_until(s->system), s->now_ms + SYSTEM_REPORT_MS);
    assert_int_equal(fixture_status(web(s), "observedGeneration"), web(s)->generation);
    assert_int_equal(fixture_status(web(s), "replicas"), 1);
    s->now_ms += SYSTEM_REPORT_MS;
    fixture_settle(s);
    assert_int_equal(fixture_status(web(s), "replicas"), 2);
    sched_close(&p);
}

static void any_other_write_ends_the_wait(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        bool is_client = i & 1, is_to_held_object = i & 2;
        struct sched_fixture p = open_with_nodes(1);
        struct fixture *s = p.fixture;
        add_pod(s);
        struct command *c =
            is_to_held_object
                ? fixture_command_on(COMMAND_DELETE, kind_replicaset, set_with(s, "v1")->id->name)
                : fixture_command(COMMAND_CREATE, kind_configmap, "{'metadata':{'name':'c'}}");
        if (is_client) fixture_random(&s->host, &c->request, sizeof c->request);
        assert_in_range(fixture_send(s, c).http, 200, 201);
        sched_close(&p);
    }
}

/* The status that was decided before the report would keep the controller from writing the final one. */
static void a_status_from_before_the_last_entry_does_not_wait(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    struct fixture *s = p.fixture;
    s->slow = true;
    send_set(s, "a", 1, "1", "");
    for (int i = 0; i < 20; i++) {
        mem_auto char *name = mem_printf("b%d", i);
        if (i < 6) send_set(s, name, 1, "0", "");
        fixture_turn(s);
        fixture_simulate_nodes(s);
        fixture_turn(s);
        fixture_commit(s);
    }
    s->slow = false;
    for (struct actor *a = world_first(s->world, kind_replicaset, NULL); a; a = world_next(a, NULL))
        assert_int_equal(fixture_status(a->object, "availableReplicas"), 1);
    sched_close(&p);
}

static void a_rollout_waits_for_no_timer(void **state)
{
    (void)state;
    static const char *const specs[] = {
        "'replicas':4", "'replicas':2,'strategy':{'type':'Recreate'}",
        "'replicas':4,'strategy':{'rollingUpdate':{'maxSurge':0,'maxUnavailable':2}}"};
    for (size_t i = 0; i < COUNT_OF(specs); i++) {
        struct sched_fixture p = open_with_nodes(2);
        struct fixture *s = p.fixture;
        deploy(s, "v1", specs[i]);
        for (int step = 0; step < 20; step++) {
            if (step == 2) deploy_image(s, "v2");
            fixture_settle(s);
            fixture_simulate_nodes(s);
        }
        assert_int_equal(fixture_status(web(s), "updatedReplicas"), size_of(s, "v2"));
        assert_string_equal(condition_of(web(s), "Progressing"), "True/NewReplicaSetAvailable");
        assert_int_equal(system_load(s->system).open_events, 0);
        sched_close(&p);
    }
}

static void only_more_unready_pods_make_a_status_interim(void **state)
{
    (void)state;
    static const struct {
        const char *status;
        bool is_interim;
    } cases[] = {
        {"{'replicas':4,'readyReplicas':2,'observedGeneration':1}", true},
        {"{'replicas':4,'readyReplicas':2,'observedGeneration':1,'terminatingReplicas':0}", true},
        {"{'replicas':4,'readyReplicas':3,'observedGeneration':1}", false},
        {"{'replicas':4,'observedGeneration':1}", false},
        {"{'replicas':2,'readyReplicas':2,'observedGeneration':1}", false},
        {"{'replicas':4,'readyReplicas':2,'observedGeneration':2}", false},
        {"{'replicas':4,'readyReplicas':2,'observedGeneration':1,'conditions':[{}]}", false},
    };
    struct ident id = {.kind = kind_replicaset};
    struct object o = {.id = &id};
    o.status.form = fixture_doc("{'replicas':3,'readyReplicas':2,'observedGeneration':1}");
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct doc *next = fixture_doc(cases[i].status);
        id.kind = kind_replicaset;
        if (status_is_interim(&o, next) != cases[i].is_interim) fail_msg("%s", cases[i].status);
        id.kind = kind_rc;
        assert_int_equal(status_is_interim(&o, next), cases[i].is_interim);
        id.kind = kind_job;
        assert_false(status_is_interim(&o, next));
        doc_unref(next);
    }
    doc_unref(o.status.form);
}

static void placed_pods_of_one_owner_are_spread(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(3);
    sched_create_cpu_pod(&p, "large", "3", "'nodeName':'n1'");
    send_set(p.fixture, "a", 6, "100m", "");
    fixture_settle(p.fixture);
    assert_int_equal(seen.placed, 7);
    assert_int_equal(fixture_count_pods(p.fixture, "n1", true), 3);
    assert_int_equal(fixture_count_pods(p.fixture, "n2", true), 2);
    sched_close(&p);
}

static void a_burst_and_a_busy_cluster_use_the_queue(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    send_set(p.fixture, "a", SYSTEM_PLACED_PODS_MAX + 1, "0", "");
    sched_advance(&p, 100);
    load_make_busy(p.fixture);
    send_set(p.fixture, "b", 1, "0", "");
    fixture_settle(p.fixture);
    assert_int_equal(seen.placed, 0);
    assert_int_equal(seen.bound, SYSTEM_PLACED_PODS_MAX + 2);
    sched_close(&p);
}

static void create_high_class(struct fixture *s, const char *policy)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'high'},'value':10,'preemptionPolicy':'%s'}", policy);
    fixture_create(s, kind_by_key(STR("priorityclasses.scheduling.k8s.io")), text);
}

static void the_higher_priority_gets_the_last_room_even_if_it_comes_second(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    create_high_class(p.fixture, "Never");
    send_set(p.fixture, "low", 1, "4", "");
    send_set(p.fixture, "high", 1, "4", "'priorityClassName':'high',");
    sched_advance(&p, 100);
    assert_non_null(pod_of(p.fixture, "high")->node);
    assert_null(pod_of(p.fixture, "low")->node);
    sched_close(&p);
}

/* The small pod would fit beside the victim, but that room belongs to the pod that preempts. */
static void a_pod_does_not_overtake_one_that_is_not_committed_yet(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    struct fixture *s = p.fixture;
    create_high_class(s, "PreemptLowerPriority");
    sched_create_cpu_pod(&p, "victim", "3", "'nodeName':'n1'");
    send_set(s, "high", 1, "4", "'priorityClassName':'high',");
    fixture_turn(s);
    send_set(s, "small", 1, "1", "");
    s->slow = true;
    fixture_turn(s);
    fixture_commit(s);
    s->slow = false;
    sched_advance(&p, 100);
    assert_true(fixture_get(s, kind_pod, "victim")->deleted_s);
    assert_null(pod_of(s, "small")->node);
    sched_close(&p);
}

static void a_lost_leadership_gives_the_room_back(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    struct fixture *s = p.fixture;
    send_set(s, "a", 2, "1", "");
    fixture_turn(s);
    s->slow = true;
    fixture_turn(s);
    assert_int_equal(p.scheduler->placer.nodes.rows[0].pods, 2);
    s->flying = s->slow = false;
    system_lead(s->system, false);
    system_proposed(s->system, E_UNKNOWN);
    assert_int_equal(p.scheduler->placer.nodes.rows[0].pods, 0);
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_more_pod_takes_four_entries_until_ready_and_six_in_all),
        cmocka_unit_test(a_silent_node_delays_the_status_only_once),
        cmocka_unit_test(any_other_write_ends_the_wait),
        cmocka_unit_test(a_status_from_before_the_last_entry_does_not_wait),
        cmocka_unit_test(a_rollout_waits_for_no_timer),
        cmocka_unit_test(only_more_unready_pods_make_a_status_interim),
        cmocka_unit_test(placed_pods_of_one_owner_are_spread),
        cmocka_unit_test(a_burst_and_a_busy_cluster_use_the_queue),
        cmocka_unit_test(the_higher_priority_gets_the_last_room_even_if_it_comes_second),
        cmocka_unit_test(a_pod_does_not_overtake_one_that_is_not_committed_yet),
        cmocka_unit_test(a_lost_leadership_gives_the_room_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
