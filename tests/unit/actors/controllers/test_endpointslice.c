/* The EndpointSlices of services. */
#include "actors/fixture.h"

#include "proto/scalar/timefmt.h"

static const char service[] =
    "{'metadata':{'name':'web','labels':{'tier':'front'}},'spec':{'selector':{'app':'web'},"
    "'clusterIP':'None','ports':[{'name':'http','port':80,'targetPort':'web'}]}}";

static void serve(struct fixture *s, unsigned n, unsigned port, bool ready)
{
    mem_auto char *name = mem_printf("p%u", n);
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s','labels':{'app':'web'}},'spec':{'nodeName':"
                   "'n1','containers':[{'name':'c','ports':[{'name':'web',"
                   "'containerPort':%u}]}]}}",
                   name, port);
    fixture_create(s, kind_pod, text);
    mem_auto char *status =
        mem_printf("{'phase':'Running','podIP':'10.0.%u.%u','conditions':[{'type':'Ready',"
                   "'status':'%s'}]}",
                   n / 200, n % 200 + 1, ready ? "True" : "False");
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, name);
    c->status = fixture_doc(status);
    assert_int_equal(fixture_send(s, c).http, 200);
}

/* At once, without the time that its node would give it. */
static void kill_pod(struct fixture *s, unsigned n)
{
    mem_auto char *name = mem_printf("p%u", n);
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, name);
    c->grace_s = 0;
    assert_true(fixture_send(s, c).removed);
}

struct slices {
    const struct object *at[8];
    unsigned count, endpoints;
};

static struct slices slices_of(struct fixture *s)
{
    struct slices all = {.count = 0};
    for (struct actor *a = world_first(s->world, kind_endpointslice, NULL); a;
         a = world_next(a, NULL)) {
        assert_in_range(all.count, 0, 7);
        all.at[all.count++] = a->object;
        all.endpoints += doc_path(a->object->body, "endpoints").count;
    }
    return all;
}

static void a_slice_contains_pods_ports_and_owner(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_service, service);
    serve(s, 1, 8080, true);
    serve(s, 2, 8080, false);
    fixture_advance(s, 500);
    struct slices all = slices_of(s);
    assert_int_equal(all.count, 1);
    struct doc *body = all.at[0]->body;
    struct mp labels = object_labels(all.at[0]), endpoints = doc_path(body, "endpoints");
    assert_true(str_starts(object_name(all.at[0]), "web-"));
    assert_true(mp_is(mp_get(labels, "kubernetes.io/service-name"), "web"));
    assert_true(mp_is(mp_get(labels, "endpointslice.kubernetes.io/managed-by"),
                      "endpointslice-controller.k8s.io"));
    assert_true(mp_is(mp_get(labels, "tier"), "front"));
    assert_true(mp_is(mp_get(labels, "service.kubernetes.io/headless"), ""));
    struct mp owner = mp_at(doc_path(body, "metadata.ownerReferences"), 0);
    assert_true(mp_is(mp_get(owner, "kind"), "Service"));
    assert_true(mp_bool(mp_get(owner, "controller"), false));
    assert_true(mp_is(doc_path(body, "addressType"), "IPv4"));
    assert_int_equal(endpoints.count, 2);
    struct mp first = mp_at(endpoints, 0), second = mp_at(endpoints, 1);
    assert_true(mp_is(mp_at(mp_get(first, "addresses"), 0), "10.0.0.2"));
    assert_true(mp_bool(mp_path(first, "conditions.ready"), false));
    assert_false(mp_bool(mp_path(second, "conditions.ready"), true));
    assert_true(mp_is(mp_get(first, "nodeName"), "n1"));
    assert_true(mp_is(mp_path(first, "targetRef.name"), "p1"));
    struct mp port = mp_at(doc_path(body, "ports"), 0);
    assert_true(mp_is(mp_get(port, "name"), "http"));
    assert_int_equal(mp_i64(mp_get(port, "port"), 0), 8080);
    fixture_close(s);
}

static void a_service_without_pods_has_an_empty_slice(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 500);
    struct slices all = slices_of(s);
    assert_int_equal(all.count, 1);
    assert_int_equal(all.endpoints, 0);
    fixture_close(s);
}

static void a_slice_has_a_hundred_endpoints_and_one_set_of_ports(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    for (unsigned n = 0; n < 205; n++) serve(s, n, n < 203 ? 8080 : 9090, true);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 500);
    struct slices all = slices_of(s);
    assert_int_equal(all.count, 4);
    assert_int_equal(all.endpoints, 205);
    for (unsigned i = 0; i < all.count; i++)
        assert_in_range(doc_path(all.at[i]->body, "endpoints").count, 1, 100);
    uint64_t before = 0, after = 0;
    for (unsigned i = 0; i < 4; i++) before += all.at[i]->revision;
    fixture_advance(s, 2000);
    all = slices_of(s);
    for (unsigned i = 0; i < 4; i++) after += all.at[i]->revision;
    assert_int_equal(before, after); /* nothing has changed, so nothing is written */
    for (unsigned n = 100; n < 205; n++) kill_pod(s, n);
    fixture_advance(s, 500);
    all = slices_of(s);
    assert_int_equal(all.count, 1);
    assert_int_equal(all.endpoints, 100);
    fixture_close(s);
}

