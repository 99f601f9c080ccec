/* Authentication over TLS: with a token, with a certificate, or without credentials. */
#include "api/auth/signing_request.h"
#include "api/local_roles.h"

#include "api/server/request.h"
#include "net/http_server/http_server.h"

static struct tls_config *alice_tls;

static void serve_hello(struct request *r)
{
    struct http_exchange *x = r->x;
    http_reply(x, 200, "application/json", NULL, "{\"hello\":\"master\"}", 18);
}

static int make_certificates(void **state)
{
    (void)state;
    tls_files_make("s3cret,bob,1,\"dev,ops\"\n");
    alice_tls = tls_issue("alice", TLS_PEER_REQUIRED);
    return 0;
}

static int remove_certificates(void **state)
{
    (void)state;
    tls_files_remove();
    tls_config_free(alice_tls);
    return 0;
}

static int access_setup(void **state)
{
    struct local_cluster *c = local_cluster_new();
    *state = c;
    c->master_handlers[MASTER_HEAD] = serve_hello;
    c->tls = server_tls;
    c->client_tls = anonymous_tls;
    c->tokens_file = tls_file("tokens");
    local_default_roles(c);
    local_bind(c, NULL, "bob", "cluster-admin", "User", "bob");
    return local_cluster_listen(c, "127.0.0.1:0");
}

#define NAMESPACES "/api/v1/namespaces"

static void clients_without_credentials_can_only_read_health_and_version(void **state)
{
    static const char *const open[] = {"/healthz", "/livez", "/readyz", "/version"};
    static const char *const closed[] = {
        "/",           "/api",      "/apis",           NAMESPACES,
        "/openapi/v2", "/api/nope", "/logship/digest", "/logship/head"};
    local_create(*state, kind_serviceaccount, "default", "default", doc_empty(), NULL);
    for (size_t i = 0; i < sizeof open / sizeof *open; i++) {
        request(*state, "GET", open[i], NULL);
        assert_int_equal(last_response->status, 200);
    }
    for (size_t i = 0; i < sizeof closed / sizeof *closed; i++)
        assert_refused(request(*state, "GET", closed[i], NULL), 401, "Unauthorized",
                       "Unauthorized");
}

static void a_token_authenticates(void **state)
{
    request_with(*state, "GET", NAMESPACES, "Authorization: Bearer s3cret\r\n", (struct str){0});
    assert_int_equal(last_response->status, 200);
    request_with(*state, "GET", NAMESPACES, "Authorization: Bearer wrong\r\n", (struct str){0});
    assert_int_equal(last_response->status, 401);
}

