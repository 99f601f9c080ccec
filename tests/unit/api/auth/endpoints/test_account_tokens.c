/* Service account tokens: what a TokenRequest issues, and how long and for whom the result is valid. */
#include "api/audit/audit_trail.h"
#include "api/auth/access_events.h"
#include "api/auth/caller.h"
#include "api/auth/credentials/account_claims.h"
#include "api/auth/credentials/account_issuer.h"
#include "api/auth/credentials/node_claims.h"
#include "api/auth/held_request.h"
#include "proto/scalar/timefmt.h"

#define ACCOUNT_ISSUER_DEFAULT "https://kubernetes.default.svc.cluster.local"

#define ACCOUNTS          "/api/v1/namespaces/default/serviceaccounts"
#define BOUND(kind, rest) "boundObjectRef: {apiVersion: v1, kind: " kind ", name: " rest "}"
#define WEB               "system:serviceaccount:default:web"
#define EXTRA             "authentication.kubernetes.io/"

static struct object *account, *node, *pod, *secret;
static struct str token;

static struct object *create_pod(const char *name, const char *spec)
{
    request(
        cluster, "POST", PODS,
        JSON("{metadata: {name: %s}, spec: {containers: [{name: a, image: i}], %s}}", name, spec));
    assert_int_equal(last_response->status, 201);
    return world_get(cluster->world, kind_pod, istr_of("default"), str_of(name));
}

static int setup(void **state)
{
    held_setup(state);
    api->options.account_key = signing_key;
    account = create(kind_serviceaccount, "default", "web", "{}");
    node = create(kind_node, NULL, "n1", "{}");
    secret = create(kind_secret, "default", "s", "{}");
    pod = create_pod("p", "serviceAccountName: web, nodeName: n1");
    return 0;
}

static int teardown(void **state)
{
    account_issuer_configure(NULL, NULL, NULL);
    return held_teardown(state);
}

/* Sets `token`, and returns its claims. */
static struct mp issue(const char *spec)
{
    buf_auto struct buf claims = BUF_INIT;
    struct mp doc = request(cluster, "POST", ACCOUNTS "/web/token", JSON("{spec: {%s}}", spec));
    assert_int_equal(last_response->status, 201);
    token = str_of(keep(mp_str(mp_path(doc, "status.token"))));
    assert_true(jwt_verify(signing_key, token, &claims));
    return yaml(keep(buf_str(&claims)));
}

static const char *user_for(const char *audiences)
{
    identified.calls = 0;
    assert_true(account_identify(hold("GET", PODS), token, yaml(audiences), note_user));
    settle();
    assert_int_equal(identified.calls, 1);
    return identified.name;
}

static void a_token_of_a_pod_names_the_pod_its_node_and_the_request(void **state)
{
    (void)state;
    struct mp claims = issue(BOUND("Pod", "p")), doc = keep_document(&last_response->doc);
    const char *id = keep(http_headers_find(buf_str(&last_response->headers), "Audit-Id"));
    assert_text(claims, "sub", WEB);
    assert_text(doc, "kind", "TokenRequest");
    assert_text(doc, "metadata.name", "web");
    assert_text(doc, "metadata.uid", uid_of(account));
    assert_document(mp_path(doc, "spec.audiences"), "['" ACCOUNT_ISSUER_DEFAULT "']");
    assert_string_equal(user_for("[]"), WEB);
    assert_text(identified.info, "uid", uid_of(account));
    assert_document(
        mp_get(identified.info, "groups"),
        "['system:serviceaccounts', 'system:serviceaccounts:default', 'system:authenticated']");
    assert_document(mp_get(identified.info, "extra"),
                    TEXT("{" EXTRA "credential-id: [JTI=%s], " EXTRA "node-name: [n1], " EXTRA
                         "node-uid: [%s], " EXTRA "pod-name: [p], " EXTRA "pod-uid: [%s]}",
                         id, uid_of(node), uid_of(pod)));
}

