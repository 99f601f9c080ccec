/* HorizontalPodAutoscalers: they scale their target by what nodes report, and say why. */
#include "actors/fixture.h"

/* Two nodes, and a ReplicaSet "web" whose pods request 100m and 100Mi. */
static struct fixture *open_with_web(int replicas)
{
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create_node(s, "n1");
    fixture_create_node(s, "n2");
    mem_auto char *web = mem_printf(
        "{'metadata':{'name':'web'},'spec':{'replicas':%d,'selector':{'matchLabels':{'app':'web'}},"
        "'template':{'metadata':{'labels':{'app':'web'}},'spec':{'containers':[{'name':'a','image':"
        "'i','resources':{'requests':{'cpu':'100m','memory':'100Mi'}}},{'name':'side','image':'i',"
        "'resources':{'requests':{'cpu':'100m','memory':'100Mi'}}}]}}}}",
        replicas);
    fixture_create(s, kind_replicaset, web);
    fixture_run(s, 500);
    return s;
}

#define CPU(percent)                                                                               \
    "{'type':'Resource','resource':{'name':'cpu','target':{'type':'Utilization',"                  \
    "'averageUtilization':" #percent "}}}"
#define AT_ONCE                                                                                    \
    "'behavior':{'scaleUp':{'stabilizationWindowSeconds':0,'policies':[{'type':'Percent',"         \
    "'value':900,'periodSeconds':1}]},'scaleDown':{'stabilizationWindowSeconds':0,'policies':["    \
    "{'type':'Percent','value':100,'periodSeconds':1}]}}"

static void create_hpa(struct fixture *s, const char *name, const char *kind, const char *metrics,
                       const char *more)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s'},'spec':{'scaleTargetRef':{'apiVersion':'apps/v1','kind':'%s',"
        "'name':'web'},'minReplicas':2,'maxReplicas':10,'metrics':[%s],%s}}",
        name, kind, metrics, more);
    fixture_create(s, kind_hpa, text);
}

/* Every node, or only this one, reports: the pods share a load in their first containers. */
static void report(struct fixture *s, const char *only_node, uint32_t cpu_milli, uint64_t mib)
{
    uint32_t pods = (uint32_t)fixture_count_pods(s, NULL, true);
    for (struct actor *node = world_first(s->world, kind_node, NULL); node;
         node = world_next(node, NULL)) {
        struct usage_sample stats[64] = {0};
        size_t count = 0;
        buf_auto struct buf b = BUF_INIT;
        if (only_node && strcmp(only_node, node->name) != 0) continue;
        for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL)) {
            if (!a->object->node || strcmp(a->object->node, node->name) != 0) continue;
            for (uint32_t i = 0; i < 2; i++)
                stats[count++] = (struct usage_sample){.pod = a->object->id->uid,
                                                       .container = i,
                                                       .cpu = i ? 0 : cpu_milli * 1000 / pods,
                                                       .memory = i ? 0 : (mib << 20) / pods};
        }
        usage_write(1000, stats, count, &b);
        struct usage_report *r = usage_read(mp_read(b.data, b.len));
        r->at_ms = s->wall_ms;
        r->arrived_ms = s->now_ms;
        usage_table_put(system_usage(s->system), istr_get(actor_name(node)), r);
    }
}

/* Time passes, and the nodes report the same every second. */
static void run_with(struct fixture *s, unsigned seconds, uint32_t cpu_milli, uint64_t mib)
{
    while (seconds--) {
        report(s, NULL, cpu_milli, mib);
        fixture_run(s, 1000);
    }
}

static int64_t replicas(struct fixture *s)
{
    return mp_i64(doc_path(fixture_get(s, kind_replicaset, "web")->body, "spec.replicas"), -1);
}

static struct mp condition(struct fixture *s, const char *name, const char *type)
{
    return status_condition(fixture_get(s, kind_hpa, name)->status, type);
}

static void expect_condition(struct fixture *s, const char *type, const char *status,
                             const char *reason, const char *message)
{
    struct mp c = condition(s, "web", type);
    struct str text = mp_str(mp_get(c, "message"));
    if (!mp_is(mp_get(c, "status"), status) || !mp_is(mp_get(c, "reason"), reason) ||
        !memmem(text.p, text.n, message, strlen(message)))
        fail_msg("%s: %.*s %.*s: %.*s", type, (int)mp_str(mp_get(c, "status")).n,
                 mp_str(mp_get(c, "status")).p, (int)mp_str(mp_get(c, "reason")).n,
                 mp_str(mp_get(c, "reason")).p, (int)text.n, text.p);
}

