/* Pods go where the drivers of their volumes are, and have room. */
#include "actors/objects/volumes/drivers.h"
#include "actors/scheduler_fixture.h"
#include "actors/volume_fixture.h"

#define INLINE "'volumes':[{'name':'v','csi':{'driver':'disks.example'}}]"

/* A node with Logship's agent. */
static void add_node(struct sched_fixture *p, const char *name)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s','labels':{'rack':'%s'}},'status':{'conditions':[{'type':'Ready','"
        "status':'True'}],"
        "'allocatable':{'cpu':'4','pods':'99'},'nodeInfo':{'kubeletVersion':'v1.36.0+logship.1'}}}",
        name, name);
    fixture_create(p->fixture, kind_node, text);
}

/* limit 0: the node has no driver. */
static void register_driver(struct sched_fixture *p, const char *node, int limit)
{
    mem_auto char *driver =
        mem_printf("{'name':'disks.example','nodeID':'x','allocatable':{'count':%d}}", limit);
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s'},'spec':{'drivers':[%s]}}", node, limit ? driver : "");
    fixture_delete(p->fixture, kind_csinode, node);
    fixture_create(p->fixture, kind_csinode, text);
}

static void add_bound_claim(struct sched_fixture *p, const char *name, const char *driver,
                            const char *mode)
{
    mem_auto char *volume = mem_printf(
        "{'metadata':{'name':'%s'},'spec':{'accessModes':['%s'],'capacity':{'storage':'1Gi'},"
        "'csi':{'driver':'%s','volumeHandle':'%s'}}}",
        name, mode, driver, name);
    mem_auto char *claim = mem_printf("{'metadata':{'name':'%s'},'spec':{'volumeName':'%s','"
                                      "storageClassName':'','accessModes':['%s'],"
                                      "'resources':{'requests':{'storage':'1Gi'}}}}",
                                      name, name, mode);
    fixture_create(p->fixture, kind_pv, volume);
    fixture_create(p->fixture, kind_pvc, claim);
    sched_advance(p, 200);
}

static void add_pod(struct sched_fixture *p, const char *name, const char *claim, const char *more)
{
    mem_auto char *spec =
        mem_printf("%s'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'%s'}},"
                   "{'name':'w','persistentVolumeClaim':{'claimName':'%s'}}]",
                   more, claim, claim);
    sched_create_pod(p, name, spec);
}

static void remove_pod(struct sched_fixture *p, const char *name)
{
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, name);
    c->grace_s = 0;
    assert_int_equal(fixture_send(p->fixture, c).http, 200);
}

static struct str selected_node(struct sched_fixture *p, const char *claim)
{
    return object_annotation(fixture_get(p->fixture, kind_pvc, claim), SELECTED_NODE);
}

static void old_agents_and_nodes_without_the_driver_get_no_such_pod(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    add_node(&p, "old");
    add_bound_claim(&p, "data", "disks.example", "ReadWriteOnce");
    add_pod(&p, "a", "data", "");
    sched_create_pod(&p, "b", INLINE);
    sched_advance(&p, 2000);
    sched_assert_waits(
        &p, "a",
        "0/1 nodes are available: 1 node(s) had an agent that is too old for CSI volumes.");
    sched_assert_waits(
        &p, "b",
        "0/1 nodes are available: 1 node(s) had an agent that is too old for CSI volumes.");
    register_driver(&p, "new", 9);
    register_driver(&p, "old", 0);
    sched_advance(&p, 12000);
    sched_assert_waits(
        &p, "b", "0/1 nodes are available: 1 node(s) did not have the CSI driver disks.example.");
    add_node(&p, "new");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "a"), "new");
    assert_string_equal(sched_node_of(&p, "b"), "new");
    sched_close(&p);
}

