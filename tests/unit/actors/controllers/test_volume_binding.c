/* Claims get the volumes that suit them, and volumes end as their policy says. */
#include "actors/volume_fixture.h"

static void a_claim_gets_the_smallest_volume_that_suits_it(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create_volume(s, "small", "1Gi", "");
    create_volume(s, "large", "9Gi", "");
    create_volume(s, "fits", "5Gi", "");
    create_volume(s, "fast", "4Gi", CLASS("fast"));
    create_volume(s, "block", "4Gi", "'volumeMode':'Block',");
    fixture_advance(s, 100);
    assert_phase(s, kind_pv, "fits", "Available");
    create_claim(s, "a", "4Gi", "");
    create_claim(s, "b", "4Gi", CLASS("fast"));
    create_claim(s, "c", "1Gi", "'selector':{'matchLabels':{'disk':'large'}},");
    create_claim(s, "d", "1Gi", "'volumeMode':'Block',");
    create_claim(s, "e", "10Gi", "");
    fixture_advance(s, 200);
    assert_bound(s, "a", "fits");
    assert_bound(s, "b", "fast");
    assert_bound(s, "c", "large");
    assert_bound(s, "d", "block");
    assert_bound(s, "e", "");
    assert_phase(s, kind_pv, "small", "Available");
    const struct object *claim = fixture_get(s, kind_pvc, "a");
    assert_field(status_path(claim->status, "capacity.storage"), "5Gi");
    assert_field(mp_at(status_path(claim->status, "accessModes"), 0), "ReadWriteOnce");
    struct mp annotations = doc_path(claim->body, "metadata.annotations");
    assert_field(mp_get(annotations, "pv.kubernetes.io/bind-completed"), "yes");
    assert_field(mp_get(annotations, "pv.kubernetes.io/bound-by-controller"), "yes");
    assert_true(
        was_told(s, "e", "FailedBinding",
                 "no persistent volumes available for this claim and no storage class is set"));
    create_volume(s, "late", "11Gi", "");
    fixture_advance(s, 300);
    assert_bound(s, "e", "late");
    fixture_close(s);
}

static void a_volume_is_bound_before_its_claim_names_it(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    create_volume(s, "v", "1Gi", "");
    s->slow = true;
    system_send(s->system, fixture_command(COMMAND_CREATE, kind_pvc,
                                           "{'metadata':{'name':'a'},'spec':{'accessModes':["
                                           "'ReadWriteOnce'],'resources':{'requests':"
                                           "{'storage':'1Gi'}}}}"));
    for (unsigned entries = 0; entries < 20; entries++) {
        fixture_advance(s, 10);
        fixture_commit(s);
        const struct object *claim = fixture_get(s, kind_pvc, "a");
        if (claim && mp_str(doc_path(claim->body, "spec.volumeName")).n)
            assert_phase(s, kind_pv, "v", "Bound");
    }
    assert_bound(s, "a", "v");
    fixture_close(s);
}

