/* Tests the pure parts of a replay: the objects that it sends, its pacing, and its measures of placement quality. */
#include "base/mem.h"
#include "bench/arrivals/arrival_objects.h"
#include "bench/arrivals/csv_arrivals.h"
#include "bench/arrivals/fairness.h"
#include "bench/arrivals/pacer.h"
#include "bench/arrivals/placement_quality.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct arrivals *arrivals_of(const char *nodes, const char *pods)
{
    struct arrivals *a = arrivals_new();
    assert_int_equal(csv_arrivals_read_nodes(a, "n", str_of(nodes), &(struct csv_options){0}, NULL),
                     0);
    assert_int_equal(csv_arrivals_read_pods(a, "p", str_of(pods), &(struct csv_options){0}, NULL),
                     0);
    return a;
}

static void quality_of(const struct arrivals *a, const struct arrival_stay *stays,
                       struct placement_quality *out)
{
    timeline_auto struct timeline t = timeline_of(a, &(struct arrival_outcome){.stays = stays});
    placement_quality_of(&t, out);
}

static void only_scheduling_fields_are_sent(void **state)
{
    (void)state;
    static const char pod[] =
        "{\"metadata\":{\"labels\":{\"app\":\"web\"},\"annotations\":{\"a\":\"private\"}},\"spec\":"
        "{"
        "\"priority\":7,\"volumes\":[{\"secret\":{\"secretName\":\"private\"}}],"
        "\"initContainers\":[{\"resources\":{\"requests\":{\"cpu\":\"3\"}}}],"
        "\"containers\":[{\"image\":\"private\",\"env\":[{\"value\":\"private\"}],\"args\":["
        "\"private\"],"
        "\"ports\":[{\"containerPort\":80,\"hostPort\":81}],"
        "\"resources\":{\"requests\":{\"cpu\":\"1\",\"memory\":\"1Ki\"}}}],"
        "\"affinity\":{\"podAntiAffinity\":{\"requiredDuringSchedulingIgnoredDuringExecution\":[{"
        "\"namespaces\":[\"db\"],\"matchLabelKeys\":[\"merged\",\"other\"],"
        "\"labelSelector\":{\"matchExpressions\":[{\"key\":\"merged\",\"values\":[\"db\"]}]}}]}}}}";
    static const char *const expected[] = {"\"namespace\":\"replay-shop\"",
                                           "\"app\":\"web\"",
                                           "{\"cpu\":\"3000m\",\"memory\":\"1024\"}",
                                           "\"hostPort\":81",
                                           "\"namespaces\":[\"replay-db\"]",
                                           "\"matchLabelKeys\":[\"other\"]",
                                           "\"values\":[\"db\"]",
                                           "\"priorityClassName\":\"replay.priority7\""};
    buf_auto struct buf packed = BUF_INIT, sent = BUF_INIT, json = BUF_INIT;
    struct arrivals *a = arrivals_new();
    assert_int_equal(json_parse(pod, strlen(pod), &packed, NULL), 0);
    struct arrival_source source = {.ns = STR("shop"), .pod = mp_read_buf(&packed)};
    const struct arrival_template *t = arrival_template_of(a, source);
    assert_ptr_equal(arrival_template_of(a, source), t);
    arrival_put_pod(a, arrivals_add_pod(a, STR("private"), t, 0), 0, NULL, &sent);
    json_write(mp_read_buf(&sent), &json);
    assert_null(strstr(json.data, "private"));
    for (size_t i = 0; i < COUNT_OF(expected); i++)
        if (!strstr(json.data, expected[i])) fail_msg("%s is not in %s", expected[i], json.data);
    assert_true(t->constrained);
    assert_int_equal(a->prerequisites.count, 2);
    arrivals_free(a);
}

