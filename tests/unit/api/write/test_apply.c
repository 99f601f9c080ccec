/* Server-side apply and managedFields, through HTTP. */
#include "api/local_http.h"

#include <sys/resource.h>

/* The manager owns exactly these fields, as JSON; "": none. */
static void assert_owns(struct mp doc, const char *manager, const char *fields)
{
    buf_auto struct buf json = BUF_INIT;
    struct mp list = mp_path(doc, "metadata.managedFields");
    buf_puts(&json, "");
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "manager"), manager))
            json_write(mp_get(it.value, "fieldsV1"), &json);
    assert_string_equal(json.data, fields);
}

static void an_apply_creates_then_changes(void **state)
{
    struct mp doc =
        request_apply(*state, CONFIGMAPS "/a?fieldManager=one",
                      "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  k: '1'\n");
    assert_int_equal(last_response->status, 201);
    assert_text(doc, "data.k", "1");
    assert_owns(doc, "one", "{\"f:data\":{\"f:k\":{}}}");
    doc = request_apply(*state, CONFIGMAPS "/a?fieldManager=one",
                        "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"data\":{\"l\":\"2\"}}");
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "data.l", "2");
    assert_int_equal(mp_path(doc, "data.k").type, MP_END);
}

static void a_conflict_names_managers_and_fields(void **state)
{
    request(*state, "POST", CONFIGMAPS "?fieldManager=first",
            "{\"metadata\":{\"name\":\"a\"},\"data\":{\"k\":\"1\"}}");
    const char *config = "{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"data\":{\"k\":\"2\"}}";
    struct mp doc = request_apply(*state, CONFIGMAPS "/a?fieldManager=one", config);
    assert_refused(doc, 409, "Conflict",
                   "Apply failed with 1 conflict: conflict with \"first\" using v1: .data.k");
    struct mp cause = mp_at(mp_path(doc, "details.causes"), 0);
    assert_text(cause, "reason", "FieldManagerConflict");
    assert_text(cause, "field", ".data.k");
    assert_text(cause, "message", "conflict with \"first\" using v1");
    doc = request_apply(*state, CONFIGMAPS "/a?fieldManager=one&force=true", config);
    assert_int_equal(last_response->status, 200);
    assert_owns(doc, "one", "{\"f:data\":{\"f:k\":{}}}");
    assert_owns(doc, "first", "{\"f:data\":{}}");
}