static void a_token_ends_with_the_object_that_it_is_bound_to(void **state)
{
    (void)state;
    static const struct {
        const char *spec, *target;
        unsigned extras;
    } cases[] = {
        {BOUND("Secret", "s"), "/api/v1/namespaces/default/secrets/s", 1},
        {BOUND("Node", "n1"), "/api/v1/nodes/n1", 3},
        {BOUND("Pod", "p"), PODS "/p?gracePeriodSeconds=0", 4},
        {BOUND("Pod", "pending"), PODS "/pending", 3},
        {"", ACCOUNTS "/web", 1},
    };
    create_pod("pending", "serviceAccountName: web");
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        issue(cases[i].spec);
        assert_string_equal(user_for("[]"), WEB);
        assert_int_equal(mp_get(identified.info, "extra").count, cases[i].extras);
        request(cluster, "DELETE", cases[i].target, NULL);
        assert_string_equal(user_for("[]"), "");
    }
}

static void only_the_usual_token_of_a_pod_outlives_its_duration(void **state)
{
    (void)state;
    static const struct {
        long long seconds;
        const char *spec;
        bool is_extended;
    } cases[] = {
        {600, "", false},
        {1ll << 32, "", false},
        {3607, "", false},
        {3607, BOUND("Secret", "s"), false},
        {3608, BOUND("Pod", "p"), false},
        {3607, BOUND("Pod", "p") ", audiences: [vault]", false},
        {3607, BOUND("Pod", "p"), true},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct mp claims =
            issue(TEXT("expirationSeconds: %lld, %s", cases[i].seconds, cases[i].spec));
        int64_t issued_s = number_at(claims, "iat"), end_s = issued_s + cases[i].seconds;
        char end[TIME_TEXT];
        time_format_s(end_s, end);
        assert_text(mp_read_buf(&last_response->doc), "status.expirationTimestamp", end);
        assert_int_equal(number_at(claims, "exp"),
                         cases[i].is_extended ? issued_s + 365 * 86400 : end_s);
        assert_int_equal(number_at(mp_get(claims, "kubernetes.io"), "warnafter"),
                         cases[i].is_extended ? end_s : -1);
    }
}

static unsigned commands;

static void count_command(struct gate *g, struct command *c, struct inbox *home)
{
    commands++;
    local_command(g, c, home);
}

static void a_wrong_request_gets_no_token(void **state)
{
    (void)state;
    const struct {
        const char *target, *body;
        int status;
        const char *message;
    } cases[] = {
        {"web/token", "spec: {expirationSeconds: 599}", 422,
         "599: may not specify a duration less than 10 minutes"},
        {"web/token", "spec: {expirationSeconds: 4294967297}", 422, "larger than 2^32 seconds"},
        {"web/token", "kind: Pod, apiVersion: v1", 400, "Pod"},
        {"web/token?dryRun=Some", "", 422, "dryRun"},
        {"nobody/token", "", 404, "serviceaccounts \"nobody\" not found"},
        {"other/token", "spec: {" BOUND("Pod", "p") "}", 400,
         "pod running with different serviceaccount name"},
        {"web/token", "spec: {" BOUND("Pod", "gone") "}", 404, "pods \"gone\" not found"},
        {"web/token", "spec: {" BOUND("Pod", "''") "}", 404, "not found"},
        {"web/token", "spec: {" BOUND("Service", "p") "}", 400, "object of type v1, Kind=Service"},
        {"web/token", "spec: {boundObjectRef: {apiVersion: v2, kind: Pod, name: p}}", 400,
         "type v2, Kind=Pod"},
        {"web/token", "spec: {" BOUND("Pod", "p, uid: x") "}", 409,
         "(x) does not match the UID in record"},
        {"web/token", TEXT("spec: {" BOUND("Pod", "p, uid: %s") "}", uid_of(node)), 409,
         "does not match the UID"},
    };
    create(kind_serviceaccount, "default", "other", "{}");
    api->access_events = access_events_new(api, AUDIT_TOKENS);
    cluster->gate.command = count_command;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct mp doc = request(cluster, "POST", TEXT(ACCOUNTS "/%s", cases[i].target),
                                JSON("{%s}", cases[i].body));
        assert_contains(keep(mp_str(mp_get(doc, "message"))), cases[i].message);
        assert_int_equal(last_response->status, cases[i].status);
    }
    request(cluster, "POST", ACCOUNTS "/web/token", "{");
    assert_int_equal(last_response->status, 400);
    request_with(cluster, "POST", ACCOUNTS "/web/token",
                 "Impersonate-User: system:node:n1\r\nImpersonate-Group: system:nodes\r\n",
                 str_of(JSON("{spec: {" BOUND("Node", "n1") "}}")));
    assert_contains(last_response->body.data, "node requested token not bound to a pod");
    assert_int_equal(commands, 0);
    issue("");
    assert_int_equal(commands, 1);
}

