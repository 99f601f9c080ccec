/* Writing and reading single objects, and health checks. */
#include "api/local_http.h"

#include "api/server/api_internal.h"
#include "api/write/equal_pods.h"

static const char pod_p[] = "{\"metadata\":{\"name\":\"p\",\"labels\":{\"app\":\"x\"}},\"spec\":{"
                            "\"containers\":[{\"name\":\"c\",\"image\":\"busybox:1\"}]}}";
static void a_created_object_is_returned_and_can_be_read(void **state)
{
    struct mp doc = request(*state, "POST", CONFIGMAPS,
                            "{\"metadata\":{\"name\":\"a\"},\"data\":{\"k\":\"v\"}}");
    assert_int_equal(last_response->status, 201);
    assert_text(doc, "kind", "ConfigMap");
    assert_text(doc, "metadata.namespace", "default");
    assert_int_equal(mp_str(mp_path(doc, "metadata.uid")).n, 36);
    doc = request(*state, "GET", CONFIGMAPS "/a", NULL);
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "data.k", "v");
    assert_text(doc, "apiVersion", "v1");
}

static void a_generated_name_is_replaced_if_it_is_taken(void **state)
{
    char first[64];
    struct mp doc =
        request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"generateName\":\"cm-\"}}");
    assert_int_equal(last_response->status, 201);
    struct str name = mp_str(mp_path(doc, "metadata.name"));
    assert_int_equal(name.n, 8);
    snprintf(first, sizeof first, "%.*s", (int)name.n, name.p);
    doc = request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"generateName\":\"cm-\"}}");
    assert_int_equal(last_response->status, 201);
    assert_false(mp_is(mp_path(doc, "metadata.name"), first));
}

static void a_second_object_of_the_same_name_is_refused(void **state)
{
    request(*state, "POST", PODS, pod_p);
    struct mp doc = request(*state, "POST", PODS, pod_p);
    assert_refused(doc, 409, "AlreadyExists", "pods \"p\" already exists");
    assert_text(doc, "details.name", "p");
    assert_text(doc, "details.kind", "pods");
}

static void pods_of_one_template_are_prepared_once(void **state)
{
    struct local_cluster *c = *state;
    char body[256], path[64], name[16];
    struct mp doc;
    for (unsigned i = 0; i < 3 || !equal_pods_hits(c->api->equal_pods); i++) {
        assert_in_range(i, 0, 99); /* some are created within one second */
        snprintf(name, sizeof name, "p-%u", i);
        snprintf(body, sizeof body,
                 "{\"metadata\":{\"name\":\"%s\"},\"spec\":{\"containers\":[{\"name\":\"c\","
                 "\"image\":\"busybox:1\"}]}}",
                 name);
        doc = request(c, "POST", PODS, body);
        assert_int_equal(last_response->status, 201);
        assert_text(doc, "metadata.name", name);
        assert_text(doc, "spec.restartPolicy", "Always");
        snprintf(path, sizeof path, PODS "/%s", name);
        assert_text(request(c, "GET", path, NULL), "metadata.name", name);
    }
    doc = request(c, "POST", PODS, body);
    mem_auto char *refusal = mem_printf("pods \"%s\" already exists", name);
    assert_refused(doc, 409, "AlreadyExists", refusal);
}

static void a_missing_object_is_named_with_its_group(void **state)
{
    struct mp doc = request(*state, "GET", SETS "/nope", NULL);
    assert_refused(doc, 404, "NotFound", "replicasets.apps \"nope\" not found");
    assert_text(doc, "details.group", "apps");
    doc = request(*state, "DELETE", PODS "/nope", NULL);
    assert_refused(doc, 404, "NotFound", "pods \"nope\" not found");
    doc = request_patch(*state, "merge-patch", PODS "/nope", "{}");
    assert_refused(doc, 404, "NotFound", "pods \"nope\" not found");
    doc = request(*state, "GET", "/api/v1/namespaces/nowhere/pods/nope", NULL);
    assert_refused(doc, 404, "NotFound", "pods \"nope\" not found");
}

