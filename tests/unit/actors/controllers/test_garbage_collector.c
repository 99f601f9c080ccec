/* The garbage collector: owners and their dependents. */
#include "actors/fixture.h"
#include "actors/recorded_events.h"

static void uid_of(struct fixture *s, const struct kind *kind, const char *name, char out[UID_TEXT])
{
    uid_text(&fixture_get(s, kind, name)->id->uid, out);
}

/* A config map that names another as its owner. */
static void owned(struct fixture *s, const char *name, const char *owner, const char *extra)
{
    char uid[UID_TEXT];
    uid_of(s, kind_configmap, owner, uid);
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s','ownerReferences':[{'apiVersion':'v1','kind':'ConfigMap',"
        "'name':'%s','uid':'%s','blockOwnerDeletion':true}]%s}}",
        name, owner, uid, extra);
    fixture_create(s, kind_configmap, text);
}

static struct outcome delete_as(struct fixture *s, const struct kind *kind, const char *name,
                                enum propagation propagation)
{
    struct command *c = fixture_command_on(COMMAND_DELETE, kind, name);
    c->propagation = propagation;
    return fixture_send(s, c);
}

static struct fixture *family(void) /* grandmother, mother, child */
{
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'grandmother'}}");
    owned(s, "mother", "grandmother", "");
    owned(s, "child", "mother", "");
    return s;
}

static void dependents_of_a_deleted_owner_are_deleted(void **state)
{
    (void)state;
    struct fixture *s = family();
    assert_true(delete_as(s, kind_configmap, "grandmother", PROPAGATION_BACKGROUND).removed);
    fixture_advance(s, 500);
    assert_int_equal(world_count(s->world, kind_configmap), 0);
    fixture_close(s);
}

static void a_dependent_that_loses_its_reference_in_time_stays(void **state)
{
    (void)state;
    struct fixture *s = family();
    s->slow = true;
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_configmap, "mother");
    c->propagation = PROPAGATION_BACKGROUND;
    system_send(s->system, c);
    fixture_turn(s);
    c = fixture_command_on(COMMAND_UPDATE, kind_configmap,
                           "child"); /* in flight when the owner is removed */
    c->body = fixture_doc("{'metadata':{'name':'child'}}");
    system_send(s->system, c);
    fixture_commit(s);
    fixture_turn(s);
    s->slow = false;
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_configmap, "mother"));
    assert_non_null(fixture_get(s, kind_configmap, "child"));
    fixture_close(s);
}

static void in_the_foreground_the_owner_is_removed_last(void **state)
{
    (void)state;
    struct fixture *s = family();
    assert_int_equal(
        fixture_edit(s, kind_configmap, "child", "metadata.finalizers", "['a.b/c']").http, 200);
    assert_false(delete_as(s, kind_configmap, "grandmother", PROPAGATION_FOREGROUND).removed);
    fixture_advance(s, 1000);
    assert_non_null(fixture_get(s, kind_configmap, "grandmother"));
    assert_true(fixture_get(s, kind_configmap, "mother")->deleted_s > 0);
    assert_true(fixture_get(s, kind_configmap, "child")->deleted_s > 0);
    assert_int_equal(fixture_edit(s, kind_configmap, "child", "metadata.finalizers", "[]").http,
                     200);
    fixture_advance(s, 500);
    assert_int_equal(world_count(s->world, kind_configmap), 0);
    fixture_close(s);
}

static void an_ownership_cycle_is_deleted_as_a_whole(void **state)
{
    (void)state;
    struct fixture *s = family();
    char uid[UID_TEXT];
    uid_of(s, kind_configmap, "child", uid);
    mem_auto char *references =
        mem_printf("[{'apiVersion':'v1','kind':'ConfigMap','name':'child','uid':'%s',"
                   "'blockOwnerDeletion':true}]",
                   uid);
    assert_int_equal(
        fixture_edit(s, kind_configmap, "grandmother", "metadata.ownerReferences", references).http,
        200);
    assert_false(delete_as(s, kind_configmap, "mother", PROPAGATION_FOREGROUND).removed);
    fixture_advance(s, 2000);
    assert_int_equal(world_count(s->world, kind_configmap), 0);
    fixture_close(s);
}

static void orphaned_dependents_stay(void **state)
{
    (void)state;
    struct fixture *s = family();
    assert_false(delete_as(s, kind_configmap, "grandmother", PROPAGATION_ORPHAN).removed);
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_configmap, "grandmother"));
    struct object *mother = fixture_get(s, kind_configmap, "mother");
    assert_non_null(mother);
    assert_int_equal(doc_path(mother->body, "metadata.ownerReferences").type, MP_END);
    assert_non_null(fixture_get(s, kind_configmap, "child"));
    fixture_close(s);
}

