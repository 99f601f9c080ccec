/* The admission of what controllers and nodes write, and what they do after a refusal. */
#include "actors/review_fixture.h"

static bool has_event(struct fixture *s, const char *reason)
{
    for (struct actor *e = world_first(s->world, kind_event, NULL); e; e = world_next(e, NULL))
        if (mp_is(doc_path(e->object->body, "reason"), reason) &&
            str_ends(mp_str(doc_path(e->object->body, "message")), "admission webhook denied it"))
            return true;
    return false;
}

static const char replica_set[] =
    "{'metadata':{'name':'web'},'spec':{'replicas':%u,'selector':{'matchLabels':{'app':'web'}},"
    "'template':{'metadata':{'labels':{'app':'web'}},'spec':{'containers':[{'name':'c'}]}}}}";

static void the_garbage_collector_backs_off_and_says_why(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "validating", "['configmaps']", "['DELETE']");
    fixture_create(s, kind_configmap,
                   "{'metadata':{'name':'m','ownerReferences':[{'apiVersion':'v1','kind':'Secret',"
                   "'name':'gone','uid':'11111111-2222-4333-8444-555555555555'}]}}");
    refuse_for(s, &a, 30000);
    assert_true(fixture_has(s, kind_configmap, "m"));
    assert_in_range(a.total, 3, 10);
    assert_true(has_event(s, "FailedDelete"));
    allow_for(s, &a, 52000);
    assert_false(fixture_has(s, kind_configmap, "m"));
    fixture_close(s);
}

static void a_refused_scale_down_backs_off(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    mem_auto char *text = mem_printf(replica_set, 1);
    fixture_create(s, kind_replicaset, text);
    fixture_advance(s, 200);
    register_webhook(s, "validating", "['pods']", "['DELETE']");
    fixture_edit(s, kind_replicaset, "web", "spec.replicas", "0");
    refuse_for(s, &a, 30000);
    assert_int_equal(fixture_count_pods(s, NULL, true), 1);
    assert_in_range(a.total, 3, 10);
    assert_true(has_event(s, "FailedDelete"));
    struct mp failure =
        status_condition(fixture_get(s, kind_replicaset, "web")->status, "ReplicaFailure");
    assert_true(mp_is(mp_get(failure, "reason"), "FailedDelete"));
    allow_for(s, &a, 52000);
    assert_int_equal(fixture_count_pods(s, NULL, true), 0);
    assert_int_equal(
        status_path(fixture_get(s, kind_replicaset, "web")->status, "conditions").count, 0);
    fixture_close(s);
}

static void the_deletion_of_a_namespace_backs_off(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_namespace, "{'metadata':{'name':'x'}}");
    fixture_create(s, kind_secret, "{'metadata':{'name':'s','namespace':'x'}}");
    register_webhook(s, "validating", "['secrets']", "['DELETE']");
    fixture_delete(s, kind_namespace, "x");
    refuse_for(s, &a, 30000);
    assert_in_range(a.total, 3, 10);
    assert_true(status_condition_is_true(fixture_get(s, kind_namespace, "x")->status,
                                         "NamespaceDeletionContentFailure"));
    allow_for(s, &a, 65000);
    assert_false(fixture_has(s, kind_namespace, "x"));
    fixture_close(s);
}

static const struct kind *define_cups(struct fixture *s)
{
    fixture_create(s, kind_crd,
                   "{'metadata':{'name':'cups.example.com'},'spec':{'group':'example.com','scope':"
                   "'Namespaced','names':{'plural':'cups','kind':'Cup'},'versions':[{'name':'v1',"
                   "'served':true,'storage':true}]}}");
    fixture_advance(s, 50);
    return kind_by_key(STR("cups.example.com"));
}

