/* The arithmetic of autoscalers: from the usage of pods to a number of replicas, and how fast an
 * autoscaler may get there. Tables of cases, then random ones, whose seed SEED=N repeats. */
#include "actors/fixture.h"

#include "actors/controllers/autoscaler/replica_count.h"
#include "actors/controllers/autoscaler/scaling_rules.h"

#include <stdlib.h>

static uint64_t seed;

static uint64_t draw(uint64_t below)
{
    seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (seed >> 33) % below;
}

static void draw_begin(void)
{
    const char *given = getenv("SEED");
    seed = given ? strtoull(given, NULL, 10) : 1;
    printf("seed %llu\n", (unsigned long long)seed);
}

/* --- the number of replicas --- */

enum { PODS_MAX = 8 };

/* Each pod by what it uses of its request in thousandths, or "?" (no figures), "starting", "gone".
 * All request 1000, unless a request is given: "500/800". */
static const struct count_case {
    const char *pods;
    const char *target; /* "50%", or an amount for each pod */
    int32_t current, replicas;
    int64_t seen; /* percent or average */
} count_cases[] = {
    {"300 500 700", "30%", 3, 5, 50},
    {"100 300 500 250 250", "50%", 5, 3, 28},
    {"1010/900 1030 1020/1100", "100%", 3, 3, 102},      /* within the tolerance */
    {"559", "50%", 10, 10, 55},                          /* percentages are cut to whole ones */
    {"starting 500 700", "30%", 3, 4, 60},               /* counts as idle on the way up */
    {"starting starting starting 600", "50%", 4, 4, 60}, /* would turn the direction */
    {"starting 100 100", "50%", 3, 1, 10},
    {"? 500 700", "30%", 3, 4, 60},         /* counts as idle on the way up */
    {"? 100 100 100 100", "50%", 5, 3, 10}, /* and as busy on the way down */
    {"? ? 500 500", "200%", 4, 3, 50},      /* busy: as the target, if that is higher */
    {"? ? ? 100", "50%", 4, 4, 10},         /* too many are unknown */
    {"gone gone 500 500", "50%", 2, 2, 50}, /* do not count */
    {"? 100 100", "50%", 2, 2, 10},         /* more pods than replicas, as in a rollout */
    {"100 200", "100", 2, 3, 150},
    {"? 100 100 100", "400", 4, 2, 100},
    {"? 150", "100", 2, 2, 150},
    {"4611686018427387904/4611686018427387904 4611686018427387904/4611686018427387904", "50%", 2, 4,
     100}, /* sums beyond 64 bits */
    {"9223372036854775807", "1", 1, INT32_MAX, INT64_MAX},
};

static struct replica pod_from(const char *text)
{
    char *rest;
    struct replica pod = {REPLICA_MEASURED, 0, 1000};
    if (text[0] == '?') pod.state = REPLICA_MISSING;
    if (text[0] == 's') pod.state = REPLICA_UNREADY;
    if (text[0] == 'g') pod.state = REPLICA_IGNORED;
    if (pod.state != REPLICA_MEASURED) return pod;
    pod.used = strtoll(text, &rest, 10);
    if (*rest == '/') pod.request = strtoll(rest + 1, NULL, 10);
    return pod;
}

static size_t pods_from(const char *text, struct replica out[PODS_MAX])
{
    size_t count = 0;
    for (const char *at = text; at; at = strchr(at, ' ')) {
        at += *at == ' ';
        assert_true(count < PODS_MAX);
        out[count++] = pod_from(at);
    }
    return count;
}

static void a_metric_asks_for_replicas(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof count_cases / sizeof *count_cases; i++) {
        const struct count_case *t = &count_cases[i];
        char *unit;
        struct replica pods[PODS_MAX];
        struct replica_count got;
        struct replica_target target = {false, strtoll(t->target, &unit, 10), 0.1, 0.1};
        target.in_percent = *unit == '%';
        const char *why = replica_count(&target, pods, pods_from(t->pods, pods), t->current, &got);
        int64_t seen = target.in_percent ? got.percent : got.average;
        if (why || got.replicas != t->replicas || seen != t->seen)
            fail_msg("%s for %s: %s%d replicas, %lld seen", t->pods, t->target, why ? why : "",
                     got.replicas, (long long)seen);
    }
}

