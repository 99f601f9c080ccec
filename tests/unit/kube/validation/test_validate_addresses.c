/* The strict rules for IP addresses and ranges, and other rules that are on by default only since
 * Kubernetes 1.35 or 1.36, so that the recorded scenarios cannot show them. */
#include "kube/validation/validate_helper.h"

#define BLOCK(cidr)    META "'spec':{'ingress':[{'from':[{'ipBlock':{'cidr':'" cidr "'}}]}]}}"
#define EXTERNAL(ip)   META "'spec':{'ports':[{'port':1}],'externalIPs':['" ip "']}}"
#define NOMINATE(node) META "'spec':{" node GOOD "},'status':{'nominatedNodeName':'n'}}"

static void ambiguous_addresses_are_refused(void **state)
{
    const char *policies = "networkpolicies.networking.k8s.io";
    (void)state;
    assert_cause(policies, BLOCK("10.0.0.0/8"), NULL, "");
    assert_cause(policies, BLOCK("10.0.0.1/8"), NULL, "must not have bits set beyond the prefix");
    assert_cause(policies, BLOCK("10.0.0.0/08"), NULL, "must not have leading 0s");
    assert_cause(policies, BLOCK("::ffff:10.0.0.0/104"), NULL, "IPv4-mapped");
    assert_cause(policies, BLOCK("10.0.0.1/8"), BLOCK("10.0.0.1/8"), "");
    assert_cause("services", EXTERNAL("2001:db8::1"), NULL, "");
    assert_cause("services", EXTERNAL("::ffff:1.2.3.4"), NULL, "IPv4-mapped");
    assert_cause("services", EXTERNAL("::"), NULL, "may not be unspecified");
    assert_cause("services", EXTERNAL("ff02::1"), NULL, "link-local multicast");
}

static void a_bound_pod_is_not_nominated(void **state)
{
    struct causes waiting =
        validated_part("pods", "status", NOMINATE(""), META "'spec':{" GOOD "}}");
    struct causes bound = validated_part("pods", "status", NOMINATE("'nodeName':'m',"),
                                         META "'spec':{'nodeName':'m'," GOOD "}}");
    (void)state;
    assert_int_equal(waiting.count, 0);
    assert_int_equal(bound.count, 1);
    causes_free(&bound);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ambiguous_addresses_are_refused),
        cmocka_unit_test(a_bound_pod_is_not_nominated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
