/* What an operator is told about a connection. */
#include "node/network/explain/explain.h"
#include "node/network/view_helper.h"

#include <netinet/in.h>

static const struct network_self self = {
    .node = "n1", .ips = {{4, {192, 0, 2, 1}}}, .ranges = {{{4, {10, 244, 1, 0}}, 24}}};

#define PORTS "[{'name':'','port':8080,'protocol':'TCP'}]"

static void put_pod(struct view *v, const char *name, const char *node, const char *ip)
{
    mem_auto char *json =
        mem_printf("{'metadata':{'labels':{'app':'%s'}},'spec':{'nodeName':'%s'},'status':{'podIPs'"
                   ":[{'ip':'%s'}]}}",
                   name, node, ip);
    view_put_object(v, "pods", "shop", name, json);
}

static void put_service(struct view *v, const char *name, const char *ip, unsigned node_port,
                        const char *more)
{
    mem_auto char *json = mem_printf(
        "{'metadata':{},'spec':{'clusterIP':'%s','clusterIPs':['%s'],'ports':[{'port':80,"
        "'protocol':'TCP','nodePort':%u}]%s}}",
        ip, ip, node_port, more);
    view_put_object(v, "services", "shop", name, json);
}

static int setup(void **state)
{
    struct view *v = view_new(istr_of("n1"));
    *state = v;
    view_put_object(v, "namespaces", "", "shop", "{'metadata':{}}");
    view_put_object(v, "nodes", "", "n1",
                    "{'metadata':{},'spec':{'podCIDRs':['10.244.1.0/24']},'status':{'addresses':[{"
                    "'type':'InternalIP','address':'192.0.2.1'}]}}");
    view_put_object(v, "nodes", "", "n2",
                    "{'metadata':{},'spec':{'podCIDRs':['10.244.2.0/24']},'status':{'addresses':[{"
                    "'type':'InternalIP','address':'192.0.2.2'}]}}");
    put_pod(v, "web", "n1", "10.244.1.2");
    put_pod(v, "far", "n2", "10.244.2.2");
    put_pod(v, "client", "n1", "10.244.1.9");
    put_service(v, "web", "10.96.0.9", 30080, "");
    view_put_slice(v, "shop", "web", "web-1", PORTS,
                   "[{'addresses':['10.244.1.2'],'nodeName':'n1'},{'addresses':['10.244.2.2'],"
                   "'nodeName':'n2'},{'addresses':['10.244.2.3'],'nodeName':'n2','conditions':{"
                   "'ready':false}}]");
    put_service(v, "idle", "10.96.0.10", 0, "");
    put_service(v, "near", "10.96.0.11", 0, ",'internalTrafficPolicy':'Local'");
    view_put_slice(v, "shop", "near", "near-1", PORTS,
                   "[{'addresses':['10.244.2.2'],'nodeName':'n2'}]");
    view_end_sync(v, VIEW_PODS, 5);
    view_tell_revision(v, 5);
    return 0;
}

static int teardown(void **state)
{
    view_free(*state);
    return 0;
}

/* The answer must have this result and these texts. */
static void check(void **state, const char *from, const char *to, enum explain_result result,
                  const char *first, const char *second)
{
    struct explain_answer a = {0};
    struct error err = {0};
    const struct explain_question q = {.to = to, .from = from, .protocol = IPPROTO_TCP};
    if (explain(*state, &self, &q, &a, &err)) fail_msg("%s", err.text);
    if (a.result != result || !strstr(a.text.data, first) || !strstr(a.text.data, second))
        fail_msg("%d, not %d:\n%s", a.result, result, a.text.data);
    buf_free(&a.text);
}

static void services_and_their_endpoints(void **state)
{
    check(state, "shop/client", "web.shop:80", EXPLAIN_WORKS, "the cluster IP of Service shop/web",
          "10.244.2.2 port 8080, pod shop/far on node n2");
    check(state, NULL, "web.shop.svc.cluster.local", EXPLAIN_WORKS, "from this node",
          "10.244.2.3       n2         not ready");
    check(state, "198.51.100.7", "192.0.2.1:30080", EXPLAIN_WORKS, "a node port of Service shop/",
          "from outside of the cluster");
    check(state, NULL, "idle.shop:80", EXPLAIN_REFUSED, "Does a pod match", "REFUSED");
    check(state, "10.244.1.9", "10.96.0.9:81", EXPLAIN_REFUSED, "is the cluster IP of", "port 81");
    check(state, NULL, "near.shop:80", EXPLAIN_LOST, "DROPPED", "Local");
    check(state, "shop/client", "10.244.2.2:8080", EXPLAIN_WORKS, "not a Service address",
          "pod shop/far");
}

static void policies_name_themselves(void **state)
{
    struct view *v = *state;
    view_put_object(v, "networkpolicies.networking.k8s.io", "shop", "closed",
                    "{'metadata':{},'spec':{'podSelector':{'matchLabels':{'app':'web'}},"
                    "'policyTypes':['Ingress']}}");
    view_tell_revision(v, 6);
    check(state, "shop/client", "web.shop", EXPLAIN_PARTLY,
          "DROPPED: network policy shop/closed isolates pod shop/web for ingress", "shop/far");
    check(state, NULL, "web.shop", EXPLAIN_WORKS, "this node", "shop/web"); /* its own pod */
    view_put_object(v, "networkpolicies.networking.k8s.io", "shop", "clients",
                    "{'metadata':{},'spec':{'podSelector':{},'ingress':[{'from':[{'podSelector':{"
                    "'matchLabels':{'app':'client'}}}],'ports':[{'port':8080}]}]}}");
    view_tell_revision(v, 7);
    check(state, "shop/client", "web.shop", EXPLAIN_WORKS,
          "pod shop/web takes it by network policy shop/clients", "shop/far");
    check(state, "198.51.100.7", "web.shop", EXPLAIN_LOST, "DROPPED", "shop/far");
    view_put_object(v, "networkpolicies.networking.k8s.io", "shop", "silent",
                    "{'metadata':{},'spec':{'podSelector':{'matchLabels':{'app':'client'}},"
                    "'policyTypes':['Egress']}}");
    view_tell_revision(v, 8);
    check(state, "shop/client", "web.shop", EXPLAIN_LOST,
          "network policy shop/silent isolates pod shop/client for egress", "DROPPED");
}

static void questions_without_an_answer(void **state)
{
    static const struct {
        const char *from, *to, *why;
    } cases[] = {
        {NULL, "none.shop:80", "knows no Service \"none\" in the namespace \"shop\""},
        {NULL, "web:80", "in the namespace \"default\""},
        {NULL, "web.shop:http", "http is not a valid port"},
        {NULL, "web.shop.example.com", "knows no Service"},
        {NULL, "10.96.0.9", "add a port"},
        {"shop/nobody", "web.shop", "shop/nobody is neither an address nor a pod"},
        {"", "", "knows no Service"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct explain_answer a = {0};
        struct error err = {0};
        const struct explain_question q = {cases[i].to, cases[i].from, IPPROTO_TCP};
        assert_true(explain(*state, &self, &q, &a, &err) < 0);
        if (!strstr(err.text, cases[i].why)) fail_msg("%s: %s", cases[i].to, err.text);
        buf_free(&a.text);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(services_and_their_endpoints),
        TEST(policies_name_themselves),
        TEST(questions_without_an_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