static void an_invalid_object_is_refused_with_its_field(void **state)
{
    struct mp doc = request(*state, "POST", PODS, "{\"metadata\":{\"name\":\"p\"},\"spec\":{}}");
    assert_refused(doc, 422, "Invalid", "Pod \"p\" is invalid: spec.containers: Required value");
    assert_text(mp_at(mp_path(doc, "details.causes"), 0), "field", "spec.containers");
    assert_text(mp_at(mp_path(doc, "details.causes"), 0), "reason", "FieldValueRequired");
}

static void a_pod_begins_pending_with_its_defaults(void **state)
{
    struct mp doc = request(*state, "POST", PODS, pod_p);
    assert_text(doc, "status.phase", "Pending");
    assert_text(doc, "status.qosClass", "BestEffort");
    assert_text(doc, "spec.restartPolicy", "Always");
}

static void bodies_that_do_not_fit_are_refused(void **state)
{
    static const struct {
        const char *body;
        int code;
    } bad[] = {
        {"{\"metadata\":", 400},
        {"[]", 400},
        {"7", 400},
        {"", 400},
        {"{\"kind\":\"Secret\",\"apiVersion\":\"v1\",\"metadata\":{\"name\":\"a\"}}", 400},
        {"{\"kind\":\"ConfigMap\",\"apiVersion\":\"v2\",\"metadata\":{\"name\":\"a\"}}", 400},
        {"{\"metadata\":{\"name\":\"a\",\"namespace\":\"other\"}}", 400},
        {"{\"metadata\":\"a\"}", 400},
        {"{\"metadata\":{\"name\":\"a\"},\"data\":{\"k\":7}}", 400},
        {"{\"metadata\":{\"name\":\"a\",\"resourceVersion\":\"1\"}}", 400},
        {"{\"metadata\":{}}", 422},
        {"{\"metadata\":{\"name\":\"A_b\"}}", 422},
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct mp doc = request(*state, "POST", CONFIGMAPS, bad[i].body);
        assert_int_equal(last_response->status, bad[i].code);
        assert_text(doc, "kind", "Status");
        assert_true(mp_str(mp_get(doc, "message")).n > 10);
    }
}

static void unknown_media_types_are_refused(void **state)
{
    request_with(*state, "POST", CONFIGMAPS, "Content-Type: text/plain\r\n", STR("{}"));
    assert_int_equal(last_response->status, 415);
    struct mp doc = request_patch(*state, "apply-patch", CONFIGMAPS "/a", "{}");
    assert_int_equal(last_response->status, 415);
    assert_text(doc, "reason", "UnsupportedMediaType");
    request_with(*state, "GET", CONFIGMAPS, "Accept: application/xml\r\n", (struct str){0});
    assert_int_equal(last_response->status, 406);
}

static void a_patch_with_an_invalid_result_names_the_patch(void **state)
{
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"a\"}}");
    struct mp doc = request_patch(*state, "merge-patch", CONFIGMAPS "/a", "{\"data\":[1]}");
    assert_refused(
        doc, 422, "Invalid",
        " \"\" is invalid: patch: Invalid value: \"{\\\"data\\\":[1]}\": data: expected an "
        "object, got a list");
    assert_text(mp_at(mp_path(doc, "details.causes"), 0), "field", "patch");
}

static void unknown_fields_are_dropped_or_refused(void **state)
{
    const char *body = "{\"metadata\":{\"name\":\"a\",\"nmae\":\"b\"},\"dota\":{}}";
    struct mp doc = request(*state, "POST", CONFIGMAPS "?fieldValidation=Strict", body);
    assert_refused(doc, 400, "BadRequest",
                   "ConfigMap in version \"v1\" cannot be handled as a ConfigMap: strict decoding "
                   "error: unknown field \"metadata.nmae\", unknown field \"dota\"");
    doc = request(*state, "POST", CONFIGMAPS, body);
    assert_int_equal(last_response->status, 201);
    assert_int_equal(mp_get(doc, "dota").type, MP_END);
    request(*state, "POST", CONFIGMAPS "?fieldValidation=Maybe", body);
    assert_int_equal(last_response->status, 422);
}

