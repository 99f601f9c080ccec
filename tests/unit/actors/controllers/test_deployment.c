/* Deployments: replica sets, status and conditions. test_deployment_rollout.c has the rollouts. */
#include "actors/controllers/deployment_fixture.h"

static void a_deployment_creates_its_replica_set(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    deploy(s, "one", "'replicas':3");
    fixture_run(s, 1000);
    struct object *set = set_with(s, "one"), *o = web(s);
    assert_non_null(set);
    struct str hash = mp_str(mp_get(object_labels(set), "pod-template-hash"));
    assert_int_equal(hash.n, 10);
    mem_auto char *name = mem_printf("web-%.*s", (int)hash.n, hash.p);
    assert_string_equal(set->id->name, name);
    assert_true(
        str_eq(hash, mp_str(doc_path(set->body, "spec.selector.matchLabels.pod-template-hash"))));
    assert_true(str_eq(
        hash, mp_str(doc_path(set->body, "spec.template.metadata.labels.pod-template-hash"))));
    assert_true(mp_is(mp_get(object_labels(set), "app"), "web"));
    struct mp owner = mp_at(doc_path(set->body, "metadata.ownerReferences"), 0);
    assert_true(mp_is(mp_get(owner, "kind"), "Deployment"));
    assert_string_equal(revision_of(set), "1");
    assert_string_equal(annotation_of(set, "team"), "a");
    assert_string_equal(annotation_of(set, "deployment.kubernetes.io/desired-replicas"), "3");
    assert_string_equal(annotation_of(set, "deployment.kubernetes.io/max-replicas"), "4");
    assert_int_equal(fixture_count_pods(s, "n1", true), 3);

    assert_string_equal(revision_of(o), "1");
    assert_int_equal(o->generation, 1);
    assert_int_equal(fixture_status(o, "observedGeneration"), 1);
    assert_int_equal(fixture_status(o, "replicas"), 3);
    assert_int_equal(fixture_status(o, "updatedReplicas"), 3);
    assert_int_equal(fixture_status(o, "readyReplicas"), 3);
    assert_int_equal(fixture_status(o, "availableReplicas"), 3);
    assert_int_equal(status_path(o->status, "unavailableReplicas").type, MP_END);
    assert_int_equal(mp_i64(status_path(o->status, "terminatingReplicas"), -1), 0);
    assert_string_equal(condition_of(o, "Available"), "True/MinimumReplicasAvailable");
    assert_string_equal(condition_of(o, "Progressing"), "True/NewReplicaSetAvailable");
    assert_true(has_event(s, "ScalingReplicaSet", "Scaled up replica set web-"));
    assert_true(has_event(s, "ScalingReplicaSet", " from 0 to 3"));
    fixture_close(s);
}

static void nothing_is_written_when_nothing_changes(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    deploy(s, "one", "'replicas':3");
    fixture_run(s, 1000);
    uint64_t revision = s->world->revision;
    deploy_edit(s, "metadata.labels", "{'note':'x'}");
    fixture_run(s, 1000);
    assert_int_equal(s->world->revision, revision + 1);
    fixture_close(s);
}

static void the_deployment_scales(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    deploy(s, "one", "'replicas':3");
    fixture_run(s, 500);
    deploy_edit(s, "spec.replicas", "5");
    fixture_run(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 5);
    assert_true(has_event(s, "ScalingReplicaSet", " from 3 to 5"));
    assert_string_equal(
        annotation_of(set_with(s, "one"), "deployment.kubernetes.io/desired-replicas"), "5");
    deploy_edit(s, "spec.replicas", "0");
    fixture_run(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 0);
    assert_int_equal(fixture_status(web(s), "observedGeneration"), 3);
    assert_int_equal(status_path(web(s)->status, "replicas").type, MP_END);
    fixture_close(s);
}

static void a_replica_set_deleted_by_hand_comes_back(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    deploy(s, "one", "'replicas':2");
    fixture_run(s, 500);
    struct uid uid = set_with(s, "one")->id->uid;
    assert_int_equal(fixture_delete(s, kind_replicaset, set_with(s, "one")->id->name).http, 200);
    fixture_run(s, 500);
    assert_non_null(set_with(s, "one"));
    assert_false(uid_equal(&uid, &set_with(s, "one")->id->uid));
    assert_int_equal(fixture_count_pods(s, NULL, true), 2);
    fixture_close(s);
}