static void a_node_takes_as_many_volumes_as_its_driver_allows(void **state)
{
    static const char *const names[] = {"a", "b", "c", "d"};
    (void)state;
    struct sched_fixture p = sched_open();
    add_node(&p, "n1");
    register_driver(&p, "n1", 2);
    add_bound_claim(&p, "foreign", "other.example", "ReadWriteOnce");
    add_pod(&p, "foreign", "foreign", "");
    for (int i = 0; i < 4; i++) add_bound_claim(&p, names[i], "disks.example", "ReadWriteOnce");
    for (int i = 0; i < 4; i++) add_pod(&p, names[i], names[i], "");
    sched_advance(&p, 2000);
    assert_int_equal(fixture_count_pods(p.fixture, "n1", true), 3);
    sched_assert_waits(&p, "c", "0/1 nodes are available: 1 node(s) exceed max volume count.");
    add_pod(&p, "shares", "a", "");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "shares"), "n1");
    remove_pod(&p, "a");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "c"), "");
    remove_pod(&p, "b");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "c"), "n1");
    assert_string_equal(sched_node_of(&p, "d"), "");
    register_driver(&p, "n1", 3);
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "d"), "n1");
    sched_close(&p);
}

static void volumes_that_are_being_made_count_too(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    add_node(&p, "n1");
    register_driver(&p, "n1", 1);
    create_class(p.fixture, "late", "disks.example", "WaitForFirstConsumer", "");
    create_claim(p.fixture, "a", "1Gi", CLASS("late"));
    create_claim(p.fixture, "b", "1Gi", CLASS("late"));
    add_pod(&p, "a", "a", "");
    add_pod(&p, "b", "b", "");
    sched_advance(&p, 2000);
    assert_true(str_is(selected_node(&p, "a"), "n1"));
    sched_assert_waits(&p, "b", "0/1 nodes are available: 1 node(s) exceed max volume count.");
    remove_pod(&p, "a");
    sched_advance(&p, 2000);
    assert_true(str_is(selected_node(&p, "b"), "n1"));
    sched_close(&p);
}

static void add_capacity(struct sched_fixture *p, const char *name, const char *fields)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},%s}", name, fields);
    fixture_create(p->fixture, kind_csicapacity, text);
}

static void a_new_volume_goes_where_its_driver_has_room(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    add_node(&p, "n1"), add_node(&p, "n2");
    register_driver(&p, "n1", 9), register_driver(&p, "n2", 9);
    fixture_create(p.fixture, kind_csidriver,
                   "{'metadata':{'name':'disks.example'},'spec':{'storageCapacity':true}}");
    create_class(p.fixture, "late", "disks.example", "WaitForFirstConsumer", "");
    add_capacity(&p, "pieces",
                 CLASS("late") "'nodeTopology':{'matchLabels':{'rack':'n1'}},'capacity':'9Ti','"
                               "maximumVolumeSize':'2Gi'");
    add_capacity(&p, "foreign", CLASS("other") "'nodeTopology':{},'capacity':'9Ti'");
    add_capacity(&p, "nowhere", CLASS("late") "'capacity':'9Ti'");
    create_claim(p.fixture, "small", "1Gi", CLASS("late"));
    create_claim(p.fixture, "large", "5Gi", CLASS("late"));
    add_pod(&p, "small", "small", "");
    add_pod(&p, "large", "large", "");
    sched_advance(&p, 2000);
    assert_true(str_is(selected_node(&p, "small"), "n1"));
    sched_assert_waits(&p, "large",
                       "0/2 nodes are available: 2 node(s) did not have enough free storage.");
    add_capacity(&p, "new",
                 CLASS("late") "'nodeTopology':{'matchExpressions':[{'key':'rack','operator':'"
                               "NotIn','values':['n1']}]},'capacity':'5Gi'");
    sched_advance(&p, 2000);
    assert_true(str_is(selected_node(&p, "large"), "n2"));
    /* The provisioner finds no room after all, and says so. */
    fixture_delete(p.fixture, kind_csicapacity, "new");
    assert_int_equal(
        fixture_edit(p.fixture, kind_csicapacity, "pieces", "maximumVolumeSize", "'6Gi'").http,
        200);
    assert_int_equal(fixture_edit(p.fixture, kind_pvc, "large", "metadata.annotations", "{}").http,
                     200);
    sched_advance(&p, 4000);
    assert_true(str_is(selected_node(&p, "large"), "n1"));
    sched_close(&p);
}

