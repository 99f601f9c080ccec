/* Addresses and ports of Services: allocated, kept and released. */
#include "actors/fixture.h"

#include "actors/admission/addresses/service_range.h"

#define PORTS               "'ports':[{'port':80,'protocol':'TCP'}]"
#define SERVICE(name, spec) "{'metadata':{'name':'" name "'},'spec':{" spec "}}"

static struct mp spec_of(struct fixture *s, const char *name, const char *field)
{
    struct object *o = fixture_get(s, kind_service, name);
    assert_non_null(o);
    return mp_get(doc_path(o->body, "spec"), field);
}

static void address_of(struct fixture *s, const char *name, char out[64])
{
    struct str text = mp_str(spec_of(s, name, "clusterIP"));
    snprintf(out, 64, "%.*s", (int)text.n, text.p ? text.p : "");
}

static int64_t port_of(struct fixture *s, const char *name, unsigned i)
{
    return mp_i64(mp_get(mp_at(spec_of(s, name, "ports"), i), "nodePort"), 0);
}

static void assert_refused(struct fixture *s, const char *text, int http, const char *message)
{
    struct outcome o = fixture_try_create(s, kind_service, text);
    assert_int_equal(o.http, http);
    assert_string_equal(o.message, message);
}

static void send_create(struct fixture *s, const char *text, struct outcome *out)
{
    struct command *c = fixture_command(COMMAND_CREATE, kind_service, text);
    c->done = fixture_record;
    c->data = out;
    system_send(s->system, c);
    system_turn(s->system, s->now_ms);
}

static int keep_record(void *ctx, struct str record, struct error *err)
{
    (void)err;
    uint64_t n = record.n;
    buf_append(ctx, &n, sizeof n);
    buf_append(ctx, record.p, n);
    return 0;
}

static int next_record(void *ctx, struct str *record, struct error *err)
{
    struct str *rest = ctx;
    uint64_t n;
    if (!rest->n) return error_set(err, E_NOTFOUND, "the end");
    memcpy(&n, rest->p, sizeof n);
    *record = (struct str){rest->p + sizeof n, n};
    *rest = (struct str){rest->p + sizeof n + n, rest->n - sizeof n - n};
    return 0;
}

/* Restores the world from its own keyframe. */
static void reload(struct fixture *s)
{
    buf_auto struct buf records = BUF_INIT;
    struct error err = {0};
    struct world_image *image = world_image_take(s->world);
    assert_int_equal(world_image_write(image, keep_record, &records, &err), 0);
    struct str rest = {records.data, records.len};
    assert_int_equal(world_restore(s->world, image->revision, image->index, image->time_ms,
                                   next_record, &rest, &image->digest, &err),
                     0);
    world_image_free(image);
}

static void every_service_gets_an_address_of_its_own(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    char a[64], b[64];
    fixture_create(s, kind_service, SERVICE("a", PORTS));
    fixture_create(s, kind_service, SERVICE("b", PORTS));
    address_of(s, "a", a);
    address_of(s, "b", b);
    struct ip ip;
    assert_true(ip_parse(str_of(a), &ip) && service_range_offers(service_range_default, ip));
    assert_true(ip_parse(str_of(b), &ip) && service_range_offers(service_range_default, ip));
    assert_string_not_equal(a, b);
    assert_true(mp_is(mp_at(spec_of(s, "a", "clusterIPs"), 0), a));
    assert_int_equal(port_of(s, "a", 0), 0);
    fixture_close(s);
}

static void external_names_and_headless_services_have_no_address(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_service, SERVICE("head", "'clusterIP':'None'," PORTS));
    fixture_create(s, kind_service, SERVICE("name", "'type':'ExternalName','externalName':'a.b'"));
    assert_true(mp_is(spec_of(s, "head", "clusterIP"), "None"));
    assert_int_equal(spec_of(s, "name", "clusterIP").type, MP_END);
    fixture_close(s);
}

