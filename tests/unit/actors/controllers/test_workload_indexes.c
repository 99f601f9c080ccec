/* After random changes, the indexes of Jobs, StatefulSets and DaemonSets agree with those that a new leader builds. */
#include "actors/workload_fixture.h"

#include "actors/controllers/common/number_set.h"
#include "actors/controllers/common/pods.h"
#include "kube/selector/affinity.h"
#include "proto/scalar/timefmt.h"

enum { PODS = 40, ROUNDS = 6, CHANGES = 40 };

static uint64_t random_state;

static unsigned draw(size_t below)
{
    random_state = random_state * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)((random_state >> 33) % below);
}

static void a_number_set_agrees_with_an_array(void **state)
{
    (void)state;
    enum { END = 24 };
    struct number_set set = {0};
    bool has[END + 1] = {0};
    int64_t count = 0;
    for (unsigned i = 0; i < 20000; i++) {
        int64_t number = draw(END), from = draw(END), up = from, down = from, gap = from;
        count -= has[number];
        has[number] = draw(2);
        count += has[number];
        number_set_put(&set, number, has[number]);
        while (up < END && !has[up]) up++;
        while (down >= 0 && !has[down]) down--;
        while (has[gap]) gap++;
        assert_int_equal(set.count, count);
        assert_int_equal(number_set_has(&set, from), has[from]);
        assert_int_equal(number_set_ceiling(&set, from), up < END ? up : -1);
        assert_int_equal(number_set_floor(&set, from), down);
        assert_int_equal(number_set_gap(&set, from), gap);
    }
    number_set_clear(&set);
}

/* --- random changes --- */

static const struct spec_change {
    const char *kind, *path, *values[3];
} spec_changes[] = {
    {"Job", "spec.parallelism", {"10", "35", "50"}},
    {"Job", "spec.completions", {"100", "130", "160"}},
    {"Job", "spec.suspend", {"true", "false", "false"}},
    {"Job", "spec.podReplacementPolicy", {"'Failed'", "'Failed'", "'TerminatingOrFailed'"}},
    {"StatefulSet", "spec.replicas", {"5", "35", "45"}},
    {"StatefulSet", "spec.ordinals.start", {"0", "1", "4"}},
    {"StatefulSet", "spec.podManagementPolicy", {"'Parallel'", "'Parallel'", "'OrderedReady'"}},
    {"StatefulSet",
     "spec.updateStrategy.rollingUpdate",
     {"{}", "{'partition':20}", "{'maxUnavailable':20}"}},
    {"StatefulSet",
     "spec.persistentVolumeClaimRetentionPolicy",
     {"{}", "{'whenScaled':'Delete'}", "{'whenDeleted':'Delete'}"}},
    {"DaemonSet",
     "spec.updateStrategy.rollingUpdate",
     {"{}", "{'maxSurge':9}", "{'maxUnavailable':20}"}},
    {"DaemonSet", "spec.template.spec.nodeSelector", {"{}", "{}", "{'a':'b'}"}},
    {"Set", "spec.updateStrategy.type", {"'OnDelete'", "'RollingUpdate'", "'RollingUpdate'"}},
    {"Set", "spec.minReadySeconds", {"0", "0", "3"}},
    {"Set", "spec.template.metadata.annotations.v", {"'1'", "'2'", "'3'"}},
};

static void change_spec(struct fixture *s, const struct kind *kind)
{
    const struct spec_change *change;
    do change = &spec_changes[draw(COUNT_OF(spec_changes))];
    while (!str_ends(str_of(kind->kind), change->kind));
    workload_edit(s, kind, change->path, change->values[draw(3)]);
}

static void run_pod(struct fixture *s, struct object *pod)
{
    if (pod->deleted_s && pod->node) fixture_run_pod(s, pod, pod->node);
    if (!pod_is_active(pod) || pod_is_ready(pod)) return;
    struct str node = affinity_only_node(doc_path(pod->body, "spec.affinity.nodeAffinity"));
    struct command *bind = fixture_command_on(COMMAND_BIND, kind_pod, pod->id->name);
    bind->node = istr_get(node.n ? node : STR("n0"));
    system_send(s->system, bind);
    char now[TIME_TEXT];
    time_format_s(s->wall_ms / 1000, now);
    mem_auto char *status = mem_printf("{'phase':'Running','conditions':[{'type':'Ready',"
                                       "'status':'True','lastTransitionTime':'%s'}]}",
                                       now);
    workload_report(s, pod, status);
}

