/* Controllers and the servers of aggregated APIs, which answer here when the test says so, or never. */
#include "actors/fixture.h"
#include "actors/system/api_call.h"
#include "proto/object/condition.h"

enum { CALLS = 16 };
static struct {
    struct api_caller caller;
    struct api_call *calls[CALLS];
    unsigned count;
} server;

static void take_call(struct api_caller *caller, struct api_call *c)
{
    (void)caller;
    assert_true(server.count < CALLS);
    server.calls[server.count++] = c;
}

/* Answers the oldest call, which must be this one. `json` NULL: it fails. */
static void answer_at_once(const char *method, const char *path, const char *json)
{
    assert_true(server.count > 0);
    struct api_call *c = server.calls[0];
    memmove(server.calls, server.calls + 1, --server.count * sizeof(struct api_call *));
    assert_string_equal(c->method, method);
    assert_string_equal(c->path, path);
    c->status = json ? 200 : 0;
    if (json)
        c->answer = fixture_doc(json);
    else
        error_set(&c->err, E_IO, "connection refused");
    api_call_end(c);
}

static void answer(struct fixture *s, const char *method, const char *path, const char *json)
{
    answer_at_once(method, path, json);
    fixture_advance(s, 50);
}

/* Answers that come after the controllers have stopped find nobody. */
static void close_all(struct fixture *s)
{
    fixture_close(s);
    while (server.count) api_call_end(server.calls[--server.count]);
}

#define API "/apis/ex.com/v1"

static void add_api(struct fixture *s, const char *group, const char *version)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s.%s'},'spec':{'group':'%s','version':'%s','service':{"
                   "'namespace':'default','name':'api','port':443}}}",
                   version, group, group, version);
    fixture_create(s, kind_apiservice, text);
    fixture_advance(s, 100);
}

static struct fixture *open_with_caller(void)
{
    server.caller = (struct api_caller){take_call, STR("authority")};
    return fixture_open_as(NULL, &(struct system_options){.api_caller = &server.caller});
}

static void add_outside_service(struct fixture *s)
{
    fixture_create(
        s, kind_service,
        "{'metadata':{'name':'api'},'spec':{'type':'ExternalName','externalName':'a.example'}}");
}

static void expect(struct fixture *s, const char *status, const char *reason)
{
    fixture_advance(s, 100);
    struct mp is =
        status_condition(fixture_get(s, kind_apiservice, "v1.ex.com")->status, "Available");
    assert_true(mp_is(mp_get(is, "status"), status));
    assert_true(mp_is(mp_get(is, "reason"), reason));
}

static void the_condition_follows_service_endpoints_and_server(void **state)
{
    (void)state;
    struct fixture *s = open_with_caller();
    add_api(s, "ex.com", "v1");
    expect(s, "False", "ServiceNotFound");
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'api'},'spec':{'type':'ClusterIP','ports':[{'port':80}]}}");
    expect(s, "False", "ServicePortError");
    fixture_edit(s, kind_service, "api", "spec.ports", "[{'name':'tls','port':443}]");
    expect(s, "False", "EndpointsNotFound");
    fixture_create(s, kind_endpoints,
                   "{'metadata':{'name':'api'},'subsets':[{'notReadyAddresses':"
                   "[{'ip':'10.0.0.1'}],'ports':[{'name':'tls','port':8443}]}]}");
    expect(s, "False", "MissingEndpoints");
    assert_int_equal(server.count, 0);
    fixture_edit(s, kind_endpoints, "api", "subsets",
                 "[{'addresses':[{'ip':'10.0.0.1'}],'ports':[{'name':'tls','port':8443}]}]");
    fixture_advance(s, 100);
    answer(s, "GET", API, "{}");
    expect(s, "True", "Passed");
    fixture_advance(s, 30000);
    answer(s, "GET", API, NULL);
    answer(s, "GET", API, NULL);
    expect(s, "True", "Passed");
    answer(s, "GET", API, NULL);
    expect(s, "False", "FailedDiscoveryCheck");
    fixture_advance(s, 1000);
    assert_int_equal(server.count, 1);
    close_all(s);
}

