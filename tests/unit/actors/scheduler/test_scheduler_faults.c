/* Failures while a binding is in flight, and nodes that disappear: the indexes always agree with
 * the world. */
#include "actors/review_fixture.h"
#include "actors/scheduler_fixture.h"

#define ROOM "'cpu':'4','memory':'8Gi','pods':'110'"

/* Three pods assumed on one node; their entry is proposed and not committed. */
static struct sched_fixture three_in_flight(void)
{
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_advance(&p, 50);
    sched_create_cpu_pod(&p, "a", "1", NULL);
    fixture_commit(p.fixture);
    p.fixture->slow = true;
    fixture_advance(p.fixture, 20);
    audit(p.scheduler, p.fixture->world);
    return p;
}

static void a_pod_deleted_while_it_is_bound_leaves_no_trace(void **state)
{
    (void)state;
    struct sched_fixture p = three_in_flight();
    assert_true(p.fixture->flying);
    struct command *gone = fixture_command_on(COMMAND_DELETE, kind_pod, "a");
    gone->grace_s = 0;
    system_send(p.fixture->system, gone);
    p.fixture->slow = false;
    sched_advance(&p, 500);
    assert_null(fixture_get(p.fixture, kind_pod, "a"));
    assert_int_equal(p.scheduler->placer.nodes.rows[0].pods, 0);
    sched_close(&p);
}

static void lost(struct sched_fixture *p, int status, bool written)
{
    p->fixture->flying = false;
    struct buf entry = BUF_INIT;
    buf_append(&entry, p->fixture->proposed.data, p->fixture->proposed.len);
    system_lead(p->fixture->system, false);
    audit(p->scheduler, p->fixture->world);
    system_proposed(p->fixture->system, status);
    audit(p->scheduler, p->fixture->world);
    if (written) {
        uint64_t n = entry.len;
        buf_append(&p->fixture->log, &n, sizeof n);
        buf_append(&p->fixture->log, entry.data, n);
        system_committed(p->fixture->system, ++p->fixture->index, (struct str){entry.data, n});
        audit(p->scheduler, p->fixture->world);
    }
    buf_free(&entry);
    p->fixture->slow = false;
    system_lead(p->fixture->system, true);
    sched_advance(p, 3000);
}

static void leadership_lost_while_binding_reverts_assumptions(void **state)
{
    (void)state;
    struct sched_fixture p = three_in_flight();
    assert_true(p.fixture->flying);
    lost(&p, E_NOTLEADER, false);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    sched_close(&p);
}

static void a_binding_whose_answer_was_lost_counts_once(void **state)
{
    (void)state;
    struct sched_fixture p = three_in_flight();
    lost(&p, E_UNKNOWN, true);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    assert_int_equal(p.scheduler->placer.nodes.rows[0].pods, 1);
    sched_close(&p);
}

static void a_pod_that_another_scheduler_bound_is_dropped(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_create_node(&p, "n2", "'pods':'0'", NULL, NULL);
    sched_advance(&p, 50);
    p.fixture->slow = true;
    struct command *make = fixture_command(
        COMMAND_CREATE, kind_pod, "{'metadata':{'name':'a'},'spec':{'containers':[{'name':'c'}]}}");
    system_send(p.fixture->system, make);
    fixture_turn(p.fixture);
    /* The other binding waits for the creation; the scheduler's comes after it. */
    struct command *bind = fixture_command_on(COMMAND_BIND, kind_pod, "a");
    bind->node = istr_of("n2");
    system_send(p.fixture->system, bind);
    p.fixture->slow = false;
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "a"), "n2");
    assert_int_equal(sched_count_events(&p, "a", "Scheduled"), 0);
    sched_close(&p);
}

