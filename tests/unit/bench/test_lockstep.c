/* Tests a replay in lockstep against a plain simulation of the same queue, and the limit of its waits. */
#include "base/mem.h"
#include "bench/arrivals/csv_arrivals.h"
#include "bench/arrivals/idle_limit.h"
#include "bench/arrivals/pacer.h"
#include "bench/arrivals/placement_check.h"
#include "bench/arrivals/placement_quality.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { PODS_MAX = 40, NODES = 2, NODE_CPU = 4000 };

static struct arrivals *jobs_of(const char *pods, bool runs_from_placement)
{
    struct arrivals *a = arrivals_new();
    const struct csv_options options = {0};
    assert_int_equal(csv_arrivals_read_nodes(a, "n", STR("cpu,count\n4,2\n"), &options, NULL), 0);
    assert_int_equal(csv_arrivals_read_pods(a, "p", str_of(pods), &options, NULL), 0);
    if (runs_from_placement) arrivals_run_from_placement(a);
    return a;
}

/* A first-fit scheduler that never marks a pod. If it is strict, no pod overtakes another. */
struct queue_model {
    const struct arrivals *arrivals;
    bool is_strict;
    uint32_t queue[PODS_MAX], nodes[PODS_MAX];
    size_t length;
    int64_t used[NODES];
};

static int64_t model_cpu(const struct queue_model *m, uint32_t pod)
{
    return m->arrivals->pods[pod].template->requests.of[AMOUNT_CPU];
}

static bool model_place(struct queue_model *m, uint32_t *placed)
{
    for (size_t i = 0; i < m->length && !(i && m->is_strict); i++) {
        const uint32_t pod = *placed = m->queue[i];
        for (uint32_t node = 0; node < NODES; node++) {
            if (m->used[node] + model_cpu(m, pod) > NODE_CPU) continue;
            m->used[m->nodes[pod] = node] += model_cpu(m, pod);
            memmove(m->queue + i, m->queue + i + 1, (--m->length - i) * sizeof *m->queue);
            return true;
        }
    }
    return false;
}

/* Steps through the seconds. In each, the pods that end come before those that arrive, one at a time. */
static void simulate(struct queue_model m, double starts_s[PODS_MAX])
{
    const struct arrivals *a = m.arrivals;
    double ends_s[PODS_MAX];
    for (size_t i = 0; i < a->pod_count; i++) starts_s[i] = ends_s[i] = ARRIVAL_NEVER;
    for (int now_s = 0; now_s < 3000; now_s++) {
        for (uint32_t step = 0, placed; step < 2 * a->pod_count; step++) {
            const uint32_t pod = step % a->pod_count;
            if (step < a->pod_count && ends_s[pod] == now_s)
                m.used[m.nodes[pod]] -= model_cpu(&m, pod);
            else if (step >= a->pod_count && a->pods[pod].created_s == now_s)
                m.queue[m.length++] = pod;
            else
                continue;
            while (model_place(&m, &placed))
                ends_s[placed] = (starts_s[placed] = now_s) + a->pods[placed].duration_s;
        }
    }
}

/* The scheduler works only while the pacer waits for it. Returns how often the pacer has waited in vain for a pod
 * that fits. */
static unsigned replay(struct queue_model m, struct pacer *p)
{
    unsigned misses = 0;
    uint32_t placed;
    for (enum pacer_state state; (state = pacer_poll(p)) != PACER_DONE;) {
        assert_int_not_equal(state, PACER_BLOCKED);
        const struct arrival_event *e = state == PACER_READY ? pacer_peek(p) : NULL;
        if (e) pacer_take(p);
        if (!e && model_place(&m, &placed)) {
            assert_true(pacer_bound(p, placed, m.nodes[placed]));
        } else if (!e) {
            pacer_give_up(p);
            misses += state == PACER_EXPECTS;
        } else if (e->type == ARRIVAL_NODE) {
            pacer_node_written(p, e->index);
        } else if (e->type == ARRIVAL_CREATE) {
            m.queue[m.length++] = e->index;
        } else {
            m.used[m.nodes[e->index]] -= model_cpu(&m, e->index);
            pacer_gone(p, e->index);
        }
    }
    return misses;
}

