/* Which iptables rules go when a node's pods are removed: theirs, and nobody else's. */
#include "node/host/pod_network/network_wipe.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define MINE           "1c683ca6-7480-49c8-b717-a70366b1bd27"
#define OTHERS         "19bfd7c4-e45a-4a36-91b6-5ae42f3e0bb5"
#define NOTE(net, uid) "-m comment --comment \"name: \\\"" net "\\\" id: \\\"" uid "\\\"\""
#define DNAT(net, uid)                                                                             \
    "-p tcp -m comment --comment \"dnat name: \\\"" net "\\\" id: \\\"" uid                        \
    "\\\"\" -m multiport --dports 80"

// clang-format off
static const char rules[] =
    "-P POSTROUTING ACCEPT\n"
    "-N CNI-e37\n"
    "-N CNI-f22\n"
    "-N CNI-DN-f22\n"
    "-N CNI-HOSTPORT-DNAT\n"
    "-A POSTROUTING -s 10.120.1.2/32 " NOTE("ls1", MINE) " -j CNI-f22\n"
    "-A POSTROUTING -s 10.120.1.3/32 " NOTE("ls2", OTHERS) " -j CNI-e37\n"
    "-A POSTROUTING -s 10.120.1.4/32 " NOTE("ls1", MINE) " -j CNI-f22\n"
    "-A POSTROUTING -o eth0 -j MASQUERADE\n"
    "-A CNI-e37 -d 10.120.1.0/24 " NOTE("ls2", OTHERS) " -j ACCEPT\n"
    "-A CNI-f22 -d 10.120.1.0/24 " NOTE("ls1", MINE) " -j ACCEPT\n"
    "-A CNI-f22 ! -d 224.0.0.0/4 " NOTE("ls1", MINE) " -j MASQUERADE\n"
    "-A CNI-DN-f22 -p tcp -m tcp --dport 80 -j DNAT --to-destination 10.120.1.2:80\n"
    "-A CNI-HOSTPORT-DNAT " DNAT("ls1", MINE) " -j CNI-DN-f22\n";
static const char removal[] =
    "*nat\n"
    "-D POSTROUTING -s 10.120.1.2/32 " NOTE("ls1", MINE) " -j CNI-f22\n"
    "-D POSTROUTING -s 10.120.1.4/32 " NOTE("ls1", MINE) " -j CNI-f22\n"
    "-D CNI-HOSTPORT-DNAT " DNAT("ls1", MINE) " -j CNI-DN-f22\n"
    "-F CNI-f22\n"
    "-X CNI-f22\n"
    "-F CNI-DN-f22\n"
    "-X CNI-DN-f22\n"
    "COMMIT\n";
static const char unused_ports[] =
    "-N CNI-HOSTPORT-DNAT\n"
    "-N CNI-HOSTPORT-MASQ\n"
    "-A PREROUTING -m addrtype --dst-type LOCAL -j CNI-HOSTPORT-DNAT\n"
    "-A POSTROUTING -o eth0 -j MASQUERADE\n"
    "-A CNI-HOSTPORT-MASQ -m mark --mark 0x2000/0x2000 -j MASQUERADE\n";
static const char unused_ports_removal[] =
    "*nat\n"
    "-D PREROUTING -m addrtype --dst-type LOCAL -j CNI-HOSTPORT-DNAT\n"
    "-D CNI-HOSTPORT-MASQ -m mark --mark 0x2000/0x2000 -j MASQUERADE\n"
    "-X CNI-HOSTPORT-DNAT\n"
    "-X CNI-HOSTPORT-MASQ\n"
    "COMMIT\n";
// clang-format on

static void assert_removal(const char *owner, const char *expected)
{
    struct map owners = {0};
    buf_auto struct buf out = BUF_INIT;
    if (owner) map_put(&owners, owner, strlen(owner), &owners);
    network_rules_removal(str_of(rules), &owners, &out);
    buf_putc(&out, '\0');
    assert_string_equal(out.data, expected);
    map_free(&owners);
}

static void only_the_rules_of_these_pods_go(void **state)
{
    (void)state;
    assert_removal(NULL, "");
    assert_removal("another", "");
    assert_removal(MINE, removal);
}

static void chain_goes_though_no_rule_leads_to_it(void **state)
{
    (void)state;
    struct map owners = {0};
    buf_auto struct buf out = BUF_INIT;
    map_put(&owners, "ls1", 3, &owners);
    network_rules_removal(
        STR("-N CNI-f22\n-A CNI-f22 -d 10.120.1.0/24 " NOTE("ls1", MINE) " -j ACCEPT"), &owners,
        &out);
    buf_putc(&out, '\0');
    assert_string_equal(out.data, "*nat\n-F CNI-f22\n-X CNI-f22\nCOMMIT\n");
    map_free(&owners);
}

static void a_network_goes_with_all_its_pods(void **state)
{
    (void)state;
    assert_removal("ls1", removal);
}

static void chains_for_ports_go_once_no_pod_uses_them(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    network_ports_removal(str_of(rules), &out);
    assert_int_equal(out.len, 0);
    network_ports_removal(str_of(unused_ports), &out);
    buf_putc(&out, '\0');
    assert_string_equal(out.data, unused_ports_removal);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_rules_of_these_pods_go),
        cmocka_unit_test(chain_goes_though_no_rule_leads_to_it),
        cmocka_unit_test(a_network_goes_with_all_its_pods),
        cmocka_unit_test(chains_for_ports_go_once_no_pod_uses_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
