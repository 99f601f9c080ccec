/* Claims that get their volume with their pod's node (WaitForFirstConsumer). */
#include "actors/recorded_events.h"
#include "actors/scheduler_fixture.h"
#include "actors/volume_fixture.h"

#define ROOM "'cpu':'4','pods':'99'"

static void create_pod(struct sched_fixture *p, const char *name, const char *claims)
{
    buf_auto struct buf volumes = BUF_INIT;
    struct str rest = str_of(claims), claim;
    for (int i = 0; str_split(&rest, ' ', &claim); i++)
        buf_printf(&volumes, "%s{'name':'v%d','persistentVolumeClaim':{'claimName':'%.*s'}}",
                   i ? "," : "", i, (int)claim.n, claim.p);
    mem_auto char *spec = mem_printf("'volumes':[%s]", volumes.data);
    sched_create_pod(p, name, spec);
}

/* Nodes n1, n2 ... in the zones a and b by turns. */
static struct sched_fixture open_with_nodes(int count)
{
    struct sched_fixture p = sched_open();
    for (int i = 1; i <= count; i++) {
        char name[16], labels[160];
        snprintf(name, sizeof name, "n%d", i);
        snprintf(labels, sizeof labels,
                 "'labels':{'kubernetes.io/hostname':'%s','topology.kubernetes.io/zone':'%s'}",
                 name, i % 2 ? "a" : "b");
        sched_create_node(&p, name, ROOM, labels, NULL);
    }
    return p;
}

static void create_local(struct sched_fixture *p, const char *name, const char *size,
                         const char *node)
{
    mem_auto char *more =
        mem_printf(CLASS("disks") "'nodeAffinity':{'required':{'nodeSelectorTerms':[{"
                                  "'matchExpressions':[{'key':'kubernetes.io/hostname','operator':"
                                  "'In','values':['%s']}]}]}},",
                   node);
    create_volume(p->fixture, name, size, more);
}

static void a_volume_is_made_where_the_pod_runs(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(3);
    create_class(p.fixture, "local", "logship.io/local-path", "WaitForFirstConsumer", "");
    create_claim(p.fixture, "data", "1Gi", CLASS("local"));
    create_claim(p.fixture, "logs", "1Gi", CLASS("local"));
    create_pod(&p, "a", "data logs");
    sched_advance(&p, 300);
    mem_auto char *node = mem_strdup(sched_node_of(&p, "a"));
    assert_string_not_equal(node, "");
    assert_phase(p.fixture, kind_pvc, "data", "Bound");
    assert_phase(p.fixture, kind_pvc, "logs", "Bound");
    struct mp marks =
        doc_path(fixture_get(p.fixture, kind_pvc, "data")->body, "metadata.annotations");
    assert_field(mp_get(marks, "volume.kubernetes.io/selected-node"), node);
    create_pod(&p, "b", "data"); /* its volume is there */
    sched_advance(&p, 300);
    assert_string_equal(sched_node_of(&p, "b"), node);
    sched_close(&p);
}

static void no_directory_is_made_on_a_kubelet(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    fixture_set_status(p.fixture, kind_node, "n1",
                       "{'conditions':[{'type':'Ready','status':'True'}],'allocatable':{" ROOM "},"
                       "'nodeInfo':{'kubeletVersion':'v1.34.3'},"
                       "'daemonEndpoints':{'kubeletEndpoint':{'Port':10250}}}");
    create_class(p.fixture, "local", "logship.io/local-path", "WaitForFirstConsumer", "");
    create_claim(p.fixture, "data", "1Gi", CLASS("local"));
    create_pod(&p, "a", "data");
    sched_advance(&p, 300);
    assert_string_equal(sched_node_of(&p, "a"), "");
    /* Another scheduler does not know that. */
    fixture_edit(p.fixture, kind_pvc, "data", "metadata.annotations",
                 "{'volume.kubernetes.io/selected-node':'n1'}");
    sched_advance(&p, 300);
    assert_true(
        was_told(p.fixture, "data", "ProvisioningFailed",
                 "Failed to provision volume with StorageClass \"local\": the chosen node "
                 "runs a kubelet, which cannot provision directories: use the class of a CSI "
                 "driver, or a node with Logship's agent"));
    sched_create_node(&p, "n2", ROOM, "'labels':{'kubernetes.io/hostname':'n2'}", NULL);
    sched_advance(&p, 3000);
    assert_string_equal(sched_node_of(&p, "a"), "n2");
    sched_close(&p);
}

