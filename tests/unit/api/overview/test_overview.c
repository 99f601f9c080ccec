/* /logship/overview: rows of nodes, workloads and pods. */
#include "api/local_http.h"
#include "api/local_roles.h"

#define TEMPLATE                                                                                   \
    "\"template\":{\"metadata\":{\"labels\":{\"a\":\"b\"}},\"spec\":{\"containers\":["             \
    "{\"name\":\"c\",\"image\":\"i\"}]}}"

static struct mp overview(struct local_cluster *c, const char *query)
{
    mem_auto char *path = mem_printf("/logship/overview%s", query);
    struct mp doc = request(c, "GET", path, NULL);
    assert_int_equal(last_response->status, 200);
    return doc;
}

static void assert_json(struct mp value, const char *expected)
{
    struct buf json buf_auto = BUF_INIT;
    json_write(value, &json);
    buf_putc(&json, '\0');
    assert_string_equal(json.data, expected);
}

static void an_empty_cluster_has_empty_arrays(void **state)
{
    struct mp doc = overview(*state, "");
    assert_json(mp_get(doc, "nodes"), "[]");
    assert_json(mp_get(doc, "workloads"), "[]");
    assert_json(mp_get(doc, "services"), "[]");
    assert_json(mp_get(doc, "pods"), "{}");
    assert_int_equal(mp_get(doc, "hidden").type, MP_END);
}

static void rows_refer_to_owners_and_nodes(void **state)
{
    struct local_cluster *c = *state;
    request(c, "POST", "/api/v1/nodes", "{\"metadata\":{\"name\":\"n1\"}}");
    struct mp set = request(c, "POST", SETS,
                            "{\"metadata\":{\"name\":\"web\"},\"spec\":{\"replicas\":0,"
                            "\"selector\":{\"matchLabels\":{\"a\":\"b\"}}," TEMPLATE "}}");
    assert_int_equal(last_response->status, 201);
    struct str uid = mp_str(mp_path(set, "metadata.uid"));
    mem_auto char *owned = mem_printf("{\"metadata\":{\"name\":\"web-1\",\"ownerReferences\":[{"
                                      "\"apiVersion\":\"apps/v1\",\"kind\":"
                                      "\"ReplicaSet\",\"name\":\"web\",\"uid\":\"%.*s\","
                                      "\"controller\":true}]},\"spec\":{\"nodeName\":"
                                      "\"n1\",\"containers\":[{\"name\":\"c\",\"image\":\"i\"}]}}",
                                      (int)uid.n, uid.p);
    request(c, "POST", PODS, owned);
    assert_int_equal(last_response->status, 201);
    request(c, "POST", PODS,
            "{\"metadata\":{\"name\":\"lone\"},\"spec\":{\"nodeName\":\"gone\",\"containers\":["
            "{\"name\":\"c\",\"image\":\"i\"}]}}");
    assert_int_equal(last_response->status, 201);
    struct mp doc = overview(c, "");
    assert_json(mp_get(doc, "nodes"), "[[\"n1\",\"NotReady\"]]");
    assert_json(mp_get(doc, "workloads"), "[[\"ReplicaSet\",\"default\",\"web\",-1,0,0]]");
    assert_json(mp_get(doc, "pods"), "{\"default\":[[\"lone\",\"gone\",-1,\"Pending\",0,1,0],"
                                     "[\"web-1\",0,0,\"Pending\",0,1,0]]}");
}

static void local_pod(struct local_cluster *c, const char *ns)
{
    mem_auto char *path = mem_printf("/api/v1/namespaces/%s/pods", ns);
    ask(c, "r00t", "POST", path,
        "{\"metadata\":{\"name\":\"p\"},\"spec\":{\"nodeName\":\"n1\",\"containers\":["
        "{\"name\":\"c\",\"image\":\"i\"}]}}");
    assert_int_equal(last_response->status, 201);
}

static void clients_see_what_they_may_list(void **state)
{
    struct local_cluster *c = *state;
    ask(c, "r00t", "POST", "/api/v1/namespaces", "{\"metadata\":{\"name\":\"other\"}}");
    ask(c, "r00t", "POST", "/api/v1/nodes", "{\"metadata\":{\"name\":\"n1\"}}");
    local_pod(c, "default");
    local_pod(c, "other");
    ask(c, "s3cret", "GET", PODS, NULL); /* waits until the roles are known */
    struct mp doc = ask(c, "s3cret", "GET", "/logship/overview", NULL);
    assert_int_equal(last_response->status, 200);
    assert_json(mp_get(doc, "nodes"), "[]");
    assert_json(mp_get(doc, "pods"), "{\"default\":[[\"p\",\"n1\",-1,\"Pending\",0,1,0]]}");
    assert_json(mp_get(doc, "hidden"), "{\"nodes\":1,\"pods\":1}");
}

