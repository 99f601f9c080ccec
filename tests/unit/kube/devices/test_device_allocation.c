/* What the allocator gives to claims, what it says if nothing fits, and how much work that takes. */
#include "kube/devices/inventory_helper.h"

#define REQUEST(name, more) "{'name':'" name "','exactly':{'deviceClassName':'c'" more "}}"
#define ONE(more)           "'requests':[" REQUEST("r", more) "]"
#define ALL                 ",'allocationMode':'All'"
#define LOCAL(devices)      POOL("p", 0, 1) ON_NODE "'devices':[" devices "]"

static void expect(struct fixture *f, const char *claim, enum device_verdict verdict,
                   const char *text)
{
    const char *got = allocate(f, claim);
    bool agrees = verdict == DEVICES_FIT ? !strcmp(got, text) : strstr(got, text) != NULL;
    if (!agrees || f->outcome.verdict != verdict)
        fail_msg("%s\n got  %d %s\n want %d %s", claim, f->outcome.verdict, got, verdict, text);
}

static void take(struct fixture *f, const char *claim, const char *text)
{
    expect(f, claim, DEVICES_FIT, text);
    device_inventory_occupy(f->inv, doc_mp(&f->allocations[0]));
}

/* Publishes devices with the attributes `index` and `group`. */
static void put_numbered(struct fixture *f, unsigned count, unsigned group_size)
{
    buf_auto struct buf spec = BUF_INIT;
    buf_puts(&spec, POOL("p", 0, 1) ON_NODE "'devices':[");
    for (unsigned i = 0; i < count; i++) {
        separate(&spec);
        buf_printf(&spec, "{'name':'g%u','attributes':{'index':{'int':%u},'group':{'int':%u}}}", i,
                   i, i / group_size);
    }
    buf_putc(&spec, ']');
    put_slice(f, "s", spec.data);
}

static void devices_stay_occupied_until_released(void **state)
{
    struct fixture *f = *state;
    expect(f, ONE(""), DEVICES_NO_MATCH, "no driver has published devices");
    put_numbered(f, 3, 1);
    take(f, ONE(",'count':2"), "r=g0 r=g1");
    expect(f, ONE(ALL), DEVICES_IN_USE, "needs 3 of 3 matching devices but 2 are in use");
    take(f, ONE(ALL ",'adminAccess':true"), "r=g0 r=g1 r=g2");
    take(f, ONE(""), "r=g2");
    put_numbered(f, 3, 1);
    assert_string_equal(f->changes.data, "*+n+n-n-n-");
    put_slice(f, "s", NULL);
    put_numbered(f, 3, 1);
    expect(f, ONE(""), DEVICES_IN_USE, "request \"r\": all 3 matching devices are in use");
    device_inventory_release(f->inv, doc_mp(&f->allocations[0]));
    struct device_counts counts = device_inventory_count(f->inv, istr_of("n"), NULL);
    assert_true(counts.total == 3 && counts.free == 1 && counts.available == 1);
    put_class(f, "c", SELECTOR("false"));
    expect(f, ONE(""), DEVICES_NO_MATCH, "no device matches DeviceClass \"c\"");
    put_class(f, "c", NULL);
    expect(f, ONE(""), DEVICES_CLASS_MISSING, "DeviceClass \"c\" does not exist");
    expect(f, "", DEVICES_FIT, "");
}

static void only_the_complete_newest_generation_counts(void **state)
{
    struct fixture *f = *state;
    put_slice(f, "old", LOCAL("{'name':'old'}"));
    put_slice(f, "b", POOL("p", 1, 2) ON_NODE "'devices':[{'name':'b'}]");
    expect(f, ONE(""), DEVICES_POOL_INCOMPLETE,
           "pool d/p is incomplete: its driver has published 1 of 2");
    put_slice(f, "q", POOL("q", 0, 1) ON_NODE "'devices':[{'name':'q'}]");
    expect(f, ONE(""), DEVICES_FIT, "r=q");
    expect(f, ONE(ALL), DEVICES_POOL_INCOMPLETE, "asks for all devices");
    put_slice(f, "a", POOL("p", 1, 2) ON_NODE "'devices':[{'name':'b'}]");
    expect(f, ONE(ALL), DEVICES_POOL_INVALID, "two devices named \"b\"");
    put_slice(f, "a",
              POOL("p", 1, 2) ON_NODE "'devices':[{'name':'a','consumesCounters':[{'counterSet':'s'"
                                      ",'counters':{'m':{'value':'1'}}}]}]");
    expect(f, ONE(ALL), DEVICES_POOL_INVALID, "unknown counter \"s/m\"");
    put_slice(f, "a", POOL("p", 1, 2) ON_NODE "'devices':[{'name':'a'}]");
    expect(f, ONE(ALL), DEVICES_FIT, "r=a r=b r=q");
}

