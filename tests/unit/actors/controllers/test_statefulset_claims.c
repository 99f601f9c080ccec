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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pods_find_their_claims_again),
        cmocka_unit_test(a_deleted_claim_is_made_again_after_its_pod),
        cmocka_unit_test(claims_can_go_with_their_pods),
        cmocka_unit_test(claims_can_go_with_their_set),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
