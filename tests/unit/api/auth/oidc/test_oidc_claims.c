/* AuthenticationConfigurations: what is said about wrong files, and which user a token's claims stand for. */
#include "api/auth/oidc/claims.h"

#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define HEAD    "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\n"
#define ISSUER  "issuer: {url: 'https://id.example/', audiences: [c]}"
#define BY_SUB  "claimMappings: {username: {claim: sub, prefix: ''}}"
#define JWT(x)  HEAD "jwt: [{" x "}]\n"
#define MAPS(x) JWT(ISSUER ", claimMappings: {" x "}")
#define SUB     "username: {claim: sub, prefix: ''}"
#define VALID   "aud: c, exp: 2000, "

enum { NOW_S = 1000 };

static void a_wrong_file_names_its_field(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", "kind: must be AuthenticationConfiguration"},
        {"kind: AuthenticationConfiguration", "apiVersion: must be"},
        {HEAD "jwt: {}", "jwt: must be a list"},
        {HEAD "jwt: [null]", "jwt[0].issuer.url: must be a URL"},
        {JWT("issuer: {url: 'http://id.example'}"), "begins with https://"},
        {JWT("issuer: {url: 'https://id.example?x'}"), "must not have a query"},
        {JWT("issuer: {url: 'https://me@id.example'}"), "without a user name"},
        {JWT("issuer: {url: 'https://kubernetes.default.svc.cluster.local'}"),
         "issuer of service account"},
        {JWT("issuer: {url: 'https://a', discoveryURL: 'https://a'}"),
         "discoveryURL: must be the whole URL"},
        {JWT("issuer: {url: 'https://a'}"), "audiences: must list"},
        {JWT("issuer: {url: 'https://a', audiences: [123]}"), "audiences[0]: must be a string"},
        {JWT("issuer: {url: 'https://a', audiences: [a, b]}"),
         "audienceMatchPolicy: must be MatchAny"},
        {JWT("issuer: {url: 'https://a', audiences: [a], certificateAuthority: ca.crt}"),
         "not a file name"},
        {JWT("issuer: {url: 'https://a', audiences: [a], egressSelectorType: cluster}"),
         "is not supported"},
        {HEAD "jwt: [{" ISSUER ", " BY_SUB "}, {" ISSUER ", " BY_SUB "}]",
         "jwt[1].issuer.url: occurs twice"},
        {JWT(ISSUER), "claimMappings.username: needs a claim"},
        {MAPS("username: {claim: sub}"), "username.prefix: is required"},
        {MAPS("username: {claim: sub, expression: claims.sub}"), "cannot be combined with claim"},
        {MAPS("username: {expression: 'claims.'}"), "username.expression: ERROR"},
        {MAPS("username: {expression: '1'}"), "must evaluate to a string"},
        {MAPS("username: {expression: 'claims.?email.orValue(\"\")'}"),
         "must check claims.email_verified"},
        {MAPS(SUB ", uid: {claim: a, prefix: b}"), "uid.prefix: there is no such field"},
        {MAPS(SUB ", extra: [{key: team, valueExpression: claims.a}]"), "example.com/name"},
        {MAPS(SUB ", extra: [{key: a.k8s.io/b, valueExpression: claims.a}]"),
         "domain reserved for Kubernetes"},
        {MAPS(SUB ", extra: [{key: a.io/B, valueExpression: claims.a}]"), "lowercase"},
        {MAPS(SUB ", extra: [{key: a.io/b}]"), "extra[0].valueExpression: is required"},
        {JWT(ISSUER ", " BY_SUB ", claimValidationRules: [{claim: a, message: m}]"),
         "cannot be combined with expression"},
        {JWT(ISSUER ", " BY_SUB ", claimValidationRules: [{requiredValue: a}]"), "needs a claim"},
        {JWT(ISSUER ", " BY_SUB ", userValidationRules: [{expression: 'user.name == \"\"'}]"),
         "undefined field"},
        {JWT(ISSUER ", " BY_SUB ", userValidationRules: [{expression: user.uid}]"),
         "must evaluate to a bool"},
        {HEAD "anonymous: {conditions: [{path: /livez}]}", "needs enabled: true"},
        {HEAD "anonymous: {enabled: true, conditions: [{path: /api}]}", "only health checks"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct authentication_config *c = NULL;
        struct error err = {0};
        assert_int_equal(authentication_config_parse(str_of(cases[i][0]), &c, &err), E_INVALID);
        if (!strstr(err.text, cases[i][1])) fail_msg("%s\ngives: %s", cases[i][0], err.text);
    }
}

