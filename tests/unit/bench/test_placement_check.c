/* Tests which placements a benchmark calls wrong, and which it must not. */
#include "base/mem.h"
#include "bench/arrivals/arrival_objects.h"
#include "bench/arrivals/placement_check.h"
#include "proto/codec/yaml.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define NEVER         ARRIVAL_NEVER
#define ASKS(amounts) "containers: [{resources: {requests: {" amounts "}}}]"
#define WEB_TERM      "{topologyKey: zone, labelSelector: {matchLabels: {app: web}}"
#define SPREAD                                                                                     \
    "topologySpreadConstraints: [" WEB_TERM ", maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]"
#define REQUIRES(type)                                                                             \
    "affinity: {" type ": {requiredDuringSchedulingIgnoredDuringExecution: [" WEB_TERM "}]}}"

static struct arrivals *a;

static struct mp parse(const char *format, const char *part)
{
    buf_auto struct buf text = BUF_INIT, packed = BUF_INIT;
    buf_printf(&text, "{%s%s}", format, part);
    assert_int_equal(yaml_parse(text.data, text.len, &packed, NULL), 0);
    return arrivals_keep(a, &packed);
}

static void set_node(uint32_t node, double at_s, const char *spec)
{
    const struct arrival_node_state *state =
        arrival_node_state_of(a, NULL, parse("zone: ", a->nodes[node].name), parse("", spec),
                              parse("", "cpu: '4', memory: 8Gi, pods: '3', nvidia.com/gpu: '1'"));
    arrivals_add_event(a, (struct arrival_event){at_s, ARRIVAL_NODE, node, state});
}

/* The nodes a and b are each in a zone of that name. */
static void begin(void)
{
    arrivals_free(a);
    a = arrivals_new();
    set_node(arrivals_add_node(a, STR("a")), 0, "");
    set_node(arrivals_add_node(a, STR("b")), 0, "");
}

static void place(const char *spec, uint32_t node, double from_s, double end_s)
{
    mem_auto char *text = mem_printf("spec: {%s}", spec), *name = mem_printf("p%zu", a->pod_count);
    const struct arrival_source source = {.ns = STR("n"),
                                          .pod = parse("metadata: {labels: {app: web}}, ", text)};
    const uint32_t pod = arrivals_add_pod(a, str_of(name), arrival_template_of(a, source), 0);
    a->pods[pod].recorded = (struct arrival_stay){from_s, NEVER, node};
    a->pods[pod].deleted_s = end_s;
    arrivals_add_event(a, (struct arrival_event){0, ARRIVAL_CREATE, pod, NULL});
}

static void expect_within(struct check_tolerance tolerance, const char *expected)
{
    timeline_auto struct timeline t = timeline_of(a, NULL);
    struct wrong_placements wrong = placement_check(&t, tolerance);
    buf_auto struct buf text = BUF_INIT;
    for (size_t i = 0; i < wrong.count; i++) wrong_placement_put(a, &wrong.items[i], &text);
    assert_string_equal(str_not_null(text.data), expected);
    wrong_placements_free(&wrong);
}

static void expect(const char *expected)
{
    expect_within((struct check_tolerance){0}, expected);
}

static void the_second_of_two_pods_breaks_each_rule(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {ASKS("cpu: '3'"), ASKS("cpu: '2'"), "insufficient cpu"},
        {ASKS("memory: 8Gi"), ASKS("memory: '1'"), "insufficient memory"},
        {ASKS("nvidia.com/gpu: '1'"), ASKS("nvidia.com/gpu: '1'"), "insufficient nvidia.com/gpu"},
        {"", ASKS("example.com/key: '1'"), "insufficient example.com/key"},
        {"containers: [{ports: [{hostPort: 80}]}]", "containers: [{ports: [{hostPort: 80}]}]",
         "a host port is taken"},
        {"", "nodeSelector: {zone: b}",
         "the node does not match the pod's node selector or affinity"},
        {"", REQUIRES("podAntiAffinity"), "it breaks the pod's anti-affinity"},
        {REQUIRES("podAntiAffinity"), "", "it breaks the anti-affinity of another pod"},
        {SPREAD, SPREAD, "it breaks the pod's topology spread constraints"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        mem_auto char *expected = mem_printf("p1 on a at 2 s: %s", rows[i][2]);
        begin();
        place(rows[i][0], 0, 1, NEVER);
        place(rows[i][1], 0, 2, NEVER);
        expect(expected);
        a->pods[1].given_node = 0;
        expect("");
    }
}

static void a_node_has_room_again_when_a_pod_has_left(void **state)
{
    (void)state;
    begin();
    place(ASKS("cpu: '4'"), 0, 5, 9);
    place(ASKS("cpu: '4'"), 0, 5, 5);
    place(ASKS("cpu: '4'"), 0, 1, 5);
    for (int i = 0; i < 3; i++) place("", 0, 6, NEVER);
    expect("p5 on a at 6 s: too many pods");
}

