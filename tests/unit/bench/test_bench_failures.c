/* Failures during a benchmark: what is to fail, and which pods are placed again. */
#include "base/mem.h"
#include "bench/builtin/failures.h"
#include "bench/builtin/moves.h"
#include "bench/builtin/pod_templates.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static void options_say_what_fails(void **state)
{
    (void)state;
    struct failures f;
    assert_int_equal(failures_parse("2.5%", "20:rate=3,ms=400", 7, &f, NULL), 0);
    assert_true(f.pods > 0.0249 && f.pods < 0.0251 && f.seed == 7);
    assert_true(f.nodes == 20 && f.nodes_per_s == 3 && f.lost_ms == 400);
    assert_int_equal(failures_parse("100", "1", 1, &f, NULL), 0);
    assert_true(f.pods == 1 && f.nodes == 1 && f.nodes_per_s && f.lost_ms);
    assert_int_equal(failures_parse(NULL, NULL, 1, &f, NULL), 0);
    assert_false(failures_expected(&f));
}

static void wrong_failures_are_refused(void **state)
{
    (void)state;
    static const char *const pods[] = {"", "%", "-1", "101%", "5%%", "nan", "5 %"};
    static const char *const nodes[] = {"",        "0",       "x",          "5:rate",   "5:rate=0",
                                        "5:ms=-1", "5:way=1", "5:rate=1,,", "5,ms=100", "5:"};
    struct failures f;
    for (size_t i = 0; i < sizeof pods / sizeof *pods; i++) {
        struct error err = {0};
        assert_int_equal(failures_parse(pods[i], NULL, 1, &f, &err), E_INVALID);
        assert_non_null(strstr(err.text, "--fail-pods"));
    }
    for (size_t i = 0; i < sizeof nodes / sizeof *nodes; i++) {
        struct error err = {0};
        if (failures_parse(NULL, nodes[i], 1, &f, &err) != E_INVALID) fail_msg("%s", nodes[i]);
        assert_non_null(strstr(err.text, "--lose-nodes"));
    }
}

enum { PODS = 10000, NODES = 50, LOST = 20 };

static unsigned pods_hit(const struct failures *f, uint64_t *sum)
{
    unsigned n = 0, after_ms;
    *sum = 0;
    for (uint64_t k = 0; k < PODS; k++) {
        if (!failures_hit_pod(f, k, &after_ms)) continue;
        *sum += k * after_ms;
        n++;
    }
    return n;
}

/* The same seed chooses the same, and about as many as asked for. */
static void seeds_repeat_and_differ(void **state)
{
    (void)state;
    struct failures one = {.seed = 1, .pods = 0.05, .nodes = LOST}, two = one;
    uint64_t first, again, other;
    two.seed = 2;
    assert_in_range(pods_hit(&one, &first), 400, 600);
    pods_hit(&one, &again);
    pods_hit(&two, &other);
    assert_true(first == again && first != other);
    mem_auto uint64_t *a = failures_nodes(&one, NODES), *b = failures_nodes(&one, NODES),
                      *c = failures_nodes(&two, NODES);
    assert_memory_equal(a, b, LOST * sizeof *a);
    assert_memory_not_equal(a, c, LOST * sizeof *a);
    bool seen[NODES] = {false};
    for (unsigned i = 0; i < LOST; i++) {
        assert_true(a[i] < NODES && !seen[a[i]]);
        seen[a[i]] = true;
    }
}

/* Returns whether somebody has to make the pod again. */
static bool say(struct moves *m, uint64_t ms, const char *name, const char *host, const char *more,
                const char *phase)
{
    buf_auto struct buf line = BUF_INIT;
    buf_printf(&line,
               "{\"type\":\"MODIFIED\",\"object\":{\"metadata\":{\"name\":\"%s\"%s},\"spec\":{"
               "\"nodeName\":\"%s\"},\"status\":{\"phase\":\"%s\"}}}",
               name, more, host, phase);
    buf_auto struct buf event = BUF_INIT;
    assert_int_equal(json_parse(line.data, line.len, &event, NULL), 0);
    return moves_observe(m, mp_get(mp_read_buf(&event), "object"), false, ms * 1000000) != NULL;
}

static void lost_pods_count_until_others_take_their_places(void **state)
{
    (void)state;
    static const char fails[] = ",\"annotations\":{\"sim.logship/exit-code\":\"1\"}",
                      deleted[] = ",\"deletionTimestamp\":\"2026-01-01T00:00:00Z\"";
    struct moves m = {0};
    assert_false(say(&m, 1, "bench-0", "n1", "", "Running"));
    assert_false(say(&m, 1, "bench-1", "n2", fails, "Running"));
    moves_lose_node(&m, "n1", 10 * 1000000);
    assert_true(say(&m, 15, "bench-0", "n1", deleted, "Running"));
    assert_false(say(&m, 16, "bench-0", "n1", deleted, "Running"));
    assert_true(say(&m, 20, "bench-1", "n2", fails, "Failed"));
    assert_true(m.displaced == 1 && m.failed == 1 && m.settled == 1 && m.lost == 2 && !m.placed);
    say(&m, 24, "bench-0" BENCH_AGAIN "1", "", "", "Pending");
    assert_int_equal(m.placed, 0);
    say(&m, 25, "bench-0" BENCH_AGAIN "1", "n2", "", "Pending");
    say(&m, 26, "bench-1" BENCH_AGAIN "2", "n2", "", "Pending");
    assert_int_equal(m.placed, 2);
    assert_true(m.placed_ms[0] == 15 && m.placed_ms[1] == 6); /* since the node was lost */
    moves_free(&m);
}

static void pods_of_a_workload_are_told_apart_by_their_number(void **state)
{
    (void)state;
    struct moves m = {.originals = 2};
    say(&m, 1, "bench-a", "n1", "", "Running");
    say(&m, 1, "bench-b", "n1", "", "Running");
    say(&m, 2, "bench-a", "n1", ",\"deletionTimestamp\":\"2026-01-01T00:00:00Z\"", "Running");
    say(&m, 5, "bench-c", "n2", "", "Running");
    assert_true(m.placed == 1 && m.placed_ms[0] == 3);
    moves_free(&m);
}

static void failing_pods_stay_failed_unless_their_template_says_otherwise(void **state)
{
    (void)state;
    struct pod_template items[] = {{(char *)"{\"containers\":[]}", false},
                                   {(char *)"{\"restartPolicy\":\"Always\"}", true}};
    struct pod_templates t = {items, 2};
    static const char *const policies[] = {"Never", "Always"};
    for (unsigned k = 0; k < 2; k++) {
        buf_auto struct buf json = BUF_INIT, packed = BUF_INIT;
        pod_templates_pod(&t, k, "bench-x", "30", &json);
        assert_int_equal(json_parse(json.data, json.len, &packed, NULL), 0);
        struct mp pod = mp_read(packed.data, packed.len),
                  notes = mp_path(pod, "metadata.annotations");
        assert_true(mp_is(mp_path(pod, "spec.restartPolicy"), policies[k]));
        assert_true(mp_is(mp_get(notes, "sim.logship/runs-ms"), "30"));
        assert_true(mp_is(mp_get(notes, "sim.logship/exit-code"), "1"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(options_say_what_fails),
        cmocka_unit_test(wrong_failures_are_refused),
        cmocka_unit_test(seeds_repeat_and_differ),
        cmocka_unit_test(lost_pods_count_until_others_take_their_places),
        cmocka_unit_test(pods_of_a_workload_are_told_apart_by_their_number),
        cmocka_unit_test(failing_pods_stay_failed_unless_their_template_says_otherwise),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
