/* Services of type LoadBalancer get addresses of the pool, each its own. */
#include "actors/controllers/load_balancer/address_pool.h"
#include "actors/fixture.h"
#include "kube/network/network_record.h"

#define SERVICE(name, more)                                                                        \
    "{'metadata':{'name':'" name "'},'spec':{'type':'LoadBalancer','ports':[{'port':80}]" more "}" \
    "}"

static void expect(struct fixture *s, const char *service, const char *ip)
{
    struct object *o = fixture_get(s, kind_service, service);
    struct mp first = mp_at(status_path(o->status, "loadBalancer.ingress"), 0);
    struct str got = mp_str(mp_get(first, "ip"));
    if (!str_is(got, ip)) fail_msg("%s has \"%.*s\", not \"%s\"", service, (int)got.n, got.p, ip);
    assert_int_equal(status_condition_is_true(o->status, LOAD_BALANCER_CONDITION), *ip != '\0');
}

static struct command *pool_command(enum command_op op, const char *addresses)
{
    mem_auto char *json =
        mem_printf("{'metadata':{'name':'load-balancer','namespace':'kube-system'},"
                   "'data':{'addresses':'%s'}}",
                   addresses);
    return fixture_command(op, kind_configmap, json);
}

static void services_get_addresses_of_the_pool(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_service, SERVICE("early", ""));
    fixture_advance(s, 200);
    expect(s, "early", ""); /* without a pool the status is left to others */
    assert_int_equal(fixture_send(s, pool_command(COMMAND_CREATE, "192.0.2.8-192.0.2.9")).http,
                     201);
    fixture_create(s, kind_service, SERVICE("wish", ",'loadBalancerIP':'192.0.2.9'"));
    fixture_create(s, kind_service, SERVICE("class", ",'loadBalancerClass':'example.com/x'"));
    fixture_advance(s, 200);
    expect(s, "early", "192.0.2.8");
    expect(s, "wish", "192.0.2.9");
    expect(s, "class", "");
    fixture_create(s, kind_service, SERVICE("late", ""));
    fixture_advance(s, 200);
    expect(s, "late", "");
    fixture_delete(s, kind_service, "early");
    fixture_advance(s, 3000);
    expect(s, "late", "192.0.2.8");
    assert_int_equal(fixture_send(s, pool_command(COMMAND_UPDATE, "192.0.2.300")).http, 200);
    fixture_advance(s, 3000);
    expect(s, "late", "192.0.2.8"); /* a mistake takes nothing away */
    fixture_close(s);
}

/* An address of the other family would lead nowhere, as the Service has no endpoints there. */
static void an_address_has_the_family_of_the_service(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_send(s, pool_command(COMMAND_CREATE, "fd00::5,192.0.2.8"));
    fixture_create(s, kind_service, SERVICE("web", ",'clusterIP':'10.96.0.20'"));
    fixture_create(s, kind_service,
                   SERVICE("wish", ",'clusterIP':'10.96.0.21','loadBalancerIP':'fd00::5'"));
    fixture_advance(s, 200);
    expect(s, "web", "192.0.2.8");
    expect(s, "wish", "");
    fixture_close(s);
}

static void a_service_of_two_families_gets_an_address_of_each(void **state)
{
    (void)state;
    const struct ip_range ranges[] = {{{4, {10, 9}}, 16}, {{16, {0xfd, 9}}, 108}};
    struct fixture *s =
        fixture_open_as(&fixture_times, &(struct system_options){.service_ranges = ranges,
                                                                 .service_range_count = 2});
    fixture_send(s, pool_command(COMMAND_CREATE, "fd00::5,192.0.2.8-192.0.2.9"));
    fixture_create(s, kind_service, SERVICE("web", ",'ipFamilyPolicy':'RequireDualStack'"));
    fixture_create(s, kind_service, SERVICE("more", ",'ipFamilyPolicy':'RequireDualStack'"));
    fixture_advance(s, 200);
    expect(s, "web", "192.0.2.8");
    struct mp all =
        status_path(fixture_get(s, kind_service, "web")->status, "loadBalancer.ingress");
    assert_true(mp_is(mp_get(mp_at(all, 1), "ip"), "fd00::5"));
    expect(s, "more", "192.0.2.9"); /* the pool has no second address for it */
    fixture_delete(s, kind_service, "web");
    fixture_edit(s, kind_service, "more", "metadata.labels", "{'a':'b'}");
    fixture_advance(s, 3000);
    all = status_path(fixture_get(s, kind_service, "more")->status, "loadBalancer.ingress");
    assert_true(mp_is(mp_get(mp_at(all, 1), "ip"), "fd00::5"));
    fixture_close(s);
}

static void pools_are_walked_from_end_to_end(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        unsigned count; /* 0: it is refused */
    } cases[] = {
        {"192.0.2.1", 1},           {" 192.0.2.0/30,\r\n192.0.2.9-192.0.2.11 ,fd00::1-fd00::4", 11},
        {"10.0.0.255-10.0.1.1", 3}, {"192.0.2.9-192.0.2.1", 0},
        {"192.0.2.1-fd00::1", 0},   {"192.0.2.1;192.0.2.2", 0},
        {"192.0.2.1,192.0.2.1", 2}, {"192.0.2.0/30,192.0.2.2", 5},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct address_pool pool = {0};
        struct error err;
        unsigned n = 0;
        int rc = address_pool_parse(str_of(cases[i].text), &pool, &err);
        assert_int_equal(rc, cases[i].count ? 0 : E_INVALID);
        for (uint8_t size = 4; !rc && size <= 16; size += 12) {
            struct pool_place at = {.ip_size = size};
            while (address_pool_next(&pool, &at) && n++ < 100)
                assert_true(at.ip.size == size && address_pool_contains(&pool, at.ip));
        }
        assert_int_equal(n, cases[i].count);
        address_pool_free(&pool);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(services_get_addresses_of_the_pool),
        cmocka_unit_test(an_address_has_the_family_of_the_service),
        cmocka_unit_test(a_service_of_two_families_gets_an_address_of_each),
        cmocka_unit_test(pools_are_walked_from_end_to_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
