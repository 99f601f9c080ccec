/* Pods of clients get their nodes in the events that create them. */
#include "actors/scheduler_fixture.h"
#include "proto/log/entry_bases.h"

#define ROOM    "'cpu':'4','memory':'8Gi','pods':'110'"
#define ONE_CPU "'containers':[{'name':'c','image':'i','resources':{'requests':{'cpu':'1'}}}]"

static void send_pod(struct sched_fixture *p, const char *name, const char *spec, struct outcome *o)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'spec':{%s}}", name, spec);
    struct command *c = fixture_command(COMMAND_CREATE, kind_pod, text);
    c->api_version = "v1";
    c->done = o ? fixture_record : NULL;
    c->data = o;
    system_send(p->fixture->system, c);
}

static int print_pod_event(void *out, const struct entry_head *head, const struct txn *txn,
                           uint64_t revision, const struct event *e)
{
    (void)head, (void)revision;
    if (e->kind != kind_pod) return 0;
    buf_printf(out, "%s %.*s by %.*s", event_type_name(e->type), STR_ARGS(e->name),
               STR_ARGS(txn->user));
    if (e->placed_by.p)
        buf_printf(out, ", on %.*s by %.*s", STR_ARGS(e->node), STR_ARGS(e->placed_by));
    buf_putc(out, ';');
    return 0;
}

static void assert_log(struct sched_fixture *p, const char *wanted)
{
    buf_auto struct buf lines = BUF_INIT;
    const struct buf *log = &p->fixture->log;
    uint64_t n;
    for (size_t at = 0; at < log->len; at += sizeof n + n) {
        memcpy(&n, log->data + at, sizeof n);
        assert_int_equal(entry_find_with((struct str){log->data + at + sizeof n, n},
                                         &deltas_as_empty, NULL, print_pod_event, &lines, NULL),
                         0);
    }
    assert_string_equal(lines.len ? lines.data : "", wanted);
}

static struct sched_fixture with_one_node(void)
{
    struct sched_fixture p = sched_open();
    sched_create_node(&p, "n1", ROOM, NULL, NULL);
    sched_advance(&p, 20);
    return p;
}

static void one_event_makes_what_a_binding_would(void **state)
{
    (void)state;
    struct sched_fixture p = with_one_node();
    send_pod(&p, "a", ONE_CPU, NULL);
    sched_create_cpu_pod(&p, "b", "1", NULL); /* as a controller does it */
    sched_advance(&p, 50);
    assert_log(&p, "Created a by tester, on n1 by system:kube-scheduler;Created b by tester;Bound "
                   "b by system:kube-scheduler;");
    struct object *a = fixture_get(p.fixture, kind_pod, "a"),
                  *b = fixture_get(p.fixture, kind_pod, "b");
    struct doc *bound = status_whole(b->status);
    assert_true(status_condition_is_true(a->status, "PodScheduled"));
    assert_true(status_same(a->status, bound));
    doc_unref(bound);
    assert_int_equal(sched_count_events(&p, "a", "Scheduled"), 1);
    assert_int_equal(p.scheduler->counts.bound, 2);
    sched_close(&p);
}

static void not_before_all_masters_know_the_format(void **state)
{
    (void)state;
    struct sched_fixture p = with_one_node();
    system_set_supported_level(p.fixture->system, feature_level(FEATURE_PLACED_PODS) - 1);
    p.fixture->world->format = feature_level(FEATURE_PLACED_PODS) - 1;
    send_pod(&p, "a", ONE_CPU, NULL);
    sched_advance(&p, 50);
    assert_log(&p, "Created a by tester;Bound a by system:kube-scheduler;");
    sched_close(&p);
}