static void a_requested_address_must_be_free(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_service, SERVICE("a", "'clusterIP':'10.96.0.11'," PORTS));
    assert_refused(s, SERVICE("b", "'clusterIP':'10.96.0.11'," PORTS), 422,
                   "Service \"b\" is invalid: spec.clusterIPs: Invalid value: "
                   "[\"10.96.0.11\"]: failed to allocate IP 10.96.0.11: "
                   "provided IP is already allocated");
    assert_refused(s, SERVICE("b", "'clusterIP':'10.1.2.3'," PORTS), 422,
                   "Service \"b\" is invalid: spec.clusterIPs: Invalid value: "
                   "[\"10.1.2.3\"]: failed to allocate IP 10.1.2.3: provided "
                   "IP is not in the valid range. The range of valid IPs is 10.96.0.0/12");
    assert_int_equal(fixture_delete(s, kind_service, "a").http, 200);
    fixture_create(s, kind_service, SERVICE("b", "'clusterIP':'10.96.0.11'," PORTS));
    fixture_close(s);
}

static void the_first_address_is_the_masters(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    struct outcome o =
        fixture_try_create(s, kind_service, SERVICE("a", "'clusterIP':'10.96.0.1'," PORTS));
    assert_int_equal(o.http, 422);
    fixture_create(s, kind_service, SERVICE("kubernetes", "'clusterIP':'10.96.0.1'," PORTS));
    o = fixture_try_create(s, kind_service, SERVICE("a", "'clusterIP':'10.96.0.1'," PORTS));
    assert_int_equal(o.http, 422);
    fixture_close(s);
}

static void node_ports_are_allocated_and_shared_by_protocols(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_service,
                   SERVICE("a", "'type':'NodePort','ports':[{'port':53,'protocol':'TCP'},"
                                "{'port':53,'protocol':'UDP'},{'port':80,'protocol':'TCP'}]"));
    int64_t dns = port_of(s, "a", 0), web = port_of(s, "a", 2);
    assert_in_range(dns, 30000, 32767);
    assert_in_range(web, 30000, 32767);
    assert_int_equal(port_of(s, "a", 1), dns);
    assert_int_not_equal(web, dns);
    fixture_create(s, kind_service,
                   SERVICE("b", "'type':'NodePort','ports':[{'port':53,'protocol':'TCP'},"
                                "{'port':53,'protocol':'UDP','nodePort':31053}]"));
    assert_int_equal(port_of(s, "b", 0), 31053);
    assert_refused(s, SERVICE("c", "'type':'NodePort','ports':[{'port':1,'nodePort':31053}]"), 422,
                   "Service \"c\" is invalid: spec.ports[0].nodePort: Invalid value: 31053: "
                   "provided port is already allocated");
    assert_refused(s, SERVICE("c", "'type':'NodePort','ports':[{'port':1,'nodePort':80}]"), 422,
                   "Service \"c\" is invalid: spec.ports[0].nodePort: Invalid value: 80: provided "
                   "port is not in the valid range. The range of valid ports is 30000-32767");
    fixture_close(s);
}

static void a_local_load_balancer_gets_a_port_for_health(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_service,
                   SERVICE("a", "'type':'LoadBalancer','externalTrafficPolicy':'Local'," PORTS));
    int64_t health = mp_i64(spec_of(s, "a", "healthCheckNodePort"), 0);
    assert_in_range(health, 30000, 32767);
    assert_int_not_equal(health, port_of(s, "a", 0));
    char text[200], message[200];
    snprintf(text, sizeof text,
             "{'metadata':{'name':'b'},'spec':{'type':'LoadBalancer','healthCheckNodePort':%d,"
             "'externalTrafficPolicy':'Local'," PORTS "}}",
             (int)health);
    snprintf(message, sizeof message,
             "Internal error occurred: failed to allocate requested HealthCheck NodePort %d: "
             "provided port is already allocated",
             (int)health);
    assert_refused(s, text, 500, message);
    fixture_close(s);
}

