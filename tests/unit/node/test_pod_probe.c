/* Tests of when probes run and what their results mean. The test sets the time. */
#include "node/pod/pod_probe.h"

#include "base/buf.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void probes_open(struct container_probes *p, const char *json, uint64_t now_ms)
{
    struct buf buf_auto spec = BUF_INIT;
    assert_int_equal(json_parse(json, strlen(json), &spec, NULL), 0);
    container_probes_init(p, mp_read(spec.data, spec.len));
    container_probes_begin(p, now_ms);
}

/* Runs the probe that must be due now. */
static bool probe(struct container_probes *p, enum probe_kind kind, enum probe_result result,
                  uint64_t now_ms)
{
    uint64_t wake = 0;
    assert_int_equal(container_probes_next(p, false, now_ms, &wake), kind);
    assert_int_equal(container_probes_next(p, false, now_ms, &wake), PROBE_KINDS); /* it runs */
    return container_probes_done(p, kind, result, now_ms);
}

static void readiness_follows_its_thresholds(void **state)
{
    (void)state;
    struct container_probes p;
    uint64_t wake = 0;
    probes_open(&p,
                "{\"readinessProbe\":{\"initialDelaySeconds\":3,\"periodSeconds\":2,"
                "\"successThreshold\":2,\"failureThreshold\":2}}",
                1000);
    assert_int_equal(container_probes_next(&p, false, 3999, &wake), PROBE_KINDS);
    assert_int_equal(wake, 4000);
    static const struct {
        enum probe_result result;
        bool ready;
    } course[] = {{PROBE_GOOD, false}, {PROBE_GOOD, true}, {PROBE_BAD, true},   {PROBE_GOOD, true},
                  {PROBE_BAD, true},   {PROBE_BAD, false}, {PROBE_GOOD, false}, {PROBE_GOOD, true}};
    for (size_t i = 0; i < sizeof course / sizeof *course; i++) {
        assert_false(probe(&p, PROBE_READINESS, course[i].result, 4000 + 2000 * i));
        assert_int_equal(container_is_ready(&p), course[i].ready);
    }
}

static void others_wait_for_the_startup_probe(void **state)
{
    (void)state;
    struct container_probes p;
    probes_open(&p,
                "{\"startupProbe\":{\"periodSeconds\":1,\"failureThreshold\":3},"
                "\"livenessProbe\":{\"periodSeconds\":1,\"failureThreshold\":1},"
                "\"readinessProbe\":{\"periodSeconds\":1}}",
                1000);
    assert_false(probe(&p, PROBE_STARTUP, PROBE_BAD, 1000));
    assert_false(container_has_started(&p));
    assert_false(probe(&p, PROBE_STARTUP, PROBE_GOOD, 2000));
    assert_true(container_has_started(&p));
    assert_false(container_is_ready(&p));
    uint64_t wake = 0;
    assert_int_equal(container_probes_next(&p, false, 2000, &wake), PROBE_LIVENESS);
    assert_int_equal(container_probes_next(&p, false, 2000, &wake), PROBE_READINESS);
    assert_false(container_probes_done(&p, PROBE_READINESS, PROBE_GOOD, 2000));
    assert_true(container_is_ready(&p));
    assert_true(container_probes_done(&p, PROBE_LIVENESS, PROBE_BAD, 2000));
}

static void startup_probe_that_fails_too_often_ends_the_container(void **state)
{
    (void)state;
    struct container_probes p;
    probes_open(&p, "{\"startupProbe\":{\"periodSeconds\":1,\"failureThreshold\":2}}", 1000);
    assert_false(probe(&p, PROBE_STARTUP, PROBE_BAD, 1000));
    assert_true(probe(&p, PROBE_STARTUP, PROBE_BAD, 2000));
}

static void probe_that_could_not_run_says_nothing(void **state)
{
    (void)state;
    struct container_probes p;
    probes_open(&p, "{\"livenessProbe\":{\"periodSeconds\":10,\"failureThreshold\":1}}", 1000);
    assert_false(probe(&p, PROBE_LIVENESS, PROBE_ERROR, 1000));
    assert_true(probe(&p, PROBE_LIVENESS, PROBE_BAD, 2000)); /* asked again soon */
}

static void result_of_an_earlier_run_does_not_count(void **state)
{
    (void)state;
    struct container_probes p;
    uint64_t wake = 0;
    probes_open(&p, "{\"livenessProbe\":{\"failureThreshold\":1}}", 1000);
    assert_int_equal(container_probes_next(&p, false, 1000, &wake), PROBE_LIVENESS);
    container_probes_begin(&p, 2000); /* the container was restarted meanwhile */
    assert_false(container_probes_done(&p, PROBE_LIVENESS, PROBE_BAD, 2000));
}

static void only_readiness_matters_while_the_pod_ends(void **state)
{
    (void)state;
    struct container_probes p;
    uint64_t wake = 0;
    probes_open(&p, "{\"livenessProbe\":{},\"readinessProbe\":{}}", 1000);
    assert_int_equal(container_probes_next(&p, true, 1000, &wake), PROBE_READINESS);
    assert_int_equal(container_probes_next(&p, true, 1000, &wake), PROBE_KINDS);
}

static void a_very_long_delay_stays_long(void **state)
{
    (void)state;
    struct container_probes p;
    uint64_t wake = 0;
    probes_open(&p, "{\"livenessProbe\":{\"initialDelaySeconds\":4294968}}", 1000);
    assert_int_equal(container_probes_next(&p, false, 1000000000, &wake), PROBE_KINDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(readiness_follows_its_thresholds),
        cmocka_unit_test(others_wait_for_the_startup_probe),
        cmocka_unit_test(startup_probe_that_fails_too_often_ends_the_container),
        cmocka_unit_test(probe_that_could_not_run_says_nothing),
        cmocka_unit_test(result_of_an_earlier_run_does_not_count),
        cmocka_unit_test(only_readiness_matters_while_the_pod_ends),
        cmocka_unit_test(a_very_long_delay_stays_long),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