static void nobody_is_called_until_all_masters_know_aggregated_apis(void **state)
{
    (void)state;
    struct fixture *s = open_with_caller();
    s->world->format = feature_level(FEATURE_ERASURES);
    system_set_supported_level(s->system, feature_level(FEATURE_ERASURES));
    add_outside_service(s);
    add_api(s, "ex.com", "v1");
    fixture_advance(s, 3000);
    assert_int_equal(server.count, 0);
    system_set_supported_level(s->system, LEVEL_NEWEST);
    fixture_advance(s, 1500);
    answer(s, "GET", API, "{}");
    expect(s, "True", "Passed");
    close_all(s);
}

#define NOTES API "/namespaces/shop/notes"
#define RESOURCES                                                                                  \
    "{'resources':[{'name':'notes','namespaced':true,'verbs':['list','delete']},{'name':'views',"  \
    "'namespaced':true,'verbs':['list']},{'name':'sites','verbs':['list','delete']}]}"

#define TWO_RESOURCES                                                                              \
    "{'resources':[{'name':'notes','namespaced':true,'verbs':['list','delete']},{'name':'lists','" \
    "namespaced':true,'verbs':['list','delete']}]}"

static void create_and_delete_namespace(struct fixture *s, const char *name)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s'},'spec':{'finalizers':['kubernetes']}}", name);
    fixture_create(s, kind_namespace, text);
    fixture_delete(s, kind_namespace, name);
}

static void a_namespace_stays_until_the_servers_have_nothing_in_it(void **state)
{
    (void)state;
    struct fixture *s = open_with_caller();
    add_outside_service(s);
    add_api(s, "ex.com", "v1");
    answer(s, "GET", API, "{}");
    create_and_delete_namespace(s, "shop");
    fixture_advance(s, 500);
    answer(s, "GET", API, NULL);
    fixture_advance(s, 6000);
    struct mp held = status_condition(fixture_get(s, kind_namespace, "shop")->status,
                                      "NamespaceDeletionDiscoveryFailure");
    assert_true(str_ends(mp_str(mp_get(held, "message")),
                         "v1.ex.com: connection refused; repair or delete this APIService"));
    answer(s, "GET", API, RESOURCES);
    answer(s, "GET", NOTES, "{'items':[{'metadata':{'name':'a'}}]}");
    answer(s, "DELETE", NOTES "/a", "{}");
    fixture_advance(s, 2000);
    assert_true(fixture_has(s, kind_namespace, "shop"));
    answer(s, "GET", API, RESOURCES);
    answer(s, "GET", NOTES, "{'items':[]}");
    fixture_advance(s, 1000);
    assert_false(fixture_has(s, kind_namespace, "shop"));
    close_all(s);
}

/* A server that gets a new TLS connection for every namespace at once times out on all of them, again and again. */
static void many_deleted_namespaces_do_not_flood_a_server(void **state)
{
    (void)state;
    enum { NAMESPACES = 40 };
    struct fixture *s = open_with_caller();
    add_outside_service(s);
    add_api(s, "ex.com", "v1");
    answer(s, "GET", API, "{}");
    char names[NAMESPACES][8];
    for (int i = 0; i < NAMESPACES; i++) {
        snprintf(names[i], sizeof names[i], "shop%d", i);
        create_and_delete_namespace(s, names[i]);
    }
    fixture_advance(s, 500);
    for (int i = 0; i < 3 * NAMESPACES; i++) {
        assert_in_range(server.count, 1, 8);
        mem_auto char *path = mem_strdup(server.calls[0]->path);
        answer(s, "GET", path, strcmp(path, API) == 0 ? TWO_RESOURCES : "{'items':[]}");
    }
    fixture_advance(s, 1000);
    for (int i = 0; i < NAMESPACES; i++) assert_false(fixture_has(s, kind_namespace, names[i]));
    close_all(s);
}

