/* The counted work of the controllers of ReplicaSets, Deployments and CronJobs and of the garbage collector. Each test
 * runs one scenario at two sizes. */
#include "actors/fixture.h"

#include "actors/controllers/common/object_body.h"

#include <inttypes.h>

enum { REPEATS = 10, TURN_MAX = 20 * WORK_PER_MS };

/* Only these controllers run, so that the figures are their own. */
static const struct controller *const types[] = {&replicaset_controller, &garbage_collector,
                                                 &deployment_controller, &cronjob_controller};
static struct subscriber *started[COUNT_OF(types)];

static void settle(struct fixture *s)
{
    for (int i = 0; i < 3; i++) {
        s->now_ms += 120;
        fixture_settle(s);
    }
}

static void start(struct fixture *s)
{
    fixture_settle(s);
    uint64_t before = work_done();
    for (size_t i = 0; i < COUNT_OF(types); i++)
        started[i] = controller_start(types[i], s->system, &fixture_times);
    fixture_note_work(&s->longest_turn, before);
}

static void stop(struct fixture *s)
{
    settle(s);
    for (size_t i = 0; i < COUNT_OF(types); i++) controller_stop(types[i], started[i]);
}

/* Returns the work of one change in a cluster of this size. It must leave the controllers running. */
typedef uint64_t scenario_fn(struct fixture *s, int size);

static void compare_sizes(const char *what, scenario_fn *scenario, int small)
{
    uint64_t cost[2], longest = 0;
    for (int i = 0; i < 2; i++) {
        struct fixture *s = fixture_open(&fixture_times);
        fixture_settle(s);
        controllers_stop(s->controllers);
        s->longest_turn = 0;
        cost[i] = scenario(s, i ? 10 * small : small);
        stop(s);
        longest = s->longest_turn;
        fixture_free(s);
    }
    print_message("%s: %" PRIu64 " at %d, %" PRIu64 " at %d, longest turn %" PRIu64 "\n", what,
                  cost[0], small, cost[1], 10 * small, longest);
    assert_in_range(cost[1], 0, cost[0] * 3 / 2);
    assert_in_range(longest, 0, TURN_MAX);
}

/* Sends the creation without waiting for it, and frees `text`. */
static void add(struct fixture *s, const struct kind *kind, const struct object *owner, char *text)
{
    struct command *c = fixture_command(COMMAND_CREATE, kind, text);
    if (owner) {
        doc_auto struct doc *body = c->body;
        c->body = body_with_controller(body, owner);
    }
    system_send(s->system, c);
    mem_free(text);
}

static void report_all(struct fixture *s, const struct kind *kind, const char *text)
{
    doc_auto struct doc *status = fixture_doc(text);
    fixture_settle(s);
    for (struct actor *a = world_first(s->world, kind, NULL); a; a = world_next(a, NULL)) {
        struct command *c = fixture_command_on(COMMAND_STATUS, kind, a->name);
        c->status = doc_ref(status);
        system_send(s->system, c);
    }
    settle(s);
}

static const char *first_name(struct fixture *s, const struct kind *kind)
{
    return istr_of(world_first(s->world, kind, NULL)->name);
}

typedef void change_fn(struct fixture *s, int i);

/* The first change is not measured, because it may build an index. */
static uint64_t cost_of(struct fixture *s, change_fn *change)
{
    uint64_t before = 0;
    for (int i = 0; i <= REPEATS; i++) {
        settle(s);
        if (i == 1) before = work_done();
        change(s, i);
    }
    settle(s);
    return (work_done() - before) / REPEATS;
}

/* --- ReplicaSets --- */

/* The arguments are the number in the name, the number of replicas and twice the number of the application. */
#define WORKLOAD                                                                                   \
    "{'metadata':{'name':'app%d'},'spec':{'replicas':%d,'minReadySeconds':5,'selector':{'"         \
    "matchLabels':"                                                                                \
    "{'by':'helm','app':'a%d'}},'template':{'metadata':{'labels':{'by':'helm','app':'a%d'}},'"     \
    "spec':{}}}}"

static void start_with_set(struct fixture *s, int size)
{
    start(s);
    add(s, kind_replicaset, NULL, mem_printf(WORKLOAD, 0, size, 0, 0));
    settle(s);
    report_all(s, kind_pod,
               "{'phase':'Running','conditions':[{'type':'Ready','status':'True',"
               "'lastTransitionTime':'2023-11-14T22:00:00Z'}]}");
    assert_int_equal(fixture_status(fixture_get(s, kind_replicaset, "app0"), "availableReplicas"),
                     size);
}

static void lose_pod(struct fixture *s, int i)
{
    const char *name = first_name(s, kind_pod);
    if (i % 2) fixture_edit(s, kind_pod, name, "metadata.labels", "{}");
    fixture_settle(s);
    fixture_delete(s, kind_pod, name);
}

static uint64_t replace_pods(struct fixture *s, int size)
{
    start_with_set(s, size);
    uint64_t cost = cost_of(s, lose_pod);
    assert_int_equal(world_count(s->world, kind_pod), size);
    return cost;
}

