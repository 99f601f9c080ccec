/* Writes the node's Prometheus metrics under the names that the kubelet and cAdvisor use. */
#include "node/agent/agent.h"

#include "base/metric_text.h"

/* The current measurements of a running container. */
struct sample {
    const struct agent_pod *pod;
    const struct worker_container *container;
    struct container_usage used;
    struct cgroup_details more; /* This is filled in only for the cAdvisor page. */
};
struct samples {
    struct sample *items;
    size_t count, cap;
};

/* A metric that has one value for each container. */
struct metric_family {
    const char *name, *type, *help;
    double (*value)(const struct sample *s);
};

static double cpu_seconds(const struct sample *s)
{
    return (double)s->used.cpu_us / 1e6;
}
static double memory_working_set(const struct sample *s)
{
    return (double)s->used.memory;
}
static double start_time(const struct sample *s)
{
    return (double)s->container->started_s;
}
static double memory_used(const struct sample *s)
{
    return (double)s->more.memory_used;
}
static double memory_rss(const struct sample *s)
{
    return (double)s->more.anonymous;
}
static double memory_cache(const struct sample *s)
{
    return (double)s->more.cache;
}
static double memory_limit(const struct sample *s)
{
    return (double)s->more.memory_limit;
}
static double cfs_periods(const struct sample *s)
{
    return (double)s->more.periods;
}
static double cfs_throttled(const struct sample *s)
{
    return (double)s->more.throttled;
}
static double cfs_throttled_seconds(const struct sample *s)
{
    return (double)s->more.throttled_us / 1e6;
}

static const struct metric_family resource_families[] = {
    {.name = "container_cpu_usage_seconds_total",
     .type = "counter",
     .help = "Cumulative cpu time consumed by the container in core-seconds",
     .value = cpu_seconds},
    {.name = "container_memory_working_set_bytes",
     .type = "gauge",
     .help = "Current working set of the container in bytes",
     .value = memory_working_set},
    {.name = "container_start_time_seconds",
     .type = "gauge",
     .help = "Start time of the container since unix epoch in seconds",
     .value = start_time},
};
static const struct metric_family cadvisor_families[] = {
    {.name = "container_cpu_usage_seconds_total",
     .type = "counter",
     .help = "Cumulative cpu time consumed in seconds.",
     .value = cpu_seconds},
    {.name = "container_cpu_cfs_periods_total",
     .type = "counter",
     .help = "Number of elapsed enforcement period intervals.",
     .value = cfs_periods},
    {.name = "container_cpu_cfs_throttled_periods_total",
     .type = "counter",
     .help = "Number of throttled period intervals.",
     .value = cfs_throttled},
    {.name = "container_cpu_cfs_throttled_seconds_total",
     .type = "counter",
     .help = "Total time duration the container has been throttled.",
     .value = cfs_throttled_seconds},
    {.name = "container_memory_working_set_bytes",
     .type = "gauge",
     .help = "Current working set in bytes.",
     .value = memory_working_set},
    {.name = "container_memory_usage_bytes",
     .type = "gauge",
     .help = "Current memory usage in bytes.",
     .value = memory_used},
    {.name = "container_memory_rss",
     .type = "gauge",
     .help = "Size of RSS in bytes.",
     .value = memory_rss},
    {.name = "container_memory_cache",
     .type = "gauge",
     .help = "Number of bytes of page cache memory.",
     .value = memory_cache},
    {.name = "container_spec_memory_limit_bytes",
     .type = "gauge",
     .help = "Memory limit for the container.",
     .value = memory_limit},
    {.name = "container_start_time_seconds",
     .type = "gauge",
     .help = "Start time of the container since unix epoch in seconds.",
     .value = start_time},
};

static void samples_take(const struct agent *a, bool details, struct samples *out)
{
    struct agent_pod *p;
    for (size_t i = 0; (p = map_next(&a->pods, &i));) {
        for (unsigned c = 0; c < p->worker.count; c++) {
            struct sample s = {.pod = p, .container = &p->worker.containers[c]};
            if (s.container->state != CONTAINER_RUNNING ||
                !runtime_measure(a->runtime, &p->brief, s.container->id, &s.used))
                continue;
            if (details) runtime_read_details(a->runtime, &p->brief, s.container->id, &s.more);
            mem_grow(out->items, out->count, out->cap, 64);
            out->items[out->count++] = s;
        }
    }
}

static void put_family(const struct metric_family *f, const struct samples *all, bool cadvisor,
                       struct buf *text)
{
    metric_begin(text, f->name, f->type, f->help);
    for (size_t i = 0; i < all->count; i++) {
        const struct sample *s = &all->items[i];
        buf_printf(text, "%s{container=\"%s\"", f->name, s->container->name);
        if (cadvisor)
            buf_printf(text, ",id=\"%s\",image=\"%s\",name=\"%s\"", s->container->id,
                       s->container->image, s->container->id);
        buf_printf(text, ",namespace=\"%s\",pod=\"%s\"} %.6f\n", s->pod->brief.ns,
                   s->pod->brief.name, f->value(s));
    }
}

