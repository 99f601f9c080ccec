/* Tests of service account tokens in volumes. */
#include "node/volumes/api_table.h"

#include <time.h>

#define TOKEN_POD(context)                                                                         \
    "{\"spec\":{" context "\"serviceAccountName\":\"robot\",\"containers\":[{\"name\":\"c\"}],"    \
    "\"volumes\":[{\"name\":\"t\",\"projected\":{"                                                 \
    "\"sources\":[{\"serviceAccountToken\":{\"path\":\"token\",\"audience\":\"vault\","            \
    "\"expirationSeconds\":7200}}]}}]}}"
#define TOKEN_CALL "POST /api/v1/namespaces/shop/serviceaccounts/robot/token"

static void tokens_are_bound_to_the_pod_and_kept(void **state)
{
    (void)state;
    static const struct answer table[] = {
        {TOKEN_CALL, 201, "{\"spec\":{\"expirationSeconds\":7200},\"status\":{\"token\":\"abc\"}}"},
        {0}};
    struct fixture s;
    int64_t next, now = time(NULL);
    api_open(&s, TOKEN_POD(""), table);
    fixture_make(&s);
    assert_string_equal(
        calls.data, TOKEN_CALL
        " {\"apiVersion\":\"authentication.k8s.io/v1\",\"kind\":\"TokenRequest\",\"spec\":{"
        "\"audiences\":[\"vault\"],\"expirationSeconds\":7200,\"boundObjectRef\":{"
        "\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"name\":\"web-0\","
        "\"uid\":\"6f0c4a56-0000-4000-8000-000000000001\"}}}\n");
    expect_text(fixture_path(&s, "memory/volumes/t/token"), "abc");
    assert_int_equal(mode_at(fixture_path(&s, "memory/volumes/t/token")), 0644);
    buf_clear(&calls);
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), 0);
    assert_int_equal(calls.len, 0);
    assert_in_range(next, now + 7200 * 8 / 10 - 10, now + 7200 * 8 / 10 + 10);
    api_close(&s);
}

/* Makes the scene's token one that was to be renewed, and ends in `left` seconds. */
static void age_token(struct fixture *s, int left)
{
    mem_auto char *text =
        mem_printf("%lld %lld\nold", (long long)time(NULL) - 1, (long long)time(NULL) + left);
    write_text(fixture_path(s, "memory/tokens/t.0"), text);
}

static void tokens_are_renewed_in_time(void **state)
{
    (void)state;
    static const struct answer fresh[] = {
        {TOKEN_CALL, 201,
         "{\"spec\":{\"expirationSeconds\":864000},\"status\":{\"token\":\"new\"}}"},
        {0}};
    static const struct answer away[] = {{TOKEN_CALL, E_IO, NULL}, {0}};
    struct fixture s;
    int64_t next, now = time(NULL);
    api_open(&s, TOKEN_POD(""), fresh);
    fixture_make(&s);
    answers = away;
    age_token(&s, 100);
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), 0); /* the old one is still good */
    expect_text(fixture_path(&s, "memory/volumes/t/token"), "old");
    assert_in_range(next, now + 1, now + 60);
    age_token(&s, -1);
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), E_IO);
    answers = fresh;
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), 0);
    expect_text(fixture_path(&s, "memory/volumes/t/token"), "new");
    assert_in_range(next, now + 24 * 3600 - 10,
                    now + 24 * 3600 + 10); /* 80 % would be eight days */
    api_close(&s);
}

static void tokens_belong_to_the_user_of_the_pod(void **state)
{
    (void)state;
    static const struct answer table[] = {{TOKEN_CALL, 201, "{\"status\":{\"token\":\"abc\"}}"},
                                          {0}};
    struct fixture s;
    struct stat st;
    if (geteuid()) {
        print_message("skipped: only root may give files away\n");
        skip();
    }
    api_open(&s, TOKEN_POD("\"securityContext\":{\"runAsUser\":1000},"), table);
    fixture_make(&s);
    assert_int_equal(stat(fixture_path(&s, "memory/volumes/t/token"), &st), 0);
    assert_int_equal(st.st_uid, 1000);
    assert_int_equal(st.st_mode & 07777, 0600);
    api_close(&s);
    api_open(&s, TOKEN_POD("\"securityContext\":{\"fsGroup\":2000},"), table);
    fixture_make(&s);
    assert_int_equal(stat(fixture_path(&s, "memory/volumes/t/token"), &st), 0);
    assert_int_equal(st.st_uid, 0);
    assert_int_equal(st.st_gid, 2000);
    assert_int_equal(st.st_mode & 07777, 0640);
    api_close(&s);
}

static void a_refused_token_is_said(void **state)
{
    (void)state;
    static const struct answer table[] = {
        {TOKEN_CALL, 404, "{\"message\":\"serviceaccounts \\\"robot\\\" not found\"}"}, {0}};
    struct fixture s;
    api_open(&s, TOKEN_POD(""), table);
    expect_failure(&s, "volume \"t\" : failed to fetch token: serviceaccounts \"robot\" not found");
    s.v.api = NULL;
    expect_failure(&s, "no access to the API");
    api_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tokens_are_bound_to_the_pod_and_kept),
        cmocka_unit_test(tokens_are_renewed_in_time),
        cmocka_unit_test(tokens_belong_to_the_user_of_the_pod),
        cmocka_unit_test(a_refused_token_is_said),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