/* Someone edits the replica set: the deployment decides about its size. */
static void a_size_set_by_hand_is_corrected(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    deploy(s, "one", "'replicas':2");
    fixture_run(s, 500);
    const char *name = istr_of(set_with(s, "one")->id->name);
    assert_int_equal(fixture_edit(s, kind_replicaset, name, "spec.replicas", "7").http, 200);
    fixture_run(s, 500);
    assert_int_equal(size_of(s, "one"), 2);
    assert_int_equal(fixture_count_pods(s, NULL, true), 2);
    fixture_close(s);
}

static const char old_set[] =
    "{'metadata':{'name':'old','labels':{'app':'web'},'annotations':"
    "{'deployment.kubernetes.io/revision':'3546343826724305832'}},'spec':{'replicas':1,'selector':"
    "{'matchLabels':{'app':'web','pod':'old'}},'template':{'metadata':{'labels':{'app':'web',"
    "'pod':'old'}},'spec':{'containers':[{'name':'c','image':'old'}]}}}}";

static void matching_replica_sets_are_adopted_and_released(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_replicaset, old_set);
    fixture_run(s, 500);
    deploy(s, "one", "'replicas':2");
    fixture_run(s, 1000);
    struct object *old = fixture_get(s, kind_replicaset, "old");
    assert_int_equal(doc_path(old->body, "metadata.ownerReferences").count, 1);
    assert_int_equal(size_of(s, "old"), 0);
    assert_string_equal(revision_of(set_with(s, "one")), "3546343826724305833");
    assert_int_equal(
        fixture_edit(s, kind_replicaset, "old", "metadata.labels", "{'app':'other'}").http, 200);
    fixture_run(s, 500);
    old = fixture_get(s, kind_replicaset, "old");
    assert_int_equal(doc_path(old->body, "metadata.ownerReferences").type, MP_END);
    fixture_close(s);
}

/* A set with the same template becomes the current one, whatever its name. */
static void a_set_of_the_same_template_is_used(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    deploy(s, "one", "'replicas':2");
    fixture_run(s, 500);
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_deployment, "web");
    c->propagation = PROPAGATION_ORPHAN;
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_run(s, 500);
    assert_null(web(s));
    assert_int_equal(fixture_count_pods(s, NULL, true), 2);
    deploy(s, "one", "'replicas':2");
    fixture_run(s, 500);
    assert_int_equal(world_count(s->world, kind_replicaset), 1);
    assert_string_equal(condition_of(web(s), "Progressing"), "True/NewReplicaSetAvailable");
    fixture_close(s);
}

/* The name that follows from the template is taken. */
static void a_taken_name_is_avoided(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    deploy(s, "one", "'replicas':1,'paused':true");
    fixture_run(s, 200);
    assert_int_equal(world_count(s->world, kind_replicaset), 0);
    deploy_edit(s, "spec.paused", "false");
    fixture_run(s, 200);
    mem_auto char *name = mem_strdup(set_with(s, "one")->id->name);
    assert_int_equal(fixture_delete(s, kind_deployment, "web").http, 200);
    fixture_run(s, 500);
    mem_auto char *other = mem_printf("{'metadata':{'name':'%s'},'spec':{'replicas':0,'selector':"
                                      "{'matchLabels':{'a':'b'}},'template':{'metadata':{'labels':"
                                      "{'a':'b'}},'spec':{'containers':[{'name':'c'}]}}}}",
                                      name);
    fixture_create(s, kind_replicaset, other);
    deploy(s, "one", "'replicas':1");
    fixture_run(s, 500);
    assert_int_equal(fixture_status(web(s), "collisionCount"), 1);
    assert_string_not_equal(set_with(s, "one")->id->name, name);
    assert_int_equal(fixture_status(web(s), "availableReplicas"), 1);
    fixture_close(s);
}

static void a_refused_replica_set_is_reported_and_tried_again(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_quota,
                   "{'metadata':{'name':'q'},'spec':{'hard':{'count/replicasets.apps':'0'}}}");
    fixture_run(s, 500);
    deploy(s, "one", "'replicas':1");
    fixture_run(s, 500);
    assert_int_equal(world_count(s->world, kind_replicaset), 0);
    assert_string_equal(condition_of(web(s), "Progressing"), "False/ReplicaSetCreateError");
    assert_true(has_event(s, "ReplicaSetCreateError", "exceeded quota: q"));
    assert_int_equal(fixture_delete(s, kind_quota, "q").http, 200);
    fixture_run(s, 2000);
    assert_string_equal(condition_of(web(s), "Progressing"), "True/NewReplicaSetAvailable");
    fixture_close(s);
}

