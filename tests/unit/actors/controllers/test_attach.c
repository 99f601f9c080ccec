/* VolumeAttachments are made for pods, and deleted only on the node's word. The test plays attacher and agents. */
#include "actors/objects/volumes/drivers.h"
#include "actors/volume_fixture.h"
#include "proto/node/csi_names.h"
#include "proto/object/condition.h"

#define VOLUME "kubernetes.io/csi/disks.example^h"
#define OFF    "[{'key':'node.kubernetes.io/out-of-service','effect':'NoSchedule'}]"

static void pass(struct fixture *s, uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i += 1000) {
        for (struct actor *a = world_first(s->world, kind_node, NULL); a; a = world_next(a, NULL))
            if (!fixture_is_dead(s, a->object->id->name))
                controllers_node_heartbeat(s->controllers, istr_get(actor_name(a)), s->now_ms);
        fixture_advance(s, ms - i < 1000 ? ms - i : 1000);
    }
}

static struct fixture *begin(const char *mode)
{
    struct fixture *s = fixture_open(NULL);
    mem_auto char *volume = mem_printf(
        "{'metadata':{'name':'pv'},'spec':{'accessModes':['%s'],'capacity':{'storage':'1Gi'},"
        "'csi':{'driver':'disks.example','volumeHandle':'h'}}}",
        mode);
    mem_auto char *claim =
        mem_printf("{'metadata':{'name':'data'},'spec':{'storageClassName':'','accessModes':['%s'],"
                   "'resources':{'requests':{'storage':'1Gi'}}}}",
                   mode);
    fixture_create_node(s, "n1");
    fixture_create_node(s, "n2");
    fixture_create(s, kind_pv, volume);
    fixture_create(s, kind_pvc, claim);
    pass(s, 300);
    assert_bound(s, "data", "pv");
    return s;
}

static void pod_put(struct fixture *s, const char *name, const char *node)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s'},'spec':{'nodeName':'%s','containers':[{'name':'c','image':'i'}],"
        "'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'data'}}]}}",
        name, node);
    fixture_create(s, kind_pod, text);
}

static void pod_force(struct fixture *s, const char *name)
{
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, name);
    c->grace_s = 0;
    assert_int_equal(fixture_send(s, c).http, 200);
}

static struct object *attachment(struct fixture *s, const char *node)
{
    return fixture_get(s, kind_attachment,
                       csi_attachment_name(STR("disks.example"), STR("h"), str_of(node)).text);
}

static void attacher_attaches(struct fixture *s, const char *node)
{
    struct csi_hashed name = csi_attachment_name(STR("disks.example"), STR("h"), str_of(node));
    assert_int_equal(
        fixture_edit(s, kind_attachment, name.text, "metadata.finalizers", "['a/b']").http, 200);
    fixture_set_status(s, kind_attachment, name.text, "{'attached':true}");
}

static void attacher_detaches(struct fixture *s, const char *node)
{
    struct csi_hashed name = csi_attachment_name(STR("disks.example"), STR("h"), str_of(node));
    assert_true(attachment(s, node)->deleted_s);
    assert_int_equal(fixture_edit(s, kind_attachment, name.text, "metadata.finalizers", "[]").http,
                     200);
}

static void agent_reports(struct fixture *s, const char *node, bool in_use)
{
    mem_auto char *user = mem_printf("system:node:%s", node);
    struct command *c = command_new(COMMAND_STATUS, kind_node, NULL, str_of(node), istr_of(user));
    c->status = fixture_doc(
        in_use ? "{'conditions':[{'type':'Ready','status':'True'}],'volumesInUse':['" VOLUME "']}"
               : "{'conditions':[{'type':'Ready','status':'True'}]}");
    assert_int_equal(fixture_send(s, c).http, 200);
}

static bool node_lists(struct fixture *s, const char *node, const char *field)
{
    struct mp first = mp_at(status_path(fixture_get(s, kind_node, node)->status, field), 0);
    return mp_is(first, VOLUME) || mp_is(mp_get(first, "name"), VOLUME);
}

static bool was_told_about(struct fixture *s, const char *pod, const char *part)
{
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL)) {
        struct str text = mp_str(doc_path(a->object->body, "message"));
        if (mp_is(doc_path(a->object->body, "involvedObject.name"), pod) &&
            memmem(text.p, text.n, part, strlen(part)))
            return true;
    }
    return false;
}

/* The pod `a` runs on n1, and `b` waits for its volume on n2. */
static struct fixture *begin_mounted(void)
{
    struct fixture *s = begin("ReadWriteOnce");
    pod_put(s, "a", "n1");
    pod_put(s, "b", "n2");
    pass(s, 100);
    assert_false(node_lists(s, "n1", "volumesAttached"));
    attacher_attaches(s, "n1");
    pass(s, 100);
    agent_reports(s, "n1", true);
    assert_true(node_lists(s, "n1", "volumesAttached"));
    assert_null(attachment(s, "n2"));
    return s;
}

