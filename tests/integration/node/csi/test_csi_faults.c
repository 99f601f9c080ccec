/* CSI volumes in pods: failures of the driver, and restarts of the agent and the machine. */
#include "node/csi/csi_volume_fixture.h"

#include <fcntl.h>

/* --- drivers that fail --- */

static void every_failure_of_every_call_is_outlived(void **state)
{
    static const char *const methods[] = {"NodeStageVolume", "NodePublishVolume",
                                          "NodeUnpublishVolume", "NodeUnstageVolume"};
    static const char *const faults[] = {"fail 3",  "fail 5",  "fail 6",  "fail 8",
                                         "fail 9",  "fail 10", "fail 12", "late 4",
                                         "late 14", "lose 0",  "lie 0",   "garbage 0"};
    (void)state;
    need_mounts();
    begin("");
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        struct fixture s;
        for (size_t k = 0; k < 4; k++) fault(0, methods[k], text("%s 1", faults[i]));
        pod_open(&s, 0, DATA);
        pod_runs(&s);
        expect_text(fixture_path(&s, "memory/volumes/v/file"), "data");
        pod_close(&s);
        expect_clean();
        for (size_t k = 0; k < 4; k++)
            assert_false(files_exists(text("%s/d0/faults/%s", node.dir, methods[k])));
    }
}

/* The first call has mounted the volume, though it never said so; all later ones are refused for good. */
static void what_may_be_mounted_is_unmounted_after_its_pod_has_gone(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    begin("");
    fault(0, "NodePublishVolume", "late 4 0");
    pod_open(&s, 0, DATA);
    pod_says(&s, "CSI driver disks.example: NodePublishVolume failed with DeadlineExceeded");
    fault(0, "NodePublishVolume", "fail 3 0");
    pod_says(&s, "NodePublishVolume failed with InvalidArgument");
    assert_true(mount_points_has(target(0)));
    assert_true(files_exists(
        text("%s/pods/%s/volumes/kubernetes.io~csi/pv-data/vol_data.json", node.root, uids[0])));
    pod_close(&s);
    expect_clean();
}

static void a_call_that_hangs_holds_up_neither_its_pods_end_nor_other_pods(void **state)
{
    struct fixture a, b;
    (void)state;
    need_mounts();
    begin("");
    volume_make("more", "disks.example");
    pod_open(&a, 0, DATA);
    pod_open(&b, 1, "'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'more'}}]");
    pod_runs(&b);
    fault(0, "NodePublishVolume", "hang 0 0");
    eventually(pod_try(&a) < 0 && calls(0, "NodePublishVolume id=data"));
    pod_says(&a, "waiting for the CSI driver disks.example, which has not answered yet");
    pod_close(&a);
    pod_close(&b);
    eventually(calls(0, "NodeUnstageVolume id=more"));
    assert_int_equal(calls(0, "NodeUnpublishVolume id=data"), 0);
    fault(0, "NodePublishVolume", NULL);
    expect_clean();
    assert_int_equal(calls(0, "OVERLAP"), 0);
}

static void a_call_that_outlasts_its_deadline_is_still_undone(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    agent_stop();
    node.times.call_ms = 500;
    agent_start();
    begin("");
    fault(0, "NodeStageVolume", "hang 0 0");
    pod_open(&s, 0, DATA);
    pod_says(&s, "NodeStageVolume failed with Aborted");
    pod_close(&s);
    eventually(was_told("web-0 FailedUnmount: Volume \"pv-data\" is not unmounted yet"));
    fault(0, "NodeStageVolume", NULL);
    expect_clean();
}

static void a_driver_may_be_missing_or_die_at_any_time(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    volume_make("data", "disks.example");
    pod_open(&s, 1, DATA);
    pod_says(&s, "waiting for the CSI driver disks.example, which is not registered on node n1");
    pod_close(&s);
    pod_open(&s, 0, DATA);
    fault(0, "NodePublishVolume", "die 0 1");
    begin("");
    pod_says(&s, "NodePublishVolume got no usable response: cannot connect");
    driver_start(0, "attaches=");
    eventually(csi_has_changes(node.csi, s.pod.uid));
    pod_runs(&s);
    unlink(driver_socket(0));
    eventually(api_has(CSI_NODE_PATH, "'drivers':[]"));
    pod_close(&s);
    eventually(was_told("keeps trying: waiting for the CSI driver disks.example"));
    assert_true(mount_points_has(target(0)));
    assert_true(csi_is_mounted(node.csi, str_of(uids[0])) && is_in_use());
    agent_stop();
    agent_start();
    assert_true(csi_is_mounted(node.csi, str_of(uids[0])) && is_in_use());
    assert_false(csi_is_mounted(node.csi, str_of(uids[1])));
    driver_start(0, "attaches=");
    expect_clean();
    assert_false(csi_is_mounted(node.csi, str_of(uids[0])));
    assert_int_equal(calls(0, uids[1]), 0);
}

