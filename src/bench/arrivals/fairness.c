#include "bench/arrivals/fairness.h"

#include "base/mem.h"
#include "bench/arrivals/placement_quality.h"

static const char *pod_namespace(const struct arrivals *a, uint32_t pod)
{
    return a->pods[pod].template->original_ns;
}

static int pod_by_namespace(const void *left, const void *right, void *arrivals)
{
    return strcmp(pod_namespace(arrivals, *(const uint32_t *)left),
                  pod_namespace(arrivals, *(const uint32_t *)right));
}

static struct namespace_result namespace_result_of(const struct timeline *t, const uint32_t *pods,
                                                   size_t count)
{
    struct namespace_result n = {.name = pod_namespace(t->arrivals, pods[0]), .pods = count};
    mem_auto double *waits = mem_alloc(count * sizeof *waits);
    struct quality_times times;
    size_t waited = 0;
    double ran_s = 0, existed_s = 0;
    for (size_t i = 0; i < count; i++) {
        const struct pod_result *r = &t->pods[pods[i]];
        const double end_s = fmin(r->end_s, t->end_s);
        existed_s += end_s - t->arrivals->pods[pods[i]].created_s;
        if (r->wait_s == ARRIVAL_NEVER) continue;
        n.placed++;
        ran_s += end_s - r->stay.from_s;
        if (quality_counts_wait(t, pods[i])) waits[waited++] = r->wait_s;
    }
    quality_times_of(waits, waited, &times);
    n.wait_p50_s = times.percentiles_s[50];
    n.wait_p90_s = times.percentiles_s[90];
    n.wait_p99_s = times.percentiles_s[99];
    /* In a trace without duration, only the share of placed pods can differ. */
    n.running_share = existed_s > 0 ? ran_s / existed_s : (double)n.placed / (double)count;
    return n;
}

struct fairness fairness_of(const struct timeline *t)
{
    const struct arrivals *a = t->arrivals;
    mem_auto uint32_t *pods = mem_alloc((a->pod_count + 1) * sizeof *pods);
    struct fairness f = {.lowest_wait_p90_s = INFINITY};
    size_t count = 0, cap = 0;
    double sum = 0, squares = 0;
    for (uint32_t i = 0; i < a->pod_count; i++)
        if (t->pods[i].exists) pods[count++] = i;
    qsort_r(pods, count, sizeof *pods, pod_by_namespace, (void *)a);
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && !pod_by_namespace(&pods[first], &pods[end], (void *)a)) end++;
        const struct namespace_result n = namespace_result_of(t, pods + first, end - first);
        mem_grow(f.namespaces, f.count, cap, 8);
        f.namespaces[f.count++] = n;
        sum += n.running_share;
        squares += n.running_share * n.running_share;
        if (n.placed) f.lowest_wait_p90_s = fmin(f.lowest_wait_p90_s, n.wait_p90_s);
        f.highest_wait_p90_s = fmax(f.highest_wait_p90_s, n.wait_p90_s);
    }
    f.lowest_wait_p90_s = fmin(f.lowest_wait_p90_s, f.highest_wait_p90_s);
    f.index = squares > 0 ? sum * sum / ((double)f.count * squares) : 1;
    return f;
}
