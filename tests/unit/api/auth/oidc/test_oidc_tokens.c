/* ID tokens from their signature to their user, while keys and configurations change. */
#include "api/auth/bearer.h"
#include "api/auth/oidc/oidc.h"
#include "api/auth/oidc/oidc_shared.h"
#include "api/auth/oidc/provider.h"

/* Shared states are never freed, so they have to stay reachable. */
static struct oidc_shared *volatile all_shared[16];
static struct oidc_shared *shared;

static void tick(void)
{
    jump_to(much_later());
    oidc_tick(api->oidc);
    jump_end();
}

static const char *entry(const char *url, const char *more, const char *prefix)
{
    buf_auto struct buf ca = BUF_INIT;
    mp_put_z(&ca, trusted.ca);
    return TEXT("{issuer: {url: '%s', audiences: [ui], certificateAuthority: %s%s}, "
                "claimMappings: {username: {claim: sub, prefix: '%s'}}}",
                url, json_of(mp_read_buf(&ca)), more, prefix);
}

static struct authentication_config *configure(const char *entries, const char *algorithm)
{
    struct authentication_config *config;
    const char *text =
        TEXT("{apiVersion: apiserver.config.k8s.io/v1, kind: AuthenticationConfiguration, "
             "anonymous: {enabled: false}, jwt: [%s]}",
             entries);
    assert_int_equal(authentication_config_parse(str_of(text), &config, NULL), 0);
    oidc_shared_set_config(shared, config, jws_algorithm_bit(str_of(algorithm)));
    return config;
}

static struct str token_of(const struct jwt_key *key, const char *issuer, const char *audience)
{
    return signed_by(key, JSON("{iss: '%s', aud: %s, sub: joe, exp: %lld}", issuer, audience,
                               (long long)gate_wall_s(&cluster->gate) + 3600));
}

static struct str token, rotated;

static bool is_verified(struct str text)
{
    return oidc_admits_body(api->oidc, text, (struct str){0});
}

static int setup(void **state)
{
    static unsigned count;
    provider_setup(state);
    assert_null(oidc_new(api));
    api->options.oidc = all_shared[count++] = shared = oidc_shared_new();
    configure(entry(trusted.issuer, "", ""), "ES256");
    jump_to(much_later());
    api->oidc = oidc_new(api);
    assert_true(jump_end());
    token = token_of(signing_key, trusted.issuer, "ui");
    rotated = token_of(other_key, trusted.issuer, "ui");
    assert_false(is_verified(token));
    serve_keys(key_set(signing_key));
    RUN_UNTIL(is_verified(token));
    return 0;
}

static int teardown(void **state)
{
    oidc_close(api->oidc);
    api->oidc = NULL;
    oidc_shared_set_config(shared, NULL, 0);
    return provider_teardown(state);
}

static struct request *identify(struct str text)
{
    struct request *r = hold("GET", "/api");
    identified = (struct identified){.name = ""};
    assert_true(oidc_identify(r, text, (struct mp){0}, note_user));
    return r;
}

static void assert_rejected(const struct request *r, const char *why)
{
    assert_int_equal(identified.calls, 1);
    assert_string_equal(identified.name, "");
    assert_contains(r->headers.data, "the OpenID Connect token was rejected: ");
    assert_contains(r->headers.data, why);
}

static const char *problems(void)
{
    buf_auto struct buf lines = BUF_INIT;
    oidc_tick(api->oidc);
    oidc_shared_set_problems(shared, &lines, STR("from a second thread"));
    oidc_shared_put_problems(shared, &lines);
    return keep(buf_str(&lines));
}

static void a_valid_token_names_its_user_only_to_this_server(void **state)
{
    (void)state;
    struct request *r = identify(token);
    assert_string_equal(identified.name, "joe");
    assert_string_equal(identified.issuer, trusted.issuer);
    assert_string_equal(identified.audiences, "[\"https://kubernetes.default.svc.cluster.local\"]");
    assert_document(identified.info, "{username: joe, groups: ['system:authenticated']}");
    assert_false(oidc_identify(r, token, yaml("[ui]"), note_user));
    const struct str foreign[] = {{0},
                                  STR("a.b.c"),
                                  token_of(signing_key, "another", "ui"),
                                  str_of(repeated("xxxxxxxx", JWS_TOKEN_MAX / 8))};
    for (size_t i = 0; i < COUNT_OF(foreign); i++) {
        assert_false(oidc_identify(r, foreign[i], (struct mp){0}, note_user));
        assert_false(oidc_admits_body(api->oidc, foreign[i], STR("1")));
    }
    assert_int_equal(identified.calls, 1);
    assert_string_equal(problems(), "");
}

