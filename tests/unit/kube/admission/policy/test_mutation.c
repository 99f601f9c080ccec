#include "kube/admission/policy/mutation/mutation.h"

#include "kube/admission/policy/policy_helper.h"

#define DEPLOYMENT                                                                                 \
    "{'apiVersion':'apps/v1','kind':'Deployment','metadata':{'name':'x','labels':{'a':'1'}},"      \
    "'spec':{'replicas':3,'template':{'spec':{'containers':[{'name':'c','image':'i'}]}}}}"
#define DENIED "policy 'p' with binding 'b' denied request: "
#define APPLY(change)                                                                              \
    "{'patchType':'ApplyConfiguration','applyConfiguration':{'expression':'" change "'}}"
#define PATCH(change) "{'patchType':'JSONPatch','jsonPatch':{'expression':'" change "'}}"

/* The changed object as JSON; "": it is as before; or what the request is refused with. */
static void mutate(const char *spec, const char *object, const struct mutation_target *target,
                   struct buf *out)
{
    struct buf doc buf_auto = doc_of(spec), changed buf_auto = BUF_INIT;
    struct request r = request_of(object);
    struct policy *p = policy_compile(STR("p"), doc_mp(&doc));
    const struct policy_binding binding = {.name = STR("b")};
    struct policy_result result = {0};
    mutation_apply(p, &binding, &r.in, target, &changed, &result);
    buf_puts(out, "");
    if (result.code) {
        assert_int_equal(result.code, 403);
        buf_puts(out, result.message.data);
    } else if (changed.len) {
        assert_true(mp_valid(changed.data, changed.len));
        json_write(mp_read_buf(&changed), out);
    }
    policy_result_free(&result);
    policy_free(p);
    request_free(&r);
}

static struct mutation_target deployments(void)
{
    const struct kind *k = kind_by_key(STR("deployments.apps"));
    return (struct mutation_target){.type = k->versions[0].type};
}

static void patches_and_configurations_change_objects(void **state)
{
    static const struct {
        const char *mutations, *want; /* a part of the result */
    } cases[] = {
        {APPLY("Object{spec: Object.spec{replicas: 5}}"), "\"replicas\":5"},
        {APPLY("Object{spec: Object.spec{replicas: object.spec.replicas}}"), ""},
        {APPLY("Object{metadata: Object.metadata{labels: {\\\"b\\\": \\\"2\\\"}}}"),
         "\"labels\":{\"a\":\"1\",\"b\":\"2\"}"},
        /* Elements of lists are found by their keys. */
        {APPLY("Object{spec: Object.spec{template: Object.spec.template{spec: Object.spec.template."
               "spec{containers: [Object.spec.template.spec.containers{name: \\\"c\\\", image: "
               "\\\"j\\\"}]}}}}"),
         "\"containers\":[{\"name\":\"c\",\"image\":\"j\"}]"},
        /* Version and kind are not the policy's to choose. */
        {APPLY("Object{kind: \\\"Pod\\\", spec: Object.spec{replicas: 5}}"),
         "\"kind\":\"Deployment\""},
        {APPLY("Object{spec: Object.spec{?replicas: object.spec.?nothing}}"), ""},
        /* Each sees what the one before made. */
        {APPLY("Object{spec: Object.spec{replicas: 5}}") "," APPLY(
             "Object{spec: Object.spec{replicas: object.spec.replicas + 1}}"),
         "\"replicas\":6"},
        {PATCH("[JSONPatch{op: \\\"add\\\", path: \\\"/metadata/labels/\\\" + "
               "jsonpatch.escapeKey(\\\"x.io/y~z\\\"), value: \\\"v\\\"}]"),
         "\"x.io/y~z\":\"v\""},
        {PATCH("[JSONPatch{op: \\\"test\\\", path: \\\"/spec/replicas\\\", value: 3},"
               "JSONPatch{op: \\\"replace\\\", path: \\\"/spec/replicas\\\", value: 4}]"),
         "\"replicas\":4"},
        /* A failed test leaves the object as it is. */
        {PATCH("[JSONPatch{op: \\\"replace\\\", path: \\\"/spec/replicas\\\", value: 4},"
               "JSONPatch{op: \\\"test\\\", path: \\\"/spec/replicas\\\", value: 3}]"),
         ""},
        {PATCH(
             "object.spec.replicas > 100 ? [JSONPatch{op: \\\"remove\\\", path: \\\"/spec\\\"}] : "
             "[]"),
         ""},
        {PATCH("[JSONPatch{op: \\\"add\\\", path: \\\"/spec/strategy\\\", value: "
               "Object.spec.strategy{type: \\\"Recreate\\\"}}]"),
         "\"strategy\":{\"type\":\"Recreate\"}"},
    };
    const struct mutation_target target = deployments();
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf text buf_auto = BUF_INIT;
        mem_auto char *spec = mem_printf("{'mutations':[%s]}", cases[i].mutations);
        mutate(spec, DEPLOYMENT, &target, &text);
        if (*cases[i].want ? !strstr(text.data, cases[i].want) : text.len)
            fail_msg("%s\ngot:\n%s\nwant:\n%s", spec, text.data, cases[i].want);
    }
}