static void selectors_see_what_they_see_in_kubernetes(void **state)
{
    static const char *const true_ones[] = {
        "device.driver == `d` && !device.allowMultipleAllocations",
        "device.attributes[`d`].model == `a100` && device.attributes[`x.io`].fast",
        "device.attributes[`d`].v.isGreaterThan(semver(`1.9.0`))",
        "device.capacity[`d`].memory == quantity(`1024Mi`)",
        "device.attributes[`none`].size() == 0 && !(`none` in device.attributes)",
        "!has(device.capacity[`none`].x) && device.attributes[`none`].?x.orValue(true)",
        "cel.bind(a, device.attributes[`d`], cel.bind(b, a.model, b + a.model == `a100a100`))",
        "cel.bind(unused, device.attributes[`d`].none, true)",
    };
    struct fixture *f = *state;
    put_slice(
        f, "s",
        LOCAL("{'name':'a','attributes':{'model':{'string':'a100'},'x.io/fast':{'bool':true},"
              "'d/v':{'version':'1.10.0'}},'capacity':{'memory':{'value':'1Gi'}}},{'name':'b'}"));
    for (size_t i = 0; i < COUNT_OF(true_ones); i++) {
        mem_auto char *claim = mem_printf(ONE("," SELECTOR("%s")), true_ones[i]);
        expect(f, claim, DEVICES_FIT, "r=a");
    }
    for (int i = 0; i < 2; i++, device_inventory_sweep(f->inv))
        expect(f, ONE(",'count':2," SELECTOR("device.attributes[`x.io`].fast")),
               DEVICES_SELECTOR_FAILED,
               "selector #0 failed on device d/p/b: CEL runtime error: no such key: fast");
    expect(f, ONE("," SELECTOR("device.attributes.d.model")), DEVICES_SELECTOR_FAILED,
           "could not be converted to bool");
    expect(f,
           "'requests':[{'name':'r','firstAvailable':[{'name':'x','deviceClassName':'c'," SELECTOR(
               "device.attributes.d.none") "},{'name':'y','deviceClassName':'c'}]}]",
           DEVICES_SELECTOR_FAILED, "request \"r/x\"");
    expect(f, ONE("," SELECTOR("device.attributes.d.v == `1.10.0`")), DEVICES_SELECTOR_FAILED,
           "no such overload");
    put_class(f, "c", SELECTOR("device.none"));
    expect(f, ONE(""), DEVICES_SELECTOR_FAILED,
           "of DeviceClass \"c\" failed on device d/p/a: compilation failed");
}

static void shares_are_rounded_up_by_the_policy(void **state)
{
#define MEMORY(amount) ONE(",'capacity':{'requests':{'m':'" amount "'}}")
    struct fixture *f = *state;
    put_slice(f, "s",
              LOCAL("{'name':'a','allowMultipleAllocations':true,'capacity':{'m':{'value':'10Gi',"
                    "'requestPolicy':{'default':'2Gi','validRange':{'min':'2Gi','step':'2Gi','max':"
                    "'6Gi'}}}}}"));
    expect(f, MEMORY("7Gi"), DEVICES_NO_MATCH, "no matching device offers the requested capacity");
    expect(f, MEMORY("-1"), DEVICES_CLAIM_INVALID, "negative capacity");
    take(f, MEMORY("3Gi"), "r=a");
    take(f, MEMORY("3Gi"), "r=a");
    struct mp result = mp_at(mp_path(doc_mp(&f->allocations[0]), "devices.results"), 0);
    assert_doc(mp_get(result, "consumedCapacity"), "{'m':'4Gi'}");
    assert_int_equal(mp_str(mp_get(result, "shareID")).n, UID_TEXT - 1);
    expect(f, MEMORY("3Gi"), DEVICES_NO_CAPACITY, "too little capacity left");
    take(f, ONE(""), "r=a");
    put_slice(f, "s", LOCAL("{'name':'a'}"));
    expect(f, ONE(""), DEVICES_IN_USE, "the only matching device is in use");
}

