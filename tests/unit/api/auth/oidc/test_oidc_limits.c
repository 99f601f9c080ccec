/* Both sides of each rule for AuthenticationConfigurations and for claims. */
#include "api/auth/documents.h"
#include "api/auth/oidc/claims.h"

#define ISSUER     "issuer: {url: 'https://id.example/', audiences: [c]}"
#define SUB        "username: {claim: sub, prefix: ''}"
#define MAPS(x)    "jwt: [{" ISSUER ", claimMappings: {" x "}}]"
#define WITH(x)    "jwt: [{" ISSUER ", claimMappings: {" SUB "}, " x "}]"
#define FROM(x)    "jwt: [{issuer: {url: 'https://id.example', " x "}, claimMappings: {" SUB "}}]"
#define EXTRA(key) "{key: " key ", valueExpression: claims.e}"
#define KEY(key)   MAPS(SUB ", extra: [" EXTRA(key) "]")
#define EMAIL      "username: {expression: claims.email}"
#define OPEN(x)    "anonymous: {enabled: true, conditions: [" x "]}"

static struct authentication_config *parse(const char *version, const char *fields,
                                           const char *mistake)
{
    struct authentication_config *c = NULL;
    struct error err = {0};
    const char *text =
        TEXT("{apiVersion: apiserver.config.k8s.io/%s, kind: AuthenticationConfiguration, %s}",
             version, fields);
    if (authentication_config_parse(str_of(text), &c, &err) != (mistake ? E_INVALID : 0))
        fail_msg("%s\ngives: %s", fields, err.text);
    if (mistake) assert_contains(err.text, mistake);
    return c;
}

static void a_file_with_one_mistake_is_refused(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"jwt: [", "line"},
        {"wrong: 1", "wrong: there is no such field"},
        {WITH("wrong: 1"), "jwt[0].wrong"},
        {"jwt: [{issuer: {url: 'https://'}}]", "must name a host"},
        {"jwt: [{issuer: {url: 'https://a/b c'}}]", "must name a host"},
        {FROM("audiences: [c], discoveryURL: 'http://id.example'"), "discoveryURL: must be a URL"},
        {FROM("audiences: ['']"), "audiences: must list"},
        {FROM("audiences: [c], audienceMatchPolicy: MatchAll"), "must be MatchAny"},
        {MAPS(SUB ", wrong: 1"), "claimMappings.wrong"},
        {MAPS(SUB ", groups: {prefix: p}"), "groups.prefix: needs a claim"},
        {MAPS(SUB ", groups: {prefix: p, expression: claims.g}"), "cannot be combined"},
        {MAPS(SUB ", groups: {expression: '1'}"), "a string or a list of strings"},
        {MAPS(SUB ", uid: {expression: '[\"a\"]'}"), "must evaluate to a string"},
        {MAPS(SUB ", uid: {expression: 'null'}"), "must evaluate to a string"},
        {MAPS(SUB ", extra: [" EXTRA("a.io/b") ", " EXTRA("a.io/b") "]"),
         "extra[1].key: occurs twice"},
        {MAPS(SUB ", extra: [" EXTRA("''") ", " EXTRA("a.io/b") "]"),
         "extra[0].key: must have the form"},
        {KEY("a.io/b, wrong: 1"), "extra[0].wrong"},
        {KEY("A.io/b"), "must have the form"},
        {KEY("'a.io/{'"), "lowercase"},
        {KEY("'a.io/#'"), "lowercase"},
        {KEY("\"a.io/\\0\""), "lowercase"},
        {KEY("k8s.io/b"), "reserved"},
        {KEY("kubernetes.io/b"), "reserved"},
        {KEY("a.kubernetes.io/b"), "reserved"},
        {MAPS(EMAIL ", extra: [" EXTRA("a.io/b") "]"), "must check claims.email_verified"},
        {WITH("claimValidationRules: [{claim: a, expression: 'true'}, {claim: b}]"),
         "cannot be combined"},
        {WITH("userValidationRules: [{claim: a}]"), "userValidationRules[0].claim"},
        {"anonymous: {wrong: 1}", "anonymous.wrong"},
        {OPEN("{path: /livez, wrong: 1}"), "conditions[0].wrong"},
        {OPEN("{path: /livezz}, {path: /livez}"), "only health checks"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) parse("v1", cases[i][0], cases[i][1]);
    parse("v1", TEXT("jwt: [%s]", repeated("{},", 65)), "jwt: may have at most 64 items");
    parse("v1", TEXT(OPEN("%s"), repeated("{},", 257)), "may have at most 256 items");
}

