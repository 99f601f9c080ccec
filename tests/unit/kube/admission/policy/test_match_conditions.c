#include "kube/admission/policy/match_conditions.h"

#include "kube/admission/policy/policy_helper.h"

#define WHEN(expression) "{'name':'c','expression':'" expression "'}"
#define NO_KEY           "object.nothing == 1"
#define NO_KEY_ERROR     "expression 'object.nothing == 1' resulted in error: no such key: nothing"

static enum match_result match(const char *list, const struct policy_input *in, struct error *err)
{
    struct buf doc buf_auto = doc_of(list);
    struct match_conditions *m = match_conditions_compile(doc_mp(&doc), err);
    if (!m) assert_int_equal(err->code, 0);
    enum match_result result = match_conditions_evaluate(m, in, err);
    match_conditions_free(m);
    return result;
}

static void any_false_skips_and_errors_count_else(void **state)
{
    static const struct {
        const char *list;
        enum match_result result;
        const char *error;
    } cases[] = {
        {"[]", MATCH_YES, ""},
        {"[" WHEN("true") "]", MATCH_YES, ""},
        {"[" WHEN("object.spec.replicas == 3") "," WHEN("oldObject.spec.replicas == 1") "]",
         MATCH_YES, ""},
        {"[" WHEN("true") "," WHEN("false") "]", MATCH_NO, ""},
        {"[" WHEN(NO_KEY) "," WHEN("false") "]", MATCH_NO, ""},
        {"[" WHEN("false") "," WHEN(NO_KEY) "]", MATCH_NO, ""},
        {"[" WHEN("true") "," WHEN(NO_KEY) "]", MATCH_ERROR, NO_KEY_ERROR},
        {"[" WHEN(NO_KEY) "," WHEN(NO_KEY) "]", MATCH_ERROR,
         "[" NO_KEY_ERROR ", " NO_KEY_ERROR "]"},
        {"[" WHEN("1 +") "]", MATCH_ERROR,
         "compilation error: compilation failed: ERROR: <input>:1:4: Syntax error"},
        {"[" WHEN("params.max > 1") "]", MATCH_ERROR, /* webhooks have none */
         "compilation error: compilation failed: ERROR: <input>:1:1: undeclared reference to"},
        {"[" WHEN("request.operation == \\\"UPDATE\\\" && request.userInfo.groups.exists(g, g == "
                  "\\\"b\\\")") "]",
         MATCH_YES, ""},
        {"[" WHEN("!has(request.subResource) && !request.dryRun") "]", MATCH_YES, ""},
        {"[" WHEN("authorizer.requestResource.check(\\\"delete\\\").allowed()") "]", MATCH_YES, ""},
        {"[" WHEN("authorizer.requestResource.check(\\\"create\\\").allowed()") "]", MATCH_NO, ""},
        {"[" WHEN("authorizer.serviceAccount(\\\"n\\\", \\\"a\\\").group(\\\"\\\").resource("
                  "\\\"pods\\\").check(\\\"delete\\\").allowed()") "]",
         MATCH_NO, ""},
        {"[" WHEN("namespaceObject.metadata.labels.env == \\\"test\\\"") "]", MATCH_YES, ""},
        {"[" WHEN("namespaceObject.metadata.creationTimestamp.getFullYear() == 2026") "]",
         MATCH_YES, ""},
        {"[" WHEN("request.nothing == 1") "]", MATCH_ERROR,
         "compilation error: compilation failed: ERROR: <input>:1:8: undefined field 'nothing'"},
    };
    struct request r = request_of("{'metadata':{'name':'x'},'spec':{'replicas':3}}");
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct error err = {0};
        enum match_result result = match(cases[i].list, &r.in, &err);
        if (result != cases[i].result || strncmp(err.text, cases[i].error, strlen(cases[i].error)))
            fail_msg("%s: %d %s", cases[i].list, result, err.text);
    }
    request_free(&r);
}

/* A deleted object is null, and so is the old one of a new object. */
static void missing_documents_are_null(void **state)
{
    const struct policy_input nothing = {0};
    struct error err = {0};
    (void)state;
    assert_int_equal(match("[" WHEN("object == null && oldObject == null") "]", &nothing, &err),
                     MATCH_YES);
    assert_int_equal(match("[" WHEN("authorizer.path(\\\"/a\\\").check(\\\"get\\\").allowed()") "]",
                           &nothing, &err),
                     MATCH_ERROR);
}

/* All of them together have a quarter of what a policy has. */
static void conditions_share_a_budget(void **state)
{
    struct request r = request_of("{'l':[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20]}");
    struct buf list buf_auto = BUF_INIT;
    struct error err = {0};
    (void)state;
    buf_puts(&list, "[");
    for (int i = 0; i < 20; i++)
        buf_printf(&list,
                   "%s" WHEN("object.l.all(a, object.l.all(b, object.l.all(c, object.l.all(d, "
                             "a + b + c + d > 0))))"),
                   i ? "," : "");
    buf_puts(&list, "]");
    assert_int_equal(match(list.data, &r.in, &err), MATCH_ERROR);
    assert_non_null(strstr(err.text, "running out of cost budget"));
    request_free(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_false_skips_and_errors_count_else),
        cmocka_unit_test(missing_documents_are_null),
        cmocka_unit_test(conditions_share_a_budget),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
