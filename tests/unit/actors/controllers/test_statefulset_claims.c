/* Volume claims of stateful sets. */
#include "actors/statefulset_fixture.h"

#define RETENTION(scaled, deleted)                                                                 \
    "'persistentVolumeClaimRetentionPolicy':{'whenScaled':'" scaled "','whenDeleted':'" deleted    \
    "'},"

static void pods_find_their_claims_again(void **state)
{
    (void)state;
    struct fixture *s = open_with(2, CLAIMS);
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one web-1:one");
    struct object *claim = fixture_get(s, kind_pvc, "data-web-1");
    assert_non_null(claim);
    assert_true(claim->id->created_revision <
                fixture_get(s, kind_pod, "web-1")->id->created_revision);
    assert_true(mp_is(mp_get(object_labels(claim), "app"), "web"));
    assert_true(mp_is(mp_get(object_labels(claim), "a"), "b"));
    assert_true(mp_is(status_path(claim->status, "phase"), "Pending"));
    struct mp volume = mp_at(doc_path(fixture_get(s, kind_pod, "web-1")->body, "spec.volumes"), 0);
    assert_true(mp_is(mp_get(volume, "name"), "data"));
    assert_true(mp_is(mp_path(volume, "persistentVolumeClaim.claimName"), "data-web-1"));
    struct uid before = claim->id->uid;
    edit(s, "spec.replicas", "1");
    fixture_run(s, 1000);
    edit(s, "spec.replicas", "2");
    fixture_run(s, 1000);
    assert_true(uid_equal(&before, &fixture_get(s, kind_pvc, "data-web-1")->id->uid));
    assert_int_equal(fixture_delete(s, kind_statefulset, "web").http, 200);
    fixture_run(s, 1000);
    assert_pods(s, "");
    assert_int_equal(world_count(s->world, kind_pvc), 2);
    fixture_close(s);
}

static void a_deleted_claim_is_made_again_after_its_pod(void **state)
{
    (void)state;
    struct fixture *s = open_with(1, CLAIMS);
    fixture_run(s, 1000);
    struct uid before = fixture_get(s, kind_pvc, "data-web-0")->id->uid;
    assert_int_equal(fixture_delete(s, kind_pvc, "data-web-0").http, 200);
    fixture_run(s, 1000);
    assert_true(uid_equal(&before, &fixture_get(s, kind_pvc, "data-web-0")->id->uid)); /* in use */
    assert_int_equal(fixture_delete(s, kind_pod, "web-0").http, 200);
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one");
    assert_false(uid_equal(&before, &fixture_get(s, kind_pvc, "data-web-0")->id->uid));
    fixture_close(s);
}

static void claims_can_go_with_their_pods(void **state)
{
    (void)state;
    struct fixture *s = open_with(3, CLAIMS RETENTION("Delete", "Retain"));
    fixture_run(s, 1000);
    struct uid before = fixture_get(s, kind_pvc, "data-web-1")->id->uid;
    assert_int_equal(fixture_delete(s, kind_pod, "web-1").http, 200);
    fixture_run(s, 1000);
    assert_true(uid_equal(&before, &fixture_get(s, kind_pvc, "data-web-1")->id->uid));
    edit(s, "spec.replicas", "1");
    fixture_advance(s, 100);
    assert_pods(s, "web-0:one web-1:one web-2:one-");
    edit(s, "spec.replicas", "2"); /* so this claim stays */
    fixture_run(s, 2000);
    assert_pods(s, "web-0:one web-1:one");
    assert_false(fixture_has(s, kind_pvc, "data-web-2"));
    assert_true(uid_equal(&before, &fixture_get(s, kind_pvc, "data-web-1")->id->uid));
    assert_int_equal(fixture_delete(s, kind_statefulset, "web").http, 200);
    fixture_run(s, 1000);
    assert_int_equal(world_count(s->world, kind_pvc), 2);
    fixture_close(s);
}

