/* Very many pods that fit nowhere: each gets one explanation, and they delay no others. */
#include "actors/scheduler_fixture.h"

#define ROOM "'cpu':'4','memory':'8Gi','pods':'110'"

struct tally {
    struct subscriber subscriber;
    unsigned told, bound;
};

static void tally_changed(struct subscriber *sub, const struct change *c)
{
    struct tally *t = container_of(sub, struct tally, subscriber);
    t->told += c->type == EVENT_UNSCHEDULABLE;
    t->bound += c->type == EVENT_BOUND;
}

static void send_pods(struct sched_fixture *p, unsigned count, unsigned shapes)
{
    for (unsigned i = 0; i < count; i++) {
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'burst-%u'},'spec':{'containers':[{'name':'c','image':"
                       "'i','resources':{'requests':{'cpu':'%u'}}}]}}",
                       i, 100 + i % shapes);
        system_send(p->fixture->system, fixture_command(COMMAND_CREATE, kind_pod, text));
    }
}

static void pods_that_fit_nowhere_are_reported_once_and_delay_no_others(void **state)
{
    (void)state;
    enum { BURST = 3000 };
    struct tally tally = {.subscriber = {.name = "tally", .changed = tally_changed}};
    struct sched_fixture p = sched_open();
    world_subscribe(p.fixture->world, &tally.subscriber);
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    send_pods(&p, BURST, 1);
    fixture_advance(p.fixture, 100);
    uint64_t work = p.scheduler->placer.work;
    assert_in_range(work, 1, 20); /* one look at the nodes for all of them */
    assert_in_range(tally.told, 1, BURST - 1);
    sched_create_cpu_pod(&p, "small", "1", NULL);
    fixture_advance(p.fixture, 100);
    assert_string_equal(sched_node_of(&p, "small"), "n1");
    sched_advance(&p, 5000);
    assert_int_equal(tally.told, BURST);
    sched_advance(&p, 120000);
    assert_int_equal(tally.told, BURST);
    assert_int_equal(tally.bound, 1);
    /* A new leader repeats no reports. */
    system_lead(p.fixture->system, false);
    system_lead(p.fixture->system, true);
    sched_advance(&p, 60000);
    assert_int_equal(tally.told, BURST);
    sched_create_node(&p, "big", "'cpu':'1000k','memory':'1Gi','pods':'2000'", NULL, NULL);
    sched_advance(&p, 2000);
    assert_int_equal(tally.bound, 1 + 2000);
    sched_close(&p);
}

static void many_shapes_that_fit_nowhere_cost_a_bounded_share_of_each_turn(void **state)
{
    (void)state;
    enum { NODES = 300, SHAPES = 1500, AT_ONCE = 200000 };
    struct sched_fixture p = sched_open();
    for (unsigned i = 0; i < NODES; i++) {
        mem_auto char *name = mem_printf("node-%u", i);
        sched_create_node(&p, name, "'cpu':'2','pods':'10'", NULL, NULL);
    }
    fixture_advance(p.fixture, 1000);
    send_pods(&p, SHAPES, SHAPES);
    uint64_t begin = p.scheduler->placer.work, last = begin;
    for (unsigned i = 0; i < 200; i++) {
        fixture_advance(p.fixture, 10);
        assert_in_range(p.scheduler->placer.work - last, 0, AT_ONCE + 2 * NODES);
        last = p.scheduler->placer.work;
    }
    assert_in_range(last - begin, SHAPES, SHAPES * NODES / 20);
    sched_assert_waits(&p, "burst-7", "0/300 nodes are available: 300 Insufficient cpu.");
    sched_assert_waits(&p, "burst-1499", "0/300 nodes are available: 300 Insufficient cpu.");
    /* One node changed: each shape looks at this one only. */
    fixture_edit(p.fixture, kind_node, "node-5", "metadata.labels", "{'a':'b'}");
    fixture_advance(p.fixture, 2000);
    assert_in_range(p.scheduler->placer.work - last, SHAPES, 3 * SHAPES);
    fixture_close(p.fixture);
}

static void cordon_for_15_s(struct sched_fixture *p, const char *node, bool cordons)
{
    fixture_edit(p->fixture, kind_node, node, "spec.unschedulable", cordons ? "true" : "false");
    sched_advance(p, 15000);
}

static void only_a_lasting_change_of_the_reasons_is_reported(void **state)
{
    (void)state;
    enum { PODS = 500 };
    struct tally tally = {.subscriber = {.name = "tally", .changed = tally_changed}};
    struct sched_fixture p = sched_open();
    world_subscribe(p.fixture->world, &tally.subscriber);
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    send_pods(&p, PODS, 3);
    sched_advance(&p, 2000);
    sched_create_node(&p, "n2", ROOM, NULL, NULL);
    sched_advance(&p, 100000);
    for (unsigned i = 0; i < 10; i++) {
        cordon_for_15_s(&p, "n1", i % 2 == 0);
        if (i > 5) sched_fail_over(&p);
    }
    assert_int_equal(tally.told, PODS);
    /* A reason that comes and goes does not hide one that lasts. */
    sched_create_node(&p, "big", "'cpu':'1k','pods':'9'", NULL,
                      "'taints':[{'key':'k','effect':'NoSchedule'}]");
    for (unsigned i = 0; i < 10; i++) cordon_for_15_s(&p, "n1", i % 2 == 0);
    assert_int_equal(tally.told, 2 * PODS);
    const struct object *pod = fixture_get(p.fixture, kind_pod, "burst-7");
    struct str said = mp_str(mp_get(status_condition(pod->status, "PodScheduled"), "message"));
    assert_non_null(memmem(said.p, said.n, "taint {k", 8));
    sched_close(&p);
}

static void reports_of_alternating_reasons_come_to_an_end(void **state)
{
    (void)state;
    struct tally tally = {.subscriber = {.name = "tally", .changed = tally_changed}};
    struct sched_fixture p = sched_open();
    world_subscribe(p.fixture->world, &tally.subscriber);
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    send_pods(&p, 1, 1);
    sched_advance(&p, 100);
    for (unsigned i = 0; i <= 20; i++) cordon_for_15_s(&p, "n1", i % 2 == 0);
    assert_in_range(tally.told, 3, 6);
    sched_advance(&p, 120000);
    sched_assert_waits(&p, "burst-0", "0/1 nodes are available: 1 node(s) were unschedulable.");
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pods_that_fit_nowhere_are_reported_once_and_delay_no_others),
        cmocka_unit_test(many_shapes_that_fit_nowhere_cost_a_bounded_share_of_each_turn),
        cmocka_unit_test(only_a_lasting_change_of_the_reasons_is_reported),
        cmocka_unit_test(reports_of_alternating_reasons_come_to_an_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
