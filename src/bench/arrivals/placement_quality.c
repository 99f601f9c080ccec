#include "bench/arrivals/placement_quality.h"

#include "base/mem.h"
#include "bench/measure/latencies.h"

/* Fragmentation is measured with the most frequent sizes of GPU pods, so that a change of a node has a fixed cost. */
enum { GPU_SIZES_MAX = 256 };

struct gpu_size {
    struct arrival_amounts requests;
    size_t pods;
};

struct quality_node {
    const struct arrival_node_state *state;
    int64_t pods;
    __int128 requested[AMOUNT_COUNT];
    double stranded_gpus;
};

struct quality_sweep {
    const struct arrivals *arrivals;
    struct quality_node *nodes;
    struct gpu_size *sizes;
    size_t size_count;
    __int128 requested[AMOUNT_COUNT], capacity[AMOUNT_COUNT];
    double stranded_gpus;
    int64_t nodes_in_use, pending;
};

static int size_by_frequency(const void *left, const void *right)
{
    const struct gpu_size *a = left, *b = right;
    return a->pods != b->pods ? (a->pods > b->pods ? -1 : 1)
                              : memcmp(&a->requests, &b->requests, sizeof a->requests);
}

static void sweep_find_sizes(struct quality_sweep *s)
{
    const struct arrivals *a = s->arrivals;
    struct map known = {0};
    s->sizes = mem_zalloc((a->templates.count + 1) * sizeof *s->sizes);
    for (const struct arrival_pod *pod = a->pods; pod < a->pods + a->pod_count; pod++) {
        const struct arrival_amounts *requests = &pod->template->requests;
        if (!requests->of[AMOUNT_GPU] || pod->skipped) continue;
        struct gpu_size *size = map_get(&known, requests, sizeof *requests);
        if (!size) {
            size = &s->sizes[s->size_count++];
            size->requests = *requests;
            map_put(&known, requests, sizeof *requests, size);
        }
        size->pods++;
    }
    map_free(&known);
    qsort(s->sizes, s->size_count, sizeof *s->sizes, size_by_frequency);
    if (s->size_count > GPU_SIZES_MAX) s->size_count = GPU_SIZES_MAX;
}

/* A pod that is too large for the empty node does not count, because no scheduler can change that. */
static double sweep_stranded_gpus(const struct quality_sweep *s, const struct quality_node *node)
{
    static const __int128 nothing[AMOUNT_COUNT];
    size_t pods = 0, rejected = 0;
    if (!node->state || !node->pods) return 0;
    const struct arrival_amounts *capacity = &node->state->capacity;
    const __int128 free_gpus = capacity->of[AMOUNT_GPU] - node->requested[AMOUNT_GPU];
    for (size_t i = 0; free_gpus > 0 && i < s->size_count; i++) {
        if (!arrival_amounts_fit(&s->sizes[i].requests, nothing, capacity)) continue;
        pods += s->sizes[i].pods;
        if (!arrival_amounts_fit(&s->sizes[i].requests, node->requested, capacity))
            rejected += s->sizes[i].pods;
    }
    return pods ? (double)free_gpus * (double)rejected / (double)pods : 0;
}

/* Adds the node to the totals, or subtracts it. A removed node counts until its last pod has left. */
static void sweep_count_node(struct quality_sweep *s, const struct quality_node *node, int sign)
{
    s->nodes_in_use += node->pods > 0 ? sign : 0;
    s->stranded_gpus += sign * node->stranded_gpus;
    if (!node->state || (node->state->removed && !node->pods)) return;
    for (size_t i = 0; i < AMOUNT_COUNT; i++)
        s->capacity[i] += (__int128)sign * node->state->capacity.of[i];
}

static void sweep_apply(struct quality_sweep *s, const struct timeline_change *c)
{
    struct quality_node *node = c->node == ARRIVAL_NO_NODE ? NULL : &s->nodes[c->node];
    s->pending += c->pending;
    for (size_t i = 0; c->running && i < AMOUNT_COUNT; i++) {
        const __int128 more =
            (__int128)c->running * s->arrivals->pods[c->pod].template->requests.of[i];
        s->requested[i] += more;
        if (node) node->requested[i] += more;
    }
    if (!node) return;
    sweep_count_node(s, node, -1);
    node->pods += c->running;
    if (c->state) node->state = c->state;
    node->stranded_gpus = sweep_stranded_gpus(s, node);
    sweep_count_node(s, node, 1);
}

static double sweep_gauge(const struct quality_sweep *s, size_t gauge)
{
    static const size_t amounts[] = {[GAUGE_CPU] = AMOUNT_CPU,
                                     [GAUGE_MEMORY] = AMOUNT_MEMORY,
                                     [GAUGE_GPU] = AMOUNT_GPU,
                                     [GAUGE_FRAGMENTATION] = AMOUNT_GPU};
    if (gauge == GAUGE_NODES) return (double)s->nodes_in_use;
    if (gauge == GAUGE_PENDING) return (double)s->pending;
    size_t i = amounts[gauge];
    double part =
        gauge == GAUGE_FRAGMENTATION ? fmax(s->stranded_gpus, 0) : (double)s->requested[i];
    return s->capacity[i] ? 100 * part / (double)s->capacity[i] : 0;
}

