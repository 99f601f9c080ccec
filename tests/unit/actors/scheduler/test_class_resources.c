/* Placing pods whose extended resources come from DeviceClasses. */
#include "actors/scheduler/device_fixture.h"
#include "actors/scheduler/would_place.h"

#define GPUS(n)  "'a.io/gpu':'" n "'"
#define IMPLICIT CLASS_RESOURCE_PREFIX "gpu"

static void name_resource(struct sched_fixture *p)
{
    fixture_edit(p->fixture, kind_deviceclass, "gpu", "spec.extendedResourceName", "'a.io/gpu'");
}

static struct sched_fixture open_named(unsigned nodes, unsigned devices)
{
    struct sched_fixture p = dra_open(nodes, devices);
    name_resource(&p);
    return p;
}

/* `more` has further fields of the spec, each with a leading comma. */
static void create_pod(struct sched_fixture *p, const char *name, const char *requests,
                       const char *more)
{
    dra_create(p, kind_pod,
               "{'metadata':{'name':'%s'},'spec':{'containers':[{'name':'c','image':'i',"
               "'resources':{'requests':{%s}}}]%s}}",
               name, requests, more);
}

static size_t claims(struct sched_fixture *p)
{
    return world_count(p->fixture->world, kind_resourceclaim);
}

/* Returns the number of devices in the pod's claim for extended resources, or -1 if its status names none. */
static int devices_of(struct sched_fixture *p, const char *name)
{
    const struct object *pod = fixture_get(p->fixture, kind_pod, name);
    struct str named = mp_str(status_path(pod->status, EXTENDED_CLAIM_STATUS ".resourceClaimName"));
    if (!named.n) return -1;
    const struct object *claim =
        world_get(p->fixture->world, kind_resourceclaim, pod->id->ns, named);
    assert_non_null(claim);
    assert_true(resource_claim_is_owned_by(claim, pod));
    struct mp notes = doc_path(claim->body, "metadata.annotations");
    assert_true(mp_is(mp_get(notes, "resource.kubernetes.io/extended-resource-claim"), "true"));
    assert_int_equal(resource_claim_is_reserved_for(claim, pod),
                     resource_claim_is_allocated(claim));
    return (int)status_path(claim->status, "allocation.devices.results").count;
}

static bool has_event(struct sched_fixture *p, const char *part)
{
    for (struct actor *a = world_first(p->fixture->world, kind_event, NULL); a;
         a = world_next(a, NULL)) {
        struct str text = mp_str(doc_path(a->object->body, "message"));
        if (text.n && memmem(text.p, text.n, part, strlen(part))) return true;
    }
    return false;
}

static void a_pod_gets_a_claim_once_a_class_provides_its_resource(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(1, 3);
    create_pod(&p, "a", GPUS("2"), "");
    create_pod(&p, "b", GPUS("2"), "");
    create_pod(&p, "none", GPUS("0"), "");
    sched_advance(&p, 100);
    dra_assert_waits(&p, "b", "Insufficient a.io/gpu");
    name_resource(&p);
    sched_advance(&p, 12000);
    assert_int_equal(devices_of(&p, "a"), 2);
    assert_int_equal(devices_of(&p, "none"), -1);
    dra_assert_waits(&p, "b", "needs 2 of 3 matching devices");
    assert_int_equal(claims(&p), 1);
    /* A node's report does not have the claim. */
    fixture_set_status(p.fixture, kind_pod, "a", "{'phase':'Succeeded'}");
    sched_advance(&p, 100);
    assert_int_equal(devices_of(&p, "b"), 2);
    assert_int_equal(claims(&p), 1);
    dra_remove_pod(&p, "b");
    sched_advance(&p, 100);
    assert_int_equal(claims(&p), 0);
    assert_int_equal(p.scheduler->devices.index.needs.count, 0);
    sched_close(&p);
}

static void a_node_serves_what_it_offers_and_claims_the_rest(void **state)
{
    (void)state;
    struct sched_fixture p = open_named(1, 3);
    sched_create_node(&p, "n2", NODE_ROOM "," GPUS("2"), "'labels':{'host':'n2'}", NULL);
    dra_create_slice(&p, "n2", 8, "");
    create_pod(&p, "plugin", GPUS("1"), "," ON_HOST("n2"));
    create_pod(&p, "mixed", GPUS("1") ",'" IMPLICIT "':'3'", "," USES_TEMPLATE "," ON_HOST("n2"));
    sched_advance(&p, 100);
    create_pod(&p, "claimed", GPUS("2") ",'" IMPLICIT "':'1'", "");
    create_pod(&p, "late", GPUS("1"), "");
    sched_advance(&p, 100);
    assert_int_equal(devices_of(&p, "plugin"), -1);
    assert_int_equal(devices_of(&p, "mixed"), 3);
    assert_int_equal(devices_of(&p, "claimed"), 3);
    assert_int_equal(dra_count_bound(&p), 3);
    dra_assert_waits(&p, "late", "1 Insufficient a.io/gpu, 1 cannot allocate all claims");
    sched_close(&p);
}

