/* The objects that every cluster has from the start. */
#include "actors/fixture.h"

#include "actors/controllers/bootstrap_objects.h"

static void priority_classes_are_restored(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    struct object *o = fixture_get(s, kind_priorityclass, "system-node-critical");
    assert_non_null(o);
    assert_int_equal(mp_i64(doc_path(o->body, "value"), 0), 2000001000);
    fixture_delete(s, kind_priorityclass, "system-cluster-critical");
    fixture_advance(s, 100);
    assert_true(fixture_has(s, kind_priorityclass, "system-cluster-critical"));
    fixture_create(
        s, kind_pod,
        "{'metadata':{'name':'p'},'spec':{'priorityClassName':'system-cluster-critical'}}");
    assert_int_equal(mp_i64(doc_path(fixture_get(s, kind_pod, "p")->body, "spec.priority"), 0),
                     2000000000);
    fixture_close(s);
}

/* Mandatory priority levels are restored; users may change or delete the others. */
static void flow_schemas_are_restored(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 100);
    assert_true(fixture_has(s, kind_flowlevel, "workload-low"));
    fixture_delete(s, kind_flowlevel, "workload-low");
    fixture_delete(s, kind_flowlevel, "catch-all");
    fixture_edit(s, kind_flowschema, "catch-all", "spec.matchingPrecedence", "9999");
    fixture_advance(s, 100);
    assert_false(fixture_has(s, kind_flowlevel, "workload-low"));
    assert_true(fixture_has(s, kind_flowlevel, "catch-all"));
    struct doc *body = fixture_get(s, kind_flowschema, "catch-all")->body;
    assert_int_equal(mp_i64(doc_path(body, "spec.matchingPrecedence"), 0), 10000);
    struct object_status status = fixture_get(s, kind_flowschema, "catch-all")->status;
    assert_true(mp_is(mp_get(status_condition(status, "Dangling"), "status"), "False"));
    status = fixture_get(s, kind_flowschema, "service-accounts")->status;
    assert_true(mp_is(mp_get(status_condition(status, "Dangling"), "reason"), "NotFound"));
    fixture_close(s);
}

static void the_kubernetes_service_leads_to_the_masters(void **state)
{
    (void)state;
    static const char *const addresses[] = {"10.0.0.1:6443", "10.0.0.2:6443", "[::1]:7443"};
    const struct ip_range services[] = {{{4, {10, 9}}, 16}, {{16, {0xfd, 9}}, 108}};
    struct system_options options = {.api_addresses = addresses,
                                     .api_count = 3,
                                     .service_ranges = services,
                                     .service_range_count = 2};
    struct bootstrap_info info = {.options = &options};
    istr ns = istr_of("default");
    struct bootstrap_objects *all = bootstrap_objects_new();
    struct doc *d = bootstrap_object_body(
        bootstrap_objects_find(all, kind_endpoints, ns, STR("kubernetes")), &info);
    buf_auto struct buf json = BUF_INIT;
    json_write(doc_root(d), &json);
    buf_putc(&json, '\0');
    assert_string_equal(
        json.data,
        "{\"metadata\":{\"labels\":{\"endpointslice.kubernetes.io/skip-mirror\":\"true\"}},"
        "\"subsets\":[{\"addresses\":[{\"ip\":\"10.0.0.1\"},{\"ip\":\"10.0.0.2\"}]"
        ",\"ports\":[{\"name\":\"https\",\"port\":6443,\"protocol\":\"TCP\"}]},{\"addresses\":[{"
        "\"ip\":\"::1\"}],\"ports\":[{\"name\":\"https\",\"port\":7443,\"protocol\":\"TCP\"}]}]}");
    doc_unref(d);
    d = bootstrap_object_body(bootstrap_objects_find(all, kind_service, ns, STR("kubernetes")),
                              &info);
    assert_true(mp_is(doc_path(d, "spec.clusterIP"), "10.9.0.1"));
    assert_int_equal(doc_path(d, "spec.clusterIPs").count, 1);
    doc_unref(d);
    d = bootstrap_object_body(
        bootstrap_objects_find(all, kind_service, istr_of("kube-system"), STR("kube-dns")), &info);
    assert_true(mp_is(mp_at(doc_path(d, "spec.clusterIPs"), 0), "10.9.0.10"));
    assert_true(mp_is(mp_at(doc_path(d, "spec.clusterIPs"), 1), "fd09::a"));
    doc_unref(d);
    d = bootstrap_object_body(
        bootstrap_objects_find(all, kind_endpointslice, ns, STR("kubernetes")), &info);
    assert_int_equal(doc_path(d, "endpoints").count, 2);
    doc_unref(d);
    d = bootstrap_object_body(
        bootstrap_objects_find(all, kind_endpointslice, ns, STR("kubernetes-2")), &info);
    assert_int_equal(doc_path(d, "endpoints").count, 1);
    assert_true(mp_is(doc_path(d, "addressType"), "IPv6"));
    doc_unref(d);
    assert_null(bootstrap_object_body(
        bootstrap_objects_find(all, kind_endpointslice, ns, STR("kubernetes-3")), &info));
    options.api_count = 0;
    assert_null(bootstrap_object_body(
        bootstrap_objects_find(all, kind_service, ns, STR("kubernetes")), &info));
    assert_null(bootstrap_objects_find(all, kind_service, NULL, STR("kubernetes")));
    mem_free(all);
}

