/* In a Job, StatefulSet or DaemonSet, a change costs what it touches, and no turn is long. */
#include "actors/workload_fixture.h"

enum { SMALL = 300, LARGE = 3000, TURN_MAX = 20 * WORK_PER_MS, REPLACEMENTS = 10 };

static const char succeeded[] = "{'phase':'Succeeded'}";

struct costs {
    uint64_t each, longest_turn;
};

static struct costs close_with(struct fixture *s, uint64_t each)
{
    struct costs costs = {each, s->longest_turn};
    fixture_free(s);
    return costs;
}

static void compare_sizes(const char *what,
                          struct costs (*measure)(unsigned size, const char *spec),
                          const char *spec)
{
    struct costs small = measure(SMALL, spec), large = measure(LARGE, spec);
    print_message("%s: %llu at size %d, %llu at size %d, longest turn %llu\n", what,
                  (unsigned long long)small.each, SMALL, (unsigned long long)large.each, LARGE,
                  (unsigned long long)large.longest_turn);
    assert_in_range(large.each, 1, small.each * 5 / 4);
    assert_in_range(large.longest_turn, 1, TURN_MAX);
}

static const struct object *pod_by_age(struct fixture *s, bool newest)
{
    const struct object *found = NULL;
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL)) {
        if (!fixture_pod_active(a->object)) continue;
        if (!found || (a->object->id->created_revision > found->id->created_revision) == newest)
            found = a->object;
    }
    assert_non_null(found);
    return found;
}

/* Returns the work that follows a new status of the pod, or its deletion if `status` is NULL. */
static uint64_t change_pod(struct fixture *s, const struct object *pod, const char *status)
{
    uint64_t before = work_done();
    if (status)
        workload_report(s, pod, status);
    else
        fixture_delete(s, kind_pod, pod->id->name);
    workload_settle(s);
    return work_done() - before;
}

static uint64_t replace_pods(struct fixture *s, const char *end)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < REPLACEMENTS; i++) {
        sum += change_pod(s, pod_by_age(s, false), end);
        sum += change_pod(s, pod_by_age(s, true), WORKLOAD_READY);
    }
    return sum / REPLACEMENTS;
}

static struct fixture *open_running(const struct kind *kind, unsigned size, const char *spec)
{
    struct fixture *s = workload_open();
    workload_create(s, kind, size, spec);
    workload_report_all(s, WORKLOAD_READY);
    fixture_fail_over(s);
    workload_settle(s);
    assert_int_equal(world_count(s->world, kind_pod), size);
    return s;
}

/* --- Jobs --- */

static struct costs job_replacement(unsigned size, const char *spec)
{
    struct fixture *s = open_running(kind_job, size, spec);
    uint64_t each = replace_pods(s, succeeded);
    assert_int_equal(workload_count(s, kind_job, "ready"), size);
    /* When the Job fails, each of its remaining pods counts as one failure. */
    s->wall_ms += 5000;
    workload_edit(s, kind_job, "spec.activeDeadlineSeconds", "1");
    workload_settle(s);
    assert_true(status_condition_is_true(fixture_get(s, kind_job, "w")->status, "Failed"));
    assert_int_equal(workload_count(s, kind_job, "succeeded"), REPLACEMENTS);
    assert_int_equal(workload_count(s, kind_job, "failed"), size);
    return close_with(s, each);
}

static void a_pod_of_a_job_costs_the_same_at_any_size(void **state)
{
    (void)state;
    compare_sizes("Job", job_replacement, "");
    compare_sizes("indexed Job", job_replacement, WORKLOAD_INDEXED);
}

static struct costs whole_job(unsigned size, const char *spec)
{
    struct fixture *s = workload_open();
    uint64_t before = work_done();
    workload_create(s, kind_job, size, spec);
    workload_edit(s, kind_job, "spec.parallelism", "100000");
    workload_settle(s);
    workload_report_all(s, succeeded);
    assert_true(status_condition_is_true(fixture_get(s, kind_job, "w")->status, "Complete"));
    assert_int_equal(workload_count(s, kind_job, "succeeded"), 4 * size);
    assert_int_equal(world_count(s->world, kind_pod), 4 * size);
    return close_with(s, (work_done() - before) / 4 / size);
}

static void a_whole_job_costs_linear_work(void **state)
{
    (void)state;
    compare_sizes("whole indexed Job, per pod", whole_job, WORKLOAD_INDEXED);
}

/* More pods fail than one sync handles, and all of them wait for their replacement. */
static void many_indexes_can_back_off_together(void **state)
{
    (void)state;
    struct fixture *s = open_running(kind_job, 1200, WORKLOAD_INDEXED "'backoffLimitPerIndex':1,");
    workload_report_all(s, "{'phase':'Failed'}");
    assert_int_equal(world_count(s->world, kind_pod), 1200);
    fixture_advance(s, 11000);
    workload_report_all(s, "{'phase':'Failed'}");
    assert_true(
        mp_is(status_path(fixture_get(s, kind_job, "w")->status, "failedIndexes"), "0-1199"));
    assert_int_equal(workload_count(s, kind_job, "failed"), 2400);
    assert_in_range(s->longest_turn, 1, TURN_MAX);
    fixture_free(s);
}