static void quality_is_weighted_by_time(void **state)
{
    (void)state;
    struct arrivals *a =
        arrivals_of("cpu,count\n4,2\n", "cpu,created,deleted\n4,0,100\n2,10,60\n9,50,70\n");
    const struct arrival_stay stays[] = {
        {0, ARRIVAL_NEVER, 0}, {20, ARRIVAL_NEVER, 1}, ARRIVAL_UNPLACED};
    struct placement_quality q;
    quality_of(a, stays, &q);
    assert_true(q.placed == 2 && q.unplaced == 1 && q.delayed == 1 &&
                q.waits.percentiles_s[100] == 10 && !q.has_gpus);
    assert_float_equal(q.gauges[GAUGE_CPU].peak, 75, 1e-4);
    assert_float_equal(q.gauges[GAUGE_CPU].mean, 50 + 25 * 0.4, 1e-4);
    assert_float_equal(q.gauges[GAUGE_NODES].mean, 1.4, 1e-4);
    assert_float_equal(q.gauges[GAUGE_PENDING].mean, 0.3, 1e-4);
    assert_float_equal(q.gauges[GAUGE_CPU].xy[2 * (GAUGE_INTERVALS / 2) + 1], 75, 1e-4);
    arrivals_free(a);
}

static void free_gpus_count_as_fragmented_for_the_pods_that_cannot_use_them(void **state)
{
    (void)state;
    /* The last pod fits on no empty node. Of the others, two thirds cannot use the three GPUs beside the first. */
    struct arrivals *a =
        arrivals_of("cpu,gpu,count\n8,4,2\n",
                    "cpu,gpu,created,deleted\n1,1,0,100\n1,4,50,100\n8,1,0,100\n1,8,0,100\n");
    const struct arrival_stay stays[] = {
        {0, ARRIVAL_NEVER, 0}, {50, ARRIVAL_NEVER, 1}, ARRIVAL_UNPLACED, ARRIVAL_UNPLACED};
    struct placement_quality q;
    quality_of(a, stays, &q);
    assert_float_equal(q.gauges[GAUGE_FRAGMENTATION].mean, 100 * 2.0 / 8, 1e-4);
    assert_int_equal(q.expired, 2);
    arrivals_free(a);
}

static void fairness_compares_the_time_that_namespaces_spend_waiting(void **state)
{
    (void)state;
    struct arrivals *a =
        arrivals_of("cpu\n1\n", "cpu,namespace,created,duration\n1,b,0,30\n1,a,0,10\n9,c,0,10\n");
    const struct arrival_stay stays[] = {
        {0, ARRIVAL_NEVER, 0}, {30, ARRIVAL_NEVER, 0}, ARRIVAL_UNPLACED};
    arrivals_run_from_placement(a);
    timeline_auto struct timeline t = timeline_of(a, &(struct arrival_outcome){.stays = stays});
    const struct fairness f = fairness_of(&t);
    assert_int_equal(f.count, 3);
    assert_string_equal(f.namespaces[0].name, "a");
    assert_true(f.namespaces[0].running_share == 0.25 && f.namespaces[1].running_share == 1 &&
                f.namespaces[2].running_share == 0);
    assert_float_equal(f.index, 1.25 * 1.25 / (3 * 1.0625), 1e-6);
    assert_true(f.lowest_wait_p90_s == 0 && f.highest_wait_p90_s == 30);
    mem_free(f.namespaces);
    arrivals_free(a);
}