static void every_pod_starts_when_it_would_in_real_time(void **state)
{
    (void)state;
    unsigned seed = getenv("SEED") ? (unsigned)strtoul(getenv("SEED"), NULL, 10) : 1,
             misses[2] = {0};
    for (int round = 0; round < 60; round++) {
        buf_auto struct buf pods = BUF_INIT;
        double expected_s[PODS_MAX];
        buf_puts(&pods, "cpu,created,duration\n");
        for (int i = 0; i < PODS_MAX; i++) {
            const int cpu = 1 + rand_r(&seed) % 4, created = rand_r(&seed) % 200;
            buf_printf(&pods, "%d,%d,%d\n", cpu, created, 1 + rand_r(&seed) % 40);
        }
        struct arrivals *a = jobs_of(pods.data, true);
        const struct queue_model model = {.arrivals = a, .is_strict = round % 2};
        struct pacer *p = pacer_new(a, PACING_LOCKSTEP);
        simulate(model, expected_s);
        misses[model.is_strict] += replay(model, p);
        const struct arrival_outcome outcome = pacer_outcome(p);
        for (size_t i = 0; i < PODS_MAX; i++) assert_true(outcome.stays[i].from_s == expected_s[i]);
        timeline_auto struct timeline t = timeline_of(a, &outcome);
        assert_int_equal(placement_check(&t, (struct check_tolerance){0}).count, 0);
        pacer_free(p);
        arrivals_free(a);
    }
    assert_true(misses[false] == 0 && misses[true] > 0);
}

static void take(struct pacer *p, enum arrival_event_type type, uint32_t index, double at_s)
{
    const struct arrival_event *e = pacer_peek(p);
    assert_int_equal(pacer_poll(p), PACER_READY);
    assert_true(e->type == type && e->index == index && e->at_s == at_s);
    assert_true(pacer_take(p));
    if (type == ARRIVAL_NODE) pacer_node_written(p, index);
    if (type == ARRIVAL_DELETE) pacer_gone(p, index);
}

/* Fills both nodes with the first two pods. */
static struct pacer *begin(const struct arrivals *a, enum pacing pacing)
{
    struct pacer *p = pacer_new(a, pacing);
    for (uint32_t i = 0; i < NODES; i++) take(p, ARRIVAL_NODE, i, 0);
    for (uint32_t i = 0; i < NODES; i++) {
        take(p, ARRIVAL_CREATE, i, 0);
        pacer_bound(p, i, i);
    }
    return p;
}

static void a_preempted_pod_starts_again(void **state)
{
    (void)state;
    struct arrivals *a =
        jobs_of("cpu,created,duration,priority\n4,0,100,0\n4,0,500,9\n4,30,20,9\n", true);
    struct pacer *p = begin(a, PACING_LOCKSTEP);
    struct placement_quality q;
    take(p, ARRIVAL_CREATE, 2, 30);
    assert_int_equal(pacer_poll(p), PACER_HOPES);
    pacer_gone(p, 0);
    assert_int_equal(pacer_poll(p), PACER_EXPECTS);
    pacer_bound(p, 2, 0);
    take(p, ARRIVAL_CREATE, 0, 30);
    pacer_unschedulable(p, 0);
    take(p, ARRIVAL_DELETE, 2, 50);
    pacer_bound(p, 0, 0);
    take(p, ARRIVAL_DELETE, 0, 150);
    take(p, ARRIVAL_DELETE, 1, 500);
    assert_int_equal(pacer_poll(p), PACER_DONE);
    const struct arrival_outcome outcome = pacer_outcome(p);
    timeline_auto struct timeline t = timeline_of(a, &outcome);
    placement_quality_of(&t, &q);
    assert_true(t.pods[0].wait_s == 20 && t.pods[0].evictions == 1 && q.evicted == 1 &&
                q.placed == 3);
    assert_true(q.completions.percentiles_s[50] == 150 && q.makespan_s == 500);
    assert_float_equal(q.gauges[GAUGE_CPU].mean, 50 + 50 * 150.0 / 500, 1e-4);
    pacer_free(p);
    arrivals_free(a);
}

