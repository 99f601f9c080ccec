/* The counted work of the controllers for Services, disruption budgets and autoscalers in large sets. */
#include "actors/selected_pods.h"

#include "kube/multicluster/clusterset.h"

enum { SMALL = 500, LARGE = 5000, CHANGES = 20 };

static const char service[] = "{'metadata':{'name':'web'},'spec':{'selector':{'app':'web'},"
                              "'ports':[{'port':80,'protocol':'TCP'}]}}";

static void compare_sizes(const char *what, uint64_t (*cost)(unsigned size))
{
    uint64_t small = cost(SMALL), large = cost(LARGE);
    print_message("%s: %" PRIu64 " units with %d, %" PRIu64 " with %d\n", what, small, SMALL, large,
                  LARGE);
    assert_in_range(large, 1, 2 * small);
}

/* From here on, a turn consists of one step of each controller, so it shows the work that cannot be interrupted. */
static void steps_begin(struct fixture *s)
{
    s->has_short_turns = true;
    s->longest_turn = s->longest_fold = 0;
}

static void steps_end(struct fixture *s, unsigned limit_ms)
{
    selected_settle(s);
    print_message("longest turn %" PRIu64 ", longest fold %" PRIu64 "\n", s->longest_turn,
                  s->longest_fold);
    assert_in_range(s->longest_turn, 0, (uint64_t)limit_ms * WORK_PER_MS);
    assert_in_range(s->longest_fold, 0, (uint64_t)limit_ms * WORK_PER_MS);
    s->has_short_turns = false;
}

static uint64_t replace_pods(struct fixture *s, unsigned size)
{
    uint64_t before = work_done();
    for (unsigned n = 0; n < CHANGES; n++) {
        selected_remove(s, n);
        selected_settle(s);
        selected_add(s, size + n, "web", 80);
        selected_settle(s);
    }
    uint64_t cost = (work_done() - before) / CHANGES;
    fixture_free(s);
    return cost;
}

static uint64_t service_cost(unsigned size)
{
    struct fixture *s = selected_open_with(size);
    steps_begin(s);
    fixture_create(s, kind_service, service);
    selected_settle(s);
    assert_int_equal(world_count(s->world, kind_endpointslice), size / 100);
    selected_assert_quiet_failover(s);
    steps_end(s, 5);
    return replace_pods(s, size);
}

static void a_pod_of_a_service_costs_one_slice(void **state)
{
    (void)state;
    compare_sizes("replacing a pod of a Service", service_cost);
}

static void an_unlisted_pod_does_not_rewrite_the_endpoints(void **state)
{
    (void)state;
    struct fixture *s = selected_open_with(1001);
    fixture_create(s, kind_service, service);
    selected_settle(s);
    uint64_t revision = fixture_get(s, kind_endpoints, "web")->revision;
    for (unsigned n = 2500; n < 2600; n++) selected_add(s, n, "web", 80);
    selected_settle(s);
    selected_assert_quiet_failover(s);
    for (unsigned n = 2500; n < 2600; n++) selected_remove(s, n);
    selected_settle(s);
    assert_int_equal(fixture_get(s, kind_endpoints, "web")->revision, revision);
    fixture_free(s);
}

/* Every five pods get a Service, all at the same time. */
static uint64_t many_services_cost(unsigned size)
{
    struct fixture *s = selected_open();
    for (unsigned n = 0; n < size; n++) {
        mem_auto char *app = mem_printf("a%u", n / 5);
        selected_add(s, n, app, 80);
    }
    selected_settle(s);
    uint64_t before = work_done();
    for (unsigned n = 0; n < size / 5; n++) {
        mem_auto char *text = mem_printf("{'metadata':{'name':'a%u'},'spec':{'clusterIP':'None',"
                                         "'selector':{'tier':'all','app':'a%u'}}}",
                                         n, n);
        system_send(s->system, fixture_command(COMMAND_CREATE, kind_service, text));
    }
    steps_begin(s);
    /* Pods disappear while the index of their labels is being built. */
    for (unsigned n = 0; n < size; n += 5) {
        selected_remove(s, n);
        fixture_advance(s, 60);
    }
    steps_end(s, 10);
    uint64_t cost = (work_done() - before) / (size / 5);
    assert_int_equal(world_count(s->world, kind_endpointslice), size / 5);
    for (struct actor *a = world_first(s->world, kind_endpointslice, NULL); a;
         a = world_next(a, NULL))
        assert_int_equal(doc_path(a->object->body, "endpoints").count, 4);
    fixture_free(s);
    return cost;
}

