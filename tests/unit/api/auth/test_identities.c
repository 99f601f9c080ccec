/* How a request's user is described to admission and in the log, with and without impersonation. */
#include "api/auth/caller.h"
#include "api/auth/credentials/auth.h"
#include "api/auth/credentials/websocket_token.h"
#include "api/auth/held_request.h"
#include "api/auth/impersonate.h"

#define KNOWN       "'system:authenticated'"
#define USER(name)  "Impersonate-User: " name "\r\n"
#define GROUP(name) "Impersonate-Group: " name "\r\n"

static struct mp written(void (*put)(struct request *r, struct buf *out), struct request *r)
{
    buf_auto struct buf out = BUF_INIT;
    put(r, &out);
    return keep_document(&out);
}

static struct mp caller_of(struct request *r)
{
    caller_record(r, STR("get"));
    return doc_root(r->client);
}

static struct request *with_headers(const char *headers)
{
    return hold_with("GET", PODS "/p/status", TEXT(AS_ANN "%s", headers), NULL);
}

static struct request *acting(const char *headers)
{
    struct request *r = with_headers(headers);
    r->masters = true;
    assert_true(impersonate(r, VERB_GET));
    return r;
}

static void each_kind_of_token_has_its_own_groups(void **state)
{
    (void)state;
    struct request *r = with_headers(GROUP("ignored"));
    assert_document(written(user_info_put_writer, r),
                    "{username: ann, uid: '7', groups: [dev, " KNOWN "]}");
    r->is_node = true;
    assert_document(written(user_info_put_writer, r),
                    "{username: ann, groups: ['system:nodes', " KNOWN "]}");
    r->is_node = false;
    r->is_account = true;
    r->user = istr_of("system:serviceaccount:a:b");
    static const char groups[] =
        "['system:serviceaccounts', 'system:serviceaccounts:a', " KNOWN "]";
    assert_document(written(user_put_groups, r), groups);
    assert_document(mp_get(written(user_info_put_requester, r), "groups"), groups);
    r->is_account = false;
    r->oidc_user = doc_of("{username: joe, groups: [g]}");
    assert_document(written(user_put_groups, r), "[g]");
    assert_document(written(user_info_put_writer, r), "{username: joe, groups: [g]}");
    mp_put(&r->account, yaml("{username: signed}"));
    assert_document(written(user_info_put_writer, r), "{username: signed}");
}

static void an_impersonated_user_keeps_nothing_of_the_credential(void **state)
{
    (void)state;
    struct request *r = acting(USER("joe") "Impersonate-Uid: u\r\n");
    r->oidc_user = doc_of("{username: ann, groups: [g]}");
    r->credential = mem_strdup("JTI=1");
    mp_put(&r->account, doc_root(r->oidc_user));
    assert_false(r->masters || r->has_past_roles);
    assert_document(written(user_info_put_writer, r),
                    "{username: joe, uid: u, groups: [" KNOWN "]}");
    assert_document(caller_of(r),
                    "{verb: get, subresource: status, user: ann, groups: [dev, " KNOWN "], "
                    "actingGroups: [" KNOWN "], credential: JTI=1, address: 127.0.0.1}");
}

static void a_certificate_is_named_by_its_fingerprint_unless_a_token_counts(void **state)
{
    (void)state;
    struct tls_config *ann = cluster->client_tls = tls_issue("ann", TLS_PEER_REQUIRED);
    holder_stop(&front);
    holder_start(&front, api->options.tls = server_tls);
    struct request *r = hold_with("GET", PODS, NULL, NULL), *with_token = hold("GET", PODS);
    const char *id = TEXT("X509SHA256=%s", http_peer(r->x)->fingerprint);
    assert_text(caller_of(r), "credential", id);
    assert_document(written(user_info_put_writer, r),
                    TEXT("{username: ann, groups: ['system:masters', " KNOWN
                         "], extra: {%s: [%s]}}",
                         USER_CREDENTIAL_ID, id));
    r->impersonates = true;
    assert_document(written(user_info_put_writer, r), "{username: ann, groups: [" KNOWN "]}");
    assert_text(caller_of(with_token), "credential", "TokensFile=1");
    assert_int_equal(mp_get(written(user_info_put_writer, with_token), "extra").type, MP_END);
    disconnect(r);
    disconnect(with_token);
    response_to(r);
    response_to(with_token);
    tls_config_free(ann);
}

