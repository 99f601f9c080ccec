/* Which IP families and addresses Services get, and how they may change. */
#include "actors/fixture.h"

#include "actors/admission/addresses/service_families.h"
#include "actors/admission/addresses/service_range.h"
#include "base/map.h"

#define V4   "'clusterIP':'10.9.0.50','clusterIPs':['10.9.0.50']"
#define V6   "'clusterIP':'fd09::50','clusterIPs':['fd09::50']"
#define BOTH "'clusterIP':'10.9.0.50','clusterIPs':['10.9.0.50','fd09::50']"
#define DUAL BOTH ",'ipFamilies':['IPv4','IPv6'],"
#define NONE "'clusterIP':'None','clusterIPs':['None']"
#define POD  ",'selector':{'a':'b'}"
#define ONE  V4 ",'ipFamilies':['IPv4'],'ipFamilyPolicy':'SingleStack'"

/* What the families are after a Service was created or changed, or why it is refused. */
static const struct {
    const char *cluster; /* its families, the default one first */
    const char *old;     /* NULL: a new Service */
    const char *now;
    const char *want;
} cases[] = {
    {"4", NULL, "", "SingleStack IPv4"},
    {"6", NULL, "", "SingleStack IPv6"},
    {"46", NULL, "", "SingleStack IPv4"},
    {"64", NULL, "", "SingleStack IPv6"},
    {"46", NULL, "'ipFamilies':['IPv6']", "SingleStack IPv6"},
    {"46", NULL, V6, "SingleStack IPv6 fd09::50"},
    {"46", NULL, "'ipFamilyPolicy':'PreferDualStack'", "PreferDualStack IPv4 IPv6"},
    {"46", NULL, "'ipFamilyPolicy':'PreferDualStack','ipFamilies':['IPv6']",
     "PreferDualStack IPv6 IPv4"},
    {"46", NULL, "'ipFamilyPolicy':'RequireDualStack'," V6, "RequireDualStack IPv6 IPv4 fd09::50"},
    {"4", NULL, "'ipFamilyPolicy':'PreferDualStack'", "PreferDualStack IPv4"},
    {"4", NULL, "'ipFamilyPolicy':'RequireDualStack'",
     "spec.ipFamilyPolicy: \"RequireDualStack\": this cluster is not configured for dual-stack "
     "services"},
    {"4", NULL, "'ipFamilies':['IPv6']",
     "spec.ipFamilies[0]: \"IPv6\": not configured on this cluster"},
    {"4", NULL, V6, "spec.clusterIPs[0]: [\"fd09::50\"]: IPv6 is not configured on this cluster"},
    {"46", NULL, "'ipFamilies':['IPv4','IPv6']",
     "spec.ipFamilyPolicy: \"SingleStack\": must be 'RequireDualStack' or 'PreferDualStack' when "
     "multiple IP families are specified"},
    {"46", NULL, BOTH,
     "spec.ipFamilyPolicy: \"SingleStack\": must be 'RequireDualStack' or 'PreferDualStack' when "
     "multiple cluster IPs are specified"},
    /* headless */
    {"46", NULL, NONE POD, "SingleStack IPv4 None"},
    {"46", NULL, NONE POD ",'ipFamilyPolicy':'PreferDualStack'", "PreferDualStack IPv4 IPv6 None"},
    {"4", NULL, NONE, "RequireDualStack IPv4 IPv6 None"},
    {"4", NULL, NONE POD ",'ipFamilyPolicy':'RequireDualStack'",
     "spec.ipFamilyPolicy: \"RequireDualStack\": this cluster is not configured for dual-stack "
     "services"},
    {"46", NONE POD ",'ipFamilies':['IPv4']", NONE POD ",'ipFamilies':['IPv6']",
     "SingleStack IPv6 None"},
    /* from one family to two */
    {"46", V4, V4, "SingleStack IPv4 10.9.0.50"}, /* older than the fields */
    {"46", ONE, V4 ",'ipFamilies':['IPv4'],'ipFamilyPolicy':'PreferDualStack'",
     "PreferDualStack IPv4 IPv6 10.9.0.50"},
    {"46", ONE, V4 ",'ipFamilies':['IPv4','IPv6'],'ipFamilyPolicy':'RequireDualStack'",
     "RequireDualStack IPv4 IPv6 10.9.0.50"},
    {"46", ONE, V4 ",'ipFamilies':['IPv6','IPv4'],'ipFamilyPolicy':'RequireDualStack'",
     "spec.ipFamilies[0]: \"IPv6\": may not change once set"},
    {"46", ONE, "'clusterIP':'10.9.0.51','clusterIPs':['10.9.0.51']",
     "spec.clusterIPs[0]: [\"10.9.0.51\"]: may not change once set"},
    /* from two families to one */
    {"46", DUAL "'ipFamilyPolicy':'RequireDualStack'", DUAL "'ipFamilyPolicy':'SingleStack'",
     "SingleStack IPv4 10.9.0.50"},
    {"46", DUAL "'ipFamilyPolicy':'PreferDualStack'", V4 ",'ipFamilies':['IPv4']",
     "spec.ipFamilyPolicy: \"PreferDualStack\": must be 'SingleStack' to release the secondary "
     "cluster IP"},
    {"46", DUAL "'ipFamilyPolicy':'PreferDualStack'", BOTH ",'ipFamilies':['IPv4']",
     "spec.ipFamilyPolicy: \"PreferDualStack\": must be 'SingleStack' to release the secondary IP "
     "family"},
    {"46", DUAL "'ipFamilyPolicy':'RequireDualStack'", BOTH,
     "RequireDualStack IPv4 IPv6 10.9.0.50 fd09::50"},
    {"46", DUAL "'ipFamilyPolicy':'RequireDualStack'",
     "'clusterIP':'10.9.0.50','clusterIPs':['10.9.0.50','fd09::51'],"
     "'ipFamilies':['IPv4','IPv6']",
     "spec.clusterIPs[1]: [\"10.9.0.50\",\"fd09::51\"]: may not change once set"},
    /* The cluster has gained or lost a family: only a change of these fields matters. */
    {"46", V4 ",'ipFamilies':['IPv4'],'ipFamilyPolicy':'PreferDualStack'",
     V4 ",'ipFamilies':['IPv4'],'ipFamilyPolicy':'PreferDualStack'",
     "PreferDualStack IPv4 10.9.0.50"},
    {"4", DUAL "'ipFamilyPolicy':'PreferDualStack'", DUAL "'ipFamilyPolicy':'PreferDualStack'",
     "PreferDualStack IPv4 IPv6 10.9.0.50 fd09::50"},
    /* An omitted policy is kept, and one that was lost is restored. */
    {"46", DUAL "'ipFamilyPolicy':'PreferDualStack'", DUAL "'selector':{}",
     "PreferDualStack IPv4 IPv6 10.9.0.50 fd09::50"},
    {"46", DUAL "'selector':{}", DUAL "'selector':{}",
     "PreferDualStack IPv4 IPv6 10.9.0.50 fd09::50"},
    {"46", "'type':'ExternalName'", "", "SingleStack IPv4"},
};