static void a_new_service_costs_its_own_pods(void **state)
{
    (void)state;
    compare_sizes("creating a small Service among pods", many_services_cost);
}

static uint64_t mirror_cost(unsigned size)
{
    struct fixture *s = selected_open();
    buf_auto struct buf text = BUF_INIT;
    buf_puts(&text, "{'metadata':{'name':'db'},'subsets':[");
    for (unsigned subset = 0; subset < size / 250; subset++) {
        buf_printf(&text, "%s{'ports':[{'port':%u}],'addresses':[", subset ? "," : "", subset + 1);
        for (unsigned n = 0; n < 250; n++)
            buf_printf(&text, "%s{'ip':'10.1.%u.%u'}", n ? "," : "", subset, n + 1);
        buf_puts(&text, "]}");
    }
    buf_puts(&text, "]}");
    fixture_create(s, kind_endpoints, text.data);
    steps_begin(s);
    fixture_create(s, kind_service, "{'metadata':{'name':'db'},'spec':{'ports':[{'port':1}]}}");
    selected_settle(s);
    selected_assert_quiet_failover(s);
    steps_end(s, 2);
    uint64_t before = work_done();
    fixture_delete(s, kind_endpointslice, world_first(s->world, kind_endpointslice, NULL)->name);
    selected_settle(s);
    uint64_t cost = work_done() - before;
    assert_int_equal(world_count(s->world, kind_endpointslice), size / 250);
    fixture_free(s);
    return cost;
}

static void a_mirrored_slice_is_restored_alone(void **state)
{
    (void)state;
    compare_sizes("restoring a mirrored slice", mirror_cost);
}

static void add_set(struct fixture *s, unsigned n, unsigned replicas)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'s%u'},'spec':{'replicas':%u,'selector':{'matchLabels':{'app':'s%u'}},"
        "'template':{'metadata':{'labels':{'tier':'all','app':'s%u'}},'spec':{'nodeName':'n0',"
        "'containers':[{'name':'c','image':'i'}]}}}}",
        n, replicas, n, n);
    system_send(s->system, fixture_command(COMMAND_CREATE, kind_replicaset, text));
}

/* The budget selects the pods of many ReplicaSets. */
static uint64_t budget_cost(unsigned size)
{
    const struct kind *budgets = kind_by_key(STR("poddisruptionbudgets.policy"));
    struct fixture *s = selected_open_with(CHANGES);
    for (unsigned n = 0; n < size / 2; n++) add_set(s, n, 2);
    selected_settle(s);
    steps_begin(s);
    fixture_create(s, budgets,
                   "{'metadata':{'name':'b'},'spec':{'maxUnavailable':1,"
                   "'selector':{'matchLabels':{'tier':'all'}}}}");
    steps_end(s, 2);
    assert_int_equal(fixture_status(fixture_get(s, budgets, "b"), "expectedPods"), size);
    return replace_pods(s, size);
}

static void a_pod_of_a_budget_does_not_recount_the_controllers(void **state)
{
    (void)state;
    compare_sizes("replacing a pod of a disruption budget", budget_cost);
}

static const struct kind *add_autoscaler(struct fixture *s, unsigned n)
{
    const struct kind *kind = kind_by_key(STR("horizontalpodautoscalers.autoscaling"));
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'s%u'},'spec':{'scaleTargetRef':{'apiVersion':'apps/v1','kind':"
        "'ReplicaSet','name':'s%u'},'maxReplicas':9000,'metrics':[{'type':'Resource','resource':"
        "{'name':'memory','target':{'type':'AverageValue','averageValue':'2Mi'}}}]}}",
        n, n);
    system_send(s->system, fixture_command(COMMAND_CREATE, kind, text));
    return kind;
}

/* Half of the pods use 1 MiB and the other half 3 MiB. */
static void report_usage(struct fixture *s)
{
    buf_auto struct buf b = BUF_INIT;
    mem_auto struct usage_sample *samples =
        mem_alloc(world_count(s->world, kind_pod) * sizeof *samples);
    size_t n = 0;
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL), n++)
        samples[n] =
            (struct usage_sample){.pod = a->object->id->uid, .memory = (1 + n % 2 * 2) << 20};
    usage_write(1000, samples, n, &b);
    struct usage_report *r = usage_read(mp_read(b.data, b.len));
    assert_non_null(r);
    r->arrived_ms = s->now_ms;
    usage_table_put(system_usage(s->system), istr_of("n0"), r);
}

