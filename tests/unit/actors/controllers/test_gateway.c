/* The statuses of GatewayClasses, Gateways and HTTPRoutes, and the definitions and class of every cluster. */
#include "actors/account_tokens.h"

#include "kube/gateway/gateway.h"

static const char proxy[] =
    "{'metadata':{'name':'n1','labels':{'node-restriction.kubernetes.io/"
    "ingress':'true'}},'status':{"
    "'addresses':[{'type':'InternalIP','address':'192.0.2.1'}],'conditions':[{'type':'Ready',"
    "'status':'True'}]}}";

/* "TYPE=STATUS REASON ..." of the conditions at this path. */
static void expect(const char *name, struct mp list, const char *text)
{
    buf_auto struct buf got = BUF_INIT;
    buf_puts(&got, "");
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);) {
        struct str type = mp_str(mp_get(it.value, "type")),
                   reason = mp_str(mp_get(it.value, "reason"));
        buf_printf(&got, "%s%.*s=%s %.*s", got.len ? ", " : "", (int)type.n, type.p,
                   mp_is(mp_get(it.value, "status"), "True") ? "True" : "False", (int)reason.n,
                   reason.p);
    }
    if (strcmp(got.data, text) != 0) fail_msg("%s: %s, expected %s", name, got.data, text);
}

static struct mp conditions(struct fixture *s, enum gateway_kind kind, const char *name)
{
    istr ns = kind == GATEWAY_CLASS ? NULL : istr_of("default");
    struct object *o = world_get(s->world, gateway_kind(kind), ns, str_of(name));
    assert_non_null(o);
    if (kind != GATEWAY_ROUTE) return status_path(o->status, "conditions");
    return mp_get(mp_at(status_path(o->status, "parents"), 0), "conditions");
}

#define EXPECT(s, kind, name, text) expect(name, conditions(s, kind, name), text)

static void statuses_follow_the_cluster(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_advance(s, 2000);
    EXPECT(s, GATEWAY_CLASS, "logship", "Accepted=True Accepted");
    fixture_create(s, gateway_kind(GATEWAY_GATEWAY),
                   "{'metadata':{'name':'web'},'spec':{'gatewayClassName':'logship','listeners':[{"
                   "'name':'http','port':80,'protocol':'HTTP'}]},'status':{}}");
    fixture_create(s, gateway_kind(GATEWAY_ROUTE),
                   "{'metadata':{'name':'shop'},'spec':{'parentRefs':[{'name':'web'}],'rules':[{"
                   "'backendRefs':[{'name':'shop','port':80}]}]},'status':{}}");
    fixture_advance(s, 3000);
    EXPECT(s, GATEWAY_GATEWAY, "web",
           "Accepted=True Accepted, Programmed=False AddressNotAssigned");
    EXPECT(s, GATEWAY_ROUTE, "shop", "Accepted=True Accepted, ResolvedRefs=False BackendNotFound");
    fixture_create(s, kind_node, proxy);
    fixture_create(s, kind_service, "{'metadata':{'name':'shop'},'spec':{'ports':[{'port':80}]}}");
    fixture_advance(s, 3000);
    EXPECT(s, GATEWAY_GATEWAY, "web", "Accepted=True Accepted, Programmed=True Programmed");
    EXPECT(s, GATEWAY_ROUTE, "shop", "Accepted=True Accepted, ResolvedRefs=True ResolvedRefs");
    struct mp listener = mp_at(
        status_path(fixture_get(s, gateway_kind(GATEWAY_GATEWAY), "web")->status, "listeners"), 0);
    assert_int_equal(mp_i64(mp_get(listener, "attachedRoutes"), -1), 1);
    fixture_edit(s, kind_service, "shop", "spec.ports", "[{'port':80,'appProtocol':'https'}]");
    fixture_advance(s, 3000);
    EXPECT(s, GATEWAY_ROUTE, "shop",
           "Accepted=True Accepted, ResolvedRefs=False UnsupportedProtocol");
    fixture_edit(s, kind_service, "shop", "spec.ports", "[{'port':80,'appProtocol':'http'}]");
    fixture_advance(s, 3000);
    fixture_edit(s, gateway_kind(GATEWAY_ROUTE), "shop", "spec.hostnames", "['a.example']");
    fixture_edit(s, gateway_kind(GATEWAY_GATEWAY), "web", "spec.listeners",
                 "[{'name':'http','port':80,'protocol':'HTTP','hostname':'b.example'}]");
    fixture_advance(s, 3000);
    EXPECT(s, GATEWAY_ROUTE, "shop",
           "Accepted=False NoMatchingListenerHostname, ResolvedRefs=True ResolvedRefs");
    uint64_t revision = s->world->revision; /* nothing more to write */
    fixture_advance(s, 5000);
    assert_int_equal(s->world->revision, revision);
    fixture_send(s, command_new(COMMAND_DELETE, gateway_kind(GATEWAY_CLASS), NULL, STR("logship"),
                                istr_of("tester")));
    fixture_advance(s, 2000);
    EXPECT(s, GATEWAY_CLASS, "logship", "Accepted=True Accepted");
    fixture_close(s);
}

