/* Which proxy applies to a server. test_logins and system/s3 make connections through proxies. */
#include "net/http_client/http_proxy.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void no_proxy_exempts_what_go_exempts(void **state)
{
    static const char list[] = " corp.example ,.sub.example,*.star.example,,10.0.0.0/8,192.0.2.1,"
                               "port.example:8443,[2001:db8::1]:443,2001:db8::2";
    static const char *const exempt[] = {
        "localhost:1",      "127.0.0.9:443",     "[::1]:443",          "CORP.example:443",
        "a.corp.example:1", "a.sub.example:443", "a.star.example:443", "10.1.2.3:443",
        "192.0.2.1:9000",   "port.example:8443", "[2001:db8::1]:443",  "[2001:db8::2]:1"};
    static const char *const proxied[] = {
        "evilcorp.example:443", "sub.example:443", "star.example:443",    "192.0.2.10:443",
        "port.example:443",     "[2001:db8::1]:1", "corp.example.org:443"};
    (void)state;
    for (size_t i = 0; i < sizeof exempt / sizeof *exempt; i++)
        if (!http_proxy_exempts(str_of(list), exempt[i])) fail_msg("%s", exempt[i]);
    for (size_t i = 0; i < sizeof proxied / sizeof *proxied; i++) {
        if (http_proxy_exempts(str_of(list), proxied[i])) fail_msg("%s", proxied[i]);
        assert_true(http_proxy_exempts(STR("*"), proxied[i]));
    }
    assert_true(http_proxy_exempts(STR(".example, 192.0.2.0/24"), "192.0.2.1:6443"));
    assert_true(http_proxy_exempts(STR("192.0.2.1:6443"), "192.0.2.1:6443"));
    assert_false(http_proxy_exempts(STR("192.0.2.1:443,192.0.2.10"), "192.0.2.1:6443"));
}

static void a_url_gives_the_address_and_the_login(void **state)
{
    struct http_proxy p = {0};
    (void)state;
    assert_int_equal(http_proxy_parse(&p, STR("http://ann:p%40ss@proxy:3128/"), NULL), 0);
    assert_string_equal(p.url.address, "proxy:3128");
    assert_string_equal(p.headers.data, "Proxy-Authorization: Basic YW5uOnBAc3M=\r\n");
    assert_int_equal(http_proxy_parse(&p, STR(" proxy\n"), NULL), 0);
    assert_string_equal(p.url.address, "proxy:80");
    assert_int_equal(p.headers.len, 0);
    assert_int_equal(http_proxy_parse(&p, STR("socks5://proxy:1080"), NULL), E_INVALID);
    assert_int_equal(http_proxy_parse(&p, STR(""), NULL), E_INVALID);
    http_proxy_free(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_proxy_exempts_what_go_exempts),
        cmocka_unit_test(a_url_gives_the_address_and_the_login),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
