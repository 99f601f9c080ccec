/* Webhooks and policies of admission: their expressions and conditions. */
#include "kube/validation/validate_helper.h"

#include "base/mem.h"

static const char webhooks[] = "validatingwebhookconfigurations.admissionregistration.k8s.io";

#define HOOK(conditions)                                                                           \
    META "'webhooks':[{'name':'a.b.c','sideEffects':'None','admissionReviewVersions':['v1'],"      \
         "'clientConfig':{'url':'https://x'},'matchConditions':[" conditions "]}]}"
#define WHEN(name, expression) "{'name':'" name "','expression':'" expression "'}"

static void conditions_of_webhooks_are_compiled(void **state)
{
    static const char where[] = "webhooks[0].matchConditions[0].expression|";
    (void)state;
    assert_cause(webhooks,
                 HOOK(WHEN("a", "request.resource.group != \\\"rbac\\\"") "," WHEN(
                     "x.io/b", "authorizer.path(\\\"/a\\\").check(\\\"get\\\").allowed()")),
                 NULL, "");
    assert_cause(webhooks, HOOK(WHEN("a", "object.spec. > 1")), NULL, where);
    struct causes one = validated(webhooks, HOOK(WHEN("a", "bad exp ression")), NULL);
    assert_int_equal(one.count, 1); /* although the message has several lines */
    causes_free(&one);
    assert_cause(webhooks, HOOK(WHEN("a", "params.max > 1")), NULL,
                 "Invalid value: \"params.max > 1\": compilation failed: ERROR: <input>:1:1: "
                 "undeclared reference to 'params'");
    assert_cause(webhooks, HOOK(WHEN("a", "1 + 1")), NULL, "must evaluate to bool");
    assert_cause(webhooks, HOOK(WHEN("a", " ")), NULL,
                 "webhooks[0].matchConditions[0].expression|FieldValueRequired");
}

static void conditions_have_names_of_their_own(void **state)
{
    (void)state;
    assert_cause(webhooks, HOOK(WHEN("a", "true") "," WHEN("a", "true")), NULL,
                 "webhooks[0].matchConditions[1].name|FieldValueDuplicate");
    assert_cause(webhooks, HOOK(WHEN("-", "true")), NULL,
                 "webhooks[0].matchConditions[0].name|FieldValueInvalid");
    buf_auto struct buf many = BUF_INIT;
    for (int i = 0; i < 65; i++) buf_printf(&many, "%s" WHEN("c%d", "true"), i ? "," : "", i);
    mem_auto char *doc = mem_printf(HOOK("%s"), many.data);
    assert_cause(
        webhooks, doc, NULL,
        "webhooks[0].matchConditions|FieldValueTooMany|Too many: 65: must have at most 64");
}

/* --- policies --- */

static const char policies[] = "validatingadmissionpolicies.admissionregistration.k8s.io",
                  mutating[] = "mutatingadmissionpolicies.admissionregistration.k8s.io",
                  bindings[] = "validatingadmissionpolicybindings.admissionregistration.k8s.io";

#define RULE(operation)                                                                            \
    "'matchConstraints':{'resourceRules':[{'apiGroups':['apps'],'apiVersions':['v1'],"             \
    "'operations':['" operation "'],'resources':['deployments']}]}"
#define POLICY(more) META "'spec':{" RULE("CREATE") more "}}"

static void expressions_of_policies_know_parameters_and_variables(void **state)
{
#define PARAMS ",'paramKind':{'apiVersion':'v1','kind':'ConfigMap'}"
    (void)state;
    assert_cause(
        policies,
        POLICY(
            PARAMS
            ",'variables':[{'name':'n','expression':'object.spec.replicas'}],"
            "'matchConditions':[" WHEN(
                "a", "has(params.data)") "],"
                                         "'validations':[{'expression':'variables.n <= "
                                         "params.max','messageEx"
                                         "pression':'string(variables.n)','reason':'Forbidden'}],"
                                         "'auditAnnotations':[{'key':'a','valueExpression':'string("
                                         "1)'}]"),
        NULL, "");
    assert_cause(policies, POLICY(",'validations':[{'expression':'params.a'}]"), NULL,
                 "spec.validations[0].expression|FieldValueInvalid|Invalid value: \"params.a\": "
                 "compilation failed: ERROR: <input>:1:1: undeclared reference to 'params'");
    assert_cause(policies, POLICY(",'matchConditions':[" WHEN("a", "variables.a") "]"), NULL,
                 "undeclared reference to 'variables'");
    assert_cause(policies,
                 POLICY(",'validations':[{'expression':'true','messageExpression':"
                        "'authorizer.path(\\\"/\\\").check(\\\"get\\\").reason()'}]"),
                 NULL, "spec.validations[0].messageExpression|FieldValueInvalid");
}