/* As programs in browsers send it. "czNjcmV0" is s3cret. */
static void a_token_among_the_protocols_of_a_websocket_authenticates(void **state)
{
#define OFFER    "base64url.bearer.authorization.k8s.io."
#define UNPAIRED "a WebSocket with a bearer token needs at least one other subprotocol"
    static const struct {
        const char *protocols;
        int status;
        const char *message;
    } cases[] = {
        {OFFER "czNjcmV0, base64.binary.k8s.io", 200, NULL},
        {"binary.k8s.io," OFFER "czNjcmV0", 200, NULL},
        {OFFER "d3Jvbmc, base64.binary.k8s.io", 401, "Unauthorized"},
        {"base64.binary.k8s.io", 401, "Unauthorized"},
        {OFFER "czNjcmV0", 401, UNPAIRED},
        {OFFER "czNjcmV0," OFFER "czNjcmV0, x", 401,
         "only one of the protocols may be a bearer token"},
        {OFFER "czNj=mV0, x", 401,
         "the bearer token among the protocols must be in base64url without padding"},
        {OFFER ", x", 401,
         "the bearer token among the protocols must be in base64url without padding"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *headers = mem_printf("Connection: Upgrade\r\nUpgrade: websocket\r\n"
                                            "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
                                            "Sec-WebSocket-Protocol: %s\r\n",
                                            cases[i].protocols);
        struct mp doc = request_with(*state, "GET", NAMESPACES "?limit=1", headers, STR(""));
        if (cases[i].status == 200)
            assert_int_equal(last_response->status, 200);
        else
            assert_refused(doc, cases[i].status, "Unauthorized", cases[i].message);
    }
}

static void a_certificate_authenticates(void **state)
{
    struct local_cluster *c = *state;
    c->client_tls = alice_tls;
    request(c, "GET", NAMESPACES, NULL);
    assert_int_equal(last_response->status, 200);
}

static void a_handler_of_the_master_answers_authenticated_clients(void **state)
{
    struct local_cluster *c = *state;
    c->client_tls = alice_tls;
    assert_text(request(c, "GET", "/logship/head?x=1", NULL), "hello", "master");
}

#define SELF "/apis/authentication.k8s.io/v1/selfsubjectreviews"

static void a_user_can_query_its_own_identity(void **state)
{
    struct local_cluster *c = *state;
    const char *body = "{\"kind\":\"SelfSubjectReview\"}";
    struct mp doc = request_with(c, "POST", SELF, "Authorization: Bearer s3cret\r\n", str_of(body));
    assert_int_equal(last_response->status, 201);
    assert_text(doc, "apiVersion", "authentication.k8s.io/v1");
    assert_text(doc, "status.userInfo.username", "bob");
    struct mp groups = mp_path(doc, "status.userInfo.groups");
    static const char *const of_bob[] = {"dev", "ops", "system:authenticated"};
    assert_int_equal(groups.count, 3);
    for (uint32_t i = 0; i < 3; i++) assert_true(mp_is(mp_at(groups, i), of_bob[i]));
    c->client_tls = alice_tls;
    doc = request(c, "POST", SELF, body);
    assert_text(doc, "status.userInfo.username", "alice");
    assert_true(mp_is(mp_at(mp_path(doc, "status.userInfo.groups"), 0), "system:masters"));
}

static void a_user_can_impersonate_another(void **state)
{
    struct local_cluster *c = *state;
    static const char as[] = "Authorization: Bearer s3cret\r\nImpersonate-User: jane\r\n"
                             "impersonate-group: dev\r\nImpersonate-Group: ops\r\n"
                             "Impersonate-Extra-Acme.com%2FProject: x\r\n"
                             "Impersonate-Extra-acme.com%2fproject: y\r\n"
                             "Impersonate-Extra-Acme.com%2FProject: z\r\n";
    struct mp doc = request_with(c, "POST", SELF, as, STR("{\"kind\":\"SelfSubjectReview\"}"));
    assert_int_equal(last_response->status, 201);
    buf_auto struct buf json = BUF_INIT;
    json_write(mp_path(doc, "status.userInfo"), &json);
    assert_string_equal(json.data,
                        "{\"username\":\"jane\",\"groups\":[\"dev\",\"ops\","
                        "\"system:authenticated\"],\"extra\":{\"acme.com/project\":[\"x\",\"y\","
                        "\"z\"]}}");
    doc = request_with(
        c, "POST", SELF,
        "Authorization: Bearer s3cret\r\nImpersonate-User: system:serviceaccount:a:b\r\n",
        STR("{}"));
    assert_true(
        mp_is(mp_at(mp_path(doc, "status.userInfo.groups"), 1), "system:serviceaccounts:a"));
    local_bind(c, NULL, "jane", "cluster-admin", "User", "jane");
    doc = request_with(c, "POST",
                       "/apis/certificates.k8s.io/v1/certificatesigningrequests?dryRun=All", as,
                       STR("{\"metadata\":{\"name\":\"x\"},\"spec\":{\"request\":"
                           "\"" SIGNING_REQUEST "\","
                           "\"signerName\":\"a.b/c\",\"usages\":[\"any\"]}}"));
    assert_int_equal(last_response->status, 201);
    assert_text(doc, "spec.username", "jane");
    doc = request_with(c, "GET", "/api/v1/pods",
                       "Authorization: Bearer s3cret\r\nImpersonate-Group: dev\r\n", STR(""));
    assert_refused(doc, 400, "BadRequest",
                   "requested Impersonate-Group without impersonating a user");
    request_with(c, "GET", "/api/v1/pods",
                 "Authorization: Bearer s3cret\r\nImpersonate-User: a\xff\r\n", STR(""));
    assert_int_equal(last_response->status, 400);
}

#define ACCESS    "authorization.k8s.io/v1/"
#define READ_PODS "\"resourceAttributes\":{\"verb\":\"get\",\"resource\":\"pods\"}"

#define SELECTED(selector)                                                                         \
    "\"resourceAttributes\":{\"verb\":\"list\",\"resource\":\"pods\",\"labelSelector\":" selector  \
    "}"

static void reviews_must_be_complete(void **state)
{
    static const struct {
        const char *path, *spec;
        int status;
    } cases[] = {
        {ACCESS "selfsubjectaccessreviews", READ_PODS, 201},
        {ACCESS "selfsubjectaccessreviews", "", 422},
        {ACCESS "selfsubjectaccessreviews", READ_PODS ",\"nonResourceAttributes\":{\"path\":\"/\"}",
         422},
        {ACCESS "subjectaccessreviews", READ_PODS, 422},
        {ACCESS "subjectaccessreviews", READ_PODS ",\"user\":\"eve\"", 201},
        {ACCESS "subjectaccessreviews", READ_PODS ",\"groups\":[\"g\"]", 201},
        {ACCESS "namespaces/default/localsubjectaccessreviews", READ_PODS ",\"user\":\"eve\"", 422},
        {ACCESS "selfsubjectaccessreviews", SELECTED("{\"rawSelector\":\"a=b\"}"), 201},
        {ACCESS "selfsubjectaccessreviews", SELECTED("{}"), 422},
        {ACCESS "selfsubjectaccessreviews",
         SELECTED("{\"rawSelector\":\"a=b\",\"requirements\":[{\"key\":\"a\",\"operator\":"
                  "\"Exists\"}]}"),
         422},
        {ACCESS "selfsubjectrulesreviews", "", 400},
        {ACCESS "selfsubjectrulesreviews", "\"namespace\":\"default\"", 201},
        {"authentication.k8s.io/v1/tokenreviews", "", 400},
    };
    struct local_cluster *c = *state;
    c->client_tls = alice_tls;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *target = mem_printf("/apis/%s", cases[i].path);
        mem_auto char *body = mem_printf("{\"spec\":{%s}}", cases[i].spec);
        struct mp doc = request(c, "POST", target, body);
        assert_int_equal(last_response->status, cases[i].status);
        if (last_response->status == 422) assert_text(doc, "reason", "Invalid");
    }
}

static void the_log_records_the_user(void **state)
{
    struct local_cluster *c = *state;
    c->client_tls = alice_tls;
    request(c, "POST", NAMESPACES, "{\"metadata\":{\"name\":\"x\"}}");
    assert_int_equal(last_response->status, 201);
    struct buf *entry = &c->entries[c->entry_count - 1].bytes;
    assert_non_null(memmem(entry->data, entry->len, "alice", 5));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, access_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(clients_without_credentials_can_only_read_health_and_version),
        TEST(a_token_authenticates),
        TEST(a_token_among_the_protocols_of_a_websocket_authenticates),
        TEST(a_certificate_authenticates),
        TEST(a_handler_of_the_master_answers_authenticated_clients),
        TEST(a_user_can_query_its_own_identity),
        TEST(a_user_can_impersonate_another),
        TEST(reviews_must_be_complete),
        TEST(the_log_records_the_user),
    };
    return cmocka_run_group_tests(tests, make_certificates, remove_certificates);
}
