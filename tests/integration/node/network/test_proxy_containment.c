/* No object stops the proxy for others: generated Ingresses, routes and certificates, judged by the real
 * `haproxy -c`; and who keeps what several objects claim. */
#include "net/tls/pki.h"
#include "node/api/node_api.h"
#include "node/host/exec.h"
#include "node/host/paths.h"
#include "node/network/ingress/certificate_lists.h"
#include "node/network/ingress/refusals.h"
#include "node/network/view_helper.h"

#include <stdlib.h>
#include <unistd.h>

#define INGRESSES    "ingresses.networking.k8s.io"
#define ROUTES       "httproutes.gateway.networking.k8s.io"
#define PROXY_DIR    "/run/logship/lscontain-ingress"
#define ONE_OF(list) (list)[(size_t)rand() % COUNT_OF(list)]

static struct view *view_with_gateway(void)
{
    struct view *v = view_new(istr_of("n1"));
    view_put_object(v, "gatewayclasses.gateway.networking.k8s.io", "", "ours",
                    "{'metadata':{},'spec':{'controllerName':'logship.io/gateway'}}");
    view_put_object(
        v, "gateways.gateway.networking.k8s.io", "infra", "web",
        "{'metadata':{},'spec':{'gatewayClassName':'ours','listeners':[{'name':'a','port':80,"
        "'protocol':'HTTP','allowedRoutes':{'namespaces':{'from':'All'}}}]}}");
    return v;
}

static void ingress_create(struct view *v, const char *ns, const char *host, const char *tls,
                           uint64_t revision)
{
    mem_auto char *json = mem_printf(
        "{'metadata':{},'spec':{'tls':[%s],'rules':[{'host':'%s','http':{'paths':[{"
        "'path':'/"
        "','pathType':'Prefix','backend':{'service':{'name':'web','port':{'number':80}}}}]}}]}}",
        tls, host);
    view_put_created(v, INGRESSES, ns, "site", json, revision);
}

static void route_create(struct view *v, const char *ns, const char *host, const char *rule,
                         uint64_t revision)
{
    mem_auto char *json =
        mem_printf("{'metadata':{},'spec':{'parentRefs':[{'name':'web','namespace':'infra'}],"
                   "'hostnames':['%s'],'rules':[{%s}]}}",
                   host, rule);
    view_put_created(v, ROUTES, ns, "route", json, revision);
}

static bool has_notice(const struct notices *all, enum notice_type type, enum network_type kind,
                       const char *ns)
{
    for (size_t i = 0; i < all->count; i++)
        if (all->items[i].type == type && all->items[i].object.type == kind &&
            all->items[i].object.ns == istr_of(ns))
            return true;
    return false;
}

static void the_older_object_keeps_a_path(void **state)
{
    (void)state;
    struct view *v = view_with_gateway();
    view_put_object(v, "services", "shop", "web",
                    "{'metadata':{},'spec':{'clusterIP':'127.0.79.2','ports':[{'port':80}]}}");
    ingress_create(v, "shop", "shop.example", "", 1);
    ingress_create(v, "dev", "shop.example", "", 2);
    route_create(v, "dev", "shop.example", "", 3);
    route_create(v, "blog", "blog.example", "", 4);
    ingress_create(v, "copy", "blog.example", "", 5);
    struct routes *r = routes_new(v);
    assert_string_equal(r->prefix.data, "shop.example/ 127.0.79.2_80\nblog.example/ 0.0.0.0_0\n");
    assert_non_null(strstr(r->path_prefix.data, "/ " ROUTE_TO_INGRESSES "\n"));
    assert_true(has_notice(&r->notices, NOTICE_PATH_TAKEN, NETWORK_ROUTE, "dev"));
    assert_true(has_notice(&r->notices, NOTICE_PATH_TAKEN, NETWORK_INGRESS, "copy"));
    assert_int_equal(r->notices.count, 2);
    routes_free(r);
    view_put_object(v, ROUTES, "dev", "route", NULL);
    route_create(v, "shop", "shop.example", "", 6); /* A site may move to a route of its own. */
    r = routes_new(v);
    assert_null(strstr(r->path_prefix.data, ROUTE_TO_INGRESSES));
    routes_free(r);
    view_free(v);
}

/* --- HAProxy --- */

/* No master answers, so the proxy takes the files that an earlier agent left. */
static void certificate_leave(const char *ns, unsigned damage)
{
    static const char crt[] = PROXY_DIR "/made.crt", key[] = PROXY_DIR "/made.key";
    const struct pki_request request = {.common_name = "tls.example", .days = 1};
    struct buf buf_auto pem = BUF_INIT;
    assert_int_equal(pki_self_sign(&request, crt, key, NULL), 0);
    assert_int_equal(path_read(crt, &pem, NULL), 0);
    if (damage == 1) buf_puts(&pem, "-----BEGIN CERTIFICATE-----\nMIIB\n");
    if (damage == 2) { /* the key of another certificate */
        unlink(crt), unlink(key);
        assert_int_equal(pki_self_sign(&request, crt, key, NULL), 0);
    }
    assert_int_equal(path_read(key, &pem, NULL), 0);
    unlink(crt), unlink(key);
    mem_auto char *path = mem_printf(PROXY_DIR "/%s_tls.pem", ns);
    assert_int_equal(path_replace(path, buf_str(&pem), 0600, NULL), 0);
}