static void without_stats_there_is_no_number(void **state)
{
    (void)state;
    struct replica_target target = {true, 50, 0.1, 0.1};
    struct replica pods[PODS_MAX], no_request = pod_from("100/0");
    struct replica_count got;
    assert_non_null(strstr(replica_count(&target, NULL, 0, 3, &got), "no pods"));
    assert_non_null(
        strstr(replica_count(&target, pods, pods_from("? starting gone", pods), 3, &got),
               "did not receive metrics"));
    assert_non_null(strstr(replica_count(&target, &no_request, 1, 3, &got), "matched known pods"));
}

static void a_tolerance_holds_for_its_direction(void **state)
{
    (void)state;
    struct replica_target target = {true, 100, 0.5, 0};
    struct replica above = pod_from("1500"), below[] = {pod_from("990"), pod_from("490")};
    struct replica_count got;
    assert_null(replica_count(&target, &above, 1, 1, &got));
    assert_int_equal(got.replicas, 1);
    above.used = 1510;
    assert_null(replica_count(&target, &above, 1, 1, &got));
    assert_int_equal(got.replicas, 2);
    assert_null(replica_count(&target, below, 2, 3, &got));
    assert_int_equal(got.replicas, 2);
}

/* More usage never asks for fewer replicas; pods without figures never turn the direction, nor make
 * the step longer. */
static void random_usage_moves_the_number_its_way(void **state)
{
    (void)state;
    draw_begin();
    for (int round = 0; round < 20000; round++) {
        struct replica pods[PODS_MAX], known[PODS_MAX];
        size_t count = 1 + draw(PODS_MAX), measured = 0;
        struct replica_target target = {draw(2), 10 + (int64_t)draw(200), 0.1, 0.1};
        for (size_t i = 0; i < count; i++) {
            pods[i] =
                (struct replica){REPLICA_MEASURED, (int64_t)draw(500), 1 + (int64_t)draw(300)};
            if (i && !draw(3)) pods[i].state = draw(2) ? REPLICA_MISSING : REPLICA_UNREADY;
            if (pods[i].state == REPLICA_MEASURED) known[measured++] = pods[i];
        }
        int32_t current = (int32_t)count;
        struct replica_count all, some, more;
        assert_null(replica_count(&target, pods, count, current, &all));
        assert_null(replica_count(&target, known, measured, (int32_t)measured, &some));
        double recommendation = (double)some.replicas / (double)measured;
        if (recommendation > 1)
            assert_true(all.replicas >= current && all.replicas <= recommendation * current + 1);
        if (recommendation < 1) assert_true(all.replicas <= current);
        known[draw(measured)].used += 1 + (int64_t)draw(100);
        assert_null(replica_count(&target, known, measured, (int32_t)measured, &more));
        assert_true(more.replicas >= some.replicas);
    }
}

/* --- which pods count --- */

static void a_pod_counts_once_its_usage_is_that_of_its_load(void **state)
{
    (void)state;
    enum { MINUTE = 60 * 1000, WINDOW = 10 * 1000 };
    /* It started at 0. */
    static const struct {
        const char *name;
        int64_t now, changed, measured;
        bool is_unready;
        enum replica_state expected;
    } cases[] = {
        {"a whole window since it is ready", MINUTE, 5000, 15000, false, REPLICA_MEASURED},
        {"a part of the window was before", MINUTE, 5000, 14999, false, REPLICA_UNREADY},
        {"starting, and not ready", MINUTE, 5000, MINUTE, true, REPLICA_UNREADY},
        {"unready after five minutes, but it was ready", 6 * MINUTE, 5 * MINUTE, 6 * MINUTE, true,
         REPLICA_MEASURED},
        {"never ready", 6 * MINUTE, 1000, 6 * MINUTE, true, REPLICA_UNREADY},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct replica_info pod = {.is_measured = true,
                                   .has_condition = true,
                                   .is_unready = cases[i].is_unready,
                                   .changed_ms = cases[i].changed,
                                   .measured_ms = cases[i].measured,
                                   .window_ms = WINDOW};
        if (replica_state(&pod, true, cases[i].now) != cases[i].expected)
            fail_msg("%s", cases[i].name);
        assert_int_equal(replica_state(&pod, false, cases[i].now), REPLICA_MEASURED);
    }
    struct replica_info silent = {.has_condition = true}, pending = {.is_pending = true},
                        gone = {.is_gone = true, .is_measured = true};
    assert_int_equal(replica_state(&silent, true, MINUTE), REPLICA_MISSING);
    assert_int_equal(replica_state(&pending, false, MINUTE), REPLICA_UNREADY);
    assert_int_equal(replica_state(&gone, false, MINUTE), REPLICA_IGNORED);
}