static void a_refusal_about_a_custom_object_has_its_event(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "validating", "['cups']", "['DELETE']");
    fixture_create(s, define_cups(s),
                   "{'metadata':{'name':'c','ownerReferences':[{'apiVersion':'v1','kind':'Secret',"
                   "'name':'gone','uid':'11111111-2222-4333-8444-555555555555'}]}}");
    refuse_for(s, &a, 1000);
    assert_true(has_event(s, "FailedDelete"));
    const struct doc *event = world_first(s->world, kind_event, NULL)->object->body;
    assert_true(mp_is(doc_path(event, "involvedObject.kind"), "Cup"));
    assert_true(mp_is(doc_path(event, "involvedObject.apiVersion"), "example.com/v1"));
    allow_for(s, &a, 2000);
    fixture_close(s);
}

static void the_deletion_of_a_definition_backs_off(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, define_cups(s), "{'metadata':{'name':'c'}}");
    register_webhook(s, "validating", "['cups']", "['DELETE']");
    fixture_delete(s, kind_crd, "cups.example.com");
    refuse_for(s, &a, 30000);
    assert_in_range(a.total, 3, 10);
    allow_for(s, &a, 65000);
    assert_false(fixture_has(s, kind_crd, "cups.example.com"));
    fixture_close(s);
}

static void a_webhook_gets_the_pods_of_a_controller_in_portions(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    mem_auto char *text = mem_printf(replica_set, 200);
    register_webhook(s, "mutating", "['pods']", "['CREATE']");
    fixture_create(s, kind_replicaset, text);
    fixture_advance(s, 200);
    assert_int_equal(a.count, 32);
    assert_true(a.held[0]->generates_name);
    allow_for(s, &a, 200);
    assert_int_equal(fixture_count_pods(s, NULL, true), 200);
    assert_int_equal(a.total, 200);
    fixture_close(s);
}

static void the_removal_that_a_node_reports_once_outlasts_refusals(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'p'},'spec':{'nodeName':'n1','containers':[]}}");
    fixture_delete(s, kind_pod, "p");
    register_webhook(s, "validating", "['pods']", "['DELETE']");
    struct command *c = fixture_command_on(COMMAND_CONFIRM_GONE, kind_pod, "p");
    c->outlasts_refusals = true;
    system_send(s->system, c);
    assert_int_equal(mp_i64(doc_path(a.held[0]->requester, "options.gracePeriodSeconds"), -1), 0);
    refuse_for(s, &a, 5000);
    assert_true(fixture_has(s, kind_pod, "p"));
    assert_in_range(a.total, 3, 7);
    allow_for(s, &a, 7000);
    assert_false(fixture_has(s, kind_pod, "p"));
    fixture_close(s);
}

static void a_denial_with_the_code_of_a_conflict_is_no_lost_race(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    mem_auto char *text = mem_printf(replica_set, 1);
    register_webhook(s, "validating", "['pods']", "['CREATE']");
    fixture_create(s, kind_replicaset, text);
    for (unsigned i = 0; i < 200; i++) {
        fixture_advance(s, 50);
        struct review *r = a.count ? take(&a) : NULL;
        if (r) result_refuse(&r->result, 409, "Conflict", "admission webhook denied it");
        if (r) system_reviewed(s->system, r);
    }
    assert_in_range(a.total, 3, 10);
    assert_true(has_event(s, "FailedCreate"));
    allow_for(s, &a, 50);
    fixture_close(s);
}

static void a_denial_with_the_code_of_an_overload_is_a_refusal(void **state)
{
    (void)state;
    static const int codes[] = {429, 503, 504};
    for (size_t i = 0; i < COUNT_OF(codes); i++) {
        struct asked a;
        struct fixture *s = open_with(&a, 0);
        mem_auto char *text = mem_printf(replica_set, 1);
        register_webhook(s, "validating", "['pods']", "['CREATE']");
        fixture_create(s, kind_replicaset, text);
        for (unsigned step = 0; step < 200; step++) {
            fixture_advance(s, 50);
            if (!a.count) continue;
            struct review *r = take(&a);
            result_refuse(&r->result, codes[i], "", "admission webhook denied it");
            r->notes = fixture_doc("{'refusedBy':['webhook w.example.com']}");
            system_reviewed(s->system, r);
        }
        assert_in_range(a.total, 3, 10);
        assert_true(has_event(s, "FailedCreate"));
        allow_for(s, &a, 50);
        fixture_close(s);
    }
}

