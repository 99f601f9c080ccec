/* The web UI's login: what the master sends to the provider, and what it passes on to the browser. */
#include "api/auth/oidc/provider.h"
#include "api/auth/oidc/web_login.h"

#define CODE         "{code: 'a&b', verifier: v, redirectUri: /back}"
#define FORM         "grant_type=authorization_code&code=a%26b&code_verifier=v&redirect_uri=%2Fback"
#define NEEDS_ORIGIN "{error: e, error_description: 'AADSTS9002327: x'}"

static struct web_login login;
static struct web_login_provider client;

static void discover(const char *fields)
{
    if (client.keys) issuer_keys_close(client.keys);
    client.keys = issuer_keys_new(&cluster->loop, &trusted);
    serve_discovery(fields);
    respond(provider_expect("/keys"), 200, key_set(signing_key));
    RUN_UNTIL(issuer_keys_get(client.keys));
}

static void announce(const char *methods)
{
    discover(TEXT("%s, token_endpoint_auth_methods_supported: [%s]", login_endpoints(), methods));
}

static int setup(void **state)
{
    provider_setup(state);
    login = (struct web_login){0};
    web_login_init(&login);
    client = (struct web_login_provider){
        .client_id = "u:i", .scope = "openid", .authenticator = &trusted};
    discover(login_endpoints());
    return 0;
}

static int teardown(void **state)
{
    assert_int_equal(login.running, 0);
    assert_true(list_empty(&login.exchanges));
    issuer_keys_close(client.keys);
    return provider_teardown(state);
}

static struct request *serve(const char *method, const char *body)
{
    struct request *r = hold_with(method, "/logship/login", NULL, body);
    web_login_serve(&login, &client, r);
    return r;
}

static struct request *redeem(int status, const char *response)
{
    struct request *r = serve("POST", JSON(CODE));
    assert_unanswered(r);
    respond(provider_expect("/token"), status, response);
    response_to(r);
    return r;
}

static void the_page_learns_where_to_log_in_or_why_it_cannot(void **state)
{
    (void)state;
    assert_document(
        answer_to(serve("GET", NULL), 200),
        TEXT("{authorizationEndpoint: '%s/page', clientId: 'u:i', scope: openid}", trusted.issuer));
    answer_to(serve("PUT", NULL), 405);
    announce("private_key_jwt");
    answer_to(serve("GET", NULL), 200);
    client.client_secret = "s";
    assert_failure(serve("GET", NULL), 503, "announces neither client_secret_basic nor");
    discover(TEXT(", token_endpoint: 'http://%s'", http_server_address(provider.server)));
    assert_failure(serve("POST", JSON(CODE)), 503, "cannot reach the provider");
    client.authenticator = NULL;
    assert_failure(serve("GET", NULL), 503, "no OIDC issuer");
    client.client_id = NULL;
    assert_document(answer_to(serve("GET", NULL), 200), "{}");
    assert_failure(serve("POST", JSON(CODE)), 503, "no OIDC issuer");
}

static void an_incomplete_login_is_refused(void **state)
{
    (void)state;
    const char *bodies[] = {TEXT("%s x", JSON(CODE)), JSON("{verifier: v, redirectUri: r}"),
                            JSON("{code: c, redirectUri: r}"), JSON("{code: c, verifier: v}")};
    for (size_t i = 0; i < COUNT_OF(bodies); i++)
        assert_failure(serve("POST", bodies[i]), 400,
                       "send JSON with code, verifier and redirectUri");
}

static void the_client_authenticates_as_the_provider_announces(void **state)
{
    (void)state;
    static const struct {
        const char *methods, *secret, *form, *header;
    } cases[] = {
        {"", NULL, FORM "&client_id=u%3Ai", ""},
        {"", "s/t", FORM, "Basic dSUzQWk6cyUyRnQ="},
        {"client_secret_post, client_secret_basic", "s/t", FORM, "Basic dSUzQWk6cyUyRnQ="},
        {"client_secret_post", "s/t", FORM "&client_id=u%3Ai&client_secret=s%2Ft", ""},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        announce(cases[i].methods);
        client.client_secret = cases[i].secret;
        struct request *r = serve("POST", JSON(CODE));
        assert_int_equal(login.running, 1);
        struct http_exchange *x = provider_expect("/token");
        assert_string_equal(keep(http_body(x)), cases[i].form);
        assert_string_equal(keep(http_header(x, "Authorization")), cases[i].header);
        assert_true(str_is(http_header(x, "Content-Type"), "application/x-www-form-urlencoded"));
        respond(x, 200, JSON("{id_token: t, refresh_token: private}"));
        assert_contains(response_to(r)->headers.data, "Cache-Control: no-store");
        assert_document(answer_to(r, 200), "{token: t}");
    }
    assert_failure(redeem(400, JSON("{error: 's%%2Ft'}")), 400, "login: (a text that contains");
}