static void one_existing_owner_keeps_a_dependent(void **state)
{
    (void)state;
    struct fixture *s = family();
    fixture_create(s, kind_configmap, "{'metadata':{'name':'aunt'}}");
    char mother[UID_TEXT], aunt[UID_TEXT];
    uid_of(s, kind_configmap, "mother", mother);
    uid_of(s, kind_configmap, "aunt", aunt);
    mem_auto char *owners =
        mem_printf("[{'apiVersion':'v1','kind':'ConfigMap','name':'mother','uid':'%s'},"
                   "{'apiVersion':'v1','kind':'ConfigMap','name':'aunt','uid':'%s'}]",
                   mother, aunt);
    assert_int_equal(
        fixture_edit(s, kind_configmap, "child", "metadata.ownerReferences", owners).http, 200);
    delete_as(s, kind_configmap, "mother", PROPAGATION_BACKGROUND);
    fixture_advance(s, 500);
    struct object *child = fixture_get(s, kind_configmap, "child");
    assert_non_null(child);
    struct mp left = doc_path(child->body, "metadata.ownerReferences");
    assert_int_equal(left.count, 1);
    assert_true(mp_is(mp_get(mp_at(left, 0), "name"), "aunt"));
    fixture_close(s);
}

static void a_dependent_created_after_its_owner_was_removed_is_deleted(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(
        s, kind_configmap,
        "{'metadata':{'name':'late','ownerReferences':[{'apiVersion':'v1','kind':'ConfigMap'"
        ",'name':"
        "'x','uid':'11111111-2222-4333-8444-555555555555'}]}}");
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_configmap, "late"));
    fixture_close(s);
}

static void make_owned_class(struct fixture *s, const char *name, const char *owner)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s','ownerReferences':[%s]},'value':1}", name, owner);
    fixture_create(s, kind_priorityclass, text);
}

static void an_owner_that_cannot_be_looked_up_counts_as_existing(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'inside'}}");
    char uid[UID_TEXT];
    uid_of(s, kind_configmap, "inside", uid);
    mem_auto char *inside =
        mem_printf("{'apiVersion':'v1','kind':'ConfigMap','name':'inside','uid':'%s'}", uid);
    make_owned_class(s, "of-inside", inside);
    make_owned_class(s, "of-unknown",
                     "{'apiVersion':'example.com/v1','kind':'Robot','name':'x',"
                     "'uid':'11111111-2222-4333-8444-555555555555'}");
    make_owned_class(s, "of-nobody",
                     "{'apiVersion':'v1','kind':'Node','name':'x',"
                     "'uid':'11111111-2222-4333-8444-555555555556'}");
    fixture_advance(s, 500);
    assert_non_null(fixture_get(s, kind_priorityclass, "of-inside"));
    assert_non_null(fixture_get(s, kind_priorityclass, "of-unknown"));
    assert_null(fixture_get(s, kind_priorityclass, "of-nobody"));
    fixture_close(s);
}

static const char set[] = "{'metadata':{'name':'x'},'spec':{'replicas':50,'selector':%s,'template':"
                          "{'metadata':{'labels':{'app':'x'}},'spec':{}}}}";

static void deleting_a_replica_set_deletes_its_pods(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create_node(s, "n1");
    mem_auto char *text = mem_printf(set, "{'matchLabels':{'app':'x'}}");
    fixture_create(s, kind_replicaset, text);
    fixture_run(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 50);
    assert_true(fixture_delete(s, kind_replicaset, "x").removed);
    fixture_run(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, false), 0);
    fixture_close(s);
}

static void deleting_a_replication_controller_keeps_its_pods_by_default(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    mem_auto char *text = mem_printf(set, "{'app':'x'}");
    fixture_create(s, kind_rc, text);
    fixture_advance(s, 500);
    fixture_delete(s, kind_rc, "x");
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_rc, "x"));
    assert_int_equal(fixture_count_pods(s, NULL, true), 50);
    fixture_create(s, kind_rc, text); /* it adopts the pods */
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 50);
    delete_as(s, kind_rc, "x", PROPAGATION_BACKGROUND);
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, false), 0);
    fixture_close(s);
}

static void a_foreground_replica_set_waits_for_its_pods(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create_node(s, "n1");
    mem_auto char *text = mem_printf(set, "{'matchLabels':{'app':'x'}}");
    fixture_create(s, kind_replicaset, text);
    fixture_run(s, 500);
    assert_false(delete_as(s, kind_replicaset, "x", PROPAGATION_FOREGROUND).removed);
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 0);
    assert_non_null(fixture_get(s, kind_replicaset, "x"));
    fixture_run(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, false), 0);
    assert_null(fixture_get(s, kind_replicaset, "x"));
    fixture_close(s);
}