static void change_pods(struct fixture *s, bool runs_all)
{
    static const char *const statuses[] = {"{'phase':'Running'}", "{'phase':'Failed'}",
                                           "{'phase':'Succeeded'}"};
    mem_auto struct object **pods =
        mem_alloc((world_count(s->world, kind_pod) + 1) * sizeof(struct object *));
    size_t count = 0;
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        if (a->object->deleted_s || pod_is_active(a->object)) pods[count++] = a->object;
    pods_sort_by_age(pods, count);
    for (size_t i = 0; runs_all && i < count; i++) run_pod(s, pods[i]);
    if (runs_all || !count) return;
    const struct object *pod = pods[draw(count)];
    unsigned choice = draw(6);
    if (choice < COUNT_OF(statuses)) workload_report(s, pod, statuses[choice]);
    if (choice == 3) fixture_delete(s, kind_pod, pod->id->name);
    if (choice == 4) fixture_edit(s, kind_pod, pod->id->name, "metadata.labels", "{'app':'w'}");
    if (choice != 5) return;
    mem_auto char *index =
        mem_printf("{'batch.kubernetes.io/job-completion-index':'%u'}", draw(170));
    fixture_edit(s, kind_pod, pod->id->name, "metadata.annotations", index);
}

static void change_node(struct fixture *s)
{
    static const char *const taints[] = {"[]", "[{'key':'k','effect':'NoSchedule'}]"};
    mem_auto char *name = mem_printf("n%u", draw(PODS + 5));
    if (!fixture_has(s, kind_node, name))
        fixture_create_node(s, name);
    else if (!draw(4))
        fixture_delete(s, kind_node, name);
    else if (draw(2))
        fixture_edit(s, kind_node, name, "metadata.labels", draw(3) ? "{'a':'b'}" : "{}");
    else
        fixture_edit(s, kind_node, name, "spec.taints", taints[draw(2)]);
}

static void pass_time(struct fixture *s, unsigned ms)
{
    s->now_ms += ms;
    s->wall_ms += ms;
}

static void change_something(struct fixture *s, const struct kind *kind)
{
    unsigned choice = draw(10);
    mem_auto char *claim = mem_printf("data-w-%u", draw(PODS));
    if (choice < 5)
        change_pods(s, choice < 2);
    else if (choice < 7)
        change_spec(s, kind);
    else if (choice == 7)
        pass_time(s, 4000);
    else if (kind == kind_daemonset)
        change_node(s);
    else
        fixture_delete(s, kind_pvc, claim);
}

/* --- the comparison --- */

/* Events are left out, because a new leader repeats warnings. */
static uint64_t last_changes(struct fixture *s, const struct kind *kind)
{
    return world_changed(s->world, kind) + world_changed(s->world, kind_pod) +
           world_changed(s->world, kind_pvc) + world_changed(s->world, kind_controllerrevision);
}

static void run_seed(const struct kind *kind, const char *spec, unsigned seed)
{
    struct fixture *s = workload_open();
    random_state = seed;
    s->has_short_turns = seed % 2;
    workload_create(s, kind, PODS, spec);
    for (unsigned round = 0; round < ROUNDS; round++) {
        for (unsigned i = 0; i < CHANGES; i++) {
            change_something(s, kind);
            if (!draw(3)) workload_settle(s);
        }
        /* All backoffs have to end, because a new leader does not know of them. */
        for (unsigned i = 0; i < 3; i++) {
            pass_time(s, 1000 * 1000);
            workload_settle(s);
        }
        uint64_t before = last_changes(s, kind);
        fixture_fail_over(s);
        workload_settle(s);
        if (last_changes(s, kind) != before)
            fail_msg("seed %u, round %u: the new leader disagrees about {%s}", seed, round, spec);
    }
    fixture_free(s);
}

static void run_seeds(const struct kind *kind, const char *spec)
{
    const char *given = getenv("SEEDS");
    unsigned long seeds = given ? strtoul(given, NULL, 10) : 4;
    for (unsigned seed = 1; seed <= seeds; seed++) run_seed(kind, spec, seed);
}

static void a_new_leader_agrees_about_a_job(void **state)
{
    (void)state;
    run_seeds(kind_job, "");
    run_seeds(kind_job, WORKLOAD_INDEXED);
    run_seeds(kind_job, WORKLOAD_INDEXED "'backoffLimitPerIndex':1,");
}

static void a_new_leader_agrees_about_a_stateful_set(void **state)
{
    (void)state;
    run_seeds(kind_statefulset, WORKLOAD_PARALLEL WORKLOAD_CLAIMS);
}

static void a_new_leader_agrees_about_a_daemon_set(void **state)
{
    (void)state;
    run_seeds(kind_daemonset, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_number_set_agrees_with_an_array),
        cmocka_unit_test(a_new_leader_agrees_about_a_job),
        cmocka_unit_test(a_new_leader_agrees_about_a_stateful_set),
        cmocka_unit_test(a_new_leader_agrees_about_a_daemon_set),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
