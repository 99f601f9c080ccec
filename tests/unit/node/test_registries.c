/* A node's registries.yaml, and the hosts.toml that containerd gets from it. */
#include "node/runtime/registries.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define PULLS "\ncapabilities = [\"pull\", \"resolve\"]\n"

static void assert_hosts(const char *yaml, const char *registry, const char *wanted)
{
    buf_auto struct buf file = BUF_INIT, toml = BUF_INIT;
    struct registry_route route;
    struct error err = {0};
    if (registries_parse(str_of(yaml), &file, &err)) fail_msg("%s: %s", yaml, err.text);
    registries_route(mp_read_buf(&file), str_of(registry), &route);
    registries_put_hosts(&route, "/node", &toml);
    assert_string_equal(toml.len ? toml.data + strlen(REGISTRIES_MARK) : "", wanted);
}

static void mirrors_precede_the_registry(void **state)
{
    (void)state;
    static const char yaml[] =
        "---\nmirrors:\n"
        "  docker.io: {endpoint: ['https://m/v2/hub/', 'http://n:80', 'm/v2/hub']}\n"
        "  '*': {endpoint: [o], fallback: false}\n"
        "configs: {m: {tls: {ca_file: ca}, auth: {username: u, password: p}}}\n";
    assert_hosts(yaml, "docker.io",
                 "server = \"https://registry-1.docker.io\"" PULLS "[host]\n"
                 "[host.\"https://m/v2/hub\"]" PULLS "override_path = true\nca = \"/node/ca\"\n"
                 "[host.\"http://n:80\"]" PULLS);
    assert_hosts(yaml, "quay.io", "server = \"https://o\"" PULLS "[host]\n");
}

static void a_registry_without_mirrors_needs_a_file_only_for_tls(void **state)
{
    (void)state;
    assert_hosts("", "r", "");
    assert_hosts("# nothing yet\n", "r", "");
    assert_hosts("configs: {r: {auth: {username: u, password: p}}}", "r", "");
    assert_hosts("configs: {r: {tls: {cert_file: /c, key_file: k}}}", "r",
                 "server = \"https://r\"" PULLS "client = [[\"/c\", \"/node/k\"]]\n[host]\n");
    assert_hosts("mirrors: {r: {endpoint: ['http://r']}}", "r",
                 "server = \"http://r\"" PULLS "[host]\n");
}

static void mistakes_are_named_without_the_password(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"mirror: {}", "mirror"},
        {"mirrors: [a]", "must be a map"},
        {"mirrors: {a: {}}", "mirrors.a.endpoint must list"},
        {"mirrors: {a: {endpoint: [m], rewrite: {}}}", "rewrite is not supported"},
        {"mirrors: {a: {endpoint: ['https://u:hunter2@m']}}", "a password belongs in"},
        {"mirrors: {a: {endpoint: ['ftp://m']}}", "URLs such as"},
        {"mirrors: {a: {endpoint: [m]}, a: {endpoint: [o]}}", "twice"},
        {"configs: {'https://m': {}}", "without https://"},
        {"configs: {m: {auth: {username: u, 'password:hunter2': }}}", "username and password"},
        {"configs: {m: {auth: {username: u, password: 1234}}}", "quotes"},
        {"configs: {m: {tls: {cert_file: c}}}", "must be set together"},
        {"configs: {}\n---\nmirrors: {}", "several YAML documents"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf file = BUF_INIT;
        struct error err = {0};
        if (registries_parse(str_of(cases[i][0]), &file, &err) != E_INVALID ||
            !strstr(err.text, cases[i][1]) || strstr(err.text, "hunter2"))
            fail_msg("%s: %s", cases[i][0], err.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(mirrors_precede_the_registry),
        cmocka_unit_test(a_registry_without_mirrors_needs_a_file_only_for_tls),
        cmocka_unit_test(mistakes_are_named_without_the_password),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