static void impersonated_groups_say_once_whether_the_user_is_authenticated(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {USER("joe") GROUP("system:authenticated") GROUP("g"), KNOWN ", g"},
        {USER("joe") GROUP("system:unauthenticated"), "'system:unauthenticated'"},
        {USER("system:anonymous"), "'system:unauthenticated'"},
        {USER("system:anonymous") GROUP("system:unauthenticated"), "'system:unauthenticated'"},
        {USER("system:anonymous") GROUP("system:authenticated"),
         KNOWN ", 'system:unauthenticated'"},
        {USER("system:serviceaccount:a:b") GROUP("g"), "g, " KNOWN},
        {USER("system:serviceaccount:a:b:c"), KNOWN},
        {USER("system:serviceaccount:a:"), KNOWN},
        {USER("system:serviceaccount::b"), KNOWN},
        {USER("system:serviceaccounx:a:b"), KNOWN},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_document(written(user_put_groups, acting(cases[i][0])), TEXT("[%s]", cases[i][1]));
}

static void keys_of_extras_are_decoded_where_possible(void **state)
{
    (void)state;
    static const char *const keys[] = {"A%30", "%09b", "c%4", "%4z", "%z4", "%ff", "", "abc"};
    const char *headers = USER("joe");
    for (size_t i = 0; i < COUNT_OF(keys); i++)
        headers = TEXT("%sImpersonate-Extra-%s: a\r\n", headers, keys[i]);
    assert_document(mp_get(written(impersonate_put_user, acting(headers)), "extra"),
                    "{a0: [a], \"\\tb\": [a], 'c%4': [a], '%4z': [a], '%z4': [a], abc: [a]}");
}

static void every_header_of_an_impersonation_needs_its_own_permission(void **state)
{
    (void)state;
    static const char headers[] = USER("system:serviceaccount:default:web")
        GROUP("g") "Impersonate-Uid: u\r\nImpersonate-Extra-k: v\r\n";
    static const char *const needed[][4] = {{"default", "", "serviceaccounts", "web"},
                                            {NULL, "", "groups", "g"},
                                            {NULL, "authentication.k8s.io", "uids", "u"},
                                            {NULL, "authentication.k8s.io", "userextras/k", "v"}};
    for (size_t i = 0; i < COUNT_OF(needed); i++) {
        struct request *r = with_headers(headers);
        assert_false(impersonate(r, VERB_GET));
        assert_string_equal(r->user, "ann");
        assert_failure(r, 403, TEXT("cannot impersonate resource \"%s\"", needed[i][2]));
        grant_to(
            "dev", needed[i][0],
            TEXT("verbs: [impersonate], apiGroups: ['%s'], resources: [%s], resourceNames: [%s]",
                 needed[i][1], needed[i][2], needed[i][3]));
    }
    assert_true(impersonate(with_headers(headers), VERB_GET));
    assert_false(impersonate(with_headers(GROUP("g")), VERB_GET));
}

static void grant_identity(const char *ns, const char *mode, const char *rest)
{
    grant_to("dev", ns,
             TEXT("verbs: ['impersonate:%s'], apiGroups: [authentication.k8s.io], %s", mode, rest));
}

static void assert_not_impersonated(struct request *r, uint32_t verb, const char *message)
{
    assert_false(impersonate(r, verb));
    assert_failure(r, 403, message);
}

static void a_constrained_impersonation_needs_permissions_for_user_and_request(void **state)
{
    (void)state;
    grant_identity(NULL, "user-info", "resources: [users], resourceNames: [joe]");
    assert_not_impersonated(with_headers(USER("joe")), VERB_GET,
                            "cannot impersonate-on:user-info:get resource \"pods/status\"");
    grant("default", "'impersonate-on:user-info:get'", "pods/status");
    struct request *r = with_headers(USER("joe"));
    assert_true(impersonate(r, VERB_GET));
    assert_document(written(impersonate_put_user, r), "{username: joe, groups: [" KNOWN "]}");
    assert_not_impersonated(with_headers(USER("joe")), VERB_UPDATE, "user-info:update");
    assert_not_impersonated(with_headers(USER("eve")), VERB_GET, "user-info resource \"users\"");
    assert_not_impersonated(with_headers(USER("joe") GROUP("g")), VERB_GET, "\"groups\"");
}