static void a_pod_is_replaced_without_reading_the_others(void **state)
{
    (void)state;
    compare_sizes("replacing a pod", replace_pods, 500);
}

static void shrink(struct fixture *s, int i)
{
    (void)i;
    mem_auto char *size = mem_printf("%zu", world_count(s->world, kind_pod) - 1);
    fixture_edit(s, kind_replicaset, "app0", "spec.replicas", size);
}

static uint64_t scale_down(struct fixture *s, int size)
{
    start_with_set(s, size);
    uint64_t cost = cost_of(s, shrink);
    assert_int_equal(world_count(s->world, kind_pod), size - REPEATS - 1);
    return cost;
}

static void scaling_down_does_not_rank_all_pods_again(void **state)
{
    (void)state;
    compare_sizes("scaling down by one", scale_down, 500);
}

static void add_owners(struct fixture *s, int i)
{
    add(s, kind_replicaset, NULL, mem_printf(WORKLOAD, i, 1, i, i));
    add(s, kind_deployment, NULL, mem_printf(WORKLOAD, i, 0, i, i));
}

static uint64_t adopt_among_orphans(struct fixture *s, int size)
{
    for (int i = 0; i < size; i++) {
        add(s, kind_pod, NULL,
            mem_printf("{'metadata':{'name':'p%d','labels':{'by':'helm','app':'a%d'}}}", i, i));
        add(s, kind_replicaset, NULL, mem_printf(WORKLOAD, size + i, 0, size + i, size + i));
    }
    start(s);
    uint64_t cost = cost_of(s, add_owners);
    assert_true(body_has_owner(fixture_get(s, kind_pod, "p7")->body,
                               fixture_get(s, kind_replicaset, "app7")));
    assert_int_equal(world_count(s->world, kind_pod), size);
    return cost;
}

static void owners_do_not_test_all_orphans(void **state)
{
    (void)state;
    compare_sizes("a new ReplicaSet and Deployment among orphans", adopt_among_orphans, 300);
}

/* --- Deployments --- */

/* Revision 0 is the current one. The others differ from it in an annotation, a variable or an added field. */
static char *chart_workload(const char *name, int app, int revision)
{
    buf_auto struct buf env = BUF_INIT;
    for (int i = 0; i < 50; i++) buf_printf(&env, "{'name':'SETTING_%d','value':'a%d'},", i, app);
    return mem_printf("{'metadata':{'name':'%s%d-%d','labels':{'app':'a%d'}},'spec':{'replicas':0,'"
                      "selector':{'matchLabels':{'app':'a%d'}},"
                      "'template':{'metadata':{'labels':{'app':'a%d'},'annotations':{'restart':'%d'"
                      "}},'spec':{'containers':"
                      "[{'name':'c','image':'i','env':[%s{'name':'LAST','value':'%d'}]}]%s}}}}",
                      name, app, revision, app, app, app, revision % 3 == 1 ? revision : 0,
                      env.data, revision % 3 == 2 ? revision : 0,
                      revision && revision % 3 == 0 ? ",'nodeSelector':{'a':'b'}" : "");
}

static void start_with_history(struct fixture *s, int apps, int old_sets)
{
    for (int app = 0; app < apps; app++)
        for (int i = old_sets; i >= 0; i--)
            add(s, kind_replicaset, NULL, chart_workload("set", app, i));
    for (int app = 0; app < apps; app++)
        add(s, kind_deployment, NULL, chart_workload("app", app, 0));
    start(s);
    settle(s);
    assert_int_equal(world_count(s->world, kind_replicaset), apps * (old_sets + 1));
}

static void scale_deployment(struct fixture *s, int i)
{
    fixture_edit(s, kind_deployment, "app0-0", "spec.replicas", i % 2 ? "1" : "2");
}

static uint64_t scale_with_history(struct fixture *s, int size)
{
    start_with_history(s, 1, size);
    uint64_t cost = cost_of(s, scale_deployment);
    assert_int_equal(fixture_status(fixture_get(s, kind_deployment, "app0-0"), "updatedReplicas"),
                     2);
    return cost;
}

static void a_deployment_does_not_read_its_history(void **state)
{
    (void)state;
    compare_sizes("scaling a Deployment with old ReplicaSets", scale_with_history, 10);
}

static uint64_t take_over(struct fixture *s, int size)
{
    start_with_history(s, size, 10);
    stop(s);
    uint64_t before = work_done(), revision = s->world->revision;
    start(s);
    settle(s);
    uint64_t cost = (work_done() - before) / (unsigned)size;
    assert_int_equal(s->world->revision, revision);
    assert_in_range(cost, 0, 250 * WORK_PER_US);
    return cost;
}

static void a_new_leader_checks_old_replica_sets_quickly(void **state)
{
    (void)state;
    compare_sizes("a new leader, for each Deployment", take_over, 20);
}

