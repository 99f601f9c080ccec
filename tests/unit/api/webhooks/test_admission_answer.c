/* What a webhook answers: refusals, patches, and answers that cannot be used. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "api/webhooks/admission_review.h"

#define ANSWER(version, response)                                                                  \
    "{\"kind\":\"AdmissionReview\",\"apiVersion\":\"admission.k8s.io/" version                     \
    "\",\"response\":" response "}"
#define PATCH "\"patch\":\"W3sib3AiOiJyZW1vdmUiLCJwYXRoIjoiL2EifV0=\""

struct example {
    const char *json, *version;
    bool may_patch;
    const char *wrong; /* a part of the error, or NULL */
};

static const struct example examples[] = {
    {ANSWER("v1", "{\"uid\":\"u\",\"allowed\":true}"), "v1", true, NULL},
    {ANSWER("v1", "{\"uid\":\"x\",\"allowed\":true}"), "v1", true,
     "expected response.uid=\"u\", got \"x\""},
    {ANSWER("v1beta1", "{\"allowed\":true}"), "v1beta1", true, NULL},
    {ANSWER("v1beta1", "{\"uid\":\"u\",\"allowed\":true}"), "v1", true,
     "expected webhook response of"},
    {ANSWER("v1", "null"), "v1", true, "response was absent"},
    {"{", "v1", true, ""},
    {ANSWER("v1", "{\"uid\":\"u\",\"allowed\":true,\"patchType\":\"JSONPatch\"," PATCH "}"), "v1",
     true, NULL},
    {ANSWER("v1", "{\"uid\":\"u\",\"allowed\":true,\"patchType\":\"JSONPatch\"," PATCH "}"), "v1",
     false, "validating webhook may not return response.patch"},
    {ANSWER("v1", "{\"uid\":\"u\",\"allowed\":true," PATCH "}"), "v1", true, "must come together"},
    {ANSWER("v1beta1", "{\"allowed\":true," PATCH "}"), "v1beta1", true, NULL},
    {ANSWER("v1beta1", "{\"allowed\":true," PATCH "}"), "v1beta1", false, NULL},
    {ANSWER("v1beta1", "{\"allowed\":true,\"patchType\":\"JSONPatch\"}"), "v1beta1", true, NULL},
    {ANSWER("v1", "{\"uid\":\"u\",\"allowed\":true,\"patchType\":\"JSONPatch\"}"), "v1", true,
     "must come together"},
    {ANSWER("v1", "{\"uid\":\"u\",\"allowed\":true,\"patchType\":\"Merge\"," PATCH "}"), "v1", true,
     "must be \"JSONPatch\""},
    {ANSWER("v1", "{\"uid\":\"u\",\"allowed\":true,\"patchType\":\"JSONPatch\",\"patch\":\"?\"}"),
     "v1", true, "not valid base64"},
};

static void answers_are_checked(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
        const struct example *e = &examples[i];
        struct admission_answer a;
        struct error err = {0};
        int rc = admission_answer_read(str_of(e->json), e->version, "u", e->may_patch, &a, &err);
        if (!rc != !e->wrong || (rc && !strstr(err.text, e->wrong)))
            fail_msg("%s: %d %s", e->json, rc, err.text);
        if (!rc) assert_true(a.allowed);
        admission_answer_free(&a);
    }
}

static void a_refusal_has_its_reasons(void **state)
{
    (void)state;
    struct admission_answer a;
    const char *json =
        ANSWER("v1", "{\"uid\":\"u\",\"allowed\":false,\"warnings\":[\"w\"],\"status\":"
                     "{\"code\":418,\"message\":\"m\",\"reason\":\"r\"}}");
    assert_int_equal(admission_answer_read(str_of(json), "v1", "u", true, &a, NULL), 0);
    assert_false(a.allowed);
    assert_int_equal(a.code, 418);
    assert_true(str_is(a.message, "m") && str_is(a.reason, "r"));
    assert_int_equal(a.warnings.count, 1);
    admission_answer_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(answers_are_checked),
        cmocka_unit_test(a_refusal_has_its_reasons),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