static void namespaces_that_stay_do_not_hold_up_another(void **state)
{
    (void)state;
    struct fixture *s = open_with_caller();
    add_outside_service(s);
    add_api(s, "ex.com", "v1");
    answer(s, "GET", API, "{}");
    for (int i = 0; i <= 24; i++) {
        mem_auto char *name = mem_printf("shop%d", i);
        create_and_delete_namespace(s, name);
    }
    for (int round = 0; round < 12; round++) {
        fixture_advance(s, 1200);
        for (unsigned n = server.count; n; n--) {
            mem_auto char *path = mem_strdup(server.calls[0]->path);
            answer_at_once("GET", path,
                           strcmp(path, API) == 0 ? RESOURCES
                           : strstr(path, "/shop24/")
                               ? "{'items':[]}"
                               : "{'items':[{'metadata':{'name':'a','deletionTimestamp':'2026-01-"
                                 "01T00:00:00Z'}}]}");
        }
    }
    assert_true(fixture_has(s, kind_namespace, "shop0"));
    assert_false(fixture_has(s, kind_namespace, "shop24"));
    close_all(s);
}

#define CUSTOM "/apis/custom.metrics.k8s.io/v1beta1"
#define HITS   CUSTOM "/namespaces/default/ingresses.networking.k8s.io/shop/hits"

static int64_t replicas(struct fixture *s)
{
    return mp_i64(doc_path(fixture_get(s, kind_replicaset, "web")->body, "spec.replicas"), 0);
}

static void an_autoscaler_follows_the_metric_of_an_object(void **state)
{
    (void)state;
    struct fixture *s = open_with_caller();
    fixture_create_node(s, "n1");
    fixture_create(
        s, kind_replicaset,
        "{'metadata':{'name':'web'},'spec':{'replicas':2,'selector':{'matchLabels':{'app':'web'}},"
        "'template':{'metadata':{'labels':{'app':'web'}},'spec':{'containers':[{'name':'a'}]}}}}");
    fixture_run(s, 1000);
    add_outside_service(s);
    add_api(s, "custom.metrics.k8s.io", "v1beta1");
    answer(s, "GET", CUSTOM, "{}");
    fixture_create(
        s, kind_hpa,
        "{'metadata':{'name':'web'},'spec':{'maxReplicas':9,'scaleTargetRef':{'apiVersion':'apps/"
        "v1',"
        "'kind':'ReplicaSet','name':'web'},'metrics':[{'type':'Object','object':{'metric':{'name':'"
        "hits'},"
        "'describedObject':{'apiVersion':'networking.k8s.io/v1','kind':'Ingress','name':'shop'},"
        "'target':{'type':'Value','value':'10'}}}]}}");
    fixture_advance(s, 2000);
    assert_int_equal(server.count, 1);
    answer(s, "GET", HITS, "{'items':[{'value':'many'}]}");
    assert_false(
        status_condition_is_true(fixture_get(s, kind_hpa, "web")->status, "ScalingActive"));
    assert_int_equal(replicas(s), 2);
    fixture_advance(s, 15000);
    answer(s, "GET", HITS, "{'items':[{'value':'15'}]}");
    fixture_advance(s, 100);
    assert_int_equal(replicas(s), 3);
    struct mp shown =
        mp_at(status_path(fixture_get(s, kind_hpa, "web")->status, "currentMetrics"), 0);
    assert_true(mp_is(mp_path(shown, "object.current.value"), "15"));
    fixture_advance(s, 16000);
    assert_int_equal(server.count, 2); /* the next check, and the next question */
    fixture_delete(s, kind_hpa, "web");
    close_all(s);
}

static const struct kind *autoscalers(void)
{
    return kind_by_key(STR("horizontalpodautoscalers.autoscaling"));
}

static bool is_scaled_to_zero(struct fixture *s)
{
    return status_condition_is_true(fixture_get(s, autoscalers(), "web")->status, "ScaledToZero");
}

/* Answers all calls for one period of the autoscaler. A target without pods is never without the condition. */
static void serve_hits(struct fixture *s, const char *hits, bool may_be_paused)
{
    mem_auto char *json = mem_printf("{'items':[{'value':'%s'}]}", hits);
    for (unsigned ms = 0; ms < 16000; ms += 10) {
        while (server.count) {
            bool is_metric = !strcmp(server.calls[0]->path, HITS);
            answer_at_once("GET", is_metric ? HITS : CUSTOM, is_metric ? json : "{}");
        }
        fixture_advance(s, 10);
        assert_true(may_be_paused || replicas(s) || is_scaled_to_zero(s));
    }
}