static unsigned altered_since(struct fixture *s, uint64_t revision)
{
    struct slices all = slices_of(s);
    unsigned n = 0;
    for (unsigned i = 0; i < all.count; i++) n += all.at[i]->revision > revision;
    return n;
}

/* Otherwise every watcher would read thousands of endpoints again when one pod changes. */
static void adding_or_removing_a_pod_changes_one_slice(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    for (unsigned n = 0; n < 350; n++)
        if (n != 5) serve(s, n, 8080, true);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 500);
    assert_int_equal(slices_of(s).count, 4);
    uint64_t before = s->world->revision;
    serve(s, 5, 8080, true); /* its address is among the first */
    fixture_advance(s, 500);
    assert_int_equal(slices_of(s).endpoints, 350);
    assert_int_equal(altered_since(s, before), 1);
    before = s->world->revision;
    kill_pod(s, 77);
    fixture_advance(s, 500);
    assert_int_equal(slices_of(s).endpoints, 349);
    assert_int_equal(altered_since(s, before), 1);
    fixture_close(s);
}

static struct mp note(const struct object *o, const char *key)
{
    return mp_get(doc_path(o->body, "metadata.annotations"), key);
}

static void a_slice_says_when_its_pods_changed(void **state)
{
    static const char key[] = "endpoints.kubernetes.io/last-change-trigger-time";
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_service, service);
    fixture_advance(s, 2000);
    int64_t from_us = s->wall_ms * 1000, first_us, second_us;
    serve(s, 1, 8080, true);
    int64_t until_us = s->wall_ms * 1000;
    fixture_advance(s, 2000);
    assert_true(time_parse(mp_str(note(slices_of(s).at[0], key)), &first_us));
    assert_in_range(first_us, from_us, until_us);
    assert_true(time_parse(mp_str(note(fixture_get(s, kind_endpoints, "web"), key)), &second_us));
    assert_int_equal(first_us, second_us);
    uint64_t before = s->world->revision;
    fixture_edit(s, kind_pod, "p1", "metadata.annotations", "{'a':'b'}"); /* changes no endpoint */
    fixture_advance(s, 500);
    assert_int_equal(s->world->revision, before + 1);
    fixture_close(s);
}

static void an_endpoint_has_zone_hostname_and_protocol(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_edit(s, kind_node, "n1", "metadata.labels", "{'topology.kubernetes.io/zone':'east'}");
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'db'},'spec':{'selector':{'app':'db'},'clusterIP':'None',"
                   "'ports':[{'port':80,'appProtocol':'http2'}]}}");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'db-0','labels':{'app':'db'}},'spec':{'nodeName':'n1',"
                   "'hostname':'db-0','subdomain':'db','containers':[{'name':'c'}]}}");
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, "db-0");
    c->status = fixture_doc("{'phase':'Running','podIP':'fd00::7'}");
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_advance(s, 500);
    struct slices all = slices_of(s);
    assert_int_equal(all.count, 1);
    struct mp e = mp_at(doc_path(all.at[0]->body, "endpoints"), 0),
              port = mp_at(doc_path(all.at[0]->body, "ports"), 0);
    assert_true(mp_is(doc_path(all.at[0]->body, "addressType"), "IPv6"));
    assert_true(mp_is(mp_get(e, "zone"), "east"));
    assert_true(mp_is(mp_get(e, "hostname"), "db-0"));
    assert_true(mp_is(mp_get(port, "appProtocol"), "http2"));
    assert_true(mp_is(mp_get(port, "name"), ""));
    struct object *o = fixture_get(s, kind_endpoints, "db");
    struct mp subset = mp_at(doc_path(o->body, "subsets"), 0);
    assert_true(mp_is(mp_get(object_labels(o), "service.kubernetes.io/headless"), ""));
    assert_true(mp_is(mp_get(mp_at(mp_get(subset, "notReadyAddresses"), 0), "hostname"), "db-0"));
    assert_true(mp_is(mp_get(mp_at(mp_get(subset, "ports"), 0), "appProtocol"), "http2"));
    fixture_close(s);
}