static void the_newest_class_provides_a_resource(void **state)
{
    (void)state;
    struct sched_fixture p = open_named(1, 1);
    sched_advance(&p, 1000);
    dra_create(&p, kind_deviceclass,
               "{'metadata':{'name':'new'},'spec':{'extendedResourceName':'a.io/gpu',"
               "'selectors':[{'cel':{'expression':'false'}}]}}");
    create_pod(&p, "a", GPUS("1"), "");
    sched_advance(&p, 100);
    dra_assert_waits(&p, "a", "no device matches DeviceClass \"new\"");
    fixture_delete(p.fixture, kind_deviceclass, "new");
    sched_advance(&p, 1100);
    assert_int_equal(devices_of(&p, "a"), 1);
    sched_close(&p);
}

static void older_masters_and_agents_get_no_such_pod(void **state)
{
    (void)state;
#define AGENT(features)                                                                            \
    "{'conditions':[{'type':'Ready','status':'True'}],'allocatable':{" NODE_ROOM                   \
    "},'nodeInfo':{'kubeletVersion':'v1-logship'},'declaredFeatures':[" features "]}"
    struct sched_fixture p = open_named(1, 1);
    system_set_supported_level(p.fixture->system, feature_level(FEATURE_API_1_37) - 1);
    fixture_set_status(p.fixture, kind_node, "n1", AGENT("'DynamicResourceAllocation'"));
    p.fixture->world->format = feature_level(FEATURE_API_1_37) - 1;
    create_pod(&p, "a", GPUS("1"), "");
    sched_advance(&p, 100);
    dra_assert_waits(&p, "a", "Insufficient a.io/gpu");
    system_set_supported_level(p.fixture->system, LEVEL_NEWEST);
    sched_advance(&p, 42000);
    dra_assert_waits(&p, "a", "required features (DRAExtendedResource)");
    fixture_set_status(p.fixture, kind_node, "n1", AGENT("'DRAExtendedResource'"));
    sched_advance(&p, 1100);
    assert_int_equal(devices_of(&p, "a"), 1);
    sched_close(&p);
}

/* The pod is stopped after its claim has been created, and then needs other requests, or none. */
static void a_claim_of_an_earlier_attempt_is_replaced(void **state)
{
    (void)state;
    for (unsigned implicit = 0; implicit < 2; implicit++) {
        struct sched_fixture p = open_named(1, 4);
        create_pod(&p, "a", implicit ? GPUS("2") ",'" IMPLICIT "':'1'" : GPUS("2"), "");
        fixture_turn(p.fixture);
        assert_int_equal(claims(&p), 1);
        scheduler_free(p.scheduler);
        fixture_settle(p.fixture);
        assert_int_equal(devices_of(&p, "a"), 0);
        fixture_set_status(
            p.fixture, kind_node, "n1",
            "{'conditions':[{'type':'Ready','status':'True'}],'allocatable':{" NODE_ROOM
            "," GPUS("2") "}}");
        p.scheduler = p.fixture->scheduler = scheduler_start(p.fixture->system, LEAST_ALLOCATED);
        sched_advance(&p, 100);
        assert_string_equal(sched_node_of(&p, "a"), "n1");
        assert_int_equal(devices_of(&p, "a"), implicit ? 1 : -1);
        assert_int_equal(claims(&p), implicit);
        sched_close(&p);
    }
}

static void a_preemptor_and_a_device_with_binding_conditions_work_too(void **state)
{
    (void)state;
    struct sched_fixture p = open_named(1, 0);
    dra_create_slice(&p, "n1", 1,
                     ",'bindingConditions':['Attached'],'bindingFailureConditions':['Broken']");
    dra_create(&p, kind_by_key(STR("priorityclasses.scheduling.k8s.io")),
               "{'metadata':{'name':'high'},'value':9}");
    sched_create_cpu_pod(&p, "low", "4", NULL);
    sched_advance(&p, 100);
    create_pod(&p, "high", "'cpu':'4'," GPUS("1"), ",'priorityClassName':'high'");
    sched_advance(&p, 1100);
    assert_true(fixture_get(p.fixture, kind_pod, "low")->deleted_s);
    create_pod(&p, "small", GPUS("1"), "");
    sched_advance(&p, 1100);
    dra_assert_waits(&p, "small", "in use");
    dra_remove_pod(&p, "low");
    sched_advance(&p, 100);
    sched_fail_over(&p);
    assert_int_equal(devices_of(&p, "high"), 1);
    assert_int_equal(dra_count_bound(&p), 0);
    const struct object *claim = world_first(p.fixture->world, kind_resourceclaim, NULL)->object;
    buf_auto struct buf devices = BUF_INIT;
    fixture_json("[{'driver':'gpu.example.com','pool':'n1','device':'d0','conditions':[{'type':'"
                 "Attached','status':'True'}]}]",
                 &devices);
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_resourceclaim, claim->id->name);
    c->status = edit_doc(status_doc(claim->status), "devices", buf_str(&devices));
    assert_int_equal(fixture_send(p.fixture, c).http, 200);
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "high"), "n1");
    sched_close(&p);
}