/* Of the kinds of the Gateway API, only a ReferenceGrant has no status. */
static void grants_get_no_status(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_advance(s, 2000);
    fixture_create(s, gateway_kind(GATEWAY_GATEWAY),
                   "{'metadata':{'name':'web'},'spec':{'gatewayClassName':'logship','listeners':[{"
                   "'name':'http','port':80,'protocol':'HTTP'}]},'status':{}}");
    fixture_create(
        s, gateway_kind(GATEWAY_GRANT),
        "{'metadata':{'name':'web'},'spec':{'from':[{'group':'" GATEWAY_GROUP
        "','kind':'HTTPRoute','namespace':'shop'}],'to':[{'group':'','kind':'Service'}]}}");
    fixture_advance(s, 3000);
    const struct object *grant = fixture_get(s, gateway_kind(GATEWAY_GRANT), "web");
    assert_int_equal(status_path(grant->status, "conditions").type, MP_END);
    fixture_close(s);
}

/* --- Gateways with their own address --- */

#define PARAMETERS(name)                                                                           \
    ",'parametersRef':{'group':'','kind':'ConfigMap','namespace':'kube-system','name':'" name "'}"

static void set_class(struct fixture *s, const char *parameters)
{
    struct command *c = command_new(COMMAND_UPDATE, gateway_kind(GATEWAY_CLASS), NULL,
                                    STR("logship"), istr_of("tester"));
    mem_auto char *json =
        mem_printf("{'metadata':{},'spec':{'controllerName':'logship.io/gateway'%s}}", parameters);
    c->body = fixture_doc(json);
    assert_int_equal(fixture_send(s, c).http, 200);
}

static struct object *part_of(struct fixture *s, const struct kind *kind, const char *gateway)
{
    char uid[UID_TEXT];
    uid_text(&fixture_get(s, gateway_kind(GATEWAY_GATEWAY), gateway)->id->uid, uid);
    mem_auto char *name = mem_printf("gateway-%s", uid);
    return fixture_get(s, kind, name);
}

static void expect_address(struct fixture *s, const char *gateway, const char *ip)
{
    fixture_advance(s, 3000);
    struct object *o = fixture_get(s, gateway_kind(GATEWAY_GATEWAY), gateway);
    struct mp addresses = status_path(o->status, "addresses");
    EXPECT(s, GATEWAY_GATEWAY, gateway, "Accepted=True Accepted, Programmed=True Programmed");
    assert_int_equal(addresses.count, 1);
    assert_true(mp_is(mp_get(mp_at(addresses, 0), "value"), ip));
}