static void many_claims_get_a_volume_each(void **state)
{
    (void)state;
    enum { MANY = 60 };
    struct fixture *s = fixture_open(NULL);
    char name[16];
    for (int i = 0; i < MANY; i++) {
        snprintf(name, sizeof name, "v%d", i);
        create_volume(s, name, "1Gi", "");
    }
    for (int i = 0; i < MANY; i++) {
        snprintf(name, sizeof name, "c%d", i);
        mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'spec':{'resources':{"
                                         "'requests':{'storage':'1Gi'}}}}",
                                         name);
        system_send(s->system, fixture_command(COMMAND_CREATE, kind_pvc, text));
    }
    fixture_advance(s, 500);
    for (int i = 0; i < MANY; i++) {
        snprintf(name, sizeof name, "c%d", i);
        assert_phase(s, kind_pvc, name, "Bound");
    }
    fixture_close(s);
}

static void claims_and_volumes_can_be_reserved_for_each_other(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create_volume(s, "mine", "9Gi", "'claimRef':{'namespace':'default','name':'a'},");
    create_volume(s, "wanted", "9Gi", "");
    create_volume(s, "free", "1Gi", "");
    fixture_advance(s, 100);
    assert_phase(s, kind_pv, "mine", "Available");
    create_claim(s, "b", "1Gi", "'volumeName':'mine',");
    create_claim(s, "a", "1Gi", "");
    create_claim(s, "c", "1Gi", "'volumeName':'wanted',");
    create_claim(s, "d", "2Gi", "'volumeName':'free',");
    create_claim(s, "e", "2Gi", "'volumeName':'absent',");
    fixture_advance(s, 200);
    assert_bound(s, "a", "mine");
    assert_bound(s, "c", "wanted");
    assert_phase(s, kind_pvc, "b", "Pending");
    assert_phase(s, kind_pvc, "d", "Pending");
    assert_phase(s, kind_pvc, "e", "Pending");
    assert_true(was_told(s, "d", "VolumeMismatch",
                         "Cannot bind to requested volume \"free\": requested PV is too small"));
    struct mp marks = doc_path(fixture_get(s, kind_pvc, "c")->body, "metadata.annotations");
    assert_int_equal(mp_get(marks, "pv.kubernetes.io/bound-by-controller").type, MP_END);
    marks = doc_path(fixture_get(s, kind_pv, "mine")->body, "metadata.annotations");
    assert_int_equal(mp_get(marks, "pv.kubernetes.io/bound-by-controller").type, MP_END);
    create_volume(s, "absent", "2Gi", "");
    fixture_advance(s, 300);
    assert_bound(s, "e", "absent");
    fixture_close(s);
}

static void a_released_volume_ends_by_its_policy(void **state)
{
    (void)state;
    static const char *const policies[][3] = {{"Retain", "Released", ""},
                                              {"Recycle", "Failed", "VolumeFailedRecycle"},
                                              {"Delete", "Failed", "VolumeFailedDelete"}};
    struct fixture *s = fixture_open(NULL);
    for (int i = 0; i < 3; i++) {
        mem_auto char *more = mem_printf("'persistentVolumeReclaimPolicy':'%s',", policies[i][0]);
        create_volume(s, "disk", "1Gi", more);
        create_claim(s, "data", "1Gi", "");
        fixture_advance(s, 200);
        assert_bound(s, "data", "disk");
        fixture_delete(s, kind_pvc, "data");
        fixture_advance(s, 200);
        assert_phase(s, kind_pv, "disk", policies[i][1]);
        create_claim(s, "data", "1Gi", ""); /* another claim of this name does not get it */
        fixture_advance(s, 200);
        assert_bound(s, "data", "");
        fixture_delete(s, kind_pvc, "data");
        fixture_delete(s, kind_pv, "disk");
        fixture_advance(s, 200);
        assert_false(fixture_has(s, kind_pv, "disk"));
    }
    assert_true(
        was_told(s, "disk", "VolumeFailedRecycle", "No recycler plugin found for the volume!"));
    fixture_close(s);
}

static void a_claim_without_its_volume_is_lost(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create_volume(s, "disk", "1Gi", "");
    create_claim(s, "data", "1Gi", "");
    fixture_advance(s, 200);
    fixture_edit(s, kind_pv, "disk", "metadata.finalizers", "[]");
    fixture_delete(s, kind_pv, "disk");
    fixture_advance(s, 200);
    assert_phase(s, kind_pvc, "data", "Lost");
    assert_true(was_told(s, "data", "ClaimLost",
                         "Bound claim has lost its PersistentVolume. Data on the volume is lost!"));
    fixture_close(s);
}

static void a_claim_gets_the_default_class_later(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create_claim(s, "old", "1Gi", "");
    create_claim(s, "none", "1Gi", CLASS(""));
    fixture_advance(s, 200);
    fixture_create(s, kind_storageclass,
                   "{'metadata':{'name':'first','annotations':{'storageclass.kubernetes.io/"
                   "is-default-class':'true'}},'provisioner':'example.com/disks'}");
    fixture_advance(s, 300);
    struct doc *old = fixture_get(s, kind_pvc, "old")->body;
    assert_field(doc_path(old, "spec.storageClassName"), "first");
    assert_field(doc_path(fixture_get(s, kind_pvc, "none")->body, "spec.storageClassName"), "");
    assert_field(
        mp_get(doc_path(old, "metadata.annotations"), "volume.kubernetes.io/storage-provisioner"),
        "example.com/disks");
    assert_true(was_told(
        s, "old", "ExternalProvisioning",
        "Waiting for a volume to be created either by the external provisioner "
        "'example.com/disks' or manually by the system administrator. If volume creation is "
        "delayed, please verify that the provisioner is running and correctly registered."));
    /* What such a provisioner does. */
    create_volume(s, "made", "1Gi",
                  CLASS("first") "'claimRef':{'namespace':'default','name':'old'},");
    fixture_advance(s, 200);
    assert_bound(s, "old", "made");
    fixture_close(s);
}

static void a_claim_is_told_why_it_cannot_have_the_volume_that_it_names(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create_volume(s, "taken", "1Gi", "");
    create_claim(s, "first", "1Gi", "");
    fixture_advance(s, 200);
    create_volume(s, "leaving", "1Gi", "");
    fixture_edit(s, kind_pv, "leaving", "metadata.finalizers", "['a.b/c']");
    fixture_delete(s, kind_pv, "leaving");
    create_claim(s, "a", "1Gi", "'volumeName':'taken',");
    create_claim(s, "b", "1Gi", "'volumeName':'leaving',");
    fixture_advance(s, 200);
    assert_true(
        was_told(s, "a", "FailedBinding", "volume \"taken\" already bound to a different claim."));
    assert_true(
        was_told(s, "b", "VolumeMismatch",
                 "Cannot bind to requested volume \"leaving\": the volume is marked for deletion"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_claim_gets_the_smallest_volume_that_suits_it),
        cmocka_unit_test(a_volume_is_bound_before_its_claim_names_it),
        cmocka_unit_test(many_claims_get_a_volume_each),
        cmocka_unit_test(claims_and_volumes_can_be_reserved_for_each_other),
        cmocka_unit_test(a_released_volume_ends_by_its_policy),
        cmocka_unit_test(a_claim_without_its_volume_is_lost),
        cmocka_unit_test(a_claim_gets_the_default_class_later),
        cmocka_unit_test(a_claim_is_told_why_it_cannot_have_the_volume_that_it_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