/* How many endpoints the slices of one address type have; -1: there is no such slice. */
static int endpoints_of_type(struct fixture *s, const char *type)
{
    struct slices all = slices_of(s);
    int found = -1;
    for (unsigned i = 0; i < all.count; i++) {
        if (!mp_is(doc_path(all.at[i]->body, "addressType"), type)) continue;
        found = (found < 0 ? 0 : found) + (int)doc_path(all.at[i]->body, "endpoints").count;
    }
    return found;
}

static void each_family_has_slices_of_its_own(void **state)
{
    (void)state;
    const struct ip_range ranges[] = {{{4, {10, 9}}, 16}, {{16, {0xfd, 9}}, 108}};
    struct fixture *s =
        fixture_open_as(&fixture_times, &(struct system_options){.service_ranges = ranges,
                                                                 .service_range_count = 2});
    fixture_create_node(s, "n1");
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'web'},'spec':{'selector':{'app':'web'},"
                   "'ipFamilyPolicy':'PreferDualStack','ipFamilies':['IPv6','IPv4'],"
                   "'ports':[{'port':80}]}}");
    fixture_advance(s, 500);
    assert_int_equal(endpoints_of_type(s, "IPv4"), 0);
    assert_int_equal(endpoints_of_type(s, "IPv6"), 0);
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'p','labels':{'app':'web'}},'spec':{'nodeName':'n1',"
                   "'containers':[{'name':'c'}]}}");
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, "p");
    c->status = fixture_doc("{'phase':'Running','podIP':'10.244.0.7','podIPs':[{'ip':'10.244.0.7'},"
                            "{'ip':'fd00::7'}],'conditions':[{'type':'Ready','status':'True'}]}");
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_advance(s, 500);
    assert_int_equal(endpoints_of_type(s, "IPv4"), 1);
    assert_int_equal(endpoints_of_type(s, "IPv6"), 1);
    assert_int_equal(slices_of(s).count, 2);
    struct mp subset = mp_at(doc_path(fixture_get(s, kind_endpoints, "web")->body, "subsets"), 0);
    assert_true(mp_is(mp_get(mp_at(mp_get(subset, "addresses"), 0), "ip"), "fd00::7"));
    fixture_edit(s, kind_service, "web", "spec.ipFamilyPolicy", "'SingleStack'");
    fixture_advance(s, 500);
    assert_int_equal(endpoints_of_type(s, "IPv4"), -1);
    assert_int_equal(endpoints_of_type(s, "IPv6"), 1);
    fixture_close(s);
}

static void an_endpoint_that_terminates_stays_to_serve(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    serve(s, 1, 8080, true);
    fixture_create(s, kind_service, service);
    fixture_delete(s, kind_pod, "p1");
    fixture_advance(s, 500);
    struct mp conditions =
        mp_get(mp_at(doc_path(slices_of(s).at[0]->body, "endpoints"), 0), "conditions");
    assert_false(mp_bool(mp_get(conditions, "ready"), true));
    assert_true(mp_bool(mp_get(conditions, "serving"), false));
    assert_true(mp_bool(mp_get(conditions, "terminating"), false));
    assert_int_equal(doc_path(fixture_get(s, kind_endpoints, "web")->body, "subsets").count, 0);
    fixture_close(s);
}

static void an_endpoint_that_is_not_ready_says_that_it_does_not_serve(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    serve(s, 1, 8080, false);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 500);
    struct mp conditions =
        mp_get(mp_at(doc_path(slices_of(s).at[0]->body, "endpoints"), 0), "conditions");
    assert_false(mp_bool(mp_get(conditions, "ready"), true));
    assert_false(mp_bool(mp_get(conditions, "serving"), true));
    assert_false(mp_bool(mp_get(conditions, "terminating"), true));
    fixture_close(s);
}

static bool has_hints(struct fixture *s)
{
    fixture_advance(s, 500);
    return mp_get(mp_at(doc_path(slices_of(s).at[0]->body, "endpoints"), 0), "hints").type ==
           MP_MAP;
}

static void hints_follow_the_services_traffic_distribution(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_edit(s, kind_node, "n1", "metadata.labels", "{'topology.kubernetes.io/zone':'east'}");
    serve(s, 1, 8080, true);
    fixture_create(s, kind_service, service);
    static const char *const wanted[][3] = {{"'PreferClose'", "east", NULL},
                                            {"'PreferSameZone'", "east", NULL},
                                            {"'PreferSameNode'", "east", "n1"}};
    for (unsigned i = 0; i < 3; i++) {
        fixture_edit(s, kind_service, "web", "spec.trafficDistribution", wanted[i][0]);
        fixture_advance(s, 500);
        struct mp hints =
            mp_get(mp_at(doc_path(slices_of(s).at[0]->body, "endpoints"), 0), "hints");
        struct mp node = mp_get(mp_at(mp_get(hints, "forNodes"), 0), "name");
        assert_true(mp_is(mp_get(mp_at(mp_get(hints, "forZones"), 0), "name"), wanted[i][1]));
        assert_true(wanted[i][2] ? mp_is(node, wanted[i][2]) : node.type != MP_STR);
    }
    fixture_edit(s, kind_service, "web", "metadata.annotations",
                 "{'service.kubernetes.io/topology-mode':'Auto'}");
    assert_true(has_hints(s));
    fixture_edit(s, kind_namespace, "kube-system", "metadata.labels",
                 "{'logship.io/legacy-behavior':'disabled'}");
    assert_false(has_hints(s));
    fixture_edit(s, kind_service, "web", "metadata.annotations",
                 "{'service.kubernetes.io/topology-mode':'Disabled'}");
    assert_true(has_hints(s));
    fixture_close(s);
}

