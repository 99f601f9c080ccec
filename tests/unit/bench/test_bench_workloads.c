/* Workload files, their templates, the objects that are made from them, and the computation of throughput. */
#include "base/mem.h"
#include "bench/measure/latencies.h"
#include "bench/workload/throughput.h"
#include "bench/workload/workload_objects.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/schema/schema.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct arena *arena;

static void assert_contains(const char *text, const char *part)
{
    if (!text || !strstr(text, part)) fail_msg("\"%s\" does not contain \"%s\"", text, part);
}

static const char *json_text(struct mp value)
{
    buf_auto struct buf json = BUF_INIT;
    json_write(value, &json);
    return arena_text(arena, buf_str(&json));
}

/* Returns the expansion, or the error message. */
static const char *expansion(const char *text)
{
    static const char values[] = "{Index: 7, Count: 10, size: 2.0, zones: [a, b], map: {k: v}}";
    buf_auto struct buf data = BUF_INIT, out = BUF_INIT;
    const struct go_template *t;
    struct error err = {0};
    assert_int_equal(yaml_parse(values, strlen(values), &data, NULL), 0);
    int rc = go_template_parse(arena, str_of(text), &t, &err);
    if (!rc) rc = go_template_expand(t, mp_read_buf(&data), &out, &err);
    return arena_text(arena, rc ? str_of(err.text) : buf_str(&out));
}

static void templates_expand_as_in_go(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"pod-{{.Index}} of {{ .Count }}", "pod-7 of 10"},
        {"8{{ mod .Index 5 }} {{ div 30000 .Index }}Mi", "82 4285Mi"},
        {"{{ DivideInt .Index .size }} {{ DivideFloat .Index 2 }} {{ .size }}", "3 3.5 2"},
        {"{{ AddInt 1 2 (MultiplyInt -3 \"4\") }} {{ .Index | SubtractInt 10 }}", "-9 3"},
        {"a \n{{- /* note */ -}}\n b {{-3}}", "ab -3"},
        {"{{ if lt .Index 5 }}a{{ else if eq .Index 6 7 }}b{{ else }}c{{ end }}", "b"},
        {"{{ if .missing }}a{{ else }}{{ or .missing 4 }}{{ not (and 1 0) }}{{ end }}", "4true"},
        {"{{ range $i, $z := .zones }}{{ $i }}{{ $z }}{{ $.Index }} {{ end }}", "0a7 1b7 "},
        {"{{ $s := 0 }}{{ range 4 }}{{ $s = AddInt $s . }}{{ end }}{{ $s }}", "6"},
        {"{{ index .zones (Mod .Index (len .zones)) }}{{ with .map }}{{ .k }}{{ end }}", "bv"},
        {"{{ printf \"%03d-%x-%s-%.1f%%\" .Index 255 `}}` 0.25 }}", "007-ff-}}-0.2%"},
        {"{{range (2.5 | Int)}}{{.}}{{end}} {{JSON .zones}} {{JSON .none}} {{JSON `a`}} {{JSON 1}}",
         "01 [\"a\",\"b\"] null \"a\" 1"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_string_equal(expansion(cases[i][0]), cases[i][1]);
}

static void template_mistakes_are_named_with_their_line(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"a\n{{ .Indx }}", "line 2: .Indx has no value"},
        {"\n\n{{ upper .Index }}", "line 3: the template function or action \"upper\""},
        {"{{ div 1 0 }}", "div: division by zero"},
        {"{{ Mod 1 }}", "Mod cannot take 1 arguments"},
        {"{{ if 1 }}a", "expected {{end}}"},
        {"{{ end }}", "belongs to no block"},
        {"{{ .Index", "expected \"}}\""},
        {"{{ if 1 }}{{ $x := 1 }}{{ end }}{{ $x }}", "$x is not declared"},
        {"{{ index .zones 2 }}", "has this index"},
        {"{{ range 99999999999 }}{{ end }}", "more than 1000000 operations"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_contains(expansion(cases[i][0]), cases[i][1]);
}