static void published_traces_need_no_options(void **state)
{
    (void)state;
    struct arrivals *a = arrivals_of(
        "cpu\n1\n",
        "instance_sn,app_name,cpu_request,cpu_limit,memory_request,creation_time,scheduled_time,"
        "deletion_time\n"
        "new,x,1,1,2.0,500.0,520.0,600.0\nold,y,1,1,3.0,,,100.0\nlasting,y,1,1,3.0,,,\n");
    assert_true(a->pods[0].template->requests.of[AMOUNT_MEMORY] == 2LL << 30 &&
                a->pods[0].created_s == 400);
    assert_true(a->pods[1].initial && a->pods[1].deleted_s == 0 &&
                a->pods[2].deleted_s == ARRIVAL_NEVER);
    assert_string_equal(a->pods[2].template->original_ns, "y");
    assert_non_null(strstr(a->notes.data, "2 pods have no creation time"));
    arrivals_run_from_placement(a);
    assert_true(a->pods[0].duration_s == 80 && a->pods[2].duration_s == ARRIVAL_NEVER);
    arrivals_free(a);
    a = arrivals_of("gpu_model,gpu_capacity_num,cpu_num,node_name\nM,8,96,0\n",
                    "job_name,organization,gpu_model,cpu_request,gpu_request,worker_num,submit_"
                    "time,duration,job_type\n"
                    "7,1,M,4,1,3,0,60,Spot\n8,2,M,4,1,1,5,60,HP\n");
    assert_int_equal(a->nodes[0].state->capacity.of[AMOUNT_CPU], 96000);
    assert_int_equal(a->pod_count, 4);
    assert_string_equal(a->pods[2].name, "7 #3");
    assert_true(a->pods[3].template->priority > a->pods[0].template->priority);
    arrivals_free(a);
}

static void the_hash_of_the_events_ignores_how_a_file_spells_them(void **state)
{
    (void)state;
    const char *const files[] = {"cpu,created,duration\n0.5,0,60\n",
                                 "Submitted;CPU;Runtime\n7;500m;1m\n",
                                 "cpu,created,duration\n0.5,0,61\n"};
    char *hashes[COUNT_OF(files)];
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        struct arrivals *a = arrivals_of("cpu\n1\n", files[i]);
        arrivals_run_from_placement(a);
        hashes[i] = arrivals_sha256(a);
        arrivals_free(a);
    }
    assert_string_equal(hashes[0], hashes[1]);
    assert_string_not_equal(hashes[0], hashes[2]);
    for (size_t i = 0; i < COUNT_OF(files); i++) mem_free(hashes[i]);
}

enum { SIM_PODS = 60, SIM_NODES = 2, SIM_CPU = 4000 };

/* A cluster with a first-fit scheduler. Its requests take effect in order, but only when sim_step is called. */
struct sim_cluster {
    const struct arrivals *arrivals;
    struct pacer *pacer;
    const struct arrival_event *queue[2 * SIM_PODS + SIM_NODES];
    size_t sent, applied;
    uint32_t order[SIM_PODS], nodes[SIM_PODS];
    size_t created;
    bool waiting[SIM_PODS];
    int64_t used[SIM_NODES];
};

static int64_t sim_cpu(const struct sim_cluster *c, uint32_t pod)
{
    return c->arrivals->pods[pod].template->requests.of[AMOUNT_CPU];
}

static bool sim_bind_one(struct sim_cluster *c)
{
    for (size_t i = 0; i < c->created; i++) {
        uint32_t pod = c->order[i];
        for (uint32_t node = 0; c->waiting[pod] && node < SIM_NODES; node++) {
            if (c->used[node] + sim_cpu(c, pod) > SIM_CPU) continue;
            c->used[c->nodes[pod] = node] += sim_cpu(c, pod);
            c->waiting[pod] = false;
            return pacer_bound(c->pacer, pod, node);
        }
        if (c->waiting[pod]) pacer_unschedulable(c->pacer, pod);
    }
    return false;
}

static void sim_step(struct sim_cluster *c)
{
    if (sim_bind_one(c) || c->applied == c->sent) return;
    const struct arrival_event *e = c->queue[c->applied++];
    if (e->type == ARRIVAL_NODE) {
        pacer_node_written(c->pacer, e->index);
    } else if (e->type == ARRIVAL_CREATE) {
        c->waiting[c->order[c->created++] = e->index] = true;
    } else {
        if (!c->waiting[e->index]) c->used[c->nodes[e->index]] -= sim_cpu(c, e->index);
        c->waiting[e->index] = false;
        pacer_gone(c->pacer, e->index);
    }
}

