#include "kube/admission/policy/policy.h"

#include "kube/admission/policy/policy_helper.h"

#define P    "ValidatingAdmissionPolicy 'p' with binding 'b' denied request: "
#define RULE "'validations':["
#define WARN "Validation failed for ValidatingAdmissionPolicy 'p' with binding 'b': "

/* "422 Invalid: message\n", then a line for each warning and annotation. */
static void print_result(const struct policy_result *r, struct buf *out)
{
    struct buf annotations buf_auto = BUF_INIT;
    buf_puts(out, "");
    if (r->code) buf_printf(out, "%u %s: %s\n", r->code, r->reason, r->message.data);
    for (size_t i = 0; i < r->warnings.count; i++)
        buf_printf(out, "warning: %s\n", r->warnings.items[i].message);
    policy_result_put_annotations(r, &annotations);
    for (struct mp_iter it = mp_items(mp_read_buf(&annotations)); mp_iter_next(&it);)
        buf_printf(out, "%.*s: %.*s\n", STR_ARGS(it.key), STR_ARGS(it.value.s));
}

static void assert_result(const char *spec, const char *actions, const struct policy_input *in,
                          const char *want)
{
    struct buf doc buf_auto = doc_of(spec), action_doc buf_auto = doc_of(actions),
                   text buf_auto = BUF_INIT;
    struct policy *p = policy_compile(STR("p"), doc_mp(&doc));
    const struct policy_binding binding = {STR("b"), doc_mp(&action_doc)};
    struct policy_result result = {0};
    policy_validate(p, &binding, in, &result);
    print_result(&result, &text);
    policy_result_free(&result);
    policy_free(p);
    if (strcmp(text.data, want) != 0) fail_msg("\n%s\ngot:\n%s\nwant:\n%s", spec, text.data, want);
}

static void refusals_have_the_words_of_kubernetes(void **state)
{
    static const struct {
        const char *spec, *want;
    } cases[] = {
        {"{" RULE "{'expression':'object.spec.replicas <= 5'}]}", ""},
        {"{" RULE "{'expression':' object.spec.replicas <= 2 '}]}",
         "422 Invalid: " P "failed expression: object.spec.replicas <= 2\n"},
        {"{" RULE "{'expression':'false','message':' no ','reason':'Forbidden'}]}",
         "403 Forbidden: " P "no\n"},
        {"{" RULE "{'expression':'false','reason':'RequestEntityTooLarge','message':'m'}]}",
         "413 RequestEntityTooLarge: " P "m\n"},
        {"{" RULE "{'expression':'false','message':'m','messageExpression':'string(object.spec."
         "replicas) + \\\" are too many\\\"'}]}",
         "422 Invalid: " P "3 are too many\n"},
        /* One that fails, is blank or has several lines is ignored. */
        {"{" RULE "{'expression':'false','message':'m','messageExpression':'string(object.x)'}]}",
         "422 Invalid: " P "m\n"},
        {"{" RULE "{'expression':'false','messageExpression':'\\\"  \\\"'}]}",
         "422 Invalid: " P "failed expression: false\n"},
        {"{" RULE "{'expression':'false','messageExpression':'\\\"a\\\\nb\\\"'}]}",
         "422 Invalid: " P "failed expression: false\n"},
        /* The first refusal counts. */
        {"{" RULE "{'expression':'true'},{'expression':'1 > 2'},{'expression':'false'}]}",
         "422 Invalid: " P "failed expression: 1 > 2\n"},
        {"{" RULE "{'expression':'object.x == 1'}]}",
         "422 Invalid: " P "expression 'object.x == 1' resulted in error: no such key: x\n"},
        {"{'failurePolicy':'Ignore'," RULE "{'expression':'object.x == 1'}]}", ""},
        {"{'failurePolicy':'Ignore'," RULE
         "{'expression':'object.x == 1'},{'expression':'false'}]}",
         "422 Invalid: " P "failed expression: false\n"},
        {"{'matchConditions':[{'name':'a','expression':'false'}]," RULE "{'expression':'false'}]}",
         ""},
        {"{'matchConditions':[{'name':'a','expression':'object.x'}]," RULE
         "{'expression':'true'}]}",
         "422 Invalid: " P "expression 'object.x' resulted in error: no such key: x\n"},
        {"{'paramKind':{}," RULE "{'expression':'object.spec.replicas > params.max'}]}",
         "422 Invalid: " P "failed expression: object.spec.replicas > params.max\n"},
    };
    struct request r = request_of("{'metadata':{'name':'x'},'spec':{'replicas':3}}");
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_result(cases[i].spec, "['Deny']", &r.in, cases[i].want);
    request_free(&r);
}