static void a_removal_outlasts_changes_of_its_pod(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'p'},'spec':{'nodeName':'n1','containers':[]}}");
    fixture_delete(s, kind_pod, "p");
    register_webhook(s, "validating", "['pods']", "['DELETE']");
    struct command *c = fixture_command_on(COMMAND_CONFIRM_GONE, kind_pod, "p");
    c->outlasts_refusals = true;
    system_send(s->system, c);
    for (unsigned i = 0; i < 6; i++) {
        mem_auto char *status = mem_printf("{'message':'%u'}", i);
        fixture_set_status(s, kind_pod, "p", status);
        allow(s, &a);
    }
    allow_for(s, &a, 1000);
    assert_false(fixture_has(s, kind_pod, "p"));
    fixture_close(s);
}

static void what_a_late_rule_changes_is_validated_again(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "validating", "['secrets']", "['CREATE']");
    system_send(s->system,
                fixture_command(COMMAND_CREATE, kind_secret, "{'metadata':{'name':'s'}}"));
    register_webhook(s, "mutating", "['secrets']", "['CREATE']");
    allow(s, &a);
    struct review *r = take(&a);
    r->changed = true;
    r->body = fixture_doc("{'metadata':{'labels':{'by':'webhook'}}}");
    system_reviewed(s->system, r);
    assert_int_equal(a.count, 1);
    assert_true(mp_is(doc_path(a.held[0]->next->body, "metadata.labels.by"), "webhook"));
    allow_for(s, &a, 100);
    fixture_close(s);
}

static const char service[] =
    "{'metadata':{'name':'web'},'spec':{'selector':{'app':'web'},'ports':[{'port':80}]}}";

static void a_new_leader_deletes_the_endpoints_that_were_refused(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_service, service);
    fixture_create(s, kind_endpoints, "{'metadata':{'name':'of-a-user'}}");
    fixture_advance(s, 200);
    register_webhook(s, "validating", "['endpoints']", "['DELETE']");
    fixture_delete(s, kind_service, "web");
    refuse_for(s, &a, 1000);
    assert_true(fixture_has(s, kind_endpoints, "web"));
    system_lead(s->system, false);
    system_lead(s->system, true);
    allow_for(s, &a, 1000);
    assert_false(fixture_has(s, kind_endpoints, "web"));
    assert_true(fixture_has(s, kind_endpoints, "of-a-user"));
    fixture_close(s);
}

static void endpoints_that_are_admitted_after_their_service_go(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    register_webhook(s, "validating", "['endpoints']", "['CREATE']");
    fixture_create(s, kind_service, service);
    fixture_advance(s, 200);
    assert_int_equal(a.count, 1);
    fixture_delete(s, kind_service, "web");
    allow_for(s, &a, 1000);
    assert_false(fixture_has(s, kind_endpoints, "web"));
    fixture_close(s);
}

static void a_late_deletion_leaves_a_new_service_its_endpoints(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 200);
    register_webhook(s, "validating", "['endpoints']", "['DELETE']");
    fixture_delete(s, kind_service, "web");
    refuse_for(s, &a, 1000);
    fixture_create(s, kind_service, service);
    allow_for(s, &a, 5000);
    assert_true(fixture_has(s, kind_endpoints, "web"));
    fixture_close(s);
}

static const char service_without_selector[] =
    "{'metadata':{'name':'web'},'spec':{'ports':[{'port':80}]}}";