static void shares_may_be_fractions(void **state)
{
    struct fixture *f = *state;
    put_slice(
        f, "s",
        LOCAL("{'name':'a','allowMultipleAllocations':true,'capacity':{'m':{'value':'1',"
              "'requestPolicy':{'default':'100m','validRange':{'min':'100m','step':'200m'}}}}}"));
    take(f, MEMORY("0.55"), "r=a");
    struct mp result = mp_at(mp_path(doc_mp(&f->allocations[0]), "devices.results"), 0);
    assert_doc(mp_get(result, "consumedCapacity"), "{'m':'700m'}");
    expect(f, MEMORY("301m"), DEVICES_NO_CAPACITY, "too little capacity left");
    take(f, MEMORY("300m"), "r=a");
}

static void a_negative_step_rounds_up_too(void **state)
{
    struct fixture *f = *state;
    put_slice(f, "s",
              LOCAL("{'name':'a','allowMultipleAllocations':true,'capacity':{'m':{'value':'9',"
                    "'requestPolicy':{'default':'1','validRange':{'min':'1','step':'-3'}}}}}"));
    take(f, MEMORY("2"), "r=a");
    struct mp result = mp_at(mp_path(doc_mp(&f->allocations[0]), "devices.results"), 0);
    assert_doc(mp_get(result, "consumedCapacity"), "{'m':'4'}");
}

static void the_taint_of_a_rule_can_be_tolerated(void **state)
{
    struct fixture *f = *state;
    doc_auto struct doc *rule = body_with(
        "spec",
        "'deviceSelector':{'driver':'d','device':'a'},'taint':{'key':'k','effect':'NoSchedule'}");
    put_slice(f, "s", LOCAL("{'name':'a'},{'name':'b'}"));
    device_inventory_set_rule(f->inv, STR("r"), rule);
    expect(f, ONE(""), DEVICES_FIT, "r=b");
    expect(f, ONE(ALL), DEVICES_TAINTED, "an untolerated taint (k)");
    expect(f, ONE(",'tolerations':[{'key':'k','operator':'Exists'}]"), DEVICES_FIT, "r=a");
}

static void an_allocation_has_its_configuration_and_nodes(void **state)
{
#define RACK                                                                                       \
    "'nodeSelector':{'nodeSelectorTerms':[{'matchExpressions':[{'key':'rack','operator':'Exists'}" \
    "]}]}"
#define OPAQUE "'opaque':{'driver':'d','parameters':{}}"
    struct fixture *f = *state;
    put_class(f, "c", "'config':[{" OPAQUE "}]");
    put_slice(f, "s",
              POOL("p", 0, 1) "'perDeviceNodeSelection':true,'devices':[{'name':'a'," RACK
                              "},{'name':'b'," RACK
                              "},{'name':'c','nodeName':'n'},{'name':'d','allNodes':true}]");
    expect(f, ONE(ALL), DEVICES_FIT, "r=c r=d");
    assert_doc(mp_path(doc_mp(&f->allocations[0]), "nodeSelector.nodeSelectorTerms"),
               "[{'matchFields':[{'key':'metadata.name','operator':'In','values':['n']}]}]");
    use_node(f, "m", "");
    expect(f, ONE(ALL), DEVICES_FIT, "r=d");
    assert_int_equal(mp_get(doc_mp(&f->allocations[0]), "nodeSelector").type, MP_END);
    use_node(f, "m", "'labels':{'rack':'1'}");
    expect(
        f,
        "'requests':[" REQUEST(
            "q", "") ",{'name':'r','firstAvailable':[{'name':'x','deviceClassName':'c','count':3},"
                     "{'name':'y','deviceClassName':'c'}]}],'config':[{'requests':['r/x']," OPAQUE
                     "},{'requests':['r']," OPAQUE "}]",
        DEVICES_FIT, "q=a r/y=b");
    assert_int_equal(f->outcome.fallbacks, 1);
    assert_doc(doc_mp(&f->allocations[0]),
               "{'devices':{'results':[{'request':'q','driver':'d','pool':'p','device':'a'},"
               "{'request':'r/y','driver':'d','pool':'p','device':'b'}],"
               "'config':[{'source':'FromClass','requests':['q','r/y']," OPAQUE "},"
               "{'source':'FromClaim','requests':['r']," OPAQUE "}]}," RACK
               ",'allocationTimestamp':'1970-01-01T00:00:00Z'}");
}