static void an_apply_must_be_well_formed(void **state)
{
    static const struct {
        const char *query, *config, *message;
        int code;
    } cases[] = {
        {"", "{}",
         "PatchOptions.meta.k8s.io \"\" is invalid: fieldManager: Required value: is required for "
         "apply patch",
         422},
        {"?fieldManager=x%07", "{}",
         "PatchOptions.meta.k8s.io \"\" is invalid: fieldManager: Invalid value: \"x\\u0007\": "
         "invalid character U+0007 (at position 1)",
         422},
        {"?fieldManager=x", "{\"kind\":\"ConfigMap\"}",
         "Incorrect version specified in apply patch. Specified patch version: , expected: v1",
         400},
        {"?fieldManager=x", "apiVersion: v2\nkind: ConfigMap\n",
         "Incorrect version specified in apply patch. Specified patch version: v2, expected: v1",
         400},
        {"?fieldManager=x", "apiVersion: v1\n", "Object 'Kind' is missing in the configuration",
         400},
        {"?fieldManager=x", "apiVersion: v1\nkind: ConfigMap\nmetadata: {namespace: other}\n",
         "the namespace of the object (other) does not match the namespace on the request "
         "(default)",
         400},
        {"?fieldManager=x", "apiVersion: v1\nkind: ConfigMap\nmetadata: {managedFields: []}\n",
         "metadata.managedFields must be nil", 400},
        {"?fieldManager=x", "apiVersion: v1\nkind: Pod\n",
         "Pod in version \"v1\" cannot be handled as a ConfigMap", 400},
        {"?fieldManager=x", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: b}\n",
         "the name of the object (b) does not match the name on the URL (a)", 400},
        {"?fieldManager=x", "apiVersion: v1\nkind: ConfigMap\nmetadata: {uid: u}\n",
         "Operation cannot be fulfilled on configmaps \"a\": uid mismatch: the provided object "
         "specified uid u, and no existing object was found",
         409},
        {"?fieldManager=x", "a: [",
         "error decoding YAML: line 2, column 1: did not find expected node content", 400},
        {"?fieldManager=x", "- a\n", "a patch of this type must be an object", 400},
        {"?fieldManager=x", "apiVersion: v1\nkind: ConfigMap\nnonsense: 1\n",
         "failed to create typed patch object: .nonsense: field not declared in schema", 500},
        {"?fieldManager=x", "apiVersion: v1\nkind: ConfigMap\nno: 1\nnever: 1\n",
         "failed to create typed patch object: errors:\n  .no: field not declared in schema\n"
         "  .never: field not declared in schema",
         500},
        {"?fieldManager=x", "apiVersion: v1\nkind: ConfigMap\nmetadata: {finalizers: [a/b, a/b]}\n",
         "failed to create typed patch object: .metadata.finalizers: duplicate entries for key "
         "[=\"a/b\"]",
         500},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *target = mem_printf(CONFIGMAPS "/a%s", cases[i].query);
        struct mp doc = request_apply(*state, target, cases[i].config);
        assert_text(doc, "message", cases[i].message);
        assert_int_equal(last_response->status, cases[i].code);
    }
    request_patch(*state, "merge-patch", CONFIGMAPS "/a?force=true", "{}");
    assert_int_equal(last_response->status, 422);
    request_apply(*state, PODS "/none/status?fieldManager=x", "apiVersion: v1\nkind: Pod\n");
    assert_int_equal(last_response->status, 404);
}

static void an_apply_cannot_change_the_uid(void **state)
{
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"a\"}}");
    assert_refused(request_apply(*state, CONFIGMAPS "/a?fieldManager=one",
                                 "apiVersion: v1\nkind: ConfigMap\nmetadata: {uid: other}\n"),
                   422, "Invalid",
                   "ConfigMap \"a\" is invalid: metadata.uid: Invalid value: \"other\": field is "
                   "immutable");
}

static void a_zero_removes_the_value_of_another_manager(void **state)
{
    request(*state, "POST", SETS "?fieldManager=first",
            "{\"metadata\":{\"name\":\"web\"},\"spec\":{\"minReadySeconds\":7,\"replicas\":3,"
            "\"selector\":{\"matchLabels\":{\"app\":\"web\"}},\"template\":{\"metadata\":{"
            "\"labels\":{\"app\":\"web\"}},\"spec\":{\"containers\":[{\"name\":\"c\","
            "\"image\":\"i\"}]}}}}");
    const char *config = "apiVersion: apps/v1\nkind: ReplicaSet\nmetadata: {managedFields: null}\n"
                         "spec: {minReadySeconds: 0, replicas: null}\n";
    request_apply(*state, SETS "/web?fieldManager=two", config);
    assert_int_equal(last_response->status, 409);
    struct mp doc = request_apply(*state, SETS "/web?fieldManager=two&force=true", config);
    assert_int_equal(last_response->status, 200);
    assert_int_equal(mp_path(doc, "spec.minReadySeconds").type, MP_END);
    assert_int_equal(number_at(doc, "spec.replicas"), 1); /* its default */
    assert_owns(doc, "two", "{\"f:spec\":{\"f:minReadySeconds\":{},\"f:replicas\":{}}}");
}