static void bindings_choose_what_follows(void **state)
{
    static const char spec[] = "{" RULE "{'expression':'true'},{'expression':'false'}]}";
    struct request r = request_of("{}");
    (void)state;
    assert_result(spec, "['Warn']", &r.in, "warning: " WARN "failed expression: false\n");
    assert_result(spec, "['Warn','Audit']", &r.in,
                  "warning: " WARN "failed expression: false\n"
                  "validation.policy.admission.k8s.io/validation_failure: "
                  "[{\"message\":\"failed expression: false\",\"policy\":\"p\",\"binding\":\"b\","
                  "\"expressionIndex\":1,\"validationActions\":[\"Warn\",\"Audit\"]}]\n");
    request_free(&r);
}

static void annotations_are_texts_or_nothing(void **state)
{
    static const char both[] =
        "{'auditAnnotations':[{'key':'a','valueExpression':'\\\" \\\" + object.x'},"
        "{'key':'b','valueExpression':'has(object.y) ? object.y : null'}]}";
    struct request r = request_of("{'x':'v'}"), wrong = request_of("{'x':'v','y':1}");
    (void)state;
    assert_result(both, "['Warn']", &r.in, "p/a: v\n");
    /* An error refuses the request, whatever the binding wants. */
    assert_result(both, "['Warn']", &wrong.in,
                  "422 Invalid: " P "valueExpression 'has(object.y) ? object.y : null' resulted in "
                  "unsupported return type: int. Return type must be either string or null.\n"
                  "p/a: v\n");
    request_free(&r);
    request_free(&wrong);
}

#define VARIABLE(name, expression) "{'name':'" name "','expression':'" expression "'}"

static void variables_are_evaluated_when_they_are_used(void **state)
{
    static const struct {
        const char *variables, *expression, *want;
    } cases[] = {
        {VARIABLE("a", "1") "," VARIABLE("b", "variables.a + 1"), "variables.b == 2", ""},
        {VARIABLE("b", "2") "," VARIABLE("a", "variables.b + 1"), "variables.a == 3", ""},
        {VARIABLE("a", "1") "," VARIABLE("b", "3") "," VARIABLE("a", "2"),
         "variables.a + variables.b == 5", ""},
        {VARIABLE("a", "object.nothing"), "true || variables.a", ""},
        {VARIABLE("a", "object.nothing"), "variables.a == 1",
         "422 Invalid: " P "expression 'variables.a == 1' resulted in error: composited variable "
         "\"a\" fails to evaluate: no such key: nothing\n"},
        {VARIABLE("a", "variables.b") "," VARIABLE("b", "1"), "variables.a == 1",
         "422 Invalid: " P "expression 'variables.a == 1' resulted in error: composited variable "
         "\"a\" fails to compile: compilation failed: ERROR: <input>:1:10: undefined field 'b'\n"
         " | variables.b\n | .........^\n"},
        {VARIABLE("a", "1"), "variables.b == 1",
         "422 Invalid: " P "compilation error: compilation failed: ERROR: <input>:1:10: undefined "
         "field 'b'\n | variables.b == 1\n | .........^\n"},
        {VARIABLE("a", "object.l.map(x, x + 1)"),
         "object.l.all(x, variables.a.exists(y, y == x + 1))", ""},
        {VARIABLE("a", "1"), "has(variables.a) && variables.?a.orValue(2) == 1", ""},
        {VARIABLE("a", "dyn(variables).a"), "variables.a == 1",
         "422 Invalid: " P "expression 'variables.a == 1' resulted in error: composited variable "
         "\"a\" fails to evaluate: a variable cannot use itself\n"},
    };
    struct request r = request_of("{'l':[1,2,3]}");
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *spec = mem_printf("{'variables':[%s]," RULE "{'expression':'%s'}]}",
                                         cases[i].variables, cases[i].expression);
        assert_result(spec, "['Deny']", &r.in, cases[i].want);
    }
    request_free(&r);
}