/* Both are decided before either is folded. */
static void services_created_together_get_different_numbers(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    s->slow = true;
    struct outcome first = {0}, second = {0};
    send_create(s, SERVICE("a", "'clusterIP':'10.96.7.7'," PORTS), &first);
    send_create(s, SERVICE("b", "'clusterIP':'10.96.7.7'," PORTS), &second);
    assert_true(second.done);
    assert_int_equal(second.http, 422);
    assert_false(first.done);
    s->slow = false;
    fixture_advance(s, 20);
    assert_int_equal(first.http, 201);
    fixture_close(s);
}

static void a_full_range_is_reported(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    char text[200], name[16];
    for (int i = 0; i < SERVICE_PORT_COUNT; i++) {
        snprintf(text, sizeof text,
                 "{'metadata':{'name':'s%d'},'spec':{'type':'NodePort'," PORTS "}}", i);
        fixture_create(s, kind_service, text);
        snprintf(name, sizeof name, "s%d", i);
        bool last = i >= SERVICE_PORT_COUNT - SERVICE_PORT_BAND; /* left for requested ports */
        assert_int_equal(port_of(s, name, 0) < SERVICE_PORT_FIRST + SERVICE_PORT_BAND, last);
    }
    assert_refused(s, SERVICE("x", "'type':'NodePort'," PORTS), 500,
                   "Internal error occurred: failed to allocate a nodePort: range is full");
    assert_int_equal(fixture_delete(s, kind_service, "s77").http, 200);
    fixture_create(s, kind_service, SERVICE("x", "'type':'NodePort'," PORTS));
    fixture_close(s);
}

static void an_update_changes_no_number(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    char before[64], after[64];
    fixture_create(s, kind_service, SERVICE("a", "'type':'NodePort'," PORTS));
    address_of(s, "a", before);
    int64_t port = port_of(s, "a", 0);
    assert_int_equal(fixture_edit(s, kind_service, "a", "spec.sessionAffinity", "'ClientIP'").http,
                     200);
    address_of(s, "a", after);
    assert_string_equal(before, after);
    assert_int_equal(port_of(s, "a", 0), port);
    assert_int_equal(fixture_edit(s, kind_service, "a", "spec.ports",
                                  "[{'port':80,'nodePort':32000},{'port':81}]")
                         .http,
                     200);
    assert_int_equal(port_of(s, "a", 0), 32000);
    assert_in_range(port_of(s, "a", 1), 30000, 32767);
    char again[160];
    snprintf(again, sizeof again,
             "{'metadata':{'name':'b'},'spec':{'type':'NodePort','ports':[{'port':1,"
             "'nodePort':%d}]}}",
             (int)port);
    fixture_create(s, kind_service, again);
    fixture_close(s);
}

static void a_former_load_balancer_loses_its_external_addresses(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_service, SERVICE("a", "'type':'LoadBalancer'," PORTS));
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_service, "a");
    c->status = fixture_doc("{'loadBalancer':{'ingress':[{'ip':'1.2.3.4'}]}}");
    assert_int_equal(fixture_send(s, c).http, 200);
    const char *ingress = "loadBalancer.ingress";
    assert_int_equal(fixture_edit(s, kind_service, "a", "spec.type", "'LoadBalancer'").http, 200);
    assert_int_equal(status_path(fixture_get(s, kind_service, "a")->status, ingress).count, 1);
    assert_int_equal(fixture_edit(s, kind_service, "a", "spec.type", "'ClusterIP'").http, 200);
    assert_int_equal(status_path(fixture_get(s, kind_service, "a")->status, ingress).type, MP_END);
    /* A Service that never was a load balancer keeps its status. */
    c = fixture_command_on(COMMAND_STATUS, kind_service, "a");
    c->status = fixture_doc("{'loadBalancer':{'ingress':[{'ip':'1.2.3.4'}]}}");
    assert_int_equal(fixture_send(s, c).http, 200);
    assert_int_equal(fixture_edit(s, kind_service, "a", "metadata.labels", "{'k':'v'}").http, 200);
    assert_int_equal(status_path(fixture_get(s, kind_service, "a")->status, ingress).count, 1);
    fixture_close(s);
}

