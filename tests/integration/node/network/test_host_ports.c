/* Host ports on a machine with several nodes: each node's address leads to its own pod. The ports stay
 * open when the rules of portmap are gone. */
#include "node/network/namespaces.h"

#include "node/network/host_ports.h"
#include "proto/codec/json.h"

static const struct ip_range ranges[] = {{{4, {10, 244, 1, 0}}, 24}, {{16, {0xfd}}, 112}};
static const struct ip_range neighbours[] = {{{4, {10, 244, 2, 0}}, 24}};

static struct host_ports_pod pod_of(const char *uid, const char *spec, struct buf *bytes)
{
    struct error err = {0};
    if (json_parse(spec, strlen(spec), bytes, &err)) fail_msg("%s", err.text);
    return (struct host_ports_pod){
        .uid = uid, .ranges = ranges, .range_count = 2, .spec = mp_read(bytes->data, bytes->len)};
}

/* The pod that answers at this address and port, as 0 to 2; -1: none. */
static int reach(struct machine *m, const int tcp[3], enum place from, const char *ip,
                 uint16_t port)
{
    int fd = client_open(m, from, SOCK_STREAM, ip, port);
    if (fd < 0) return -1;
    int pod = servers_reached(tcp, 3, SOCK_STREAM, NULL);
    close(fd);
    return pod;
}

static void ports_open(struct node_host_ports *h, const char *device,
                       const struct host_ports_pod *pod)
{
    struct error err = {0};
    assert_true(node_host_ports_add(h, pod));
    if (node_host_ports_write(h, device, &err)) fail_msg("%s", err.text);
}

static void each_address_leads_to_the_pod_of_its_node(void **state)
{
    (void)state;
    static const char spec[] =
        "{\"containers\":[{\"ports\":[{\"containerPort\":8080,\"hostPort\":8180},"
        "{\"containerPort\":8080,\"hostPort\":8181,\"hostIP\":\"127.0.0.1\"}]}]}";
    struct machine m = {0};
    struct error err = {0};
    struct buf buf_auto bytes = BUF_INIT, more = BUF_INIT;
    int tcp[3];
    if (!machine_open(&m)) skip();
    struct node_host_ports *first = node_host_ports_new(), *second = node_host_ports_new();
    for (int i = 0; i < 3; i++) tcp[i] = server_open(&m, POD_A + i, SOCK_STREAM, 8080);
    commands_run(
        "ip", "-batch",
        "address add 10.244.1.1/24 dev services\naddress add fd00::1/112 dev services nodad\n"
        "address add 10.244.2.1/24 dev services\n");
    /* As the plugin portmap does for the pod that came first. */
    commands_run("nft", "-f",
                 "table ip nat { chain P { type nat hook prerouting priority -100;\n"
                 "fib daddr type local tcp dport 8180 dnat to 10.244.1.4:8080\n}\n}\n");
    struct host_ports_pod a = pod_of("lsa", spec, &bytes), b = pod_of("lsb", spec, &more);
    a.ips[0] = (struct ip){4, {10, 244, 1, 2}}, a.ips[1] = (struct ip){16, {0xfd, [15] = 2}};
    b.ranges = neighbours, b.range_count = 1, b.ips[0] = (struct ip){4, {10, 244, 1, 3}};
    ports_open(first, "lsa", &a);
    ports_open(second, "lsb", &b);
    assert_int_equal(reach(&m, tcp, OUTSIDER, "10.244.1.1", 8180), 0);
    assert_int_equal(reach(&m, tcp, OUTSIDER, "10.244.2.1", 8180), 1);
    assert_int_equal(reach(&m, tcp, OUTSIDER, "192.0.2.1", 8180), 2);
    assert_int_equal(reach(&m, tcp, NODE, "10.244.2.1", 8180), 1);
    assert_int_equal(reach(&m, tcp, NODE, "fd00::1", 8180), 0);
    assert_int_equal(reach(&m, tcp, POD_A, "10.244.1.1", 8180), 0); /* itself */
    /* The next pod has another address; an agent that was away may not have seen the first one go. */
    a.ips[0].bytes[3] = 4;
    a.uid = "next";
    ports_open(first, "lsa", &a);
    assert_false(node_host_ports_forget(first, "lsa"));
    assert_int_equal(reach(&m, tcp, OUTSIDER, "10.244.1.1", 8180), 2);
    assert_true(node_host_ports_forget(second, b.uid));
    assert_int_equal(node_host_ports_write(second, "lsb", &err), 0);
    assert_int_equal(reach(&m, tcp, OUTSIDER, "10.244.2.1", 8180), 2);
    /* A reload of the firewall removes the rules of portmap, but not the sysctl that it has set. */
    setting_write("/proc/sys/net/ipv4/conf/pod4/route_localnet", "1");
    commands_run("nft", "-f", "flush ruleset\n");
    assert_int_equal(reach(&m, tcp, OUTSIDER, "192.0.2.1", 8180), -1);
    assert_false(node_host_ports_are_written(first, false));
    assert_int_equal(node_host_ports_write(first, "lsa", &err), 0);
    assert_true(node_host_ports_are_written(first, true));
    assert_int_equal(reach(&m, tcp, OUTSIDER, "192.0.2.1", 8180), 2);
    assert_int_equal(reach(&m, tcp, OUTSIDER, "2001:db8::1", 8180), 0);
    assert_int_equal(reach(&m, tcp, POD_C, "192.0.2.1", 8180), 2);
    assert_int_equal(reach(&m, tcp, NODE, "127.0.0.1", 8180), 2);
    assert_int_equal(reach(&m, tcp, NODE, "127.0.0.1", 8181), 2);
    assert_int_equal(reach(&m, tcp, OUTSIDER, "192.0.2.1", 8181), -1);
    assert_int_equal(reach(&m, tcp, POD_A, "192.0.2.2", 8180),
                     -1); /* This is another machine's port. */
    node_host_ports_remove("lsa");
    assert_int_equal(reach(&m, tcp, OUTSIDER, "192.0.2.1", 8180), -1);
    node_host_ports_free(first);
    node_host_ports_free(second);
    for (int i = 0; i < 3; i++) close(tcp[i]);
    machine_close(&m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_address_leads_to_the_pod_of_its_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