/* Even if the values have another form. A write would change the time in managedFields. */
static void an_apply_without_changes_is_not_stored(void **state)
{
    const char *config = "apiVersion: v1\nkind: Pod\nmetadata: {name: p, creationTimestamp: null}\n"
                         "spec: {hostNetwork: false, containers: [{name: c, image: i, resources: "
                         "{limits: {cpu: 1000m}}}]}\n";
    request_apply(*state, PODS "/p?fieldManager=one", config);
    assert_int_equal(last_response->status, 201);
    struct mp doc =
        request_patch(*state, "json-patch", PODS "/p",
                      "[{\"op\":\"replace\",\"path\":\"/metadata/managedFields/0/time\","
                      "\"value\":\"2020-01-01T00:00:00Z\"}]");
    assert_int_equal(last_response->status, 200);
    struct str before = mp_str(mp_path(doc, "metadata.resourceVersion"));
    mem_auto char *version = mem_strndup(before.p, before.n);
    doc = request_apply(*state, PODS "/p?fieldManager=one", config);
    assert_text(mp_at(mp_path(doc, "metadata.managedFields"), 0), "time", "2020-01-01T00:00:00Z");
    assert_text(doc, "metadata.resourceVersion", version);
}

static void an_empty_list_removes_managed_fields(void **state)
{
    const char *whole = "{\"metadata\":{\"name\":\"a\"},\"data\":{\"k\":\"1\"}}";
    request(*state, "POST", CONFIGMAPS, whole);
    struct mp doc =
        request(*state, "PUT", CONFIGMAPS "/a", whole); /* an absent list changes nothing */
    assert_int_equal(mp_path(doc, "metadata.managedFields").count, 1);
    doc = request_patch(*state, "merge-patch", CONFIGMAPS "/a",
                        "{\"metadata\":{\"managedFields\":[]}}");
    assert_int_equal(mp_path(doc, "metadata.managedFields").type, MP_END);
}

/* Without managers it would pass for a generated one, which quotas do not count. */
static void a_token_secret_of_a_client_keeps_its_managers(void **state)
{
    static const char *const patches[] = {
        "{\"metadata\":{\"managedFields\":[]}}",
        "{\"metadata\":{\"managedFields\":[{}]}}",
        "{\"metadata\":{\"labels\":null,\"managedFields\":[{\"manager\":\"m\",\"apiVersion\":"
        "\"v1\","
        "\"operation\":\"Update\",\"fieldsType\":\"FieldsV1\",\"fieldsV1\":{\"f:metadata\":{"
        "\"f:labels\":{\"f:a\":{}}}}}]}}",
    };
    struct mp doc =
        request(*state, "POST", "/api/v1/namespaces/default/secrets",
                "{\"metadata\":{\"name\":\"t\",\"managedFields\":[{}],\"labels\":{\"a\":\"b\"},"
                "\"annotations\":{\"kubernetes.io/service-account.name\":\"robot\"}},"
                "\"type\":\"kubernetes.io/service-account-token\"}");
    assert_int_equal(mp_path(doc, "metadata.managedFields").count, 1);
    for (size_t i = 0; i < COUNT_OF(patches); i++) {
        doc = request_patch(*state, "merge-patch", "/api/v1/namespaces/default/secrets/t",
                            patches[i]);
        assert_int_equal(last_response->status, 200);
        assert_int_equal(mp_path(doc, "metadata.managedFields").count, 1);
    }
}

static long peak_memory_mib(void)
{
    struct rusage usage;
    assert_int_equal(getrusage(RUSAGE_SELF, &usage), 0);
    return usage.ru_maxrss / 1024;
}

