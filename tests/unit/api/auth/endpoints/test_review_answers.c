/* The complete answers to reviews, and each way in which a review can be invalid. */
#include "api/auth/endpoints/handlers.h"
#include "api/auth/held_request.h"

#define ACCESS   "/apis/authorization.k8s.io/v1/"
#define OTHERS   ACCESS "subjectaccessreviews"
#define LOCAL    ACCESS "namespaces/default/localsubjectaccessreviews"
#define RULES    ACCESS "selfsubjectrulesreviews"
#define TOKENS   "/apis/authentication.k8s.io/v1/tokenreviews"
#define GET_PODS "resourceAttributes: {verb: get, resource: pods, namespace: default}"

static struct request *serve(struct request *r)
{
    serve_review(r);
    settle();
    return r;
}

static struct request *post(const char *target, const char *spec)
{
    return serve(hold_with("POST", target, AS_ANN, JSON("{spec: {%s}}", spec)));
}

static struct mp status_for(const char *target, const char *spec)
{
    return mp_get(answer_to(post(target, spec), 201), "status");
}

static bool is_allowed(const char *target, const char *spec)
{
    return mp_bool(mp_get(status_for(target, spec), "allowed"), false);
}

static void an_invalid_review_names_its_field(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        {OTHERS, "user: a", "spec.resourceAttributes: Invalid value: exactly one of"},
        {OTHERS, "user: a, nonResourceAttributes: {}, " GET_PODS,
         "cannot be specified in combination"},
        {OTHERS, "user: a, resourceAttributes: {fieldSelector: {}}",
         "fieldSelector.requirements: Invalid"},
        {OTHERS,
         "user: a, resourceAttributes: {fieldSelector: {rawSelector: a, requirements: [{key: a}]}}",
         "fieldSelector.rawSelector: Invalid"},
        {LOCAL, GET_PODS, "spec.user: Invalid value: at least one of user or group"},
        {LOCAL, "user: a, nonResourceAttributes: {}", "disallowed on this kind of request"},
        {LOCAL, "user: a, resourceAttributes: {namespace: other}", "must match metadata.namespace"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_failure(post(cases[i][0], cases[i][1]), 422, cases[i][2]);
}

static void a_review_is_read_like_any_other_object(void **state)
{
    (void)state;
    const char *valid = JSON("{spec: {token: t}}");
    answer_to(serve(hold_with("POST", TOKENS,
                              "Accept: application/json;as=Table;v=v1;g=meta.k8s.io\r\n", valid)),
              406);
    answer_to(serve(hold_with("POST", TOKENS, NULL, "{")), 400);
    assert_failure(serve(hold_with("POST", TOKENS, NULL, JSON("{kind: Pod, spec: {token: t}}"))),
                   400, "Pod");
    assert_failure(serve(hold_with("POST", LOCAL, NULL, JSON("{metadata: {namespace: other}}"))),
                   400, "namespace");
    assert_failure(post(TOKENS "?dryRun=Some", "token: t"), 422, "dryRun");
    assert_failure(post(TOKENS "?fieldValidation=Strict", "token: t, wrong: 1"), 400, "spec.wrong");
    struct mp doc = answer_to(post(LOCAL, "user: a, wrong: 1, " GET_PODS), 201);
    assert_text(doc, "metadata.namespace", "default");
    assert_document(mp_get(doc, "spec"), "{user: a, " GET_PODS "}");
}

static void a_static_token_is_valid_only_for_this_server(void **state)
{
    (void)state;
    static const char invalid[] = "{user: {}, error: invalid bearer token}";
    assert_document(
        status_for(TOKENS, "token: ann-token"),
        "{authenticated: true, audiences: ['https://kubernetes.default.svc.cluster.local'], "
        "user: {username: ann, uid: '7', groups: [dev, 'system:authenticated']}}");
    assert_document(status_for(TOKENS, "token: ann-token, audiences: [vault]"), invalid);
    assert_document(status_for(TOKENS, "token: wrong"), invalid);
}

static void a_user_of_another_authenticator_sees_its_description(void **state)
{
    (void)state;
    struct request *r =
        hold_with("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", AS_ANN, "{}");
    r->oidc_user = doc_of("{username: joe, groups: [g]}");
    assert_document(mp_path(answer_to(serve(r), 201), "status.userInfo"),
                    "{username: joe, groups: [g]}");
}

static void an_access_review_reads_every_form_of_its_spec(void **state)
{
    (void)state;
    grant(NULL, "get", "'*'");
    assert_true(is_allowed("/apis/authorization.k8s.io/v1beta1/subjectaccessreviews",
                           "group: [dev], " GET_PODS));
    assert_false(is_allowed(OTHERS, "groups: [dev], nonResourceAttributes: {verb: get}"));
    static const char *const selectors[] = {
        "requirements: [{key: spec.nodeName, operator: In, values: [n1]}]",
        "requirements: [{key: spec.nodeName, operator: In, values: [n1, n2]}]",
        "requirements: [{key: metadata.name, operator: In, values: [n1]}]",
        "rawSelector: 'spec.nodeName=n1,wrong'"};
    for (size_t i = 0; i < COUNT_OF(selectors); i++) {
        const char *spec =
            TEXT("user: 'system:node:n1', groups: ['system:nodes'], "
                 "resourceAttributes: {verb: list, resource: pods, fieldSelector: {%s}}",
                 selectors[i]);
        assert_int_equal(is_allowed(OTHERS, spec), i == 0);
    }
}

static void a_rules_review_lists_the_rules_of_one_namespace(void **state)
{
    (void)state;
    static const char everything[] =
        "{resourceRules: [{verbs: ['*'], apiGroups: ['*'], resources: ['*']}], "
        "nonResourceRules: [{verbs: ['*'], nonResourceURLs: ['*']}], incomplete: false}";
    grant_to("dev", NULL, "verbs: [get], nonResourceURLs: [/a]");
    grant("default", "list", "pods");
    assert_document(
        status_for(RULES, "namespace: default"),
        "{resourceRules: [{verbs: [list], apiGroups: [''], resources: [pods]}], "
        "nonResourceRules: [{verbs: [get], nonResourceURLs: [/a]}], incomplete: false}");
    assert_int_equal(mp_get(status_for(RULES, "namespace: other"), "resourceRules").count, 0);
    forget_roles();
    assert_failure(post(RULES, "namespace: a"), 503, "has not read the roles yet");
    assert_failure(post(OTHERS, "user: a, " GET_PODS), 503, "has not read the roles yet");
    assert_document(
        mp_get(request(cluster, "POST", RULES, JSON("{spec: {namespace: a}}")), "status"),
        everything);
    turn_authorization_off();
    assert_document(status_for(RULES, "namespace: a"), everything);
}

static void the_administrator_of_a_replay_without_tls_may_read_everything(void **state)
{
    (void)state;
    turn_authorization_off();
    grant_to("system:authenticated", NULL,
             "verbs: [create], apiGroups: ['*'], resources: [selfsubjectaccessreviews]");
    load_past_roles();
    struct mp doc =
        request(cluster, "POST", ACCESS "selfsubjectaccessreviews", JSON("{spec: {" GET_PODS "}}"));
    assert_document(mp_get(doc, "status"), "{allowed: true}");
    doc = request(cluster, "POST", OTHERS, JSON("{spec: {user: joe, " GET_PODS "}}"));
    assert_document(mp_get(doc, "status"), "{allowed: false}");
    doc = request_with(cluster, "POST", ACCESS "selfsubjectaccessreviews",
                       "Impersonate-User: joe\r\n", str_of(JSON("{spec: {" GET_PODS "}}")));
    assert_document(mp_get(doc, "status"), "{allowed: false}");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, held_setup, held_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_invalid_review_names_its_field),
        TEST(a_review_is_read_like_any_other_object),
        TEST(a_static_token_is_valid_only_for_this_server),
        TEST(a_user_of_another_authenticator_sees_its_description),
        TEST(an_access_review_reads_every_form_of_its_spec),
        TEST(a_rules_review_lists_the_rules_of_one_namespace),
        TEST(the_administrator_of_a_replay_without_tls_may_read_everything),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
