/* The ranges of a cluster against the network of a machine. */
#include "setup/machine/range_conflict.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct {
    int kind;
    const char *ip;
    uint8_t bits;
    const char *device;
    enum range_conflict pods, services;
} cases[] = {
    {HOST_ADDRESS, "192.0.2.7", 24, "eth0", RANGE_FREE, RANGE_FREE},
    {HOST_ADDRESS, "10.244.3.7", 24, "eth0", RANGE_TAKEN, RANGE_FREE},
    {HOST_ADDRESS, "10.111.255.255", 8, "eth0", RANGE_FREE, RANGE_TAKEN},
    {HOST_ADDRESS, "10.112.0.0", 8, "eth0", RANGE_FREE, RANGE_FREE},
    {HOST_ADDRESS, "fd00:1::7", 64, "eth0", RANGE_TAKEN, RANGE_FREE},
    {HOST_ADDRESS, "af4::", 64, "eth0", RANGE_FREE,
     RANGE_FREE}, /* begins with the bytes of 10.244 */
    {HOST_GATEWAY, "10.96.0.1", 0, "eth0", RANGE_FREE, RANGE_TAKEN},
    {HOST_NAME_SERVER, "fd00:2::a", 0, "", RANGE_FREE, RANGE_TAKEN},
    {HOST_ROUTE, "10.0.0.0", 8, "eth0", RANGE_SHARED, RANGE_SHARED},
    {HOST_ROUTE, "10.100.0.0", 24, "tun0", RANGE_FREE, RANGE_SHARED},
    {HOST_ROUTE, "fd00::", 8, "", RANGE_SHARED, RANGE_SHARED},
    {HOST_ROUTE, "0.0.0.0", 1, "tun0", RANGE_FREE, RANGE_FREE},
    /* An agent's own devices, and others with similar names. */
    {HOST_ADDRESS, "10.244.3.1", 24, "ls0af40300", RANGE_FREE, RANGE_FREE},
    {HOST_ROUTE, "10.244.4.0", 24, "lv0af40300", RANGE_FREE, RANGE_FREE},
    {HOST_ADDRESS, "10.244.3.1", 32, "veth1234abcd", RANGE_FREE, RANGE_FREE},
    {HOST_ROUTE, "fd00:1::9", 128, "veth1234abcd", RANGE_FREE, RANGE_FREE},
    {HOST_ADDRESS, "10.244.3.1", 24, "veth0", RANGE_TAKEN, RANGE_FREE},
    {HOST_ADDRESS, "10.244.3.1", 24, "lsbridge00", RANGE_TAKEN, RANGE_FREE},
};

static void each_fact_is_judged_for_both_uses_and_families(void **state)
{
    (void)state;
    struct cluster_ranges r = {0};
    assert_true(
        ip_ranges_parse(STR("10.244.0.0/16,fd00:1::/48"), r.of[RANGE_PODS], &r.count[RANGE_PODS]));
    assert_true(ip_ranges_parse(STR("fd00:2::/108,10.96.0.0/12"), r.of[RANGE_SERVICES],
                                &r.count[RANGE_SERVICES]));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        buf_auto struct buf why = BUF_INIT;
        struct network_item item = {
            .kind = cases[i].kind, .bits = cases[i].bits, .device = cases[i].device};
        assert_true(ip_parse(str_of(cases[i].ip), &item.ip));
        if (range_conflict_find(&r, RANGE_PODS, &item, &why) != cases[i].pods ||
            range_conflict_find(&r, RANGE_SERVICES, &item, &why) != cases[i].services)
            fail_msg("case %zu: %s", i, cases[i].ip);
        if (cases[i].pods || cases[i].services)
            assert_non_null(strstr(why.data, cases[i].ip));
        else
            assert_int_equal(why.len, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_fact_is_judged_for_both_uses_and_families)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