static void an_apply_beside_many_managers_needs_little_memory(void **state)
{
    enum { MANAGERS = 1000, KEYS = 10, MEMORY_MAX_MIB = 300 };
    buf_auto struct buf body = BUF_INIT;
    buf_puts(&body, "{\"metadata\":{\"name\":\"a\",\"managedFields\":[");
    for (int m = 0; m < MANAGERS; m++) {
        buf_printf(&body,
                   "%s{\"manager\":\"m%d\",\"operation\":\"Apply\",\"apiVersion\":\"v1\","
                   "\"fieldsType\":\"FieldsV1\",\"fieldsV1\":{\"f:data\":{",
                   m ? "," : "", m);
        for (int k = 0; k < KEYS; k++) buf_printf(&body, "%s\"f:%d-%d\":{}", k ? "," : "", m, k);
        buf_puts(&body, "}}}");
    }
    buf_puts(&body, "]}}");
    request(*state, "POST", CONFIGMAPS, body.data);
    request_apply(*state, CONFIGMAPS "/a?fieldManager=one",
                  "apiVersion: v1\nkind: ConfigMap\ndata: {kept: v, dropped: v}\n");
    long before = peak_memory_mib();
    struct mp doc = request_apply(*state, CONFIGMAPS "/a?fieldManager=one",
                                  "apiVersion: v1\nkind: ConfigMap\ndata: {kept: v}\n");
    assert_int_equal(mp_get(doc, "data").count, 1);
    assert_int_equal(mp_path(doc, "metadata.managedFields").count, MANAGERS + 1);
    assert_in_range(peak_memory_mib() - before, 0, MEMORY_MAX_MIB);
}

static void every_write_records_its_manager(void **state)
{
    struct mp doc =
        request_with(*state, "POST", CONFIGMAPS,
                     "Content-Type: application/json\r\nUser-Agent: tool/v1 (linux)\r\n",
                     STR("{\"metadata\":{\"name\":\"a\"},\"data\":{\"k\":\"1\"}}"));
    assert_owns(doc, "tool", "{\"f:data\":{\".\":{},\"f:k\":{}}}");
    doc = request_patch(*state, "merge-patch", CONFIGMAPS "/a?fieldManager=m",
                        "{\"data\":{\"k\":\"2\"}}");
    assert_owns(doc, "m", "{\"f:data\":{\"f:k\":{}}}");
    assert_owns(doc, "tool", "{\"f:data\":{}}");
    doc = request_with(*state, "PUT", CONFIGMAPS "/a?fieldManager=p",
                       "Content-Type: application/yaml\r\n",
                       STR("metadata:\n  name: a\ndata:\n  k: '2'\n  l: '3'\n"));
    assert_int_equal(last_response->status, 200);
    assert_owns(doc, "p", "{\"f:data\":{\"f:l\":{}}}");
    doc = request_patch(*state, "merge-patch", CONFIGMAPS "/a",
                        "{\"metadata\":{\"managedFields\":[{}]}}");
    assert_int_equal(mp_path(doc, "metadata.managedFields").type, MP_END);
    doc = request_patch(*state, "merge-patch", CONFIGMAPS "/a?fieldManager=q",
                        "{\"data\":{\"k\":\"4\"}}");
    assert_int_equal(mp_path(doc, "metadata.managedFields").type, MP_END);
}

static void a_status_is_applied_in_one_change(void **state)
{
    struct mp doc =
        request(*state, "POST", PODS "?fieldManager=maker",
                "{\"metadata\":{\"name\":\"p\"},\"spec\":{\"containers\":[{\"name\":\"c\","
                "\"image\":\"i\"}]}}");
    uint64_t before = 0, after = 0;
    str_to_u64(mp_str(mp_path(doc, "metadata.resourceVersion")), &before);
    doc = request_apply(
        *state, PODS "/p/status?fieldManager=agent",
        "apiVersion: v1\nkind: Pod\nspec: {nodeName: elsewhere}\nstatus: {message: hello}\n");
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "status.message", "hello");
    assert_int_equal(mp_path(doc, "spec.nodeName").type, MP_END);
    /* The manager does not own the fields that this path does not change. */
    assert_owns(doc, "agent", "{\"f:status\":{\"f:message\":{}}}");
    str_to_u64(mp_str(mp_path(doc, "metadata.resourceVersion")), &after);
    assert_int_equal(after, before + 1);
    doc = request_apply(*state, PODS "/p/status?fieldManager=agent", "apiVersion: v1\nkind: Pod\n");
    assert_int_equal(mp_path(doc, "status.message").type, MP_END);
    assert_text(doc, "status.phase", "Pending"); /* no manager owns it, so it stays */
    assert_owns(doc, "agent", "");
}

