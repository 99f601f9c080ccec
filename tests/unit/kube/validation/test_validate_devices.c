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
                 "spec.devices[1].name|FieldValueDuplicate");
    assert_cause(slices, SLICE(",'nodeName':'m'"), SLICE(",'nodeName':'n'"),
                 "spec.nodeName|FieldValueInvalid|Invalid value: \"m\": field is immutable");
    assert_cause(slices,
                 SLICE(",'allNodes':true,'devices':[{'name':'a','attributes':{'x':{'int':1,'bool':"
                       "true}}}]"),
                 NULL, "exactly one value must be specified");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_claim_asks_for_devices_of_a_class),
        cmocka_unit_test(a_count_fits_the_mode),
        cmocka_unit_test(selectors_know_the_device),
        cmocka_unit_test(a_slice_says_which_nodes_reach_its_devices),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
