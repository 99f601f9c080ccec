/* The counted work of the scheduler's turns, and of one change in a small and in a large cluster. */
#include "actors/scheduler_fixture.h"

enum { TURN_MAX = 2 * SYSTEM_TURN_COST };

#define NODE                                                                                       \
    "'status':{'conditions':[{'type':'Ready','status':'True'}],'allocatable':{'cpu':'4','pods':'"  \
    "110'}}"
#define CONTAINERS "'containers':[{'name':'c','image':'i'}]"

/* The controllers are stopped, so that their work is not counted. */
static struct sched_fixture open_alone(void)
{
    struct sched_fixture p = sched_open();
    controllers_stop(p.fixture->controllers);
    return p;
}

static void send_objects(struct sched_fixture *p, const struct kind *kind, unsigned first,
                         unsigned count, const char *fields)
{
    for (unsigned i = first; i < first + count; i++) {
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'o%u','labels':{'app':'a'}},%s}", i, fields);
        system_send(p->fixture->system, fixture_command(COMMAND_CREATE, kind, text));
    }
    fixture_settle(p->fixture);
}

static void create_budget(struct sched_fixture *p)
{
    fixture_create(p->fixture, kind_pdb,
                   "{'metadata':{'name':'all'},'spec':{'selector':{'matchLabels':{'app':'a'}}}}");
    fixture_settle(p->fixture);
}

static void a_new_leader_reads_and_ranks_many_nodes_in_short_turns(void **state)
{
    (void)state;
    struct sched_fixture p = open_alone();
    send_objects(&p, kind_node, 0, 40000, NODE);
    assert_non_null(world_first(p.fixture->world, kind_node, NULL)); /* This sorts the nodes. */
    p.fixture->longest_turn = 0;
    sched_fail_over(&p);
    sched_create_cpu_pod(&p, "small", "1", NULL);
    sched_create_cpu_pod(&p, "large", "5", NULL);
    fixture_advance(p.fixture, 500);
    assert_string_not_equal(sched_node_of(&p, "small"), "");
    sched_assert_waits(&p, "large", "0/40000 nodes are available: 40000 Insufficient cpu.");
    print_message("longest turn: %llu\n", (unsigned long long)p.fixture->longest_turn);
    assert_in_range(p.fixture->longest_turn, 0, TURN_MAX);
    fixture_free(p.fixture);
}

/* The budget allows one disruption, so each replacement changes its allowance twice. */
static uint64_t cost_of_replacing_a_pod(unsigned pods)
{
    enum { ROUNDS = 50 };
    struct sched_fixture p = open_alone();
    fixture_create(p.fixture, kind_priorityclass, "{'metadata':{'name':'high'},'value':10}");
    send_objects(&p, kind_node, 0, pods / 10, NODE);
    send_objects(&p, kind_pod, 0, pods, "'spec':{" CONTAINERS "}");
    sched_create_cpu_pod(&p, "preemptor", "5", "'priorityClassName':'high'");
    fixture_advance(p.fixture, 100);
    p.fixture->longest_fold = p.fixture->longest_turn = 0;
    create_budget(&p);
    assert_in_range(p.fixture->longest_fold, 0, WORK_PER_MS);
    assert_in_range(p.fixture->longest_turn, 0, TURN_MAX);
    mem_auto char *status = mem_printf("{'disruptionsAllowed':1,'desiredHealthy':%u}", pods - 1);
    fixture_set_status(p.fixture, kind_pdb, "all", status);
    uint64_t before = work_done();
    for (unsigned i = 0; i < ROUNDS; i++) {
        mem_auto char *name = mem_printf("o%u", i);
        struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, name);
        c->grace_s = 0;
        fixture_send(p.fixture, c);
        send_objects(&p, kind_pod, pods + i, 1, "'spec':{" CONTAINERS "}");
    }
    uint64_t cost = (work_done() - before) / ROUNDS;
    assert_int_equal(scheduler_pending(p.scheduler), 1);
    sched_close(&p);
    return cost;
}

static uint64_t cost_of_changing_a_claim(unsigned pods)
{
    struct sched_fixture p = open_alone();
    fixture_create(p.fixture, kind_storageclass,
                   "{'metadata':{'name':'slow'},'provisioner':'example.com/"
                   "slow','volumeBindingMode':'WaitForFirstConsumer'}");
    send_objects(&p, kind_node, 0, pods / 10, NODE);
    send_objects(&p, kind_pvc, 0, pods,
                 "'spec':{'storageClassName':'slow','resources':{'requests':{'storage':'1Gi'}}}");
    for (unsigned i = 0; i < pods; i++) {
        mem_auto char *spec =
            mem_printf("'spec':{" CONTAINERS
                       ",'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'o%u'}}]}",
                       i);
        send_objects(&p, kind_pod, i, 1, spec);
    }
    list_each(it, &p.scheduler->queue.claiming) pods--;
    assert_int_equal(pods, 0);
    uint64_t before = work_done();
    fixture_edit(p.fixture, kind_pvc, "o7", "metadata.labels", "{}");
    fixture_settle(p.fixture);
    uint64_t cost = work_done() - before;
    fixture_free(p.fixture);
    return cost;
}