static void a_token_is_valid_only_for_its_audiences(void **state)
{
    (void)state;
    issue("audiences: [a, b]");
    assert_string_equal(user_for("[]"), "");
    assert_string_equal(user_for("[c]"), "");
    cluster->leaderless = true; /* A valid token needs no leader. */
    assert_string_equal(user_for("[b, c]"), WEB);
    assert_string_equal(identified.audiences, "[\"b\"]");
}

static void only_our_signature_on_our_claims_starts_an_authentication(void **state)
{
    (void)state;
    struct request *r = hold("GET", PODS);
    struct str foreign = signed_by(other_key, json_of(issue("")));
    assert_true(account_token_is_signed(api, token));
    assert_false(account_token_is_signed(api, foreign));
    assert_false(account_identify(r, foreign, (struct mp){0}, note_user));
    assert_false(account_identify(r, signed_by(signing_key, "{}"), (struct mp){0}, note_user));
    assert_true(account_identify(r, token, (struct mp){0}, note_user));
    struct http_exchange *x = request_lend_exchange(r); /* The client seems to have left. */
    settle();
    request_return_exchange(r, x);
    assert_int_equal(identified.calls, 0);

    api->options.account_key = NULL;
    assert_false(account_token_is_signed(api, token));
    assert_false(account_identify(r, token, (struct mp){0}, note_user));
    assert_int_equal(number_at(request(cluster, "POST", ACCOUNTS "/web/token", "{}"), "code"), 405);
    assert_int_equal(number_at(request(cluster, "GET", "/openid/v1/jwks", NULL), "code"), 404);
    assert_int_equal(
        number_at(request(cluster, "GET", "/.well-known/openid-configuration", NULL), "code"), 404);
}

static void discovery_publishes_the_issuer_and_its_keys(void **state)
{
    (void)state;
    account_issuer_configure("", "", "");
    assert_document(
        request(cluster, "GET", "/.well-known/openid-configuration", NULL),
        TEXT("{issuer: '%s', jwks_uri: 'https://%s/openid/v1/jwks', response_types_supported: "
             "[id_token], "
             "subject_types_supported: [public], id_token_signing_alg_values_supported: [ES256]}",
             ACCOUNT_ISSUER_DEFAULT, api_address(api)));
    assert_document(request(cluster, "GET", "/openid/v1/jwks", NULL), key_set(signing_key));
    assert_contains(last_response->headers.data, "Cache-Control: public, max-age=3600");
    account_issuer_configure("new,old", NULL, "elsewhere");
    struct mp doc = request(cluster, "GET", "/.well-known/openid-configuration", NULL);
    assert_text(doc, "issuer", "new");
    assert_text(doc, "jwks_uri", "elsewhere");
}

