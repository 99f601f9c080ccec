/* Kubeconfigs as people save them: one table row for each variant. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "client/credentials.h"
#include "client/kubeconfig.h"
#include "client/session.h"

#define SERVER "https://192.0.2.1:6443"
#define CONTEXT                                                                                    \
    "current-context: c\ncontexts:\n- name: c\n  context: {cluster: k, user: u, namespace: "       \
    "shop}\n"
#define CLUSTER "clusters:\n- name: k\n  cluster:\n    server: " SERVER "\n"
#define USERS   "users:\n- name: u\n  user:\n    "

struct fixture {
    struct kubeconfig *files;
    struct kube_access access;
    struct error err;
};

static int load(struct fixture *f, struct str text, const char *path, const char *context)
{
    *f = (struct fixture){.files = kubeconfig_new()};
    const struct kube_choice choice = {.context = context};
    int rc = kubeconfig_add(f->files, text, path, &f->err);
    return rc ? rc : kubeconfig_choose(f->files, &choice, &f->access, &f->err);
}

/* The same access, however the file was saved. "cGVt" is "pem" in base64. */
static void variants_of_a_file_mean_the_same(void **state)
{
    (void)state;
    static const struct {
        const char *what, *text;
    } rows[] = {
        {"plain", CONTEXT CLUSTER "    certificate-authority-data: cGVt\n" USERS "token: '7'\n"},
        {"a byte-order mark", "\xef\xbb\xbf" CONTEXT CLUSTER
                              "    certificate-authority-data: cGVt\n" USERS "token: '7'\n"},
        {"a separator and a second document",
         "# mine\n---\n" CONTEXT CLUSTER "    certificate-authority-data: cGVt\n" USERS
         "token: '7'\n---\nkind: Other\n"},
        {"CRLF", "current-context: c\r\ncontexts:\r\n- name: c\r\n  context:\r\n    cluster: k\r\n"
                 "    user: u\r\n    namespace: shop\r\nclusters:\r\n- name: k\r\n  cluster:\r\n"
                 "    certificate-authority-data: cGVt\r\n    server: " SERVER "\r\nusers:\r\n"
                 "- name: u\r\n  user:\r\n    token: '7'\r\n"},
        {"base64 over several lines",
         CONTEXT CLUSTER "    certificate-authority-data: |\n      cG\n"
                         "      Vt\n" USERS "token: '7'\n"},
        {"a number as token",
         CONTEXT CLUSTER "    certificate-authority-data: cGVt\n" USERS "token: 7\n"},
        {"JSON", "{\"current-context\":\"c\",\"contexts\":[{\"name\":\"c\",\"context\":{\"cluster\""
                 ":\"k\",\"user\":\"u\",\"namespace\":\"shop\"}}],\"clusters\":[{\"name\":\"k\","
                 "\"cluster\":{\"server\":\"" SERVER "\",\"certificate-authority-data\":\"cGVt\"}}]"
                 ",\"users\":[{\"name\":\"u\",\"user\":{\"token\":\"7\"}}]}"},
        {"empty lists elsewhere", "preferences: {}\nextensions: null\n" CONTEXT CLUSTER
                                  "    certificate-authority-data: cGVt\n" USERS "token: '7'\n"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct fixture f;
        if (load(&f, str_of(rows[i].text), "config", NULL))
            fail_msg("%s: %s", rows[i].what, f.err.text);
        assert_string_equal(f.access.server, SERVER);
        assert_string_equal(f.access.ns, "shop");
        assert_true(str_is(f.access.ca.text, "pem"));
        assert_true(str_is(f.access.token.text, "7"));
        kubeconfig_free(f.files);
    }
}

static void utf16_is_read(void **state)
{
    (void)state;
    static const char text[] = CONTEXT CLUSTER USERS "token: '7'\n";
    buf_auto struct buf wide = BUF_INIT;
    buf_append(&wide, "\xff\xfe", 2);
    for (size_t i = 0; text[i]; i++) buf_append(&wide, (char[]){text[i], 0}, 2);
    struct fixture f;
    assert_int_equal(load(&f, (struct str){wide.data, wide.len}, "config", NULL), 0);
    assert_string_equal(f.access.server, SERVER);
    kubeconfig_free(f.files);
}

static void files_are_relative_to_the_kubeconfig(void **state)
{
    (void)state;
    static const char text[] = CONTEXT CLUSTER "    certificate-authority: ca.crt\n" USERS
                                               "client-certificate: /abs/u.crt\n    client-key: "
                                               "keys/u.key\n    tokenFile: t\n    token: old\n";
    struct fixture f;
    assert_int_equal(load(&f, str_of(text), "/home/u/.kube/config", NULL), 0);
    assert_string_equal(f.access.ca.file, "/home/u/.kube/ca.crt");
    assert_string_equal(f.access.cert.file, "/abs/u.crt");
    assert_string_equal(f.access.key.file, "/home/u/.kube/keys/u.key");
    assert_string_equal(f.access.token.file, "/home/u/.kube/t");
    assert_null(f.access.token.text.p);
    kubeconfig_free(f.files);
}

static void the_first_file_wins(void **state)
{
    (void)state;
    struct fixture f;
    assert_int_equal(load(&f, STR(CONTEXT), "a", "absent"), E_NOTFOUND);
    assert_non_null(strstr(f.err.text, "no context 'absent'; it has c"));
    assert_int_equal(kubeconfig_add(f.files, STR(CLUSTER USERS "token: a\n"), "b", NULL), 0);
    assert_int_equal(
        kubeconfig_add(f.files, STR("current-context: d\n" USERS "token: b\n"), "c", NULL), 0);
    const struct kube_choice choice = {0};
    assert_int_equal(kubeconfig_choose(f.files, &choice, &f.access, &f.err), 0);
    assert_string_equal(f.access.context, "c");
    assert_true(str_is(f.access.token.text, "a"));
    kubeconfig_free(f.files);
}

static void mistakes_are_named(void **state)
{
    (void)state;
    static const struct {
        const char *text, *message;
    } rows[] = {
        {"- a\n", "is no kubeconfig"},
        {"a: [\n", "config: "},
        {CONTEXT, "no cluster 'k'; it has none"},
        {CONTEXT CLUSTER, "no user 'u'"},
        {CONTEXT CLUSTER "    certificate-authority-data: '*'\n" USERS "token: a\n",
         "certificate-authority-data is not valid base64"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct fixture f;
        assert_int_not_equal(load(&f, str_of(rows[i].text), "config", NULL), 0);
        if (!strstr(f.err.text, rows[i].message)) fail_msg("%s", f.err.text);
        kubeconfig_free(f.files);
    }
}

static void unsupported_ways_name_the_cure(void **state)
{
    (void)state;
    static const struct {
        const char *text, *message;
    } rows[] = {
        {CONTEXT CLUSTER "    proxy-url: http://proxy:3128\n" USERS "token: a\n",
         "remove proxy-url"},
        {CONTEXT CLUSTER USERS "auth-provider: {name: oidc}\n", "auth-provider 'oidc'"},
        {CONTEXT CLUSTER USERS "exec: {command: no-such-program, installHint: see there}\n",
         "'no-such-program' is not installed: see there"},
        {CONTEXT CLUSTER USERS "exec: {command: echo, args: [hello]}\n",
         "did not print an ExecCredential"},
        {CONTEXT CLUSTER USERS "tokenFile: /no/such/file\n", "/no/such/file"},
        {CONTEXT CLUSTER USERS "token: \"a\\nb\"\n", "line break"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct fixture f;
        struct credentials credentials = {0};
        struct credential_texts texts;
        assert_int_equal(load(&f, str_of(rows[i].text), "config", NULL), 0);
        assert_true(credential_texts_read(&f.access, &texts, &f.err) ||
                    credentials_load(&f.access, true, PLUGIN_WAIT, &credentials, &f.err));
        credential_texts_free(&texts);
        if (!strstr(f.err.text, rows[i].message)) fail_msg("%s", f.err.text);
        credentials_free(&credentials);
        kubeconfig_free(f.files);
    }
}

static void a_program_makes_the_token(void **state)
{
    (void)state;
    static const char text[] = CONTEXT CLUSTER USERS
        "exec:\n      apiVersion: client.authentication.k8s.io/v1\n      command: sh\n"
        "      env: [{name: HOME, value: x}]\n"
        "      args: [-c, 'echo \"{\\\"status\\\":{\\\"token\\\":\\\"$HOME\\\"}}\"']\n    as: "
        "carol\n";
    struct fixture f;
    struct credentials credentials = {0};
    assert_int_equal(load(&f, str_of(text), "config", NULL), 0);
    if (credentials_load(&f.access, true, PLUGIN_WAIT, &credentials, &f.err))
        fail_msg("%s", f.err.text);
    assert_string_equal(credentials.headers.data,
                        "Authorization: Bearer x\r\nImpersonate-User: carol\r\n");
    credentials_free(&credentials);
    kubeconfig_free(f.files);
}

/* The token is the plugin's process ID. */
static void a_login_is_shared_until_it_is_rejected(void **state)
{
    (void)state;
    static const char text[] = CONTEXT CLUSTER "    insecure-skip-tls-verify: true\n" USERS
                                               "exec: {command: sh, args: [-c, 'printf \"$0\" $$', "
                                               "'{\"status\": {\"token\": \"%s\"}}']}\n";
    struct fixture f;
    struct credentials both[2] = {{0}};
    assert_int_equal(load(&f, str_of(text), "config", NULL), 0);
    for (unsigned i = 0; i < 4; i++) {
        struct credentials *c = &both[i % 2];
        const struct client_tls *before = c->tls;
        c->is_rejected = i >= 2;
        assert_int_equal(credentials_load(&f.access, true, PLUGIN_WAIT, c, &f.err), 0);
        assert_int_equal(str_eq(buf_str(&both[0].headers), buf_str(&both[1].headers)), i % 2);
        assert_true(!before || c->tls == before);
    }
    for (unsigned i = 0; i < 2; i++) credentials_free(&both[i]);
    kubeconfig_free(f.files);
}

static void a_token_outlasts_the_replacement_of_its_file(void **state)
{
    (void)state;
    struct kube_access access = {.insecure = true, .token.file = "/proc/sys/kernel/ostype"};
    const char *const replacements[] = {access.token.file, "/dev/null", "/no/such/file"};
    struct credentials c = {0};
    for (size_t i = 0; i < sizeof replacements / sizeof *replacements; i++) {
        access.token.file = replacements[i];
        assert_int_equal(credentials_load(&access, true, PLUGIN_WAIT, &c, NULL), 0);
        assert_string_equal(c.headers.data, "Authorization: Bearer Linux\r\n");
    }
    c.is_rejected = true;
    assert_int_equal(credentials_load(&access, true, PLUGIN_WAIT, &c, NULL), E_NOTFOUND);
    credentials_free(&c);
}

static void credentials_are_not_sent_over_plain_http(void **state)
{
    (void)state;
    static const struct {
        const char *user, *server, *option, *headers;
    } rows[] = {
        {"token: a\n", "m1:6443", NULL, ""},
        {"token: a\n", "http://m1:6443", NULL, ""},
        {"{username: a, password: b, as: carol}\n", "m1:6443", NULL, "Impersonate-User: carol\r\n"},
        {"exec: {command: no-such-program}\n", "m1:6443", NULL, ""},
        {"token: a\n", "http://m1:8001", "b", "Authorization: Bearer b\r\n"},
        {"token: a\n", "m1:6443", "b", NULL},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct fixture f;
        struct credentials credentials = {0};
        char text[400];
        snprintf(text, sizeof text, CONTEXT CLUSTER USERS "%s", rows[i].user);
        assert_int_equal(load(&f, str_of(text), "config", NULL), 0);
        f.access.server = rows[i].server;
        f.access.is_token_an_option = rows[i].option != NULL;
        if (rows[i].option) f.access.token.text = str_of(rows[i].option);
        int rc = credentials_load(&f.access, false, PLUGIN_WAIT, &credentials, &f.err);
        assert_int_equal(rc, rows[i].headers ? 0 : E_INVALID);
        assert_true(str_is(buf_str(&credentials.headers), rows[i].headers ? rows[i].headers : ""));
        credentials_free(&credentials);
        kubeconfig_free(f.files);
    }
}

static void urls_of_servers(void **state)
{
    (void)state;
    static const struct {
        const char *text, *address, *prefix;
        bool secure;
    } rows[] = {
        {"https://m1:6443", "m1:6443", "", true},
        {"https://m1", "m1:443", "", true},
        {"http://127.0.0.1:8001/", "127.0.0.1:8001", "", false},
        {"HTTPS://[fd00::1]", "[fd00::1]:443", "", true},
        {"https://[fd00::1]:6443/k8s/c-1/", "[fd00::1]:6443", "/k8s/c-1", true},
        {"localhost:8080", "localhost:8080", "", false},
        {"ftp://m1", NULL, NULL, false},
        {"https://", NULL, NULL, false},
        {"https://user:word@m1", NULL, NULL, false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct server_url url;
        int rc = server_url_parse(rows[i].text, &url, NULL);
        assert_int_equal(rc != 0, rows[i].address == NULL);
        if (rc) continue;
        assert_string_equal(url.address, rows[i].address);
        assert_string_equal(url.prefix, rows[i].prefix);
        assert_int_equal(url.secure, rows[i].secure);
    }
}

static void other_masters_of_a_cluster_have_the_same_authority(void **state)
{
    (void)state;
    static const char text[] =
        "current-context: a1\n"
        "clusters:\n"
        "- {name: a1, cluster: {server: 'https://a1:1', certificate-authority-data: cGVt}}\n"
        "- {name: a2, cluster: {server: 'https://a2:1', certificate-authority-data: cGVt}}\n"
        "- {name: b1, cluster: {server: 'https://b1:1', certificate-authority-data: cGVtMg==}}\n"
        "- {name: c1, cluster: {server: 'https://c1:1'}}\n"
        "contexts:\n"
        "- {name: c1, context: {cluster: c1}}\n"
        "- {name: b1, context: {cluster: b1}}\n"
        "- {name: a1, context: {cluster: a1}}\n"
        "- {name: also-a1, context: {cluster: a1}}\n"
        "- {name: a2, context: {cluster: a2}}\n";
    struct fixture f;
    size_t at = 0;
    assert_int_equal(load(&f, STR(text), "config", NULL), 0);
    assert_string_equal(access_other_master(f.files, &f.access, &at), "a2");
    assert_null(access_other_master(f.files, &f.access, &at));
    const struct kube_choice lone = {.context = "c1"}; /* the system's authorities say nothing */
    assert_int_equal(kubeconfig_choose(f.files, &lone, &f.access, NULL), 0);
    at = 0;
    assert_null(access_other_master(f.files, &f.access, &at));
    kubeconfig_free(f.files);
}

static void a_file_may_have_thousands_of_clusters(void **state)
{
    (void)state;
    struct fixture f;
    buf_auto struct buf text = BUF_INIT;
    buf_puts(&text, CONTEXT USERS "token: a\nclusters:\n");
    for (unsigned i = 0; i < 3000; i++)
        buf_printf(&text, "- name: k%u\n  cluster: {certificate-authority-data: A%02000u}\n", i, i);
    buf_puts(&text, "- name: k\n  cluster: {server: '" SERVER "'}\n");
    assert_true(text.len > 6000000);
    assert_int_equal(load(&f, buf_str(&text), "a", NULL), 0);
    assert_string_equal(f.access.server, SERVER);
    kubeconfig_free(f.files);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(variants_of_a_file_mean_the_same),
        cmocka_unit_test(utf16_is_read),
        cmocka_unit_test(files_are_relative_to_the_kubeconfig),
        cmocka_unit_test(the_first_file_wins),
        cmocka_unit_test(mistakes_are_named),
        cmocka_unit_test(unsupported_ways_name_the_cure),
        cmocka_unit_test(a_program_makes_the_token),
        cmocka_unit_test(a_login_is_shared_until_it_is_rejected),
        cmocka_unit_test(a_token_outlasts_the_replacement_of_its_file),
        cmocka_unit_test(credentials_are_not_sent_over_plain_http),
        cmocka_unit_test(urls_of_servers),
        cmocka_unit_test(other_masters_of_a_cluster_have_the_same_authority),
        cmocka_unit_test(a_file_may_have_thousands_of_clusters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