/* --- how fast it scales --- */

#define UP(rules) "{'scaleUp':{" rules "},'scaleDown':{'policies':[]}}"
#define DOWN(rules)                                                                                \
    "{'scaleUp':{'policies':[]},'scaleDown':{'stabilizationWindowSeconds':0," rules "}}"
#define PODS(n)  "{'type':'Pods','value':" #n ",'periodSeconds':60}"
#define SHARE(n) "{'type':'Percent','value':" #n ",'periodSeconds':60}"

static const struct rule_case {
    const char *behavior; /* NULL: none */
    int32_t current, recommendation, replicas;
    const char *reason; /* of the limit */
} rule_cases[] = {
    {NULL, 3, 100, 6, "ScaleUpLimit"},
    {NULL, 1, 100, 4, "ScaleUpLimit"},
    {NULL, 15, 100, 20, "TooManyReplicas"},
    {NULL, 3, 4, 4, "DesiredWithinRange"},
    {UP("'policies':[" PODS(3) "," SHARE(100) "]"), 2, 15, 5, "ScaleUpLimit"},
    {UP("'policies':[" PODS(3) "," SHARE(100) "]"), 5, 15, 10, "ScaleUpLimit"},
    {UP("'selectPolicy':'Min','policies':[" PODS(3) "," SHARE(100) "]"), 5, 15, 8, "ScaleUpLimit"},
    {UP("'policies':[" SHARE(10) "]"), 2, 15, 3, "ScaleUpLimit"}, /* at least one */
    {UP("'selectPolicy':'Disabled','policies':[" PODS(3) "]"), 5, 15, 5, "ScaleUpLimit"},
    {UP("'policies':[" PODS(100) "]"), 5, 50, 20, "TooManyReplicas"},
    {DOWN("'policies':[" PODS(3) "," SHARE(50) "]"), 10, 2, 5, "ScaleDownLimit"},
    {DOWN("'selectPolicy':'Min','policies':[" PODS(3) "," SHARE(50) "]"), 10, 2, 7,
     "ScaleDownLimit"},
    {DOWN("'selectPolicy':'Disabled','policies':[" PODS(3) "]"), 10, 2, 10, "ScaleDownLimit"},
    {DOWN("'policies':[" SHARE(100) "]"), 10, 1, 2, "TooFewReplicas"},
};

static void a_step_keeps_to_the_rules(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rule_cases / sizeof *rule_cases; i++) {
        const struct rule_case *t = &rule_cases[i];
        buf_auto struct buf b = BUF_INIT;
        if (t->behavior) fixture_json(t->behavior, &b);
        struct scaling_rules rules = {2, 20, mp_read(b.data, b.len)};
        struct scaling_history h = {0};
        struct scaling_decision d = scaling_decide(&h, &rules, t->current, t->recommendation, 1000);
        if (d.replicas != t->replicas || strcmp(d.limited.reason, t->reason) != 0)
            fail_msg("case %zu: %d, %s", i, d.replicas, d.limited.reason);
        assert_int_equal(d.limited.holds, strcmp(t->reason, "DesiredWithinRange") != 0);
        scaling_history_free(&h);
    }
}

