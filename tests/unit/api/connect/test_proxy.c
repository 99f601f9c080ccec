/* The proxies to pods, services and nodes: what arrives at the node, and what comes back. */
#include "api/connect/fake_node.h"

#define PROXY "/api/v1/namespaces/default/pods/p:8080/proxy"

static const char *page;

static void node_answer(struct http_exchange *x)
{
    http_reply(x, node.status, "text/html", node.more, page, strlen(page));
}

static int proxy_setup(void **state)
{
    int rc = node_setup(state);
    struct local_cluster *c = *state;
    node.answer = node_answer;
    page = "page";
    make_node(c);
    request(
        c, "POST", PODS,
        "{\"metadata\":{\"name\":\"p\"},\"spec\":{\"nodeName\":\"n1\",\"containers\":[{\"name\":"
        "\"c\",\"image\":\"i:1\",\"ports\":[{\"name\":\"web\",\"containerPort\":8080}]}]}}");
    assert_int_equal(last_response->status, 201);
    set_status(c, "p", "{\"phase\":\"Running\",\"podIP\":\"10.1.0.5\"}");
    return rc;
}

static void every_method_path_query_and_body_arrives(void **state)
{
    static const char *const methods[] = {"GET", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"};
    struct local_cluster *c = *state;
    for (size_t i = 0; i < sizeof methods / sizeof *methods; i++) {
        node.status = i % 2 ? 200 : 503; /* the pod's errors are its own */
        request(c, methods[i], PROXY "/a%20b//c:d?x=%2F&y", i ? "body" : NULL);
        assert_int_equal(last_response->status, node.status);
        assert_string_equal(last_response->body.data, "page");
        assert_string_equal(last_response->type.data, "text/html");
        assert_string_equal(node.target, "/proxy/http/default/p/8080/a%20b//c:d?x=%2F&y");
        assert_int_equal(node.body.len, i ? 4 : 0);
    }
    assert_non_null(strstr(node.headers, "X-Forwarded-For: 127.0.0.1\n"));
    assert_non_null(strstr(node.headers, "X-Forwarded-Uri: " PROXY "/a%20b//c:d\n"));
}

static void the_name_may_have_a_scheme_and_a_port(void **state)
{
    static const struct {
        const char *name, *target;
    } cases[] = {
        {"p", "/proxy/http/default/p/8080/"},
        {"p:web", "/proxy/http/default/p/8080/"},
        {"https:p:8443", "/proxy/https/default/p/8443/"},
        {"http:p:", "/proxy/http/default/p/8080/"},
    };
    struct local_cluster *c = *state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *path = mem_printf(PODS "/%s/proxy/", cases[i].name);
        request(c, "GET", path, NULL);
        assert_int_equal(last_response->status, 200);
        assert_string_equal(node.target, cases[i].target);
    }
    assert_refused(request(c, "GET", PODS "/ftp:p:1/proxy/", NULL), 400, "BadRequest",
                   "invalid pod request \"ftp:p:1\"");
    assert_refused(request(c, "GET", PODS "/q:1/proxy/", NULL), 404, "NotFound",
                   "pods \"q\" not found");
    assert_refused(request(c, "GET", PODS "/p:nope/proxy/", NULL), 400, "BadRequest",
                   "pod p has no port called \"nope\"");
}

static char last_location[256];

static void keep_location(struct http_call *call, int status, struct str type)
{
    struct str found = http_headers_find(http_call_headers(call), "Location");
    snprintf(last_location, sizeof last_location, "%.*s", (int)found.n, found.p ? found.p : "");
    response_status(call, status, type);
}

/* Like request, and keeps the Location of the response. */
static int get_location(struct local_cluster *c, const char *target)
{
    static const struct http_call_events events = {keep_location, response_body, response_done};
    struct response *a = mem_new(struct response);
    a->client = http_client_new(&c->loop, api_address(c->api), NULL);
    a->call = http_call(a->client, "GET", target, NULL, NULL, 0, 0, &events, a);
    response_wait(c, a);
    int status = a->status;
    response_free(c, a);
    return status;
}

static void redirects_lead_through_the_proxy(void **state)
{
    struct local_cluster *c = *state;
    const char *self = api_address(c->api);
    struct {
        const char *from, *to;
    } cases[] = {
        {"/login?a=b", PROXY "/login?a=b"}, {"http://10.1.0.5:8080/x/", PROXY "/x/"},
        {"next/page", "next/page"},         {"https://example.com/x", "https://example.com/x"},
        {PROXY "/there", PROXY "/there"},
    };
    node.status = 302;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *header = mem_printf("Location: %s\r\n", cases[i].from);
        node.more = header;
        assert_int_equal(get_location(c, PROXY "/here"), 302);
        assert_string_equal(last_location, cases[i].to);
    }
    mem_auto char *same = mem_printf("Location: http://%s/x\r\n", self),
                  *expected = mem_printf("http://%s" PROXY "/x", self);
    node.more = same;
    assert_int_equal(get_location(c, PROXY "/here"), 302);
    assert_string_equal(last_location, expected);
}