static void a_deletion_under_review_spares_endpoints_that_a_user_has_changed(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 1000);
    register_webhook(s, "validating", "['endpoints']", "['DELETE']");
    fixture_delete(s, kind_service, "web");
    fixture_advance(s, 1000);
    assert_int_equal(a.count, 1);
    fixture_create(s, kind_service, service_without_selector);
    assert_int_equal(
        fixture_edit(s, kind_endpoints, "web", "metadata.labels", "{'of':'user'}").http, 200);
    allow_for(s, &a, 2000);
    assert_true(fixture_has(s, kind_endpoints, "web"));
    fixture_close(s);
}

static void endpoints_without_the_label_go_with_their_service(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 2000);
    assert_int_equal(
        fixture_edit(s, kind_endpoints, "web", "metadata.labels", "{'of':'user'}").http, 200);
    fixture_delete(s, kind_service, "web");
    fixture_advance(s, 2000);
    assert_false(fixture_has(s, kind_endpoints, "web"));
    fixture_close(s);
}

static void a_new_service_without_a_selector_inherits_no_endpoints(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 2000);
    register_webhook(s, "validating", "['endpoints']", "['DELETE']");
    fixture_delete(s, kind_service, "web");
    refuse_for(s, &a, 1000);
    fixture_create(s, kind_service, service_without_selector);
    allow_for(s, &a, 5000);
    assert_false(fixture_has(s, kind_endpoints, "web"));
    fixture_close(s);
}

/* A user deletes a Service and applies its manifest again before the controller has deleted the Endpoints. */
static void a_late_deletion_leaves_a_new_service_the_endpoints_of_a_user(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_service, service_without_selector);
    fixture_create(s, kind_endpoints,
                   "{'metadata':{'name':'web','managedFields':[{'manager':'kubectl','operation':"
                   "'Update','apiVersion':'v1','fieldsType':'FieldsV1','fieldsV1':{'f:subsets':{}}}"
                   "]},'subsets':[{'addresses':[{'ip':'10.1.1.1'}],'ports':[{'port':80}]}]}");
    fixture_advance(s, 2000);
    register_webhook(s, "validating", "['endpoints']", "['DELETE']");
    fixture_delete(s, kind_service, "web");
    refuse_for(s, &a, 1000);
    fixture_create(s, kind_service, service_without_selector);
    allow_for(s, &a, 5000);
    assert_true(fixture_has(s, kind_endpoints, "web"));
    fixture_close(s);
}

static long endpoints_attempts(struct fixture *s)
{
    static const char metric[] = "workqueue_adds_total{name=\"endpoints\"} ";
    buf_auto struct buf text = BUF_INIT;
    controllers_put_metrics(s->controllers, &text);
    const char *line = strstr(text.data, metric);
    assert_non_null(line);
    return strtol(line + strlen(metric), NULL, 10);
}

static void endpoints_with_a_finalizer_are_deleted_once(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create(s, kind_service, service);
    fixture_advance(s, 2000);
    assert_int_equal(
        fixture_edit(s, kind_endpoints, "web", "metadata.finalizers", "['ex.com/keep']").http, 200);
    fixture_delete(s, kind_service, "web");
    fixture_advance(s, 2000);
    assert_true(fixture_get(s, kind_endpoints, "web")->deleted_s);
    long attempts = endpoints_attempts(s);
    fixture_advance(s, 5000);
    assert_int_equal(endpoints_attempts(s), attempts);
    fixture_close(s);
}