/* Returns the UserInfo as JSON, or the reason for the rejection. */
static char *outcome(const char *config, const char *claims)
{
    struct authentication_config *c = NULL;
    struct error err = {0};
    buf_auto struct buf packed = BUF_INIT, user = BUF_INIT, json = BUF_INIT;
    mem_auto char *text = mem_printf("{%s}", claims);
    if (authentication_config_parse(str_of(config), &c, &err) ||
        yaml_parse(text, strlen(text), &packed, &err))
        fail_msg("%s: %s", config, err.text);
    int rc = claims_to_user(c->jwt, mp_read_buf(&packed), NOW_S, &user, &err);
    authentication_config_unref(c);
    assert_int_equal(rc == 0, user.len > 0);
    if (rc) return mem_strdup(err.text);
    json_write(mp_read_buf(&user), &json);
    return buf_detach(&json);
}

static void claims_become_a_user_or_a_reason(void **state)
{
    (void)state;
    static const char grouped[] =
        MAPS("username: {claim: email, prefix: 'u:'}, groups: {claim: g, prefix: 'g:'}");
    static const char computed[] =
        JWT(ISSUER ", claimValidationRules: [{claim: hd, requiredValue: corp}, {expression: "
                   "'claims.exp - claims.nbf <= 1500'}],"
                   " claimMappings: {username: {expression: 'claims.emailing + \":x\"'}, uid: "
                   "{expression: claims.sub},"
                   " groups: {expression: 'claims.roles.split(\",\")'},"
                   " extra: [{key: a.io/team, valueExpression: 'claims.?team.orValue(\"\")'}]},"
                   " userValidationRules: [{expression: 'user.groups.all(g, "
                   "!g.startsWith(\"system:\"))', message: no system}]");
#define RULE(x)  JWT(ISSUER ", " BY_SUB ", claimValidationRules: [{expression: '" x "'}]")
#define COMPUTED VALID "nbf: 900, hd: corp, emailing: ann, sub: '7', "
    static const char *const cases[][3] = {
        {MAPS(SUB), VALID "sub: ann",
         "{\"username\":\"ann\",\"groups\":[\"system:authenticated\"]}"},
        {MAPS(SUB), "aud: [x, c], exp: 1001.5, nbf: 1060, sub: ann", "\"ann\""},
        {MAPS(SUB), "aud: c, exp: 1000, sub: ann", "expired at 1970-01-01T00:16:40Z"},
        {MAPS(SUB), "aud: c, exp: later, sub: ann", "no expiry time"},
        {MAPS(SUB), VALID "nbf: 1061, sub: ann", "not valid before"},
        {MAPS(SUB), VALID "nbf: '1061', sub: ann", "not valid before"},
        {MAPS(SUB), VALID "nbf: soon, sub: ann", "(nbf) is not a time"},
        {MAPS(SUB), "aud: c, exp: '1001', nbf: null, sub: ann", "\"ann\""},
        {MAPS(SUB), "aud: {c: c}, exp: 2000, sub: ann", "another client ID"},
        {MAPS(SUB), "exp: 2000, sub: ann", "another client ID"},
        {MAPS(SUB), VALID "sub: 7", "no claim 'sub' with a string"},
        {MAPS(SUB), VALID "sub: \"admin\\0x\"", "control character"},
        {grouped, VALID "email: ''", "user name is empty"},
        {grouped, VALID "email: a, email_verified: 'true'", "has not verified"},
        {grouped, VALID "email: a, email_verified: true, g: one",
         "{\"username\":\"u:a\",\"groups\":[\"g:one\",\"system:"},
        {grouped, VALID "email: a, g: [one, two]", "[\"g:one\",\"g:two\",\"system:"},
        {grouped, VALID "email: a, g: [one, 2]", "a list of strings"},
        {grouped, VALID "email: a, g: [\"a\\r\\nX-Remote-Group: b\"]", "control character"},
        {grouped, VALID "email: a, _claim_names: {g: src1}", "distributed claim"},
        {computed, COMPUTED "roles: 'a,,b', team: [red], jti: j",
         "{\"username\":\"ann:x\",\"uid\":\"7\",\"groups\":[\"a\",\"b\",\"system:authenticated\"],"
         "\"extra\":{"
         "\"authentication.kubernetes.io/credential-id\":[\"JTI=j\"],\"a.io/team\":[\"red\"]}}"},
        {computed, COMPUTED "roles: ''", "\"groups\":[\"system:authenticated\"]}"},
        {computed, COMPUTED "roles: 'a,system:masters'", "no system"},
        {computed, COMPUTED "other: 1", "failed: no such key: roles"},
        {computed, VALID "nbf: 100, hd: corp", "does not satisfy the rule 'claims.exp - "},
        {computed, VALID "hd: other", "claim 'hd' does not have the required value"},
        {RULE("claims.exp <= claims.iat + 1500.0"), VALID "iat: 500, sub: ann", "\"ann\""},
        {RULE("claims.exp <= claims.iat + 1500.0"), VALID "iat: 499, sub: ann", "does not satisfy"},
        {RULE("claims.exp <= claims.iat + 1500"), VALID "iat: 500, sub: ann", "\"ann\""},
        {RULE("claims.exp - claims.iat < 1500"), VALID "iat: 500.5, sub: ann", "\"ann\""},
        {RULE("claims.a.b[1] * 0.5 == -1.0"), VALID "a: {b: [x, -2]}, sub: ann", "\"ann\""},
        {RULE("claims.exp + claims.sub > 0"), VALID "sub: ann", "no such overload"},
        {MAPS("username: {expression: 'string(claims.id)'}"), VALID "id: 123456789",
         "\"123456789\""},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        mem_auto char *text = outcome(cases[i][0], cases[i][1]);
        if (!strstr(text, cases[i][2])) fail_msg("%s\ngives: %s", cases[i][1], text);
    }
}

