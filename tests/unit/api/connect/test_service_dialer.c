/* Calls of a master to Services: through a node to pods that speak TLS, or straight to other machines. */
#include "api/connect/service_fixture.h"

#include "api/connect/service_dialer.h"
#include "api/connect/service_place.h"

enum { LONG = 2 * 1024 * 1024 };

static struct {
    struct tls_config *tls;
    struct service_dialer *dialer;
    struct http_client *client;
} master;

/* Returns the body, or the pod's name if there is none. */
static void pod_handle(void *ctx, struct http_exchange *x)
{
    struct pod *p = ctx;
    struct str body = http_body(x);
    p->requests++;
    if (!body.n) body = str_of(p->name);
    http_reply(x, 200, "text/plain", NULL, body.p, body.n);
}

static int setup_named(void **state, const char *certificate)
{
    int rc = node_setup(state);
    struct local_cluster *c = *state;
    memset(&fixture, 0, sizeof fixture);
    fixture_pki(NULL);
    fixture_load_tls(certificate, NULL);
    assert_int_equal(tls_config_client(&master.tls, fixture_file("ca.crt"), NULL), 0);
    fixture_pki_remove(NULL);
    fixture_start(c, pod_handle);
    struct service_dialer_options options = {
        .loop = &c->loop, .home = &c->inbox, .gate = &c->gate, .node_tls = node.client_tls};
    master.dialer = service_dialer_new(&options);
    master.client =
        service_dialer_client(master.dialer, STR("default"), STR("web"), 443, master.tls);
    return rc;
}

static int setup(void **state)
{
    return setup_named(state, "web.default.svc");
}

static int setup_other_name(void **state)
{
    return setup_named(state, "web.other.svc");
}

static int teardown(void **state)
{
    http_client_close(master.client);
    service_dialer_free(master.dialer);
    fixture_stop();
    int rc = node_teardown(state);
    tls_config_free(fixture.pod_tls);
    tls_config_free(master.tls);
    return rc;
}

/* --- calls --- */

static struct response *begin(const char *method, struct str body)
{
    static const struct http_call_events events = {response_status, response_body, response_done};
    struct response *a = mem_new(struct response);
    a->call = http_call(master.client, method, "/", NULL, body.p, body.n, 10000, &events, a);
    return a;
}

static void end(struct response *a)
{
    buf_free(&a->body);
    buf_free(&a->type);
    buf_free(&a->headers);
    mem_free(a);
}

/* Returns the name of the pod that has answered. */
static char ask(struct local_cluster *c)
{
    struct response *a = begin("GET", (struct str){0});
    response_wait(c, a);
    if (a->err.code) fail_msg("%s", a->err.text);
    assert_int_equal(a->status, 200);
    char name = a->body.data[0];
    end(a);
    return name;
}

static void expect_error(struct local_cluster *c, const char *text)
{
    struct response *a = begin("GET", (struct str){0});
    response_wait(c, a);
    assert_int_not_equal(a->err.code, 0);
    if (!strstr(a->err.text, text)) fail_msg("\"%s\" is not in \"%s\"", text, a->err.text);
    end(a);
}

static void calls_share_a_connection_through_the_node(void **state)
{
    struct local_cluster *c = *state;
    make_service(c, ONE_POD);
    for (int i = 0; i < 3; i++) assert_int_equal(ask(c), 'a');
    assert_int_equal(node.requests, 1);
    assert_string_equal(node.target, "/connect/default/a/8443");
    assert_int_equal(fixture.pods[0].requests, 3);
}

static void long_bodies_pass_in_both_directions(void **state)
{
    struct local_cluster *c = *state;
    make_service(c, TWO_PODS);
    mem_auto char *bytes = mem_alloc(LONG);
    for (size_t i = 0; i < LONG; i++) bytes[i] = (char)(i * 7 + i / 4093);
    struct response *a = begin("POST", (struct str){bytes, LONG});
    response_wait(c, a);
    assert_int_equal(a->err.code, 0);
    assert_int_equal(a->body.len, LONG);
    assert_memory_equal(a->body.data, bytes, LONG);
    end(a);
}