/* Accounts for a gauge that has this value from `from` until `to`. Both are fractions of the trace's length. */
static void gauge_hold(struct quality_gauge *g, double value, double from, double to)
{
    g->peak = fmax(g->peak, value);
    g->mean += value * (to - from);
    from *= GAUGE_INTERVALS;
    to *= GAUGE_INTERVALS;
    for (size_t i = (size_t)from; i < GAUGE_INTERVALS && (double)i < to; i++)
        g->xy[2 * i + 1] += value * (fmin(to, (double)i + 1) - fmax(from, (double)i));
}

/* Changes at the same time are applied together. */
static void sweep_run(struct quality_sweep *s, const struct timeline *t,
                      struct placement_quality *q)
{
    const double end_s = t->end_s;
    for (size_t i = 0; i < t->count; i++) {
        double now_s = t->changes[i].at_s;
        double next_s = i + 1 < t->count ? t->changes[i + 1].at_s : ARRIVAL_NEVER;
        sweep_apply(s, &t->changes[i]);
        if (next_s == now_s) continue;
        q->has_gpus |= s->capacity[AMOUNT_GPU] > 0;
        q->gpus_peak = fmax(q->gpus_peak, (double)s->requested[AMOUNT_GPU]);
        /* In a trace without duration, the final state counts as the whole time. */
        double from = end_s > 0 ? now_s / end_s : 0, to = end_s > 0 ? fmin(next_s / end_s, 1) : 1;
        for (size_t g = 0; g < GAUGE_COUNT; g++)
            gauge_hold(&q->gauges[g], sweep_gauge(s, g), from, to);
    }
    q->points = end_s > 0 ? GAUGE_INTERVALS + 1 : 0;
    for (size_t g = 0; g < GAUGE_COUNT; g++) {
        double *xy = q->gauges[g].xy;
        for (size_t i = 0; i <= GAUGE_INTERVALS; i++)
            xy[2 * i] = fmin(((double)i + 0.5) / GAUGE_INTERVALS, 1) * end_s;
        xy[2 * GAUGE_INTERVALS + 1] = sweep_gauge(s, g);
    }
}

void quality_times_of(double *values_s, size_t count, struct quality_times *out)
{
    *out = (struct quality_times){.count = count};
    if (!count) return;
    bench_sort(values_s, count);
    for (size_t i = 0; i < count; i++) out->mean_s += values_s[i];
    out->mean_s /= (double)count;
    for (size_t k = 0; k < COUNT_OF(out->percentiles_s); k++)
        out->percentiles_s[k] = values_s[k ? (count * k - 1) / 100 : 0];
}

static void quality_count_pods(const struct timeline *t, struct placement_quality *q)
{
    const struct arrivals *a = t->arrivals;
    mem_auto double *waits = mem_alloc((a->pod_count + 1) * sizeof *waits);
    mem_auto double *completions = mem_alloc((a->pod_count + 1) * sizeof *completions);
    size_t waited = 0, finished = 0;
    double first_s = ARRIVAL_NEVER, last_s = 0;
    for (size_t i = 0; i < a->pod_count; i++) {
        const struct pod_result *r = &t->pods[i];
        if (!r->exists) continue;
        q->pods++;
        first_s = fmin(first_s, a->pods[i].created_s);
        q->placed += r->wait_s != ARRIVAL_NEVER;
        q->expired += r->wait_s == ARRIVAL_NEVER && a->pods[i].deleted_s != ARRIVAL_NEVER;
        q->evicted += r->evictions;
        if (quality_counts_wait(t, i)) q->delayed += (waits[waited++] = r->wait_s) > 1;
        if (!pod_result_is_finished(r)) continue;
        completions[finished++] = r->end_s - a->pods[i].created_s;
        last_s = fmax(last_s, r->end_s);
    }
    q->makespan_s = finished ? last_s - first_s : 0;
    q->unplaced = q->pods - q->placed;
    quality_times_of(waits, waited, &q->waits);
    quality_times_of(completions, finished, &q->completions);
}

void placement_quality_of(const struct timeline *t, struct placement_quality *out)
{
    const struct arrivals *a = t->arrivals;
    struct quality_sweep s = {.arrivals = a,
                              .nodes = mem_zalloc((a->node_count + 1) * sizeof *s.nodes)};
    *out = (struct placement_quality){0};
    for (size_t i = 0; i < a->node_count; i++) out->nodes += !a->nodes[i].skipped;
    quality_count_pods(t, out);
    sweep_find_sizes(&s);
    sweep_run(&s, t, out);
    mem_free(s.sizes);
    mem_free(s.nodes);
}