static void claims_can_go_with_their_set(void **state)
{
    (void)state;
    struct fixture *s = open_with(2, CLAIMS RETENTION("Retain", "Delete"));
    fixture_run(s, 1000);
    edit(s, "spec.replicas", "1");
    fixture_run(s, 1000);
    assert_int_equal(world_count(s->world, kind_pvc), 2);
    edit(s, "spec.persistentVolumeClaimRetentionPolicy.whenDeleted", "'Retain'");
    fixture_run(s, 200);
    assert_int_equal(
        doc_path(fixture_get(s, kind_pvc, "data-web-0")->body, "metadata.ownerReferences").count,
        0);
    edit(s, "spec.persistentVolumeClaimRetentionPolicy.whenDeleted", "'Delete'");
    fixture_run(s, 200);
    assert_int_equal(fixture_delete(s, kind_statefulset, "web").http, 200);
    fixture_run(s, 1000);
    assert_false(fixture_has(s, kind_pvc, "data-web-0"));
    fixture_close(s);
}

/* Gives the first claim a plain reference to its set, followed by `more`, and returns what the controller makes of that. */
static struct mp owners_after_edit(struct fixture *s, const char *more)
{
    char uid[UID_TEXT];
    uid_text(&fixture_get(s, kind_statefulset, "web")->id->uid, uid);
    mem_auto char *owners = mem_printf(
        "[{'apiVersion':'apps/v1','kind':'StatefulSet','name':'web','uid':'%s'}%s]", uid, more);
    assert_int_equal(
        fixture_edit(s, kind_pvc, "data-web-0", "metadata.ownerReferences", owners).http, 200);
    /* As in Kubernetes, a change of the claim alone does not queue the set. */
    edit(s, "spec.revisionHistoryLimit", *more ? "4" : "5");
    fixture_run(s, 200);
    return doc_path(fixture_get(s, kind_pvc, "data-web-0")->body, "metadata.ownerReferences");
}

static void a_set_owns_a_claim_only_as_its_controller(void **state)
{
    (void)state;
    struct fixture *s = open_with(1, CLAIMS RETENTION("Retain", "Delete"));
    fixture_run(s, 1000);
    struct mp owners = owners_after_edit(s, "");
    assert_int_equal(owners.count, 1);
    assert_true(mp_bool(mp_get(mp_at(owners, 0), "controller"), false));
    char uid[UID_TEXT];
    fixture_create(s, kind_configmap, "{'metadata':{'name':'web'}}");
    uid_text(&fixture_get(s, kind_configmap, "web")->id->uid, uid);
    mem_auto char *other = mem_printf(
        ",{'apiVersion':'v1','kind':'ConfigMap','name':'web','uid':'%s','controller':true}", uid);
    owners = owners_after_edit(s, other);
    assert_int_equal(owners.count, 1);
    assert_true(mp_is(mp_get(mp_at(owners, 0), "kind"), "ConfigMap"));
    fixture_close(s);
}

static void claims_that_the_set_cannot_use_or_delete_are_reported(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    fixture_create(
        s, kind_pvc,
        "{'metadata':{'name':'data-web-0','ownerReferences':[{'apiVersion':'a.test/v1','kind':'Db',"
        "'name':'db','uid':'11111111-2222-4333-8444-555555555555','controller':true}]},'spec':{}}");
    fixture_create(s, kind_pvc,
                   "{'metadata':{'name':'data-web-1','finalizers':['a.b/c']},'spec':{}}");
    fixture_delete(s, kind_pvc, "data-web-1");
    create_set(s, 2, CLAIMS RETENTION("Retain", "Delete"));
    fixture_run(s, 1000);
    assert_pods(s, "web-0:one");
    assert_true(has_event(s, "ConflictingController", "data-web-0"));
    assert_true(has_event(s, "FailedCreate", "data-web-1, which is being deleted"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pods_find_their_claims_again),
        cmocka_unit_test(a_deleted_claim_is_made_again_after_its_pod),
        cmocka_unit_test(claims_can_go_with_their_pods),
        cmocka_unit_test(claims_can_go_with_their_set),
        cmocka_unit_test(a_set_owns_a_claim_only_as_its_controller),
        cmocka_unit_test(claims_that_the_set_cannot_use_or_delete_are_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