/* Plans the only workload of a test case, and returns the error message or "". */
static const char *planned(const char *steps, const char *workload, struct workload_plan *plan)
{
    mem_auto char *text = mem_printf(
        "- {name: Case, labels: [a], featureGates: {X: true, Z: true}, defaultPodTemplatePath: pod,"
        " workloadTemplate: [%s], workloads: [{name: 5, %s}]}",
        steps, workload);
    struct workload *w;
    struct error err = {0};
    assert_int_equal(workload_file_parse(arena, "file", str_of(text), &w, &err), 0);
    workload_plan(arena, w, &(struct plan_options){.topic = "misc"}, plan, &err);
    return arena_text(arena, str_of(err.text));
}

#define MEASURE            "{opcode: createPods, count: 1, collectMetrics: true}"
#define OPERATIONS(fields) "{opcode: measureOperations, templatePath: t, operation: " fields "}"

static void plans_fill_in_parameters_and_defaults(void **state)
{
    (void)state;
    struct workload_plan p;
    assert_string_equal(
        planned("{opcode: createPodSets, countParam: $sets, namespacePrefix: init,"
                " createPodsOp: {countParam: $size, count: 9, countMultiplierParam: $sets}},"
                "{opcode: createAny, TemplatePath: t, templateParams: {a: $size, b: c,"
                " d: $size|1, e: $none|1, f: $none|}}," MEASURE,
                "labels: [b], featureGates: {X: false}, params: {sets: 2, size: 3, spare: 1},"
                " threshold: {misc: 270, dra: 5}",
                &p),
        "");
    assert_string_equal(p.workload->name, "Case/5");
    assert_int_equal(p.step_count, 4);
    assert_string_equal(p.steps[1].ns, "init-1");
    assert_int_equal(p.steps[1].count, 6);
    assert_string_equal(p.steps[1].template_path, "pod");
    assert_int_equal(p.steps[2].count, 1);
    assert_string_equal(json_text(p.steps[2].template_params),
                        "{\"a\":3,\"b\":\"c\",\"d\":3,\"e\":1,\"f\":null}");
    assert_string_equal(p.steps[3].ns, "namespace-3");
    assert_true(p.threshold.value == 270);
    assert_string_equal(
        json_text(p.unapplied),
        "[\"featureGates Z=true,X=false\",\"the parameter spare, which no step uses\"]");
    assert_true(workload_has_labels(p.workload, "a, +b,-c"));
    assert_false(workload_has_labels(p.workload, "a,-b") || workload_has_labels(p.workload, "c"));

    assert_string_equal(
        planned(MEASURE, "threshold: 8, thresholdMetricSelector: {name: other}", &p), "");
    assert_true(p.threshold.value == 0);
    assert_contains(json_text(p.unapplied), "the threshold 8 for other");
    assert_string_equal(planned(MEASURE, "threshold: {dra_misc: 7}", &p), "");
    assert_true(p.threshold.value == 7);
    assert_string_equal(planned(MEASURE, "threshold: {dra: 7}", &p), "");
    assert_contains(json_text(p.unapplied), "the thresholds for the topics dra; choose one");
    assert_contains(planned(MEASURE, "threshold: -1", &p), "not negative");
}

#define COUNTED "countFlushes: true, count: 0, ratePerSecond: 1, duration: 1s"

