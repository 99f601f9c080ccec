/* How drivers register, and where the agent has its directory for them. */
#include "node/csi/csi_fixture.h"

#define DISKS "'name':'disks.example'"

static void a_driver_is_told_to_the_masters_as_long_as_its_socket_is_there(void **state)
{
    (void)state;
    need_mounts();
    eventually(api_has(CSI_NODE_PATH, "'drivers':[]"));
    assert_true(api_has(CSI_NODE_PATH, "'kind':'Node','name':'n1','uid':'node-uid'"));
    driver_start(0, "zone=west limit=7");
    eventually(api_has(
        CSI_NODE_PATH,
        "[{" DISKS
        ",'nodeID':'n1','topologyKeys':['disks.example/zone'],'allocatable':{'count':7}}]"));
    assert_true(api_has(NODE_PATH, "'labels':{'disks.example/zone':'west'}"));
    assert_true(api_has(NODE_PATH, "nodeid':'{\\'disks.example\\':\\'n1\\'}'"));
    eventually(calls(0, "NotifyRegistrationStatus registered=1") == 1);
    unlink(driver_socket(0));
    eventually(api_has(CSI_NODE_PATH, "'drivers':[]"));
    assert_false(api_has(NODE_PATH, "nodeid"));
    assert_true(api_has(NODE_PATH, "'disks.example/zone':'west'"));
}

static void a_socket_that_is_made_again_registers_again(void **state)
{
    (void)state;
    need_mounts();
    driver_start(0, "limit=1");
    eventually(api_has(CSI_NODE_PATH, "'count':1"));
    driver_start(0, "limit=2");
    eventually(api_has(CSI_NODE_PATH, "'count':2"));
}

static void a_driver_that_cannot_be_used_is_told_why(void **state)
{
    static const char *const cases[][2] = {
        {"version=2.0.0", "error=it does not support CSI version 1"},
        {"name=a/b", "error=its name is not a domain name"},
        {"limit=-1", "error=its volume limit is negative"},
        {"zone=a/b", "error=its topology has a segment that is not a valid label"},
        {"zone=west",
         "error=its topology has disks.example/zone=west, but the node's label says \"east\""},
    };
    (void)state;
    need_mounts();
    api_put(NODE_PATH, "{'metadata':{'labels':{'disks.example/zone':'east'}}}");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        driver_start(0, cases[i][0]);
        eventually(calls(0, cases[i][1]));
        assert_false(api_has(CSI_NODE_PATH, DISKS));
    }
    api_put(NODE_PATH, "{'metadata':{'labels':null}}");
    eventually(api_has(CSI_NODE_PATH, DISKS));
}

static void of_two_with_one_name_the_newer_or_the_living_one_counts(void **state)
{
    (void)state;
    need_mounts();
    driver_start(0, "limit=1");
    eventually(api_has(CSI_NODE_PATH, "'count':1"));
    driver_start(1, "limit=2");
    eventually(calls(1, "has registered this name already"));
    assert_true(api_has(CSI_NODE_PATH, "'count':1"));
    driver_start(1, "limit=3 version=v1.10.0");
    eventually(api_has(CSI_NODE_PATH, "'count':3"));
    driver_kill(1); /* its socket stays */
    eventually(api_has(CSI_NODE_PATH, "'count':1"));
}

static void plugins_that_hang_or_are_of_another_type_hold_up_no_other(void **state)
{
    (void)state;
    need_mounts();
    fault(1, "NodeGetInfo", "hang 0 0");
    fault(0, "GetInfo", "garbage 0 2");
    fault(0, "NodeGetCapabilities", "lose 0 1");
    driver_start(1, "name=slow.example");
    driver_start(2, "name=gpu.example type=DevicePlugin");
    eventually(calls(1, "NodeGetInfo") && calls(2, "GetInfo"));
    driver_start(0, "");
    eventually(api_has(CSI_NODE_PATH, "[{" DISKS ",'nodeID':'n1'}]"));
    assert_int_equal(calls(2, "\n"), 1);
}

static void masters_that_were_away_are_told_later(void **state)
{
    (void)state;
    need_mounts();
    node.away = true;
    driver_start(0, "zone=west");
    eventually(calls(0, "registered=1"));
    node.away = false;
    eventually(api_has(CSI_NODE_PATH, DISKS));
    assert_true(api_has(NODE_PATH, "'disks.example/zone':'west'"));
}

static void the_limit_is_renewed_if_the_driver_wants_that(void **state)
{
    (void)state;
    need_mounts();
    api_put(DRIVER_PATH, "{'spec':{'nodeAllocatableUpdatePeriodSeconds':1}}");
    driver_start(0, "limit=5");
    eventually(api_has(CSI_NODE_PATH, "'count':5"));
    write_text(text("%s/d0/limit", node.dir), "4");
    eventually(api_has(CSI_NODE_PATH, "'count':4"));
}

static void expect_root(const char *dir, const char *wanted, const char *result)
{
    mem_auto char *root = NULL;
    struct error err = {0};
    int rc = csi_root_open(dir, wanted, &root, &err);
    if (rc == 0) assert_true(mount_is_shared(root));
    if (rc == 0 ? strcmp(root, result) != 0 : !strstr(err.text, result))
        fail_msg("%s, not %s", rc == 0 ? root : err.text, result);
}

static void each_node_has_a_root_of_its_own_and_keeps_it(void **state)
{
    (void)state;
    need_mounts();
    assert_int_equal(mount("tmpfs", "/var/lib", "tmpfs", 0, NULL), 0); /* in the test's namespace */
    assert_int_equal(mkdir("/var/lib/a", 0755) | mkdir("/var/lib/b", 0755), 0);
    expect_root("/var/lib/a", NULL, "/var/lib/kubelet");
    expect_root("/var/lib/b", NULL, "/var/lib/b/kubelet");
    expect_root("/var/lib/a", NULL, "/var/lib/kubelet");
    expect_root("/var/lib/b", "/var/lib/kubelet", "belongs to the node in /var/lib/a");
    expect_root("/var/lib/b", "/var/lib/b", "must differ from --dir");
    expect_root("/var/lib/b", "/var/lib/other", "/var/lib/other");
    expect_root("/var/lib/b", NULL, "/var/lib/other");
    assert_int_equal(mkdir("/var/lib/other/csi-mounts", 0755), 0);
    write_text("/var/lib/other/csi-mounts/x.json", "{}");
    expect_root("/var/lib/b", "/var/lib/third", "cannot change while pods have volumes");
    mount_detach("/var/lib");
    assert_string_equal(node.root, text("%s/kubelet", node.dir));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        node_test(a_driver_is_told_to_the_masters_as_long_as_its_socket_is_there),
        node_test(a_socket_that_is_made_again_registers_again),
        node_test(a_driver_that_cannot_be_used_is_told_why),
        node_test(of_two_with_one_name_the_newer_or_the_living_one_counts),
        node_test(plugins_that_hang_or_are_of_another_type_hold_up_no_other),
        node_test(masters_that_were_away_are_told_later),
        node_test(the_limit_is_renewed_if_the_driver_wants_that),
        node_test(each_node_has_a_root_of_its_own_and_keeps_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
