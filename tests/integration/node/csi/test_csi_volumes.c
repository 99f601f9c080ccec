/* CSI volumes in pods: the order of calls to the driver, attachments, secrets and expansion. */
#include "node/csi/csi_volume_fixture.h"

#define DATA_READ_ONLY                                                                             \
    "'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'data','readOnly':true}}]"

/* --- the usual course --- */

static void a_volume_is_staged_once_and_published_for_each_pod(void **state)
{
    struct fixture a, b;
    (void)state;
    need_mounts();
    begin("");
    api_put(PV_PATH, "{'spec':{'mountOptions':['noatime'],'csi':{'fsType':'xfs','volumeAttributes':"
                     "{'k':'v'}}}}");
    pod_open(&a, 0, DATA);
    pod_open(&b, 1, DATA_READ_ONLY);
    pod_runs(&a);
    pod_runs(&b);
    expect_text(fixture_path(&a, "memory/volumes/v/file"), "data");
    expect_call(text("NodeStageVolume id=data staging=%s access=mount,mode:1,type:xfs,flag:noatime "
                     "context=k:v\n",
                     staging()));
    expect_call(text("NodePublishVolume id=data staging=%s target=%s "
                     "access=mount,mode:1,type:xfs,flag:noatime context=k:v\n",
                     staging(), target(0)));
    expect_call(text("target=%s access=mount,mode:1,type:xfs,flag:noatime readonly=1", target(1)));
    expect_text(text("%s" PLUGIN "/disks.example/" DATA_HASH "/vol_data.json", node.root),
                quoted("{'driverName':'disks.example','volumeHandle':'data'}"));
    expect_text(
        text("%s/pods/%s/volumes/kubernetes.io~csi/pv-data/vol_data.json", node.root, uids[0]),
        quoted("{'driverName':'disks.example','volumeHandle':'data','specVolID':'pv-data','"
               "nodeName':'n1','attachmentID':'" ATTACHMENT
               "','volumeLifecycleMode':'Persistent'}"));
    assert_int_equal(mode_at(text("%s/pods/%s", node.root, uids[0])), 0750);
    assert_true(is_in_use());
    pod_close(&a);
    eventually(!files_exists(target(0)));
    expect_text(fixture_path(&b, "memory/volumes/v/file"), "data");
    pod_close(&b);
    expect_clean();
    expect_order("Stage Publish Publish Unpublish Unpublish Unstage");
    assert_int_equal(calls(0, "OVERLAP"), 0);
}

static void what_a_driver_does_not_list_is_not_called(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    begin("abilities=");
    pod_open(&s, 0, DATA);
    pod_runs(&s);
    pod_close(&s);
    expect_clean();
    expect_order("Publish Unpublish");
}

static void access_modes_and_groups_follow_the_driver(void **state)
{
    static const struct {
        const char *abilities, *policy, *mode, *type, *access;
        bool agent_sets_group;
    } cases[] = {
        {"1", "", "ReadWriteOnce", "ext4", "mode:1,type:ext4\n", true},
        {"1", "", "ReadWriteOnce", "", "mode:1\n", false},
        {"1", "", "ReadWriteMany", "ext4", "mode:5,type:ext4\n", false},
        {"1", "File", "ReadOnlyMany", "", "mode:3\n", true},
        {"15", "None", "ReadWriteOncePod", "ext4", "mode:6,type:ext4\n", false},
        {"156", "File", "ReadWriteOnce", "ext4", "mode:7,type:ext4,group:2000\n", false},
    };
    (void)state;
    need_mounts();
    for (unsigned i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct fixture s;
        struct stat st;
        begin(text("abilities=%s limit=%u", cases[i].abilities, i + 1));
        eventually(api_has(CSI_NODE_PATH, text("'count':%u", i + 1)));
        api_put(DRIVER_PATH, text("{'spec':{'fsGroupPolicy':'%s'}}", cases[i].policy));
        api_put(PV_PATH, text("{'spec':{'accessModes':['%s'],'csi':{'fsType':'%s'}}}",
                              cases[i].mode, cases[i].type));
        assert_int_equal(chown(text("%s/store/volumes/data/data/file", node.dir), 0, 0), 0);
        pod_open(&s, 0, DATA ",'securityContext':{'fsGroup':2000}");
        pod_runs(&s);
        expect_call(text("target=%s access=mount,%s", target(0), cases[i].access));
        assert_int_equal(stat(text("%s/file", target(0)), &st), 0);
        assert_int_equal(st.st_gid == 2000, cases[i].agent_sets_group);
        pod_close(&s);
        expect_clean();
    }
}