static void wrong_steps_are_named(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {MEASURE ",{opcode: waitForPodGroups}",
         "step 2 (waitForPodGroups): the benchmark does not"},
        {"{opcode: createResourceDriver}", "it needs a driverName and nodes"},
        {"{opcode: createResourceDriver, driverName: a, nodes: b, maxClaimsPerNode: 129}",
         "at most 128"},
        {"{opcode: createResourceClaims, templatePath: t}", "it needs a namespace"},
        {"{opcode: createNodes, countParam: '$x|['}", "the default after"},
        {"{opcode: dance}", "step 1 (dance): this opcode is not supported"},
        {"{opcode: createNodes, namespace: a}", "the field \"namespace\" is not supported"},
        {"{opcode: createNodes, countParam: $x}",
         "countParam: the workload's params do not define x"},
        {"{opcode: createNodes, count: 1.5}", "count: must be a whole number"},
        {"{opcode: sleep, duration: 5}", "duration: must be a duration"},
        {"{opcode: churn, mode: recreate, templatePaths: [a]}", "needs a number"},
        {"{opcode: barrier, stageRequirement: Bound}", "stageRequirement must be"},
        {"{opcode: startCollectingMetrics, namespaces: [a]}," MEASURE, "has not been stopped"},
        {"{opcode: startCollectingMetrics, namespaces: [a]}", "stopCollectingMetrics is missing"},
        {"{opcode: createPods, count: 1}", "measures nothing"},
        {"{opcode: createNodes, labelNodePrepareStrategy: {}, uniqueNodeLabelStrategy: {}}",
         "only one node prepare strategy"},
        {"{opcode: createNodes, uniqueNodeLabelStrategy: {}}", "needs a labelKey"},
        {"{opcode: createNodes, labelNodePrepareStrategy: {labelKey: a}}", "needs labelValues"},
        {"{opcode: createPods, count: 1, collectMetrics: true, skipWaitToCompletion: true}",
         "excludes collectMetrics"},
        {"{opcode: createPods, count: 1, steadyState: true}", "needs a duration and a count"},
        {"{opcode: createPods, count: 1, persistentVolumeTemplatePath: a}", "go together"},
        {"{opcode: churn, mode: dance, templatePaths: [a]}", "mode must be"},
        {"{opcode: stopCollectingMetrics}", "no startCollectingMetrics precedes it"},
        {OPERATIONS("dance"), "operation must be"},
        {OPERATIONS("patch"), "it needs a field"},
        {OPERATIONS("rollout, field: spec.paused"), "a field in spec.template"},
        {OPERATIONS("list, watchers: 2"), "no watchers"},
        {OPERATIONS("list, clients: 0"), "clients must be"},
        {OPERATIONS("list, count: 0"), "count must be"},
        {OPERATIONS("list, countFlushes: true"), "needs count: 0"},
        {OPERATIONS("list, syncDelay: 1ms"), "needs countFlushes"},
        {OPERATIONS("scale"), "scale needs count: 0"},
        {OPERATIONS("list, " COUNTED ", syncDelay: 2s"), "at most 1s"},
        {OPERATIONS("list, " COUNTED) "," MEASURE, "use two workloads"},
        {OPERATIONS("list, duration: 1s"), "needs a ratePerSecond"},
        {OPERATIONS("list, duration: 1000h, ratePerSecond: 1000"), "is too large"},
    };
    struct workload_plan p;
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_contains(planned(cases[i][0], "", &p), cases[i][1]);
}

/* The model is a server that handles one operation at a time, and stalls once. */
static void only_a_server_that_is_too_slow_falls_behind(void **state)
{
    (void)state;
    enum { COUNT = 400, INTERVAL_MS = 10, STALL_MS = 300 };
    for (unsigned seed = 0; seed < 200; seed++) {
        unsigned random = seed;
        bool is_fast = seed % 2;
        int stalled = rand_r(&random) % COUNT;
        double ms[COUNT], waiting_ms = 0;
        for (int i = 0; i < COUNT; i++) {
            ms[i] =
                waiting_ms + (is_fast ? 1 : 9) + rand_r(&random) % 7 + (i == stalled) * STALL_MS;
            waiting_ms = ms[i] > INTERVAL_MS ? ms[i] - INTERVAL_MS : 0;
        }
        assert_int_equal(bench_rate_is_sustained(ms, COUNT, 1e3 / INTERVAL_MS), is_fast);
    }
    assert_true(bench_rate_is_sustained((double[]){5}, 1, 1));
}

static void names_match_part_by_part(void **state)
{
    (void)state;
    static const char *const patterns[] = {"Basic", "/5Nodes", "^S.*c$/5/10P", "5Nodes",
                                           "Basic/5/10/x"};
    bool matches;
    for (size_t i = 0; i < COUNT_OF(patterns); i++) {
        assert_int_equal(
            workload_name_matches("SchedulingBasic/5Nodes/10Pods", patterns[i], &matches, NULL), 0);
        assert_int_equal(matches, i < 3);
    }
    assert_int_equal(workload_name_matches("a/b", "(", &matches, NULL), E_INVALID);
}

static void object_of(const char *text, const char *kind, struct buf *out)
{
    buf_auto struct buf objects = BUF_INIT;
    const struct go_template *t;
    assert_int_equal(go_template_parse(arena, str_of(text), &t, NULL), 0);
    assert_int_equal(workload_objects_expand(t, &(struct plan_step){0}, kind, 3, &objects, NULL),
                     0);
    mp_put(out, mp_at(mp_read_buf(&objects), 0));
}