static void a_scheduler_that_keeps_evicting_cannot_make_a_replay_endless(void **state)
{
    (void)state;
    struct arrivals *a = jobs_of("cpu,duration\n4,100\n4,100\n", true);
    struct pacer *p = begin(a, PACING_LOCKSTEP);
    unsigned restarts = 0;
    for (pacer_gone(p, 0); pacer_peek(p)->type == ARRIVAL_CREATE; pacer_gone(p, 0)) {
        take(p, ARRIVAL_CREATE, 0, 0);
        pacer_bound(p, 0, 0);
        assert_in_range(++restarts, 1, 100);
    }
    assert_true(restarts == 100 && pacer_outcome(p).stays[0].until_s == 0);
    pacer_free(p);
    arrivals_free(a);
}

static void a_pod_whose_time_is_over_does_not_count_as_placed(void **state)
{
    (void)state;
    struct arrivals *a = jobs_of("cpu,duration\n4,60\n4,90\n4,60\n", false);
    struct pacer *p = begin(a, PACING_LOCKSTEP);
    take(p, ARRIVAL_CREATE, 2, 0);
    pacer_unschedulable(p, 2);
    take(p, ARRIVAL_DELETE, 0, 60);
    pacer_bound(p, 2, 0);
    take(p, ARRIVAL_DELETE, 2, 60);
    assert_true(pacer_outcome(p).stays[2].from_s == ARRIVAL_NEVER);
    pacer_free(p);
    arrivals_free(a);
}

static void in_real_time_the_delay_of_the_scheduler_counts(void **state)
{
    (void)state;
    struct arrivals *a = jobs_of("cpu,created,duration\n4,0,10\n4,0,90\n4,5,20\n", true);
    struct pacer *p = begin(a, PACING_REAL_TIME);
    assert_int_equal(pacer_poll(p), PACER_BLOCKED);
    pacer_set_clock(p, 11);
    take(p, ARRIVAL_CREATE, 2, 5);
    take(p, ARRIVAL_DELETE, 0, 10);
    pacer_set_clock(p, 12);
    pacer_bound(p, 2, 0);
    assert_true(pacer_peek(p)->at_s == 32 && pacer_poll(p) == PACER_BLOCKED);
    pacer_free(p);
    arrivals_free(a);
}

static void the_idle_limit_follows_the_scheduler(void **state)
{
    (void)state;
    struct idle_limit l = {.most_us = UINT64_MAX};
    const uint64_t first_us = idle_limit_us(&l, true);
    for (int i = 0; i < 100; i++) idle_limit_note_miss(&l, false);
    assert_true(idle_limit_us(&l, true) == first_us && idle_limit_us(&l, false) == 20000);
    idle_limit_note_binding(&l, 900000);
    assert_int_equal(idle_limit_us(&l, false), 1800000);
    idle_limit_note_miss(&l, true);
    for (int i = 0; i < 100; i++) idle_limit_note_binding(&l, 1000);
    assert_true(idle_limit_us(&l, true) == first_us / 2 && idle_limit_us(&l, false) == 20000);
    for (int i = 0; i < 100; i++) idle_limit_note_binding(&l, 1000);
    assert_int_equal(idle_limit_us(&l, true), first_us);
}

static void a_short_idle_limit_recovers_from_a_rare_long_delay(void **state)
{
    (void)state;
    struct idle_limit l = {.most_us = 4000000};
    uint64_t full_us = 0, all_us = 0;
    for (int i = 0; i < 10000 || idle_limit_us(&l, true) < l.most_us; i++) {
        const uint64_t us = idle_limit_us(&l, true);
        assert_in_range(i, 0, 20000);
        full_us += us == l.most_us ? us : 0;
        all_us += us;
        idle_limit_note_miss(&l, true);
    }
    assert_in_range(100 * full_us / all_us, 20, 30);
    idle_limit_note_binding(&l, 1000000);
    idle_limit_note_miss(&l, true);
    for (int i = 0; i < 100; i++) idle_limit_note_binding(&l, 1000);
    assert_int_equal(idle_limit_us(&l, true), l.most_us / 2);
}