static unsigned endpoints_of(struct fixture *s, const struct kind *kind, const char *name,
                             const char *path)
{
    struct object *o = world_get(s->world, kind, istr_of("default"), str_of(name));
    return o ? doc_path(o->body, path).count : 0;
}

static void masters_that_do_not_answer_are_no_endpoints(void **state)
{
    (void)state;
    static const char *const addresses[] = {"10.0.0.1:6443", "10.0.0.2:6443", "10.0.0.3:7443"};
    struct fixture *s =
        fixture_open_as(NULL, &(struct system_options){.api_addresses = addresses, .api_count = 3});
    fixture_advance(s, 100);
    assert_int_equal(endpoints_of(s, kind_endpointslice, "kubernetes", "endpoints"), 2);
    assert_int_equal(endpoints_of(s, kind_endpoints, "kubernetes", "subsets"), 2);
    controllers_set_masters_gone(s->controllers, 1 << 1 | 1 << 2);
    fixture_advance(s, 100);
    assert_int_equal(endpoints_of(s, kind_endpointslice, "kubernetes", "endpoints"), 1);
    assert_int_equal(endpoints_of(s, kind_endpointslice, "kubernetes-2", "endpoints"), 0);
    assert_int_equal(endpoints_of(s, kind_endpoints, "kubernetes", "subsets"), 1);
    controllers_set_masters_gone(s->controllers, 0);
    fixture_advance(s, 100);
    assert_int_equal(endpoints_of(s, kind_endpointslice, "kubernetes", "endpoints"), 2);
    assert_int_equal(endpoints_of(s, kind_endpointslice, "kubernetes-2", "endpoints"), 1);
    fixture_close(s);
}

static void assert_master(struct fixture *s, const char *wanted)
{
    istr ns = istr_of("default");
    struct object *slice = world_get(s->world, kind_endpointslice, ns, STR("kubernetes"));
    struct object *endpoints = world_get(s->world, kind_endpoints, ns, STR("kubernetes"));
    struct mp master = mp_at(doc_path(slice->body, "endpoints"), 0);
    struct mp subset = mp_at(doc_path(endpoints->body, "subsets"), 0);
    struct str sliced = mp_str(mp_at(mp_get(master, "addresses"), 0));
    struct str listed = mp_str(mp_get(mp_at(mp_get(subset, "addresses"), 0), "ip"));
    if (!str_is(sliced, wanted) || !str_is(listed, wanted))
        fail_msg("%.*s and %.*s, not %s", (int)sliced.n, sliced.p, (int)listed.n, listed.p, wanted);
}

/* As soon as the node has joined that leads pods there, and as long as it exists. */
static void masters_on_loopback_have_the_address_of_a_node(void **state)
{
    (void)state;
    static const char *const addresses[] = {"127.0.0.1:6443"};
    struct fixture *s = fixture_open_as(NULL, &(struct system_options){.api_addresses = addresses,
                                                                       .api_count = 1,
                                                                       .advertised_node = "n1"});
    fixture_advance(s, 100);
    assert_master(s, "127.0.0.1");
    fixture_create_node(s, "n1");
    fixture_set_status(s, kind_node, "n1",
                       "{'addresses':[{'type':'InternalIP','address':'10.127.1.1'}]}");
    fixture_advance(s, 100);
    assert_master(s, "10.127.1.1");
    fixture_delete(s, kind_node, "n1");
    fixture_advance(s, 100);
    assert_master(s, "127.0.0.1");
    fixture_close(s);
}

/* Each node answers for it, unless users have put a server of their own behind it. */
static void the_service_of_dns_has_its_usual_address(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 100);
    struct object *o = world_get(s->world, kind_service, istr_of("kube-system"), STR("kube-dns"));
    assert_non_null(o);
    assert_true(mp_is(doc_path(o->body, "spec.clusterIP"), "10.96.0.10"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(priority_classes_are_restored),
        cmocka_unit_test(flow_schemas_are_restored),
        cmocka_unit_test(the_kubernetes_service_leads_to_the_masters),
        cmocka_unit_test(masters_that_do_not_answer_are_no_endpoints),
        cmocka_unit_test(masters_on_loopback_have_the_address_of_a_node),
        cmocka_unit_test(the_service_of_dns_has_its_usual_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
