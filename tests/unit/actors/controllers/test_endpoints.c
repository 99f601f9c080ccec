/* The Endpoints of services. */
#include "actors/fixture.h"

static const char service[] =
    "{'metadata':{'name':'web','labels':{'tier':'front'}},'spec':{'selector':"
    "{'app':'web'},'ports':[{'name':'http','port':80,'targetPort':'web'},"
    "{'name':'raw','port':81,'targetPort':9090,'protocol':'UDP'}]}}";

static void serve(struct fixture *s, const char *name, const char *ip, bool ready)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s','labels':{'app':'web'}},'spec':{'nodeName':"
                   "'n1','containers':[{'name':'c','ports':[{'name':'web',"
                   "'containerPort':8080}]}]}}",
                   name);
    fixture_create(s, kind_pod, text);
    mem_auto char *status =
        mem_printf("{'phase':'Running','podIP':'%s','conditions':[{'type':'Ready',"
                   "'status':'%s'}]}",
                   ip, ready ? "True" : "False");
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, name);
    c->status = fixture_doc(status);
    assert_int_equal(fixture_send(s, c).http, 200);
}

static struct mp subset(struct fixture *s)
{
    struct object *o = fixture_get(s, kind_endpoints, "web");
    assert_non_null(o);
    return mp_at(doc_path(o->body, "subsets"), 0);
}

static void endpoints_contain_the_selected_pods(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_service, service);
    serve(s, "b", "10.0.0.9", true);
    serve(s, "a", "10.0.0.2", true);
    serve(s, "c", "10.0.0.5", false);
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'other','labels':{'app':'db'}},'spec':{'nodeName':'n1'}}");
    fixture_advance(s, 500);
    struct mp ready = mp_get(subset(s), "addresses"),
              waiting = mp_get(subset(s), "notReadyAddresses");
    assert_int_equal(ready.count, 2);
    assert_int_equal(waiting.count, 1);
    assert_true(mp_is(mp_get(mp_at(ready, 0), "ip"), "10.0.0.2"));
    assert_true(mp_is(mp_get(mp_at(ready, 0), "nodeName"), "n1"));
    assert_true(mp_is(mp_path(mp_at(ready, 0), "targetRef.name"), "a"));
    struct mp ports = mp_get(subset(s), "ports");
    assert_int_equal(ports.count, 2);
    assert_int_equal(mp_i64(mp_get(mp_at(ports, 0), "port"), 0), 8080);
    assert_int_equal(mp_i64(mp_get(mp_at(ports, 1), "port"), 0), 9090);
    assert_true(mp_is(mp_get(mp_at(ports, 1), "protocol"), "UDP"));
    struct mp labels = object_labels(fixture_get(s, kind_endpoints, "web"));
    assert_true(mp_is(mp_get(labels, "endpoints.kubernetes.io/managed-by"), "endpoint-controller"));
    assert_true(mp_is(doc_path(fixture_get(s, kind_endpoints, "web")->body, "metadata.labels.tier"),
                      "front"));
    fixture_close(s);
}

static void a_named_port_can_belong_to_a_sidecar(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_service, service);
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'a','labels':{'app':'web'}},'spec':{'nodeName':'n1',"
                   "'containers':[{'name':'c'}],'initContainers':[{'name':'i','ports':[{'name':"
                   "'web','containerPort':1}]},{'name':'s','restartPolicy':'Always','ports':[{"
                   "'name':'web','containerPort':2}]}]}}");
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, "a");
    c->status = fixture_doc("{'phase':'Running','podIP':'10.0.0.2'}");
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_advance(s, 500);
    struct mp ports = mp_get(subset(s), "ports");
    assert_int_equal(mp_i64(mp_get(mp_at(ports, 0), "port"), 0), 2);
    fixture_close(s);
}

static unsigned slice_count(struct fixture *s)
{
    unsigned count = 0;
    for (struct actor *a = world_first(s->world, kind_endpointslice, istr_of("default")); a;
         a = world_next(a, istr_of("default")))
        count++;
    return count;
}

static void an_external_name_has_no_endpoints(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'web'},'spec':{'type':'ExternalName','externalName':'a.b',"
                   "'selector':{'app':'web'},'ports':[{'port':80}]}}");
    serve(s, "a", "10.0.0.1", true);
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_endpoints, "web"));
    assert_int_equal(slice_count(s), 0);
    /* nor keeps it those of another type */
    fixture_edit(s, kind_service, "web", "spec.type", "'ClusterIP'");
    fixture_advance(s, 1000);
    assert_int_equal(mp_get(subset(s), "addresses").count, 1);
    assert_int_equal(slice_count(s), 1);
    fixture_edit(s, kind_service, "web", "spec.type", "'ExternalName'");
    fixture_advance(s, 1000);
    assert_null(fixture_get(s, kind_endpoints, "web"));
    assert_int_equal(slice_count(s), 0);
    fixture_close(s);
}