static void tokens_survive_a_change_of_the_issuer_while_theirs_is_listed(void **state)
{
    (void)state;
    buf_auto struct buf ours = BUF_INIT;
    issue("");
    account_issuer_configure("old", NULL, NULL);
    assert_string_equal(user_for("[]"), WEB);
    assert_document(mp_get(issue(""), "aud"), "[old]");
    account_issuer_configure("new,old", NULL, NULL);
    assert_string_equal(user_for("[]"), WEB);
    account_issuer_configure("new,old", "a,b", NULL);
    assert_string_equal(user_for("[]"), "");
    assert_true(account_audience_is_ours(yaml("[c, b]")));
    account_put_wanted_audience(yaml("[c, b]"), &ours);
    assert_document(mp_read_buf(&ours), "[b]");
    account_issuer_configure("new", "old", NULL);
    assert_false(account_identify(hold("GET", PODS), token, (struct mp){0}, note_user));
}

static bool is_valid(struct account_claims c, int64_t now_s)
{
    return account_claims_are_valid(&c, cluster->world, now_s);
}

static void every_claim_must_match_the_state(void **state)
{
    (void)state;
    const struct account_claims good = {.ns = STR("default"),
                                        .name = STR("web"),
                                        .uid = str_of(uid_of(account)),
                                        .expires_s = 1000,
                                        .bound = kind_pod,
                                        .bound_name = STR("p"),
                                        .bound_uid = str_of(uid_of(pod))};
    struct account_claims wrong[] = {good, good, good, good, good, good};
    wrong[0].ns = wrong[1].name = wrong[2].uid = wrong[3].bound_name = STR("never-seen");
    wrong[4].uid = wrong[5].bound_uid = str_of(uid_of(node));
    for (size_t i = 0; i < COUNT_OF(wrong); i++) assert_false(is_valid(wrong[i], 0));
    assert_true(is_valid(good, 999));
    assert_false(is_valid(good, 1000));
    pod->deleted_s = 100;
    assert_true(is_valid(good, 160));
    assert_false(is_valid(good, 161));
    account->deleted_s = 100;
    assert_false(is_valid(good, 0));
    pod->deleted_s = account->deleted_s = 0;

    struct node_claims of_node = {
        .name = STR("n1"), .issued_s = node->id->created_s - 60, .expires_s = 1000};
    assert_true(node_claims_are_valid(&of_node, cluster->world, 999));
    assert_false(node_claims_are_valid(&of_node, cluster->world, 1000));
    of_node.issued_s--;
    assert_false(node_claims_are_valid(&of_node, cluster->world, 999));
}

static void a_legacy_token_needs_its_own_secret(void **state)
{
    (void)state;
    buf_auto struct buf json = BUF_INIT;
    struct account_claims c = {.ns = STR("default"),
                               .name = STR("web"),
                               .uid = str_of(uid_of(account)),
                               .secret = STR("own")};
    account_claims_write(&c, &json);
    token = signed_by(signing_key, json.data);
    assert_string_equal(user_for("[]"), "");
    struct object *own = create(
        kind_secret, "default", "own",
        TEXT("{metadata: {annotations: {kubernetes.io/service-account.name: web, "
             "kubernetes.io/service-account.uid: %s}}, type: kubernetes.io/service-account-token}",
             uid_of(account)));
    assert_string_equal(user_for("[]"), WEB);
    assert_int_equal(mp_get(identified.info, "extra").type, MP_END);
    assert_string_equal(user_for("[vault]"), "");
    own->deleted_s = 1;
    assert_false(is_valid(c, 0));
    own->deleted_s = 0;
    c.secret = object_name(secret);
    assert_false(is_valid(c, 0));
}