/* The API refuses such Services, but logs may hold them. */
static void malformed_services_crash_nothing(void **state)
{
    static const char *const specs[] = {
        "'ports':7", "'type':'NodePort','ports':[1,[],{},{'port':'x'},{'port':'x'}]",
        "'clusterIP':['a']", "'type':'NodePort','ports':[{'nodePort':-1}]",
        "'type':'LoadBalancer','externalTrafficPolicy':'Local','healthCheckNodePort':1e9"};
    (void)state;
    struct fixture *s = fixture_open(NULL);
    for (size_t i = 0; i < sizeof specs / sizeof *specs; i++) {
        mem_auto char *text = mem_printf("{'metadata':{'name':'s%zu'},'spec':{%s}}", i, specs[i]);
        assert_true(fixture_try_create(s, kind_service, text).http >= 201);
    }
    fixture_create(s, kind_service, "{'metadata':{'name':'none'}}");
    fixture_close(s);
}

/* Older logs hold such Services. */
static void a_service_without_an_address_gets_one_with_its_next_update(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_service,
                   SERVICE("a", "'type':'ExternalName','externalName':'a.b'," PORTS));
    assert_int_equal(fixture_edit(s, kind_service, "a", "spec.type", "'ClusterIP'").http, 200);
    assert_int_equal(spec_of(s, "a", "clusterIP").type, MP_STR);
    fixture_close(s);
}

/* The allocations are built anew after a keyframe. */
static void a_keyframe_keeps_the_allocations(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_service, SERVICE("a", "'clusterIP':'10.96.0.11'," PORTS));
    reload(s);
    assert_int_equal(
        fixture_try_create(s, kind_service, SERVICE("b", "'clusterIP':'10.96.0.11'," PORTS)).http,
        422);
    assert_int_equal(fixture_delete(s, kind_service, "a").http, 200);
    fixture_create(s, kind_service, SERVICE("b", "'clusterIP':'10.96.0.11'," PORTS));
    fixture_close(s);
}

/* Both clusters make the same automatic choice, so the first shows which port to request from the second. */
static void an_automatic_port_avoids_the_requested_port_for_health(void **state)
{
    (void)state;
    int requested = 0;
    for (int i = 0; i < 2; i++) {
        struct fixture *s = fixture_open(NULL);
        mem_auto char *text =
            mem_printf(SERVICE("a", "'type':'LoadBalancer','healthCheckNodePort':%d,"
                                    "'externalTrafficPolicy':'Local'," PORTS),
                       requested);
        fixture_create(s, kind_service, text);
        assert_int_not_equal(port_of(s, "a", 0), requested);
        requested = (int)port_of(s, "a", 0);
        fixture_close(s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_service_gets_an_address_of_its_own),
        cmocka_unit_test(external_names_and_headless_services_have_no_address),
        cmocka_unit_test(a_requested_address_must_be_free),
        cmocka_unit_test(the_first_address_is_the_masters),
        cmocka_unit_test(node_ports_are_allocated_and_shared_by_protocols),
        cmocka_unit_test(a_local_load_balancer_gets_a_port_for_health),
        cmocka_unit_test(services_created_together_get_different_numbers),
        cmocka_unit_test(a_full_range_is_reported),
        cmocka_unit_test(an_update_changes_no_number),
        cmocka_unit_test(a_former_load_balancer_loses_its_external_addresses),
        cmocka_unit_test(malformed_services_crash_nothing),
        cmocka_unit_test(a_service_without_an_address_gets_one_with_its_next_update),
        cmocka_unit_test(a_keyframe_keeps_the_allocations),
        cmocka_unit_test(an_automatic_port_avoids_the_requested_port_for_health),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