static void an_invalid_token_is_rejected_at_once_even_if_it_was_cached(void **state)
{
    (void)state;
    assert_rejected(identify(token_of(signing_key, trusted.issuer, "other")), "another client ID");
    assert_rejected(identify(str_of(TEXT("%*s", JWS_TOKEN_MAX + 1, ""))), "larger than 1 MiB");
    cluster->gate.correction_ms = 2 * HOUR_MS;
    assert_rejected(identify(token), "it expired at");
    cluster->gate.correction_ms = 0;
    configure(entry(trusted.issuer, "", ""), "RS256");
    oidc_tick(api->oidc);
    assert_rejected(identify(token), "ES256");
}

static struct doc *infos[2];

static void keep_info(struct request *r, const struct account_user *user)
{
    (void)r;
    infos[infos[0] != NULL] = doc_ref(user->info);
}

static void a_token_is_verified_only_once(void **state)
{
    (void)state;
    struct request *r = hold("GET", "/api");
    assert_true(oidc_identify(r, token, (struct mp){0}, keep_info));
    assert_true(is_verified(token_of(signing_key, trusted.issuer, "[ui]")));
    oidc_tick(api->oidc);
    assert_true(oidc_identify(r, token, (struct mp){0}, keep_info));
    assert_ptr_equal(infos[0], infos[1]);
    for (unsigned i = 0; i < 2; i++) doc_unref(infos[i]);
}

static void an_unverified_token_may_bring_a_small_body_and_causes_a_fetch(void **state)
{
    (void)state;
    /* The last fetch has to begin at the real time, so that the next one is not due anyway. */
    oidc_close(api->oidc);
    api->oidc = oidc_new(api);
    serve_keys(key_set(signing_key));
    RUN_UNTIL(is_verified(token));
    assert_true(oidc_admits_body(api->oidc, rotated, STR("65536")));
    assert_false(oidc_admits_body(api->oidc, rotated, STR("65537")));
    assert_false(oidc_admits_body(NULL, token, STR("1")));
    jump_to(uv_now(&cluster->loop) + 1000);
    oidc_tick(api->oidc);
    assert_true(jump_end());
}

static void a_rotation_admits_the_new_key_and_withdraws_the_old_one(void **state)
{
    (void)state;
    disconnect(identify(rotated));
    identify(rotated);
    assert_int_equal(identified.calls, 0);
    tick();
    serve_keys(key_set(other_key));
    RUN_UNTIL(identified.calls);
    assert_int_equal(identified.calls, 1);
    assert_string_equal(identified.name, "joe");
    struct request *r = identify(token);
    tick();
    serve_keys(key_set(other_key));
    RUN_UNTIL(identified.calls);
    assert_rejected(r, "current keys has signed it");
    identify(token);
    tick();
    serve_keys(key_set(signing_key));
    RUN_UNTIL(identified.calls);
    assert_string_equal(identified.name, "joe");
}

static void an_outage_is_reported_and_keeps_the_known_keys(void **state)
{
    (void)state;
    struct request *r = identify(rotated);
    tick();
    respond(holder_next(&provider), 500, "");
    RUN_UNTIL(identified.calls);
    assert_rejected(r, "this master cannot get");
    assert_contains(problems(), TEXT("it cannot update the keys of %s: ", trusted.issuer));
    assert_true(is_verified(token_of(signing_key, trusted.issuer, "[ui]")));
    configure("", "ES256");
    assert_string_equal(problems(), "");
}

static void waiting_requests_are_limited_by_their_size(void **state)
{
    (void)state;
    const char *part = repeated("x", 4000);
    struct request *r = hold_with("POST", TEXT("/%s", part), TEXT("%s: %s\r\n", part, part), part);
    unsigned waiting = 0;
    for (; !identified.calls && waiting < 5000; waiting++)
        oidc_identify(r, rotated, (struct mp){0}, note_user);
    /* Each counts as 16 KiB plus its own 16,000 bytes and a few headers, and there is room for 32 MiB. */
    assert_in_range(waiting, 1030, 1037);
    assert_rejected(r, "current keys");
    disconnect(r);
    oidc_shared_set_config(shared, NULL, 0);
    tick();
    assert_int_equal(r->refs, 1);
}

