/* Placing pods with ResourceClaims. */
#include "actors/scheduler/device_fixture.h"
#include "actors/scheduler/would_place.h"
#include "actors/volume_fixture.h"

/* Creates a claim to which another scheduler has given the first device of n1. */
static void create_allocated(struct sched_fixture *p, const char *name, const char *more)
{
    dra_create_claim(p, name, 1);
    mem_auto char *status = mem_printf(
        "{'allocation':{'devices':{'results':[{'request':'r','driver':'gpu.example.com',"
        "'pool':'n1','device':'d0'}]},'nodeSelector':{'nodeSelectorTerms':[{'matchFields':["
        "{'key':'metadata.name','operator':'In','values':['n1']}]}]}}%s}",
        more);
    fixture_set_status(p->fixture, kind_resourceclaim, name, status);
}

static void claims_and_binding_are_one_entry(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(1, 1);
    dra_create_node(&p, 2, 3);
    dra_create_claim(&p, "x", 1);
    dra_create_claim(&p, "y", 2);
    sched_create_pod(
        &p, "a",
        "'resourceClaims':[{'name':'x','resourceClaimName':'x'},"
        "{'name':'y','resourceClaimName':'y'},{'name':'again','resourceClaimName':'x'}]");
    assert_int_equal(dra_claim_status(&p, "x", "allocation").type, MP_END);
    fixture_turn(p.fixture);
    assert_string_equal(sched_node_of(&p, "a"), "n2");
    assert_int_equal(dra_claim_status(&p, "x", "reservedFor").count, 1);
    assert_int_equal(dra_claim_status(&p, "y", "allocation.devices.results").count, 2);
    assert_true(body_has_finalizer(fixture_get(p.fixture, kind_resourceclaim, "y")->body,
                                   RESOURCE_CLAIM_FINALIZER));
    sched_close(&p);
}

static void a_concurrent_deletion_leaves_nothing_allocated(void **state)
{
    (void)state;
    for (unsigned of_pod = 0; of_pod < 2; of_pod++) {
        struct sched_fixture p = dra_open(1, 1);
        dra_create_claim(&p, "a", 1);
        uint64_t revision = fixture_get(p.fixture, kind_resourceclaim, "a")->revision;
        sched_create_pod(&p, "a", USES("a"));
        fixture_delete(p.fixture, of_pod ? kind_pod : kind_resourceclaim, "a");
        sched_create_pod(&p, "b", USES_TEMPLATE);
        sched_advance(&p, 100);
        if (of_pod)
            assert_int_equal(fixture_get(p.fixture, kind_resourceclaim, "a")->revision, revision);
        else
            sched_assert_waits(&p, "a", "0/1 nodes are available: resourceclaim \"a\" not found.");
        assert_string_equal(sched_node_of(&p, "b"), "n1");
        assert_int_equal(sched_count_events(&p, "b", "FailedScheduling"), 0);
        sched_close(&p);
    }
}

static void a_pod_waits_for_its_claim_its_class_and_a_free_device(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(2, 0);
    fixture_delete(p.fixture, kind_deviceclass, "gpu");
    create_allocated(&p, "foreign", "");
    sched_create_pod(&p, "a", USES("x"));
    sched_advance(&p, 100);
    dra_assert_waits(&p, "a", "resourceclaim \"x\" not found");
    dra_create_claim(&p, "x", 1);
    sched_advance(&p, 100);
    dra_assert_waits(&p, "a", "2 cannot allocate all claims: claim \"gpu\": request \"r\"");
    dra_create(&p, kind_deviceclass, "{'metadata':{'name':'gpu'},'spec':{}}");
    dra_create_slice(&p, "n1", 1, "");
    sched_advance(&p, 12000);
    dra_assert_waits(&p, "a", "in use");
    sched_fail_over(&p);
    dra_assert_waits(&p, "a", "in use");
    fixture_delete(p.fixture, kind_resourceclaim, "foreign");
    fixture_settle(p.fixture);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    /* Nothing remains of the claim's spec, which could be erased. */
    assert_int_equal(p.scheduler->devices.index.needs.count, 0);
    assert_int_equal(p.scheduler->devices.index.claims.count, 0);
    sched_close(&p);
}