static void links_in_pages_lead_through_the_proxy(void **state)
{
    struct local_cluster *c = *state;
    page = "<a href=\"/next\">x</a><a href=\"near\">y</a>";
    request(c, "GET", PROXY "/", NULL);
    assert_string_equal(last_response->body.data,
                        "<a href=\"" PROXY "/next\">x</a><a href=\"near\">y</a>");
    node.more = "Content-Encoding: br\r\n";
    request(c, "GET", PROXY "/", NULL);
    assert_string_equal(last_response->body.data, page);
}

static void the_root_without_a_slash_is_redirected_to_it(void **state)
{
    struct local_cluster *c = *state;
    assert_int_equal(get_location(c, PROXY "?a=1"), 301);
    assert_string_equal(last_location, PROXY "/?a=1");
    request(c, "POST", PROXY, "x");
    assert_string_equal(node.target, "/proxy/http/default/p/8080/");
}

static void services_lead_to_one_of_their_pods(void **state)
{
    struct local_cluster *c = *state;
    request(c, "POST", "/api/v1/namespaces/default/services",
            "{\"metadata\":{\"name\":\"s\"},\"spec\":{\"ports\":[{\"name\":\"http\",\"port\":80},"
            "{\"name\":\"admin\",\"port\":81}]}}");
    assert_int_equal(last_response->status, 201);
    assert_refused(request(c, "GET", "/api/v1/namespaces/default/services/s:80/proxy/", NULL), 404,
                   "NotFound", "endpoints \"s\" not found");
    request(c, "POST", "/api/v1/namespaces/default/endpoints",
            "{\"metadata\":{\"name\":\"s\"},\"subsets\":[{\"addresses\":[{\"ip\":\"10.1.0.5\","
            "\"targetRef\":{\"kind\":\"Pod\",\"name\":\"p\",\"namespace\":\"default\"}}],\"ports\":"
            "[{\"name\":\"http\",\"port\":8080}]}]}");
    assert_int_equal(last_response->status, 201);
    static const char *const names[] = {"s:80", "s:http", "https:s:http"};
    for (size_t i = 0; i < 3; i++) {
        mem_auto char *path =
            mem_printf("/api/v1/namespaces/default/services/%s/proxy/a?b", names[i]);
        request(c, "GET", path, NULL);
        assert_int_equal(last_response->status, 200);
        assert_string_equal(node.target, i == 2 ? "/proxy/https/default/p/8080/a?b"
                                                : "/proxy/http/default/p/8080/a?b");
    }
    struct mp none = request(c, "GET", "/api/v1/namespaces/default/services/s:81/proxy/", NULL);
    assert_refused(none, 503, "ServiceUnavailable", "no endpoints available for service \"s\"");
    assert_int_equal(mp_path(none, "details.retryAfterSeconds").type, MP_END);
    assert_refused(request(c, "GET", "/api/v1/namespaces/default/services/s:9/proxy/", NULL), 503,
                   "ServiceUnavailable", "no service port 9 found for service \"s\"");
}

static void nodes_show_their_own_pages(void **state)
{
    struct local_cluster *c = *state;
    request(c, "GET", "/api/v1/nodes/n1/proxy/metrics/resource", NULL);
    assert_string_equal(node.target, "/pages/metrics/resource");
    mem_auto char *path = mem_printf("/api/v1/nodes/n1:%s/proxy/healthz", node_port());
    request(c, "GET", path, NULL);
    assert_string_equal(node.target, "/pages/healthz");
    request(c, "GET", "/api/v1/nodes/n1:22/proxy/", NULL);
    assert_int_equal(last_response->status, 400);
}

static void a_lost_node_makes_its_pods_unavailable(void **state)
{
    struct local_cluster *c = *state;
    int reserved = lose_node(c);
    struct mp doc = request(c, "GET", PROXY "/", NULL);
    assert_text(doc, "reason", "ServiceUnavailable");
    assert_true(str_starts(mp_str(mp_get(doc, "message")), "error trying to reach service: "));
    /* Else client libraries would send it again, though the service may have done it. */
    doc = request(c, "POST", PROXY "/", "{}");
    assert_int_equal(last_response->status, 503);
    assert_int_equal(mp_path(doc, "details.retryAfterSeconds").type, MP_END);
    close(reserved);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, proxy_setup, node_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_method_path_query_and_body_arrives),
        TEST(the_name_may_have_a_scheme_and_a_port),
        TEST(redirects_lead_through_the_proxy),
        TEST(links_in_pages_lead_through_the_proxy),
        TEST(the_root_without_a_slash_is_redirected_to_it),
        TEST(services_lead_to_one_of_their_pods),
        TEST(nodes_show_their_own_pages),
        TEST(a_lost_node_makes_its_pods_unavailable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