static void assert_used(struct sched_fixture *p, const char *named, const char *implicit)
{
    sched_advance(p, 2000);
    struct mp used = status_path(fixture_get(p->fixture, kind_quota, "q")->status, "used");
    mem_auto char *is = mem_printf("%.*s %.*s", STR_ARGS(mp_str(mp_get(used, "requests.a.io/gpu"))),
                                   STR_ARGS(mp_str(mp_get(used, "requests." IMPLICIT)))),
                  *wanted = mem_printf("%s %s", named, implicit);
    assert_string_equal(is, wanted);
}

static void a_quota_counts_each_device_once_under_every_name(void **state)
{
    (void)state;
    struct sched_fixture p = dra_open(1, 8);
    dra_create(
        &p, kind_quota,
        "{'metadata':{'name':'q'},'spec':{'hard':{'requests.a.io/gpu':'4','requests." IMPLICIT
        "':'9'}}}");
    dra_create_claim(&p, "x", 1);
    assert_used(&p, "0", "1");
    name_resource(&p);
    assert_used(&p, "1", "1");
    create_pod(&p, "a", GPUS("2") ",'" IMPLICIT "':'1'", "");
    assert_used(&p, "4", "4");
    assert_int_equal(devices_of(&p, "a"), 3);
    create_pod(&p, "b", "'" IMPLICIT "':'1'", "");
    assert_used(&p, "4", "5");
    assert_true(has_event(&p, "exceeded quota: q, requested: requests.a.io/gpu=1"));
    assert_int_equal(devices_of(&p, "b"), -1);
    /* A claim that outlives its pod no longer shares the pod's requests. */
    char space[GENERATED_CLAIM_NAME];
    struct str name = extended_claim_name(fixture_get(p.fixture, kind_pod, "a"), space);
    mem_auto char *claim = mem_strndup(name.p, name.n);
    fixture_edit(p.fixture, kind_resourceclaim, claim, "metadata.finalizers", "['a.io/kept']");
    dra_remove_pod(&p, "a");
    assert_used(&p, "4", "5");
    fixture_edit(p.fixture, kind_resourceclaim, claim, "metadata.finalizers", "[]");
    sched_advance(&p, 8000);
    assert_used(&p, "2", "2");
    assert_int_equal(devices_of(&p, "b"), 1);
    sched_close(&p);
}

/* Pods of many shapes use the shared ranking, and those of one shape get their own. */
static void many_pods_fill_both_kinds_of_nodes(void **state)
{
    (void)state;
    enum { NODES = 60, PODS = 2 * NODES + 5 };
    for (unsigned shapes = 1; shapes <= PODS; shapes += PODS - 1) {
        struct sched_fixture p = open_named(NODES / 2, 2);
        for (unsigned i = 0; i < NODES / 2; i++) {
            mem_auto char *name = mem_printf("plugin%u", i);
            sched_create_node(&p, name, NODE_ROOM "," GPUS("2"), NULL, NULL);
        }
        for (unsigned i = 0; i < PODS; i++) {
            mem_auto char *name = mem_printf("p%u", i),
                          *requests = mem_printf("'cpu':'%um'," GPUS("1"), 1 + i % shapes);
            create_pod(&p, name, requests, "");
            if (i % 50 == 7) sched_fail_over(&p);
        }
        sched_advance(&p, 1100);
        assert_int_equal(dra_count_bound(&p), 2 * NODES);
        assert_int_equal(claims(&p), NODES);
        dra_assert_waits(&p, "p124", "30 Insufficient a.io/gpu, 30 cannot allocate all claims");
        sched_close(&p);
    }
}

static void a_replay_finds_the_node_without_a_claim(void **state)
{
    (void)state;
    struct sched_fixture p = open_named(3, 0);
    dra_create_slice(&p, "n2", 1, "");
    create_pod(&p, "a", GPUS("1"), "");
    istr node;
    assert_true(scheduler_would_place(p.scheduler, fixture_get(p.fixture, kind_pod, "a"), &node));
    assert_string_equal(node, "n2");
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_gets_a_claim_once_a_class_provides_its_resource),
        cmocka_unit_test(a_node_serves_what_it_offers_and_claims_the_rest),
        cmocka_unit_test(the_newest_class_provides_a_resource),
        cmocka_unit_test(older_masters_and_agents_get_no_such_pod),
        cmocka_unit_test(a_claim_of_an_earlier_attempt_is_replaced),
        cmocka_unit_test(a_preemptor_and_a_device_with_binding_conditions_work_too),
        cmocka_unit_test(a_quota_counts_each_device_once_under_every_name),
        cmocka_unit_test(many_pods_fill_both_kinds_of_nodes),
        cmocka_unit_test(a_replay_finds_the_node_without_a_claim),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
