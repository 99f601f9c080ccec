/* Tests how the measurements of a machine are judged before it joins. */
#include "setup/machine/checks/check_rules.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Checks that the report is empty if `pattern` is NULL, and otherwise has that text. It then empties the report. */
static void expect(struct check_report *r, unsigned errors, const char *pattern)
{
    if (pattern ? !r->text.len || !strstr(r->text.data, pattern) : r->text.len)
        fail_msg("expected %s, got %.*s", pattern ? pattern : "nothing",
                 STR_ARGS(buf_str(&r->text)));
    assert_int_equal(r->errors, errors);
    buf_free(&r->text);
    *r = (struct check_report){0};
}

static void only_real_interfaces_make_an_address_doubtful(void **state)
{
    (void)state;
    struct check_report r = {0};
    struct address_state s = {.is_guessed = true, .as_master = true};
    struct network_item item = {.kind = HOST_ADDRESS, .device = "docker0"};
    assert_true(ip_parse(STR("192.0.2.1"), &s.chosen) && ip_parse(STR("172.17.0.1"), &item.ip));
    check_rules_note_address(&s, "eth0", &item);
    check_rules_address(&s, &r);
    expect(&r, 0, NULL);
    item.device = "eth1";
    check_rules_note_address(&s, "eth0", &item);
    check_rules_address(&s, &r);
    expect(&r, 0, "172.17.0.1 on eth1");
    s.belongs_to_master = true;
    check_rules_address(&s, &r);
    expect(&r, 1, "also that of a running master");
    s.as_master = false; /* A node behind NAT may have any private address. */
    check_rules_address(&s, &r);
    expect(&r, 0, "also that of a running master");
    buf_free(&s.others);
}

static void a_slow_response_is_no_clock_skew(void **state)
{
    (void)state;
    const int64_t now = INT64_C(1800000000000);
    struct check_report r = {0};
    for (int64_t at = 0; at <= 60000; at += 1000)
        check_rules_clock(&(struct clock_state){now, now + 60000, now + at}, &r);
    check_rules_clock(&(struct clock_state){now, now, 0}, &r);
    expect(&r, 0, NULL);
    check_rules_clock(&(struct clock_state){now, now, now + 3000}, &r);
    expect(&r, 0, "3 s behind");
    check_rules_clock(&(struct clock_state){now, now, now - 301000}, &r);
    expect(&r, 1, "301 s ahead");
    check_rules_clock(&(struct clock_state){0, 1000, 0}, &r);
    expect(&r, 1, "years behind");
}

static void the_mtu_must_fit_interface_path_and_cluster(void **state)
{
    (void)state;
    static const struct {
        struct mtu_state state;
        unsigned errors;
        const char *text;
    } cases[] = {
        {{"eth0", 1500, 0, 1500, 1500, false}, 0, NULL},
        {{"eth0", 1500, 0, 0, 0, false}, 0, NULL},
        {{"eth0", 1500, 1400, 1400, 1400, true}, 0, NULL},
        {{"eth0", 1500, 9000, 0, 0, false}, 1, "at most 1500"},
        {{"eth0", 1500, 1200, 0, 0, true}, 1, "IPv6"},
        {{"eth0", 1500, 0, 1500, 1420, false}, 0, "--mtu 1420"},
        {{"eth0", 9000, 0, 1500, 0, false}, 0, "--mtu 1500"},
        {{"eth0", 1450, 0, 1500, 1450, false}, 0, "other nodes"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct check_report r = {0};
        check_rules_mtu(&cases[i].state, &r);
        expect(&r, cases[i].errors, cases[i].text);
    }
}

static void a_proxy_address_has_no_password(void **state)
{
    (void)state;
    static const struct {
        const char *url, *host;
        unsigned port;
    } cases[] = {{"proxy:3128", "proxy", 3128},
                 {"HTTP://u:p@ss@proxy/", "proxy", 80},
                 {"https://[fd00::1]", "fd00::1", 443},
                 {"socks5://[::1]:9", "::1", 9},
                 {"http://user:12/34@proxy", NULL, 0},
                 {"ftp://proxy", NULL, 0},
                 {"http://proxy:99999", NULL, 0},
                 {"http://", NULL, 0},
                 {"my proxy", NULL, 0}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct str host = {0};
        unsigned port = 0;
        assert_int_equal(check_rules_proxy_address(str_of(cases[i].url), &host, &port),
                         cases[i].host != NULL);
        if (cases[i].host) assert_true(str_is(host, cases[i].host) && port == cases[i].port);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_real_interfaces_make_an_address_doubtful),
        cmocka_unit_test(a_slow_response_is_no_clock_skew),
        cmocka_unit_test(the_mtu_must_fit_interface_path_and_cluster),
        cmocka_unit_test(a_proxy_address_has_no_password)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
