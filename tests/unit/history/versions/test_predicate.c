/* The conditions that `kubectl past bisect` accepts. */
#include "history/versions/documents.h"

#include "history/versions/predicate.h"

/* objects: a list. Returns "true: 4", or the error. */
static const char *judge(const char *condition, const char *objects, struct buf *out)
{
    buf_auto struct buf packed = BUF_INIT, found = BUF_INIT;
    struct arena *memory = arena_new();
    const struct predicate *p;
    struct verdict v = {0};
    struct error err = {0};
    buf_clear(out);
    if (predicate_parse(memory, str_of(condition), &p, &err)) {
        buf_puts(out, err.text);
    } else {
        for (struct mp_iter it = mp_items(parse(objects, &packed)); mp_iter_next(&it);)
            predicate_add(p, it.value, &v);
        bool holds = predicate_holds(p, &v, &found);
        buf_printf(out, "%s: %s", holds ? "true" : "false", found.data);
    }
    arena_free(memory);
    return out->data;
}

#define WEB                                                                                        \
    "[{metadata: {labels: {a.b/c: x y}}, spec: {replicas: 4, paused: false, memory: 1Gi, "         \
    "version: '1.10', "                                                                            \
    "containers: [{name: a, image: i, ports: [{port: 80, name: web}]}, {name: b, image: k}]}, "    \
    "status: {readyReplicas: 3, conditions: [{type: Available, status: 'False'}]}}]"
#define POD(ready)                                                                                 \
    "{status: {phase: Running, containerStatuses: [{restartCount: 2}], conditions: [{type: "       \
    "Ready, status: '" ready "'}]}}"

static void conditions_are_judged(void **state)
{
    static const struct {
        const char *condition, *objects, *expected;
    } cases[] = {
        {"ready >= 4", WEB, "false: 3"},
        {" ready>=3 ", WEB, "true: 3"},
        {"ready", WEB, "false: 3"},
        {"ready", "[" POD("True") "]", "true: 1"},
        {"available == 0", WEB, "true: 0"},
        {"replicas != 0", WEB, "true: 4"},
        {"ready < 1", "[]", "true: no such object"},
        {"ready == 1", "[" POD("True") "," POD("False") "]", "true: 1"},
        {"restarts < 4", "[" POD("True") "," POD("False") "]", "false: 4"},
        {"count = 2", "[{}, {}]", "true: 2"},
        {"endpoints > 1", "[subsets: [{addresses: [a, b], notReadyAddresses: [c]}]]", "true: 2"},
        {"phase == Running", "[" POD("True") "]", "true: Running"},
        {".spec.paused", WEB, "false: false"},
        {"spec.memory > 1000Mi", WEB, "true: 1Gi"},
        {"spec.version == 1.1", WEB, "false: 1.10"},
        {"spec.containers[name=b].image == k", WEB, "true: k"},
        {"spec.containers[name=a].ports[port=80,protocol=TCP].name != web", WEB, "false: web"},
        {"metadata.labels[\"a.b/c\"] == 'x y'", WEB, "true: x y"},
        {".spec.missing != 1", WEB, "true: no such field"},
        {".spec.replicas != 1", "[]", "false: no such object"},
        {"condition=available", WEB, "false: False"},
        {"condition=Available=false", WEB, "true: False"},
        {"condition=Ready", "[" POD("False") "," POD("True") "]", "false: False"},
        {"jsonpath={.status.readyReplicas}=3", WEB, "true: 3"},
        {"jsonpath='{.status.conditions[?(@.type==\"Available\")].status}'=False", WEB,
         "true: False"},
        {"jsonpath={.status.loadBalancer}", WEB, "false: no such field"},
        {"create", WEB, "true: it exists"},
        {"delete", "[]", "true: no such object"},
        {"ready >= four", WEB, "'four' is not a number"},
        {"ready >=", WEB, "the value to compare with is missing"},
        {"ready => 4", WEB, "compare with ==, !=, <, <=, > or >=, before '> 4'"},
        {"ready 4", WEB, "compare with ==, !=, <, <=, > or >=, before '4'"},
        {"restarts", WEB, "compare it with a number, as in 'restarts >= 1'"},
        {"condition=", WEB, "write condition=TYPE or condition=TYPE=False"},
        {"ready >= 4 and ready < 9", WEB, "'4 and ready < 9' is not a number"},
    };
    buf_auto struct buf out = BUF_INIT;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (strcmp(judge(cases[i].condition, cases[i].objects, &out), cases[i].expected) != 0)
            fail_msg("%s: %s", cases[i].condition, out.data);
    assert_non_null(strstr(judge("redy >= 4", WEB, &out), "'redy >= 4' is not a condition"));
    assert_non_null(strstr(judge(".a[ == 1", WEB, &out), "the field '.a["));
}

static void comparisons_are_those_of_numbers(void **state)
{
    static const char *const signs[] = {"<", "<=", "==", "!=", ">=", ">"};
    buf_auto struct buf out = BUF_INIT;
    (void)state;
    seed_random();
    for (int round = 0; round < 300; round++) {
        int a = rand() % 4, b = rand() % 4, sign = rand() % 6;
        const bool expected[] = {(a < b), a <= b, a == b, a != b, a >= b, (a > b)};
        char condition[40], objects[40];
        snprintf(condition, sizeof condition, "%s%s%d", rand() % 2 ? "replicas " : "spec.replicas",
                 signs[sign], b);
        snprintf(objects, sizeof objects, "[spec: {replicas: %d}]", a);
        assert_int_equal(judge(condition, objects, &out)[0], expected[sign] ? 't' : 'f');
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(conditions_are_judged),
        cmocka_unit_test(comparisons_are_those_of_numbers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
