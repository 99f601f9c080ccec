/* A Deployment whose replica sets get another pod template from admission. */
#include "actors/controllers/deployment_fixture.h"
#include "actors/review_fixture.h"

#include "proto/object/object_fields.h"

#define POLICIES kind_by_key(STR("mutatingadmissionpolicies." ADMISSION_GROUP))
#define BINDINGS kind_by_key(STR("mutatingadmissionpolicybindings." ADMISSION_GROUP))
#define WEBHOOKS kind_by_key(STR("mutatingwebhookconfigurations." ADMISSION_GROUP))

/* Runs the cluster, while `changer` gives the pods of each replica set that it sees a host name. */
static void mutate_for(struct fixture *s, struct asked *a, const char *changer, uint64_t ms)
{
    for (uint64_t at = 0; at < ms; at += 50) {
        fixture_run(s, 50);
        while (a->count) {
            struct review *r = take(a);
            r->changed = true;
            r->body = edit_field(r->next->body, FIELD_TEXT("spec.template.spec.hostname", "h"));
            r->notes = RECORD_DOC(FIELD_ARRAY("changedBy", FIELD_TEXT(NULL, changer)));
            system_reviewed(s->system, r);
        }
    }
}

static struct fixture *open_with_node(struct asked *a)
{
    struct fixture *s = open_with(a, 0);
    fixture_create_node(s, "n1");
    return s;
}

static void assert_halted(struct fixture *s, const char *changer, size_t sets)
{
    struct mp failure = status_condition(web(s)->status, "ReplicaFailure");
    const char *message = istr_get(mp_str(mp_get(failure, "message")));
    assert_true(mp_is(mp_get(failure, "status"), "True"));
    assert_non_null(strstr(message, changer));
    assert_true(has_event(s, istr_get(mp_str(mp_get(failure, "reason"))), changer));
    assert_int_equal(strncmp(condition_of(web(s), "Progressing"), "False/", strlen("False/")), 0);
    assert_int_equal(world_count(s->world, kind_replicaset), sets);
}

static void assert_rolled_out(struct fixture *s, int64_t replicas)
{
    assert_string_equal(condition_of(web(s), "ReplicaFailure"), "");
    assert_string_equal(condition_of(web(s), "Progressing"), "True/NewReplicaSetAvailable");
    assert_int_equal(fixture_status(web(s), "updatedReplicas"), replicas);
    assert_int_equal(fixture_count_pods(s, NULL, true), replicas);
}

static void a_policy_halts_the_rollout_until_its_binding_goes(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with_node(&a);
    fixture_create(s, POLICIES,
                   "{'metadata':{'name':'p'},'spec':{'matchConstraints':{'resourceRules':[{"
                   "'operations':['CREATE'],'apiGroups':['apps'],'apiVersions':['v1'],"
                   "'resources':['replicasets']}]}}}");
    fixture_create(s, BINDINGS, "{'metadata':{'name':'b'},'spec':{'policyName':'p'}}");
    deploy(s, "one", "'replicas':2");
    mutate_for(s, &a, "policy p", 3000);
    assert_halted(s, "policy p", 1);

    /* The controller tries once more when the policy's spec changes, but not when only its labels do. */
    assert_int_equal(fixture_edit(s, POLICIES, "p", "metadata.labels", "{'a':'b'}").http, 200);
    mutate_for(s, &a, "policy p", 1000);
    assert_int_equal(world_count(s->world, kind_replicaset), 1);
    assert_int_equal(fixture_edit(s, POLICIES, "p", "spec.failurePolicy", "'Ignore'").http, 200);
    mutate_for(s, &a, "policy p", 3000);
    assert_halted(s, "policy p", 2);

    fixture_delete(s, BINDINGS, "b");
    fixture_run(s, 5000);
    assert_rolled_out(s, 2);
    assert_int_equal(world_count(s->world, kind_replicaset), 3);
    fixture_close(s);
}

static void a_changed_update_halts_the_rollout(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with_node(&a);
    deploy(s, "one", "'replicas':2");
    fixture_run(s, 2000);
    register_webhook(s, "mutating", "['replicasets']", "['UPDATE']");
    deploy_edit(s, "spec.replicas", "3");
    mutate_for(s, &a, "webhook w", 3000);
    assert_halted(s, "webhook w", 1);
    assert_int_equal(fixture_count_pods(s, NULL, true), 3);

    fixture_delete(s, WEBHOOKS, "w");
    fixture_run(s, 5000);
    assert_rolled_out(s, 3);
    fixture_close(s);
}

static void a_halted_deployment_scales(void **state)
{
    (void)state;
    static const char *const sizes[] = {"5", "1", "0", "2"};
    struct asked a;
    struct fixture *s = open_with_node(&a);
    register_webhook(s, "mutating", "['replicasets']", "['CREATE','UPDATE']");
    deploy(s, "one", "'replicas':2");
    mutate_for(s, &a, "webhook w", 500);
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        deploy_edit(s, "spec.replicas", sizes[i]);
        mutate_for(s, &a, "webhook w", 700);
        assert_halted(s, "webhook w", 1);
        assert_int_equal(fixture_count_pods(s, NULL, true), sizes[i][0] - '0');
    }
    fixture_close(s);
}

static void a_rollout_that_halts_halfway_scales_both_sets(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with_node(&a);
    deploy(s, "one", "'replicas':4");
    fixture_run(s, 2000);
    register_webhook(s, "mutating", "['replicasets']", "['CREATE']");
    deploy_image(s, "two");
    mutate_for(s, &a, "webhook w", 1000);
    assert_halted(s, "webhook w", 2);
    assert_int_equal(size_of(s, "one"), 4);
    assert_int_equal(size_of(s, "two"), 1);

    deploy_edit(s, "spec.replicas", "8");
    mutate_for(s, &a, "webhook w", 2000);
    assert_halted(s, "webhook w", 2);
    assert_int_equal(size_of(s, "one"), 8);
    assert_int_equal(size_of(s, "two"), 2);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_policy_halts_the_rollout_until_its_binding_goes),
        cmocka_unit_test(a_changed_update_halts_the_rollout),
        cmocka_unit_test(a_halted_deployment_scales),
        cmocka_unit_test(a_rollout_that_halts_halfway_scales_both_sets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
