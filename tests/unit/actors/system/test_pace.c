/* Controllers wait for timers only under load, and then for a limited time. */
#include "actors/controllers/deployment_fixture.h"
#include "actors/load.h"

struct counted {
    struct subscriber subscriber;
    struct fixture *fixture;
    unsigned changes[256]; /* The index is that of the kind. */
};

static void count_change(struct subscriber *s, const struct change *c)
{
    const struct kind *kind = (c->after ? c->after : c->before)->id->kind;
    container_of(s, struct counted, subscriber)->changes[kind->index]++;
}

static struct fixture *open_counted(struct counted *c)
{
    *c =
        (struct counted){{.name = "count", .changed = count_change}, .fixture = fixture_open(NULL)};
    fixture_create_node(c->fixture, "n1");
    fixture_advance(c->fixture, 1000);
    world_subscribe(c->fixture->world, &c->subscriber);
    return c->fixture;
}

static void create_service(struct fixture *s)
{
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'web'},'spec':{'type':'ClusterIP','selector':{'app':'web'},"
                   "'ports':[{'port':80,'targetPort':80,'protocol':'TCP'}]}}");
}

/* Lets controllers and nodes work while the clock stands still. */
static void run_without_timers(struct fixture *s)
{
    uint64_t revision;
    do {
        revision = s->world->revision;
        fixture_settle(s);
        fixture_simulate_nodes(s);
        fixture_settle(s);
    } while (revision != s->world->revision);
}

static void assert_rolled_out(struct fixture *s, int64_t replicas)
{
    assert_int_equal(fixture_status(web(s), "observedGeneration"), web(s)->generation);
    assert_int_equal(fixture_status(web(s), "replicas"), replicas);
    assert_int_equal(fixture_status(web(s), "updatedReplicas"), replicas);
    assert_int_equal(fixture_status(web(s), "availableReplicas"), replicas);
    assert_string_equal(condition_of(web(s), "Progressing"), "True/NewReplicaSetAvailable");
}

static void assert_serves_from(struct fixture *s, const char *image)
{
    struct mp subsets = doc_path(fixture_get(s, kind_endpoints, "web")->body, "subsets");
    struct mp address = mp_at(mp_get(mp_at(subsets, 0), "addresses"), 0);
    assert_non_null(
        strstr(istr_get(mp_str(mp_path(address, "targetRef.name"))), set_with(s, image)->id->name));
}

static void a_small_rollout_waits_for_no_timer(void **state)
{
    (void)state;
    static const char *const specs[] = {"'replicas':2",
                                        "'replicas':2,'strategy':{'type':'Recreate'}"};
    for (size_t i = 0; i < COUNT_OF(specs); i++) {
        struct counted c;
        struct fixture *s = open_counted(&c);
        deploy(s, "v1", specs[i]);
        create_service(s);
        run_without_timers(s);
        assert_serves_from(s, "v1");
        deploy_image(s, "v2");
        run_without_timers(s);
        assert_rolled_out(s, 2);
        assert_serves_from(s, "v2");
        fixture_close(s);
    }
}

static void under_load_a_quick_application_gets_one_write_of_each_kind(void **state)
{
    (void)state;
    struct counted c;
    struct fixture *s = open_counted(&c);
    load_make_busy(s);
    deploy(s, "v1", "'replicas':10");
    create_service(s);
    run_without_timers(s);
    assert_rolled_out(s, 10);
    assert_serves_from(s, "v1");
    fixture_advance(s, 2000);
    assert_int_equal(c.changes[kind_deployment->index], 2);
    assert_int_equal(c.changes[kind_replicaset->index], 2);
    assert_int_equal(c.changes[kind_endpoints->index], 1);
    assert_int_equal(c.changes[kind_endpointslice->index], 1);
    load_make_busy(s);
    deploy_image(s, "v2");
    run_without_timers(s);
    assert_rolled_out(s, 10);
    fixture_close(s);
}

