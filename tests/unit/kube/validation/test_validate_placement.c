/* Validation of what decides where a pod lands: scheduling gates, topology spread constraints and
 * the label keys of affinity terms. */
#include "kube/validation/validate_helper.h"

#define PODS(in)   META "'spec':{" GOOD in "}}"
#define SPREAD(in) PODS(",'topologySpreadConstraints':[{'maxSkew':1,'topologyKey':'zone'," in "}]")
#define APART(in)                                                                                  \
    PODS(",'affinity':{'podAntiAffinity':{'requiredDuringSchedulingIgnoredDuringExecution':[{"     \
         "'topologyKey':'zone'," in "}]}}")
#define TERM     "spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0]"
#define STRICT   "'whenUnsatisfiable':'DoNotSchedule'"
#define SELECTED "'labelSelector':{'matchLabels':{'a':'1'}}"

static void new_pods(void **state)
{
    (void)state;
    static const struct {
        const char *pod, *want;
    } cases[] = {
        {PODS(",'schedulingGates':[{'name':'a.b/c'},{'name':'d'}]"), ""},
        {PODS(",'schedulingGates':[{'name':'-'}]"), "spec.schedulingGates[0]|FieldValueInvalid"},
        {PODS(",'schedulingGates':[{'name':'d'},{'name':'d'}]"),
         "spec.schedulingGates[1]|FieldValueDuplicate|Duplicate value: \"d\""},
        {PODS(",'nodeName':'n','schedulingGates':[{'name':'d'}]"),
         "spec.nodeName|FieldValueForbidden|Forbidden: cannot be set until all schedulingGates "
         "have "
         "been cleared"},
        {SPREAD(STRICT ",'minDomains':2,'nodeAffinityPolicy':'Ignore','nodeTaintsPolicy':'Honor'"),
         ""},
        {SPREAD(STRICT ",'minDomains':0"), "Invalid value: 0: must be greater than zero"},
        {SPREAD("'whenUnsatisfiable':'ScheduleAnyway','minDomains':2"),
         "spec.topologySpreadConstraints[0].minDomains|FieldValueInvalid|Invalid value: 2: can "
         "only "
         "use minDomains if whenUnsatisfiable=DoNotSchedule, not ScheduleAnyway"},
        {SPREAD(STRICT ",'nodeTaintsPolicy':'Obey'"),
         "spec.topologySpreadConstraints[0].nodeTaintsPolicy|FieldValueNotSupported|Unsupported "
         "value: \"Obey\": supported values: \"Honor\", \"Ignore\""},
        {SPREAD(STRICT "," SELECTED ",'matchLabelKeys':['b']"), ""},
        {SPREAD(STRICT "," SELECTED ",'matchLabelKeys':['a']"), ""}, /* the pod has no such label */
        {SPREAD(STRICT ",'labelSelector':{'matchLabels':{'a':'1'},'matchExpressions':[{'key':'a',"
                       "'operator':'Exists'}]},'matchLabelKeys':['a']"),
         "spec.topologySpreadConstraints[0][0]|FieldValueInvalid|Invalid value: "
         "\"a\": exists in both matchLabelKeys and labelSelector"},
        {SPREAD(STRICT ",'matchLabelKeys':['a']"), "matchLabelKeys|FieldValueForbidden|Forbidden: "
                                                   "must not be specified when labelSelector is "
                                                   "not set"},
        {APART(SELECTED ",'namespaceSelector':{},'matchLabelKeys':['b'],'mismatchLabelKeys':['c']"),
         ""},
        {APART(SELECTED ",'matchLabelKeys':['b'],'mismatchLabelKeys':['b']"),
         TERM ".matchLabelKeys[0]|FieldValueInvalid|Invalid value: \"b\": exists in both "
              "matchLabelKeys and mismatchLabelKeys"},
        {APART(SELECTED ",'mismatchLabelKeys':['/']"),
         TERM ".mismatchLabelKeys[0]|FieldValueInvalid"},
        {APART("'namespaceSelector':{'matchLabels':{'-':'1'}}"),
         TERM ".namespaceSelector.matchLabels|FieldValueInvalid"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_cause("pods", cases[i].pod, NULL, cases[i].want);
}

#define GATED      ",'schedulingGates':[{'name':'a'},{'name':'b'}]"
#define OPENED     ",'schedulingGates':[{'name':'b'}]"
#define ON(labels) ",'nodeSelector':{" labels "}"
#define NEAR(terms)                                                                                \
    ",'affinity':{'nodeAffinity':{'requiredDuringSchedulingIgnoredDuringExecution':{"              \
    "'nodeSelectorTerms':[" terms "]}}}"
#define HAS(key) "{'key':'" key "','operator':'Exists'}"

static void changes_of_gated_pods(void **state)
{
    (void)state;
    static const struct {
        const char *old, *now, *want;
    } cases[] = {
        {PODS(GATED), PODS(OPENED), ""},
        {PODS(OPENED), PODS(""), ""},
        {PODS(OPENED), PODS(GATED),
         "spec.schedulingGates[0].name|FieldValueForbidden|Forbidden: only deletion is allowed, "
         "but "
         "found new scheduling gate 'a'"},
        {PODS(""), PODS(OPENED), "spec.schedulingGates[0].name|FieldValueForbidden"},
        {PODS(GATED ON("'x':'1'")), PODS(GATED ON("'x':'1','y':'2'")), ""},
        {PODS(GATED), PODS(ON("'x':'1'")), ""},
        {PODS(GATED ON("'x':'1'")), PODS(GATED ON("'x':'2'")),
         "only additions to spec.nodeSelector are allowed (no mutations or deletions)"},
        {PODS(ON("'x':'1'")), PODS(ON("'x':'1','y':'2'")), "spec|FieldValueForbidden"},
        {PODS(GATED), PODS(GATED NEAR("{'matchExpressions':[" HAS("x") "]}")), ""},
        {PODS(GATED NEAR("{'matchExpressions':[" HAS("x") "]}")),
         PODS(GATED NEAR("{'matchExpressions':[" HAS("x") "," HAS("y") "]}")), ""},
        {PODS(GATED NEAR("{'matchExpressions':[" HAS("x") "]}")),
         PODS(GATED NEAR("{'matchExpressions':[" HAS("y") "]}")),
         "nodeSelectorTerms[0]|FieldValueInvalid"},
        {PODS(GATED NEAR("{'matchExpressions':[" HAS("x") "]}")), PODS(GATED),
         "no additions/deletions to non-empty NodeSelectorTerms list are allowed"},
        {PODS(GATED), PODS(GATED ",'affinity':{'podAffinity':{}}"), "spec|FieldValueForbidden"},
        {PODS(""), PODS(NEAR("{'matchExpressions':[" HAS("x") "]}")), "spec|FieldValueForbidden"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_cause("pods", cases[i].now, cases[i].old, cases[i].want);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_pods),
        cmocka_unit_test(changes_of_gated_pods),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