static void an_owner_is_removed_before_a_new_leader_has_received_it(void **state)
{
    (void)state;
    for (int turns = 0; turns < 40; turns += 4) {
        struct fixture *s = fixture_open_as(NULL, &(struct system_options){.catch_up_objects = 20});
        fixture_create(s, kind_configmap, "{'metadata':{'name':'z'}}");
        for (int i = 0; i < 200; i++) {
            mem_auto char *text = mem_printf("{'metadata':{'name':'m%d'}}", i);
            fixture_create(s, kind_configmap, text);
        }
        owned(s, "a", "z", "");
        fixture_fail_over(s);
        for (int i = 0; i < turns; i++) fixture_turn(s);
        fixture_delete(s, kind_configmap, "z");
        fixture_settle(s);
        assert_false(fixture_has(s, kind_configmap, "a"));
        fixture_close(s);
    }
}

static void with_made_up_owner(struct fixture *s, const char *name, const char *kind)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s','ownerReferences':[{'apiVersion':'v1',"
                   "'kind':'%s','name':'gone','uid':'12345'}]}}",
                   name, kind);
    fixture_create(s, kind_configmap, text);
    fixture_advance(s, 200);
}

static void a_made_up_uid_collects_only_new_dependents_without_legacy_behavior(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    with_made_up_owner(s, "old", "ConfigMap");
    assert_int_equal(events_about(s, "old", "OwnerRefInvalidUID"), 1);
    fixture_edit(s, kind_namespace, "kube-system", "metadata.labels",
                 "{'logship.io/legacy-behavior':'disabled'}");
    for (int leader = 0; leader < 2; leader++) {
        fixture_edit(s, kind_configmap, "old", "data", leader ? "{'a':'b'}" : "{'a':'c'}");
        with_made_up_owner(s, "new", "ConfigMap");
        assert_false(fixture_has(s, kind_configmap, "new"));
        assert_true(fixture_has(s, kind_configmap, "old"));
        fixture_fail_over(s);
        fixture_advance(s, 200);
    }
    with_made_up_owner(s, "unknown", "NoSuchKind");
    assert_true(fixture_has(s, kind_configmap, "unknown"));
    fixture_close(s);
}

static void an_owner_in_the_wrong_namespace_is_reported(void **state)
{
    (void)state;
    struct fixture *s = family();
    char uid[UID_TEXT];
    uid_of(s, kind_configmap, "mother", uid);
    for (int namespaced = 0; namespaced < 2; namespaced++) {
        mem_auto char *text = mem_printf(
            "{'metadata':{'name':'far',%s'ownerReferences':[{'apiVersion':'v1','kind':'ConfigMap',"
            "'name':'mother','uid':'%s'}]}}",
            namespaced ? "'namespace':'kube-public'," : "", uid);
        fixture_create(s, namespaced ? kind_configmap : kind_storageclass, text);
        fixture_advance(s, 200);
        assert_int_equal(events_about(s, "far", "OwnerRefInvalidNamespace"), 1 + namespaced);
    }
    assert_true(fixture_has(s, kind_storageclass, "far"));
    assert_int_equal(events_about(s, "child", "OwnerRefInvalidNamespace"), 0);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dependents_of_a_deleted_owner_are_deleted),
        cmocka_unit_test(a_dependent_that_loses_its_reference_in_time_stays),
        cmocka_unit_test(in_the_foreground_the_owner_is_removed_last),
        cmocka_unit_test(an_ownership_cycle_is_deleted_as_a_whole),
        cmocka_unit_test(an_owner_is_removed_before_a_new_leader_has_received_it),
        cmocka_unit_test(orphaned_dependents_stay),
        cmocka_unit_test(one_existing_owner_keeps_a_dependent),
        cmocka_unit_test(a_dependent_created_after_its_owner_was_removed_is_deleted),
        cmocka_unit_test(an_owner_that_cannot_be_looked_up_counts_as_existing),
        cmocka_unit_test(deleting_a_replica_set_deletes_its_pods),
        cmocka_unit_test(deleting_a_replication_controller_keeps_its_pods_by_default),
        cmocka_unit_test(a_foreground_replica_set_waits_for_its_pods),
        cmocka_unit_test(a_made_up_uid_collects_only_new_dependents_without_legacy_behavior),
        cmocka_unit_test(an_owner_in_the_wrong_namespace_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