static struct doc *families_of(const char *spec, struct service_families *out)
{
    mem_auto char *json = mem_printf("{%s}", spec);
    struct doc *d = fixture_doc(json);
    service_families_read(doc_root(d), out);
    return d;
}

static void families_follow_the_rules(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct service_families now, old;
        struct families_fault fault;
        uint8_t cluster[2];
        unsigned count = (unsigned)strlen(cases[i].cluster);
        for (unsigned k = 0; k < count; k++) cluster[k] = cases[i].cluster[k] == '4' ? 4 : 16;
        struct doc *docs[] = {families_of(cases[i].now, &now),
                              families_of(cases[i].old ? cases[i].old : "", &old)};
        buf_auto struct buf got = BUF_INIT;
        if (service_families_settle(&now, cases[i].old ? &old : NULL, cluster, count, &fault)) {
            buf_printf(&got, "%.*s", (int)now.policy.n, now.policy.p);
            for (unsigned k = 0; k < now.family_count; k++)
                buf_printf(&got, " %s", service_family_name(now.families[k]));
            for (unsigned k = 0; k < now.ip_count; k++)
                buf_printf(&got, " %.*s", (int)now.ips[k].n, now.ips[k].p);
        } else {
            buf_printf(&got, "%s: %s: %s", fault.field, fault.value, fault.why);
        }
        if (strcmp(got.data, cases[i].want) != 0)
            fail_msg("%s: from {%s} to {%s}:\n%s\nnot\n%s", cases[i].cluster,
                     cases[i].old ? cases[i].old : "nothing", cases[i].now, got.data,
                     cases[i].want);
        doc_unref(docs[0]);
        doc_unref(docs[1]);
    }
}