static void a_lost_connection_leads_to_another_pod(void **state)
{
    struct local_cluster *c = *state;
    make_service(c, TWO_PODS);
    char first = ask(c);
    pod_stop(&fixture.pods[first - 'a']);
    for (int i = 0; i < 3; i++) assert_int_equal(ask(c), first == 'a' ? 'b' : 'a');
}

static void errors_say_what_is_missing(void **state)
{
    struct local_cluster *c = *state;
    expect_error(c, "service \"web\" not found");
    make_service(c, "");
    expect_error(c, "no endpoints available for service \"web\"");
    http_client_close(master.client);
    master.client =
        service_dialer_client(master.dialer, STR("default"), STR("web"), 80, master.tls);
    expect_error(c, "no service port 80 found for service \"web\"");
}

static void errors_say_what_the_node_says(void **state)
{
    struct local_cluster *c = *state;
    make_service(c, TWO_PODS);
    node.status = 503;
    expect_error(c, "error trying to reach service: node \"n1\": no such pod");
    node.status = 404;
    expect_error(c, "node \"n1\" runs an older version of Logship");
    int reserved = lose_node(c);
    expect_error(c, "connection refused");
    close(reserved);
}

/* Only the place is looked up: nothing is sent there. */
static void endpoints_without_a_pod_are_dialled_unless_they_mean_the_master(void **state)
{
    static const struct {
        const char *subset, *address;
    } cases[] = {
        {SUBSET("{\"ip\":\"10.1.0.5\"}", "8443"), "10.1.0.5:8443"},
        {SUBSET("{\"ip\":\"fd00::5\"}", "8443"), "[fd00::5]:8443"},
        {SUBSET("{\"ip\":\"127.0.0.1\"}", "8443"), NULL},
        {SUBSET("{\"ip\":\"::1\"}", "8443"), NULL},
        {SUBSET("{\"ip\":\"169.254.0.9\"}", "8443"), NULL},
    };
    struct local_cluster *c = *state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct service_place place = {0};
        struct error err = {0};
        buf_auto struct buf body = BUF_INIT;
        mem_auto char *json = mem_printf("{\"subsets\":[%s]}", cases[i].subset),
                      *name = mem_printf("s%zu", i);
        assert_int_equal(json_parse(json, strlen(json), &body, NULL), 0);
        local_create(c, kind_endpoints, "default", name, doc_from_buf(&body), NULL);
        static const char service[] = "{\"spec\":{\"ports\":[{\"name\":\"tls\",\"port\":443}]}}";
        assert_int_equal(json_parse(service, strlen(service), &body, NULL), 0);
        local_create(c, kind_service, "default", name, doc_from_buf(&body), NULL);
        int rc = service_place_find(c->world, STR("default"), str_of(name), 443, 7, &place, &err);
        assert_int_equal(rc != 0, !cases[i].address);
        if (rc) assert_string_equal(err.text, "address not allowed");
        if (!rc) assert_string_equal(place.address.data, cases[i].address);
        assert_int_equal(place.through.len, 0);
        service_place_free(&place);
    }
}

static void the_certificate_must_have_the_name_of_the_service(void **state)
{
    struct local_cluster *c = *state;
    make_service(c, TWO_PODS);
    expect_error(c, "web.default.svc:443: TLS: hostname mismatch");
}

static void a_client_may_leave_at_any_moment(void **state)
{
    struct local_cluster *c = *state;
    make_service(c, TWO_PODS);
    for (int turns = 0; turns < 40; turns++) {
        struct response *a = begin("GET", (struct str){0});
        for (int i = 0; i < turns; i++) uv_run(&c->loop, UV_RUN_NOWAIT);
        http_client_close(master.client);
        response_wait(c, a);
        end(a);
        master.client =
            service_dialer_client(master.dialer, STR("default"), STR("web"), 443, master.tls);
    }
    ask(c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(calls_share_a_connection_through_the_node),
        TEST(long_bodies_pass_in_both_directions),
        TEST(a_lost_connection_leads_to_another_pod),
        TEST(errors_say_what_is_missing),
        TEST(errors_say_what_the_node_says),
        TEST(endpoints_without_a_pod_are_dialled_unless_they_mean_the_master),
        cmocka_unit_test_setup_teardown(the_certificate_must_have_the_name_of_the_service,
                                        setup_other_name, teardown),
        TEST(a_client_may_leave_at_any_moment),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