/* Returns the Service's last node port, after checking that the EndpointSlice leads to it. */
static int64_t last_node_port(struct fixture *s, const char *gateway, unsigned count)
{
    struct mp ports = doc_path(part_of(s, kind_service, gateway)->body, "spec.ports");
    struct mp slice = doc_root(part_of(s, kind_endpointslice, gateway)->body);
    int64_t port = mp_i64(mp_get(mp_at(ports, count - 1), "nodePort"), 0);
    assert_int_equal(ports.count, count);
    assert_int_equal(mp_i64(mp_get(mp_at(mp_get(slice, "ports"), count - 1), "port"), -1), port);
    assert_true(
        mp_is(mp_at(mp_get(mp_at(mp_get(slice, "endpoints"), 0), "addresses"), 0), "192.0.2.1"));
    return port;
}

/* The Gateways a and b have the same listener. Only a has an address from the pool so far. */
static struct fixture *open_with_pool(void)
{
    struct fixture *s = fixture_open(&fixture_times);
    fixture_advance(s, 2000);
    fixture_create(s, kind_node, proxy);
    fixture_create(s, kind_configmap,
                   "{'metadata':{'name':'load-balancer','namespace':'kube-system'},"
                   "'data':{'addresses':'192.0.2.10'}}");
    set_class(s, PARAMETERS("load-balancer"));
    for (const char *name = "ab"; *name; name++) {
        mem_auto char *json = mem_printf(
            "{'metadata':{'name':'%c'},'spec':{'gatewayClassName':'logship','listeners':[{"
            "'name':'http','port':80,'protocol':'HTTP'}]},'status':{}}",
            *name);
        fixture_create(s, gateway_kind(GATEWAY_GATEWAY), json);
        fixture_advance(s, 3000);
    }
    EXPECT(s, GATEWAY_CLASS, "logship", "Accepted=True Accepted");
    expect_address(s, "a", "192.0.2.10");
    return s;
}

static void gateways_get_their_own_address_while_their_class_names_the_pool(void **state)
{
    (void)state;
    struct fixture *s = open_with_pool();
    const struct kind *gateways = gateway_kind(GATEWAY_GATEWAY);
    EXPECT(s, GATEWAY_GATEWAY, "b", "Accepted=True Accepted, Programmed=False AddressNotAssigned");
    assert_int_not_equal(last_node_port(s, "a", 1), last_node_port(s, "b", 1));
    fixture_delete(s, gateways, "a");
    expect_address(s, "b", "192.0.2.10");
    fixture_edit(s, gateways, "b", "spec.addresses", "[{'value':'192.0.2.1'}]");
    fixture_advance(s, 3000);
    EXPECT(s, GATEWAY_GATEWAY, "b", "Accepted=True Accepted, Programmed=False AddressNotUsable");
    assert_true(
        mp_is(doc_path(part_of(s, kind_service, "b")->body, "spec.loadBalancerIP"), "192.0.2.1"));
    set_class(s, "");
    expect_address(s, "b", "192.0.2.1");
    assert_null(part_of(s, kind_service, "b"));
    assert_null(part_of(s, kind_endpointslice, "b"));
    fixture_close(s);
}

static void a_mistake_in_the_class_releases_no_address(void **state)
{
    (void)state;
    struct fixture *s = open_with_pool();
    set_class(s, PARAMETERS("typo"));
    expect_address(s, "a", "192.0.2.10");
    EXPECT(s, GATEWAY_CLASS, "logship", "Accepted=False InvalidParameters");
    fixture_edit(s, gateway_kind(GATEWAY_GATEWAY), "a", "spec.gatewayClassName", "'absent'");
    fixture_advance(s, 3000);
    assert_non_null(part_of(s, kind_service, "a"));
    fixture_close(s);
}