static void under_load_pods_that_do_not_start_are_reported_in_time(void **state)
{
    (void)state;
    struct counted c;
    struct fixture *s = open_counted(&c);
    load_make_busy(s);
    deploy(s, "v1", "'replicas':3");
    create_service(s);
    fixture_advance(s, PACE_HOLD_MS + 100);
    assert_true(pace_is_busy(s->system, s->now_ms));
    assert_int_equal(fixture_status(web(s), "replicas"), 3);
    assert_int_equal(fixture_status(web(s), "unavailableReplicas"), 3);
    assert_true(fixture_has(s, kind_endpoints, "web"));
    fixture_close(s);
}

static void under_load_a_status_does_not_wait_for_terminating_pods(void **state)
{
    (void)state;
    struct counted c;
    struct fixture *s = open_counted(&c);
    deploy(s, "v1", "'replicas':3");
    run_without_timers(s);
    load_make_busy(s);
    deploy_edit(s, "spec.replicas", "1");
    fixture_settle(s);
    assert_int_equal(fixture_status(web(s), "terminatingReplicas"), 2);
    fixture_close(s);
}

/* The load ends at various times, so that either status can be the first to stop waiting. */
static void under_load_a_stuck_rollback_exceeds_its_deadline(void **state)
{
    (void)state;
    for (uint64_t delay_ms = 0; delay_ms < 500; delay_ms += 50) {
        struct counted c;
        struct fixture *s = open_counted(&c);
        deploy(s, "v1", "'replicas':3,'progressDeadlineSeconds':2");
        run_without_timers(s);
        deploy_image(s, "v2");
        run_without_timers(s);
        load_make_busy(s);
        fixture_advance(s, delay_ms);
        deploy_image(s, "v1");
        fixture_settle(s);
        while (pace_is_busy(s->system, s->now_ms)) fixture_advance(s, 10);
        for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
            if (!a->object->node) fixture_bind_pod(s, a->object);
        fixture_advance(s, 5000);
        assert_string_equal(condition_of(web(s), "Progressing"), "False/ProgressDeadlineExceeded");
        fixture_close(s);
    }
}

static void under_load_a_quick_rollback_names_its_replica_set(void **state)
{
    (void)state;
    struct counted c;
    struct fixture *s = open_counted(&c);
    deploy(s, "v1", "'replicas':1");
    run_without_timers(s);
    deploy_image(s, "v2");
    run_without_timers(s);
    load_make_busy(s);
    deploy_image(s, "v1");
    run_without_timers(s);
    assert_rolled_out(s, 1);
    struct mp message = mp_get(status_condition(web(s)->status, "Progressing"), "message");
    assert_non_null(strstr(istr_get(mp_str(message)), set_with(s, "v1")->id->name));
    fixture_close(s);
}

static void a_flapping_pod_is_paced_in_a_quiet_cluster(void **state)
{
    (void)state;
    enum { SECONDS = 10 };
    struct counted c;
    struct fixture *s = open_counted(&c);
    deploy(s, "v1", "'replicas':1");
    create_service(s);
    run_without_timers(s);
    istr pod = istr_get(actor_name(world_first(s->world, kind_pod, NULL)));
    for (int i = 0; i < SECONDS * 20; i++) {
        fixture_set_status(s, kind_pod, pod, "{'phase':'Running','podIP':'10.0.0.1'}");
        fixture_advance(s, 20);
        run_without_timers(s);
        fixture_advance(s, 30);
        assert_false(pace_is_busy(s->system, s->now_ms));
    }
    assert_in_range(c.changes[kind_endpoints->index], 1, PACE_OBJECT_BURST + SECONDS * 2 + 1);
    assert_in_range(c.changes[kind_replicaset->index], 1, PACE_OBJECT_BURST + SECONDS * 10 + 1);
    fixture_advance(s, 1000);
    assert_serves_from(s, "v1");
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_small_rollout_waits_for_no_timer),
        cmocka_unit_test(under_load_a_quick_application_gets_one_write_of_each_kind),
        cmocka_unit_test(under_load_pods_that_do_not_start_are_reported_in_time),
        cmocka_unit_test(under_load_a_status_does_not_wait_for_terminating_pods),
        cmocka_unit_test(under_load_a_stuck_rollback_exceeds_its_deadline),
        cmocka_unit_test(under_load_a_quick_rollback_names_its_replica_set),
        cmocka_unit_test(a_flapping_pod_is_paced_in_a_quiet_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
