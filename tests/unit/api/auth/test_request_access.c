/* Which access a request asks for, and the state of the roles that decide about it. */
#include "api/auth/authorize.h"
#include "api/auth/held_request.h"

static void the_path_and_the_method_determine_the_access(void **state)
{
    (void)state;
    /* The fields are the verb, path, group, namespace, resource, name and subresource. */
    static const char *const cases[][3] = {
        {"GET", "/apis/g/v9/things", "list,,g,,things,,"},
        {"GET", "/apis/g/v9/things?watch=1", "watch,,g,,things,,"},
        {"GET", "/apis/g/v9/things/x?watch=1", "get,,g,,things,x,"},
        {"POST", "/api/v9/things", "create,,,,things,,"},
        {"PUT", "/api/v9/things/x/status", "update,,,,things,x,status"},
        {"PATCH", "/apis/g/v9/namespaces/a/things/x", "patch,,g,a,things,x,"},
        {"DELETE", "/apis/g/v9/things/x", "delete,,g,,things,x,"},
        {"DELETE", "/apis/g/v9/namespaces/a/things", "deletecollection,,g,a,things,,"},
        {"GET", "/apis/g/v9/namespaces/a", "get,,g,,namespaces,a,"},
        {"GET", "/apis/g/v9/watch", "list,,g,,watch,,"},
        {"GET", "/apis/g/v9/watch/things", "watch,,g,,things,,"},
        {"GET", "/apis/g/v9/watch/namespaces/a/things/x/s/1/2/3", "watch,,g,a,things,x,s"},
        {"GET", "/apis/g/v9", "get,/apis/g/v9,,,,,"},
        {"POST", "/some/long/other/path", "post,/some/long/other/path,,,,,"},
        {"GET", PODS "?fieldSelector=metadata.name=x", "list,,,default,pods,x,"},
        {"GET", PODS "?fieldSelector=metadata.name=x,wrong", "list,,,default,pods,,"},
        {"GET", PODS "/a?fieldSelector=metadata.name=x", "list,,,default,pods,a,"},
        {"DELETE", PODS "?fieldSelector=metadata.name=x", "deletecollection,,,default,pods,,"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        char word[METHOD_TEXT];
        uint32_t verb = *cases[i][0] == 'D' ? VERB_DELETECOLLECTION : VERB_LIST;
        struct rbac_access a = access_of_request(hold(cases[i][0], cases[i][1]), verb, word);
        assert_string_equal(TEXT("%s,%s,%s,%s,%s,%s,%s", keep(a.verb), keep(a.path), keep(a.group),
                                 keep(a.ns), keep(a.resource), keep(a.name), keep(a.subresource)),
                            cases[i][2]);
    }
}

static void strangers_need_a_role_even_if_authorization_is_off(void **state)
{
    (void)state;
    struct request *r = hold("GET", "/openid/v1/jwks");
    assert_false(authorize_anonymous(r, 0));
    grant_to("system:unauthenticated", NULL, "verbs: [get], nonResourceURLs: [/openid/v1/jwks]");
    assert_true(authorize_anonymous(r, 0));
    assert_false(authorize_path(r));
    assert_document(mp_get(answer_to(r, 403), "details"), "{}");
    r = hold("GET", "/openid/v1/jwks");
    forget_roles();
    assert_false(authorize_anonymous(r, 0));
    turn_authorization_off();
    assert_false(authorize_anonymous(r, 0));
}

static struct request *of_node(const char *target)
{
    struct request *r = hold("GET", target);
    r->user = istr_of("system:node:n1");
    r->is_node = true;
    return r;
}

static void only_a_denial_that_a_new_pod_could_lift_needs_newer_state(void **state)
{
    (void)state;
    struct request *r = of_node(CONFIGMAPS "/x");
    assert_true(authorize_needs_refresh(r, VERB_GET));
    assert_false(authorize_needs_refresh(r, VERB_DELETE));
    assert_false(authorize_needs_refresh(of_node("/api/v1/nodes/n1"), VERB_GET));
    assert_false(authorize_needs_refresh(hold("GET", CONFIGMAPS "/x"), VERB_GET));
    r->masters = true;
    assert_int_equal(authorize_node(r).n, 0);
    r->masters = false;
    turn_authorization_off();
    assert_int_equal(authorize_node(r).n, 0);
}

static void a_reload_forgets_what_the_new_state_lacks(void **state)
{
    (void)state;
    const struct rbac_access pods = {.verb = STR("get"), .resource = STR("pods")};
    struct request *r = hold("GET", PODS),
                   *node = of_node("/apis/storage.k8s.io/v1/volumeattachments/a");
    grant(NULL, "get", "pods");
    create(kind_by_key(STR("volumeattachments.storage.k8s.io")), NULL, "a",
           "{spec: {nodeName: n1}}");
    authorizer_tick(api->authorizer);
    assert_true(authorize(r, &pods) && authorize_route(node, VERB_GET));

    authorizer_load(api->authorizer);
    assert_null(authorizer_table(api->authorizer));
    cluster->gate.live = world_new(cluster->world->cluster);
    authorizer_load(api->authorizer); /* The state is replaced while the first load is under way. */
    load_past_roles();
    assert_true(authorize_is_denied(r, &pods));
    assert_false(authorize_route(node, VERB_GET));
    r->has_past_roles = true;
    assert_true(authorize(r, &pods));
    world_free(cluster->gate.live);
    cluster->gate.live = NULL;
}

static unsigned queries;

static void count_query(struct gate *g, struct gate_query *query)
{
    queries++;
    local_gate_query(g, query);
}

static void a_failed_load_is_retried_one_at_a_time(void **state)
{
    (void)state;
    struct request *r = hold("GET", PODS);
    grant(NULL, "list", "pods");
    forget_roles();
    assert_false(authorize_route(r, VERB_LIST));
    assert_failure(r, 503, "has not read the roles yet");
    cluster->gate.query = count_query;
    authorizer_tick(api->authorizer);
    authorizer_tick(api->authorizer);
    settle();
    assert_int_equal(queries, 1);
    assert_false(api->is_loading);
    assert_true(authorize_route(hold("GET", PODS), VERB_LIST));
    authorizer_load(api->authorizer);
    authorizer_load(api->authorizer);
    assert_int_equal(queries, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, held_setup, held_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_path_and_the_method_determine_the_access),
        TEST(strangers_need_a_role_even_if_authorization_is_off),
        TEST(only_a_denial_that_a_new_pod_could_lift_needs_newer_state),
        TEST(a_reload_forgets_what_the_new_state_lacks),
        TEST(a_failed_load_is_retried_one_at_a_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
