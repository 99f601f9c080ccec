/* The scheduler: every pod gets a node or an explanation, and the indexes always agree with the
 * world. */
#include "actors/admission/plugins/switches.h"
#include "actors/scheduler_fixture.h"

#define ROOM "'cpu':'4','memory':'8Gi','pods':'110'"

static void a_pod_is_placed_and_gets_an_event(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_create_cpu_pod(&p, "a", "1", NULL);
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    assert_int_equal(sched_count_events(&p, "a", "Scheduled"), 1);
    assert_int_equal(scheduler_pending(p.scheduler), 0);
    sched_close(&p);
}

static void a_pod_that_fits_nowhere_gets_one_explanation(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_cpu_pod(&p, "a", "3", NULL);
    sched_advance(&p, 100);
    sched_assert_waits(&p, "a", "no nodes available to schedule pods");
    sched_create_node(&p, "n1", "'cpu':'2','memory':'8Gi','pods':'110'", NULL, NULL);
    sched_create_node(&p, "n2", "'cpu':'2','memory':'8Gi','pods':'110'", NULL, NULL);
    sched_create_node(&p, "n3", ROOM, NULL, "'unschedulable':true");
    sched_advance(&p, 12000);
    sched_assert_waits(
        &p, "a", "0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu.");
    assert_int_equal(sched_count_events(&p, "a", "FailedScheduling"), 2);
    uint64_t revision = p.fixture->world->revision;
    sched_advance(&p, 100000);
    assert_int_equal(p.fixture->world->revision, revision);
    sched_close(&p);
}

static void room_of_a_removed_pod_is_used(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_create_cpu_pod(&p, "a", "3", NULL);
    sched_advance(&p, 100);
    sched_create_cpu_pod(&p, "b", "2", NULL);
    sched_create_cpu_pod(&p, "small", "1", NULL);
    sched_advance(&p, 2000);
    sched_assert_waits(&p, "b",
                       "0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1 nodes are "
                       "available: 1 No preemption victims found for incoming pod.");
    assert_string_equal(sched_node_of(&p, "small"), "n1");
    struct command *gone = fixture_command_on(COMMAND_DELETE, kind_pod, "a");
    gone->grace_s = 0;
    fixture_send(p.fixture, gone);
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "b"), "n1");
    sched_close(&p);
}

static void a_waiting_pod_needs_no_timer_to_take_new_room(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    static const char *const names[] = {"a", "b", "c"};
    for (size_t i = 0; i < COUNT_OF(names); i++) sched_create_cpu_pod(&p, names[i], "3", NULL);
    sched_advance(&p, 100);
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        sched_create_node(&p, names[i], ROOM, NULL, NULL);
        fixture_settle(p.fixture);
        assert_int_equal(scheduler_pending(p.scheduler), COUNT_OF(names) - i - 1);
    }
    sched_close(&p);
}

static void a_finished_pod_takes_no_room(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_create_cpu_pod(&p, "a", "3", NULL);
    sched_create_cpu_pod(&p, "b", "3", NULL);
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    assert_string_equal(sched_node_of(&p, "b"), "");
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, "a");
    c->status = fixture_doc("{'phase':'Succeeded'}");
    fixture_send(p.fixture, c);
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "b"), "n1");
    sched_close(&p);
}

#define CPU_CONTAINER(cpu) "[{'name':'c','image':'i','resources':{'requests':{'cpu':'" cpu "'}}}]"
#define CPU_STATUS(allocated, actual, conditions)                                                  \
    "{'phase':'Running','conditions':[" conditions "],'containerStatuses':[{'name':'c',"           \
    "'allocatedResources':{'cpu':'" allocated "'},'resources':{'requests':{'cpu':'" actual         \
    "'}}}]}"

static void report_status(struct sched_fixture *p, const char *status)
{
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, "a");
    c->status = fixture_doc(status);
    fixture_send(p->fixture, c);
    sched_advance(p, 2000);
}

static void a_resized_pod_counts_with_its_largest_requests(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_create_cpu_pod(&p, "a", "3", NULL);
    sched_advance(&p, 100);
    report_status(&p, CPU_STATUS("3", "3", ""));
    fixture_edit(p.fixture, kind_pod, "a", "spec.containers", CPU_CONTAINER("1"));
    sched_create_cpu_pod(&p, "b", "2", NULL);
    report_status(&p, CPU_STATUS("1", "3", ""));
    assert_string_equal(sched_node_of(&p, "b"), "");
    report_status(&p, CPU_STATUS("1", "1", ""));
    assert_string_equal(sched_node_of(&p, "b"), "n1");

    fixture_edit(p.fixture, kind_pod, "a", "spec.containers", CPU_CONTAINER("4"));
    sched_create_cpu_pod(&p, "c", "1", NULL);
    report_status(&p, CPU_STATUS("1", "1", "{'type':'PodResizePending','reason':'Deferred'}"));
    assert_string_equal(sched_node_of(&p, "c"), "");
    report_status(&p, CPU_STATUS("1", "1", "{'type':'PodResizePending','reason':'Infeasible'}"));
    assert_string_equal(sched_node_of(&p, "c"), "n1");
    sched_close(&p);
}

static void an_uncordoned_node_and_a_grown_node_are_used(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, "'unschedulable':true");
    sched_create_cpu_pod(&p, "a", "1", NULL);
    sched_create_cpu_pod(&p, "b", "8", NULL);
    sched_advance(&p, 2000);
    sched_assert_waits(&p, "a", "0/1 nodes are available: 1 node(s) were unschedulable.");
    fixture_edit(p.fixture, kind_node, "n1", "spec.unschedulable", "false");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_node, "n1");
    c->status = fixture_doc("{'conditions':[{'type':'Ready','status':'True'}],"
                            "'allocatable':{'cpu':'16','memory':'8Gi','pods':'110'}}");
    fixture_send(p.fixture, c);
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "b"), "n1");
    sched_close(&p);
}

