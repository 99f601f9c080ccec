#include "bench/arrivals/placement_quality.h"

#include "base/mem.h"
#include "bench/measure/latencies.h"

/* One change of the cluster. Changes at the same time are applied together, so their order matters only for the states
 * of a node. */
struct quality_change {
    double at_s;
    size_t order;
    uint32_t node;
    int running, pending; /* Each is added to the number of such pods. */
    const struct arrival_amounts *requests;
    const struct arrival_node_state *state; /* The node's new state, or NULL if a pod changes. */
};

struct quality_node {
    const struct arrival_node_state *state;
    int64_t pods;
};

struct quality_sweep {
    struct quality_change *changes;
    size_t count, cap;
    struct quality_node *nodes;
    __int128 requested[AMOUNT_COUNT], capacity[AMOUNT_COUNT];
    int64_t nodes_in_use, pending;
};

static void sweep_add(struct quality_sweep *s, struct quality_change change)
{
    if (change.at_s == ARRIVAL_NEVER) return;
    mem_grow(s->changes, s->count, s->cap, 256);
    change.order = s->count;
    s->changes[s->count++] = change;
}

static void sweep_add_pod(struct quality_sweep *s, const struct arrival_pod *pod,
                          struct arrival_stay stay)
{
    struct quality_change c = {.at_s = pod->created_s,
                               .node = ARRIVAL_NO_NODE,
                               .pending = 1,
                               .requests = &pod->template->requests};
    sweep_add(s, c);
    c.pending = -1;
    if (stay.from_s != ARRIVAL_NEVER) {
        c.at_s = stay.from_s;
        c.node = stay.node;
        c.running = 1;
        sweep_add(s, c);
        c.pending = 0;
        c.running = -1;
    }
    c.at_s = fmin(stay.until_s, pod->deleted_s);
    sweep_add(s, c);
}

static int change_compare(const void *left, const void *right)
{
    const struct quality_change *a = left, *b = right;
    if (a->at_s != b->at_s) return a->at_s < b->at_s ? -1 : 1;
    return a->order < b->order ? -1 : a->order > b->order;
}

/* Adds the node to the totals, or subtracts it. A removed node counts until its last pod has left. */
static void sweep_count_node(struct quality_sweep *s, const struct quality_node *node, int sign)
{
    s->nodes_in_use += node->pods > 0 ? sign : 0;
    if (!node->state || (node->state->removed && !node->pods)) return;
    for (size_t i = 0; i < AMOUNT_COUNT; i++)
        s->capacity[i] += (__int128)sign * node->state->capacity.of[i];
}

static void sweep_apply(struct quality_sweep *s, const struct quality_change *c)
{
    s->pending += c->pending;
    for (size_t i = 0; c->running && i < AMOUNT_COUNT; i++)
        s->requested[i] += (__int128)c->running * c->requests->of[i];
    if (c->node == ARRIVAL_NO_NODE) return;
    struct quality_node *node = &s->nodes[c->node];
    sweep_count_node(s, node, -1);
    node->pods += c->running;
    if (c->state) node->state = c->state;
    sweep_count_node(s, node, 1);
}

static double sweep_gauge(const struct quality_sweep *s, size_t gauge)
{
    static const size_t amounts[] = {
        [GAUGE_CPU] = AMOUNT_CPU, [GAUGE_MEMORY] = AMOUNT_MEMORY, [GAUGE_GPU] = AMOUNT_GPU};
    if (gauge == GAUGE_NODES) return (double)s->nodes_in_use;
    if (gauge == GAUGE_PENDING) return (double)s->pending;
    size_t i = amounts[gauge];
    return s->capacity[i] ? 100 * (double)s->requested[i] / (double)s->capacity[i] : 0;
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

static void sweep_run(struct quality_sweep *s, double end_s, struct placement_quality *q)
{
    if (s->count) qsort(s->changes, s->count, sizeof *s->changes, change_compare);
    for (size_t i = 0; i < s->count && s->changes[i].at_s <= end_s; i++) {
        double now_s = s->changes[i].at_s;
        double next_s = i + 1 < s->count ? s->changes[i + 1].at_s : ARRIVAL_NEVER;
        sweep_apply(s, &s->changes[i]);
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

static void quality_set_waits(struct placement_quality *q, double *waits, size_t n)
{
    if (!n) return;
    bench_sort(waits, n);
    q->wait_p50_s = waits[(n * 50 - 1) / 100];
    q->wait_p90_s = waits[(n * 90 - 1) / 100];
    q->wait_p99_s = waits[(n * 99 - 1) / 100];
    q->wait_max_s = waits[n - 1];
}

void placement_quality_of(const struct arrivals *a, const struct arrival_stay *stays,
                          struct placement_quality *out)
{
    struct quality_sweep s = {.nodes = mem_zalloc((a->node_count + 1) * sizeof *s.nodes)};
    mem_auto double *waits = mem_alloc((a->pod_count + 1) * sizeof *waits);
    size_t waited = 0;
    *out = (struct placement_quality){0};
    for (size_t i = 0; i < a->node_count; i++) out->nodes += !a->nodes[i].skipped;
    for (size_t i = 0; i < a->event_count; i++) {
        const struct arrival_event *e = &a->events[i];
        if (e->type == ARRIVAL_NODE)
            sweep_add(
                &s, (struct quality_change){.at_s = e->at_s, .node = e->index, .state = e->state});
        if (e->type != ARRIVAL_CREATE) continue;
        const struct arrival_pod *pod = &a->pods[e->index];
        struct arrival_stay stay = stays ? stays[e->index] : pod->recorded;
        sweep_add_pod(&s, pod, stay);
        out->pods++;
        if (stay.from_s == ARRIVAL_NEVER) continue;
        out->placed++;
        out->evicted += stay.until_s != ARRIVAL_NEVER;
        if (pod->initial && stay.from_s == 0) continue;
        waits[waited] = stay.from_s - pod->created_s;
        out->delayed += waits[waited++] > 1;
    }
    out->unplaced = out->pods - out->placed;
    quality_set_waits(out, waits, waited);
    sweep_run(&s, a->end_s, out);
    mem_free(s.changes);
    mem_free(s.nodes);
}
