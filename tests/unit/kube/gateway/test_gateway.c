/* The rules of the Gateway API as tables: hostnames, grants, listeners, attachment, and what is refused. */
#include "base/mem.h"
#include "kube/gateway/gateway.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

/* JSON with ' in place of "; the value lives in `out`. */
static struct mp parse(const char *json, struct buf *out)
{
    struct error err = {0};
    mem_auto char *text = mem_strdup(json);
    for (char *p = text; *p; p++)
        if (*p == '\'') *p = '"';
    buf_clear(out);
    if (json_parse(text, strlen(text), out, &err)) fail_msg("%s: %s", json, err.text);
    return mp_read(out->data, out->len);
}

static void hostnames_have_hosts_in_common(void **state)
{
    (void)state;
    static const struct {
        const char *a, *b, *common; /* NULL: none */
    } cases[] = {
        {"", "", ""},
        {"", "a.example", "a.example"},
        {"a.example", "a.example", "a.example"},
        {"a.example", "b.example", NULL},
        {"*.example", "a.example", "a.example"},
        {"*.example", "b.a.example", "b.a.example"},
        {"*.example", "example", NULL},
        {"*.example", "*.a.example", "*.a.example"},
        {"*.example", "*.example", "*.example"},
        {"*.a.example", "b.example", NULL},
        {"*.example", "anexample", NULL},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        for (int turned = 0; turned < 2; turned++) {
            struct str a = str_of(cases[i].a), b = str_of(cases[i].b);
            struct str got = turned ? hostname_intersection(b, a) : hostname_intersection(a, b);
            if (!cases[i].common)
                assert_null(got.p);
            else
                assert_true(got.p && str_is(got, cases[i].common));
        }
}

static void hostnames_are_checked(void **state)
{
    (void)state;
    static const char *const good[] = {"a", "a-b.example", "*.example", "1.example"};
    static const char *const bad[] = {
        "",         "*",         "*.",  "*a.example", "a.*.example", ".a.example", "a..b",
        "example.", "A.example", "a b", "a\nb",       "a'b.c",       "*.*.a"};
    for (size_t i = 0; i < sizeof good / sizeof *good; i++)
        if (!hostname_is_valid(str_of(good[i]))) fail_msg("%s is refused", good[i]);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        if (hostname_is_valid(str_of(bad[i]))) fail_msg("'%s' is taken", bad[i]);
}

static void durations_are_read(void **state)
{
    (void)state;
    assert_int_equal(gateway_duration_ms(STR("1h2m3s4ms")), 3723004);
    assert_int_equal(gateway_duration_ms(STR("0s")), 0);
    assert_int_equal(gateway_duration_ms(STR("500ms")), 500);
    static const char *const bad[] = {"",    "5",    "s",       "1d",
                                      "-1s", "1.5s", "100000s", "99999999999999999999s"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(gateway_duration_ms(str_of(bad[i])), -1);
}

/* --- facts: namespace "b" has the label team=x and a grant; Service web:80 is everywhere --- */

static struct buf labels, grant;

static struct mp labels_of(const struct gateway_lookup *f, struct str ns)
{
    (void)f;
    return parse(str_is(ns, "b") ? "{'team':'x'}" : "{}", &labels);
}

static bool is_granted(const struct gateway_lookup *f, const struct gateway_reference *r)
{
    (void)f;
    struct mp spec = parse("{'from':[{'group':'gateway.networking.k8s.io','kind':'HTTPRoute',"
                           "'namespace':'a'}],'to':[{'group':'','kind':'Service','name':'web'}]}",
                           &grant);
    return str_is(r->ns, "b") && grant_allows(spec, r);
}

static enum gateway_service find_service(const struct gateway_lookup *f, struct str ns,
                                         struct str name, int64_t port)
{
    (void)f, (void)ns;
    if (!str_is(name, "web") && !str_is(name, "api")) return SERVICE_ABSENT;
    return port == 80 ? SERVICE_FOUND : SERVICE_WITHOUT_PORT;
}

static bool has_secret(const struct gateway_lookup *f, struct str ns, struct str name)
{
    (void)f, (void)ns;
    return str_is(name, "cert");
}

static unsigned char ports[GATEWAY_PORTS];
static const struct gateway_lookup lookup = {labels_of, is_granted, find_service, has_secret,
                                             ports};

static void check(const char *what, struct gateway_fault got, const char *reason)
{
    if (reason ? !got.reason || strcmp(got.reason, reason) != 0 : got.reason != NULL)
        fail_msg("%s: %s (%s), expected %s", what, got.reason ? got.reason : "fine",
                 got.text ? got.text : "", reason ? reason : "fine");
}

static void backends_are_checked(void **state)
{
    (void)state;
    static const struct {
        const char *ref, *reason;
    } cases[] = {
        {"{'name':'web','port':80}", NULL},
        {"{'name':'web','port':81}", "BackendNotFound"},
        {"{'name':'none','port':80}", "BackendNotFound"},
        {"{'name':'web','port':80,'kind':'Pod'}", "InvalidKind"},
        {"{'name':'web','port':80,'group':'x.example'}", "InvalidKind"},
        {"{'name':'web','port':80,'namespace':'b'}", NULL},
        {"{'name':'api','port':80,'namespace':'b'}", "RefNotPermitted"},
        {"{'name':'web','port':80,'namespace':'c'}", "RefNotPermitted"},
    };
    struct buf buf_auto json = BUF_INIT;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        check(cases[i].ref, backend_check(&lookup, STR("a"), parse(cases[i].ref, &json)),
              cases[i].reason);
}

static void listeners_are_checked(void **state)
{
    (void)state;
    static const struct {
        const char *listener, *accepted, *conflict, *refs;
    } cases[] = {
        {"'port':80,'protocol':'HTTP'", NULL, NULL, NULL},
        {"'port':81,'protocol':'TCP'", "UnsupportedProtocol", NULL, NULL},
        {"'port':443,'protocol':'HTTP'", "PortUnavailable", NULL, NULL},
        {"'port':82,'protocol':'HTTPS'", NULL, NULL, "InvalidCertificateRef"},
        {"'port':83,'protocol':'HTTPS','tls':{'certificateRefs':[{'name':'cert'}]}", NULL, NULL,
         NULL},
        {"'port':84,'protocol':'HTTPS','tls':{'certificateRefs':[{'name':'none'}]}", NULL, NULL,
         "InvalidCertificateRef"},
        {"'port':85,'protocol':'HTTPS','tls':{'certificateRefs':[{'name':'cert','namespace':'b'}]}",
         NULL, NULL, "RefNotPermitted"},
        {"'port':86,'protocol':'HTTPS','tls':{'mode':'Passthrough','certificateRefs':[{'name':'"
         "cert'}]}",
         "UnsupportedValue", NULL, NULL},
        {"'port':87,'protocol':'HTTP','allowedRoutes':{'kinds':[{'kind':'TCPRoute'}]}", NULL, NULL,
         "InvalidRouteKinds"},
        {"'port':88,'protocol':'HTTP','hostname':'x.example'", NULL, "HostnameConflict", NULL},
        {"'port':88,'protocol':'HTTP','hostname':'x.example'", NULL, "HostnameConflict", NULL},
        {"'port':88,'protocol':'HTTP','hostname':'y.example'", NULL, NULL, NULL},
        {"'port':89,'protocol':'HTTP','hostname':'a\\nb'", "UnsupportedValue", NULL, NULL},
    };
    enum { CASES = sizeof cases / sizeof *cases };
    struct gateway_listener got[GATEWAY_LISTENERS_MAX];
    struct buf buf_auto json = BUF_INIT, text = BUF_INIT;
    buf_puts(&text, "{'listeners':[");
    for (size_t i = 0; i < CASES; i++) buf_printf(&text, "%s{%s}", i ? "," : "", cases[i].listener);
    buf_puts(&text, "]}");
    struct mp spec = parse(text.data, &json);
    gateway_ports_init(ports);
    gateway_ports_add(ports, spec);
    assert_int_equal(gateway_listeners(&lookup, STR("a"), spec, got), CASES);
    for (size_t i = 0; i < CASES; i++) {
        check(cases[i].listener, got[i].accepted, cases[i].accepted);
        check(cases[i].listener, got[i].conflict, cases[i].conflict);
        check(cases[i].listener, got[i].refs, cases[i].refs);
    }
}

static void routes_attach_where_they_may(void **state)
{
    (void)state;
    static const struct {
        const char *parent, *route, *ns;
        uint64_t attached;
        const char *reason;
    } cases[] = {
        {"{}", "{}", "a", 3, NULL},
        {"{}", "{}", "b", 6, NULL},
        {"{}", "{}", "c", 4, NULL},
        {"{'sectionName':'same'}", "{}", "a", 1, NULL},
        {"{'sectionName':'same'}", "{}", "b", 0, "NotAllowedByListeners"},
        {"{'sectionName':'other'}", "{}", "a", 0, "NoMatchingParent"},
        {"{'port':81}", "{}", "b", 2, NULL},
        {"{'port':99}", "{}", "b", 0, "NoMatchingParent"},
        {"{'sectionName':'same','port':81}", "{}", "a", 0, "NoMatchingParent"},
        {"{'port':82}", "{'hostnames':['c.example']}", "c", 4, NULL},
        {"{'port':82}", "{'hostnames':['c.test','d.test']}", "c", 0, "NoMatchingListenerHostname"},
    };
    struct gateway_listener listeners[GATEWAY_LISTENERS_MAX];
    struct buf buf_auto json = BUF_INIT, parent = BUF_INIT, route = BUF_INIT;
    struct mp spec = parse(
        "{'listeners':[{'name':'same','port':80,'protocol':'HTTP'},"
        "{'name':'team','port':81,'protocol':'HTTP','allowedRoutes':{'namespaces':{'from':'"
        "Selector',"
        "'selector':{'matchExpressions':[{'key':'kubernetes.io/metadata.name','operator':'In',"
        "'values':['a','b']}]}}}},"
        "{'name':'all','port':82,'protocol':'HTTP','hostname':'*.example','allowedRoutes':{"
        "'namespaces':{'from':'Selector','selector':{'matchExpressions':[{'key':"
        "'kubernetes.io/metadata.name','operator':'NotIn','values':['a']}]}}}}]}",
        &json);
    unsigned count = gateway_listeners(&lookup, STR("a"), spec, listeners);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct gateway_fault why;
        uint64_t got =
            gateway_attach(&lookup, STR("a"), listeners, count, str_of(cases[i].ns),
                           parse(cases[i].route, &route), parse(cases[i].parent, &parent), &why);
        check(cases[i].parent, why, cases[i].reason);
        assert_int_equal(got, cases[i].attached);
    }
}

static void what_proxies_cannot_do_is_refused(void **state)
{
    (void)state;
    static const struct {
        const char *rule, *reason;
    } cases[] = {
        {"{}", NULL},
        {"{'matches':[{'path':{'type':'Exact','value':'/a'},'method':'GET'}]}", NULL},
        {"{'matches':[{'path':{'type':'RegularExpression','value':'/a.*'}}]}", "UnsupportedValue"},
        {"{'matches':[{'headers':[{'name':'a','value':'b','type':'RegularExpression'}]}]}",
         "UnsupportedValue"},
        {"{'matches':[{'headers':[{'name':'a b','value':'b'}]}]}", "UnsupportedValue"},
        {"{'matches':[{'headers':[{'name':'a','value':'b\\n  server x'}]}]}", "UnsupportedValue"},
        {"{'matches':[{'path':{'value':'a'}}]}", "UnsupportedValue"},
        {"{'retry':{'attempts':3}}", "UnsupportedValue"},
        {"{'timeouts':{'request':'1s'}}", NULL},
        {"{'timeouts':{'request':'soon'}}", "UnsupportedValue"},
        {"{'filters':[{'type':'ExtensionRef'}]}", "UnsupportedValue"},
        {"{'filters':[{'type':'RequestRedirect'},{'type':'URLRewrite'}]}", "IncompatibleFilters"},
        {"{'filters':[{'type':'URLRewrite'},{'type':'URLRewrite'}]}", "IncompatibleFilters"},
        {"{'matches':[{'path':{'type':'Exact','value':'/a'}}],'filters':[{'type':'URLRewrite',"
         "'urlRewrite':{'path':{'type':'ReplacePrefixMatch','replacePrefixMatch':'/b'}}}]}",
         "UnsupportedValue"},
        {"{'filters':[{'type':'RequestHeaderModifier','requestHeaderModifier':{'set':[{'name':'a',"
         "'value':'\\r\\n'}]}}]}",
         "UnsupportedValue"},
        {"{'filters':[{'type':'RequestHeaderModifier','requestHeaderModifier':{'remove':['a\\nb']}}"
         "]}",
         "UnsupportedValue"},
        {"{'backendRefs':[{'name':'web','port':80,'filters':[{'type':'ExtensionRef'}]}]}",
         "UnsupportedValue"},
    };
    struct buf buf_auto json = BUF_INIT;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *route = mem_printf("{'rules':[%s]}", cases[i].rule);
        check(cases[i].rule, route_check(parse(route, &json)), cases[i].reason);
    }
    check("hostnames", route_check(parse("{'hostnames':['a\\nb']}", &json)), "UnsupportedValue");
}

static int teardown(void **state)
{
    (void)state;
    buf_free(&labels);
    buf_free(&grant);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hostnames_have_hosts_in_common),
        cmocka_unit_test(hostnames_are_checked),
        cmocka_unit_test(durations_are_read),
        cmocka_unit_test(backends_are_checked),
        cmocka_unit_test(listeners_are_checked),
        cmocka_unit_test(routes_attach_where_they_may),
        cmocka_unit_test(what_proxies_cannot_do_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, teardown);
}
