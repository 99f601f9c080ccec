/* The node's device in the pod network. */
#include "node/network/namespaces.h"

#include "node/host/interface.h"
#include "node/host/pod_network/pod_device.h"
#include "node/host/pod_network/pod_device_owner.h"

#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>

static struct ip_range range_of(const char *text)
{
    struct ip_range range;
    assert_true(ip_range_parse(str_of(text), &range));
    return range;
}

static void nodes_of_one_machine_have_names_and_metrics_of_their_own(void **state)
{
    (void)state;
    static const char *const ranges[] = {"10.244.3.0/24", "10.244.4.0/24", "fd00:10:0:1::/64",
                                         "fd00:10:0:2::/64"};
    char names[4][POD_DEVICE_NAME];
    for (unsigned i = 0; i < 4; i++) {
        pod_device_name(range_of(ranges[i]), names[i]);
        for (unsigned k = 0; k < i; k++) {
            assert_string_not_equal(names[i], names[k]);
            assert_int_not_equal(pod_route_metric(range_of(ranges[i])),
                                 pod_route_metric(range_of(ranges[k])));
        }
    }
    assert_string_equal(names[0], "ls0af40300"); /* as earlier releases called their bridges */
}

static void the_device_holds_the_first_address_of_each_range(void **state)
{
    (void)state;
    const struct ip_range pods[] = {range_of("10.244.3.0/24"), range_of("fd00:10::/64")};
    struct pod_device_ranges ranges = {.pods = pods, .pod_count = 2};
    struct buf buf_auto commands = BUF_INIT;
    pod_device_commands(&ranges, "logship-0123456789ab /n 1", true, &commands);
    assert_string_equal(commands.data, "link set ls0af40300 alias \"logship-0123456789ab /n 1\"\n"
                                       "link set ls0af40300 up\n"
                                       "addr replace 10.244.3.1/24 dev ls0af40300\n"
                                       "addr replace fd00:10::1/64 dev ls0af40300 nodad\n");
}

static void masks_and_loopback_addresses_are_known(void **state)
{
    (void)state;
    static const struct {
        const char *mask;
        unsigned bits;
    } masks[] = {
        {"255.255.255.0", 24}, {"255.255.255.255", 32}, {"0.0.0.0", 0}, {"ffff:ffff::", 32}};
    struct ip ip;
    for (unsigned i = 0; i < 4; i++) {
        assert_true(ip_parse(str_of(masks[i].mask), &ip));
        assert_int_equal(ip_mask_bits(ip), masks[i].bits);
    }
    assert_true(ip_parse(STR("127.0.0.9"), &ip) && ip_is_loopback(ip));
    assert_true(ip_parse(STR("::1"), &ip) && ip_is_loopback(ip));
    assert_true(ip_parse(STR("::2"), &ip) && !ip_is_loopback(ip));
    assert_false(ip_is_loopback((struct ip){0}));
}

/* --- with the kernel --- */

static int take(const char *node, struct error *err)
{
    static const struct ip_range pods = {{4, {10, 244, 1, 0}}, 24};
    const struct pod_device_ranges ranges = {.pods = &pods, .pod_count = 1};
    return pod_device_make(node, &ranges, err);
}

static void refuse(const char *node, const char *owner)
{
    struct error err = {0};
    assert_int_equal(take(node, &err), E_EXISTS);
    if (!strstr(err.text, owner)) fail_msg("%s", err.text);
}

static bool is_others(const char *node)
{
    struct pod_device_owner owner;
    assert_true(pod_device_owner_read(node, "ls0af40100", &owner));
    return owner.other;
}

static void a_range_in_use_is_not_taken_from_another_node(void **state)
{
    (void)state;
    struct machine m = {0};
    struct error err = {0};
    char top[] = "/tmp/logship device XXXXXX";
    if (!machine_open(&m)) skip();
    assert_non_null(mkdtemp(top));
    mem_auto char *a = mem_printf("%s/a", top), *b = mem_printf("%s/b", top);
    mem_auto char *file = mem_printf("%s/agent.lock", a);
    assert_int_equal(mkdir(a, 0755) | mkdir(b, 0755), 0);
    if (take(a, &err)) fail_msg("%s", err.text);
    refuse(b, a); /* since its pods run */
    for (enum place pod = POD_A; pod < PLACES; pod++) {
        mem_auto char *removal = mem_printf("link del pod%u\n", (unsigned)(pod - POD_A) + 2);
        commands_run("ip", "-batch", removal);
    }
    int lock = open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    assert_int_equal(flock(lock, LOCK_EX), 0);
    refuse(b, a); /* since its agent runs */
    if (take(a, &err)) fail_msg("%s", err.text);
    pod_device_remove(b, "ls0af40100");
    assert_false(is_others(a));
    close(lock);
    if (take(b, &err)) fail_msg("%s", err.text); /* it was a leftover */
    assert_true(is_others(a));
    commands_run("ip", "-batch", "link set ls0af40100 alias logship-0123456789ab\n");
    if (take(b, &err)) fail_msg("%s", err.text);
    commands_run("ip", "-batch",
                 "link set ls0af40100 alias logship-0123456789ab\n"
                 "link add ls0af40100t type bridge\n"); /* an agent of an earlier release */
    refuse(b, "another node of this machine:");
    unlink(file), rmdir(a), rmdir(b), rmdir(top);
    machine_close(&m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nodes_of_one_machine_have_names_and_metrics_of_their_own),
        cmocka_unit_test(the_device_holds_the_first_address_of_each_range),
        cmocka_unit_test(masks_and_loopback_addresses_are_known),
        cmocka_unit_test(a_range_in_use_is_not_taken_from_another_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