static void services_have_the_numbers_of_their_addresses(void **state)
{
    struct local_cluster *c = *state;
    request(c, "POST", "/api/v1/namespaces/default/services",
            "{\"metadata\":{\"name\":\"db\"},\"spec\":{\"clusterIP\":\"None\"}}");
    assert_int_equal(last_response->status, 201);
    assert_json(mp_get(overview(c, ""), "services"), "[[\"default\",\"db\"]]");
    request(c, "POST", "/api/v1/namespaces/default/endpoints",
            "{\"metadata\":{\"name\":\"db\"},\"subsets\":[{\"addresses\":[{\"ip\":\"10.0.0.1\"},"
            "{\"ip\":\"10.0.0.2\"}],\"notReadyAddresses\":[{\"ip\":\"10.0.0.3\"}]}]}");
    assert_int_equal(last_response->status, 201);
    assert_json(mp_get(overview(c, ""), "services"), "[[\"default\",\"db\",2,1]]");
}

static void a_pod_that_was_told_to_end_has_not_failed(void **state)
{
    struct local_cluster *c = *state;
    request(
        c, "POST", PODS,
        "{\"metadata\":{\"name\":\"p\",\"finalizers\":[\"a.b/c\"]},\"spec\":{\"nodeName\":\"n1\","
        "\"containers\":[{\"name\":\"c\",\"image\":\"i\"}]}}");
    request(
        c, "PUT", PODS "/p/status",
        "{\"metadata\":{\"name\":\"p\",\"finalizers\":[\"a.b/"
        "c\"]},\"status\":{\"phase\":\"Failed\",\"containerStatuses\":[{"
        "\"name\":\"c\",\"state\":{\"terminated\":{\"exitCode\":137,\"reason\":\"Error\"}}}]}}");
    assert_int_equal(last_response->status, 200);
    assert_json(mp_get(overview(c, ""), "pods"),
                "{\"default\":[[\"p\",\"n1\",-1,\"Error\",0,1,0]]}");
    request(c, "DELETE", PODS "/p", NULL);
    assert_json(mp_get(overview(c, ""), "pods"),
                "{\"default\":[[\"p\",\"n1\",-1,\"Terminating\",0,1,0]]}");
}

static void a_client_that_is_up_to_date_gets_a_short_answer(void **state)
{
    struct local_cluster *c = *state;
    create_configmaps(c, 1);
    int64_t revision = mp_i64(mp_get(overview(c, ""), "revision"), 0);
    mem_auto char *same = mem_printf("?after=%lld", (long long)revision);
    assert_true(mp_bool(mp_get(overview(c, same), "unchanged"), false));
    request(c, "POST", "/api/v1/namespaces", "{\"metadata\":{\"name\":\"x\"}}");
    assert_int_equal(mp_get(overview(c, same), "nodes").type, MP_ARRAY);
    request(c, "GET", "/logship/overview?after=x", NULL);
    assert_int_equal(last_response->status, 400);
}

/* The page must not call a state live that nobody confirms, but shows it. */
static void without_a_leader_no_state_is_fresh(void **state)
{
    struct local_cluster *c = *state;
    overview(c, "?fresh=true");
    c->leaderless = true;
    request(c, "GET", "/logship/overview?fresh=true", NULL);
    assert_int_equal(last_response->status, 503);
    overview(c, "");
}

static int make_certificates(void **state)
{
    (void)state;
    tls_files_make("s3cret,bob,1,dev\nr00t,alice,2,system:masters\n");
    return 0;
}

static int remove_certificates(void **state)
{
    (void)state;
    tls_files_remove();
    return 0;
}

static int roles_setup(void **state)
{
    struct local_cluster *c = local_cluster_new();
    *state = c;
    c->tls = server_tls;
    c->client_tls = anonymous_tls;
    c->tokens_file = tls_file("tokens");
    local_default_roles(c);
    local_bind(c, "default", "bob", "system:aggregate-to-view", "User", "bob");
    return local_cluster_listen(c, "127.0.0.1:0");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_empty_cluster_has_empty_arrays),
        TEST(rows_refer_to_owners_and_nodes),
        TEST(services_have_the_numbers_of_their_addresses),
        TEST(a_pod_that_was_told_to_end_has_not_failed),
        TEST(a_client_that_is_up_to_date_gets_a_short_answer),
        TEST(without_a_leader_no_state_is_fresh),
        cmocka_unit_test_setup_teardown(clients_see_what_they_may_list, roles_setup,
                                        local_teardown),
    };
    return cmocka_run_group_tests(tests, make_certificates, remove_certificates);
}
