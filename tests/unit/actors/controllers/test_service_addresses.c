/* The ServiceCIDR `kubernetes`, and the IPAddresses of Services and of users. */
#include "actors/fixture.h"

#include "actors/admission/addresses/service_range.h"
#include "proto/object/ip_address.h"

#define MANAGED "'labels':{'" IP_ADDRESS_MANAGED_BY "':'" IP_ADDRESS_ALLOCATOR "'}"
#define PARENT  "'spec':{'parentRef':{'resource':'services','namespace':'default','name':'x'}}"

static struct outcome create_service(struct fixture *s, const char *name, const char *ip)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'spec':{'type':'ClusterIP',"
                                     "'clusterIP':'%s','ports':[{'port':80}]}}",
                                     name, ip);
    return fixture_try_create(s, kind_service, text);
}

static bool belongs_to(struct fixture *s, const char *ip, const char *service)
{
    const struct object *o = fixture_get(s, kind_ipaddress, ip);
    return o && mp_is(doc_path(o->body, "spec.parentRef.name"), service);
}

static bool is_ready(struct fixture *s, const char *name, const char *status)
{
    struct mp ready = status_condition(fixture_get(s, kind_servicecidr, name)->status, "Ready");
    return mp_is(mp_get(ready, "status"), status);
}

static void the_default_range_is_restored(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 100);
    assert_true(is_ready(s, "kubernetes", "True"));
    fixture_delete(s, kind_servicecidr, "kubernetes");
    fixture_advance(s, 100);
    assert_true(is_ready(s, "kubernetes", "True"));
    fixture_edit(s, kind_servicecidr, "kubernetes", "spec.cidrs", "['10.96.0.0/12','fd00::/108']");
    fixture_advance(s, 100);
    struct mp ranges = doc_path(fixture_get(s, kind_servicecidr, "kubernetes")->body, "spec.cidrs");
    assert_true(ranges.count == 1 && mp_is(mp_at(ranges, 0), "10.96.0.0/12"));
    fixture_close(s);
}

static void add_range(struct fixture *s, const char *name, const char *range)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s'},'spec':{'cidrs':['%s']}}", name, range);
    fixture_create(s, kind_servicecidr, text);
    fixture_advance(s, 100);
}

/* Creates Services until no address is left, and returns their number. */
static unsigned fill(struct fixture *s, const char *prefix)
{
    for (unsigned n = 0;; n++) {
        mem_auto char *name = mem_printf("%s%u", prefix, n);
        struct outcome got = create_service(s, name, "");
        if (got.http == 201) continue;
        assert_non_null(strstr(got.message, "range is full"));
        return n;
    }
}

static void an_added_range_is_used_when_the_first_is_full(void **state)
{
    (void)state;
    static const struct ip_range range = {{4, {10, 8}}, 29};
    struct fixture *s = fixture_open_as(
        NULL, &(struct system_options){.service_ranges = &range, .service_range_count = 1});
    fixture_advance(s, 100);
    assert_int_equal(fill(s, "a"), 4); /* `kubernetes` and `kube-dns` have the others */
    add_range(s, "single", "10.9.1.1/32");
    add_range(s, "other-family", "fd00::/64");
    assert_int_equal(fill(s, "b"), 0);
    add_range(s, "more", "10.9.0.0/30");
    assert_true(is_ready(s, "more", "True"));
    assert_int_equal(fill(s, "c"), 2);
    add_range(s, "around", "10.9.0.0/29");
    assert_int_equal(fill(s, "d"), 4);
    fixture_delete(s, kind_service, "c0");
    assert_int_equal(fill(s, "e"), 1);
    fixture_close(s);
}

static void a_deleted_range_stays_while_a_service_needs_it(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    add_range(s, "unused", "10.8.0.0/24");
    add_range(s, "small", "10.9.0.0/24");
    assert_int_equal(create_service(s, "a", "10.9.0.7").http, 201);
    fixture_advance(s, 100);
    fixture_delete(s, kind_servicecidr, "unused");
    assert_false(fixture_has(s, kind_servicecidr, "unused"));
    fixture_delete(s, kind_servicecidr, "small");
    fixture_advance(s, 100);
    assert_true(is_ready(s, "small", "False"));
    assert_int_equal(create_service(s, "b", "10.9.0.8").http, 422);
    add_range(s, "large", "10.9.0.0/16");
    fixture_advance(s, 6000);
    assert_false(fixture_has(s, kind_servicecidr, "small"));
    assert_non_null(strstr(create_service(s, "b", "10.9.0.7").message, "already allocated"));
    fixture_delete(s, kind_servicecidr, "large");
    fixture_advance(s, 100);
    assert_true(is_ready(s, "large", "False"));
    fixture_delete(s, kind_service, "a");
    fixture_advance(s, 6000);
    assert_false(fixture_has(s, kind_servicecidr, "large"));
    fixture_close(s);
}

static void a_range_that_overlaps_pods_is_not_used(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_servicecidr,
                   "{'metadata':{'name':'more'},'spec':{'cidrs':['10.244.3.0/24']}}");
    assert_false(is_ready(s, "more", "False"));
    assert_int_equal(create_service(s, "a", "10.244.3.7").http, 422);
    fixture_advance(s, 100);
    assert_true(is_ready(s, "more", "False"));
    assert_int_equal(create_service(s, "a", "10.244.3.7").http, 422);
    fixture_close(s);
}

