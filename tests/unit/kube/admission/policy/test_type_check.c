#include "kube/admission/policy/types/type_check.h"

#include "proto/document_helper.h"

#define FOR(resources) "'matchConstraints':{'resourceRules':[" resources "]}"
#define RULE(group, version, resource)                                                             \
    "{'apiGroups':['" group "'],'apiVersions':['" version "'],'resources':['" resource "']}"
#define CHECK(expression) "'validations':[{'expression':'" expression "'}]"

static void assert_warnings(const char *spec, const char *want)
{
    struct buf doc buf_auto = doc_of(spec), out buf_auto = BUF_INIT, text buf_auto = BUF_INIT;
    type_check(doc_mp(&doc), NULL, &out);
    assert_true(mp_valid(out.data, out.len));
    buf_puts(&text, "");
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&out), "expressionWarnings"));
         mp_iter_next(&it);)
        buf_printf(&text, "%.*s: %.*s", STR_ARGS(mp_str(mp_get(it.value, "fieldRef"))),
                   STR_ARGS(mp_str(mp_get(it.value, "warning"))));
    if (*want ? !strstr(text.data, want) : text.len)
        fail_msg("\n%s\ngot:\n%s\nwant:\n%s", spec, text.data, want);
}

static void wrong_fields_are_found_before_they_are_used(void **state)
{
    static const struct {
        const char *spec, *want;
    } cases[] = {
        {"{" FOR(RULE("apps", "v1", "deployments")) "," CHECK("object.spec.replicas > 1") "}", ""},
        {"{" FOR(RULE("apps", "v1", "deployments")) "," CHECK(
             "object.spec.replicas > \\\"1\\\"") "}",
         "spec.validations[0].expression: apps/v1, Kind=Deployment: ERROR: <input>:1:22: found no "
         "matching overload for '_>_' applied to '(int, string)'"},
        {"{" FOR(RULE("", "v1", "pods")) "," CHECK("object.spec.replicas > 1") "}",
         "spec.validations[0].expression: /v1, Kind=Pod: ERROR: <input>:1:12: undefined field "
         "'replicas'"},
        /* One line for each kind. */
        {"{" FOR(RULE("apps", "v1", "deployments','statefulsets','daemonsets")) "," CHECK(
             "object.spec.replicas > 1") "}",
         "apps/v1, Kind=DaemonSet: ERROR"},
        {"{" FOR(RULE("", "v1", "pods")) ",'variables':[{'name':'c','expression':'object.spec."
                                         "containers'}]," CHECK(
                                             "variables.c.all(c, c.image > 1)") "}",
         "found no matching overload for '_>_' applied to '(string, int)'"},
        {"{" FOR(RULE("", "v1", "pods")) ",'paramKind':{'apiVersion':'v1','kind':'ConfigMap'}"
                                         "," CHECK("params.nothing == 1") "}",
         "undefined field 'nothing'"},
        /* Types that contain themselves. */
        {"{" FOR(RULE("apiextensions.k8s.io", "v1", "customresourcedefinitions")) "," CHECK(
             "object.spec.versions.all(v, v.schema.openAPIV3Schema.properties.all(k, true))") "}",
         ""},
        {"{" FOR(RULE("", "v1", "pods")) "," CHECK(
             "object.metadata.creationTimestamp.getFullYear() > 2000 && "
             "object.metadata.namespace == \\\"a\\\"") "}",
         ""},
        /* What may be any kind is not checked. */
        {"{" FOR(RULE("*", "v1", "pods")) "," CHECK("object.nothing") "}", ""},
        {"{" FOR(RULE("", "v1", "*")) "," CHECK("object.nothing") "}", ""},
        {"{" FOR(RULE("", "v1", "pods/status")) "," CHECK("object.nothing") "}", ""},
        {"{" FOR(RULE("unknown.io", "v1", "things")) "," CHECK("object.nothing") "}", ""},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_warnings(cases[i].spec, cases[i].want);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wrong_fields_are_found_before_they_are_used),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