static void a_changed_or_deleted_slice_is_restored(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    serve(s, 1, 8080, true);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 500);
    mem_auto char *name = mem_strdup(slices_of(s).at[0]->id->name);
    fixture_edit(s, kind_endpointslice, name, "endpoints", "[]");
    fixture_advance(s, 500);
    assert_int_equal(slices_of(s).endpoints, 1);
    fixture_delete(s, kind_endpointslice, name);
    fixture_advance(s, 500);
    assert_int_equal(slices_of(s).count, 1);
    assert_int_equal(slices_of(s).endpoints, 1);
    fixture_close(s);
}

static void slices_are_deleted_with_their_service(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    serve(s, 1, 8080, true);
    fixture_create(s, kind_service, service);
    fixture_create(s, kind_endpointslice,
                   "{'metadata':{'name':'mine','labels':{'kubernetes.io/service-name':'web'}},"
                   "'addressType':'IPv4','endpoints':[]}");
    fixture_advance(s, 500);
    assert_int_equal(slices_of(s).count, 2);
    assert_true(fixture_delete(s, kind_service, "web").removed);
    fixture_advance(s, 2000);
    struct slices all = slices_of(s);
    assert_int_equal(all.count, 1);
    assert_true(str_is(object_name(all.at[0]), "mine")); /* it is the user's: no service owns it */
    fixture_close(s);
}

static void a_deleted_service_follows_its_pods_but_gets_no_new_slices(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    serve(s, 1, 8080, true);
    fixture_create(s, kind_service, service);
    fixture_edit(s, kind_service, "web", "metadata.finalizers", "['a.b/c']");
    fixture_advance(s, 500);
    fixture_delete(s, kind_service, "web");
    serve(s, 2, 8080, true);
    fixture_advance(s, 500);
    assert_int_equal(slices_of(s).endpoints, 2);
    struct mp subset = mp_at(doc_path(fixture_get(s, kind_endpoints, "web")->body, "subsets"), 0);
    assert_int_equal(mp_get(subset, "addresses").count, 2);
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_service, "web");
    c->propagation = PROPAGATION_FOREGROUND;
    fixture_send(s, c);
    fixture_advance(s, 500);
    serve(s, 3, 8080, true);
    fixture_advance(s, 500);
    assert_int_equal(slices_of(s).count, 0);
    assert_false(system_has_work(s->system));
    fixture_close(s);
}

/* The garbage collector removes the owner references that the controller writes. */
static void a_service_that_orphans_its_slices_is_removed(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    for (int i = 1; i <= 5; i++) serve(s, i, 8080 + i, true);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 500);
    assert_int_equal(slices_of(s).count, 5);
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_service, "web");
    c->propagation = PROPAGATION_ORPHAN;
    fixture_send(s, c);
    fixture_advance(s, 2000);
    assert_false(fixture_has(s, kind_service, "web"));
    assert_false(system_has_work(s->system));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slice_contains_pods_ports_and_owner),
        cmocka_unit_test(a_service_without_pods_has_an_empty_slice),
        cmocka_unit_test(a_slice_has_a_hundred_endpoints_and_one_set_of_ports),
        cmocka_unit_test(adding_or_removing_a_pod_changes_one_slice),
        cmocka_unit_test(a_slice_says_when_its_pods_changed),
        cmocka_unit_test(an_endpoint_has_zone_hostname_and_protocol),
        cmocka_unit_test(each_family_has_slices_of_its_own),
        cmocka_unit_test(an_endpoint_that_terminates_stays_to_serve),
        cmocka_unit_test(an_endpoint_that_is_not_ready_says_that_it_does_not_serve),
        cmocka_unit_test(hints_follow_the_services_traffic_distribution),
        cmocka_unit_test(a_changed_or_deleted_slice_is_restored),
        cmocka_unit_test(slices_are_deleted_with_their_service),
        cmocka_unit_test(a_deleted_service_follows_its_pods_but_gets_no_new_slices),
        cmocka_unit_test(a_service_that_orphans_its_slices_is_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