static void a_scale_is_applied(void **state)
{
    request_apply(
        *state, SETS "/web?fieldManager=one",
        "apiVersion: apps/v1\nkind: ReplicaSet\nspec:\n  replicas: 3\n  selector: {matchLabels: "
        "{a: "
        "b}}\n  template:\n    metadata: {labels: {a: b}}\n    spec: {containers: [{name: c, "
        "image: "
        "i}]}\n");
    assert_int_equal(last_response->status, 201);
    const char *scale = "apiVersion: autoscaling/v1\nkind: Scale\nspec: {replicas: 5}\n";
    struct mp doc = request_apply(*state, SETS "/web/scale?fieldManager=two", scale);
    assert_refused(doc, 409, "Conflict",
                   "Apply failed with 1 conflict: conflict with \"one\": .spec.replicas");
    doc = request_apply(*state, SETS "/web/scale?fieldManager=two&force=true", scale);
    assert_int_equal(number_at(doc, "spec.replicas"), 5);
    doc = request(*state, "GET", SETS "/web", NULL);
    assert_owns(doc, "two", "{\"f:spec\":{\"f:replicas\":{}}}");
}

static void managed_fields_of_a_secret_only_have_keys(void **state)
{
    struct mp doc = request_apply(*state, "/api/v1/namespaces/default/secrets/s?fieldManager=one",
                                  "apiVersion: v1\nkind: Secret\nstringData: {pw: hidden}\n");
    assert_int_equal(last_response->status, 201);
    assert_text(doc, "data.pw", "aGlkZGVu");
    assert_owns(doc, "one", "{\"f:stringData\":{\"f:pw\":{}}}");
    doc = request_apply(*state, "/api/v1/namespaces/default/secrets/s?fieldManager=two",
                        "apiVersion: v1\nkind: Secret\ndata: {pw: b3RoZXI=}\n");
    assert_owns(doc, "two", "{\"f:data\":{\"f:pw\":{}}}");
    request_apply(*state, "/api/v1/namespaces/default/secrets/s?fieldManager=three",
                  "apiVersion: v1\nkind: Secret\ndata: {pw: dGhpcmQ=}\n");
    assert_int_equal(last_response->status, 409);
}

static void a_dry_run_of_an_apply_creates_nothing(void **state)
{
    const char *config = "apiVersion: v1\nkind: ConfigMap\ndata: {a: b}\n";
    request_apply(*state, CONFIGMAPS "/a?fieldManager=one&dryRun=All", config);
    assert_int_equal(last_response->status, 201);
    request(*state, "GET", CONFIGMAPS "/a", NULL);
    assert_int_equal(last_response->status, 404);
}

static void an_old_version_in_the_configuration_conflicts(void **state)
{
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"a\"}}");
    request_apply(*state, CONFIGMAPS "/a?fieldManager=one",
                  "apiVersion: v1\nkind: ConfigMap\nmetadata: {resourceVersion: '1'}\n");
    assert_int_equal(last_response->status, 409);
    /* When the object does not exist, the version is ignored. */
    request_apply(*state, CONFIGMAPS "/none?fieldManager=one",
                  "apiVersion: v1\nkind: ConfigMap\nmetadata: {resourceVersion: '1'}\n");
    assert_int_equal(last_response->status, 201);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_apply_creates_then_changes),
        TEST(a_conflict_names_managers_and_fields),
        TEST(an_apply_must_be_well_formed),
        TEST(every_write_records_its_manager),
        TEST(a_status_is_applied_in_one_change),
        TEST(an_apply_cannot_change_the_uid),
        TEST(a_zero_removes_the_value_of_another_manager),
        TEST(an_apply_without_changes_is_not_stored),
        TEST(an_empty_list_removes_managed_fields),
        TEST(a_token_secret_of_a_client_keeps_its_managers),
        TEST(an_apply_beside_many_managers_needs_little_memory),
        TEST(a_scale_is_applied),
        TEST(managed_fields_of_a_secret_only_have_keys),
        TEST(a_dry_run_of_an_apply_creates_nothing),
        TEST(an_old_version_in_the_configuration_conflicts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