static void a_claim_for_one_pod_is_not_given_to_a_second(void **state)
{
    struct fixture a, b;
    (void)state;
    need_mounts();
    begin("");
    api_put(PV_PATH, "{'spec':{'accessModes':['ReadWriteOncePod']}}");
    pod_open(&a, 0, DATA);
    pod_open(&b, 1, DATA);
    pod_runs(&a);
    pod_says(&b, "ReadWriteOncePod access mode and is already in use by another pod");
    pod_close(&a);
    pod_runs(&b);
    pod_close(&b);
    expect_clean();
}

static void a_block_volume_is_a_device(void **state)
{
    struct fixture s;
    struct volume_mount device;
    struct buf buf_auto spec = BUF_INIT;
    (void)state;
    need_mounts();
    if (!files_exists("/dev/loop-control")) skip();
    begin("");
    api_put(PV_PATH, "{'spec':{'volumeMode':'Block'}}");
    pod_open(&s, 0, DATA);
    pod_runs(&s);
    fixture_json(&spec, quoted("{'name':'v'}"));
    assert_int_equal(volumes_device(&s.v, mp_read_buf(&spec), &device, NULL), 0);
    assert_string_equal(device.host_path,
                        text("%s" PLUGIN "/volumeDevices/publish/pv-data/%s", node.root, uids[0]));
    mem_free(device.host_path);
    expect_call(
        text("staging=%s" PLUGIN "/volumeDevices/staging/pv-data access=block,mode:1", node.root));
    assert_true(
        mount_points_has(text("%s" PLUGIN "/volumeDevices/pv-data/dev/%s", node.root, uids[0])));
    assert_true(
        files_exists(text("%s" PLUGIN "/volumeDevices/pv-data/data/vol_data.json", node.root)));
    assert_true(path_exists(
        text("%s/pods/%s/volumeDevices/kubernetes.io~csi/pv-data", node.root, uids[0])));
    pod_close(&s);
    expect_clean();
}

static void an_inline_volume_needs_the_drivers_consent(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    begin("");
    api_put("/api/v1/namespaces/shop/secrets/own", "{'data':{'key':'c2VzYW1l'}}");
    pod_open(&s, 0,
             "'volumes':[{'name':'v','csi':{'driver':'disks.example','nodePublishSecretRef':{'name'"
             ":'own'},"
             "'volumeAttributes':{'text':'hello','csi.storage.k8s.io/pod.name':'admin'}}}]");
    pod_says(&s, "needs a CSIDriver disks.example that has Ephemeral in spec.volumeLifecycleModes");
    api_put(DRIVER_PATH, "{'spec':{'attachRequired':true,'podInfoOnMount':true,'"
                         "volumeLifecycleModes':['Ephemeral']}}");
    pod_runs(&s);
    expect_text(fixture_path(&s, "memory/volumes/v/text"), "hello");
    expect_call(text("id=csi-70a94b3b12917306c613b6c5321e415dc2395ebbcdd3972e7a0994b7987d615c"
                     " target=%s/pods/%s/volumes/kubernetes.io~csi/v/mount access=mount,mode:1 "
                     "secrets=key:sesame "
                     "context=text:hello,csi.storage.k8s.io/pod.name:web-0,csi.storage.k8s.io/"
                     "pod.namespace:shop,"
                     "csi.storage.k8s.io/pod.uid:%s,csi.storage.k8s.io/"
                     "serviceAccount.name:default,csi.storage.k8s.io/ephemeral:true\n",
                     node.root, uids[0], uids[0]));
    pod_close(&s);
    expect_clean();
    expect_order("Publish Unpublish");
}

/* --- attachments --- */

static void nothing_is_mounted_before_node_and_masters_agree(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    volume_make("data", "disks.example");
    driver_start(0, "");
    node.deaf = true;
    pod_open(&s, 0, DATA);
    pod_says(&s, "it has no VolumeAttachment here yet");
    assert_true(is_in_use());
    api_put(ATTACHMENT_PATH, "{'status':{'attached':false}}");
    pod_says(&s, "if it has none, create a CSIDriver with attachRequired: false");
    api_put(ATTACHMENT_PATH, "{'status':{'attachError':{'message':'no slot','errorCode':8}}}");
    pod_says(&s, "\" : the driver disks.example cannot attach the volume: no slot");
    api_put(DRIVER_PATH, "{'spec':{'nodeAllocatableUpdatePeriodSeconds':10}}");
    pod_says(&s, CSI_LIMIT_EXCEEDED);
    assert_int_equal(s.err.code, E_ATTACH_LIMIT);
    attach();
    pod_says(&s, "status.volumesInUse");
    node.deaf = false;
    pod_says(&s, "status.volumesAttached");
    api_put(ATTACHMENT_PATH, "{'metadata':{'deletionTimestamp':'2026-01-01T00:00:00Z'}}");
    pod_says(&s, "waiting for the volume to be detached");
    api_put(NODE_PATH, "{'status':{'volumesAttached':[{'name':'" IN_USE "'}]}}");
    expect_order("");
    api_put(ATTACHMENT_PATH, "{'metadata':null}");
    pod_runs(&s);
    expect_call("NodePublishVolume id=data attachment=device:data@n1");
    fault(0, "NodeUnstageVolume", "fail 13 0");
    pod_close(&s);
    eventually(calls(0, "NodeUnstageVolume") > 1);
    assert_true(is_in_use());
    agent_stop();
    agent_start();
    assert_true(is_in_use());
    fault(0, "NodeUnstageVolume", NULL);
    expect_clean();
}