static void devices_that_make_a_pod_wait_come_last(void **state)
{
    struct fixture *f = *state;
    put_slice(f, "a",
              LOCAL("{'name':'a','bindingConditions':['up'],'bindingFailureConditions':['down']}"));
    put_slice(
        f, "b",
        POOL("q", 0, 1) ON_NODE
        "'devices':[{'name':'b'},{'name':'t','taints':[{'key':'hot','effect':'NoSchedule'}]}]");
    expect(f, ONE(ALL), DEVICES_TAINTED, "1 has an untolerated taint (hot)");
    expect(f, ONE(",'count':2"), DEVICES_FIT, "r=b r=a");
    struct mp result = mp_at(mp_path(doc_mp(&f->allocations[0]), "devices.results"), 1);
    assert_doc(mp_get(result, "bindingFailureConditions"), "['down']");
}

/* Expects a verdict for many equal requests. If `each_matches` is set, each wants its devices from one group. */
static void expect_many(struct fixture *f, unsigned requests, unsigned count, bool each_matches,
                        const char *constraint, enum device_verdict verdict)
{
    buf_auto struct buf claim = BUF_INIT;
    buf_puts(&claim, "'requests':[");
    for (unsigned i = 0; i < requests; i++) {
        separate(&claim);
        buf_printf(&claim, REQUEST("r%u", ",'count':%u"), i, count);
    }
    buf_printf(&claim, "],'constraints':[%s", constraint);
    for (unsigned i = 0; each_matches && i < requests; i++) {
        separate(&claim);
        buf_printf(&claim, "{'requests':['r%u'],'matchAttribute':'d/group'}", i);
    }
    buf_putc(&claim, ']');
    expect(f, claim.data, verdict, "");
}

static void hopeless_claims_are_not_exponential(void **state)
{
    struct fixture *f = *state;
    put_numbered(f, 31, 2);
    expect(f, ONE(",'count':32"), DEVICES_TOO_FEW, "needs 32 devices but only 31 match");
    expect(f, ONE(",'count':33"), DEVICES_CLAIM_INVALID, "at most 32 devices");
    expect_many(f, 32, 1, false, "", DEVICES_CONFLICT);
    expect_many(f, 17, 1, false, "{'distinctAttribute':'d/group'}", DEVICES_CONSTRAINT);
    expect_many(f, 8, 3, false, "{'requests':['r7'],'matchAttribute':'d/group'}",
                DEVICES_CONSTRAINT);
    put_numbered(f, 128, 16);
    expect(f, ONE(ALL), DEVICES_TOO_MANY, "needs 128 devices");
    expect_many(f, 17, 1, false, "{'matchAttribute':'d/group'}", DEVICES_CONSTRAINT);
    put_numbered(f, 21, 3);
    expect_many(f, 8, 2, true, "", DEVICES_CONSTRAINT);
    put_numbered(f, 45, 3);
    expect_many(f, 16, 2, true, "", DEVICES_TOO_COMPLEX);
    assert_true(f->longest < 1100000);
}