static void the_endpoints_of_a_gateway_follow_the_internal_address(void **state)
{
    (void)state;
    struct fixture *s = open_with_pool();
    for (const char *last = "23"; *last; last++) {
        mem_auto char *ip = mem_printf("192.0.2.%c", *last);
        mem_auto char *json = mem_printf(
            "{'conditions':[{'type':'Ready','status':'True'}],'addresses':["
            "{'type':'ExternalIP','address':'198.51.100.1'},{'type':'InternalIP','address':'%s'}]}",
            ip);
        fixture_set_status(s, kind_node, "n1", json);
        fixture_advance(s, 1000);
        struct mp endpoints = doc_path(part_of(s, kind_endpointslice, "a")->body, "endpoints");
        assert_true(mp_is(mp_at(mp_get(mp_at(endpoints, 0), "addresses"), 0), ip));
    }
    fixture_close(s);
}

static void the_service_of_a_gateway_follows_it(void **state)
{
    (void)state;
    struct fixture *s = open_with_pool();
    const struct kind *gateways = gateway_kind(GATEWAY_GATEWAY);
    int64_t port = last_node_port(s, "a", 1);
    mem_auto char *name = mem_strdup(part_of(s, kind_service, "a")->id->name);
    fixture_edit(s, kind_service, name, "metadata.labels", "{'theirs':'1'}");
    fixture_edit(s, gateways, "a", "spec.infrastructure", "{'labels':{'ours':'1'}}");
    fixture_edit(s, gateways, "a", "spec.listeners",
                 "[{'name':'new','port':81,'protocol':'HTTP'},"
                 "{'name':'http','port':80,'protocol':'HTTP'},{'name':'b','port':80,'protocol':'"
                 "HTTP','hostname':'b'}]");
    expect_address(s, "a", "192.0.2.10");
    assert_int_equal(last_node_port(s, "a", 2), port);
    assert_int_equal(object_labels(part_of(s, kind_service, "a")).count, 2);
    uint64_t revision = s->world->revision; /* nothing more to write */
    controllers_stop(s->controllers);
    controllers_start(s->controllers);
    fixture_advance(s, 3000);
    assert_true(world_changed(s->world, kind_service) <= revision);
    assert_true(world_changed(s->world, kind_endpointslice) <= revision);
    fixture_delete(s, gateways, "b");
    fixture_advance(s, 3000);
    fixture_delete(s, kind_service, name);
    expect_address(s, "a", "192.0.2.10");
    last_node_port(s, "a", 2);
    fixture_edit(s, gateways, "a", "spec.infrastructure", "{'labels':{'not a key':'1'}}");
    fixture_edit(s, gateways, "a", "spec.listeners",
                 "[{'name':'new','port':82,'protocol':'HTTP'}]");
    fixture_advance(s, 3000);
    EXPECT(s, GATEWAY_GATEWAY, "a", "Accepted=True Accepted, Programmed=False Invalid");
    assert_int_equal(object_labels(part_of(s, kind_service, "a")).count, 1);
    struct mp listener = mp_at(status_path(fixture_get(s, gateways, "a")->status, "listeners"), 0);
    expect("the listener", mp_get(listener, "conditions"),
           "Accepted=True Accepted, Conflicted=False NoConflicts, "
           "ResolvedRefs=True ResolvedRefs, Programmed=False Pending");
    fixture_close(s);
}

/* --- certificates and limits --- */

static unsigned secrets_read;

static bool holds_pair(const struct token_issuer *i, struct object *secret)
{
    (void)i;
    secrets_read++;
    return mp_is(doc_path(secret->body, "data.pair"), "eWVz");
}

static void expect_listener(struct fixture *s, const char *text)
{
    struct object *o = fixture_get(s, gateway_kind(GATEWAY_GATEWAY), "web");
    struct mp listener = mp_at(status_path(o->status, "listeners"), 0);
    expect("the listener", mp_get(listener, "conditions"), text);
}

