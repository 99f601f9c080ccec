/* CertificateSigningRequests: their spec and the decision on them are final. */
#include "api/auth/signing_request.h"
#include "api/local_http.h"

#define REQUESTS "/apis/certificates.k8s.io/v1/certificatesigningrequests"
#define ME                                                                                         \
    "{\"metadata\":{\"name\":\"me\"},\"spec\":{\"request\":"                                       \
    "\"" SIGNING_REQUEST "\",\"signerName\":\"a.b/c\","
#define DECIDED(list) "{\"status\":{\"conditions\":[" list "]}}"
#define YES(type)     "{\"type\":\"" type "\",\"status\":\"True\"}"

static void a_signing_request_always_names_its_real_user(void **state)
{
    struct mp doc = request(*state, "POST", REQUESTS,
                            ME "\"usages\":[\"client auth\"],\"username\":\"other\",\"uid\":\"1\","
                               "\"groups\":[\"others\"],\"extra\":{\"a\":[\"b\"]}}}");
    assert_int_equal(last_response->status, 201);
    assert_true(mp_is(mp_at(mp_path(doc, "spec.groups"), 0), "system:authenticated"));
    assert_int_equal(mp_path(doc, "spec.extra").type, MP_END);
    assert_false(mp_is(mp_path(doc, "spec.username"), "other"));
    doc = request_patch(
        *state, "merge-patch", REQUESTS "/me",
        "{\"metadata\":{\"labels\":{\"a\":\"b\"}},\"spec\":{\"username\":\"other\"}}");
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "metadata.labels.a", "b");
    assert_false(mp_is(mp_path(doc, "spec.username"), "other"));
    request(*state, "POST", REQUESTS, ME "\"usages\":[\"world domination\"]}}");
    assert_int_equal(last_response->status, 422);
}

static void a_decision_on_a_signing_request_is_final(void **state)
{
    static const struct {
        const char *decision, *why; /* NULL: accepted */
    } steps[] = {
        {DECIDED(YES("Approved") "," YES("Denied")),
         "status.conditions[1].type: Invalid value: \"Denied\": Approved and Denied conditions are "
         "mutually exclusive"},
        {DECIDED("{\"type\":\"Approved\",\"status\":\"False\"}"),
         "status.conditions[0].status: Unsupported value: \"False\": supported values: \"True\""},
        {DECIDED("{\"type\":\"Seen\",\"status\":\"False\"}"), NULL},
        {DECIDED(YES("Approved")), NULL},
        {DECIDED(YES("Denied")),
         "status.conditions: Forbidden: updates may not remove a condition of type \"Approved\""},
        {DECIDED(YES("Failed") "," YES("Approved")), NULL},
    };
    struct mp doc = request(*state, "POST", REQUESTS, ME "\"usages\":[\"client auth\"]}}");
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        doc = request_patch(*state, "merge-patch", REQUESTS "/me/approval", steps[i].decision);
        assert_int_equal(last_response->status, steps[i].why ? 422 : 200);
        if (!steps[i].why) continue;
        mem_auto char *message = mem_printf(
            "CertificateSigningRequest.certificates.k8s.io \"me\" is invalid: %s", steps[i].why);
        assert_text(doc, "message", message);
    }
    /* The server adds these times. A controller removes old requests by them. */
    struct mp approved = mp_at(mp_path(doc, "status.conditions"), 1);
    assert_int_equal(mp_get(approved, "lastUpdateTime").type, MP_STR);
    assert_int_equal(mp_get(approved, "lastTransitionTime").type, MP_STR);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_signing_request_always_names_its_real_user),
        TEST(a_decision_on_a_signing_request_is_final),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