static size_t count_events(struct fixture *s, const char *reason, const char *message)
{
    size_t n = 0;
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL)) {
        struct str text = mp_str(doc_path(a->object->body, "message"));
        n += mp_is(doc_path(a->object->body, "reason"), reason) &&
             memmem(text.p, text.n, message, strlen(message));
    }
    return n;
}

static void load_scales_up_and_down(void **state)
{
    (void)state;
    struct fixture *s = open_with_web(2);
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    run_with(s, 2, 400, 1); /* each may use 100 */
    assert_int_equal(replicas(s), 4);
    assert_int_equal(count_events(s, "SuccessfulRescale",
                                  "New size: 4; reason: cpu resource utilization (percentage of "
                                  "request) above target"),
                     1);
    run_with(s, 2, 400, 1);
    const struct object *hpa = fixture_get(s, kind_hpa, "web");
    assert_int_equal(fixture_status(hpa, "currentReplicas"), 4);
    assert_int_equal(fixture_status(hpa, "desiredReplicas"), 4);
    struct mp metric = mp_at(status_path(hpa->status, "currentMetrics"), 0);
    assert_int_equal(mp_i64(mp_path(metric, "resource.current.averageUtilization"), 0), 50);
    assert_true(mp_is(mp_path(metric, "resource.current.averageValue"), "100m"));
    expect_condition(s, "AbleToScale", "True", "ReadyForNewScale", "matches");
    expect_condition(s, "ScalingActive", "True", "ValidMetricFound", "cpu resource utilization");
    expect_condition(s, "ScalingLimited", "False", "DesiredWithinRange", "");
    run_with(s, 4, 10, 1);
    assert_int_equal(replicas(s), 2);
    expect_condition(s, "ScalingLimited", "True", "TooFewReplicas", "minimum");
    fixture_close(s);
}

static void the_largest_recommendation_of_several_metrics_counts(void **state)
{
    (void)state;
    struct fixture *s = open_with_web(2);
    create_hpa(s, "web", "ReplicaSet",
               CPU(50) ",{'type':'ContainerResource','containerResource':{'name':'memory',"
                       "'container':'a','target':{'type':'AverageValue','averageValue':'50Mi'}}}",
               AT_ONCE);
    run_with(s, 2, 10, 300);
    assert_int_equal(replicas(s), 6);
    struct mp metrics = status_path(fixture_get(s, kind_hpa, "web")->status, "currentMetrics");
    assert_int_equal(metrics.count, 2);
    assert_true(
        mp_is(mp_path(mp_at(metrics, 1), "containerResource.current.averageValue"), "50Mi"));
    fixture_close(s);
}

static void replicas_are_brought_between_their_bounds_without_stats(void **state)
{
    (void)state;
    struct fixture *s = open_with_web(1);
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    run_with(s, 1, 0, 0);
    assert_int_equal(replicas(s), 2);
    fixture_edit(s, kind_replicaset, "web", "spec.replicas", "14");
    run_with(s, 2, 1000, 0);
    assert_int_equal(replicas(s), 10);
    assert_int_equal(count_events(s, "SuccessfulRescale", "above Spec.MaxReplicas"), 1);
    fixture_edit(s, kind_replicaset, "web", "spec.replicas", "0"); /* switches it off */
    run_with(s, 2, 1000, 0);
    assert_int_equal(replicas(s), 0);
    expect_condition(s, "ScalingActive", "False", "ScalingDisabled", "zero");
    fixture_close(s);
}

static void missing_stats_are_explained_and_scale_nothing(void **state)
{
    (void)state;
    struct fixture *s = open_with_web(4);
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    fixture_run(s, 65000); /* no node reports */
    assert_int_equal(replicas(s), 4);
    expect_condition(s, "ScalingActive", "False", "FailedGetResourceMetric",
                     "the HPA was unable to compute the replica count: failed to get cpu "
                     "utilization: unable to get metrics for resource cpu: no metrics returned "
                     "from resource metrics API");
    fixture_run(s, 3000);
    fixture_edit(s, kind_hpa, "web", "spec.metrics",
                 "[{'type':'ContainerResource','containerResource':{'name':'cpu','container':'b',"
                 "'target':{'type':'Utilization','averageUtilization':50}}}]");
    run_with(s, 2, 100, 0);
    expect_condition(s, "ScalingActive", "False", "FailedGetContainerResourceMetric",
                     "container b not present in metrics for pod default/web-");
    assert_int_equal(replicas(s), 4);
    fixture_close(s);
}

