/* Which backend gets the requests of an HTTPRoute, through HAProxy (as root, if it is installed). The same HAProxy
 * also plays the backends, which answer with the last byte of their address and with the header x-filter. */
#include "kube/gateway/gateway.h"
#include "node/network/ingress/haproxy.h"
#include "node/network/ingress/routes.h"
#include "node/network/proxy_helper.h"

#include <math.h>

enum { REQUESTS = 600, ANSWER = 64 };

static const struct network_self self = {.ips = {{4, {127, 0, 78, 1}}}, .device = "lsbackends"};
static const char backends[] =
    "frontend backends\n"
    "  bind 127.0.78.2:8080,127.0.78.3:8080,127.0.78.4:8080,127.0.78.5:8080\n"
    "  http-request return status 200 hdr x-answer '%[dst,field(4,.)]%[req.hdr(x-filter)]'\n";

#define TO(name, weight) "{'name':'" name "','port':8080,'weight':" #weight "}"
#define FILTERED(name, text)                                                                       \
    "{'name':'" name "','port':8080,'filters':[{'type':'RequestHeaderModifier',"                   \
    "'requestHeaderModifier':{'set':[{'name':'x-filter','value':'" text "'}]}}]}"

static void put_service(struct view *v, const char *name, const char *ip)
{
    mem_auto char *json = mem_printf("{'metadata':{},'spec':{'clusterIP':'%s','clusterIPs':['%s'],"
                                     "'ports':[{'port':8080,'protocol':'TCP'}]}}",
                                     ip, ip);
    view_put_object(v, "services", "shop", name, json);
}

static int begin(void **state)
{
    struct view *v = *state = view_new(istr_of("n1"));
    put_gateway(v);
    put_service(v, "two", "127.0.78.2");
    put_service(v, "three", "127.0.78.3");
    put_service(v, "four", "127.0.78.4");
    put_service(v, "headless", "None");
    view_put_slice(v, "shop", "headless", "headless-1", "[{'protocol':'TCP','port':8080}]",
                   "[{'addresses':['127.0.78.4']},{'addresses':['127.0.78.5']}]");
    return 0;
}

static int end(void **state)
{
    haproxy_stop(self.device);
    view_free(*state);
    return 0;
}

static void serve(struct view *v)
{
    struct routes *r = routes_new(v);
    struct error err = {0};
    buf_puts(&r->backends, backends);
    if (haproxy_serve(&(struct haproxy){.self = &self}, r, NULL, &err)) fail_msg("%s", err.text);
    routes_free(r);
}

/* Stores the backend's answer, the target of a redirect, or else the status. */
static void ask(uint16_t port, const char *path, char out[ANSWER])
{
    char response[1024] = "";
    int fd = connect_to_proxy(port);
    dprintf(fd, "GET %s HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n", path);
    assert_true(recv(fd, response, sizeof response - 1, MSG_WAITALL) > 12);
    close(fd);
    const char *at = strstr(response, "x-answer: ");
    if (!at) at = strstr(response, "location: ");
    if (!at || sscanf(at, "%*s %63s", out) != 1) snprintf(out, ANSWER, "%.3s", response + 9);
}

static const struct split {
    const char *backends;
    struct {
        const char *answer;
        double share;
    } expected[4];
} splits[] = {
    {TO("two", 70) "," TO("three", 30) "," TO("four", 0), {{"2", 0.7}, {"3", 0.3}}},
    {TO("two", 0) "," TO("three", 1) "," TO("four", 3), {{"3", 0.25}, {"4", 0.75}}},
    {TO("two", 1000000) "," TO("three", 1000000) "," TO("four", 1000000),
     {{"2", 0.33}, {"3", 0.33}, {"4", 0.33}}},
    {TO("two", 1) "," TO("absent", 1), {{"2", 0.5}, {"500", 0.5}}},
    {TO("two", 1) "," TO("headless", 2), {{"2", 0.33}, {"4", 0.33}, {"5", 0.33}}},
    {FILTERED("two", "a") "," FILTERED("three", "b"), {{"2a", 0.5}, {"3b", 0.5}}},
    {TO("two", 0) "," TO("three", 0), {{"500", 1}}},
};

/* The tolerance is more than six standard deviations, because HAProxy's random numbers have no seed. */
static void check_split(const struct split *s, const char *path)
{
    unsigned counts[COUNT_OF(s->expected)] = {0};
    for (unsigned n = 0; n < REQUESTS; n++) {
        char answer[ANSWER];
        unsigned i = 0;
        ask(80, path, answer);
        while (s->expected[i].answer && strcmp(s->expected[i].answer, answer) != 0) i++;
        if (!s->expected[i].answer) fail_msg("%s: unexpected answer %s", path, answer);
        counts[i]++;
    }
    for (unsigned i = 0; s->expected[i].answer; i++)
        if (fabs((double)counts[i] / REQUESTS - s->expected[i].share) > 0.13)
            fail_msg("%s: %u of %d answers are %s", path, counts[i], REQUESTS,
                     s->expected[i].answer);
}

static void put_route(struct view *v, const char *name, const char *gateway, const char *rules)
{
    mem_auto char *json = mem_printf(
        "{'metadata':{},'spec':{'parentRefs':[{'name':'%s'}],'rules':[%s]}}", gateway, rules);
    view_put_object(v, "httproutes.gateway.networking.k8s.io", "shop", name, json);
}