static void a_dry_run_changes_nothing(void **state)
{
    struct mp doc = request(*state, "POST", PODS "?dryRun=All", pod_p);
    assert_int_equal(last_response->status, 201);
    assert_text(doc, "metadata.name", "p");
    assert_int_equal(mp_path(doc, "metadata.creationTimestamp").type, MP_STR);
    assert_int_equal(mp_path(doc, "metadata.uid").type, MP_STR);
    assert_int_equal(mp_path(doc, "metadata.resourceVersion").type, MP_END);
    request_with(*state, "POST", PODS "?dryRun=All", "Accept: application/yaml\r\n", str_of(pod_p));
    assert_null(strstr(last_response->body.data, "resourceVersion:"));
    request(*state, "GET", PODS "/p", NULL);
    assert_int_equal(last_response->status, 404);
    doc = request(*state, "POST", PODS, pod_p);
    mem_auto char *version = mem_strndup(mp_str(mp_path(doc, "metadata.resourceVersion")).p,
                                         mp_str(mp_path(doc, "metadata.resourceVersion")).n);
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"other\"}}");
    doc = request_patch(*state, "merge-patch", PODS "/p?dryRun=All",
                        "{\"metadata\":{\"labels\":{\"a\":\"b\"}}}");
    assert_text(doc, "metadata.labels.a", "b");
    assert_text(doc, "metadata.resourceVersion", version);
    request(*state, "DELETE", PODS "/p?dryRun=All", NULL);
    assert_int_equal(last_response->status, 200);
    doc = request(*state, "GET", PODS "/p", NULL);
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "metadata.resourceVersion", version);
    request(*state, "POST", PODS "?dryRun=", pod_p);
    assert_int_equal(last_response->status, 422);
    request(*state, "POST", PODS "?dryRun=Some", pod_p);
    assert_int_equal(last_response->status, 422);
}

static void unknown_paths_and_methods_are_refused(void **state)
{
    struct mp doc = request(*state, "GET", "/api/v1/foos", NULL);
    assert_refused(doc, 404, "NotFound", "the server could not find the requested resource");
    doc = request(*state, "POST", CONFIGMAPS "/a", "{}");
    assert_refused(doc, 405, "MethodNotAllowed",
                   "the server does not allow this method on the requested resource");
    request(*state, "POST", "/api/v1/configmaps", "{\"metadata\":{\"name\":\"a\"}}");
    assert_int_equal(last_response->status, 405);
    request(*state, "PUT", PODS "/p/log", "{}");
    assert_int_equal(last_response->status, 405);
}

static void without_a_leader_reads_are_refused_with_retry_after(void **state)
{
    struct local_cluster *c = *state;
    c->leaderless = true;
    struct mp doc = request(c, "GET", CONFIGMAPS, NULL);
    assert_int_equal(last_response->status, 504);
    assert_int_equal(number_at(doc, "details.retryAfterSeconds"), 1);
    request(c, "GET", "/readyz", NULL);
    assert_int_equal(last_response->status, 500);
    request(c, "GET", "/livez", NULL);
    assert_int_equal(last_response->status, 200);
    request(c, "GET", CONFIGMAPS "?resourceVersion=0", NULL);
    assert_int_equal(last_response->status, 200);
}

static void a_master_is_ready_when_the_first_objects_exist(void **state)
{
    struct local_cluster *c = *state; /* the default service account does not exist yet */
    request(c, "GET", "/readyz", NULL);
    assert_int_equal(last_response->status, 500);
    local_create(c, kind_serviceaccount, "default", "default", doc_empty(), NULL);
    request(c, "GET", "/readyz", NULL);
    assert_int_equal(last_response->status, 200);
    assert_string_equal(last_response->body.data, "ok");
}