static void policies_are_complete(void **state)
{
    (void)state;
#define TRUE ",'validations':[{'expression':'true'}]"
    assert_cause(policies, POLICY(""), NULL, "spec.validations|FieldValueRequired");
    assert_cause(policies, META "'spec':{'validations':[{'expression':'true'}]}}", NULL,
                 "spec.matchConstraints|FieldValueRequired");
    assert_cause(policies, POLICY(TRUE ",'variables':[{'name':'in','expression':'1'}]"), NULL,
                 "spec.variables[0].name|FieldValueInvalid|Invalid value: \"in\": must be a valid "
                 "CEL identifier");
    assert_cause(policies, POLICY(TRUE ",'paramKind':{'apiVersion':'a/b/c','kind':'A'}"), NULL,
                 "spec.paramKind.apiVersion|FieldValueInvalid");
    assert_cause(policies,
                 POLICY(TRUE ",'auditAnnotations':[{'key':'/','valueExpression':'null'}]"), NULL,
                 "spec.auditAnnotations[0].key|FieldValueInvalid");
}

static void mutations_have_the_form_of_their_type(void **state)
{
#define CHANGE ",'reinvocationPolicy':'Never','mutations':[{'patchType':'JSONPatch'"
#define PATCH  ",'jsonPatch':{'expression':'[]'}"
    (void)state;
    assert_cause(mutating, POLICY(CHANGE PATCH "}]"), NULL, "");
    assert_cause(mutating, POLICY(CHANGE "}]"), NULL,
                 "spec.mutations[0].jsonPatch|FieldValueRequired");
    assert_cause(mutating, POLICY(CHANGE PATCH ",'applyConfiguration':{'expression':'a'}}]"), NULL,
                 "spec.mutations[0].applyConfiguration|FieldValueInvalid");
    assert_cause(mutating, META "'spec':{" RULE("DELETE") CHANGE PATCH "}]}}", NULL,
                 "spec.matchConstraints.resourceRules.operations|FieldValueNotSupported");
}

static void bindings_say_what_follows(void **state)
{
    (void)state;
#define BINDING(actions, more)                                                                     \
    META "'spec':{'policyName':'p','validationActions':[" actions "]" more "}}"
    assert_cause(bindings, BINDING("'Warn','Audit'", ""), NULL, "");
    assert_cause(bindings, BINDING("", ""), NULL, "spec.validationActions|FieldValueRequired");
    assert_cause(bindings, BINDING("'Warn','Deny'", ""), NULL,
                 "must not contain both Deny and Warn");
    assert_cause(bindings, BINDING("'Deny','Deny'", ""), NULL,
                 "spec.validationActions[1]|FieldValueDuplicate");
    assert_cause(bindings, BINDING("'Deny'", ",'paramRef':{'parameterNotFoundAction':'Deny'}"),
                 NULL, "spec.paramRef|FieldValueRequired");
    assert_cause(bindings,
                 BINDING("'Deny'", ",'paramRef':{'name':'a','selector':{},"
                                   "'parameterNotFoundAction':'Deny'}"),
                 NULL, "spec.paramRef.name|FieldValueForbidden");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(conditions_of_webhooks_are_compiled),
        cmocka_unit_test(conditions_have_names_of_their_own),
        cmocka_unit_test(expressions_of_policies_know_parameters_and_variables),
        cmocka_unit_test(policies_are_complete),
        cmocka_unit_test(mutations_have_the_form_of_their_type),
        cmocka_unit_test(bindings_say_what_follows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