static struct fixture *open_with_idle_workload(const char *target)
{
    struct fixture *s = open_with_caller();
    fixture_create(
        s, kind_replicaset,
        "{'metadata':{'name':'web'},'spec':{'replicas':1,'selector':{'matchLabels':{'app':'web'}},"
        "'template':{'metadata':{'labels':{'app':'web'}},'spec':{'containers':[{'name':'a'}]}}}}");
    add_outside_service(s);
    add_api(s, "custom.metrics.k8s.io", "v1beta1");
    mem_auto char *hpa = mem_printf(
        "{'metadata':{'name':'web'},'spec':{'minReplicas':0,'maxReplicas':9,'scaleTargetRef':{"
        "'apiVersion':'apps/v1','kind':'ReplicaSet','name':'web'},'behavior':{'scaleDown':{"
        "'stabilizationWindowSeconds':0,'policies':[{'type':'Pods','value':9,'periodSeconds':1}]},"
        "'scaleUp':{'policies':[{'type':'Pods','value':9,'periodSeconds':1}]}},'metrics':[{'type':"
        "'Object','object':{'metric':{'name':'hits'},'describedObject':{'apiVersion':"
        "'networking.k8s.io/v1','kind':'Ingress','name':'shop'},'target':%s}}]}}",
        target);
    fixture_create(s, autoscalers(), hpa);
    serve_hits(s, "0", false);
    assert_int_equal(replicas(s), 0);
    return s;
}

static void an_autoscaler_scales_to_zero_and_back_under_a_new_leader(void **state)
{
    (void)state;
    static const char *const targets[] = {"{'type':'AverageValue','averageValue':'10'}",
                                          "{'type':'Value','value':'10'}"};
    for (size_t i = 0; i < COUNT_OF(targets); i++) {
        struct fixture *s = open_with_idle_workload(targets[i]);
        fixture_fail_over(s);
        serve_hits(s, "0", false);
        assert_int_equal(replicas(s), 0);
        serve_hits(s, "5", false);
        assert_int_equal(replicas(s), 1);
        assert_false(is_scaled_to_zero(s));
        /* No pod becomes ready here, which must not look like a lack of work. */
        serve_hits(s, "5", false);
        assert_int_equal(replicas(s), 1);
        close_all(s);
    }
}

static void a_paused_workload_stays_at_zero_and_a_higher_minimum_wakes_an_idle_one(void **state)
{
    (void)state;
    struct fixture *s = open_with_idle_workload("{'type':'AverageValue','averageValue':'10'}");
    fixture_edit(s, autoscalers(), "web", "spec.minReplicas", "2");
    serve_hits(s, "0", false);
    assert_int_equal(replicas(s), 2);
    const struct object *hpa = fixture_get(s, autoscalers(), "web");
    assert_int_equal(object_generation(hpa), 2);
    assert_int_equal(fixture_status(hpa, "observedGeneration"), 2);
    assert_int_equal(
        mp_i64(mp_get(status_condition(hpa->status, "AbleToScale"), "observedGeneration"), 0), 2);
    fixture_edit(s, kind_replicaset, "web", "spec.replicas", "0");
    fixture_edit(s, autoscalers(), "web", "spec.minReplicas", "0");
    serve_hits(s, "50", true);
    assert_int_equal(replicas(s), 0);
    close_all(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_condition_follows_service_endpoints_and_server),
        cmocka_unit_test(nobody_is_called_until_all_masters_know_aggregated_apis),
        cmocka_unit_test(a_namespace_stays_until_the_servers_have_nothing_in_it),
        cmocka_unit_test(many_deleted_namespaces_do_not_flood_a_server),
        cmocka_unit_test(namespaces_that_stay_do_not_hold_up_another),
        cmocka_unit_test(an_autoscaler_follows_the_metric_of_an_object),
        cmocka_unit_test(an_autoscaler_scales_to_zero_and_back_under_a_new_leader),
        cmocka_unit_test(a_paused_workload_stays_at_zero_and_a_higher_minimum_wakes_an_idle_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