static void a_new_leader_handles_changes_before_old_objects(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_settle(s);
    controllers_stop(s->controllers);
    for (int i = 0; i < 1000; i++) add(s, kind_replicaset, NULL, mem_printf(WORKLOAD, i, 0, i, i));
    start(s);
    s->has_short_turns = true;
    while (world_is_catching_up(s->world)) fixture_turn(s);
    fixture_edit(s, kind_replicaset, "app999", "spec.replicas", "1");
    for (int i = 0; i < 100; i++) fixture_turn(s);
    assert_int_equal(world_count(s->world, kind_pod), 1);
    assert_int_equal(
        fixture_status(fixture_get(s, kind_replicaset, "app998"), "observedGeneration"), 0);
    stop(s);
    fixture_free(s);
}

/* --- CronJobs --- */

static void delete_job(struct fixture *s, int i)
{
    (void)i;
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_job, first_name(s, kind_job));
    c->propagation = PROPAGATION_BACKGROUND;
    fixture_send(s, c);
}

static void report_job(struct fixture *s, int i)
{
    fixture_set_status(s, kind_job, "j0", i % 2 ? "{'active':1}" : "{'active':2}");
}

static uint64_t change_jobs(struct fixture *s, int size)
{
    fixture_create(s, kind_cronjob, "{'metadata':{'name':'c'},'spec':{'schedule':'0 0 * * *'}}");
    for (int i = 0; i < size; i++)
        add(s, kind_job, fixture_get(s, kind_cronjob, "c"),
            mem_printf("{'metadata':{'name':'j%d','annotations':{'batch.kubernetes.io/"
                       "cronjob-scheduled-timestamp':"
                       "'2023-11-14T00:00:00Z'}},'spec':{}}",
                       i));
    start(s);
    uint64_t cost = cost_of(s, report_job);
    assert_int_equal(status_path(fixture_get(s, kind_cronjob, "c")->status, "active").count, size);
    report_all(s, kind_job, "{'conditions':[{'type':'Complete','status':'True'}]}");
    cost += cost_of(s, delete_job);
    fixture_edit(s, kind_cronjob, "c", "spec.successfulJobsHistoryLimit", "3");
    settle(s);
    assert_int_equal(world_count(s->world, kind_job), 3);
    return cost / 2;
}

static void a_cron_job_does_not_read_all_its_jobs(void **state)
{
    (void)state;
    compare_sizes("a change of one Job of a CronJob", change_jobs, 100);
}

/* --- the garbage collector --- */

/* Returns the work for each dependent. */
static uint64_t delete_owner(struct fixture *s, int size, enum propagation propagation,
                             const char *finalizers)
{
    fixture_create(s, kind_secret, "{'metadata':{'name':'owner'}}");
    const struct object *owner = fixture_get(s, kind_secret, "owner");
    for (int i = 0; i < size; i++) {
        add(s, kind_configmap, owner,
            mem_printf("{'metadata':{'name':'m%d','finalizers':[%s]}}", i, finalizers));
        if (i % 1000 == 0) fixture_settle(s);
    }
    start(s);
    settle(s);
    uint64_t before = work_done();
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_secret, "owner");
    c->propagation = propagation;
    fixture_send(s, c);
    for (int i = 0; i < 5; i++) settle(s);
    assert_int_equal(fixture_has(s, kind_secret, "owner"), *finalizers != 0);
    return (work_done() - before) / (unsigned)size;
}

static void release_dependent(struct fixture *s, int i)
{
    (void)i;
    fixture_edit(s, kind_configmap, first_name(s, kind_configmap), "metadata.finalizers", "[]");
}

static uint64_t wait_in_foreground(struct fixture *s, int size)
{
    delete_owner(s, size, PROPAGATION_FOREGROUND, "'a.b/c'");
    uint64_t cost = cost_of(s, release_dependent);
    assert_int_equal(world_count(s->world, kind_configmap), size - REPEATS - 1);
    return cost;
}

static void a_waiting_owner_does_not_read_all_its_dependents(void **state)
{
    (void)state;
    compare_sizes("removing a dependent in foreground deletion", wait_in_foreground, 2000);
}

static uint64_t orphan_all(struct fixture *s, int size)
{
    uint64_t cost = delete_owner(s, size, PROPAGATION_ORPHAN, "");
    assert_int_equal(world_count(s->world, kind_configmap), size);
    return cost;
}

static void many_dependents_are_orphaned_in_short_turns(void **state)
{
    (void)state;
    compare_sizes("orphaning, for each dependent", orphan_all, 2000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_is_replaced_without_reading_the_others),
        cmocka_unit_test(scaling_down_does_not_rank_all_pods_again),
        cmocka_unit_test(owners_do_not_test_all_orphans),
        cmocka_unit_test(a_deployment_does_not_read_its_history),
        cmocka_unit_test(a_new_leader_checks_old_replica_sets_quickly),
        cmocka_unit_test(a_new_leader_handles_changes_before_old_objects),
        cmocka_unit_test(a_cron_job_does_not_read_all_its_jobs),
        cmocka_unit_test(a_waiting_owner_does_not_read_all_its_dependents),
        cmocka_unit_test(many_dependents_are_orphaned_in_short_turns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