static void files_at_the_edge_of_the_rules_are_accepted(void **state)
{
    (void)state;
    const char *cases[] = {
        FROM("audiences: [a, b], audienceMatchPolicy: MatchAny"),
        MAPS(SUB ", groups: null, uid: {claim: u}"),
        MAPS(SUB ", groups: {expression: 'null'}"),
        MAPS(SUB ", extra: [" EXTRA("notk8s.io/az09-/_") ", " EXTRA("a.io/b") "]"),
        MAPS("username: {expression: 'claims.email_verified ? claims.email : \"\"'}"),
        MAPS("username: {expression: claims.email_alias + claims.other.email}"),
        MAPS(EMAIL ", extra: [{key: a.io/b, valueExpression: string(claims.email_verified)}]"),
        "jwt: [{" ISSUER ", claimMappings: {" EMAIL
        "}, claimValidationRules: [{expression: claims.email_verified}]}]",
        OPEN("{path: /healthz/a}, {path: /livez/a}, {path: /readyz/a}, {path: /openid/v1/jwks}"),
        TEXT(OPEN("%s"), repeated("{path: /livez},", 256)),
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        authentication_config_unref(parse("v1beta1", cases[i], NULL));
    struct authentication_config *c = parse("v1alpha1", MAPS(SUB), NULL);
    assert_string_equal(c->jwt->discovery_url,
                        "https://id.example/.well-known/openid-configuration");
    authentication_config_unref(c);
}

static void claims_at_the_edge_of_the_rules_are_told_apart(void **state)
{
    (void)state;
#define VALID  "exp: 2000, sub: a"
#define GROUPS MAPS(SUB ", groups: {claim: g, prefix: ''}")
    static const char *const cases[][3] = {
        {MAPS(SUB), "sub: a", "no expiry time"},
        {MAPS(SUB), "exp: 1001, nbf: 2000, sub: a", "not valid before 1970-01-01T00:33:20Z"},
        {MAPS(SUB), VALID ", nbf: 1.0e+30", "not valid before 9999-12-31T23:59:59Z"},
        {MAPS(SUB), VALID ", nbf: -0.5", "is not a time"},
        {MAPS(SUB), "exp: 2000, nbf: 0, sub: a b, email_verified: false", "\"username\":\"a b\""},
        {MAPS(SUB), VALID ", jti: \"a\\nb\"", "control character"},
        {MAPS(SUB ", uid: {claim: u}"), VALID, "no claim 'u' with a string"},
        {MAPS(SUB ", uid: {expression: claims.u}"), VALID, "no such key: u"},
        {MAPS(SUB ", uid: {expression: claims.u}"), VALID ", u: 1",
         "'claims.u' did not return a string"},
        {GROUPS, VALID ", g: {a: b}", "a list of strings"},
        {GROUPS, VALID ", g: [1, a]", "a list of strings"},
        {GROUPS, VALID ", g: [b], _claim_names: {g: s}", "\"groups\":[\"b\","},
        {GROUPS, VALID ", _claim_names: {other: s}", "\"groups\":[\"system:authenticated\"]"},
        {KEY("a.io/b"), VALID ", e: 1", "did not return a string or"},
        {WITH("claimValidationRules: [{claim: k}]"), VALID, "does not have the required value"},
        {WITH("claimValidationRules: [{expression: claims.sub}]"), VALID, "does not satisfy"},
        {WITH("claimValidationRules: [{expression: claims.k + 1.0 > 2.0 && claims.sub == \"a\"}]"),
         VALID ", k: 18446744073709551615", "\"username\":\"a\""},
        {WITH("userValidationRules: [{expression: 'user.extra[\"k\"] == []'}]"),
         VALID ", extra: {k: []}", "no such key: k"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf user = BUF_INIT;
        struct error err = {0};
        struct authentication_config *c = parse("v1", cases[i][0], NULL);
        int rc = claims_to_user(c->jwt, yaml(TEXT("{aud: c, %s}", cases[i][1])), 1000, &user, &err);
        assert_contains(rc ? err.text : json_of(mp_read_buf(&user)), cases[i][2]);
        authentication_config_unref(c);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, NULL, documents_free)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_file_with_one_mistake_is_refused),
        TEST(files_at_the_edge_of_the_rules_are_accepted),
        TEST(claims_at_the_edge_of_the_rules_are_told_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