static void any_address_of_a_large_range_is_given_once(void **state)
{
    (void)state;
    static const struct ip_range range = {{16, {0xfd}}, 64};
    struct fixture *s = fixture_open_as(
        NULL, &(struct system_options){.service_ranges = &range, .service_range_count = 1});
    assert_int_equal(create_service(s, "a", "fd00::ffff:ffff:ffff:ffff").http, 201);
    assert_int_equal(create_service(s, "b", "fd00::ffff:ffff:ffff:ffff").http, 422);
    assert_int_equal(create_service(s, "b", "fd00::1:0:77").http, 201);
    assert_int_equal(create_service(s, "c", "fd00::77").http, 201);
    assert_int_equal(create_service(s, "d", "fd00:0:0:1::77").http, 422);
    fixture_close(s);
}

static void addresses_follow_their_services(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 100);
    assert_true(belongs_to(s, "10.96.0.10", "kube-dns"));
    size_t built_in = world_count(s->world, kind_ipaddress);
    assert_int_equal(create_service(s, "headless", "None").http, 201);
    assert_int_equal(create_service(s, "a", "10.96.0.77").http, 201);
    fixture_advance(s, 100);
    assert_int_equal(world_count(s->world, kind_ipaddress), built_in + 1);
    fixture_delete(s, kind_ipaddress, "10.96.0.77");
    fixture_advance(s, 100);
    assert_true(belongs_to(s, "10.96.0.77", "a"));
    fixture_delete(s, kind_service, "a");
    fixture_create(s, kind_ipaddress, "{'metadata':{'name':'10.96.0.78'," MANAGED "}," PARENT "}");
    fixture_advance(s, 100);
    assert_int_equal(world_count(s->world, kind_ipaddress), built_in);
    fixture_close(s);
}

static void each_family_has_an_address_with_a_canonical_name(void **state)
{
    (void)state;
    struct ip_range ranges[2];
    struct system_options options = {.service_ranges = ranges};
    assert_true(
        service_ranges_parse(STR("10.96.0.0/12,fd00::/108"), ranges, &options.service_range_count));
    struct fixture *s = fixture_open_as(NULL, &options);
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'a'},'spec':{'type':'ClusterIP','ipFamilyPolicy':"
                   "'RequireDualStack','clusterIP':'10.96.0.77','clusterIPs':['10.96.0.77',"
                   "'fd00:0::0077'],'ports':[{'port':80}]}}");
    fixture_advance(s, 100);
    assert_true(belongs_to(s, "10.96.0.77", "a") && belongs_to(s, "fd00::77", "a"));
    struct mp labels = object_labels(fixture_get(s, kind_ipaddress, "fd00::77"));
    assert_true(mp_is(mp_get(labels, IP_ADDRESS_FAMILY), "IPv6"));
    assert_int_equal(
        doc_path(fixture_get(s, kind_servicecidr, "kubernetes")->body, "spec.cidrs").count, 2);
    fixture_close(s);
}

static void an_address_of_a_user_is_reserved(void **state)
{
    (void)state;
    static const char address[] = "{'metadata':{'name':'10.96.0.77'}," PARENT "}";
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_ipaddress, address);
    fixture_advance(s, 100);
    assert_non_null(strstr(create_service(s, "a", "10.96.0.77").message, "already allocated"));
    fixture_delete(s, kind_ipaddress, "10.96.0.77");
    controllers_stop(s->controllers);
    assert_int_equal(create_service(s, "a", "10.96.0.77").http, 201);
    assert_false(fixture_has(s, kind_ipaddress, "10.96.0.77"));
    assert_int_equal(fixture_try_create(s, kind_ipaddress, address).http, 409);
    fixture_close(s);
}

/* The leader in between was of an earlier release, which has no such controller. */
static void a_new_leader_repairs_what_was_missed(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create_service(s, "a", "10.96.0.77");
    create_service(s, "b", "10.96.0.78");
    fixture_advance(s, 100);
    controllers_stop(s->controllers);
    fixture_delete(s, kind_service, "a");
    fixture_delete(s, kind_service, "b");
    assert_int_equal(create_service(s, "c", "10.96.0.77").http, 201);
    controllers_start(s->controllers);
    fixture_advance(s, 100);
    assert_true(belongs_to(s, "10.96.0.77", "c"));
    assert_false(fixture_has(s, kind_ipaddress, "10.96.0.78"));
    fixture_close(s);
}

static void nothing_is_written_until_all_masters_know_the_kinds(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    s->world->format = feature_level(FEATURE_ERASURES);
    system_set_supported_level(s->system, feature_level(FEATURE_ERASURES));
    create_service(s, "a", "10.96.0.77");
    fixture_delete(s, kind_servicecidr, "kubernetes");
    fixture_advance(s, 100);
    assert_false(fixture_has(s, kind_ipaddress, "10.96.0.77"));
    assert_false(fixture_has(s, kind_servicecidr, "kubernetes"));
    system_set_supported_level(s->system, LEVEL_NEWEST);
    fixture_advance(s, 100);
    assert_true(belongs_to(s, "10.96.0.77", "a") && is_ready(s, "kubernetes", "True"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_default_range_is_restored),
        cmocka_unit_test(an_added_range_is_used_when_the_first_is_full),
        cmocka_unit_test(a_deleted_range_stays_while_a_service_needs_it),
        cmocka_unit_test(a_range_that_overlaps_pods_is_not_used),
        cmocka_unit_test(any_address_of_a_large_range_is_given_once),
        cmocka_unit_test(addresses_follow_their_services),
        cmocka_unit_test(each_family_has_an_address_with_a_canonical_name),
        cmocka_unit_test(an_address_of_a_user_is_reserved),
        cmocka_unit_test(a_new_leader_repairs_what_was_missed),
        cmocka_unit_test(nothing_is_written_until_all_masters_know_the_kinds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
