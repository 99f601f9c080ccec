/* Controllers of a new leader, which gets the pods one at a time. */
#include "actors/admission/admission.h"
#include "actors/admission/quotas/quota.h"
#include "actors/controllers/deployment_fixture.h"

static struct fixture *begin(const char *spec)
{
    struct fixture *s = fixture_open_as(NULL, &(struct system_options){.catch_up_objects = 1});
    fixture_create_node(s, "n1");
    deploy(s, "one", spec);
    fixture_run(s, 1000);
    assert_int_equal(fixture_count_pods(s, NULL, true), 5);
    return s;
}

static void lose_lead(struct fixture *s)
{
    system_lead(s->system, false);
    fixture_commit(s);
    assert_true(system_is_idle(s->system));
    controllers_stop(s->controllers);
}

static void take_lead(struct fixture *s)
{
    system_lead(s->system, true);
    controllers_start(s->controllers);
}

static void the_lead_is_lost_and_taken_again_before_all_pods_are_known(void **state)
{
    (void)state;
    struct fixture *s = begin("'replicas':5");
    for (int turns = 0; turns < 8; turns++) {
        lose_lead(s);
        take_lead(s);
        for (int i = 0; i < turns; i++) fixture_turn(s);
    }
    uint64_t before = s->world->revision;
    fixture_settle(s);
    fixture_run(s, 1000);
    assert_int_equal(fixture_count_pods(s, NULL, false), 5);
    assert_int_equal(s->world->revision, before);
    assert_int_equal(fixture_delete(s, kind_replicaset, set_with(s, "one")->id->name).http, 200);
    fixture_run(s, 1000);
    assert_int_equal(fixture_count_pods(s, NULL, true), 5);
    fixture_close(s);
}

static void recreate_waits_for_old_pods_that_are_not_known_yet(void **state)
{
    (void)state;
    struct fixture *s = begin("'replicas':5,'strategy':{'type':'Recreate'}");
    fixture_create(s, kind_pod, "{'metadata':{'name':'a'}}"); /* known before the old ones */
    fixture_create(s, kind_pod, "{'metadata':{'name':'b'}}");
    s->dead[0] = "n1"; /* old pods do not end */
    deploy_image(s, "two");
    fixture_run(s, 1000);
    lose_lead(s);
    take_lead(s);
    fixture_run(s, 1000);
    assert_null(set_with(s, "two"));
    s->dead[0] = NULL;
    fixture_run(s, 1000);
    assert_int_equal(size_of(s, "two"), 5);
    fixture_close(s);
}

static void a_follower_counts_quotas_without_their_controller(void **state)
{
    (void)state;
    struct fixture *s = begin("'replicas':5");
    fixture_create(s, kind_quota, "{'metadata':{'name':'q'},'spec':{'hard':{'pods':'9'}}}");
    lose_lead(s);
    assert_null(admission_quotas(s->world->admission)->observer);
    system_lead(s->system, true);
    fixture_create(s, kind_pod, "{'metadata':{'name':'a'}}");
    controllers_start(s->controllers);
    fixture_run(s, 1000);
    assert_true(mp_is(status_path(fixture_get(s, kind_quota, "q")->status, "used.pods"), "6"));
    fixture_close(s);
}

struct pod_counter {
    struct subscriber subscriber;
    int pods;
};

static void pod_counter_changed(struct subscriber *sub, const struct change *c)
{
    if (change_object(c)->id->kind == kind_pod)
        container_of(sub, struct pod_counter, subscriber)->pods += !c->before - !c->after;
}

static void an_urgent_subscriber_leads_before_the_others_get_any_pod(void **state)
{
    (void)state;
    struct fixture *s = begin("'replicas':5");
    struct pod_counter other = {.subscriber = {.changed = pod_counter_changed, .takes = "pods"}},
                       urgent = other;
    urgent.subscriber.is_urgent = true;
    world_subscribe(s->world, &other.subscriber);
    world_subscribe(s->world, &urgent.subscriber);
    world_catch_up(s->world, 1);
    /* This name comes before the pod that has just been delivered. */
    fixture_create(s, kind_pod, "{'metadata':{'name':'a'}}");
    assert_true(urgent.subscriber.behind);
    while (!urgent.subscriber.leads) {
        assert_int_equal(other.pods, 0);
        fixture_turn(s);
    }
    assert_int_equal(urgent.pods, 6);
    assert_false(other.subscriber.leads);
    fixture_run(s, 1000);
    assert_true(other.subscriber.leads);
    assert_int_equal(other.pods, 6);
    assert_int_equal(urgent.pods, 6);
    list_remove(&other.subscriber.link);
    list_remove(&urgent.subscriber.link);
    fixture_close(s);
}

struct endless_worker {
    struct subscriber subscriber;
    struct system *system;
    unsigned steps; /* The steps in the last turn. */
};

static void endless_worker_changed(struct subscriber *sub, const struct change *c)
{
    (void)sub, (void)c;
}