static void ranges_have_limits(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        uint32_t size, band; /* 0: refused */
    } ranges[] = {{"10.96.0.0/12", (1 << 20) - 2, 256},
                  {"10.96.0.0/11", (1 << 20) - 2, 256},
                  {"10.9.0.0/24", 254, 16},
                  {"10.9.0.0/28", 14, 0},
                  {"10.9.0.0/29", 6, 0},
                  {"10.9.0.0/30", 0, 0},
                  {"fd09::/108", (1 << 20) - 1, 256},
                  {"fd09::/64", (1 << 20) - 1, 256},
                  {"fd09::/63", 0, 0},
                  {"fd09::/120,10.9.0.0/16", 255, 16},
                  {"10.9.0.0/16,10.10.0.0/16", 0, 0},
                  {"10.9.0.0", 0, 0}};
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++) {
        struct ip_range got[2];
        unsigned count;
        assert_int_equal(service_ranges_parse(str_of(ranges[i].text), got, &count),
                         ranges[i].size != 0);
        if (!ranges[i].size) continue;
        uint32_t size = service_range_size(got[0]);
        assert_int_equal(size, ranges[i].size);
        assert_int_equal(service_range_band(got[0]), ranges[i].band);
        for (uint32_t n = 0; n < size; n += size - 1) { /* the first and the last one */
            assert_int_equal(service_address_index(got[0], ip_range_at(got[0], n + 1)), n);
        }
        assert_int_equal(service_address_index(got[0], got[0].first), NUMBER_POOL_NONE);
        assert_int_equal(service_address_index(got[0], ip_range_at(got[0], size + 1)),
                         NUMBER_POOL_NONE);
        assert_false(service_range_offers(got[0], got[0].first));
        assert_int_equal(service_range_offers(got[0], ip_range_last(got[0])),
                         got[0].first.size == 16);
    }
}

/* --- random Services of both families in small ranges --- */

enum { SERVICES = 40, STEPS = 600 };

static unsigned check_addresses(struct fixture *s)
{
    struct map seen = {0};
    unsigned total = 0;
    for (struct actor *a = world_first(s->world, kind_service, NULL); a; a = world_next(a, NULL)) {
        struct mp spec = doc_path(a->object->body, "spec"), ips = mp_get(spec, "clusterIPs"),
                  families = mp_get(spec, "ipFamilies");
        assert_int_equal(ips.count, families.count);
        assert_true(mp_same(mp_at(ips, 0), mp_get(spec, "clusterIP")));
        for (uint32_t i = 0; i < ips.count; i++, total++) {
            struct str ip = mp_str(mp_at(ips, i));
            assert_int_equal(memchr(ip.p, ':', ip.n) != NULL, mp_is(mp_at(families, i), "IPv6"));
            assert_null(map_put(&seen, ip.p, ip.n, a));
        }
    }
    map_free(&seen);
    return total;
}

static void step(struct fixture *s)
{
    static const char *const policies[] = {"SingleStack", "PreferDualStack", "RequireDualStack"};
    const char *policy = policies[fixture_random64(s) % 3];
    unsigned n = (unsigned)(fixture_random64(s) % SERVICES);
    mem_auto char *name = mem_printf("s%u", n);
    struct object *o = fixture_get(s, kind_service, name);
    if (o && fixture_random64(s) % 2) {
        assert_int_equal(fixture_delete(s, kind_service, name).http, 200);
    } else if (o) {
        mem_auto char *value = mem_printf("'%s'", policy);
        fixture_edit(s, kind_service, name, "spec.ipFamilyPolicy", value); /* full: refused */
    } else {
        mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'spec':{'ipFamilyPolicy':'%s',"
                                         "'ports':[{'port':80}]}}",
                                         name, policy);
        fixture_try_create(s, kind_service, text);
    }
}

static void no_two_services_share_an_address(void **state)
{
    (void)state;
    const struct ip_range ranges[] = {{{4, {10, 9}}, 27}, {{16, {0xfd, 9}}, 123}};
    for (uint64_t seed = 1; seed <= 5; seed++) {
        struct fixture *s = fixture_open_as(
            NULL, &(struct system_options){.service_ranges = ranges, .service_range_count = 2});
        unsigned most = 0;
        s->seed = seed;
        for (unsigned i = 0; i < STEPS; i++) {
            step(s);
            unsigned total = check_addresses(s);
            if (total > most) most = total;
        }
        assert_true(most > 40); /* of 60: nothing leaks */
        fixture_close(s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(families_follow_the_rules),
        cmocka_unit_test(ranges_have_limits),
        cmocka_unit_test(no_two_services_share_an_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