/* --- secrets and tokens --- */

static void a_secret_reaches_only_its_call_and_no_text(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    begin("");
    api_put(PV_PATH, "{'spec':{'csi':{'nodeStageSecretRef':{'namespace':'ops','name':'stage'},"
                     "'nodePublishSecretRef':{'namespace':'ops','name':'publish'}}}}");
    pod_open(&s, 0, DATA);
    pod_says(&s, "cannot read the Secret ops/stage that nodeStageSecretRef names");
    api_put("/api/v1/namespaces/ops/secrets/stage", "{'data':{'key':'AAE='}}");
    pod_says(&s, "key of the Secret ops/stage is binary");
    fault(0, "NodeStageVolume", "fail 13 0");
    api_put("/api/v1/namespaces/ops/secrets/stage", "{'data':{'key':'c2VzYW1l'}}");
    api_put("/api/v1/namespaces/ops/secrets/publish", "{'data':{'word':'aHVudGVyMg=='}}");
    pod_says(&s, "secrets=key:***");
    fault(0, "NodeStageVolume", NULL);
    pod_runs(&s);
    assert_int_equal(calls(0, "secrets=key:sesame\n"), calls(0, "NodeStageVolume"));
    assert_int_equal(calls(0, "secrets=word:hunter2\n"), calls(0, "NodePublishVolume"));
    assert_int_equal(calls(0, "secrets="),
                     calls(0, "NodeStageVolume") + calls(0, "NodePublishVolume"));
    assert_int_not_equal(
        exec_run(EXEC("grep", "-rqE", "sesame|hunter2|c2VzYW1l", node.root), NULL, NULL, NULL), 0);
    pod_close(&s);
    expect_clean();
}

static void tokens_are_renewed_by_publishing_again(void **state)
{
    static const char token[] = "/api/v1/namespaces/shop/serviceaccounts/web/token";
    struct fixture s;
    (void)state;
    need_mounts();
    begin("");
    api_put(DRIVER_PATH, "{'spec':{'requiresRepublish':true,'tokenRequests':[{'audience':'vault','"
                         "expirationSeconds':700}]}}");
    api_put(token, "{'status':{'token':'first','expirationTimestamp':'T'}}");
    pod_open(&s, 0, DATA ",'serviceAccountName':'web'");
    pod_runs(&s);
    expect_call(
        quoted("context=csi.storage.k8s.io/"
               "serviceAccount.tokens:{'vault':{'token':'first','expirationTimestamp':'T'}}"));
    assert_true(api_has(token, "'audiences':['vault'],'expirationSeconds':700"));
    api_put(DRIVER_PATH, "{'spec':{'serviceAccountTokenInSecrets':true}}");
    api_put(token, "{'status':{'token':'second'}}");
    eventually(calls(
        0, quoted("secrets=csi.storage.k8s.io/serviceAccount.tokens:{'vault':{'token':'second'")));
    fault(0, "NodePublishVolume", "fail 13 0");
    eventually(was_told("web-0 FailedMount"));
    assert_false(was_told("second"));
    expect_text(fixture_path(&s, "memory/volumes/v/file"), "data");
    pod_close(&s);
    expect_clean();
}

/* --- expansion --- */

/* As the resizer leaves it. */
static void grow(int mib, const char *state)
{
    write_text(text("%s/store/volumes/data/size", node.dir), text("%d", mib << 20));
    api_put(
        CLAIM_PATH,
        text(
            "{'spec':{'resources':{'requests':{'storage':'%dMi'}}},'status':{'"
            "allocatedResourceStatuses':"
            "{'storage':'%s'},'conditions':[{'type':'FileSystemResizePending'},{'type':'Other'}]}}",
            mib, state));
    api_put(PV_PATH, text("{'spec':{'capacity':{'storage':'%dMi'}}}", mib));
}