static void what_cannot_be_applied_is_refused(void **state)
{
    static const struct {
        const char *mutation, *want;
    } cases[] = {
        {APPLY("Object{spec: Object.spec{selector: Object.spec.selector{matchLabels: {\\\"a\\\": "
               "\\\"b\\\"}}}}"),
         DENIED "error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, "
                "maps or structs: .spec.selector"},
        {APPLY("Object{spec: Object.wrong{replicas: 5}}"),
         DENIED "type mismatch: unexpected type name \"Object.wrong\", expected \"Object.spec\", "
                "which matches field name path from root Object type"},
        {APPLY("Object{spec: object.nothing}"), DENIED
         "expression 'Object{spec: object.nothing}' resulted in error: no such key: nothing"},
        {APPLY("Thing{}"), DENIED "compilation error: compilation failed: ERROR: <input>:1:6: "
                                  "undeclared reference to 'Thing'"},
        {PATCH("[JSONPatch{op: \\\"remove\\\", path: \\\"/spec/nothing\\\"}]"),
         DENIED "JSON Patch: remove operation does not apply"},
        {PATCH("[JSONPatch{op: 1, path: \\\"/a\\\"}]"), DENIED
         "compilation error: compilation failed: ERROR: <input>:1:12: expected type of field "
         "'op' is 'string' but provided type is 'int'"},
        {PATCH("[JSONPatch{path: \\\"/a\\\", to: \\\"/b\\\"}]"),
         DENIED "compilation error: compilation failed: ERROR: <input>:1:24: undefined field 'to'"},
        {PATCH("[JSONPatch{path: \\\"/a\\\", path: \\\"/b\\\"}]"), DENIED
         "compilation error: compilation failed: ERROR: <input>:1:24: repeated field 'path'"},
    };
    const struct mutation_target target = deployments();
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf text buf_auto = BUF_INIT, ignored buf_auto = BUF_INIT;
        mem_auto char *spec = mem_printf("{'mutations':[%s]}", cases[i].mutation);
        mutate(spec, DEPLOYMENT, &target, &text);
        if (strncmp(text.data, cases[i].want, strlen(cases[i].want)) != 0)
            fail_msg("%s\ngot:\n%s\nwant:\n%s", spec, text.data, cases[i].want);
        mem_auto char *mild =
            mem_printf("{'failurePolicy':'Ignore','mutations':[%s]}", cases[i].mutation);
        mutate(mild, DEPLOYMENT, &target, &ignored);
        assert_string_equal(ignored.data, "");
    }
}