static void a_class_can_be_limited_to_a_zone(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(3);
    create_class(p.fixture, "zoned", "logship.io/local-path", "WaitForFirstConsumer",
                 "'allowedTopologies':[{'matchLabelExpressions':[{'key':"
                 "'topology.kubernetes.io/zone','values':['b','c']}]}],");
    create_class(p.fixture, "nowhere", "logship.io/local-path", "WaitForFirstConsumer",
                 "'allowedTopologies':[{'matchLabelExpressions':[{'key':"
                 "'topology.kubernetes.io/zone','values':['c']}]}],");
    create_claim(p.fixture, "a", "1Gi", CLASS("zoned"));
    create_claim(p.fixture, "b", "1Gi", CLASS("nowhere"));
    create_pod(&p, "a", "a");
    create_pod(&p, "b", "b");
    sched_advance(&p, 1500);
    assert_string_equal(sched_node_of(&p, "a"), "n2");
    sched_assert_waits(&p, "b",
                       "0/3 nodes are available: 3 node(s) didn't find available persistent "
                       "volumes to bind.");
    assert_true(
        was_told(p.fixture, "b", "WaitForPodScheduled", "waiting for pod b to be scheduled"));
    sched_close(&p);
}

static void pods_go_where_free_volumes_are(void **state)
{
    (void)state;
    enum { NODES = 8 };
    struct sched_fixture p = open_with_nodes(NODES);
    create_class(p.fixture, "disks", "kubernetes.io/no-provisioner", "WaitForFirstConsumer", "");
    char name[16], node[16];
    for (int i = 1; i <= NODES; i++) {
        snprintf(name, sizeof name, "disk%d", i);
        snprintf(node, sizeof node, "n%d", i);
        create_local(&p, name, i == 3 ? "9Gi" : "1Gi", node);
    }
    create_claim(p.fixture, "large", "5Gi", CLASS("disks"));
    create_pod(&p, "large", "large");
    for (int i = 1; i <= NODES; i++) {
        snprintf(name, sizeof name, "c%d", i);
        create_claim(p.fixture, name, "1Gi", CLASS("disks"));
        create_pod(&p, name, name);
    }
    sched_advance(&p, 8000);
    assert_string_equal(sched_node_of(&p, "large"), "n3");
    assert_bound(p.fixture, "large", "disk3");
    int placed = 0;
    for (int i = 1; i <= NODES; i++) {
        snprintf(name, sizeof name, "c%d", i);
        placed += *sched_node_of(&p, name) != '\0';
    }
    assert_int_equal(placed, NODES - 1);
    sched_close(&p);
}

static void a_pod_needs_all_its_volumes_on_one_node(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(3);
    create_class(p.fixture, "disks", "kubernetes.io/no-provisioner", "WaitForFirstConsumer", "");
    create_local(&p, "one", "9Gi", "n1");
    create_local(&p, "two", "1Gi", "n2");
    create_local(&p, "three", "9Gi", "n2");
    create_claim(p.fixture, "big", "5Gi", CLASS("disks"));
    create_claim(p.fixture, "small", "1Gi", CLASS("disks"));
    create_pod(&p, "a", "big small");
    sched_advance(&p, 3000);
    assert_string_equal(sched_node_of(&p, "a"), "n2");
    assert_bound(p.fixture, "big", "three");
    assert_bound(p.fixture, "small", "two");
    sched_close(&p);
}

static void a_pod_follows_its_provisioner_to_another_node(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(2);
    create_class(p.fixture, "slow", "example.com/disks", "WaitForFirstConsumer", "");
    create_claim(p.fixture, "data", "1Gi", CLASS("slow"));
    create_pod(&p, "a", "data");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "a"), "");
    struct mp marks =
        doc_path(fixture_get(p.fixture, kind_pvc, "data")->body, "metadata.annotations");
    struct str chosen = mp_str(mp_get(marks, "volume.kubernetes.io/selected-node"));
    mem_auto char *first = mem_strndup(chosen.n ? chosen.p : "", chosen.n);
    assert_string_not_equal(first, "");
    /* The provisioner cannot serve this node: it removes the annotation, and the node fills up. */
    fixture_edit(p.fixture, kind_node, first, "spec.unschedulable", "true");
    fixture_edit(p.fixture, kind_pvc, "data", "metadata.annotations", "{}");
    sched_advance(&p, 4000);
    marks = doc_path(fixture_get(p.fixture, kind_pvc, "data")->body, "metadata.annotations");
    assert_field(mp_get(marks, "volume.kubernetes.io/selected-node"),
                 strcmp(first, "n1") == 0 ? "n2" : "n1");
    assert_int_equal(fixture_delete(p.fixture, kind_pod, "a").http, 200);
    sched_advance(&p, 100);
    sched_close(&p);
}

static void a_claim_can_be_for_one_pod(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    create_class(p.fixture, "local", "logship.io/local-path", "WaitForFirstConsumer", "");
    fixture_create(p.fixture, kind_pvc,
                   "{'metadata':{'name':'one'},'spec':{" CLASS(
                       "local") "'accessModes':["
                                "'ReadWriteOncePod'],'resources':{'requests':{'storage':'1Gi'}}}}");
    create_pod(&p, "a", "one");
    create_pod(&p, "b", "one");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    sched_assert_waits(&p, "b",
                       "0/1 nodes are available: node has pod using PersistentVolumeClaim with the "
                       "same name and ReadWriteOncePod access mode.");
    fixture_set_status(p.fixture, kind_pod, "a", "{'phase':'Succeeded'}");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "b"), "n1");
    sched_close(&p);
}