static void recommendations_are_stabilized_within_their_window(void **state)
{
    (void)state;
    buf_auto struct buf b = BUF_INIT;
    fixture_json(
        "{'scaleUp':{'stabilizationWindowSeconds':60,'policies':[" SHARE(
            900) "]},"
                 "'scaleDown':{'stabilizationWindowSeconds':120,'policies':[" SHARE(100) "]}}",
        &b);
    static const struct {
        int s, recommendation, replicas;
        const char *reason;
    } steps[] = {
        {0, 10, 5, "ScaleUpStabilized"}, /* the present number is the first wish */
        {59, 10, 5, "ScaleUpStabilized"},  {61, 9, 9, "ReadyForNewScale"},
        {62, 3, 9, "ScaleDownStabilized"}, {180, 3, 9, "ScaleDownStabilized"},
        {182, 4, 4, "ReadyForNewScale"},
    };
    struct scaling_rules rules = {1, 20, mp_read(b.data, b.len)};
    struct scaling_history h = {0};
    int32_t current = 5;
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        uint64_t now_ms = 1000 + (uint64_t)steps[i].s * 1000;
        struct scaling_decision d =
            scaling_decide(&h, &rules, current, steps[i].recommendation, now_ms);
        if (d.replicas != steps[i].replicas || strcmp(d.stabilized.reason, steps[i].reason) != 0)
            fail_msg("second %d: %d, %s", steps[i].s, d.replicas, d.stabilized.reason);
        current = d.replicas;
    }
    scaling_history_free(&h);
}

static void without_behavior_only_scaling_down_is_stabilized(void **state)
{
    (void)state;
    struct scaling_rules rules = {.min = 1, .max = 20};
    struct scaling_history h = {0};
    assert_int_equal(scaling_decide(&h, &rules, 5, 2, 1000).replicas, 5);
    assert_int_equal(scaling_decide(&h, &rules, 5, 8, 2000).replicas, 8);
    assert_int_equal(scaling_decide(&h, &rules, 8, 2, 301000).replicas, 8);
    assert_int_equal(scaling_decide(&h, &rules, 8, 2, 303000).replicas, 2);
    scaling_history_free(&h);
}

/* Whatever the metrics ask for: the number stays between its bounds, and within any minute no more
 * than PODS(3) come or SHARE(50) go. */
static void random_recommendations_never_break_the_rules(void **state)
{
    (void)state;
    enum { MIN = 2, MAX = 40, STEPS = 400 };
    draw_begin();
    buf_auto struct buf b = BUF_INIT;
    fixture_json("{'scaleUp':{'stabilizationWindowSeconds':0,'policies':[" PODS(
                     3) "]},"
                        "'scaleDown':{'stabilizationWindowSeconds':30,'policies':[" SHARE(50) "]}}",
                 &b);
    struct scaling_rules rules = {MIN, MAX, mp_read(b.data, b.len)};
    for (int round = 0; round < 50; round++) {
        struct scaling_history h = {0};
        struct {
            uint64_t at_ms;
            int32_t replicas;
        } past[STEPS + 1] = {{0, (int32_t)(MIN + draw(MAX - MIN + 1))}};
        for (size_t n = 1; n <= STEPS; n++) {
            uint64_t now_ms = past[n - 1].at_ms + 1000 + draw(20000);
            int32_t current = past[n - 1].replicas, recommendation = (int32_t)draw(60);
            int32_t next = scaling_decide(&h, &rules, current, recommendation, now_ms).replicas;
            if (next != current) scaling_done(&h, current, next, now_ms);
            past[n].at_ms = now_ms;
            past[n].replicas = next;
            assert_in_range(next, MIN, MAX);
            size_t first = n - 1; /* the state a minute ago */
            while (first && past[first].at_ms + 60000 > now_ms) first--;
            if (next > current) assert_true(next <= past[first].replicas + 3);
            if (next < current) assert_true(next >= past[first].replicas / 2);
        }
        scaling_history_free(&h);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_metric_asks_for_replicas),
        cmocka_unit_test(without_stats_there_is_no_number),
        cmocka_unit_test(a_tolerance_holds_for_its_direction),
        cmocka_unit_test(random_usage_moves_the_number_its_way),
        cmocka_unit_test(a_pod_counts_once_its_usage_is_that_of_its_load),
        cmocka_unit_test(a_step_keeps_to_the_rules),
        cmocka_unit_test(recommendations_are_stabilized_within_their_window),
        cmocka_unit_test(without_behavior_only_scaling_down_is_stabilized),
        cmocka_unit_test(random_recommendations_never_break_the_rules),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