static void incomplete_claims_are_not_read(void **state)
{
    (void)state;
    const struct account_claims good = {
        .ns = STR("a"), .name = STR("b"), .uid = STR("c"), .issued_s = 1, .expires_s = 2};
    struct account_claims cases[] = {good, good, good, good, good}, read;
    cases[1].ns = cases[2].name = cases[3].uid = STR("");
    cases[4].expires_s = 0;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf json = BUF_INIT, memory = BUF_INIT;
        memset(&read, 1, sizeof read);
        account_claims_write(&cases[i], &json);
        assert_int_equal(account_claims_read(buf_str(&json), &memory, &read), i == 0);
        assert_int_equal(read.issued_s, 1);
        assert_document(read.audiences, "['" ACCOUNT_ISSUER_DEFAULT "']");
        assert_false(account_claims_read(STR("{"), &memory, &read));
    }
    const char *nodes[] = {"{", JSON("{iss: other, node: a, exp: 1}"),
                           JSON("{iss: 'logship:nodes', exp: 1}"),
                           JSON("{iss: 'logship:nodes', node: a}")};
    for (size_t i = 0; i < COUNT_OF(nodes); i++) {
        buf_auto struct buf memory = BUF_INIT;
        assert_false(node_claims_read(str_of(nodes[i]), &memory, &(struct node_claims){0}));
    }
}

static void a_node_token_is_for_this_server(void **state)
{
    (void)state;
    buf_auto struct buf json = BUF_INIT;
    node_claims_write(&(struct node_claims){.name = STR("n1"),
                                            .issued_s = node->id->created_s,
                                            .expires_s = node->id->created_s + 86400},
                      &json);
    assert_text(yaml(json.data), "sub", "system:node:n1");
    token = signed_by(signing_key, json.data);
    assert_string_equal(user_for("[]"), "system:node:n1");
    assert_string_equal(identified.audiences, "[\"" ACCOUNT_ISSUER_DEFAULT "\"]");
}

static const char *audit_event;

static void take_audit_event(struct audit_backend *b, struct str line)
{
    (void)b;
    audit_event = keep(line);
}

static void the_audit_log_links_the_use_of_a_token_to_its_request(void **state)
{
    (void)state;
    static struct audit_backend memory = {.plugin = "memory", .take = take_audit_event};
    static const char rules[] =
        "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}";
    struct audit_policy *policy;
    struct audit_trail *trail = api->options.audit_trail = audit_trail_new();
    assert_int_equal(audit_policy_parse(str_of(rules), &policy, NULL), 0);
    audit_trail_set_policy(trail, policy);
    audit_trail_add(trail, &memory);
    const char *id = keep(mp_str(mp_get(issue(""), "jti")));
    RUN_UNTIL(strstr(audit_event, "ResponseComplete"));
    assert_contains(audit_event, TEXT("issued-credential-id\":\"JTI=%s\"", id));

    struct request *r = hold("GET", PODS);
    const struct account_user user = {.ns = STR("default"), .token = str_of(id)};
    caller_audit(r, &user, &(struct rbac_access){.verb = STR("list")}, false);
    assert_document(mp_path(yaml(audit_event), "user.extra"),
                    TEXT("{" EXTRA "credential-id: [JTI=%s]}", id));
    disconnect(r);
    api->options.audit_trail = NULL;
    audit_trail_free(trail);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_token_of_a_pod_names_the_pod_its_node_and_the_request),
        TEST(a_token_ends_with_the_object_that_it_is_bound_to),
        TEST(only_the_usual_token_of_a_pod_outlives_its_duration),
        TEST(a_wrong_request_gets_no_token),
        TEST(a_token_is_valid_only_for_its_audiences),
        TEST(only_our_signature_on_our_claims_starts_an_authentication),
        TEST(discovery_publishes_the_issuer_and_its_keys),
        TEST(tokens_survive_a_change_of_the_issuer_while_theirs_is_listed),
        TEST(every_claim_must_match_the_state),
        TEST(a_legacy_token_needs_its_own_secret),
        TEST(incomplete_claims_are_not_read),
        TEST(a_node_token_is_for_this_server),
        TEST(the_audit_log_links_the_use_of_a_token_to_its_request),
    };
    return cmocka_run_group_tests(tests, keys_setup, keys_teardown);
}