static void a_refusal_comes_with_advice_and_without_the_secret(void **state)
{
    (void)state;
    static const struct {
        const char *secret, *response, *message;
    } cases[] = {
        {NULL, "{error: invalid_grant}", "invalid_grant"},
        {NULL, "{error: e, error_description: d, id_token: t}", "e: d"},
        {NULL, "{error: invalid_client}",
         "invalid_client (set web-ui-client-secret, or register a public client)"},
        {NULL, "{error: e, error_description: client_secret is missing}",
         "e: client_secret is missing (set web-ui-client-secret, or register a public client)"},
        {"s/t", "{error: unauthorized_client}",
         "unauthorized_client (check the setting web-ui-client-secret, which may have expired)"},
        {"s/t", "{error: not s/t}", "(a text that contains the client's secret)"},
        {"s/t", "{error: e, error_description: not dSUzQWk6cyUyRnQ=}",
         "e: (a text that contains the client's secret)"},
        {"s/t", NEEDS_ORIGIN, "e: AADSTS9002327: x"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        client.client_secret = cases[i].secret;
        assert_text(answer_to(redeem(401, JSON("%s", cases[i].response)), 400), "message",
                    TEXT("the provider refuses the login: %s", cases[i].message));
    }
}

static void an_unusable_response_is_a_bad_gateway(void **state)
{
    (void)state;
    const char *largest = TEXT("%*s", 256 << 10, JSON("{id_token: t}"));
    assert_failure(redeem(200, "{}"), 502, "responds with status 200 and no ID token");
    assert_failure(redeem(200, "{\"id_token\":\"t\"} <html>"), 502, "no ID token");
    answer_to(redeem(200, largest), 200);
    assert_failure(redeem(200, TEXT(" %s", largest)), 502, "gets no response from the provider");
}

static void a_demand_for_an_origin_is_met_once(void **state)
{
    (void)state;
    for (unsigned accepts = 0; accepts < 2; accepts++) {
        struct request *r = serve("POST", JSON(CODE));
        struct http_exchange *x = holder_next(&provider);
        assert_null(http_header(x, "Origin").p);
        respond(x, 400, JSON(NEEDS_ORIGIN));
        x = holder_next(&provider);
        assert_string_equal(keep(http_header(x, "Origin")),
                            TEXT("https://%s", http_server_address(front.server)));
        respond(x, accepts ? 200 : 400, accepts ? JSON("{id_token: t}") : JSON(NEEDS_ORIGIN));
        assert_contains(response_to(r)->body.data,
                        accepts ? "{\"token\":\"t\"}" : "register the redirect URL");
    }
}

static void a_login_ends_when_the_browser_has_left(void **state)
{
    (void)state;
    struct request *r = serve("POST", JSON(CODE));
    struct http_exchange *x = holder_next(&provider);
    disconnect(r);
    respond(x, 400, JSON(NEEDS_ORIGIN));
    RUN_UNTIL(!login.running);
    assert_int_equal(provider.received, provider.taken);
}

static void logins_are_limited_and_can_be_canceled(void **state)
{
    (void)state;
    login.running = 63;
    struct request *r = serve("POST", JSON(CODE));
    assert_unanswered(r);
    holder_next(&provider);
    assert_failure(serve("POST", JSON(CODE)), 429, "too many people are logging in");
    jump_to(much_later());
    web_login_cancel(&login);
    assert_true(jump_end());
    assert_int_equal(response_to(r)->status, 502);

    r = hold_with("POST", "/logship/login", NULL, JSON(CODE));
    rate_limit_spend(&login.rate, rate_limit_available(&login.rate, uv_now(&cluster->loop)));
    web_login_serve(&login, &client, r);
    answer_to(r, 429);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_page_learns_where_to_log_in_or_why_it_cannot),
        TEST(an_incomplete_login_is_refused),
        TEST(the_client_authenticates_as_the_provider_announces),
        TEST(a_refusal_comes_with_advice_and_without_the_secret),
        TEST(an_unusable_response_is_a_bad_gateway),
        TEST(a_demand_for_an_origin_is_met_once),
        TEST(a_login_ends_when_the_browser_has_left),
        TEST(logins_are_limited_and_can_be_canceled),
    };
    return cmocka_run_group_tests(tests, keys_setup, keys_teardown);
}