static void a_missing_request_is_named(void **state)
{
    (void)state;
    struct fixture *s = open_with_web(2);
    fixture_edit(s, kind_replicaset, "web", "spec.template.spec.containers",
                 "[{'name':'a','image':'i'}]");
    fixture_delete(s, kind_pod, world_first(s->world, kind_pod, NULL)->name);
    fixture_run(s, 1000);
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    run_with(s, 2, 100, 0);
    expect_condition(s, "ScalingActive", "False", "FailedGetResourceMetric",
                     "missing request for cpu in container a of Pod web-");
    /* With a pod-level request for anything, the containers that do have a request suffice. */
    fixture_edit(s, kind_replicaset, "web", "spec.template.spec",
                 "{'resources':{'requests':{'memory':'1Gi'}},'containers':[{'name':'a','image':'i',"
                 "'resources':{'requests':{'cpu':'100m'}}},{'name':'side','image':'i'}]}");
    fixture_edit(s, kind_replicaset, "web", "spec.replicas", "0");
    fixture_run(s, 2000);
    fixture_edit(s, kind_replicaset, "web", "spec.replicas", "2");
    fixture_run(s, 1000);
    run_with(s, 3, 100, 0);
    expect_condition(s, "ScalingActive", "True", "ValidMetricFound", "cpu resource utilization");
    fixture_close(s);
}

static void metrics_that_others_serve_are_refused_in_kubernetes_words(void **state)
{
    (void)state;
    static const struct {
        const char *metric, *reason, *message;
    } cases[] = {
        {"{'type':'Pods','pods':{'metric':{'name':'hits'},'target':{'type':'AverageValue',"
         "'averageValue':'10'}}}",
         "FailedGetPodsMetric", "unable to get metric hits: unable to fetch metrics from custom"},
        {"{'type':'Object','object':{'metric':{'name':'hits'},'describedObject':{'kind':'Service',"
         "'name':'web'},'target':{'type':'Value','value':'10'}}}",
         "FailedGetObjectMetric", "no custom metrics API (custom.metrics.k8s.io) registered"},
        {"{'type':'External','external':{'metric':{'name':'queue'},'target':{'type':'Value',"
         "'value':'10'}}}",
         "FailedGetExternalMetric", "no external metrics API (external.metrics.k8s.io) registered"},
    };
    struct fixture *s = open_with_web(4);
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *alone = mem_printf("[%s]", cases[i].metric),
                      *both = mem_printf("[%s,%s]", cases[i].metric, CPU(50));
        fixture_edit(s, kind_hpa, "web", "spec.metrics", alone);
        run_with(s, 2, 400, 0);
        expect_condition(s, "ScalingActive", "False", cases[i].reason, cases[i].message);
        fixture_edit(s, kind_hpa, "web", "spec.metrics", both); /* it may grow, but not shrink */
        run_with(s, 2, 40, 0);
        assert_int_equal(replicas(s), 4 + (int)i);
        run_with(s, 1, 100 * (5 + (uint32_t)i), 0);
        assert_int_equal(replicas(s), 5 + (int)i);
    }
    fixture_close(s);
}

static void a_missing_target_is_reported_until_it_exists(void **state)
{
    (void)state;
    struct fixture *s = open_with_web(2);
    create_hpa(s, "web", "Deployment", CPU(50), AT_ONCE);
    run_with(s, 2, 100, 0);
    expect_condition(s, "AbleToScale", "False", "FailedGetScale",
                     "deployments.apps \"web\" not found");
    assert_int_equal(count_events(s, "FailedGetScale", "not found"), 1);
    fixture_edit(s, kind_hpa, "web", "spec.scaleTargetRef.kind", "'DaemonSet'");
    run_with(s, 1, 100, 0);
    expect_condition(s, "AbleToScale", "False", "FailedGetScale", "no scale subresource");
    fixture_edit(s, kind_hpa, "web", "spec.scaleTargetRef.kind", "'ReplicaSet'");
    run_with(s, 2, 400, 0);
    assert_int_equal(replicas(s), 4);
    fixture_close(s);
}