/* The third pod may preempt on the first node, and certainly fits on the second once that is free. */
static void a_certain_fit_counts_whichever_node_was_freed_last(void **state)
{
    (void)state;
    struct arrivals *a =
        jobs_of("cpu,created,duration,priority\n4,0,99,0\n4,0,20,9\n4,5,99,5\n4,6,99,0\n", true);
    struct pacer *p = begin(a, PACING_LOCKSTEP);
    take(p, ARRIVAL_CREATE, 2, 5);
    pacer_give_up(p);
    take(p, ARRIVAL_CREATE, 3, 6);
    pacer_give_up(p);
    take(p, ARRIVAL_DELETE, 1, 20);
    assert_int_equal(pacer_poll(p), PACER_EXPECTS);
    pacer_gone(p, 3);
    pacer_node_written(p, 0);
    assert_int_equal(pacer_poll(p), PACER_EXPECTS);
    pacer_free(p);
    arrivals_free(a);
}

static void a_scheduler_gets_time_to_see_a_changed_node(void **state)
{
    (void)state;
    struct arrivals *a = jobs_of("cpu,duration\n1,50\n1,50\n", true);
    for (uint32_t i = 0; i < NODES; i++)
        arrivals_add_event(a, (struct arrival_event){10, ARRIVAL_NODE, i, a->nodes[i].state});
    struct pacer *p = begin(a, PACING_LOCKSTEP);
    for (uint32_t i = 0; i < NODES; i++) take(p, ARRIVAL_NODE, i, 10);
    assert_int_equal(pacer_poll(p), PACER_HOPES);
    pacer_give_up(p);
    for (uint32_t i = 0; i < NODES; i++) take(p, ARRIVAL_DELETE, i, 50);
    pacer_free(p);
    arrivals_free(a);
}

static void pods_of_one_time_and_priority_arrive_together(void **state)
{
    (void)state;
    struct arrivals *a = jobs_of(
        "cpu,created,duration,priority\n1,0,9,0\n1,0,9,0\n1,5,9,0\n1,5,9,0\n1,5,9,1\n", true);
    struct pacer *p = begin(a, PACING_LOCKSTEP);
    take(p, ARRIVAL_CREATE, 2, 5);
    take(p, ARRIVAL_CREATE, 3, 5);
    assert_int_equal(pacer_poll(p), PACER_EXPECTS);
    pacer_free(p);
    arrivals_free(a);
}

static void the_makespan_begins_with_the_first_arrival(void **state)
{
    (void)state;
    struct arrivals *a = jobs_of("cpu,duration\n1,10\n", true);
    const struct arrival_stay stay = {45, ARRIVAL_NEVER, 0};
    struct placement_quality q;
    a->pods[0].created_s = 40;
    timeline_auto struct timeline t = timeline_of(a, &(struct arrival_outcome){.stays = &stay});
    placement_quality_of(&t, &q);
    assert_true(q.makespan_s == 15);
    arrivals_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_pod_starts_when_it_would_in_real_time),
        cmocka_unit_test(a_preempted_pod_starts_again),
        cmocka_unit_test(a_scheduler_that_keeps_evicting_cannot_make_a_replay_endless),
        cmocka_unit_test(a_pod_whose_time_is_over_does_not_count_as_placed),
        cmocka_unit_test(in_real_time_the_delay_of_the_scheduler_counts),
        cmocka_unit_test(the_idle_limit_follows_the_scheduler),
        cmocka_unit_test(a_short_idle_limit_recovers_from_a_rare_long_delay),
        cmocka_unit_test(pods_of_one_time_and_priority_arrive_together),
        cmocka_unit_test(the_makespan_begins_with_the_first_arrival),
        cmocka_unit_test(a_certain_fit_counts_whichever_node_was_freed_last),
        cmocka_unit_test(a_scheduler_gets_time_to_see_a_changed_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