static void nodes_come_and_go_under_their_pods(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, "'labels':{'topology.kubernetes.io/zone':'a'}", NULL);
    for (int i = 0; i < 4; i++) {
        mem_auto char *name = mem_printf("p%d", i);
        mem_auto char *text = mem_printf(
            "{'metadata':{'name':'%s','ownerReferences':[{'apiVersion':'v1','kind':'Foo','name':'x'"
            ","
            "'uid':'u','controller':true}]},'spec':{'nodeName':'n1','containers':[{'name':'c',"
            "'image':'i','ports':[{'containerPort':80,'hostPort':%d}]}]}}",
            name, 8000 + i);
        fixture_create(p.fixture, kind_pod, text);
    }
    sched_advance(&p, 100);
    fixture_edit(p.fixture, kind_node, "n1", "metadata.labels",
                 "{'topology.kubernetes.io/zone':'b'}");
    audit(p.scheduler, p.fixture->world);
    fixture_delete(p.fixture, kind_node, "n1");
    audit(p.scheduler, p.fixture->world);
    sched_create_node(&p, "n1", ROOM, "'labels':{'topology.kubernetes.io/zone':'c'}", NULL);
    audit(p.scheduler, p.fixture->world);
    fixture_delete(p.fixture, kind_node, "n1");
    for (int i = 0; i < 4; i++) {
        mem_auto char *name = mem_printf("p%d", i);
        struct command *gone = fixture_command_on(COMMAND_DELETE, kind_pod, name);
        gone->grace_s = 0;
        fixture_send(p.fixture, gone);
    }
    sched_advance(&p, 1000);
    assert_int_equal(p.scheduler->placer.nodes.by_name.count, 0);
    sched_create_node(&p, "n2", ROOM, NULL, NULL);
    assert_int_equal(p.scheduler->placer.nodes.count, 1); /* the row is used again */
    sched_close(&p);
}

static void pods_whose_binding_is_refused_try_again_later(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_create_cpu_pod(&p, "burst-0", "100", NULL);
    fixture_advance(p.fixture, 50);
    struct object *node = fixture_get(p.fixture, kind_node, "n1");
    p.fixture->slow = true;
    mem_auto char *text = mem_printf("{'conditions':[{'type':'Ready','status':'True'}],"
                                     "'allocatable':{'cpu':'%u','pods':'9'}}",
                                     200);
    assert_non_null(node);
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_node, "n1");
    c->status = fixture_doc(text);
    system_send(p.fixture->system, c);
    fixture_advance(p.fixture, 10);
    fixture_commit(p.fixture);
    fixture_advance(p.fixture, 1100); /* the binding is proposed and not answered */
    assert_true(p.fixture->flying);
    p.fixture->flying = false;
    system_proposed(p.fixture->system, E_UNKNOWN); /* and fails, while this master keeps leading */
    audit(p.scheduler, p.fixture->world);
    assert_int_equal(p.scheduler->placer.nodes.rows[0].pods, 0);
    p.fixture->slow = false;
    fixture_advance(p.fixture, 500);
    assert_string_equal(sched_node_of(&p, "burst-0"), "");
    fixture_advance(p.fixture, 1000);
    assert_string_equal(sched_node_of(&p, "burst-0"), "n1");
    sched_close(&p);
}

static void a_refused_preemption_is_repeated_once_a_second(void **state)
{
    (void)state;
    struct asked asked;
    struct sched_fixture p = {.fixture = open_with(&asked, 0)};
    p.scheduler = p.fixture->scheduler = scheduler_start(p.fixture->system, LEAST_ALLOCATED);
    fixture_create(p.fixture, kind_priorityclass, "{'metadata':{'name':'high'},'value':10}");
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_create_cpu_pod(&p, "victim", "4", "'nodeName':'n1'");
    register_webhook(p.fixture, "validating", "['pods']", "['DELETE']");
    sched_create_cpu_pod(&p, "preemptor", "4", "'priorityClassName':'high'");
    refuse_for(p.fixture, &asked, 10000);
    assert_in_range(asked.total, 5, 12);
    allow_for(p.fixture, &asked, 2000);
    assert_true(fixture_get(p.fixture, kind_pod, "victim")->deleted_s);
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_deleted_while_it_is_bound_leaves_no_trace),
        cmocka_unit_test(leadership_lost_while_binding_reverts_assumptions),
        cmocka_unit_test(a_binding_whose_answer_was_lost_counts_once),
        cmocka_unit_test(a_pod_that_another_scheduler_bound_is_dropped),
        cmocka_unit_test(nodes_come_and_go_under_their_pods),
        cmocka_unit_test(a_refused_preemption_is_repeated_once_a_second),
        cmocka_unit_test(pods_whose_binding_is_refused_try_again_later),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
