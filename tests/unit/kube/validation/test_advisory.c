/* Advisory warnings. The differential scenario legacy-behavior compares those for pods and claims with Kubernetes. */
#include "kube/validation/advisory.h"

#include "proto/document_helper.h"

/* `old` is NULL for a new object, and `want` has a line for each warning. */
static void assert_advised(const char *key, const char *object, const char *old, const char *want)
{
    buf_auto struct buf doc = doc_of(object), stored = doc_of(old ? old : "{}"), text = BUF_INIT;
    struct causes causes = {0};
    advisory_find(kind_by_key(str_of(key)), doc_mp(&doc), old ? doc_mp(&stored) : (struct mp){0},
                  false, &causes);
    buf_puts(&text, "");
    for (size_t i = 0; i < causes.count; i++)
        buf_printf(&text, "%s|%s\n", causes.items[i].field, causes.items[i].message);
    causes_free(&causes);
    assert_string_equal(text.data, want);
}

static void a_template_is_advised_on_only_when_the_spec_changes(void **state)
{
    (void)state;
#define SET(replicas)                                                                              \
    "{'spec':{'replicas':" replicas ",'template':{'spec':{'imagePullSecrets':[{}]}}}}"
    assert_advised("replicasets.apps", SET("1"), SET("1"), "");
    assert_advised("replicasets.apps", SET("2"), SET("1"),
                   "spec.template.spec.imagePullSecrets[0].name|invalid empty name \"\"\n");
    assert_advised("pods", "{'spec':{'imagePullSecrets':[{}]}}", "{}", "");
}

static void a_quota_should_request_no_more_than_it_limits(void **state)
{
    (void)state;
    assert_advised("resourcequotas",
                   "{'spec':{'hard':{'cpu':'2','limits.cpu':'1','requests.memory':'1Gi',"
                   "'limits.memory':'1Gi'}}}",
                   NULL, "|ResourceQuota cpu (2) should be less than limits.cpu (1)\n");
}

static void ranges_should_be_canonical(void **state)
{
    (void)state;
    assert_advised("services",
                   "{'spec':{'loadBalancerSourceRanges':['10.0.0.0/8','10.0.0.1/8','FD00::/8']}}",
                   NULL,
                   "spec.loadBalancerSourceRanges[1]|CIDR value \"10.0.0.1/8\" is ambiguous in "
                   "this context (should be \"10.0.0.0/8\" or \"10.0.0.1/32\"?)\n"
                   "spec.loadBalancerSourceRanges[2]|IPv6 CIDR value \"FD00::/8\" should be in RFC "
                   "5952 canonical format (\"fd00::/8\")\n");
}

static void external_addresses_are_deprecated_or_ignored(void **state)
{
    (void)state;
    assert_advised("services", "{'spec':{'externalIPs':['192.0.2.1']}}", NULL,
                   "|spec.externalIPs is deprecated and may no longer be implemented in some "
                   "clusters\n");
    assert_advised("services", "{'spec':{'clusterIP':'None','externalIPs':['192.0.2.1']}}", NULL,
                   "|spec.externalIPs is ignored for headless services\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_template_is_advised_on_only_when_the_spec_changes),
        cmocka_unit_test(a_quota_should_request_no_more_than_it_limits),
        cmocka_unit_test(ranges_should_be_canonical),
        cmocka_unit_test(external_addresses_are_deprecated_or_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