static void every_kind_with_a_scale_can_be_scaled(void **state)
{
    (void)state;
    static const struct {
        const char *key, *kind, *version, *selector;
    } targets[] = {
        {"deployments.apps", "Deployment", "apps/v1", "{'matchLabels':{'app':'b'}}"},
        {"statefulsets.apps", "StatefulSet", "apps/v1", "{'matchLabels':{'app':'c'}}"},
        {"replicationcontrollers", "ReplicationController", "v1", "{'app':'d'}"},
    };
    struct fixture *s = open_with_web(2);
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    for (size_t i = 0; i < sizeof targets / sizeof *targets; i++) {
        const struct kind *kind = kind_by_key(str_of(targets[i].key));
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'web'},'spec':{'replicas':1,'selector':%s,'template':"
                       "{'metadata':{'labels':{'app':'%c'}},'spec':{'containers':[{'name':'a',"
                       "'image':'i'}]}}}}",
                       targets[i].selector, (char)('b' + i));
        mem_auto char *reference = mem_printf("{'apiVersion':'%s','kind':'%s','name':'web'}",
                                              targets[i].version, targets[i].kind);
        fixture_create(s, kind, text);
        fixture_edit(s, kind_hpa, "web", "spec.scaleTargetRef", reference);
        run_with(s, 1, 0, 0);
        int64_t size = mp_i64(doc_path(fixture_get(s, kind, "web")->body, "spec.replicas"), 0);
        if (size != 2) fail_msg("%s: %d", targets[i].kind, (int)size);
    }
    fixture_close(s);
}

static void a_crd_kind_is_scaled_where_its_definition_says(void **state)
{
    (void)state;
    struct fixture *s = open_with_web(2);
    fixture_create(s, kind_crd,
                   "{'metadata':{'name':'widgets.example.com'},'spec':{'group':'example.com',"
                   "'scope':'Namespaced','names':{'plural':'widgets','kind':'Widget','singular':"
                   "'widget','listKind':'WidgetList'},'versions':[{'name':'v1','served':true,"
                   "'storage':true,'subresources':{'scale':{'specReplicasPath':'.spec.size',"
                   "'statusReplicasPath':'.status.size','labelSelectorPath':'.status.pods'}},"
                   "'schema':{'openAPIV3Schema':{'type':'object'}}}]}}");
    fixture_run(s, 500);
    const struct kind *kind_widget = kind_by_key(STR("widgets.example.com"));
    fixture_create(s, kind_widget, "{'metadata':{'name':'web'},'spec':{'size':2}}");
    fixture_set_status(s, kind_widget, "web", "{'pods':'app=web'}");
    create_hpa(s, "web", "Widget", CPU(50), AT_ONCE);
    fixture_edit(s, kind_hpa, "web", "spec.scaleTargetRef.apiVersion", "'example.com/v1'");
    run_with(s, 1, 400, 0);
    assert_int_equal(mp_i64(doc_path(fixture_get(s, kind_widget, "web")->body, "spec.size"), 0), 4);
    fixture_close(s);
}

static void two_autoscalers_of_the_same_pods_stand_still(void **state)
{
    (void)state;
    struct fixture *s = open_with_web(2);
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    create_hpa(s, "other", "ReplicaSet", CPU(10), AT_ONCE);
    run_with(s, 3, 400, 0);
    expect_condition(s, "ScalingActive", "False", "AmbiguousSelector",
                     "controlled by multiple HPAs: [default/web default/other]");
    int64_t before = replicas(s);
    run_with(s, 3, 400, 0);
    assert_int_equal(replicas(s), before);
    fixture_delete(s, kind_hpa, "other");
    run_with(s, 3, 400, 0);
    assert_true(replicas(s) > before);
    fixture_close(s);
}

/* The new leader knows no figures at first, then those of one node. */
static void a_new_leader_waits_for_all_nodes(void **state)
{
    (void)state;
    struct fixture *s = open_with_web(8);
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    run_with(s, 2, 800, 0);
    assert_int_equal(replicas(s), 8);
    uint64_t before = fixture_get(s, kind_hpa, "web")->revision;
    system_lead(s->system, false);
    system_lead(s->system, true);
    fixture_run(s, 5000);
    for (int i = 0; i < 5; i++) {
        report(s, "n1", 10, 0);
        fixture_run(s, 1000);
    }
    assert_int_equal(replicas(s), 8);
    assert_int_equal(fixture_get(s, kind_hpa, "web")->revision, before);
    run_with(s, 2, 400, 0);
    assert_int_equal(replicas(s), 4);
    fixture_close(s);
}

