/* Measures the speed of preemption alone. Every node is full, so new pods must evict others. */
#include "actors/scheduler/preemption/preemption.h"
#include "base/mem.h"
#include "bench/placement/fixtures.h"
#include "bench/placement/placement.h"

enum { PODS_PER_NODE = 100, SIZES = 4 };

struct full_cluster {
    struct placer placer;
    struct preemption preemption;
    struct doc *low[SIZES], *high;
    uint64_t order;
};

static struct doc *pod_of(int priority, unsigned milli)
{
    mem_auto char *json =
        mem_printf("{\"spec\":{\"priority\":%d,\"containers\":[{\"resources\":{\"requests\":"
                   "{\"cpu\":\"%um\",\"memory\":\"%uMi\"}}}]}}",
                   priority, milli, milli);
    return bench_doc(json);
}

static void add_pod(struct full_cluster *c, istr node, struct doc *body)
{
    struct resident pod = {.order = ++c->order,
                           .pod = placer_view(&c->placer, NULL, body),
                           .start_s = (uint32_t)(c->order / 100)};
    preemption_add(&c->preemption, node, &pod);
}

static void fill(struct full_cluster *c, uint64_t nodes)
{
    placer_init(&c->placer);
    preemption_init(&c->preemption, &c->placer);
    for (unsigned i = 0; i < SIZES; i++) c->low[i] = pod_of((int)i % 2, 90 + 10 * i);
    c->high = pod_of(1000, 150);
    for (uint64_t i = 0; i < nodes; i++)
        bench_add_node(&c->placer, i, &(struct bench_node){"", "10", "10Gi", "110"});
    for (uint64_t i = 0; i < nodes; i++)
        for (unsigned k = 0; k < PODS_PER_NODE; k++)
            add_pod(c, c->placer.nodes.rows[i].name, c->low[(i + k) % SIZES]);
}

/* Removes all victims of the last preemption decision, as if they had terminated immediately. */
static void evict(struct full_cluster *c, int64_t node)
{
    const struct victims *v = &c->preemption.victims;
    istr name = c->placer.nodes.rows[node].name;
    for (uint32_t i = v->count; i-- > v->first;) {
        if (!v->goes[i]) continue;
        struct resident gone = c->preemption.residents.nodes[node].at[i];
        preemption_remove(&c->preemption, name, &gone);
    }
}

double bench_preempt(uint64_t nodes, uint64_t pods)
{
    struct full_cluster *c = mem_new(struct full_cluster);
    fill(c, nodes);
    const struct pod_view *view = placer_view(&c->placer, NULL, c->high);
    double start = bench_thread_s();
    uint64_t placed = 0;
    for (; placed < pods; placed++) {
        int64_t node = placer_best(&c->placer, view);
        if (node < 0 && (node = preemption_best(&c->preemption, view)) >= 0) evict(c, node);
        if (node < 0) break;
        add_pod(c, c->placer.nodes.rows[node].name, c->high);
    }
    double seconds = bench_thread_s() - start;
    preemption_clear(&c->preemption);
    placer_free(&c->placer);
    for (unsigned i = 0; i < SIZES; i++) doc_unref(c->low[i]);
    doc_unref(c->high);
    mem_free(c);
    return (double)placed / seconds;
}