static void pods_are_decoded_leniently_and_get_a_priority_class(void **state)
{
    (void)state;
    buf_auto struct buf pod = BUF_INIT, classes = BUF_INIT;
    object_of("{metadata: {labels: {Rank: {{.Index}} }}, spec: {priority: 10, containers: [],"
              " topologySpreadConstraints: [{NodeTaintsPolicy: Honor, odd: 1}]}}",
              "Pod", &pod);
    workload_adapt_pod(&pod, (struct pod_adaptation){.confined = true}, &classes);
    const char *json = json_text(mp_read_buf(&pod));
    assert_contains(json, "{\"Rank\":\"3\"}");
    assert_contains(json, "{\"nodeTaintsPolicy\":\"Honor\",\"odd\":1}");
    assert_contains(
        json, "\"priorityClassName\":\"bench-priority-10\",\"nodeSelector\":{\"logship.io/bench\"");
    assert_contains(json_text(mp_read_buf(&classes)),
                    "{\"name\":\"bench-priority-10\"},\"value\":10");
}

static void nodes_follow_their_strategy(void **state)
{
    (void)state;
    struct workload_plan p;
    buf_auto struct buf node = BUF_INIT;
    planned(
        "{opcode: createNodes, labelNodePrepareStrategy: {labelKey: a.b/c, labelValues: [p, q]}},"
        "{opcode: createNodes, nodeAllocatableStrategy: {nodeAllocatable: {cpu: '2', gpu: "
        "'1'}}}," MEASURE,
        "", &p);
    object_of("{status: {capacity: {cpu: '4', pods: '9'}}}", "Node", &node);
    workload_adapt_node(&node, &p.steps[0], 3, STR("one"));
    workload_adapt_node(&node, &p.steps[1], 3, STR("one"));
    const char *json = json_text(mp_read_buf(&node));
    assert_contains(json, "{\"kubernetes.io/hostname\":\"one\",\"a.b/c\":\"q\"}");
    assert_contains(json, "\"allocatable\":{\"pods\":\"9\",\"cpu\":\"2\",\"gpu\":\"1\"}");
    assert_contains(json, "[{\"type\":\"Ready\",\"status\":\"True\"}]");
}

static void throughput_is_sampled_as_in_scheduler_perf(void **state)
{
    (void)state;
    /* The second second starts the sampling, the fourth is empty, and the sixth is incomplete. */
    const double at_s[] = {1.5, 2.1, 2.2, 2.3, 2.4, 4.5, 4.6, 5.1};
    struct throughput_samples s = throughput_sample(at_s, COUNT_OF(at_s), 5.2);
    assert_int_equal(s.count, 3);
    assert_true(throughput_summary(s, 0) == 2 && throughput_summary(s, 50) == 1 &&
                throughput_summary(s, 90) == 4);
    mem_free(s.items);
}

/* Simulates a client that is much faster than the scheduler, for many rates. */
static void a_time_limit_keeps_the_scheduler_busy_and_ends_soon(void **state)
{
    (void)state;
    enum { LIMIT_S = 5, TICKS_PER_S = 100 };
    for (uint64_t per_s = 50; per_s < 12000; per_s = per_s * 3 / 2) {
        uint64_t created = 0;
        for (uint64_t tick = 0; tick < LIMIT_S * TICKS_PER_S; tick++) {
            uint64_t done = per_s * tick / TICKS_PER_S;
            assert_true(created >= done);
            while (throughput_has_time(created, done, (double)(tick + 1) / TICKS_PER_S - 1e-9,
                                       LIMIT_S))
                created++;
        }
        assert_in_range(created, per_s * (LIMIT_S - 1), per_s * LIMIT_S + 128);
        assert_false(throughput_has_time(created, created, LIMIT_S, LIMIT_S));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(templates_expand_as_in_go),
        cmocka_unit_test(template_mistakes_are_named_with_their_line),
        cmocka_unit_test(plans_fill_in_parameters_and_defaults),
        cmocka_unit_test(wrong_steps_are_named),
        cmocka_unit_test(only_a_server_that_is_too_slow_falls_behind),
        cmocka_unit_test(names_match_part_by_part),
        cmocka_unit_test(pods_are_decoded_leniently_and_get_a_priority_class),
        cmocka_unit_test(nodes_follow_their_strategy),
        cmocka_unit_test(throughput_is_sampled_as_in_scheduler_perf),
        cmocka_unit_test(a_time_limit_keeps_the_scheduler_busy_and_ends_soon),
    };
    arena = arena_new();
    int failures = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(arena);
    return failures;
}