#define BOOTSTRAP "poststarthook/bootstrap-controller"

static void checks_are_listed_on_request(void **state)
{
    struct local_cluster *c = *state;
    request(c, "GET", "/livez?verbose", NULL);
    assert_string_equal(last_response->body.data, "[+]ping ok\nlivez check passed\n");
    request(c, "GET", "/readyz", NULL);
    assert_string_equal(last_response->body.data,
                        "[+]ping ok\n[+]etcd ok\n[+]masters-agree ok\n[-]" BOOTSTRAP
                        " failed: the initial objects are being created\nreadyz check failed\n");
    request(c, "GET", "/readyz?verbose&exclude=" BOOTSTRAP, NULL);
    assert_string_equal(last_response->body.data,
                        "[+]ping ok\n[+]etcd ok\n[+]masters-agree ok\n[+]" BOOTSTRAP
                        " excluded: ok\nreadyz check passed\n");
    local_create(c, kind_serviceaccount, "default", "default", doc_empty(), NULL);
    request(c, "GET", "/readyz?verbose=1", NULL);
    assert_string_equal(last_response->body.data,
                        "[+]ping ok\n[+]etcd ok\n[+]masters-agree ok\n[+]" BOOTSTRAP
                        " ok\nreadyz check passed\n");
}

static void each_check_has_a_path_of_its_own(void **state)
{
    struct local_cluster *c = *state;
    request(c, "GET", "/readyz/etcd", NULL);
    assert_string_equal(last_response->body.data, "ok");
    request(c, "GET", "/readyz/" BOOTSTRAP, NULL);
    assert_int_equal(last_response->status, 500);
    request(c, "GET", "/livez/nothing", NULL);
    assert_int_equal(last_response->status, 404);
    c->leaderless = true;
    request(c, "GET", "/healthz/etcd/", NULL);
    assert_int_equal(last_response->status, 500);
    request(c, "GET", "/healthz/ping", NULL);
    assert_int_equal(last_response->status, 200);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

static void a_ping_announces_flow_control(void **state)
{
    struct local_cluster *c = *state;
    local_create(c, kind_flowschema, NULL, "exempt", doc_empty(), NULL);
    local_create(c, kind_flowlevel, NULL, "exempt", doc_empty(), NULL);
    struct mp schema =
        request(c, "GET", "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/exempt", NULL);
    mem_auto char *header = mem_printf("X-Kubernetes-PF-FlowSchema-UID: %.*s",
                                       STR_ARGS(mp_str(mp_path(schema, "metadata.uid"))));
    request(c, "GET", "/livez/ping", NULL);
    assert_non_null(strcasestr(last_response->headers.data, header));
    assert_non_null(strcasestr(last_response->headers.data, "X-Kubernetes-PF-PriorityLevel-UID"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_created_object_is_returned_and_can_be_read),
        TEST(a_generated_name_is_replaced_if_it_is_taken),
        TEST(a_second_object_of_the_same_name_is_refused),
        TEST(pods_of_one_template_are_prepared_once),
        TEST(a_missing_object_is_named_with_its_group),
        TEST(an_invalid_object_is_refused_with_its_field),
        TEST(a_pod_begins_pending_with_its_defaults),
        TEST(bodies_that_do_not_fit_are_refused),
        TEST(unknown_media_types_are_refused),
        TEST(a_patch_with_an_invalid_result_names_the_patch),
        TEST(unknown_fields_are_dropped_or_refused),
        TEST(a_dry_run_changes_nothing),
        TEST(unknown_paths_and_methods_are_refused),
        TEST(without_a_leader_reads_are_refused_with_retry_after),
        TEST(a_master_is_ready_when_the_first_objects_exist),
        TEST(each_check_has_a_path_of_its_own),
        TEST(checks_are_listed_on_request),
        TEST(a_ping_announces_flow_control),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