static void some_identities_and_paths_need_the_classic_verb(void **state)
{
    (void)state;
    static const char *const refused[] = {USER("joe") GROUP("system:masters"),
                                          USER("joe") GROUP(""),
                                          USER("joe") "Impersonate-Extra-k: v\r\n",
                                          USER("joe") "Impersonate-Extra-a.b%2fk:\r\n",
                                          USER("system:node:n"),
                                          USER("system:serviceaccount:a:b")};
    grant_identity(NULL, "user-info", "resources: ['*']");
    grant(NULL, "'impersonate-on:user-info:get'", "'*'");
    grant_to("dev", NULL, "verbs: ['impersonate-on:user-info:get'], nonResourceURLs: ['*']");
    assert_true(impersonate(with_headers(USER("joe") GROUP("g") "Impersonate-Extra-a.b%2fk: v\r\n"),
                            VERB_GET));
    for (size_t i = 0; i < COUNT_OF(refused); i++)
        assert_not_impersonated(with_headers(refused[i]), VERB_GET, "cannot impersonate resource");
    assert_true(impersonate(hold_with("GET", "/version", AS_ANN USER("joe"), NULL), 0));
    assert_not_impersonated(hold_with("GET", "/logship/log", AS_ANN USER("joe"), NULL), 0,
                            "cannot impersonate resource");
}

static void constrained_nodes_and_accounts_get_only_their_own_groups(void **state)
{
    (void)state;
    grant(NULL, "'impersonate-on:arbitrary-node:get', 'impersonate-on:serviceaccount:get'", "'*'");
    grant_identity(NULL, "arbitrary-node", "resources: [nodes], resourceNames: [n1]");
    grant_identity("default", "serviceaccount", "resources: [serviceaccounts]");
    struct request *r = with_headers(USER("system:node:n1"));
    assert_true(impersonate(r, VERB_GET));
    assert_document(written(user_put_groups, r), "['system:nodes', " KNOWN "]");
    assert_false(impersonate(with_headers(USER("system:node:n2")), VERB_GET));
    assert_false(impersonate(with_headers(USER("system:node:n1") GROUP("n1")), VERB_GET));
    assert_true(impersonate(with_headers(USER("system:serviceaccount:default:a")), VERB_GET));
    assert_false(impersonate(with_headers(USER("system:serviceaccount:other:a")), VERB_GET));
    assert_document(written(user_put_groups, acting(USER("system:node:n1"))), "[" KNOWN "]");
    api->legacy_disabled = true;
    assert_document(written(user_put_groups, acting(USER("system:node:n1"))),
                    "['system:nodes', " KNOWN "]");
}

static void an_account_may_impersonate_the_node_of_its_token(void **state)
{
    (void)state;
    grant_to("system:serviceaccounts", NULL,
             "verbs: ['impersonate:associated-node', 'impersonate-on:associated-node:get'], "
             "apiGroups: ['*'], resources: ['*']");
    for (unsigned node = 1; node <= 2; node++) {
        struct request *r = with_headers(TEXT(USER("system:node:n%u"), node));
        r->user = istr_of("system:serviceaccount:a:b");
        r->is_account = true;
        mp_put(&r->account, yaml("{extra: {authentication.kubernetes.io/node-name: [n1]}}"));
        assert_int_equal(impersonate(r, VERB_GET), node == 1);
    }
}

static void only_a_role_or_an_administrator_can_confer_system_masters(void **state)
{
    (void)state;
    static const char headers[] = USER("joe") GROUP("system:masters");
    grant(NULL, "impersonate", "users, groups");
    load_past_roles();
    struct request *r = with_headers(headers);
    assert_true(impersonate(r, VERB_GET) && r->masters && !r->has_past_roles);
    r = acting(USER("system:masters") GROUP("g"));
    assert_true(!r->masters && r->has_past_roles);
    turn_authorization_off();
    r = with_headers(headers);
    assert_true(impersonate(r, VERB_GET) && !r->masters);
    assert_true(acting(headers)->masters);
}

