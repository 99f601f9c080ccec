/* Claims and volumes that are in use are not deleted. */
#include "actors/fixture.h"

#define USES(name, node)                                                                           \
    "{'metadata':{'name':'" name "'},'spec':{" node "'containers':[{'name':'c'}],'volumes':[{"     \
    "'name':'v','persistentVolumeClaim':{'claimName':'data'}}]}}"

static void a_claim_stays_while_pods_use_it(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pvc, "{'metadata':{'name':'data'},'spec':{}}");
    fixture_create(s, kind_pod, USES("a", "'nodeName':'n1',"));
    fixture_create(s, kind_pod, USES("b", "'nodeName':'n1',"));
    fixture_create(s, kind_pod, USES("waiting", ""));
    fixture_delete(s, kind_pvc, "data");
    fixture_advance(s, 200);
    assert_true(fixture_has(s, kind_pvc, "data"));
    fixture_set_status(s, kind_pod, "a", "{'phase':'Succeeded'}");
    fixture_set_status(s, kind_pod, "b", "{'phase':'Succeeded'}");
    fixture_delete(s, kind_pod, "a");
    fixture_advance(s, 200);
    assert_true(fixture_has(s, kind_pvc, "data"));
    fixture_delete(s, kind_pod, "b");
    fixture_advance(s, 200);
    assert_false(fixture_has(s, kind_pvc, "data"));
    fixture_close(s);
}

static void delete_in_foreground(struct fixture *s, const char *pod)
{
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, pod);
    c->propagation = PROPAGATION_FOREGROUND;
    assert_true(fixture_send(s, c).http < 300);
    fixture_advance(s, 500);
}

static void node_confirms_end(struct fixture *s, const char *pod)
{
    assert_true(fixture_send(s, fixture_command_on(COMMAND_CONFIRM_GONE, kind_pod, pod)).http <
                300);
    fixture_advance(s, 500);
}

#define EPHEMERAL(name)                                                                            \
    "{'metadata':{'name':'" name "'},'spec':{'nodeName':'n1','containers':[{'name':'c'}],"         \
    "'volumes':[{'name':'v','ephemeral':{'volumeClaimTemplate':{'spec':{'accessModes':["           \
    "'ReadWriteOnce'],'resources':{'requests':{'storage':'1Mi'}}}}}}]}}"

static void a_pod_and_its_ephemeral_claim_do_not_wait_for_each_other(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pod, EPHEMERAL("a"));
    fixture_advance(s, 200);
    delete_in_foreground(s, "a");
    assert_true(fixture_get(s, kind_pvc, "a-v")->deleted_s);
    node_confirms_end(s, "a");
    assert_false(fixture_has(s, kind_pvc, "a-v") || fixture_has(s, kind_pod, "a"));
    fixture_close(s);
}

/* A StatefulSet that is scaled down gives its claims to their pods. */
static void a_claim_that_its_pod_owns_waits_only_for_other_pods(void **state)
{
    (void)state;
    char uid[UID_TEXT];
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pod, USES("a", "'nodeName':'n1',"));
    fixture_create(s, kind_pod, USES("b", "'nodeName':'n1',"));
    uid_text(&fixture_get(s, kind_pod, "a")->id->uid, uid);
    mem_auto char *claim =
        mem_printf("{'metadata':{'name':'data','ownerReferences':[{'apiVersion':'v1','kind':'Pod',"
                   "'name':'a','uid':'%s','blockOwnerDeletion':true}]},'spec':{}}",
                   uid);
    fixture_create(s, kind_pvc, claim);
    delete_in_foreground(s, "a");
    node_confirms_end(s, "a");
    assert_true(fixture_has(s, kind_pvc, "data"));
    fixture_delete(s, kind_pod, "b");
    node_confirms_end(s, "b");
    assert_false(fixture_has(s, kind_pvc, "data") || fixture_has(s, kind_pod, "a"));
    fixture_close(s);
}

static void an_ephemeral_volume_does_not_protect_a_foreign_claim_of_its_name(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pvc, "{'metadata':{'name':'a-v'},'spec':{}}");
    fixture_create(s, kind_pod, EPHEMERAL("a"));
    fixture_delete(s, kind_pvc, "a-v");
    fixture_advance(s, 500);
    assert_int_equal(
        doc_path(fixture_get(s, kind_pvc, "a-v")->body, "metadata.ownerReferences").count, 1);
    fixture_close(s);
}

static void an_unused_claim_is_deleted_at_once(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_pvc, "{'metadata':{'name':'data'},'spec':{}}");
    fixture_delete(s, kind_pvc, "data");
    fixture_advance(s, 100);
    assert_false(fixture_has(s, kind_pvc, "data"));
    fixture_close(s);
}

static void a_volume_stays_while_it_is_bound(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_pv,
                   "{'metadata':{'name':'disk'},'spec':{'accessModes':['ReadWriteOnce']}}");
    fixture_create(s, kind_pvc, "{'metadata':{'name':'data'},'spec':{}}");
    fixture_advance(s, 200);
    fixture_delete(s, kind_pv, "disk");
    fixture_advance(s, 200);
    assert_true(fixture_has(s, kind_pv, "disk"));
    fixture_delete(s, kind_pvc, "data");
    fixture_advance(s, 200);
    assert_false(fixture_has(s, kind_pv, "disk"));
    fixture_close(s);
}

/* `kubectl replace` sends a manifest, which has no finalizers. */
static void an_update_does_not_end_the_protection(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pv,
                   "{'metadata':{'name':'disk'},'spec':{'accessModes':['ReadWriteOnce']}}");
    fixture_create(s, kind_pvc, "{'metadata':{'name':'data'},'spec':{}}");
    fixture_create(s, kind_pod, USES("a", "'nodeName':'n1',"));
    fixture_advance(s, 200);
    assert_int_equal(fixture_edit(s, kind_pv, "disk", "metadata.finalizers", "[]").http, 200);
    assert_int_equal(fixture_edit(s, kind_pvc, "data", "metadata.finalizers", "[]").http, 200);
    fixture_advance(s, 200);
    fixture_delete(s, kind_pv, "disk");
    fixture_delete(s, kind_pvc, "data");
    fixture_advance(s, 200);
    assert_true(fixture_has(s, kind_pv, "disk"));
    assert_true(fixture_has(s, kind_pvc, "data"));
    /* Once the deletion has begun, removing the finalizer still forces it. */
    fixture_edit(s, kind_pvc, "data", "metadata.finalizers", "[]");
    fixture_advance(s, 200);
    assert_false(fixture_has(s, kind_pvc, "data"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_claim_stays_while_pods_use_it),
        cmocka_unit_test(a_pod_and_its_ephemeral_claim_do_not_wait_for_each_other),
        cmocka_unit_test(a_claim_that_its_pod_owns_waits_only_for_other_pods),
        cmocka_unit_test(an_ephemeral_volume_does_not_protect_a_foreign_claim_of_its_name),
        cmocka_unit_test(an_unused_claim_is_deleted_at_once),
        cmocka_unit_test(a_volume_stays_while_it_is_bound),
        cmocka_unit_test(an_update_does_not_end_the_protection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
