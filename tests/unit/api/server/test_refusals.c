/* Which error is reported first, and what is accepted although it looks invalid. */
#include "api/local_http.h"

#define ENDING "/api/v1/namespaces/ending"

static void a_missing_namespace_is_reported_before_invalid_fields(void **state)
{
    struct mp doc = request(*state, "POST", "/api/v1/namespaces/nowhere/configmaps",
                            "{\"metadata\":{\"name\":\"A_b\"}}");
    assert_refused(doc, 404, "NotFound", "namespaces \"nowhere\" not found");
    assert_text(doc, "details.kind", "namespaces");
    request(*state, "POST", "/api/v1/namespaces", "{\"metadata\":{\"name\":\"ending\"}}");
    request(*state, "POST", ENDING "/configmaps",
            "{\"metadata\":{\"name\":\"a\",\"finalizers\":[\"b/c\"]}}");
    doc = request(*state, "DELETE", ENDING, NULL);
    assert_text(doc, "status.phase", "Terminating");
    /* A namespace has no grace period: it is removed when it is empty. */
    assert_int_equal(mp_path(doc, "metadata.deletionTimestamp").type, MP_STR);
    assert_int_equal(mp_path(doc, "metadata.deletionGracePeriodSeconds").type, MP_END);
    const char *bodies[] = {"{\"metadata\":{\"name\":\"A_b\"}}", "{\"metadata\":{\"name\":\"b\"}}"};
    for (int i = 0; i < 2; i++) {
        doc = request(*state, "POST", ENDING "/configmaps", bodies[i]);
        assert_int_equal(last_response->status, 403);
        assert_text(mp_at(mp_path(doc, "details.causes"), 0), "reason", "NamespaceTerminating");
        assert_text(mp_at(mp_path(doc, "details.causes"), 0), "message",
                    "namespace ending is being terminated");
    }
}

static void a_new_object_must_not_have_a_version_unless_dry_run(void **state)
{
    const char *versioned = "{\"metadata\":{\"name\":\"a\",\"resourceVersion\":\"7\"}}";
    request(*state, "POST", CONFIGMAPS, versioned);
    assert_int_equal(last_response->status, 400);
    request(*state, "POST", CONFIGMAPS "?dryRun=All", versioned);
    assert_int_equal(last_response->status, 201);
    request(*state, "POST", CONFIGMAPS,
            "{\"metadata\":{\"name\":\"a\",\"resourceVersion\":\"0\"}}");
    assert_int_equal(last_response->status, 201);
}

static void a_patch_cannot_change_deletion_time_or_uid(void **state)
{
    static const char *const metadata[] = {"\"deletionTimestamp\":\"2020-01-01T00:00:00Z\"",
                                           "\"deletionGracePeriodSeconds\":3",
                                           "\"uid\":\"5b2b2a3e-0000-4000-8000-000000000001\""};
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"a\"}}");
    for (size_t i = 0; i < sizeof metadata / sizeof *metadata; i++) {
        mem_auto char *patch = mem_printf("{\"metadata\":{%s}}", metadata[i]);
        struct mp doc = request_patch(*state, "merge-patch", CONFIGMAPS "/a", patch);
        assert_int_equal(last_response->status, 422);
        assert_non_null(strstr(last_response->body.data, "field is immutable"));
        assert_text(doc, "details.kind", "ConfigMap");
    }
}

static void a_null_body_changes_nothing_except_as_merge_patch(void **state)
{
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"a\"}}");
    request_patch(*state, "json-patch", CONFIGMAPS "/a", "null");
    assert_int_equal(last_response->status, 200);
    request_patch(*state, "strategic-merge-patch", CONFIGMAPS "/a", "null");
    assert_int_equal(last_response->status, 200);
    request_patch(*state, "merge-patch", CONFIGMAPS "/a", "null"); /* the result would be null */
    assert_int_equal(last_response->status, 400);
    request(*state, "POST", CONFIGMAPS, "null");
    assert_int_equal(last_response->status, 422);
    request(*state, "DELETE", CONFIGMAPS "/a", "null");
    assert_int_equal(last_response->status, 200);
}

static void a_scale_must_have_the_right_version_and_kind(void **state)
{
#define SCALE "/api/v1/namespaces/default/replicationcontrollers/web/scale"
    request(*state, "POST", "/api/v1/namespaces/default/replicationcontrollers",
            "{\"metadata\":{\"name\":\"web\"},\"spec\":{\"replicas\":0,\"selector\":{\"a\":\"b\"},"
            "\"template\":{\"metadata\":{\"labels\":{\"a\":\"b\"}},\"spec\":{\"containers\":[{"
            "\"name\":\"c\",\"image\":\"x\"}]}}}}");
    assert_int_equal(last_response->status, 201);
    request(
        *state, "PUT", SCALE,
        "{\"kind\":\"Scale\",\"apiVersion\":\"autoscaling/v1\",\"metadata\":{\"name\":\"web\"}}");
    assert_int_equal(last_response->status, 200);
    request(*state, "PUT", SCALE,
            "{\"kind\":\"Scale\",\"apiVersion\":\"apps/v1\",\"metadata\":{\"name\":\"web\"}}");
    assert_int_equal(last_response->status, 400);
    request(*state, "PUT", SCALE,
            "{\"kind\":\"Pod\",\"apiVersion\":\"v1\",\"metadata\":{\"name\":\"web\"}}");
    assert_int_equal(last_response->status, 400);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_missing_namespace_is_reported_before_invalid_fields),
        TEST(a_new_object_must_not_have_a_version_unless_dry_run),
        TEST(a_patch_cannot_change_deletion_time_or_uid),
        TEST(a_null_body_changes_nothing_except_as_merge_patch),
        TEST(a_scale_must_have_the_right_version_and_kind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