/* Replays into a cluster that either finishes all its work after each request, or works only when the pacer waits. */
static void sim_replay(const struct arrivals *a, bool slow, struct arrival_stay *out)
{
    struct sim_cluster c = {.arrivals = a, .pacer = pacer_new(a, PACING_CONCURRENT)};
    enum pacer_state state;
    for (int steps = 0; (state = pacer_poll(c.pacer)) != PACER_DONE; steps++) {
        assert_in_range(steps, 0, 20 * SIM_PODS);
        if (state == PACER_READY) {
            c.queue[c.sent++] = pacer_peek(c.pacer);
            pacer_take(c.pacer);
        }
        for (int i = 0; i < (slow ? state != PACER_READY : 8); i++) sim_step(&c);
    }
    memcpy(out, pacer_outcome(c.pacer).stays, SIM_PODS * sizeof *out);
    pacer_free(c.pacer);
}

static void results_do_not_depend_on_the_speed_of_the_cluster(void **state)
{
    (void)state;
    unsigned seed = getenv("SEED") ? (unsigned)strtoul(getenv("SEED"), NULL, 10) : 1;
    uint64_t delayed = 0;
    for (int round = 0; round < 30; round++) {
        buf_auto struct buf pods = BUF_INIT;
        buf_puts(&pods, "cpu,created,duration\n");
        for (int i = 0; i < SIM_PODS; i++) {
            int cpu = 1 + rand_r(&seed) % 5, created = rand_r(&seed) % 200;
            buf_printf(&pods, "%d,%d,%d\n", cpu, created, rand_r(&seed) % 40);
        }
        struct arrivals *a = arrivals_of("cpu,count\n4,2\n", pods.data);
        struct arrival_stay fast[SIM_PODS], slow[SIM_PODS];
        struct placement_quality q;
        sim_replay(a, false, fast);
        sim_replay(a, true, slow);
        for (int i = 0; i < SIM_PODS; i++)
            assert_true(fast[i].from_s == slow[i].from_s && fast[i].node == slow[i].node);
        quality_of(a, slow, &q);
        assert_true(q.gauges[GAUGE_CPU].peak <= 100 && q.evicted == 0);
        delayed += q.delayed;
        arrivals_free(a);
    }
    assert_true(delayed > 0);
}

static void the_clock_does_not_wait_forever_for_a_pod_that_seems_to_fit(void **state)
{
    (void)state;
    struct arrivals *a = arrivals_of("cpu\n4\n", "cpu,created,deleted\n4,0,9\n4,1,\n");
    struct pacer *p = pacer_new(a, PACING_CONCURRENT);
    pacer_take(p);
    pacer_node_written(p, 0);
    pacer_take(p);
    pacer_take(p);
    pacer_bound(p, 0, 0);
    assert_int_equal(pacer_poll(p), PACER_BLOCKED);
    pacer_unschedulable(p, 1);
    assert_true(pacer_take(p));
    pacer_gone(p, 0);
    assert_int_equal(pacer_poll(p), PACER_EXPECTS);
    pacer_give_up(p);
    assert_int_equal(pacer_poll(p), PACER_DONE);
    pacer_free(p);
    arrivals_free(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_scheduling_fields_are_sent),
        cmocka_unit_test(quality_is_weighted_by_time),
        cmocka_unit_test(free_gpus_count_as_fragmented_for_the_pods_that_cannot_use_them),
        cmocka_unit_test(fairness_compares_the_time_that_namespaces_spend_waiting),
        cmocka_unit_test(published_traces_need_no_options),
        cmocka_unit_test(the_hash_of_the_events_ignores_how_a_file_spells_them),
        cmocka_unit_test(results_do_not_depend_on_the_speed_of_the_cluster),
        cmocka_unit_test(the_clock_does_not_wait_forever_for_a_pod_that_seems_to_fit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