static void a_shared_claim_takes_pods_up_to_its_limit(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(3, 1);
    for (unsigned i = 0; i <= RESERVED_FOR_MAX; i++) {
        mem_auto char *name = mem_printf("p%u", i);
        sched_create_pod(&p, name, USES("x"));
    }
    dra_create_claim(&p, "x", 1);
    fixture_settle(p.fixture);
    assert_int_equal(fixture_count_pods(p.fixture, sched_node_of(&p, "p0"), false),
                     RESERVED_FOR_MAX);
    sched_advance(&p, 100);
    dra_assert_waits(&p, "p256", "is in use by 256 consumers");
    dra_remove_pod(&p, "p1");
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "p256"), sched_node_of(&p, "p0"));
    dra_remove_pod(&p, "p2");
    fixture_delete(p.fixture, kind_resourceclaim, "x");
    sched_create_pod(&p, "late", USES("x"));
    sched_advance(&p, 100);
    dra_assert_waits(&p, "late", "resourceclaim \"x\" is being deleted");
    sched_close(&p);
}

static void a_generated_claim_must_exist_and_belong_to_the_pod(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(1, 1);
    fixture_delete(p.fixture, kind_resourceclaimtemplate, "one");
    sched_create_pod(&p, "a", USES_TEMPLATE);
    sched_advance(&p, 5100);
    dra_assert_waits(&p, "a", "has not been created from resourceclaimtemplate \"one\"");
    dra_create_claim(&p, "x", 1);
    fixture_set_status(p.fixture, kind_pod, "a",
                       "{'resourceClaimStatuses':[{'name':'gpu','resourceClaimName':'x'}]}");
    sched_advance(&p, 100);
    dra_assert_waits(&p, "a", "pod is not owner");
    fixture_set_status(p.fixture, kind_pod, "a", "{'resourceClaimStatuses':[{'name':'gpu'}]}");
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    sched_close(&p);
}

static void an_unused_claim_moves_only_if_that_helps(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(1, 1);
    dra_create_node(&p, 2, 0);
    create_allocated(&p, "x", "");
    create_allocated(&p, "used", ",'reservedFor':[{'resource':'things','name':'t','uid':'1'}]");
    sched_create_pod(&p, "b", USES("used") "," ON_HOST("n2"));
    sched_create_pod(&p, "a", USES("x") "," ON_HOST("n2"));
    sched_advance(&p, 2000);
    assert_int_equal(dra_claim_status(&p, "x", "allocation").type, MP_MAP);
    dra_create_slice(&p, "n2", 2, "");
    sched_advance(&p, 2200);
    assert_string_equal(sched_node_of(&p, "a"), "n2");
    dra_assert_waits(&p, "b", "1 resourceclaim not available on the node");
    sched_close(&p);
}

static void a_preemptor_needs_free_devices_and_keeps_them(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(2, 0);
    dra_create(&p, kind_by_key(STR("priorityclasses.scheduling.k8s.io")),
               "{'metadata':{'name':'high'},'value':9}");
    sched_create_cpu_pod(&p, "low1", "4", ON_HOST("n1"));
    sched_create_cpu_pod(&p, "low2", "4", ON_HOST("n2"));
    sched_create_cpu_pod(&p, "high", "4", USES_TEMPLATE ",'priorityClassName':'high'");
    sched_advance(&p, 2000);
    dra_assert_waits(&p, "high", "2 Preemption is not helpful");
    dra_create_slice(&p, "n2", 1, "");
    sched_advance(&p, 1100);
    assert_true(fixture_get(p.fixture, kind_pod, "low2")->deleted_s);
    sched_create_pod(&p, "small", USES_TEMPLATE);
    sched_advance(&p, 2000);
    sched_fail_over(&p);
    sched_advance(&p, 2000);
    dra_remove_pod(&p, "low2");
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "high"), "n2");
    dra_assert_waits(&p, "small", "in use");
    assert_false(fixture_get(p.fixture, kind_pod, "low1")->deleted_s);
    sched_close(&p);
}