static void others_are_left_to_the_queue_or_to_their_scheduler(void **state)
{
    (void)state;
    static const char *const specs[] = {
        ONE_CPU ",'schedulerName':'other'",
        ONE_CPU ",'schedulingGates':[{'name':'g'}]",
        ONE_CPU ",'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'c'}}]",
        ONE_CPU ",'nodeSelector':{'disk':'ssd'}",
    };
    for (size_t i = 0; i < sizeof specs / sizeof *specs; i++) {
        struct sched_fixture p = with_one_node();
        send_pod(&p, "a", specs[i], NULL);
        fixture_turn(p.fixture);
        assert_log(&p, "Created a by tester;");
        assert_null(fixture_get(p.fixture, kind_pod, "a")->node);
        sched_close(&p);
    }
}

static void pods_of_one_entry_do_not_overfill_a_node(void **state)
{
    (void)state;
    struct sched_fixture p = with_one_node();
    const char *const names[] = {"a", "b", "c", "d", "e"};
    for (int i = 0; i < 5; i++) send_pod(&p, names[i], ONE_CPU, NULL);
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "d"), "n1");
    sched_assert_waits(&p, "e", "0/1 nodes are available: 1 Insufficient cpu.");
    sched_close(&p);
}

static void a_pod_that_waits_gets_free_room_before_a_new_one(void **state)
{
    (void)state;
    struct sched_fixture p = with_one_node();
    sched_create_cpu_pod(&p, "old", "4", NULL);
    sched_create_cpu_pod(&p, "waits", "4", NULL);
    sched_advance(&p, 2000);
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, "old");
    c->grace_s = 0;
    fixture_send(p.fixture, c);
    send_pod(&p, "new", ONE_CPU, NULL);
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "waits"), "n1");
    assert_null(fixture_get(p.fixture, kind_pod, "new")->node);
    sched_close(&p);
}

static void a_lost_entry_gives_the_room_back(void **state)
{
    (void)state;
    struct sched_fixture p = with_one_node();
    struct outcome in_flight = {0}, open = {0};
    p.fixture->slow = true;
    send_pod(&p, "a", ONE_CPU, &in_flight);
    fixture_turn(p.fixture);
    send_pod(&p, "b", ONE_CPU, &open);
    assert_int_equal(p.scheduler->placer.nodes.rows[0].pods, 2);
    p.fixture->flying = p.fixture->slow = false;
    system_lead(p.fixture->system, false);
    system_proposed(p.fixture->system, E_UNKNOWN);
    assert_int_equal(in_flight.http, 504);
    assert_int_equal(open.http, 503);
    assert_int_equal(p.scheduler->placer.nodes.rows[0].pods, 0);
    assert_int_equal(p.scheduler->counts.bound, 0);
    sched_close(&p);
}

static void both_ways_give_a_pod_the_zone_of_its_node(void **state)
{
    (void)state;
    struct sched_fixture p = with_one_node();
    fixture_edit(p.fixture, kind_node, "n1", "metadata.labels",
                 "{'topology.kubernetes.io/zone':'z'}");
    send_pod(&p, "a", ONE_CPU, NULL);
    sched_create_cpu_pod(&p, "b", "1", NULL);
    sched_advance(&p, 50);
    assert_log(&p, "Created a by tester, on n1 by system:kube-scheduler;Created b by tester;"
                   "Updated b by system:kube-scheduler;Bound b by system:kube-scheduler;");
    for (struct actor *a = world_first(p.fixture->world, kind_pod, NULL); a;
         a = world_next(a, NULL))
        assert_true(mp_is(mp_get(object_labels(a->object), "topology.kubernetes.io/zone"), "z"));
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_event_makes_what_a_binding_would),
        cmocka_unit_test(not_before_all_masters_know_the_format),
        cmocka_unit_test(others_are_left_to_the_queue_or_to_their_scheduler),
        cmocka_unit_test(pods_of_one_entry_do_not_overfill_a_node),
        cmocka_unit_test(a_pod_that_waits_gets_free_room_before_a_new_one),
        cmocka_unit_test(a_lost_entry_gives_the_room_back),
        cmocka_unit_test(both_ways_give_a_pod_the_zone_of_its_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