static void endless_worker_turn(struct subscriber *sub, uint64_t now_ms)
{
    (void)now_ms;
    struct endless_worker *w = container_of(sub, struct endless_worker, subscriber);
    for (w->steps = 0; !system_turn_is_over(w->system); w->steps++) work_add(WORK_PER_US);
}

static void the_others_do_little_while_an_urgent_subscriber_is_behind(void **state)
{
    (void)state;
    struct fixture *s = begin("'replicas':5");
    struct pod_counter urgent = {
        .subscriber = {.changed = pod_counter_changed, .takes = "pods", .is_urgent = true}};
    struct endless_worker other = {
        .subscriber = {.changed = endless_worker_changed, .turn = endless_worker_turn},
        .system = s->system};
    world_subscribe(s->world, &other.subscriber);
    world_subscribe(s->world, &urgent.subscriber);
    fixture_turn(s);
    fixture_turn(s);
    assert_true(urgent.subscriber.behind);
    unsigned few = other.steps;
    while (!urgent.subscriber.leads) fixture_turn(s);
    fixture_turn(s);
    assert_in_range(few, 1, other.steps / 10);
    list_remove(&other.subscriber.link);
    list_remove(&urgent.subscriber.link);
    fixture_close(s);
}

static void serve(struct fixture *s, const char *name)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s','labels':{'app':'db'}},"
                                     "'spec':{'nodeName':'n1','containers':[{'name':'c'}]}}",
                                     name);
    fixture_create(s, kind_pod, text);
}

static void remove_pod(struct fixture *s, const char *name)
{
    assert_int_equal(fixture_delete(s, kind_pod, name).http, 200);
    struct command *c = fixture_command_on(COMMAND_CONFIRM_GONE, kind_pod, name);
    c->who = istr_of("system:node:n1");
    assert_int_equal(fixture_send(s, c).http, 200);
    assert_false(fixture_has(s, kind_pod, name));
}

/* Services and budgets look for their pods when they come. */
static void pods_that_go_before_they_are_known_are_not_counted(void **state)
{
    (void)state;
    struct fixture *s = begin("'replicas':5");
    for (char name[] = "a"; *name <= 'v'; ++*name) serve(s, name);
    serve(s, "x");
    serve(s, "y");
    fixture_run(s, 1000);
    lose_lead(s);
    take_lead(s);
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'db'},'spec':{'selector':{'app':'db'},"
                   "'ports':[{'port':80}]}}");
    fixture_create(s, kind_pdb,
                   "{'metadata':{'name':'db'},'spec':{'minAvailable':1,"
                   "'selector':{'matchLabels':{'app':'db'}}}}");
    remove_pod(s, "y");
    assert_true(world_is_catching_up(s->world));
    fixture_run(s, 2000);
    struct mp subsets = doc_path(fixture_get(s, kind_endpoints, "db")->body, "subsets");
    assert_int_equal(mp_get(mp_at(subsets, 0), "addresses").count, 23);
    assert_int_equal(fixture_status(fixture_get(s, kind_pdb, "db"), "currentHealthy"), 23);
    fixture_close(s);
}

/* What a custom object owns is deleted only while its kind is known. */
static void a_definition_waits_for_the_collector(void **state)
{
    (void)state;
    struct fixture *s = begin("'replicas':5");
    fixture_create(
        s, kind_crd,
        "{'metadata':{'name':'crons.example.com'},'spec':{'group':'example.com','scope':"
        "'Namespaced','names':{'plural':'crons','singular':'cron','kind':'Cron',"
        "'listKind':'CronList'},'versions':[{'name':'v1','served':true,'storage':true}]}}");
    fixture_advance(s, 50);
    const struct kind *kind = kind_by_key(STR("crons.example.com"));
    fixture_create(s, kind, "{'metadata':{'name':'x'}}");
    char uid[UID_TEXT], name[8];
    uid_text(&fixture_get(s, kind, "x")->id->uid, uid);
    mem_auto char *owned = mem_printf("{'metadata':{'name':'z','ownerReferences':[{'apiVersion':"
                                      "'example.com/v1','kind':'Cron','name':'x','uid':'%s'}]}}",
                                      uid);
    fixture_create(s, kind_pod, owned);
    for (int i = 0; i < 100; i++) {
        snprintf(name, sizeof name, "a%d", i);
        serve(s, name);
    }
    lose_lead(s);
    take_lead(s);
    assert_int_equal(fixture_delete(s, kind_crd, "crons.example.com").http, 200);
    fixture_run(s, 5000);
    assert_false(fixture_has(s, kind_crd, "crons.example.com"));
    assert_false(fixture_has(s, kind_pod, "z"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_urgent_subscriber_leads_before_the_others_get_any_pod),
        cmocka_unit_test(the_others_do_little_while_an_urgent_subscriber_is_behind),
        cmocka_unit_test(the_lead_is_lost_and_taken_again_before_all_pods_are_known),
        cmocka_unit_test(recreate_waits_for_old_pods_that_are_not_known_yet),
        cmocka_unit_test(a_follower_counts_quotas_without_their_controller),
        cmocka_unit_test(pods_that_go_before_they_are_known_are_not_counted),
        cmocka_unit_test(a_definition_waits_for_the_collector),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