static void a_new_configuration_applies_at_once_and_keeps_the_keys(void **state)
{
    (void)state;
    const char *second = TEXT("%s/second", trusted.issuer);
    configure(entry(trusted.issuer, "", "a:"), "ES256");
    jump_to(uv_now(&cluster->loop));
    oidc_tick(api->oidc);
    assert_false(jump_end());
    identify(token);
    assert_string_equal(identified.name, "a:joe");

    configure(TEXT("%s, %s", entry(second, "", ""),
                   entry(trusted.issuer, TEXT(", discoveryURL: '%s'", second), "b:")),
              "ES256");
    tick();
    identify(token);
    assert_string_equal(identified.name, "b:joe");
    assert_string_equal(identified.issuer, trusted.issuer);
    assert_false(is_verified(token_of(signing_key, second, "ui")));
    for (unsigned i = 0; i < 2; i++) respond(holder_next(&provider), 404, "");
    RUN_UNTIL(strstr(problems(), TEXT("it rejects all tokens of %s", second)));
}

static void removing_the_issuer_rejects_its_waiting_requests(void **state)
{
    (void)state;
    struct request *r = identify(rotated);
    assert_false(oidc_allows_anonymous(api->oidc, STR("/livez")));
    oidc_shared_set_config(shared, NULL, 0);
    tick();
    assert_rejected(r, "its issuer is no longer configured");
    assert_false(is_verified(token));
    assert_true(oidc_allows_anonymous(api->oidc, STR("/livez")));
}

static struct request *log_in(const char *method, const char *client_id)
{
    struct request *r =
        hold_with(method, "/logship/login", NULL, JSON("{code: c, verifier: v, redirectUri: r}"));
    api->options.web_ui_client_id = client_id;
    api->options.web_ui_scope = "openid";
    oidc_serve_login(r);
    return r;
}

static void the_web_ui_uses_the_issuer_that_lists_its_client(void **state)
{
    (void)state;
    assert_document(answer_to(log_in("GET", NULL), 200), "{}");
    assert_failure(log_in("GET", "other"), 503, "no OIDC issuer");
    assert_text(answer_to(log_in("GET", "ui"), 200), "scope", "openid");
    configure(entry(trusted.issuer, "", ""), "ES256")->web_ui_client_secret = "s";
    oidc_tick(api->oidc);
    struct request *r = log_in("POST", "ui");
    assert_true(str_is(http_header(provider_expect("/token"), "Authorization"), "Basic dWk6cw=="));
    oidc_shared_set_config(shared, NULL, 0);
    tick();
    assert_true(jump.has_timers);
    assert_int_equal(response_to(r)->status, 502);
    assert_failure(log_in("GET", "ui"), 503, "no OIDC issuer");
}

static void a_body_is_read_for_either_kind_of_signed_token(void **state)
{
    (void)state;
    const struct str tokens[] = {STR("unsigned"), token, signed_by(other_key, "{}")};
    api->options.account_key = other_key;
    for (size_t i = 0; i < COUNT_OF(tokens); i++) {
        const char *header = TEXT("Authorization: Bearer %s\r\n", tokens[i].p);
        assert_int_equal(bearer_admits_body(api, hold_with("POST", PODS, header, "{}")->x), i > 0);
    }
}

static void an_instance_without_a_configuration_offers_no_login(void **state)
{
    (void)state;
    oidc_close(api->oidc);
    api->oidc = NULL;
    tick();
    assert_failure(log_in("GET", "ui"), 503, "no OIDC issuer");
    assert_true(oidc_allows_anonymous(NULL, STR("/livez")));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_valid_token_names_its_user_only_to_this_server),
        TEST(an_invalid_token_is_rejected_at_once_even_if_it_was_cached),
        TEST(a_token_is_verified_only_once),
        TEST(an_unverified_token_may_bring_a_small_body_and_causes_a_fetch),
        TEST(a_rotation_admits_the_new_key_and_withdraws_the_old_one),
        TEST(an_outage_is_reported_and_keeps_the_known_keys),
        TEST(waiting_requests_are_limited_by_their_size),
        TEST(a_new_configuration_applies_at_once_and_keeps_the_keys),
        TEST(removing_the_issuer_rejects_its_waiting_requests),
        TEST(the_web_ui_uses_the_issuer_that_lists_its_client),
        TEST(a_body_is_read_for_either_kind_of_signed_token),
        TEST(an_instance_without_a_configuration_offers_no_login),
    };
    return cmocka_run_group_tests(tests, keys_setup, keys_teardown);
}