/* As in Kubernetes. Every object that the API creates has managedFields. */
static void an_external_name_keeps_endpoints_of_users(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'web'},'spec':{'type':'ExternalName','externalName':'a.b',"
                   "'selector':{'app':'web'},'ports':[{'port':80}]}}");
    fixture_create(s, kind_endpoints,
                   "{'metadata':{'name':'web','managedFields':[{'manager':'kubectl','operation':"
                   "'Update','apiVersion':'v1','fieldsType':'FieldsV1','fieldsV1':{'f:subsets':{}}}"
                   "]},'subsets':[{'addresses':[{'ip':'10.1.1.1'}],'ports':[{'port':80}]}]}");
    char uid[UID_TEXT];
    uid_text(&fixture_get(s, kind_service, "web")->id->uid, uid);
    mem_auto char *slice = mem_printf(
        "{'metadata':{'name':'mine','labels':{'kubernetes.io/service-name':'web'},"
        "'ownerReferences':[{'apiVersion':'v1','kind':'Service','name':'web','uid':'%s'}]},"
        "'addressType':'IPv4','endpoints':[{'addresses':['10.1.1.1']}]}",
        uid);
    fixture_create(s, kind_endpointslice, slice);
    serve(s, "a", "10.0.0.1", true);
    fixture_edit(s, kind_service, "web", "spec.externalName", "'a.c'");
    fixture_advance(s, 1000);
    assert_true(mp_is(mp_get(mp_at(mp_get(subset(s), "addresses"), 0), "ip"), "10.1.1.1"));
    assert_int_equal(slice_count(s), 1);
    fixture_close(s);
}

static void endpoints_follow_their_pods(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    serve(s, "a", "10.0.0.2", true);
    serve(s, "b", "10.0.0.3", true);
    fixture_create(s, kind_service, service); /* after the pods */
    fixture_advance(s, 500);
    assert_int_equal(mp_get(subset(s), "addresses").count, 2);
    fixture_delete(s, kind_pod, "a");
    fixture_advance(s, 500);
    assert_int_equal(mp_get(subset(s), "addresses").count, 1);
    fixture_edit(s, kind_pod, "b", "metadata.labels", "{'app':'web2'}");
    fixture_advance(s, 500);
    assert_int_equal(subset(s).type, MP_END);
    fixture_edit(s, kind_service, "web", "spec.selector", "{'app':'web2'}");
    fixture_advance(s, 500);
    assert_int_equal(mp_get(subset(s), "addresses").count, 1);
    assert_true(fixture_delete(s, kind_service, "web").removed);
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_endpoints, "web"));
    fixture_close(s);
}

static void endpoints_of_a_user_last_as_long_as_their_service(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_endpoints,
                   "{'metadata':{'name':'web'},'subsets':[{'addresses':[{'ip':'1.2.3.4'}]}]}");
    fixture_create(s, kind_service, "{'metadata':{'name':'web'},'spec':{'ports':[{'port':80}]}}");
    fixture_advance(s, 500);
    assert_true(mp_is(mp_get(mp_at(mp_get(subset(s), "addresses"), 0), "ip"), "1.2.3.4"));
    fixture_delete(s, kind_service, "web");
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_endpoints, "web"));
    fixture_close(s);
}

/* Endpoints contain a thousand addresses at most, of ready pods first. */
static void endpoints_contain_a_thousand_addresses(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    for (unsigned n = 0; n < 1010; n++) {
        char name[16], ip[24];
        snprintf(name, sizeof name, "p%u", n);
        snprintf(ip, sizeof ip, "10.0.%u.%u", n / 200, n % 200 + 1);
        serve(s, name, ip, n >= 20);
    }
    fixture_create(s, kind_service, service);
    fixture_advance(s, 500);
    struct object *o = fixture_get(s, kind_endpoints, "web");
    assert_int_equal(mp_get(subset(s), "addresses").count, 990);
    assert_int_equal(mp_get(subset(s), "notReadyAddresses").count, 10);
    assert_true(mp_is(
        mp_get(doc_path(o->body, "metadata.annotations"), "endpoints.kubernetes.io/over-capacity"),
        "truncated"));
    for (unsigned n = 0; n < 20; n++) {
        char name[16];
        snprintf(name, sizeof name, "p%u", n);
        fixture_delete(s, kind_pod, name);
    }
    fixture_advance(s, 500);
    o = fixture_get(s, kind_endpoints, "web");
    assert_int_equal(mp_get(subset(s), "addresses").count, 990);
    assert_int_equal(
        mp_get(doc_path(o->body, "metadata.annotations"), "endpoints.kubernetes.io/over-capacity")
            .type,
        MP_END);
    fixture_close(s);
}

/* Pods that find each other by a service need the addresses of pods in any state. */
static void a_service_can_publish_pods_in_any_state(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_service, service);
    fixture_edit(s, kind_service, "web", "spec.publishNotReadyAddresses", "true");
    serve(s, "a", "10.0.0.2", false);
    fixture_advance(s, 500);
    assert_int_equal(mp_get(subset(s), "addresses").count, 1);
    assert_false(fixture_delete(s, kind_pod, "a").removed);
    fixture_advance(s, 500);
    assert_int_equal(mp_get(subset(s), "addresses").count, 1);
    fixture_edit(s, kind_service, "web", "spec.publishNotReadyAddresses", "false");
    fixture_advance(s, 500);
    assert_int_equal(subset(s).type, MP_END);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(endpoints_contain_the_selected_pods),
        cmocka_unit_test(a_named_port_can_belong_to_a_sidecar),
        cmocka_unit_test(an_external_name_has_no_endpoints),
        cmocka_unit_test(an_external_name_keeps_endpoints_of_users),
        cmocka_unit_test(endpoints_follow_their_pods),
        cmocka_unit_test(endpoints_of_a_user_last_as_long_as_their_service),
        cmocka_unit_test(endpoints_contain_a_thousand_addresses),
        cmocka_unit_test(a_service_can_publish_pods_in_any_state),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