static void the_node_undoes_mounts_that_their_driver_has_forgotten(void **state)
{
    static const char *const answers[] = {"fail 5 0", "lie 0 0"};
    (void)state;
    need_mounts();
    begin("");
    for (size_t i = 0; i < COUNT_OF(answers); i++) {
        struct fixture s;
        pod_open(&s, (int)i, DATA);
        pod_runs(&s);
        int busy = open(text("%s/file", target((int)i)), O_RDONLY | O_CLOEXEC);
        fault(0, "NodeUnpublishVolume", answers[i]);
        fault(0, "NodeUnstageVolume", answers[i]);
        pod_close(&s);
        eventually(
            was_told(text("does not recognize the mount: cannot unmount %s", target((int)i))));
        assert_true(csi_is_mounted(node.csi, str_of(uids[i])));
        close(busy);
        expect_clean();
    }
}

static void a_volume_that_was_never_mounted_holds_up_no_deletion(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    begin("");
    fault(0, "NodeStageVolume", "fail 3 0");
    fault(0, "NodeUnpublishVolume", "fail 3 0");
    for (int k = 0; k < 2; k++) {
        pod_open(&s, k, DATA);
        pod_says(&s, "NodeStageVolume failed with InvalidArgument");
        if (k == 1) {
            unlink(driver_socket(0));
            eventually(api_has(CSI_NODE_PATH, "'drivers':[]"));
        }
        pod_close(&s);
        eventually(!csi_is_mounted(node.csi, str_of(uids[k])) && !is_in_use());
    }
}

/* --- agents and machines that start again --- */

static void note_pod(void *pods, struct str uid)
{
    buf_append(pods, uid.p, uid.n);
}

static void the_next_agent_keeps_the_mounts_and_undoes_them_without_the_masters(void **state)
{
    struct fixture s;
    struct csi_stats stats = {0};
    struct buf buf_auto pods = BUF_INIT;
    (void)state;
    need_mounts();
    begin("");
    pod_open(&s, 0, DATA);
    pod_runs(&s);
    agent_stop();
    write_text(text("%s/csi-mounts/cut.json", node.root), "{\"uid\":");
    node.away = true;
    agent_start();
    unlink(text("%s/csi-mounts/cut.json", node.root));
    csi_each_pod(node.csi, note_pod, &pods);
    assert_string_equal(pods.data, uids[0]);
    pod_runs(&s);
    eventually(csi_measure(node.csi, s.pod.uid, STR("data"), &stats) && stats.known);
    assert_true(stats.size == 1048576 && stats.used == 4096 && stats.inodes_free == 999);
    pod_close(&s);
    expect_clean();
    expect_order("Stage Publish Unpublish Unstage");
}

static void after_a_restart_of_the_machine_all_is_mounted_again(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    begin("");
    pod_open(&s, 0, DATA);
    pod_runs(&s);
    agent_stop();
    csi_root_wipe(node.dir);
    path_remove_tree(s.memory);
    assert_false(mount_points_has(target(0)) || mount_points_has(staging()));
    agent_start();
    pod_runs(&s);
    expect_text(fixture_path(&s, "memory/volumes/v/file"), "data");
    pod_close(&s);
    expect_clean();
    expect_order("Stage Publish Stage Publish Unpublish Unstage");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        node_test(every_failure_of_every_call_is_outlived),
        node_test(what_may_be_mounted_is_unmounted_after_its_pod_has_gone),
        node_test(a_call_that_hangs_holds_up_neither_its_pods_end_nor_other_pods),
        node_test(a_call_that_outlasts_its_deadline_is_still_undone),
        node_test(a_driver_may_be_missing_or_die_at_any_time),
        node_test(the_node_undoes_mounts_that_their_driver_has_forgotten),
        node_test(a_volume_that_was_never_mounted_holds_up_no_deletion),
        node_test(the_next_agent_keeps_the_mounts_and_undoes_them_without_the_masters),
        node_test(after_a_restart_of_the_machine_all_is_mounted_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