static void a_volume_moves_when_its_node_lets_go_and_the_attachment_is_gone(void **state)
{
    (void)state;
    struct fixture *s = begin_mounted();
    assert_field(doc_path(attachment(s, "n1")->body, "spec.attacher"), "disks.example");
    assert_true(was_told(s, "a", "SuccessfulAttachVolume",
                         "AttachVolume.Attach succeeded for volume \"pv\""));
    assert_true(was_told_about(s, "b",
                               "Multi-Attach error for volume \"pv\": it can be attached to one "
                               "node only, and n1 has it"));
    pod_force(s, "a");
    pass(s, 20000);
    assert_false(attachment(s, "n1")->deleted_s);
    agent_reports(s, "n1", false);
    pass(s, 100);
    assert_false(node_lists(s, "n1", "volumesAttached"));
    fixture_set_status(s, kind_attachment, attachment(s, "n1")->id->name, "{'attached':false}");
    pass(s, 20000);
    assert_null(attachment(s, "n2"));
    attacher_detaches(s, "n1");
    pass(s, 100);
    fixture_set_status(s, kind_attachment, attachment(s, "n2")->id->name,
                       "{'attached':false,'attachError':{'message':'no slot'}}");
    pass(s, 100);
    assert_true(was_told(s, "b", "FailedAttachVolume",
                         "AttachVolume.Attach failed for volume \"pv\" : no slot"));
    fixture_set_status(s, kind_pod, "b", "{'phase':'Failed'}");
    pass(s, 100);
    assert_null(attachment(s, "n2"));
    fixture_close(s);
}

static void a_lost_node_keeps_its_volumes_until_somebody_says_that_it_is_off(void **state)
{
    (void)state;
    struct fixture *s = begin_mounted();
    s->dead[0] = "n1";
    pass(s, 420 * 1000);
    assert_true(fixture_get(s, kind_pod, "a")->deleted_s);
    assert_false(attachment(s, "n1")->deleted_s);
    assert_true(was_told_about(s, "b", "give it the taint node.kubernetes.io/out-of-service"));
    assert_int_equal(fixture_edit(s, kind_node, "n1", "spec.taints", OFF).http, 200);
    pass(s, 1000);
    assert_false(fixture_has(s, kind_pod, "a"));
    attacher_detaches(s, "n1");
    pass(s, 100);
    assert_non_null(attachment(s, "n2"));
    fixture_close(s);
}

static void no_time_out_detaches_from_a_node_that_is_silent_or_deleted(void **state)
{
    (void)state;
    struct fixture *s = begin_mounted();
    s->dead[0] = "n1";
    pod_force(s, "a");
    pass(s, 420 * 1000);
    assert_int_equal(fixture_delete(s, kind_node, "n1").http, 200);
    pass(s, 60 * 1000);
    assert_true(was_told_about(
        s, "b", "That Node was deleted; if its machine is off, delete the VolumeAttachment"));
    fixture_create(s, kind_node, "{'metadata':{'name':'n1'}}");
    pass(s, 60 * 1000);
    assert_false(attachment(s, "n1")->deleted_s);
    agent_reports(s, "n1", false);
    pass(s, 100);
    assert_true(attachment(s, "n1")->deleted_s);
    fixture_close(s);
}

static void the_taint_takes_no_pod_from_a_node_that_is_ready(void **state)
{
    (void)state;
    struct fixture *s = begin_mounted();
    assert_int_equal(fixture_edit(s, kind_node, "n1", "spec.taints", OFF).http, 200);
    pass(s, 2000);
    assert_true(fixture_has(s, kind_pod, "a"));
    assert_false(attachment(s, "n1")->deleted_s);
    fixture_close(s);
}

static void what_the_controller_writes_is_no_heartbeat(void **state)
{
    (void)state;
    struct fixture *s = begin("ReadWriteOnce");
    s->dead[0] = "n1";
    pod_put(s, "a", "n1");
    pass(s, 30000);
    attacher_attaches(s, "n1");
    pass(s, 15000);
    assert_true(node_lists(s, "n1", "volumesAttached"));
    assert_false(status_condition_is_true(fixture_get(s, kind_node, "n1")->status, "Ready"));
    fixture_close(s);
}

static void shared_volumes_go_to_all_nodes_unless_their_driver_attaches_none(void **state)
{
    (void)state;
    struct fixture *s = begin("ReadWriteMany");
    fixture_create(
        s, kind_attachment,
        "{'metadata':{'name':'theirs'},'spec':{'attacher':'disks.example','nodeName':'n1',"
        "'source':{'persistentVolumeName':'pv'}}}");
    pod_put(s, "a", "n1");
    pod_put(s, "b", "n2");
    pod_put(s, "c", "n2");
    pass(s, 100);
    assert_int_equal(world_count(s->world, kind_attachment), 3);
    fixture_create(s, kind_csidriver,
                   "{'metadata':{'name':'disks.example'},'spec':{'attachRequired':false}}");
    pass(s, 100);
    assert_int_equal(world_count(s->world, kind_attachment), 1);
    assert_true(fixture_has(s, kind_attachment, "theirs"));
    fixture_close(s);
}

/* --- at random --- */

struct played_node {
    const char *name, *pod;
    bool reports, mounted; /* what its agent has said, and done */
};