static void an_added_toleration_is_noticed(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL,
                      "'taints':[{'key':'k','value':'v','effect':'NoSchedule'}]");
    sched_create_cpu_pod(&p, "a", "1", NULL);
    sched_advance(&p, 100);
    sched_assert_waits(
        &p, "a",
        "0/1 nodes are available: 1 node(s) had taint {k: v}, that the pod didn't tolerate.");
    fixture_edit(p.fixture, kind_pod, "a", "spec.tolerations", "[{'key':'k','operator':'Exists'}]");
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    sched_close(&p);
}

static void higher_priority_goes_first_then_age(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    fixture_create(p.fixture, kind_priorityclass, "{'metadata':{'name':'high'},'value':10}");
    fixture_create(p.fixture, kind_priorityclass, "{'metadata':{'name':'middle'},'value':5}");
    sched_create_cpu_pod(&p, "a", "1", NULL);
    sched_create_cpu_pod(&p, "b", "1", NULL);
    sched_create_cpu_pod(&p, "c", "2", "'priorityClassName':'high'");
    sched_create_pod(&p, "d", "'priorityClassName':'middle'");
    sched_advance(&p, 100);
    sched_create_node(&p, "n1", "'cpu':'3','memory':'8Gi','pods':'3'", NULL, NULL);
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "c"), "n1");
    assert_string_equal(sched_node_of(&p, "d"), "n1");
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    sched_assert_waits(&p, "b", "no nodes available to schedule pods");
    sched_advance(&p, 12000);
    sched_assert_waits(&p, "b", "0/1 nodes are available: 1 Insufficient cpu, 1 Too many pods.");
    sched_close(&p);
}

static void pods_of_other_schedulers_only_take_room(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_create_cpu_pod(&p, "theirs", "1", "'schedulerName':'other'");
    sched_create_cpu_pod(&p, "placed", "2", "'nodeName':'n1'");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "theirs"), "");
    struct command *bind = fixture_command_on(COMMAND_BIND, kind_pod, "theirs");
    bind->node = istr_of("n1"); /* by their scheduler */
    assert_int_equal(fixture_send(p.fixture, bind).http, 200);
    sched_create_cpu_pod(&p, "late", "2", NULL);
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "placed"), "n1");
    sched_assert_waits(&p, "late", "0/1 nodes are available: 1 Insufficient cpu.");
    sched_close(&p);
}

static void a_gated_pod_waits_until_its_last_gate_goes(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_create_pod(&p, "a", "'schedulingGates':[{'name':'one'},{'name':'two'}]");
    sched_advance(&p, 2000);
    struct object *pod = fixture_get(p.fixture, kind_pod, "a");
    struct mp condition = status_condition(pod->status, "PodScheduled");
    assert_true(mp_is(mp_get(condition, "status"), "False"));
    assert_true(mp_is(mp_get(condition, "reason"), "SchedulingGated"));
    struct command *bind = fixture_command_on(COMMAND_BIND, kind_pod, "a");
    bind->node = istr_of("n1");
    assert_int_equal(fixture_send(p.fixture, bind).http, 409);
    fixture_edit(p.fixture, kind_pod, "a", "spec.schedulingGates", "[{'name':'two'}]");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "a"), "");
    fixture_edit(p.fixture, kind_pod, "a", "spec.schedulingGates", "[]");
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    sched_close(&p);
}

static void without_the_lifecycle_controller_only_taints_keep_pods_away(void **state)
{
    (void)state;
    for (int bare = 0; bare < 2; bare++) {
        struct fixture *s = fixture_open(NULL);
        system_lead(s->system, false);
        controllers_stop(s->controllers);
        system_free(s->system);
        s->system = system_new(&(struct system_options){
            .world = s->world,
            .host = &s->host,
            .propose = fixture_propose,
            .ctx = s,
            .disabled_plugins = ADMIT_TAINT_NODES | (bare ? ADMIT_READY_NODE : 0)});
        system_lead(s->system, true);
        struct sched_fixture p = {s, s->scheduler = scheduler_start(s->system, LEAST_ALLOCATED)};
        fixture_create(s, kind_node,
                       "{'metadata':{'name':'n'},'status':{'allocatable':{'pods':'9'}}}");
        sched_create_pod(&p, "p", NULL);
        fixture_advance(s, 200);
        assert_string_equal(sched_node_of(&p, "p"), bare ? "n" : "");
        fixture_free(s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_is_placed_and_gets_an_event),
        cmocka_unit_test(a_pod_that_fits_nowhere_gets_one_explanation),
        cmocka_unit_test(room_of_a_removed_pod_is_used),
        cmocka_unit_test(a_waiting_pod_needs_no_timer_to_take_new_room),
        cmocka_unit_test(a_finished_pod_takes_no_room),
        cmocka_unit_test(a_resized_pod_counts_with_its_largest_requests),
        cmocka_unit_test(an_uncordoned_node_and_a_grown_node_are_used),
        cmocka_unit_test(an_added_toleration_is_noticed),
        cmocka_unit_test(higher_priority_goes_first_then_age),
        cmocka_unit_test(pods_of_other_schedulers_only_take_room),
        cmocka_unit_test(a_gated_pod_waits_until_its_last_gate_goes),
        cmocka_unit_test(without_the_lifecycle_controller_only_taints_keep_pods_away),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