static void only_google_may_leave_out_the_scheme_of_its_issuer(void **state)
{
    (void)state;
    static const struct {
        const char *configured, *claimed;
        bool matches;
    } cases[] = {{"https://accounts.google.com", "https://accounts.google.com", true},
                 {"https://accounts.google.com", "accounts.google.com", true},
                 {"https://accounts.google.com", "http://accounts.google.com", false},
                 {"https://id.example", "accounts.google.com", false},
                 {"https://id.example", "id.example", false}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf claims = BUF_INIT;
        mp_put_map(&claims, 1);
        mp_put_z(&claims, "iss");
        mp_put_z(&claims, cases[i].claimed);
        const struct jwt_authenticator a = {.issuer = cases[i].configured};
        assert_int_equal(claims_name_issuer(&a, mp_read_buf(&claims)), cases[i].matches);
    }
}

static void anonymous_paths_can_be_closed(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool livez, version;
    } cases[] = {
        {.text = HEAD, .livez = true, .version = true},
        {.text = HEAD "anonymous: {enabled: true}", .livez = true, .version = true},
        {.text = HEAD "anonymous: {enabled: false}"},
        {.text = HEAD "anonymous: {enabled: true, conditions: [{path: /livez}]}", .livez = true}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct authentication_config *c = NULL;
        assert_int_equal(authentication_config_parse(str_of(cases[i].text), &c, NULL), 0);
        assert_int_equal(authentication_config_allows_anonymous(c, STR("/livez")), cases[i].livez);
        assert_int_equal(authentication_config_allows_anonymous(c, STR("/version")),
                         cases[i].version);
        authentication_config_unref(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wrong_file_names_its_field),
        cmocka_unit_test(claims_become_a_user_or_a_reason),
        cmocka_unit_test(only_google_may_leave_out_the_scheme_of_its_issuer),
        cmocka_unit_test(anonymous_paths_can_be_closed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