static void devices_are_kept_while_a_volume_is_provisioned(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(2, 0);
    dra_create_node(&p, 3, 1);
    create_class(p.fixture, "local", "logship.io/local-path", "WaitForFirstConsumer", "");
    create_claim(p.fixture, "data", "1Gi", CLASS("local"));
    dra_create_claim(&p, "x", 1);
    dra_create_claim(&p, "y", 1);
    sched_create_pod(
        &p, "a",
        USES("x") ",'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'data'}}]");
    sched_create_pod(&p, "b", USES("y"));
    sched_advance(&p, 500);
    assert_string_equal(sched_node_of(&p, "a"), "n3");
    dra_assert_waits(&p, "b", "in use");
    sched_close(&p);
}

static void rules_about_other_pods_apply_too(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(2, 4);
    dra_create_node(&p, 3, 0);
    for (unsigned i = 0; i < 3; i++) {
        mem_auto char *name = mem_printf("p%u", i);
        sched_create_pod(&p, name,
                         USES_TEMPLATE ",'affinity':{'podAntiAffinity':{"
                                       "'requiredDuringSchedulingIgnoredDuringExecution':[{'"
                                       "topologyKey':'host','labelSelector':{}}]}}");
    }
    sched_advance(&p, 200);
    assert_int_equal(dra_count_bound(&p), 2);
    dra_assert_waits(&p, "p2", "1 cannot allocate all claims");
    dra_assert_waits(&p, "p2", "2 node(s) didn't match pod anti-affinity");
    sched_close(&p);
}

static void network_devices_run_out_and_return_on_all_nodes(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(5, 0);
    for (unsigned i = 0; i < 4; i++) {
        mem_auto char *name = mem_printf("p%u", i);
        sched_create_pod(&p, name, i < 3 ? USES_TEMPLATE : USES_TEMPLATE "," ON_HOST("n5"));
    }
    sched_advance(&p, 100);
    dra_create_slice(&p, "net", 2, "");
    sched_advance(&p, 1100);
    assert_int_equal(dra_count_bound(&p), 2);
    dra_remove_pod(&p, "p0");
    dra_remove_pod(&p, "p1");
    sched_advance(&p, 2100);
    assert_int_equal(dra_count_bound(&p), 2);
    sched_close(&p);
}

static void a_node_with_the_first_alternative_is_preferred(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(5, 1);
    dra_create_node(&p, 6, 8);
    for (unsigned i = 0; i < 5; i++) {
        mem_auto char *name = mem_printf("p%u", i), *uses = mem_printf(USES("%s"), name);
        dra_create(
            &p, kind_resourceclaim,
            "{'metadata':{'name':'%s'},'spec':{'devices':{'requests':[{'name':'r','firstAvailable':"
            "["
            "{'name':'two','deviceClassName':'gpu','allocationMode':'ExactCount','count':2},"
            "{'name':'one','deviceClassName':'gpu','allocationMode':'ExactCount','count':1}]}]}}}",
            name);
        mem_auto char *cpu = mem_printf("%um", i + 1);
        sched_create_cpu_pod(&p, name, cpu, uses);
    }
    sched_advance(&p, 100);
    assert_int_equal(fixture_count_pods(p.fixture, "n6", false), 4);
    assert_int_equal(dra_count_bound(&p), 5);
    sched_close(&p);
}

static void report_condition(struct sched_fixture *p, const char *type)
{
    mem_auto char *text = mem_printf("[{'driver':'gpu.example.com','pool':'n1','device':'d0',"
                                     "'conditions':[{'type':'%s','status':'True'}]}]",
                                     type);
    buf_auto struct buf devices = BUF_INIT;
    fixture_json(text, &devices);
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_resourceclaim, "x");
    c->status = edit_doc(status_doc(fixture_get(p->fixture, kind_resourceclaim, "x")->status),
                         "devices", buf_str(&devices));
    assert_int_equal(fixture_send(p->fixture, c).http, 200);
    sched_advance(p, 100);
}