/* Appends the totals for each pod. This relies on the samples of a pod's containers being adjacent. */
static void put_pods(const struct samples *all, struct buf *text)
{
    static const char *const names[] = {"pod_cpu_usage_seconds_total",
                                        "pod_memory_working_set_bytes"};
    metric_begin(text, names[0], "counter",
                 "Cumulative cpu time consumed by the pod in core-seconds");
    for (int memory = 0; memory < 2; memory++) {
        if (memory)
            metric_begin(text, names[1], "gauge", "Current working set of the pod in bytes");
        for (size_t i = 0; i < all->count;) {
            const struct agent_pod *p = all->items[i].pod;
            double sum = 0;
            for (; i < all->count && all->items[i].pod == p; i++)
                sum += memory ? memory_working_set(&all->items[i]) : cpu_seconds(&all->items[i]);
            buf_printf(text, "%s{namespace=\"%s\",pod=\"%s\"} %.6f\n", names[memory], p->brief.ns,
                       p->brief.name, sum);
        }
    }
}

static void put_node(struct buf *text)
{
    struct machine_usage machine;
    agent_measure_machine(&machine);
    metric_put(text, "node_cpu_usage_seconds_total", "counter",
               "Cumulative cpu time consumed by the node in core-seconds",
               (double)machine.cpu_us / 1e6);
    metric_put(text, "node_memory_working_set_bytes", "gauge",
               "Current working set of the node in bytes", (double)machine.memory);
}

static void put_agent(const struct agent *a, struct buf *text)
{
    struct agent_pod *p;
    unsigned pods = 0, containers = 0;
    for (size_t i = 0; (p = map_next(&a->pods, &i));) {
        unsigned before = containers;
        for (unsigned c = 0; c < p->worker.count; c++)
            containers += p->worker.containers[c].state == CONTAINER_RUNNING;
        pods += containers > before;
    }
    metric_begin(text, "kubelet_node_name", "gauge", "The node's name. The count is always 1.");
    buf_printf(text, "kubelet_node_name{node=\"%s\"} 1\n", a->options.name);
    metric_put(text, "kubelet_running_pods", "gauge",
               "Number of pods that have a running container", pods);
    metric_put(text, "kubelet_running_containers", "gauge",
               "Number of containers currently running", containers);
    metric_put(text, "logship_node_jobs", "gauge", "Steps and probes of pods in progress", a->jobs);
}

static void put_counts(const struct agent *a, struct buf *text)
{
    const struct agent_counts *c = &a->counts;
    const struct {
        const char *name, *help;
        const struct histogram *times;
    } stats[] = {
        {.name = "kubelet_pod_start_duration_seconds",
         .help = "Duration from seeing a pod for the first time to the pod starting to run",
         .times = &c->pod_starts},
        {.name = "kubelet_pleg_relist_duration_seconds",
         .help = "Duration for listing what the runtime runs",
         .times = &c->relists},
        {.name = "kubelet_pleg_relist_interval_seconds",
         .help = "Interval between two such lists",
         .times = &c->intervals},
    };
    for (size_t i = 0; i < COUNT_OF(stats); i++) {
        metric_begin(text, stats[i].name, "histogram", stats[i].help);
        metric_put_histogram(text, stats[i].name, "", stats[i].times);
    }
    cri_put_metrics(text);
    agent_put_claims(a, text);
}

static void put_container_probes(const struct agent_pod *p, unsigned i, struct buf *text)
{
    static const char *const results[PROBE_RESULTS] = {
        [PROBE_GOOD] = "successful", [PROBE_BAD] = "failed", [PROBE_ERROR] = "unknown"};
    for (int kind = 0; kind < PROBE_KINDS; kind++) {
        for (int result = 0; result < PROBE_RESULTS; result++) {
            unsigned count = p->containers[i].probed[kind][result];
            if (!count) continue;
            buf_printf(text, "prober_probe_total{container=\"%s\",namespace=\"%s\",pod=\"%s\",",
                       p->worker.containers[i].name, p->brief.ns, p->brief.name);
            buf_printf(text, "pod_uid=\"%s\",probe_type=\"%s\",result=\"%s\"} %u\n", p->brief.uid,
                       probe_titles[kind], results[result], count);
        }
    }
}

static void put_probes(const struct agent *a, struct buf *text)
{
    struct agent_pod *p;
    metric_begin(text, "prober_probe_total", "counter",
                 "Results of the liveness, readiness and startup probes of containers");
    for (size_t i = 0; (p = map_next(&a->pods, &i));)
        for (unsigned c = 0; c < p->container_count; c++) put_container_probes(p, c, text);
}

void agent_put_metrics(struct agent *a, enum metrics_page page, struct buf *text)
{
    struct samples all = {0};
    if (page == METRICS_AGENT) {
        put_agent(a, text);
        put_counts(a, text);
        return;
    }
    if (page == METRICS_PROBES) {
        put_probes(a, text);
        return;
    }
    bool cadvisor = page == METRICS_CADVISOR;
    const struct metric_family *families = cadvisor ? cadvisor_families : resource_families;
    size_t count = cadvisor ? COUNT_OF(cadvisor_families) : COUNT_OF(resource_families);
    samples_take(a, cadvisor, &all);
    for (size_t i = 0; i < count; i++) put_family(&families[i], &all, cadvisor, text);
    if (cadvisor) {
        agent_put_traffic(a, text);
    } else {
        put_pods(&all, text);
        put_node(text);
        metric_put(text, "scrape_error", "gauge",
                   "1 if there was an error while getting container metrics, 0 otherwise", 0);
    }
    mem_free(all.items);
}