static void a_node_may_have_changed_after_the_decision(void **state)
{
    (void)state;
    begin();
    set_node(0, 10, "unschedulable: true");
    set_node(1, 10, "taints: [{key: k, effect: NoSchedule}]");
    place("", 0, 10, NEVER);
    place("tolerations: [{key: k, operator: Exists}]", 1, 20, NEVER);
    expect("");
    place("", 0, 10.5, NEVER);
    expect("p2 on a at 10.5 s: the node is unschedulable");
    expect_within((struct check_tolerance){.lag_s = 1}, "");
    place("", 1, 12, NEVER);
    expect_within((struct check_tolerance){.lag_s = 1},
                  "p3 on b at 12 s: the pod does not tolerate a taint of the node");
    begin();
    place("", ARRIVAL_NO_NODE, 1, 2);
    expect("p0 on an unknown node at 1 s: the node does not exist");
}

static void bindings_may_be_stored_in_another_order(void **state)
{
    (void)state;
    begin();
    place(SPREAD, 0, 1, NEVER);
    place(SPREAD, 0, 2, NEVER);
    place(SPREAD, 1, 2.5, NEVER);
    expect("p1 on a at 2 s: it breaks the pod's topology spread constraints");
    expect_within((struct check_tolerance){.reordering_s = 1}, "");
    a->pods[2].recorded.from_s = 2;
    expect("");
}

static void a_peer_may_have_left_after_the_decision(void **state)
{
    (void)state;
    begin();
    place("", 1, 1, NEVER);
    place("", 0, 1, 5);
    place(REQUIRES("podAffinity"), 0, 5, NEVER);
    expect("p2 on a at 5 s: it breaks the pod's affinity to other pods");
    expect_within((struct check_tolerance){.lag_s = 1}, "");
    place("", 1, 1, 5);
    expect("");
}

static void a_deleted_node_is_no_domain_unless_a_replay_keeps_it(void **state)
{
    (void)state;
    begin();
    struct arrival_node_state removed = *a->events[1].state;
    removed.removed = true;
    arrivals_add_event(a, (struct arrival_event){5, ARRIVAL_NODE, 1, &removed});
    place(SPREAD, 0, 10, NEVER);
    place(SPREAD, 0, 20, NEVER);
    expect("p1 on a at 20 s: it breaks the pod's topology spread constraints");
    a->is_exact = true;
    expect("");
    place("", 1, 5.5, 30);
    expect("p2 on b at 5.5 s: the node does not exist");
    expect_within((struct check_tolerance){.lag_s = 1}, "");
}

static void a_new_domain_may_have_come_after_the_decision(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 3; i++) place(SPREAD, i % 2, i + 1, NEVER);
    set_node(arrivals_add_node(a, STR("c")), 2.5, "");
    expect("p2 on a at 3 s: it breaks the pod's topology spread constraints");
    expect_within((struct check_tolerance){.lag_s = 1}, "");
}

static double stopped_s(double lag_s)
{
    timeline_auto struct timeline t = timeline_of(a, NULL);
    struct wrong_placements wrong = placement_check(&t, (struct check_tolerance){.lag_s = lag_s});
    const double at_s = wrong.stopped_s;
    wrong_placements_free(&wrong);
    return at_s;
}

static void a_scheduler_has_stopped_if_it_never_places_a_pod_again(void **state)
{
    (void)state;
    begin();
    place(REQUIRES("podAntiAffinity"), 0, 1, 50);
    place("nodeSelector: {zone: a}", ARRIVAL_NO_NODE, NEVER, 50);
    place(ASKS("amd.com/gpu: '1'"), ARRIVAL_NO_NODE, NEVER, NEVER);
    assert_true(stopped_s(0) == NEVER);
    a->pods[1].deleted_s = 55;
    assert_true(stopped_s(0) == 50 && stopped_s(5) == NEVER);
    a->pods[1].deleted_s = NEVER;
    assert_true(stopped_s(5) == 50);
    place("", 1, 60, NEVER);
    assert_true(stopped_s(5) == 60);
}

static void a_device_may_provide_an_extended_resource(void **state)
{
    (void)state;
    begin();
    a->has_device_classes = true;
    place(ASKS("example.com/key: '1'"), 0, 1, NEVER);
    place(ASKS("nvidia.com/gpu: '2'"), 0, 1, NEVER);
    expect("p1 on a at 1 s: insufficient nvidia.com/gpu");
    arrivals_free(a);
    a = NULL;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_second_of_two_pods_breaks_each_rule),
        cmocka_unit_test(a_node_has_room_again_when_a_pod_has_left),
        cmocka_unit_test(a_node_may_have_changed_after_the_decision),
        cmocka_unit_test(bindings_may_be_stored_in_another_order),
        cmocka_unit_test(a_peer_may_have_left_after_the_decision),
        cmocka_unit_test(a_deleted_node_is_no_domain_unless_a_replay_keeps_it),
        cmocka_unit_test(a_new_domain_may_have_come_after_the_decision),
        cmocka_unit_test(a_scheduler_has_stopped_if_it_never_places_a_pod_again),
        cmocka_unit_test(a_device_may_provide_an_extended_resource),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