static uint64_t cost_of_sharing_an_exclusive_claim(unsigned pods)
{
    static const char spec[] =
        "'spec':{" CONTAINERS
        ",'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'o0'}}]}";
    struct sched_fixture p = open_alone();
    fixture_create(p.fixture, kind_storageclass,
                   "{'metadata':{'name':'slow'},'provisioner':'example.com/slow',"
                   "'volumeBindingMode':'WaitForFirstConsumer'}");
    send_objects(&p, kind_pvc, 0, 1,
                 "'spec':{'storageClassName':'slow','accessModes':['ReadWriteOncePod']}");
    send_objects(&p, kind_pod, 0, pods, spec);
    uint64_t before = work_done();
    send_objects(&p, kind_pod, pods, 10, spec);
    uint64_t cost = work_done() - before;
    /* From here on, the oldest pod holds the claim while it waits for the volume. */
    send_objects(&p, kind_node, 0, 1, NODE);
    fixture_advance(p.fixture, 5000);
    const struct list *claiming = &p.scheduler->queue.claiming;
    assert_true(!list_empty(claiming) && claiming->next == claiming->prev);
    before = work_done();
    send_objects(&p, kind_pod, pods + 10, 10, spec);
    cost += work_done() - before;
    fixture_free(p.fixture);
    return cost / 20;
}

/* The first budgets build the index of labels. A budget without a selector covers no pods. */
static uint64_t cost_of_two_small_budgets(unsigned pods)
{
    enum { ROUNDS = 20 };
    struct sched_fixture p = open_alone();
    const struct kind *budgets = kind_pdb;
    send_objects(&p, kind_node, 0, pods / 10, NODE);
    send_objects(&p, kind_pod, 0, pods, "'spec':{" CONTAINERS "}");
    assert_non_null(world_first(p.fixture->world, kind_pod, NULL)); /* This sorts the pods. */
    p.fixture->has_short_turns = true;
    p.fixture->longest_turn = 0;
    uint64_t before = 0;
    for (unsigned i = 1; i <= 2 * ROUNDS; i++) {
        send_objects(&p, budgets, i, 1, "'spec':{'selector':{'matchLabels':{'app':'b'}}}");
        send_objects(&p, budgets, 0, 1, "'spec':{}");
        fixture_delete(p.fixture, budgets, "o0");
        fixture_settle(p.fixture);
        if (i == ROUNDS) before = work_done();
    }
    uint64_t cost = (work_done() - before) / ROUNDS;
    assert_in_range(p.fixture->longest_turn, 0, WORK_PER_MS / 4);
    sched_close(&p);
    return cost;
}

static void assert_constant(const char *change, uint64_t (*cost)(unsigned), unsigned pods)
{
    unsigned long long small = cost(pods), large = cost(10 * pods);
    print_message("%s: %llu with %u pods, %llu with %u\n", change, small, pods, large, 10 * pods);
    assert_in_range(large, 0, 2 * small);
}

static void one_change_costs_the_same_among_ten_times_as_many_pods(void **state)
{
    (void)state;
    assert_constant("replacing a pod", cost_of_replacing_a_pod, 500);
    assert_constant("changing a claim", cost_of_changing_a_claim, 200);
}

static void a_budget_costs_only_its_own_pods(void **state)
{
    (void)state;
    assert_constant("two budgets", cost_of_two_small_budgets, 500);
}

static void the_holder_of_a_claim_is_found_without_reading_all_users(void **state)
{
    (void)state;
    assert_constant("another user", cost_of_sharing_an_exclusive_claim, 200);
}

static void the_indexes_stay_right_if_every_step_ends_the_turn(void **state)
{
    (void)state;
    struct sched_fixture p = open_alone();
    struct fixture *f = p.fixture;
    f->has_short_turns = true;
    fixture_create(f, kind_priorityclass, "{'metadata':{'name':'high'},'value':10}");
    for (unsigned i = 0; i < 1000; i++) {
        const struct kind *kinds[] = {kind_pod, kind_pod, kind_node, kind_pdb};
        const char *const fields[] = {
            "'spec':{'containers':[{'name':'c','resources':{'requests':{'cpu':'1'}}}]}",
            "'spec':{'priorityClassName':'high','containers':[{'name':'c','resources':{'requests':{"
            "'cpu':'3'}}}]}",
            NODE, "'spec':{'selector':{'matchLabels':{'app':'a'}}}"};
        unsigned which = fixture_random64(f) % 4,
                 number = fixture_random64(f) % (which < 2 ? 150 : 20);
        mem_auto char *name = mem_printf("o%u", number);
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'%s','labels':{'app':'a'}},%s}", name, fields[which]);
        struct command *c = fixture_has(f, kinds[which], name)
                                ? fixture_command_on(COMMAND_DELETE, kinds[which], name)
                                : fixture_command(COMMAND_CREATE, kinds[which], text);
        c->grace_s = 0;
        system_send(f->system, c);
        fixture_advance(f, 10);
        if (i % 50 < 49) continue;
        fixture_settle(f);
        audit(p.scheduler, f->world);
        if (i % 200 != 149) continue;
        /* The next changes arrive while the new scheduler receives the existing objects. */
        scheduler_free(p.scheduler);
        p.scheduler = f->scheduler = scheduler_start(f->system, LEAST_ALLOCATED);
    }
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_leader_reads_and_ranks_many_nodes_in_short_turns),
        cmocka_unit_test(one_change_costs_the_same_among_ten_times_as_many_pods),
        cmocka_unit_test(a_budget_costs_only_its_own_pods),
        cmocka_unit_test(the_holder_of_a_claim_is_found_without_reading_all_users),
        cmocka_unit_test(the_indexes_stay_right_if_every_step_ends_the_turn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