static void a_late_request_gets_the_devices_that_only_it_can_use(void **state)
{
    struct fixture *f = *state;
    put_numbered(f, 128, 16);
    allocate(f, "'requests':[" REQUEST("any", ",'count':16") "," REQUEST(
                    "first", ",'count':16," SELECTOR("device.attributes.d.group == 0")) "]");
    assert_true(str_starts(buf_str(&f->text), "any=g16 "));
}

static void expensive_selectors_take_turns_and_run_once(void **state)
{
#define TEN(body) "[0,1,2,3,4,5,6,7,8,9].all(x, " body ")"
    static const char claim[] = ONE("," SELECTOR(TEN(TEN(TEN(TEN("x >= 0"))))));
    struct fixture *f = *state;
    put_numbered(f, 6, 1);
    expect(f, claim, DEVICES_FIT, "r=g0");
    assert_true(f->calls >= 3 && f->longest < 300000);
    put_numbered(f, 5, 1);
    expect(f, claim, DEVICES_FIT, "r=g0");
    assert_true(f->calls == 1 && f->longest < 300);
    put_numbered(f, 1, 1);
    expect(f, ONE("," SELECTOR(TEN(TEN(TEN(TEN(TEN(TEN("x >= 0")))))))), DEVICES_SELECTOR_FAILED,
           "cost limit exceeded");
}

static void results_survive_a_full_cache(void **state)
{
    struct fixture *f = *state;
    put_numbered(f, 32, 1);
    for (unsigned i = 0; i < 320; i++) {
        mem_auto char *claim =
            mem_printf(ONE("," SELECTOR("device.attributes.d.index == %u %% 32")), i % 300);
        mem_auto char *text = mem_printf("r=g%u", i % 300 % 32);
        expect(f, claim, DEVICES_FIT, text);
    }
}

static void a_search_reads_only_as_many_slices_as_it_needs(void **state)
{
#define SAME_GROUP "'constraints':[{'matchAttribute':'d/group'}],"
    struct fixture *f = *state;
    use_node(f, "n", "'labels':{'near':''}");
    /* The node does not reach the first two slices. Only g102 and g599 are in the same group. */
    for (unsigned i = 100; i < 600; i++) {
        mem_auto char *name = mem_printf("s%u", i);
        mem_auto char *spec = mem_printf(
            POOL("p%u", 1, 1) "'nodeSelector':{'nodeSelectorTerms':[{'matchExpressions':["
                              "{'key':'%s','operator':'Exists'}]}]},'devices':[{'name':'g%u',"
                              "'allowMultipleAllocations':true,'attributes':{'group':{'int':%u}}}]",
            i, i < 102 ? "far" : "near", i, i == 102 ? 599 : i);
        put_slice(f, name, spec);
    }
    expect(f, ONE(""), DEVICES_FIT, "r=g102");
    assert_true(f->longest < 5000);
    expect(f, SAME_GROUP ONE(",'count':2"), DEVICES_FIT, "r=g102 r=g599");
    expect(f,
           SAME_GROUP
           "'requests':[{'name':'r','firstAvailable':["
           "{'name':'two','deviceClassName':'c','count':2},{'name':'one','deviceClassName':'c'}]}]",
           DEVICES_FIT, "r/two=g102 r/two=g599");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST(devices_stay_occupied_until_released),
        FIXTURE_TEST(only_the_complete_newest_generation_counts),
        FIXTURE_TEST(selectors_see_what_they_see_in_kubernetes),
        FIXTURE_TEST(shares_are_rounded_up_by_the_policy),
        FIXTURE_TEST(shares_may_be_fractions),
        FIXTURE_TEST(a_negative_step_rounds_up_too),
        FIXTURE_TEST(the_taint_of_a_rule_can_be_tolerated),
        FIXTURE_TEST(an_allocation_has_its_configuration_and_nodes),
        FIXTURE_TEST(devices_that_make_a_pod_wait_come_last),
        FIXTURE_TEST(hopeless_claims_are_not_exponential),
        FIXTURE_TEST(a_late_request_gets_the_devices_that_only_it_can_use),
        FIXTURE_TEST(expensive_selectors_take_turns_and_run_once),
        FIXTURE_TEST(results_survive_a_full_cache),
        FIXTURE_TEST(a_search_reads_only_as_many_slices_as_it_needs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