struct tenant {
    char ns[16];
    bool bad_certificate, bad_route;
};

static void tenant_generate(struct view *v, struct tenant *t, unsigned number)
{
    static const char *const values[] = {"a b", "%[", "\\u0027", "\\\\",
                                         "#",   "}",  "${HOME}", "\\u00e4"};
    static const char *const timeouts[] = {"1ms", "0s", "597h", "720h", "99999h99999h"};
    struct buf buf_auto tls = BUF_INIT;
    unsigned damage = (unsigned)rand() % 4, hosts = number ? (unsigned)rand() % 3 : 2100;
    snprintf(t->ns, sizeof t->ns, "t%u", number);
    t->bad_certificate = number > 1 && (damage == 1 || damage == 2);
    t->bad_route = number == 1 || rand() % 5 == 0;
    certificate_leave(t->ns, t->bad_certificate ? damage : 0);
    buf_puts(&tls, "{'secretName':'tls','hosts':['shared.example'");
    for (unsigned i = 0; i < hosts; i++) buf_printf(&tls, ",'h%u.%s.example'", i, t->ns);
    buf_puts(&tls, "]}");
    mem_auto char *site = mem_printf("%s.example", t->ns),
                  *host = mem_printf("r.%s.example", t->ns);
    ingress_create(v, t->ns, site, tls.data, 2 * number + 1);
    /* Nothing but HAProxy knows that it has no redirect with the status 300. */
    mem_auto char *rule = mem_printf(
        "'matches':[{'headers':[{'name':'x','value':'%s'}]}],'timeouts':{'request':'%s'},"
        "'filters':[{'type':'RequestHeaderModifier','requestHeaderModifier':{'set':[{'name':'y','"
        "value':'%s'}]}}%s]",
        ONE_OF(values), ONE_OF(timeouts), ONE_OF(values),
        t->bad_route ? ",{'type':'RequestRedirect','requestRedirect':{'statusCode':300}}" : "");
    route_create(v, t->ns, host, rule, 2 * number + 2);
}

static void tenants_check(const struct tenant *tenants, unsigned count, struct haproxy *proxy,
                          struct routes *r)
{
    struct certificate_lists lists = {0};
    certificate_lists_make(&proxy->certificates, PROXY_DIR, r, &lists, &r->notices);
    for (const struct tenant *t = tenants; t < tenants + count; t++) {
        mem_auto char *site = mem_printf("%s.example/ ", t->ns),
                      *host = mem_printf("/r.%s.example ", t->ns);
        assert_non_null(strstr(r->prefix.data, site));
        assert_int_equal(!strstr(r->hosts.data, host), t->bad_route);
        assert_int_equal(has_notice(&r->notices, NOTICE_REFUSED, NETWORK_ROUTE, t->ns),
                         t->bad_route);
        assert_int_equal(
            has_notice(&r->notices, NOTICE_CERTIFICATE_REFUSED, NETWORK_INGRESS, t->ns),
            t->bad_certificate);
        assert_int_equal(has_notice(&r->notices, NOTICE_TLS_HOST_TAKEN, NETWORK_INGRESS, t->ns),
                         t > tenants && !t->bad_certificate);
    }
    assert_non_null(strstr(r->notices.items[0].text, "300"));
    assert_non_null(strstr(lists.items[0].lines.data, "t0_tls.pem shared.example "));
    assert_non_null(strstr(lists.items[0].lines.data, " h2099.t0.example\n"));
    certificate_lists_free(&lists);
}

static void exactly_what_haproxy_refuses_is_left_out(void **state)
{
    (void)state;
    static const struct network_self self = {.ips = {{4, {127, 0, 79, 1}}}, .device = "lscontain"};
    mem_auto char *program = exec_find("haproxy");
    if (geteuid() || !program) skip();
    const char *given = getenv("SEED");
    unsigned seed = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    print_message("seed %u\n", seed);
    srand(seed);
    struct haproxy proxy = {.self = &self, .certificates.api = node_api_new(NULL)};
    struct view *v = view_with_gateway();
    struct tenant tenants[12];
    struct map refusals = {0};
    struct error err = {0};
    assert_int_equal(path_make_dir(PROXY_DIR, 0700, NULL), 0);
    for (unsigned i = 0; i < COUNT_OF(tenants); i++) tenant_generate(v, &tenants[i], i);
    struct routes *r = routes_new(v);
    assert_int_equal(haproxy_serve(&proxy, r, NULL, &err), E_INVALID);
    routes_free(r);
    struct view *copy = view_copy(v);
    if (refusals_search(&refusals, &proxy, copy, &err)) fail_msg("%s", err.text);
    r = routes_new_without(v, &refusals);
    if (haproxy_serve(&proxy, r, NULL, &err)) fail_msg("%s", err.text);
    haproxy_stop(self.device);
    tenants_check(tenants, COUNT_OF(tenants), &proxy, r);
    routes_free(r);
    refusals_clear(&refusals);
    certificates_free(&proxy.certificates);
    node_api_free(proxy.certificates.api);
    view_free(copy);
    view_free(v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_older_object_keeps_a_path),
                                       cmocka_unit_test(exactly_what_haproxy_refuses_is_left_out)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