static void only_legacy_behavior_merges_a_node_selector(void **state)
{
    static const char spec[] = "{'mutations':[" APPLY(
        "Object{spec: Object.spec{template: Object.spec.template{spec: Object.spec.template.spec{"
        "nodeSelector: {\\\"k\\\": \\\"v\\\"}}}}}") "]}";
    struct buf refused buf_auto = BUF_INIT, merged buf_auto = BUF_INIT;
    struct mutation_target target = deployments();
    (void)state;
    mutate(spec, DEPLOYMENT, &target, &refused);
    assert_non_null(strstr(refused.data, "maps or structs: .spec.template.spec.nodeSelector"));
    target.has_legacy_behavior = true;
    mutate(spec, DEPLOYMENT, &target, &merged);
    assert_non_null(strstr(merged.data, "\"nodeSelector\":{\"k\":\"v\"}"));
}

static int add_default(void *context, struct mp changed, struct buf *out, struct error *err)
{
    if (mp_path(changed, "spec.paused").type != MP_END)
        return error_set(err, E_INVALID, "paused is not allowed");
    ++*(int *)context;
    mp_put(out, changed);
    return 0;
}

/* Each result is checked and completed before the next mutation sees it. */
static void results_are_adopted(void **state)
{
    struct mutation_target target = deployments();
    struct buf text buf_auto = BUF_INIT, refused buf_auto = BUF_INIT;
    int calls = 0;
    (void)state;
    target.adopt = add_default;
    target.context = &calls;
    mutate("{'mutations':[" APPLY("Object{spec: Object.spec{replicas: 5}}") "," APPLY(
               "Object{spec: Object.spec{replicas: 6}}") "]}",
           DEPLOYMENT, &target, &text);
    assert_int_equal(calls, 2);
    mutate("{'mutations':[" APPLY("Object{spec: Object.spec{paused: true}}") "]}", DEPLOYMENT,
           &target, &refused);
    assert_string_equal(refused.data, DENIED "paused is not allowed");
}

/* Random labels, set in both ways: the objects are equal, and setting them again changes nothing. */
static void both_forms_give_the_same(void **state)
{
    enum { ROUNDS = 200 };
    static const char *const parts[] = {"a", "b", "x.io", "/", "~", "~1", "0", "-"};
    const struct mutation_target target = deployments();
    uint64_t random = 1;
    (void)state;
    for (int round = 0; round < ROUNDS; round++) {
        struct buf key buf_auto = BUF_INIT, merged buf_auto = BUF_INIT, patched buf_auto = BUF_INIT,
                       again buf_auto = BUF_INIT;
        for (int i = 0; i < 4; i++) {
            random = random * 6364136223846793005ULL + 1442695040888963407ULL;
            buf_puts(&key, parts[random >> 61]);
        }
        mem_auto char *merge = mem_printf(
            "{'mutations':[" APPLY("Object{metadata: Object.metadata{labels: {\\\"%s\\\": "
                                   "\\\"v\\\"}}}") "]}",
            key.data);
        mem_auto char *patch = mem_printf(
            "{'mutations':[" PATCH("[JSONPatch{op: \\\"add\\\", path: \\\"/metadata/labels/\\\" + "
                                   "jsonpatch.escapeKey(\\\"%s\\\"), value: \\\"v\\\"}]") "]}",
            key.data);
        mutate(merge, DEPLOYMENT, &target, &merged);
        mutate(patch, DEPLOYMENT, &target, &patched);
        assert_string_equal(merged.data, patched.data);
        assert_non_null(strstr(merged.data, key.data));
        mutate(merge, merged.data, &target, &again);
        assert_string_equal(again.data, "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(patches_and_configurations_change_objects),
        cmocka_unit_test(what_cannot_be_applied_is_refused),
        cmocka_unit_test(only_legacy_behavior_merges_a_node_selector),
        cmocka_unit_test(results_are_adopted),
        cmocka_unit_test(both_forms_give_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