static void the_log_limits_what_clients_say_about_themselves(void **state)
{
    (void)state;
    const char *most = repeated("x", 197), *half = repeated("g", 512);
    const char *agents[][2] = {{TEXT("%sabcd", most), TEXT("%sabc", most)},
                               {TEXT("%s\xf0\x9f\x98\x80", most), most},
                               {"a\xffwxyz", ""}};
    for (size_t i = 0; i < COUNT_OF(agents); i++)
        assert_text(caller_of(with_headers(TEXT("User-Agent: %s\r\n", agents[i][0]))), "agent",
                    agents[i][1]);
    struct request *r = acting(TEXT(USER("joe") GROUP("%s") GROUP("%s") GROUP("x"), half, half));
    assert_document(mp_get(caller_of(r), "actingGroups"), TEXT("[%s, %s, (2 more)]", half, half));
}

static void equal_callers_share_a_record_until_the_cache_is_full(void **state)
{
    (void)state;
    struct request *first = hold("GET", PODS), *r = hold("GET", PODS);
    caller_of(first);
    for (unsigned i = 1; i < 1024; i++) caller_record(r, str_of(TEXT("%u", i)));
    caller_of(r);
    assert_ptr_equal(r->client, first->client);
    caller_record(r, STR("one more"));
    caller_of(r);
    assert_ptr_not_equal(r->client, first->client);
}

#define OFFER "Sec-WebSocket-Protocol: a, base64url.bearer.authorization.k8s.io.%s, b\r\n"
#define UPGRADE                                                                                    \
    "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"

static void a_websocket_token_moves_only_if_it_fits_into_a_free_header(void **state)
{
    (void)state;
    static const char *const invalid[] = {"YSBi", "YX9i", "Yf9i",
                                          "YWJj=", "Y"}; /* The first three hold 20, 7f and ff. */
    for (size_t i = 0; i < COUNT_OF(invalid); i++)
        assert_non_null(
            websocket_token_move(hold_with("GET", PODS, TEXT(UPGRADE OFFER, invalid[i]), NULL)->x));
    static const char *const cases[][2] = {
        {"", ""}, {UPGRADE AS_ANN, "Bearer ann-token"}, {UPGRADE, "Bearer abc"}};
    struct http_exchange *x = NULL;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        x = hold_with("GET", PODS, TEXT("%s" OFFER, cases[i][0], "YWJj"), NULL)->x;
        assert_null(websocket_token_move(x));
        assert_string_equal(keep(http_header(x, "Authorization")), cases[i][1]);
    }
    assert_true(str_is(http_header(x, "Sec-WebSocket-Protocol"), "a, b"));
    x = hold_with("GET", PODS, UPGRADE, NULL)->x;
    assert_null(websocket_token_move(x));
    assert_null(http_header(x, "Authorization").p);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, held_setup, held_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_kind_of_token_has_its_own_groups),
        TEST(an_impersonated_user_keeps_nothing_of_the_credential),
        TEST(a_certificate_is_named_by_its_fingerprint_unless_a_token_counts),
        TEST(impersonated_groups_say_once_whether_the_user_is_authenticated),
        TEST(keys_of_extras_are_decoded_where_possible),
        TEST(every_header_of_an_impersonation_needs_its_own_permission),
        TEST(a_constrained_impersonation_needs_permissions_for_user_and_request),
        TEST(some_identities_and_paths_need_the_classic_verb),
        TEST(constrained_nodes_and_accounts_get_only_their_own_groups),
        TEST(an_account_may_impersonate_the_node_of_its_token),
        TEST(only_a_role_or_an_administrator_can_confer_system_masters),
        TEST(the_log_limits_what_clients_say_about_themselves),
        TEST(equal_callers_share_a_record_until_the_cache_is_full),
        TEST(a_websocket_token_moves_only_if_it_fits_into_a_free_header),
    };
    return cmocka_run_group_tests(tests, keys_setup, keys_teardown);
}