/* A lost leader leaves the update of the target unanswered. */
static void a_change_of_leader_while_scaling_is_no_harm(void **state)
{
    (void)state;
    struct fixture *s = open_with_web(2);
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    run_with(s, 1, 200, 0);
    s->slow = true;
    report(s, NULL, 400, 0);
    fixture_advance(s, 1000); /* the new size is proposed, but not committed */
    assert_int_equal(replicas(s), 2);
    system_lead(s->system, false);
    s->slow = false;
    fixture_advance(s, 100);
    system_lead(s->system, true);
    run_with(s, 2, 400, 0);
    assert_int_equal(replicas(s), 4);
    fixture_close(s);
}

/* What moves by less than a tenth of the target is not written. */
static void check_small_changes(uint64_t level)
{
    struct fixture *s = open_with_web(2);
    s->world->format = level;
    system_set_supported_level(s->system, level);
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    run_with(s, 3, 200, 0);
    uint64_t before = fixture_get(s, kind_hpa, "web")->revision;
    for (uint32_t i = 0; i < 10; i++) run_with(s, 1, 200 + i % 2 * 16, 0);
    assert_int_equal(fixture_get(s, kind_hpa, "web")->revision, before);
    run_with(s, 2, 170, 0);
    assert_true(fixture_get(s, kind_hpa, "web")->revision > before);
    struct mp condition = status_condition(fixture_get(s, kind_hpa, "web")->status, "AbleToScale");
    assert_int_equal(mp_i64(mp_get(condition, "observedGeneration"), 0),
                     level_has_feature(level, FEATURE_API_1_37));
    fixture_close(s);
}

static void small_changes_of_usage_reach_no_log(void **state)
{
    (void)state;
    check_small_changes(LEVEL_NEWEST);
    check_small_changes(feature_level(FEATURE_API_1_37) - 1);
}

static void the_autoscaler_takes_the_replicas_from_their_manager(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(
        s, kind_replicaset,
        "{'metadata':{'name':'web','managedFields':[{'manager':'helm','operation':'Apply','"
        "apiVersion':"
        "'apps/"
        "v1','fieldsType':'FieldsV1','fieldsV1':{'f:spec':{'f:replicas':{},'f:selector':{}}}}]},"
        "'spec':{'replicas':1,'selector':{'matchLabels':{'app':'web'}},'template':{'metadata':"
        "{'labels':{'app':'web'}},'spec':{'containers':[{'name':'a','image':'i'}]}}}}");
    create_hpa(s, "web", "ReplicaSet", CPU(50), AT_ONCE);
    fixture_run(s, 20000);
    assert_int_equal(replicas(s), 2);
    struct mp owners =
        doc_path(fixture_get(s, kind_replicaset, "web")->body, "metadata.managedFields");
    assert_int_equal(owners.count, 2);
    assert_int_equal(mp_path(mp_at(owners, 0), "fieldsV1.f:spec.f:replicas").type, MP_END);
    assert_true(mp_is(mp_get(mp_at(owners, 1), "manager"), "kube-controller-manager"));
    assert_true(mp_is(mp_get(mp_at(owners, 1), "subresource"), "scale"));
    assert_int_equal(mp_path(mp_at(owners, 1), "fieldsV1.f:spec.f:replicas").type, MP_MAP);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(load_scales_up_and_down),
        cmocka_unit_test(the_largest_recommendation_of_several_metrics_counts),
        cmocka_unit_test(replicas_are_brought_between_their_bounds_without_stats),
        cmocka_unit_test(missing_stats_are_explained_and_scale_nothing),
        cmocka_unit_test(a_missing_request_is_named),
        cmocka_unit_test(metrics_that_others_serve_are_refused_in_kubernetes_words),
        cmocka_unit_test(a_missing_target_is_reported_until_it_exists),
        cmocka_unit_test(every_kind_with_a_scale_can_be_scaled),
        cmocka_unit_test(a_crd_kind_is_scaled_where_its_definition_says),
        cmocka_unit_test(the_autoscaler_takes_the_replicas_from_their_manager),
        cmocka_unit_test(two_autoscalers_of_the_same_pods_stand_still),
        cmocka_unit_test(a_new_leader_waits_for_all_nodes),
        cmocka_unit_test(a_change_of_leader_while_scaling_is_no_harm),
        cmocka_unit_test(small_changes_of_usage_reach_no_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