static void malformed_certificates_are_told(void **state)
{
    (void)state;
    static const char good[] = "Accepted=True Accepted, Conflicted=False NoConflicts, "
                               "ResolvedRefs=True ResolvedRefs, Programmed=True Programmed";
    static const char bad[] = "Accepted=True Accepted, Conflicted=False NoConflicts, "
                              "ResolvedRefs=False InvalidCertificateRef, Programmed=False Invalid";
    const struct token_issuer issuer = {fake_mint, fake_root_ca, holds_pair, NULL};
    struct fixture *s = fixture_open_with(&fixture_times, &issuer);
    fixture_advance(s, 2000);
    fixture_create(s, gateway_kind(GATEWAY_GATEWAY),
                   "{'metadata':{'name':'web'},'spec':{'gatewayClassName':'logship','listeners':[{"
                   "'name':'https','port':443,'protocol':'HTTPS','tls':{'certificateRefs':[{'name':"
                   "'cert'}]}}]},'status':{}}");
    fixture_advance(s, 2000);
    expect_listener(s, bad);
    fixture_create(
        s, kind_secret,
        "{'metadata':{'name':'cert'},'type':'kubernetes.io/tls','data':{'pair':'bm8='}}");
    fixture_advance(s, 2000);
    expect_listener(s, bad);
    fixture_edit(s, kind_secret, "cert", "data", "{'pair':'eWVz'}");
    fixture_advance(s, 2000);
    expect_listener(s, good);
    assert_int_equal(secrets_read, 2); /* each version once */
    fixture_send(s, command_new(COMMAND_DELETE, kind_secret, istr_of("default"), STR("cert"),
                                istr_of("tester")));
    fixture_advance(s, 2000);
    expect_listener(s, bad);
    fixture_close(s);
}

static void put_route(struct fixture *s, const char *name, unsigned matches)
{
    buf_auto struct buf json = BUF_INIT;
    buf_printf(
        &json,
        "{'metadata':{'name':'%s'},'spec':{'parentRefs':[{'name':'web'}],'hostnames':['a.b'],"
        "'rules':[{'matches':[{'path':{'value':'/other'}}",
        name);
    for (unsigned i = 0; i < matches; i++)
        buf_printf(&json, ",{'path':{'value':'/x%s'},'headers':[{'name':'n','value':'%u'}]}",
                   i % 2 ? "/" : "", i);
    buf_puts(&json, "]}]},'status':{}}");
    fixture_create(s, gateway_kind(GATEWAY_ROUTE), json.data);
}

static void expect_told(struct fixture *s, const char *route, bool told)
{
    fixture_advance(s, 3000);
    struct str message = mp_str(mp_get(mp_at(conditions(s, GATEWAY_ROUTE, route), 0), "message"));
    static const char end[] = "there are more for a.b/x";
    if (told ? !str_ends(message, end) : message.n > 0)
        fail_msg("%s: %.*s", route, (int)message.n, message.p);
}

static void routes_tell_of_more_matches_than_are_tried(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_advance(s, 2000);
    fixture_create(s, gateway_kind(GATEWAY_GATEWAY),
                   "{'metadata':{'name':'web'},'spec':{'gatewayClassName':'logship','listeners':[{"
                   "'name':'http','port':80,'protocol':'HTTP'}]},'status':{}}");
    put_route(s, "most", GATEWAY_MATCHES_MAX - 1);
    put_route(s, "one", 1);
    put_route(s, "none", 0);
    expect_told(s, "most", false);
    put_route(s, "last", 1);
    expect_told(s, "last", true);
    expect_told(s, "most", true);
    expect_told(s, "one", true);
    expect_told(s, "none", false);
    controllers_stop(s->controllers);
    controllers_start(s->controllers);
    expect_told(s, "most", true);
    fixture_send(s, fixture_command_on(COMMAND_DELETE, gateway_kind(GATEWAY_ROUTE), "one"));
    expect_told(s, "most", false);
    fixture_close(s);
}

static unsigned pick(struct fixture *s, unsigned count)
{
    return (unsigned)(fixture_random64(s) % count);
}

