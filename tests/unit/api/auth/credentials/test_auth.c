#include "api/auth/credentials/auth.h"

#include "net/tls/tls.h"
#include "proto/codec/mp.h"

#include <sodium.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { NOW_S = 1700000000 };

static struct auth *parse(const char *csv)
{
    struct auth *a = NULL;
    struct error err = {0};
    assert_int_equal(auth_parse(&a, str_of(csv), &err), 0);
    return a;
}

static const char *user_of(const struct auth *a, const char *header)
{
    struct tls_peer nobody = {.organization_count = 0};
    bool masters;
    return auth_user(a, &nobody, str_of(header), NOW_S, &masters);
}

static void a_token_names_its_user(void **state)
{
    (void)state;
    struct auth *a = parse("# tokens\ns3cret,alice,1,\"system:masters,dev\"\r\n\nother,bob\n");
    assert_string_equal(user_of(a, "Bearer s3cret"), "alice");
    assert_string_equal(user_of(a, "bearer other"), "bob");
    auth_free(a);
}

static void a_wrong_token_is_refused(void **state)
{
    (void)state;
    struct auth *a = parse("s3cret,alice,1\n");
    assert_null(user_of(a, "Bearer s3cre"));
    assert_null(user_of(a, "Bearer s3cret2"));
    assert_null(user_of(a, "Bearer "));
    assert_null(user_of(a, "Basic s3cret"));
    assert_null(user_of(a, NULL));
    auth_free(a);
}

static void a_certificate_names_its_user(void **state)
{
    (void)state;
    struct auth *a = parse("s3cret,alice,1\n");
    struct tls_peer peer = {.common_name = "kubernetes-admin"};
    bool masters;
    assert_string_equal(auth_user(a, &peer, (struct str){0}, NOW_S, &masters), "kubernetes-admin");
    static const char *const beside[] = {"Bearer s3cret", "Bearer wrong", "Basic eDp5"};
    for (size_t i = 0; i < sizeof beside / sizeof *beside; i++)
        assert_string_equal(auth_user(a, &peer, str_of(beside[i]), NOW_S, &masters),
                            "kubernetes-admin");
    struct tls_peer node = {.common_name = "system:node:n1"};
    assert_string_equal(auth_user(a, &node, (struct str){0}, NOW_S, &masters), "system:node:n1");
    assert_null(auth_user(a, &node, STR("Bearer wrong"), NOW_S, &masters));
    auth_free(a);
}

/* A connection may outlive the certificate that it began with. */
static void an_expired_certificate_names_nobody(void **state)
{
    (void)state;
    struct auth *a = parse("s3cret,alice,1\n");
    struct tls_peer peer = {.common_name = "jane", .expires_s = NOW_S + 60};
    bool masters;
    assert_string_equal(auth_user(a, &peer, (struct str){0}, NOW_S, &masters), "jane");
    peer.expires_s = NOW_S - 1;
    assert_null(auth_user(a, &peer, (struct str){0}, NOW_S, &masters));
    assert_string_equal(auth_user(a, &peer, STR("Bearer s3cret"), NOW_S, &masters), "alice");
    auth_free(a);
}