static void a_more_important_pod_takes_a_claim_for_one_pod(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    add_node(&p, "n1");
    register_driver(&p, "n1", 1);
    fixture_create(p.fixture, kind_priorityclass, "{'metadata':{'name':'high'},'value':9}");
    add_bound_claim(&p, "one", "disks.example", "ReadWriteOncePod");
    add_pod(&p, "low", "one", "");
    sched_advance(&p, 500);
    add_pod(&p, "equal", "one", "");
    add_pod(&p, "elsewhere", "one", "'priorityClassName':'high','nodeSelector':{'rack':'n2'},");
    sched_advance(&p, 2000);
    assert_false(fixture_get(p.fixture, kind_pod, "low")->deleted_s);
    add_pod(&p, "high", "one", "'priorityClassName':'high',");
    sched_advance(&p, 3000);
    assert_int_equal(sched_count_events(&p, "low", "Preempted"), 1);
    assert_string_equal(sched_node_of(&p, "high"), ""); /* its containers may still run */
    remove_pod(&p, "low");
    add_pod(&p, "low", "one", "");
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "high"), "n1");
    assert_int_equal(fixture_count_pods(p.fixture, "n1", false), 1);
    sched_close(&p);
}

static void a_driver_may_keep_pods_from_nodes_that_lack_it(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    add_node(&p, "n1");
    register_driver(&p, "n1", 0);
    fixture_create(
        p.fixture, kind_csidriver,
        "{'metadata':{'name':'disks.example'},'spec':{'preventPodSchedulingIfMissing':true}}");
    sched_create_pod(&p, "a", INLINE);
    sched_advance(&p, 2000);
    sched_assert_waits(
        &p, "a", "0/1 nodes are available: 1 node(s) did not have the CSI driver disks.example.");
    fixture_edit(p.fixture, kind_csidriver, "disks.example", "spec.preventPodSchedulingIfMissing",
                 "false");
    sched_advance(&p, 4000);
    assert_non_null(fixture_get(p.fixture, kind_pod, "a")->node);
    sched_close(&p);
}

static void the_users_of_several_claims_are_preempted_only_together(void **state)
{
    (void)state;
    for (int is_equal = 0; is_equal < 2; is_equal++) {
        struct sched_fixture p = sched_open();
        add_node(&p, "n1");
        register_driver(&p, "n1", 2);
        fixture_create(p.fixture, kind_priorityclass, "{'metadata':{'name':'high'},'value':9}");
        add_bound_claim(&p, "one", "disks.example", "ReadWriteOncePod");
        add_bound_claim(&p, "two", "disks.example", "ReadWriteOncePod");
        add_pod(&p, "a", "one", "");
        add_pod(&p, "b", "two", is_equal ? "'priorityClassName':'high'," : "");
        sched_advance(&p, 500);
        sched_create_pod(&p, "both",
                         "'priorityClassName':'high','volumes':[{'name':'v','persistentVolumeClaim'"
                         ":{'claimName':'one'}},"
                         "{'name':'w','persistentVolumeClaim':{'claimName':'two'}}]");
        sched_advance(&p, 3000);
        assert_int_equal(sched_count_events(&p, "a", "Preempted"), !is_equal);
        assert_int_equal(sched_count_events(&p, "b", "Preempted"), !is_equal);
        remove_pod(&p, "a");
        remove_pod(&p, "b");
        sched_advance(&p, 2000);
        assert_string_equal(sched_node_of(&p, "both"), "n1");
        sched_close(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_agents_and_nodes_without_the_driver_get_no_such_pod),
        cmocka_unit_test(a_node_takes_as_many_volumes_as_its_driver_allows),
        cmocka_unit_test(volumes_that_are_being_made_count_too),
        cmocka_unit_test(a_new_volume_goes_where_its_driver_has_room),
        cmocka_unit_test(a_driver_may_keep_pods_from_nodes_that_lack_it),
        cmocka_unit_test(a_more_important_pod_takes_a_claim_for_one_pod),
        cmocka_unit_test(the_users_of_several_claims_are_preempted_only_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