static void put_random_gateway(struct fixture *s, struct buf *spec)
{
    static const char *const protocols[] = {"HTTP", "HTTP", "HTTP", "HTTP", "HTTPS", "TCP"};
    static const char *const allowed[] = {"'Same'", "'All'",
                                          "'Selector','selector':{'matchLabels':{'open':'1'}}"};
    buf_printf(spec, "{'gatewayClassName':'%s',%s'listeners':[", pick(s, 8) ? "logship" : "other",
               pick(s, 8) ? "" : "'tls':{'backend':{}},");
    for (unsigned i = 0, count = 1 + pick(s, 2); i < count; i++) {
        buf_printf(spec, "%s{'name':'l%u','port':%u,", i ? "," : "", i, 80 + pick(s, 5));
        buf_printf(spec, "'protocol':'%s',", protocols[pick(s, 6)]);
        buf_printf(spec, "'allowedRoutes':{'namespaces':{'from':%s}}}", allowed[pick(s, 3)]);
    }
    buf_puts(spec, "]}");
}

static void put_random_route(struct fixture *s, struct buf *spec)
{
    buf_puts(spec, "{'parentRefs':[");
    for (unsigned i = 0, count = 1 + pick(s, 3); i < count; i++) {
        buf_printf(spec, "%s{'namespace':'default','name':'o%u'", i ? "," : "", pick(s, 4));
        buf_puts(spec, pick(s, 3) ? "}" : ",'sectionName':'l1'}");
    }
    buf_puts(spec, "]}");
}

static void change_at_random(struct fixture *s)
{
    bool route = pick(s, 3);
    const struct kind *kind = gateway_kind(route ? GATEWAY_ROUTE : GATEWAY_GATEWAY);
    mem_auto char *name = mem_printf("o%u", pick(s, route ? 8 : 4));
    buf_auto struct buf spec = BUF_INIT;
    (route ? put_random_route : put_random_gateway)(s, &spec);
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s'},'spec':%s,'status':{}}", name, spec.data);
    if (!pick(s, 8))
        fixture_edit(s, kind_namespace, "default", "metadata.labels",
                     pick(s, 2) ? "{'open':'1'}" : "{'open':'0'}");
    else if (!fixture_has(s, kind, name))
        fixture_create(s, kind, text);
    else if (pick(s, 4))
        assert_int_equal(fixture_edit(s, kind, name, "spec", spec.data).http, 200);
    else
        fixture_delete(s, kind, name);
}

/* A new leader counts routes and assigns ports from scratch, and must find nothing to correct. */
static void statuses_after_random_changes_are_those_of_a_new_leader(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_advance(s, 2000);
    for (unsigned round = 0; round < 120; round++) {
        for (unsigned i = 0, count = 1 + pick(s, 4); i < count; i++) {
            change_at_random(s);
            fixture_advance(s, 50);
        }
        uint64_t before = s->world->revision;
        controllers_stop(s->controllers);
        controllers_start(s->controllers);
        fixture_advance(s, 50);
        assert_true(world_changed(s->world, gateway_kind(GATEWAY_GATEWAY)) <= before);
        assert_true(world_changed(s->world, gateway_kind(GATEWAY_ROUTE)) <= before);
    }
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(routes_tell_of_more_matches_than_are_tried),
        cmocka_unit_test(statuses_follow_the_cluster),
        cmocka_unit_test(grants_get_no_status),
        cmocka_unit_test(statuses_after_random_changes_are_those_of_a_new_leader),
        cmocka_unit_test(gateways_get_their_own_address_while_their_class_names_the_pool),
        cmocka_unit_test(a_mistake_in_the_class_releases_no_address),
        cmocka_unit_test(the_endpoints_of_a_gateway_follow_the_internal_address),
        cmocka_unit_test(the_service_of_a_gateway_follows_it),
        cmocka_unit_test(malformed_certificates_are_told)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