static void a_large_job_keeps_its_most_useful_pod(void **state)
{
    (void)state;
    struct fixture *s = workload_open();
    workload_create(s, kind_job, 700, "");
    struct command *bind =
        fixture_command_on(COMMAND_BIND, kind_pod, pod_by_age(s, true)->id->name);
    bind->node = istr_of("n0");
    fixture_send(s, bind);
    workload_edit(s, kind_job, "spec.parallelism", "1");
    workload_settle(s);
    assert_int_equal(world_count(s->world, kind_pod), 1);
    assert_int_equal(fixture_count_pods(s, "n0", true), 1);
    assert_int_equal(workload_count(s, kind_job, "failed"), 0);
    fixture_free(s);
}

/* --- StatefulSets and DaemonSets --- */

/* Returns the cost of one step of a rollout, in which more revisions are in use than the limit allows. */
static uint64_t roll_pods(struct fixture *s, const struct kind *kind, const char *updated)
{
    uint64_t sum = 0;
    workload_edit(s, kind, "spec.revisionHistoryLimit", "0");
    workload_edit(s, kind, "spec.template.spec.containers", "[{'name':'c','image':'two'}]");
    workload_settle(s);
    for (unsigned i = 0; i < REPLACEMENTS; i++)
        sum += change_pod(s, pod_by_age(s, true), WORKLOAD_READY);
    assert_int_equal(workload_count(s, kind, updated), REPLACEMENTS + 1);
    return sum / REPLACEMENTS;
}

static struct costs stateful_replacement(unsigned size, const char *policy)
{
    struct fixture *s = open_running(kind_statefulset, size, WORKLOAD_PARALLEL WORKLOAD_CLAIMS);
    workload_edit(s, kind_statefulset, "spec.podManagementPolicy", policy);
    workload_settle(s);
    uint64_t each = replace_pods(s, NULL);
    assert_int_equal(workload_count(s, kind_statefulset, "readyReplicas"), size);
    return close_with(s, (each + roll_pods(s, kind_statefulset, "updatedReplicas")) / 2);
}

static void a_pod_of_a_stateful_set_costs_the_same_at_any_size(void **state)
{
    (void)state;
    compare_sizes("ordered StatefulSet", stateful_replacement, "'OrderedReady'");
    compare_sizes("parallel StatefulSet", stateful_replacement, "'Parallel'");
}

static void invalid_pods_do_not_keep_the_leader_busy(void **state)
{
    (void)state;
    struct fixture *s = open_running(kind_statefulset, 0, WORKLOAD_PARALLEL);
    s->has_short_turns = true;
    workload_edit(s, kind_statefulset, "spec.template.spec.containers",
                  "[{'name':'C!','image':'two'}]");
    workload_settle(s);
    workload_edit(s, kind_statefulset, "spec.replicas", "2000000000");
    fixture_advance(s, 20000);
    assert_false(system_has_work(s->system));
    assert_int_equal(world_count(s->world, kind_pod), 0);
    fixture_free(s);
}

static struct costs daemon_replacement(unsigned size, const char *spec)
{
    struct fixture *s = open_running(kind_daemonset, size, spec);
    uint64_t each = replace_pods(s, NULL);
    assert_int_equal(workload_count(s, kind_daemonset, "numberReady"), size);
    each = (each + roll_pods(s, kind_daemonset, "updatedNumberScheduled")) / 2;
    workload_edit(s, kind_daemonset, "spec.template.spec.nodeSelector", "{'a':'b'}");
    workload_settle(s);
    assert_int_equal(world_count(s->world, kind_pod), 0);
    return close_with(s, each);
}

static void a_pod_of_a_daemon_set_costs_the_same_at_any_size(void **state)
{
    (void)state;
    compare_sizes("DaemonSet", daemon_replacement, "");
}

static void a_daemon_set_scans_the_nodes_in_turns(void **state)
{
    (void)state;
    struct fixture *s = open_running(kind_daemonset, 0, "");
    workload_edit(s, kind_daemonset, "spec.template.spec.nodeName", "'n1'");
    workload_add_nodes(s, LARGE);
    workload_settle(s);
    s->has_short_turns = true;
    world_first(s->world, kind_node, NULL); /* The world sorts new nodes on first use. */
    s->longest_turn = 0;
    workload_edit(s, kind_daemonset, "spec.template.spec.nodeName", "'n99'");
    workload_settle(s);
    assert_int_equal(fixture_count_pods(s, "n99", true), 1);
    assert_int_equal(workload_count(s, kind_daemonset, "desiredNumberScheduled"), 1);
    assert_in_range(s->longest_turn, 1, WORK_PER_MS / 4);
    fixture_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_of_a_job_costs_the_same_at_any_size),
        cmocka_unit_test(a_whole_job_costs_linear_work),
        cmocka_unit_test(many_indexes_can_back_off_together),
        cmocka_unit_test(a_large_job_keeps_its_most_useful_pod),
        cmocka_unit_test(a_pod_of_a_stateful_set_costs_the_same_at_any_size),
        cmocka_unit_test(invalid_pods_do_not_keep_the_leader_busy),
        cmocka_unit_test(a_pod_of_a_daemon_set_costs_the_same_at_any_size),
        cmocka_unit_test(a_daemon_set_scans_the_nodes_in_turns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