/* Long chains end in an error, not in an overflow of the stack. */
static void chains_of_variables_are_limited(void **state)
{
    enum { LENGTH = 5000 };
    struct buf spec buf_auto = BUF_INIT, text buf_auto = BUF_INIT;
    struct request r = request_of("{}");
    (void)state;
    buf_puts(&spec, "{'variables':[" VARIABLE("v0", "0"));
    for (int i = 1; i < LENGTH; i++)
        buf_printf(&spec, "," VARIABLE("v%d", "variables.v%d + 1"), i, i - 1);
    buf_printf(&spec, "]," RULE "{'expression':'variables.v%d > 0'}]}", LENGTH - 1);
    struct buf doc buf_auto = doc_of(spec.data), actions buf_auto = doc_of("['Deny']");
    struct policy *p = policy_compile(STR("p"), doc_mp(&doc));
    const struct policy_binding binding = {STR("b"), doc_mp(&actions)};
    struct policy_result result = {0};
    policy_validate(p, &binding, &r.in, &result);
    print_result(&result, &text);
    assert_non_null(strstr(text.data, "composited variable"));
    policy_result_free(&result);
    policy_free(p);
    request_free(&r);
}

static void missing_parameters_are_a_matter_of_the_failure_policy(void **state)
{
    static const char *const specs[] = {"{'failurePolicy':'Ignore'}", "{}", "{'mutations':[]}"};
    static const char *const want[] = {
        "", "422 Invalid: " P "failed to configure binding: why\n",
        ("403 Forbidden: policy 'p' with binding 'b' denied request: failed to configure binding: "
         "why\n")};
    const struct policy_binding binding = {.name = STR("b")};
    (void)state;
    for (int i = 0; i < 3; i++) {
        struct buf doc buf_auto = doc_of(specs[i]), text buf_auto = BUF_INIT;
        struct policy *p = policy_compile(STR("p"), doc_mp(&doc));
        struct policy_result result = {0};
        policy_misconfigured(p, &binding, "why", &result);
        print_result(&result, &text);
        assert_string_equal(text.data, want[i]);
        policy_result_free(&result);
        policy_free(p);
    }
}

/* What several bindings give is joined, each value once. */
static void annotations_of_bindings_are_joined(void **state)
{
    struct policy_result r = {0};
    struct buf text buf_auto = BUF_INIT;
    (void)state;
    policy_result_annotate(&r, STR("p"), STR("k"), STR("a"));
    policy_result_annotate(&r, STR("q"), STR("k"), STR("c"));
    policy_result_annotate(&r, STR("p"), STR("k"), STR("b"));
    policy_result_annotate(&r, STR("p"), STR("k"), STR("a"));
    print_result(&r, &text);
    assert_string_equal(text.data, "p/k: a, b\nq/k: c\n");
    policy_result_free(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refusals_have_the_words_of_kubernetes),
        cmocka_unit_test(bindings_choose_what_follows),
        cmocka_unit_test(annotations_are_texts_or_nothing),
        cmocka_unit_test(variables_are_evaluated_when_they_are_used),
        cmocka_unit_test(chains_of_variables_are_limited),
        cmocka_unit_test(missing_parameters_are_a_matter_of_the_failure_policy),
        cmocka_unit_test(annotations_of_bindings_are_joined),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