/* Nobody makes the volume: the pod says so after ten minutes. */
static void a_pod_is_placed_again_after_a_while(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    create_class(p.fixture, "slow", "example.com/disks", "WaitForFirstConsumer", "");
    create_claim(p.fixture, "data", "1Gi", CLASS("slow"));
    create_pod(&p, "a", "data");
    sched_advance(&p, 590 * 1000);
    assert_int_equal(sched_count_events(&p, "a", "FailedScheduling"), 0);
    sched_advance(&p, 30 * 1000);
    assert_int_equal(sched_count_events(&p, "a", "FailedScheduling"), 1);
    sched_close(&p);
}

static void a_pod_can_have_claims_of_its_own(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(2);
    struct fixture *s = p.fixture;
    create_class(s, "local", "logship.io/local-path", "WaitForFirstConsumer", "");
    create_claim(s, "b-v", "1Gi", "");
    static const char spec[] =
        "'volumes':[{'name':'v','ephemeral':{'volumeClaimTemplate':{'metadata':{'labels':{'a':'b'}}"
        ","
        "'spec':{'storageClassName':'local','accessModes':['ReadWriteOnce'],'resources':{"
        "'requests':{'storage':'1Gi'}}}}}}]";
    sched_create_pod(&p, "a", spec);
    sched_create_pod(&p, "b", spec);
    sched_advance(&p, 2000);
    assert_string_not_equal(sched_node_of(&p, "a"), "");
    assert_phase(s, kind_pvc, "a-v", "Bound");
    assert_field(mp_get(object_labels(fixture_get(s, kind_pvc, "a-v")), "a"), "b");
    static const char foreign[] = "PVC default/b-v was not created for pod default/b (pod is not "
                                  "owner)";
    mem_auto char *waits = mem_printf("0/2 nodes are available: %s.", foreign);
    mem_auto char *told = mem_printf("ephemeral volume v: %s", foreign);
    sched_assert_waits(&p, "b", waits);
    assert_true(was_told(s, "b", "FailedBinding", told));
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, "a");
    c->grace_s = 0;
    assert_int_equal(fixture_send(s, c).http, 200);
    sched_advance(&p, 3000);
    assert_false(fixture_has(s, kind_pvc, "a-v"));
    sched_close(&p);
}

static void a_pod_is_told_why_its_own_claim_is_refused(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    fixture_create(p.fixture, kind_quota,
                   "{'metadata':{'name':'q'},'spec':{'hard':{'persistentvolumeclaims':'0'}}}");
    sched_create_pod(
        &p, "a",
        "'volumes':[{'name':'v','ephemeral':{'volumeClaimTemplate':{'spec':{'accessModes':"
        "['ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}}}}}}]");
    sched_advance(&p, 300);
    assert_int_equal(events_about(p.fixture, "a", "FailedBinding"), 1);
    sched_close(&p);
}

static void without_a_binder_the_annotation_makes_a_claim_bound(void **state)
{
    (void)state;
    struct sched_fixture p = open_with_nodes(1);
    fixture_settle(p.fixture);
    controllers_stop(p.fixture->controllers);
    create_volume(p.fixture, "v", "1Gi", "");
    create_claim(p.fixture, "data", "1Gi", "'volumeName':'v',");
    create_pod(&p, "a", "data");
    sched_advance(&p, 200);
    assert_string_equal(sched_node_of(&p, "a"), "");
    fixture_edit(p.fixture, kind_pvc, "data", "metadata.annotations",
                 "{'pv.kubernetes.io/bind-completed':'true'}");
    sched_advance(&p, 200);
    assert_string_equal(sched_node_of(&p, "a"), "n1");
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_volume_is_made_where_the_pod_runs),
        cmocka_unit_test(no_directory_is_made_on_a_kubelet),
        cmocka_unit_test(a_class_can_be_limited_to_a_zone),
        cmocka_unit_test(pods_go_where_free_volumes_are),
        cmocka_unit_test(a_pod_needs_all_its_volumes_on_one_node),
        cmocka_unit_test(a_pod_follows_its_provisioner_to_another_node),
        cmocka_unit_test(a_claim_can_be_for_one_pod),
        cmocka_unit_test(a_pod_is_placed_again_after_a_while),
        cmocka_unit_test(a_pod_can_have_claims_of_its_own),
        cmocka_unit_test(a_pod_is_told_why_its_own_claim_is_refused),
        cmocka_unit_test(without_a_binder_the_annotation_makes_a_claim_bound),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