static void binding_conditions_delay_the_binding(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(1, 0);
    dra_create_slice(&p, "n1", 1,
                     ",'bindingConditions':['Attached'],'bindingFailureConditions':['Broken']");
    dra_create_claim(&p, "x", 1);
    sched_create_pod(&p, "a", USES("x"));
    sched_advance(&p, 2000);
    assert_int_equal(sched_count_events(&p, "a", "BindingConditionsPending"), 1);
    report_condition(&p, "Broken");
    dra_assert_waits(&p, "a", "has the binding failure condition Broken");
    assert_int_equal(dra_claim_status(&p, "x", "devices").type, MP_END);
    sched_fail_over(&p);
    p.fixture->wall_ms += 601 * 1000;
    sched_advance(&p, 1200);
    dra_assert_waits(&p, "a", "timed out waiting for the binding condition Attached");
    assert_int_equal(dra_claim_status(&p, "x", "reservedFor").count, 1);
    report_condition(&p, "Attached");
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    sched_close(&p);
}

static void a_replayed_pod_is_not_tied_to_its_recorded_allocation(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(2, 1);
    create_allocated(&p, "x", "");
    fixture_edit(p.fixture, kind_node, "n1", "spec.unschedulable", "true");
    sched_create_pod(&p, "a", USES("x"));
    istr node;
    assert_true(scheduler_would_place(p.scheduler, fixture_get(p.fixture, kind_pod, "a"), &node));
    assert_string_equal(node, "n2");
    sched_close(&p);
}

static void full_nodes_and_nodes_without_devices_are_not_examined(void **state)
{
    (void)state;
    enum { NODES = 400, PODS = 400, MEASURED = 100 };
    struct sched_fixture p = dra_open(0, 0);
    for (unsigned i = 0; i < NODES; i++) dra_create_node(&p, i, i % 2 * 2);
    uint64_t before = 0;
    for (unsigned i = 0; i < PODS; i++) {
        if (i == PODS - MEASURED) before = p.scheduler->placer.work;
        mem_auto char *name = mem_printf("p%u", i), *cpu = mem_printf("%um", i + 1);
        sched_create_cpu_pod(&p, name, cpu, USES_TEMPLATE);
    }
    sched_advance(&p, 100);
    assert_int_equal(dra_count_bound(&p), PODS);
    assert_in_range((p.scheduler->placer.work - before) / MEASURED, 1, NODES / 10);
    sched_close(&p);
}

static void slow_selectors_are_spread_over_turns(void **state)
{
    (void)state;
    enum { NODES = 100 };
    struct sched_fixture p = dra_open(NODES, 0);
    for (unsigned i = 1; i <= NODES; i++) {
        mem_auto char *name = mem_printf("n%u", i),
                      *more = mem_printf(",'attributes':{'n':{'int':%u}}", i);
        dra_create_slice(&p, name, 1, more);
    }
#define TEN "[0,1,2,3,4,5,6,7,8,9]"
    fixture_edit(p.fixture, kind_deviceclass, "gpu", "spec.selectors",
                 "[{'cel':{'expression':'" TEN ".all(a," TEN ".all(b," TEN
                 ".all(c,[0,1,2,3].all(d,a+b+c+d>=0))))"
                 "&&device.attributes[device.driver].n==0'}}]");
    dra_create_claim(&p, "x", 1);
    sched_create_pod(&p, "a", USES("x"));
    sched_create_pod(&p, "plain", NULL);
    fixture_settle(p.fixture);
    assert_string_not_equal(sched_node_of(&p, "plain"), "");
    assert_int_equal(sched_count_events(&p, "a", "FailedScheduling"), 0);
    sched_advance(&p, 15000);
    dra_assert_waits(&p, "a", "100 cannot allocate all claims");
    dra_create_node(&p, 0, 0);
    dra_create_slice(&p, "n0", 1, ",'attributes':{'n':{'int':0}}");
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "a"), "n0");
    sched_close(&p);
}