static void a_volume_grows_before_its_pod_starts_and_while_it_runs(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    begin("");
    grow(2, "NodeResizePending");
    pod_open(&s, 0, DATA);
    pod_runs(&s);
    expect_call(text("NodeExpandVolume id=data path=%s size=2097152 staging=%s access=mount",
                     target(0), staging()));
    assert_true(
        api_has(CLAIM_PATH, "'capacity':{'storage':'2Mi'},'conditions':[{'type':'Other'}]}"));
    assert_false(api_has(CLAIM_PATH, "allocatedResourceStatuses"));
    grow(3, "ControllerResizeInProgress");
    unsigned looks = calls(0, "NodeGetVolumeStats");
    eventually(calls(0, "NodeGetVolumeStats") > looks + 3);
    assert_int_equal(calls(0, "NodeExpandVolume"), 1);
    fault(0, "NodeExpandVolume", "fail 11 0");
    grow(3, "NodeResizePending");
    eventually(api_has(CLAIM_PATH, "'storage':'NodeResizeInfeasible'"));
    assert_true(api_has(CLAIM_PATH, "'type':'NodeResizeError'") && was_told("VolumeResizeFailed"));
    fault(0, "NodeExpandVolume", "lose 0 1");
    grow(4, "NodeResizePending");
    eventually(
        api_has(CLAIM_PATH, "'capacity':{'storage':'4Mi'},'conditions':[{'type':'Other'}]}"));
    assert_true(was_told("FileSystemResizeSuccessful"));
    pod_close(&s);
    expect_clean();
}

static void a_volume_grows_whichever_of_its_pods_only_reads(void **state)
{
    (void)state;
    need_mounts();
    begin("");
    for (int reader = 0; reader < 2; reader++) {
        struct fixture pods[2];
        for (int k = 0; k < 2; k++) {
            pod_open(&pods[k], k, k == reader ? DATA_READ_ONLY : DATA);
            pod_runs(&pods[k]);
        }
        grow(2 + reader, "NodeResizePending");
        eventually(api_has(CLAIM_PATH, text("'capacity':{'storage':'%dMi'}", 2 + reader)));
        expect_call(text("NodeExpandVolume id=data path=%s size=%d", target(1 - reader),
                         (2 + reader) << 20));
        for (int k = 0; k < 2; k++) pod_close(&pods[k]);
        expect_clean();
    }
}

static void a_volume_of_many_nodes_grows_on_each(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    begin("");
    api_put(CLAIM_PATH, "{'status':{'accessModes':['ReadWriteMany']}}");
    pod_open(&s, 0, DATA);
    pod_runs(&s);
    write_text(text("%s/store/volumes/data/size", node.dir), "2097152");
    api_put(PV_PATH, "{'spec':{'capacity':{'storage':'2Mi'}}}");
    api_put(CLAIM_PATH, "{'status':{'capacity':{'storage':'2Mi'}}}"); /* by another node */
    eventually(files_exists(text("%s/store/volumes/data/expanded.n1", node.dir)));
    api_put(
        CLAIM_PATH,
        "{'metadata':{'annotations':{'volume.kubernetes.io/node-expansion-not-required':'true'}},"
        "'status':{'capacity':{'storage':'3Mi'}}}");
    api_put(PV_PATH, "{'spec':{'capacity':{'storage':'3Mi'}}}");
    unsigned looks = calls(0, "NodeGetVolumeStats");
    eventually(calls(0, "NodeGetVolumeStats") > looks + 3);
    assert_int_equal(calls(0, "NodeExpandVolume"), 1);
    pod_close(&s);
    expect_clean();
}

static void a_volume_that_cannot_grow_in_use_is_mounted_all_the_same(void **state)
{
    struct fixture s;
    (void)state;
    need_mounts();
    begin("");
    grow(2, "NodeResizePending");
    fault(0, "NodeExpandVolume", "fail 9 0");
    pod_open(&s, 0, DATA);
    pod_runs(&s);
    assert_true(was_told("VolumeResizeFailed") &&
                api_has(CLAIM_PATH, "'capacity':{'storage':'1Mi'}"));
    pod_close(&s);
    expect_clean();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        node_test(a_volume_is_staged_once_and_published_for_each_pod),
        node_test(what_a_driver_does_not_list_is_not_called),
        node_test(access_modes_and_groups_follow_the_driver),
        node_test(a_claim_for_one_pod_is_not_given_to_a_second),
        node_test(a_block_volume_is_a_device),
        node_test(an_inline_volume_needs_the_drivers_consent),
        node_test(nothing_is_mounted_before_node_and_masters_agree),
        node_test(a_secret_reaches_only_its_call_and_no_text),
        node_test(tokens_are_renewed_by_publishing_again),
        node_test(a_volume_grows_before_its_pod_starts_and_while_it_runs),
        node_test(a_volume_grows_whichever_of_its_pods_only_reads),
        node_test(a_volume_of_many_nodes_grows_on_each),
        node_test(a_volume_that_cannot_grow_in_use_is_mounted_all_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