/* Each split is tried as the only rule of a path, and as one of several rules that share a backend of HAProxy. */
static void backends_get_their_shares(void **state)
{
    if (!can_run()) skip();
    char text[16];
    for (unsigned i = 0; i < COUNT_OF(splits); i++) {
        mem_auto char *rules = mem_printf(
            "{'matches':[{'path':{'value':'/%u'}},{'queryParams':[{'name':'q','value':'%u'}]}],"
            "'backendRefs':[%s]}",
            i, i, splits[i].backends);
        snprintf(text, sizeof text, "r%u", i);
        put_route(*state, text, "web", rules);
    }
    serve(*state);
    for (unsigned i = 0; i < 2 * COUNT_OF(splits); i++) {
        snprintf(text, sizeof text, i % 2 ? "/?q=%u" : "/%u", i / 2);
        check_split(&splits[i / 2], text);
    }
}

static void expect_answer(uint16_t port, const char *path, const char *expected)
{
    char answer[ANSWER];
    ask(port, path, answer);
    assert_string_equal(answer, expected);
}

/* One of these hosts has the ID 80, which is also the number of the port. */
static void an_unknown_host_reaches_no_route(void **state)
{
    if (!can_run()) skip();
    for (unsigned i = 0; i < 90; i++) {
        mem_auto char *name = mem_printf("h%u", i);
        mem_auto char *json = mem_printf(
            "{'metadata':{},'spec':{'parentRefs':[{'name':'web'}],'hostnames':['%s.example'],"
            "'rules':[{'backendRefs':[" TO("two", 1) "]}]}}",
            name);
        view_put_object(*state, "httproutes.gateway.networking.k8s.io", "shop", name, json);
    }
    view_put_object(*state, "gateways.gateway.networking.k8s.io", "shop", "web",
                    "{'metadata':{},'spec':{'gatewayClassName':'ours','listeners':["
                    "{'name':'a','port':80,'protocol':'HTTP','hostname':'*.example'}]}}");
    serve(*state);
    expect_answer(80, "/", "404");
}

/* All objects of these tests have the same UID, so each such Gateway needs a namespace. */
static void put_own_gateway(struct view *v, const char *ns, unsigned node_port)
{
    mem_auto char *service = mem_printf(
        "{'metadata':{},'spec':{'ports':[{'port':80,'protocol':'TCP','nodePort':%u}]}}", node_port);
    mem_auto char *route =
        mem_printf("{'metadata':{},'spec':{'parentRefs':[{'name':'web'}],'rules':[{'filters':[{"
                   "'type':'RequestRedirect','requestRedirect':{'hostname':'%s'}}]}]}}",
                   ns);
    view_put_object(
        v, "gateways.gateway.networking.k8s.io", ns, "web",
        "{'metadata':{},'spec':{'gatewayClassName':'own','addresses':[{'value':'192.0.2.9'}],"
        "'listeners':[{'name':'a','port':80,'protocol':'HTTP'}]}}");
    view_put_object(v, "httproutes.gateway.networking.k8s.io", ns, "web", route);
    if (node_port)
        view_put_object(v, "services", ns, "gateway-00000000-0000-0000-0000-000000000000", service);
}

static void gateways_with_their_own_address_share_no_routes(void **state)
{
    if (!can_run()) skip();
    struct view *v = *state;
    view_put_object(
        v, "gatewayclasses.gateway.networking.k8s.io", "", "own",
        "{'metadata':{},'spec':{'controllerName':'logship.io/gateway','parametersRef':{"
        "'group':'','kind':'ConfigMap','namespace':'kube-system','name':'load-balancer'}}}");
    put_own_gateway(v, "east", 30001);
    put_own_gateway(v, "west", 30002);
    put_own_gateway(v, "pending", 0);
    view_put_object(
        v, "gateways.gateway.networking.k8s.io", "shop", "web",
        "{'metadata':{},'spec':{'gatewayClassName':'ours','listeners':["
        "{'name':'a','port':80,'protocol':'HTTP'},{'name':'b','port':30001,'protocol':'HTTP'}]}}");
    put_route(v, "shared", "web",
              "{'matches':[{'path':{'value':'/shared'}}],'backendRefs':[" TO("two", 1) "]}");
    serve(v);
    expect_answer(80, "/shared", "2");
    expect_answer(80, "/", "404");
    expect_answer(30001, "/shared", "http://east/shared");
    expect_answer(30002, "/", "http://west/");
    /* The Service still sends its clients to the node port after its Gateway has become invalid. */
    view_put_object(v, "gateways.gateway.networking.k8s.io", "east", "web",
                    "{'metadata':{},'spec':{'gatewayClassName':'absent'}}");
    struct routes *r = routes_new(v);
    assert_int_equal(r->notices.count, 1);
    assert_int_equal(r->notices.items[0].type, NOTICE_PORT_TAKEN);
    assert_non_null(strstr(r->notices.items[0].text, "30001"));
    routes_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(backends_get_their_shares, begin, end),
        cmocka_unit_test_setup_teardown(an_unknown_host_reaches_no_route, begin, end),
        cmocka_unit_test_setup_teardown(gateways_with_their_own_address_share_no_routes, begin,
                                        end)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