static void a_refused_status_does_not_delay_a_rollout_that_recreates(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    fixture_create_node(s, "n1");
    fixture_create(
        s, kind_deployment,
        "{'metadata':{'name':'web'},'spec':{'replicas':1,'strategy':{'type':'Recreate'},"
        "'selector':{'matchLabels':{'app':'web'}},'template':{'metadata':{'labels':{'app':'web'}},"
        "'spec':{'containers':[{'name':'c'}]}}}}");
    fixture_run(s, 2000);
    register_webhook(s, "validating", "['deployments/status']", "['UPDATE']");
    assert_int_equal(
        fixture_edit(s, kind_deployment, "web", "spec.template.spec.containers", "[{'name':'d'}]")
            .http,
        200);
    refuse_for(s, &a, 18000);
    assert_in_range(a.total, 1, 20);
    assert_int_equal(world_count(s->world, kind_replicaset), 1);
    fixture_run(s, 100); /* The node removes the old pod. */
    refuse_for(s, &a, 500);
    assert_int_equal(world_count(s->world, kind_replicaset), 2);
    fixture_close(s);
}

static void a_ready_node_is_shown_to_webhooks_without_a_taint(void **state)
{
    (void)state;
    struct asked a;
    struct fixture *s = open_with(&a, 0);
    struct outcome o;
    register_webhook(s, "mutating", "['nodes']", "['CREATE']");
    struct command *c = fixture_command(COMMAND_CREATE, kind_node, "{'metadata':{'name':'n1'}}");
    c->status = fixture_doc("{'conditions':[{'type':'Ready','status':'True'}]}");
    send_as_client(s, c, &o);
    assert_int_equal(a.count, 1);
    assert_int_equal(doc_path(a.held[0]->next->body, "spec.taints").count, 0);
    allow_for(s, &a, 100);
    fixture_close(s);
}

/* A follower runs no controllers while it folds the deletion. */
static void a_new_leader_deletes_a_users_endpoints_of_a_deleted_service(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_service, service_without_selector);
    fixture_create(s, kind_endpoints, "{'metadata':{'name':'web'}}");
    fixture_create(s, kind_endpoints, "{'metadata':{'name':'alone'}}");
    fixture_advance(s, 2000);
    controllers_stop(s->controllers);
    fixture_delete(s, kind_service, "web");
    fixture_fail_over(s);
    fixture_advance(s, 2000);
    assert_false(fixture_has(s, kind_endpoints, "web"));
    assert_true(fixture_has(s, kind_endpoints, "alone"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_garbage_collector_backs_off_and_says_why),
        cmocka_unit_test(a_refused_scale_down_backs_off),
        cmocka_unit_test(the_deletion_of_a_namespace_backs_off),
        cmocka_unit_test(a_refusal_about_a_custom_object_has_its_event),
        cmocka_unit_test(the_deletion_of_a_definition_backs_off),
        cmocka_unit_test(a_webhook_gets_the_pods_of_a_controller_in_portions),
        cmocka_unit_test(the_removal_that_a_node_reports_once_outlasts_refusals),
        cmocka_unit_test(a_denial_with_the_code_of_a_conflict_is_no_lost_race),
        cmocka_unit_test(a_denial_with_the_code_of_an_overload_is_a_refusal),
        cmocka_unit_test(a_removal_outlasts_changes_of_its_pod),
        cmocka_unit_test(what_a_late_rule_changes_is_validated_again),
        cmocka_unit_test(a_new_leader_deletes_the_endpoints_that_were_refused),
        cmocka_unit_test(endpoints_that_are_admitted_after_their_service_go),
        cmocka_unit_test(a_late_deletion_leaves_a_new_service_its_endpoints),
        cmocka_unit_test(a_deletion_under_review_spares_endpoints_that_a_user_has_changed),
        cmocka_unit_test(endpoints_without_the_label_go_with_their_service),
        cmocka_unit_test(a_new_service_without_a_selector_inherits_no_endpoints),
        cmocka_unit_test(a_late_deletion_leaves_a_new_service_the_endpoints_of_a_user),
        cmocka_unit_test(endpoints_with_a_finalizer_are_deleted_once),
        cmocka_unit_test(a_refused_status_does_not_delay_a_rollout_that_recreates),
        cmocka_unit_test(a_ready_node_is_shown_to_webhooks_without_a_taint),
        cmocka_unit_test(a_new_leader_deletes_a_users_endpoints_of_a_deleted_service),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