/* Each failure is reported, so they must become fewer. */
static void refusals_slow_the_next_attempts_down(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_quota,
                   "{'metadata':{'name':'q'},'spec':{'hard':{'count/replicasets.apps':'0'}}}");
    fixture_advance(s, 500);
    deploy(s, "one", "'replicas':1");
    fixture_advance(s, 120 * 1000);
    struct object *event = NULL;
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL))
        if (mp_is(doc_path(a->object->body, "reason"), "ReplicaSetCreateError")) event = a->object;
    assert_non_null(event);
    assert_int_equal(mp_i64(doc_path(event->body, "count"), 0), 7); /* after 0, 1, 3, 7 ... 63 s */
    fixture_close(s);
}

static void failing_pods_are_reported(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_quota, "{'metadata':{'name':'q'},'spec':{'hard':{'pods':'1'}}}");
    fixture_run(s, 500);
    deploy(s, "one", "'replicas':2");
    fixture_run(s, 500);
    assert_string_equal(condition_of(web(s), "ReplicaFailure"), "True/FailedCreate");
    assert_string_equal(condition_of(web(s), "Available"), "False/MinimumReplicasUnavailable");
    assert_int_equal(fixture_delete(s, kind_quota, "q").http, 200);
    fixture_run(s, 5000);
    assert_string_equal(condition_of(web(s), "ReplicaFailure"), "");
    assert_string_equal(condition_of(web(s), "Available"), "True/MinimumReplicasAvailable");
    fixture_close(s);
}

/* A newer Logship knows a default that it did not know when the replica set was created. */
static void new_defaults_do_not_start_a_rollout(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    deploy(s, "one", "'replicas':1");
    fixture_run(s, 500);
    const char *name = istr_of(set_with(s, "one")->id->name);
    struct object *set = fixture_get(s, kind_replicaset, name);
    assert_int_not_equal(doc_path(set->body, "spec.template.spec.dnsPolicy").type, MP_END);
    buf_auto struct buf template = BUF_INIT;
    edit_put(&template, doc_path(set->body, "spec.template"), "spec.dnsPolicy", (struct str){0});
    struct command *c = fixture_command_on(COMMAND_UPDATE, kind_replicaset, name);
    c->body = edit_doc(set->body, "spec.template", buf_str(&template));
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_run(s, 500);
    assert_int_equal(world_count(s->world, kind_replicaset), 1);
    deploy_edit(s, "spec.template.spec.dnsPolicy", "'None'");
    fixture_run(s, 500);
    assert_int_equal(world_count(s->world, kind_replicaset), 2);
    fixture_close(s);
}

struct causes {
    struct subscriber subscriber;
    uint64_t deployment,
        set; /* the last revision that users changed, or that gave the set a size */
    bool chained;
};

static void causes_changed(struct subscriber *subscriber, const struct change *change)
{
    struct causes *c = container_of(subscriber, struct causes, subscriber);
    const struct kind *kind = change_object(change)->id->kind;
    bool by_user = str_is(change->txn->user, "tester");
    if (kind == kind_deployment && by_user) c->deployment = change->revision;
    if (kind == kind_replicaset && change->type != EVENT_REPLICAS_OBSERVED) {
        c->chained &= change->txn->cause == c->deployment;
        c->set = change->revision;
    }
    if (kind == kind_pod && change->type == EVENT_CREATED)
        c->chained &= change->txn->cause == c->set;
}

/* `logship log` leads from a pod over its replica set and deployment to the request. */
static void causes_lead_from_pods_to_the_request(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    struct causes causes = {.subscriber.changed = causes_changed, .chained = true};
    fixture_create_node(s, "n1");
    world_subscribe(s->world, &causes.subscriber);
    deploy(s, "one", "'replicas':1");
    fixture_run(s, 500);
    deploy_edit(s, "spec.replicas", "3");
    fixture_run(s, 500);
    deploy_image(s, "two");
    fixture_run(s, 2000);
    assert_int_equal(size_of(s, "two"), 3);
    assert_true(causes.chained);
    list_remove(&causes.subscriber.link);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_deployment_creates_its_replica_set),
        cmocka_unit_test(nothing_is_written_when_nothing_changes),
        cmocka_unit_test(the_deployment_scales),
        cmocka_unit_test(a_replica_set_deleted_by_hand_comes_back),
        cmocka_unit_test(a_size_set_by_hand_is_corrected),
        cmocka_unit_test(matching_replica_sets_are_adopted_and_released),
        cmocka_unit_test(a_set_of_the_same_template_is_used),
        cmocka_unit_test(a_taken_name_is_avoided),
        cmocka_unit_test(a_refused_replica_set_is_reported_and_tried_again),
        cmocka_unit_test(refusals_slow_the_next_attempts_down),
        cmocka_unit_test(failing_pods_are_reported),
        cmocka_unit_test(new_defaults_do_not_start_a_rollout),
        cmocka_unit_test(causes_lead_from_pods_to_the_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