static void membership_in_system_masters_is_found(void **state)
{
    (void)state;
    struct auth *a = parse("s3cret,alice,1,\"dev,system:masters\"\nother,bob,2,dev\nplain,eve\n");
    char *groups[] = {"cooks"};
    struct tls_peer peer = {
        .common_name = "someone", .organizations = groups, .organization_count = 1};
    static const struct {
        const char *header;
        bool masters;
    } cases[] = {
        {"Bearer s3cret", true}, {"Bearer other", false}, {"Bearer plain", false}, {NULL, false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        bool masters = !cases[i].masters;
        assert_non_null(
            auth_user(a, cases[i].header ? NULL : &peer, str_of(cases[i].header), NOW_S, &masters));
        assert_int_equal(masters, cases[i].masters);
    }
    bool masters = false;
    groups[0] = "system:masters";
    assert_non_null(auth_user(a, &peer, (struct str){0}, NOW_S, &masters));
    assert_true(masters);
    auth_free(a);
}

static void expect_user(const char *csv, const char *token, const char *user, const char *groups)
{
    struct auth *a = parse(csv);
    buf_auto struct buf list = BUF_INIT, json = BUF_INIT;
    istr found = auth_token_user(a, str_of(token));
    if (!found || strcmp(found, user) != 0) fail_msg("%s: %s", csv, found ? found : "nobody");
    uint32_t count = auth_put_token_groups(a, str_of(token), &list);
    for (struct str rest = {list.data, list.len}; count--;) {
        struct mp group = mp_read(rest.p, rest.n);
        buf_printf(&json, "%.*s;", (int)group.s.n, group.s.p);
        rest = (struct str){rest.p + group.raw.n, rest.n - group.raw.n};
    }
    assert_string_equal(json.len ? json.data : "", groups);
    auth_free(a);
}

static void files_are_read_as_people_save_them(void **state)
{
    (void)state;
    expect_user("a1, bob , 7 , \"dev, ops\"\r\n", "a1", "bob", "dev;ops;");
    expect_user("Token;User;Uid;Groups\na1;bob;7;\"dev,ops\"\n;;;\n", "a1", "bob", "dev;ops;");
    expect_user("a1\tbob\t7\tdev", "a1", "bob", "dev;");
    expect_user("\"a\"\"1\",\"bob\"", "a\"1", "bob", "");
    expect_user("a;1,bob,7,\"dev,ops\"", "a;1", "bob", "dev;ops;"); /* as Kubernetes reads it */
    expect_user("a;b;c,bob", "a;b;c", "bob", "");
    expect_user("a1,bob,B\xfcro,\xe2\x80\x9c"
                "dev,ops\xe2\x80\x9d",
                "a1", "bob", "dev;ops;");
    expect_user("sep=;\na1;bob;7;dev,ops", "a1", "bob", "dev;ops;"); /* no quotes needed */
    struct auth *a = parse("token,user\r# none,\r");
    assert_null(auth_token_user(a, STR("token")));
    auth_free(a);
}

static void lines_that_may_be_misread_are_refused(void **state)
{
    static const char *const lines[][2] = {
        {"User,Token\nbob,a1", "line 1: the columns must be token, user"},
        {"a1,bj\xf6rn", "line 1 is not UTF-8"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct auth *a = NULL;
        struct error err = {0};
        assert_int_equal(auth_parse(&a, str_of(lines[i][0]), &err), E_INVALID);
        if (!strstr(err.text, lines[i][1])) fail_msg("%s", err.text);
    }
}

static void a_line_without_a_user_is_refused_by_its_number(void **state)
{
    (void)state;
    struct auth *a = NULL;
    struct error err = {0};
    assert_int_equal(auth_parse(&a, STR("good,alice\nbad\n"), &err), E_INVALID);
    assert_string_equal(err.text, "line 2: a token and a user are needed");
    assert_int_equal(auth_load(&a, "/nowhere/tokens.csv", &err), E_NOTFOUND);
    assert_non_null(strstr(err.text, "/nowhere/tokens.csv"));
}

int main(void)
{
    if (sodium_init() < 0) return 1;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_token_names_its_user),
        cmocka_unit_test(a_wrong_token_is_refused),
        cmocka_unit_test(a_certificate_names_its_user),
        cmocka_unit_test(an_expired_certificate_names_nobody),
        cmocka_unit_test(membership_in_system_masters_is_found),
        cmocka_unit_test(files_are_read_as_people_save_them),
        cmocka_unit_test(lines_that_may_be_misread_are_refused),
        cmocka_unit_test(a_line_without_a_user_is_refused_by_its_number),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