/* One autoscaler has half of the pods, and the others have two each. */
static uint64_t autoscaler_cost(unsigned size)
{
    struct fixture *s = selected_open();
    for (unsigned n = 0; n <= size / 4; n++) add_set(s, n, n ? 2 : size / 2);
    selected_settle(s);
    fixture_simulate_nodes(s);
    selected_settle(s);
    report_usage(s);
    steps_begin(s);
    const struct kind *kind = add_autoscaler(s, 0);
    steps_end(s, 1);
    struct mp metric = mp_at(status_path(fixture_get(s, kind, "s0")->status, "currentMetrics"), 0);
    assert_true(mp_is(mp_path(metric, "resource.current.averageValue"), "2Mi"));
    for (unsigned n = 1; n <= size / 4; n++) add_autoscaler(s, n);
    selected_settle(s);
    steps_begin(s);
    fixture_fail_over(s);
    report_usage(s);
    steps_end(s, 5);
    uint64_t before = work_done();
    for (unsigned n = 0; n < CHANGES; n++) {
        struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod,
                                               world_first(s->world, kind_pod, NULL)->name);
        c->grace_s = 0;
        fixture_send(s, c);
        fixture_settle(s);
    }
    uint64_t cost = (work_done() - before) / CHANGES;
    fixture_free(s);
    return cost;
}

static void autoscalers_work_in_steps(void **state)
{
    (void)state;
    compare_sizes("replacing a pod of an autoscaler", autoscaler_cost);
}

static void create_custom(struct fixture *s, enum clusterset_kind which, const char *scope,
                          const char *object)
{
    struct str group = str_of(clusterset_kind(which)->key), plural;
    str_split(&group, '.', &plural);
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s'},'spec':{'group':'%.*s','scope':'%s','names':{'plural':'%.*s',"
        "'singular':'k%d','kind':'%s','listKind':'L%d'},'versions':[{'name':'v1alpha1',"
        "'served':true,'storage':true}]}}",
        clusterset_kind(which)->key, STR_ARGS(group), scope, STR_ARGS(plural), which,
        which == CLUSTERSET_IMPORT ? "ServiceImport" : "Other", which);
    fixture_create(s, kind_crd, text);
    selected_settle(s);
    if (!object) return;
    struct command *c = fixture_command(COMMAND_CREATE, clusterset_kind(which), object);
    c->ns = which == CLUSTERSET_EXPORT ? istr_of("default") : NULL;
    assert_int_equal(fixture_send(s, c).http, 201);
}

static uint64_t export_cost(unsigned size)
{
    struct fixture *s = selected_open_with(size);
    fixture_create(s, kind_service, service);
    create_custom(s, CLUSTERSET_IMPORT, "Namespaced", NULL);
    create_custom(s, CLUSTERSET_MEMBER, "Cluster", "{'metadata':{'name':'east'},'spec':{}}");
    create_custom(s, CLUSTERSET_PROPERTY, "Cluster",
                  "{'metadata':{'name':'" CLUSTERSET_ID_PROPERTY "'},'spec':{'value':'east'}}");
    steps_begin(s);
    create_custom(s, CLUSTERSET_EXPORT, "Namespaced", "{'metadata':{'name':'web'}}");
    steps_end(s, 2);
    assert_int_equal(world_count(s->world, kind_endpointslice), 2 * size / 100);
    for (unsigned n = 0; n < 10; n++) {
        selected_set_ready(s, (unsigned)(fixture_random64(s) % size), false);
        fixture_advance(s, 70);
    }
    selected_settle(s);
    selected_assert_quiet_failover(s);
    return replace_pods(s, size);
}

static void a_pod_of_an_exported_service_costs_one_copy(void **state)
{
    (void)state;
    compare_sizes("replacing a pod of an exported Service", export_cost);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_of_a_service_costs_one_slice),
        cmocka_unit_test(an_unlisted_pod_does_not_rewrite_the_endpoints),
        cmocka_unit_test(a_new_service_costs_its_own_pods),
        cmocka_unit_test(a_mirrored_slice_is_restored_alone),
        cmocka_unit_test(a_pod_of_a_budget_does_not_recount_the_controllers),
        cmocka_unit_test(autoscalers_work_in_steps),
        cmocka_unit_test(a_pod_of_an_exported_service_costs_one_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