/* One step of an agent that follows the rules, however late it learns that its pod has gone. */
static void play_agent(struct fixture *s, struct played_node *n, bool ends)
{
    if (ends && !fixture_has(s, kind_pod, n->pod)) {
        n->mounted = false;
        agent_reports(s, n->name, n->reports = false);
    } else if (!n->reports) {
        agent_reports(s, n->name, n->reports = true);
    } else {
        n->mounted |=
            node_lists(s, n->name, "volumesInUse") && node_lists(s, n->name, "volumesAttached");
    }
}

static void play_step(struct fixture *s, struct played_node *n)
{
    const struct object *a = attachment(s, n->name);
    unsigned what = (unsigned)(fixture_random64(s) % 12);
    if (what == 0 && fixture_has(s, kind_pod, n->pod)) {
        pod_force(s, n->pod);
    } else if (what == 1 && !fixture_has(s, kind_pod, n->pod)) {
        pod_put(s, n->pod, n->name);
    } else if (what >= 2 && what < 7) {
        play_agent(s, n, what < 4);
    } else if (what >= 7 && what < 10 && a) {
        (a->deleted_s ? attacher_detaches : attacher_attaches)(s, n->name);
    } else if (what == 10 && system_is_idle(s->system)) { /* another leader */
        system_lead(s->system, false);
        controllers_stop(s->controllers);
        system_lead(s->system, true);
        controllers_start(s->controllers);
    } else {
        fixture_advance(s, 10);
    }
}

static void what_is_mounted_stays_attached_and_is_nowhere_else(void **state)
{
    unsigned mounts = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 8; seed++) {
        struct played_node nodes[] = {{.name = "n1", .pod = "a"}, {.name = "n2", .pod = "b"}};
        struct fixture *s = begin("ReadWriteOnce");
        s->seed = seed;
        for (int step = 0; step < 600; step++) {
            struct played_node *n = &nodes[fixture_random64(s) >> 20 & 1];
            bool was = n->mounted;
            play_step(s, n);
            mounts += n->mounted && !was;
            if (attachment(s, "n1") && attachment(s, "n2"))
                fail_msg("seed %d: on both nodes", (int)seed);
            for (int i = 0; i < 2; i++) {
                const struct object *a = attachment(s, nodes[i].name);
                if (nodes[i].mounted && (!a || a->deleted_s))
                    fail_msg("seed %d: detached in use", (int)seed);
            }
        }
        fixture_close(s);
    }
    assert_true(mounts > 20);
}

/* --- volumes that are mounted without a pod --- */

/* Two nodes have the volume, and its claim is gone, as after deletions by force. */
static struct fixture *begin_without_claim(const char *policy)
{
    struct fixture *s = begin("ReadWriteMany");
    fixture_edit(s, kind_pv, "pv", "spec.persistentVolumeReclaimPolicy", policy);
    agent_reports(s, "n1", true);
    agent_reports(s, "n2", true);
    fixture_delete(s, kind_pvc, "data");
    pass(s, 1000);
    assert_false(fixture_has(s, kind_pvc, "data"));
    return s;
}

static bool is_bound(struct fixture *s)
{
    return mp_is(status_path(fixture_get(s, kind_pv, "pv")->status, "phase"), "Bound");
}

static void a_volume_is_not_released_for_deletion_while_a_node_has_it(void **state)
{
    (void)state;
    for (int way = 0; way < 3; way++) {
        struct fixture *s = begin_without_claim("'Delete'");
        assert_true(was_told_about(s, "pv", "when node n1 has unmounted it"));
        agent_reports(s, "n1", false);
        pass(s, 20000);
        assert_true(is_bound(s) && was_told_about(s, "pv", "when node n2 has unmounted it"));
        if (way == 0) agent_reports(s, "n2", false);
        if (way == 1) fixture_edit(s, kind_node, "n2", "spec.taints", OFF);
        if (way == 2) fixture_delete(s, kind_node, "n2");
        pass(s, 1000);
        assert_false(is_bound(s));
        fixture_close(s);
    }
}

static void a_volume_that_is_retained_is_released_at_once(void **state)
{
    (void)state;
    struct fixture *s = begin_without_claim("'Retain'");
    assert_phase(s, kind_pv, "pv", "Released");
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_volume_moves_when_its_node_lets_go_and_the_attachment_is_gone),
        cmocka_unit_test(a_lost_node_keeps_its_volumes_until_somebody_says_that_it_is_off),
        cmocka_unit_test(no_time_out_detaches_from_a_node_that_is_silent_or_deleted),
        cmocka_unit_test(the_taint_takes_no_pod_from_a_node_that_is_ready),
        cmocka_unit_test(what_the_controller_writes_is_no_heartbeat),
        cmocka_unit_test(shared_volumes_go_to_all_nodes_unless_their_driver_attaches_none),
        cmocka_unit_test(what_is_mounted_stays_attached_and_is_nowhere_else),
        cmocka_unit_test(a_volume_is_not_released_for_deletion_while_a_node_has_it),
        cmocka_unit_test(a_volume_that_is_retained_is_released_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