static void a_selector_that_fails_on_one_node_stops_the_pod(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(3, 0);
    dra_create_slice(&p, "n1", 4, ",'attributes':{'fast':{'bool':true}}");
    dra_create_slice(&p, "n2", 1, "");
    fixture_edit(p.fixture, kind_deviceclass, "gpu", "spec.selectors",
                 "[{'cel':{'expression':'device.attributes[device.driver].fast'}}]");
    sched_create_pod(&p, "a", USES_TEMPLATE);
    sched_create_pod(&p, "b", USES_TEMPLATE);
    sched_create_pod(&p, "elsewhere", USES_TEMPLATE "," ON_HOST("n1"));
    sched_advance(&p, 2000);
    dra_assert_waits(&p, "a", "gpu.example.com/n2/d0: CEL runtime error: no such key: fast");
    dra_assert_waits(&p, "b", "CEL runtime error");
    assert_string_equal(sched_node_of(&p, "elsewhere"), "n1");
    fixture_delete(p.fixture, kind_resourceslice, "n2");
    sched_advance(&p, 1100);
    assert_int_equal(dra_count_bound(&p), 3);
    sched_close(&p);
}

static void a_taint_rule_keeps_pods_off_its_devices(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(2, 2);
    sched_create_pod(&p, "first", USES_TEMPLATE "," ON_HOST("n2"));
    sched_advance(&p, 100);
    dra_create(&p, kind_devicetaintrule,
               "{'metadata':{'name':'r'},'spec':{'deviceSelector':{'pool':'n2'},'taint':{'key':'"
               "old','effect':'NoSchedule'}}}");
    sched_create_pod(&p, "a", USES_TEMPLATE "," ON_HOST("n2"));
    sched_create_pod(&p, "b", USES_TEMPLATE);
    sched_advance(&p, 100);
    sched_fail_over(&p);
    dra_assert_waits(&p, "a", "untolerated taint (old)");
    assert_string_equal(sched_node_of(&p, "b"), "n1");
    fixture_edit(p.fixture, kind_devicetaintrule, "r", "spec.taint.effect", "'None'");
    sched_advance(&p, 1100);
    assert_int_equal(dra_count_bound(&p), 3);
    sched_close(&p);
}

static void devices_may_name_their_nodes(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(50, 0);
    for (unsigned i = 0; i < 5; i++) { /* Pods of several shapes make the ranking a shared one. */
        mem_auto char *name = mem_printf("p%u", i), *cpu = mem_printf("%um", i + 1);
        sched_create_cpu_pod(&p, name, cpu, NULL);
    }
    dra_create(
        &p, kind_resourceslice,
        "{'metadata':{'name':'s'},'spec':{'driver':'gpu.example.com',"
        "'perDeviceNodeSelection':true,'pool':{'name':'p','generation':1,'resourceSliceCount':1},"
        "'devices':[{'name':'a','nodeName':'n7'},{'name':'b','nodeName':'n8'}]}}");
    sched_advance(&p, 10);
    sched_create_pod(&p, "a", USES_TEMPLATE);
    sched_create_pod(&p, "b", USES_TEMPLATE);
    sched_advance(&p, 100);
    assert_int_equal(dra_count_bound(&p), 7);
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(claims_and_binding_are_one_entry),
        cmocka_unit_test(a_concurrent_deletion_leaves_nothing_allocated),
        cmocka_unit_test(a_pod_waits_for_its_claim_its_class_and_a_free_device),
        cmocka_unit_test(a_shared_claim_takes_pods_up_to_its_limit),
        cmocka_unit_test(a_generated_claim_must_exist_and_belong_to_the_pod),
        cmocka_unit_test(an_unused_claim_moves_only_if_that_helps),
        cmocka_unit_test(a_preemptor_needs_free_devices_and_keeps_them),
        cmocka_unit_test(devices_are_kept_while_a_volume_is_provisioned),
        cmocka_unit_test(rules_about_other_pods_apply_too),
        cmocka_unit_test(network_devices_run_out_and_return_on_all_nodes),
        cmocka_unit_test(a_node_with_the_first_alternative_is_preferred),
        cmocka_unit_test(binding_conditions_delay_the_binding),
        cmocka_unit_test(a_replayed_pod_is_not_tied_to_its_recorded_allocation),
        cmocka_unit_test(full_nodes_and_nodes_without_devices_are_not_examined),
        cmocka_unit_test(a_selector_that_fails_on_one_node_stops_the_pod),
        cmocka_unit_test(a_taint_rule_keeps_pods_off_its_devices),
        cmocka_unit_test(devices_may_name_their_nodes),
        cmocka_unit_test(slow_selectors_are_spread_over_turns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
