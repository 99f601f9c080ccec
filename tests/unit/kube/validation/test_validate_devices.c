/* Claims for devices, and what drivers offer. */
#include "kube/validation/validate_helper.h"

static const char claims[] = "resourceclaims.resource.k8s.io",
                  slices[] = "resourceslices.resource.k8s.io";

#define CLAIM(request, more)                                                                       \
    META "'spec':{'devices':{'requests':[{'name':'a'," request "}]" more "}}}"
#define EXACTLY(more) "'exactly':{'deviceClassName':'gpu'" more "}"

static void a_claim_asks_for_devices_of_a_class(void **state)
{
    (void)state;
    assert_cause(claims, CLAIM(EXACTLY(""), ""), NULL, "");
    assert_cause(claims,
                 CLAIM("'firstAvailable':[{'name':'b','deviceClassName':'gpu'}]",
                       ",'config':[{'requests':['a/b'],'opaque':{'driver':'d','parameters':{"
                       "'x':1}}}]"),
                 NULL, "");
    assert_cause(claims, CLAIM("'exactly':{}", ""), NULL,
                 "spec.devices.requests[0].exactly.deviceClassName|FieldValueRequired");
    assert_cause(claims, META "'spec':{'devices':{'requests':[{'name':'a'}]}}}", NULL,
                 "exactly one of `exactly` or `firstAvailable` is required");
    assert_cause(claims,
                 CLAIM(EXACTLY(""), ",'constraints':[{'requests':['c'],'matchAttribute':'a.b/c'}]"),
                 NULL, "spec.devices.constraints[0].requests[0]|FieldValueInvalid");
    assert_cause(claims, CLAIM(EXACTLY(""), ""), CLAIM(EXACTLY(",'count':2"), ""),
                 "spec|FieldValueInvalid");
}

static void a_count_fits_the_mode(void **state)
{
    (void)state;
    assert_cause(claims, CLAIM(EXACTLY(",'allocationMode':'All'"), ""), NULL, "");
    assert_cause(claims, CLAIM(EXACTLY(",'allocationMode':'All','count':1"), ""), NULL,
                 "spec.devices.requests[0].exactly.count|FieldValueInvalid");
    assert_cause(claims, CLAIM(EXACTLY(",'count':-1"), ""), NULL, "must be greater than zero");
}

static void selectors_know_the_device(void **state)
{
#define SELECTED(expression) EXACTLY(",'selectors':[{'cel':{'expression':'" expression "'}}]")
    (void)state;
    assert_cause(claims, CLAIM(SELECTED("device.driver == \\\"a.b\\\""), ""), NULL, "");
    assert_cause(claims, CLAIM(SELECTED("object.spec"), ""), NULL,
                 "undeclared reference to 'object'");
}

static void a_slice_says_which_nodes_reach_its_devices(void **state)
{
#define SLICE(more) META "'spec':{'driver':'d','pool':{'name':'p','resourceSliceCount':1}" more "}}"
    (void)state;
    assert_cause(slices,
                 SLICE(",'nodeName':'n','devices':[{'name':'a','attributes':{'x':{'int':1}}}]"),
                 NULL, "");
    assert_cause(slices, SLICE(""), NULL, "spec|FieldValueRequired");
    assert_cause(slices, SLICE(",'nodeName':'n','allNodes':true"), NULL, "multiple fields are set");
    assert_cause(slices, SLICE(",'nodeName':'n','devices':[{'name':'a'},{'name':'a'}]"), NULL,
                 "spec.devices[1]|FieldValueDuplicate");
    assert_cause(slices, SLICE(",'nodeName':'m'"), SLICE(",'nodeName':'n'"),
                 "spec.nodeName|FieldValueInvalid|Invalid value: \"m\": field is immutable");
    assert_cause(slices,
                 SLICE(",'allNodes':true,'devices':[{'name':'a','attributes':{'x':{'int':1,'bool':"
                       "true}}}]"),
                 NULL, "exactly one value must be specified");
}

static void selectors_are_typed_and_limited_unless_stored(void **state)
{
#define EACH(body) "device.attributes.all(d, " body ")"
    static const char mistyped[] = CLAIM(SELECTED("device.model == 1"), "");
    (void)state;
    assert_cause(claims, mistyped, NULL, "undefined field 'model'");
    assert_cause(claims, mistyped, mistyped, "");
    assert_cause("deviceclasses.resource.k8s.io",
                 META "'spec':{'selectors':[{'cel':{'expression':'device.model'}}]}}",
                 "{'metadata':{'name':'x','annotations':{'expression':'device.model'}},'spec':{}}",
                 "undefined field 'model'");
    assert_cause(claims, CLAIM(SELECTED("device.driver"), ""), NULL, "must evaluate to bool");
    assert_cause(claims, CLAIM(SELECTED("cel.bind(a, device.attributes.d, a.x.contains(a.y))"), ""),
                 NULL, "");
    assert_cause(claims, CLAIM(SELECTED(EACH(EACH(EACH("true")))), ""), NULL, "");
    assert_cause(claims, CLAIM(SELECTED(EACH(EACH(EACH(EACH("true"))))), ""), NULL,
                 "too complex, exceeds cost limit");
}

static void a_request_policy_agrees_with_its_capacity(void **state)
{
    static const struct {
        const char *policy, *cause;
    } cases[] = {
        {"'default':'2','validRange':{'min':'2','max':'8','step':'3'}", ""},
        {"'default':'2','validValues':['1','2']", ""},
        {"'validValues':['1']", "default|FieldValueRequired"},
        {"'default':'1','validValues':['1'],'validRange':{'min':'1'}", "exactly one policy"},
        {"'default':'1','validValues':['2','1']", "sorted in ascending order"},
        {"'default':'1','validValues':['1','1']", "validValues[1]|FieldValueDuplicate"},
        {"'default':'1','validValues':['1','11']", "option is larger than capacity value: 10"},
        {"'default':'3','validValues':['1']", "default value is not valid"},
        {"'default':'1','validRange':{'min':'2'}", "default is less than min: 2"},
        {"'default':'2','validRange':{'min':'2','max':'11'}", "max is larger than capacity"},
        {"'default':'3','validRange':{'min':'2','step':'2'}", "not a multiple of a given step"},
        {"'default':'2','validRange':{'min':'2','step':'9'}", "one step 11 is larger"},
        {"'default':'2','validRange':{'min':'2','step':'0'}", "must not be zero"},
        {"'default':'4','validRange':{'min':'2','step':'-2'}", ""},
    };
    (void)state;
    for (size_t i = 0; i < 2 * COUNT_OF(cases); i++) {
        mem_auto char *slice =
            mem_printf(SLICE(",'nodeName':'n','devices':[{'name':'a','allowMultipleAllocations':%s,"
                             "'capacity':{'m':{'value':'10','requestPolicy':{%s}}}}]"),
                       i % 2 ? "true" : "false", cases[i / 2].policy);
        assert_cause(slices, slice, NULL,
                     i % 2 ? cases[i / 2].cause : "allowMultipleAllocations must be true");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_claim_asks_for_devices_of_a_class),
        cmocka_unit_test(a_count_fits_the_mode),
        cmocka_unit_test(selectors_know_the_device),
        cmocka_unit_test(selectors_are_typed_and_limited_unless_stored),
        cmocka_unit_test(a_request_policy_agrees_with_its_capacity),
        cmocka_unit_test(a_slice_says_which_nodes_reach_its_devices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
