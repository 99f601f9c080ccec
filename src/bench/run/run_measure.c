/* Measures the throughput, latency and cost of the pods between the start and the end of a measurement. */
#include "bench/run/run_internal.h"

#include "bench/measure/latencies.h"
#include "bench/workload/throughput.h"

/* The servers count as idle when they use less than a fifth of a CPU during one period. */
static const double IDLE_PERIOD_S = 0.05, IDLE_CPU_S = 0.01;
/* The log's files grow in steps of 1 MiB, so a smaller growth says little about the cost of a pod. */
enum { DISK_GROWTH_LEAST_MB = 3 };

/* Followers, Events and controllers lag behind the bindings. Waiting for them keeps the work of the setup out of a
 * measurement, and that of the measured pods in it. */
int run_await_idle_servers(struct run *r, double limit_s)
{
    const struct control_plane *servers = &r->cluster->control_plane;
    for (int i = 0; servers->count && i * IDLE_PERIOD_S < limit_s; i++) {
        double before_s = control_plane_cpu_s(servers);
        if (api_pause(&r->api, IDLE_PERIOD_S) ||
            control_plane_cpu_s(servers) - before_s < IDLE_CPU_S)
            break;
    }
    return r->api.err.code;
}

static void connect_next(struct api_task *t)
{
    if (!t->stage) api_request(t, "GET", TOLERATE_REJECTION, FIELD_NONE, "/version");
}

int run_open_connections(struct run *r, unsigned count)
{
    enum { BACKGROUND_CONNECTIONS = 2 };
    count += BACKGROUND_CONNECTIONS;
    struct api_job job = {.next = connect_next, .count = count, .parallel = count};
    return api_job_run(&r->api, &job);
}

int run_start_measurement(struct run *r, const struct plan_step *step)
{
    struct measurement *m = &r->measurement;
    unsigned connections = r->options->connections;
    if (step->collects && step->count < connections) connections = (unsigned)step->count;
    int rc = run_open_connections(r, connections);
    if (!rc) rc = run_await_idle_servers(r, RUN_IDLE_WAIT_S);
    if (rc) return rc;
    for (size_t i = 0; i < r->namespaces.count; i++) {
        struct tracked_namespace *ns = r->namespaces.items[i];
        ns->measured = step->collects ? strcmp(ns->name, step->ns) == 0
                                      : mp_list_has(step->namespaces, str_of(ns->name));
    }
    const char *workload = r->workload->plan.workload->name;
    uint32_t earlier = r->result->measurements.count;
    mem_auto char *title =
        earlier ? mem_printf("%s #%u", workload, earlier + 1) : mem_strdup(workload);
    *m = (struct measurement){.step = step,
                              .before = test_cluster_usage(r->cluster),
                              .client_cpu_s = process_cpu_s(uv_os_getpid())};
    m->recorder = bench_recorder_start(r->options->report, title, r->side,
                                       step->collects && !step->steady ? step->count : 0);
    m->start_ns = uv_hrtime();
    return 0;
}

static bool is_measured(const struct measurement *m, const struct tracked_pod *pod)
{
    return m->step && pod->ns->measured && tracked_pod_matches(pod, m->step->selector);
}

void measurement_pod_appeared(struct measurement *m, const struct tracked_pod *pod)
{
    if (is_measured(m, pod)) bench_recorder_created(m->recorder);
}

void measurement_pod_reached(struct measurement *m, const struct tracked_pod *pod,
                             enum pod_stage stage)
{
    if (!is_measured(m, pod) || stage != m->step->stage) return;
    double waited_s = bench_seconds_since(pod->since_ns);
    mem_grow(m->at_s, m->count, m->at_cap, 1024);
    mem_grow(m->waited_ms, m->count, m->waited_cap, 1024);
    m->at_s[m->count] = bench_seconds_since(m->start_ns);
    m->waited_ms[m->count++] = waited_s * 1e3;
    bench_recorder_bound(m->recorder, waited_s);
}

void run_pods_requested(struct run *r, const char *ns, uint64_t count)
{
    struct tracked_namespace *tracked = run_namespace(r, str_of(ns));
    if (!tracked) return;
    tracked->requested += count;
    if (tracked->measured) r->measurement.requested += count;
}

bool run_has_time(struct api_job *job)
{
    struct run *r = job->owner;
    struct measurement *m = &r->measurement;
    double limit_s = r->options->limit_s, elapsed_s = bench_seconds_since(m->start_ns);
    uint64_t *reached = r->options->reached ? &r->options->reached[m->step->index] : NULL;
    if (limit_s <= 0 && reached && *reached) {
        job->count = *reached;
        m->shortened = true;
    }
    if (limit_s <= 0 || !job->started ||
        throughput_has_time(m->requested, m->count, elapsed_s, limit_s))
        return true;
    if (elapsed_s >= limit_s) {
        job->count = job->started;
        m->shortened = true;
        if (reached) *reached = job->count;
    }
    return false;
}

void measurement_free(struct measurement *m)
{
    if (m->recorder) bench_recorder_finish(m->recorder, FIELD_NONE);
    mem_free(m->at_s);
    mem_free(m->waited_ms);
    *m = (struct measurement){0};
}

struct measured_results {
    double seconds, per_s, compared, client_us;
    struct throughput_samples samples;
    struct bench_times waited;
    struct cluster_usage after;
};

static void put_measurement(struct run *r, struct measurement *m, const struct measured_results *x)
{
    const struct plan_threshold *threshold = &r->workload->plan.threshold;
    double pods = (double)m->count;
    double memory_kb = (x->after.memory_mb - m->before.memory_mb) * 1024 / pods;
    double disk_kb = (x->after.disk_mb - m->before.disk_mb) * 1024 / pods;
    double scheduler_us = (x->after.scheduler.cpu_s - m->before.scheduler.cpu_s) * 1e6 / pods;
    double cpu_us = (x->after.cpu_s - m->before.cpu_s) * 1e6 / pods + scheduler_us;
    bool local = r->cluster->control_plane.count, is_outside = r->cluster->scheduler;
    bool met =
        threshold->is_maximum ? x->compared < threshold->value : x->compared > threshold->value;
    record_list_add(
        &r->result->measurements,
        RECORD(OMIT_EMPTY(FIELD_TEXT("name", m->step->collects ? m->step->ns : m->step->name)),
               FIELD_TEXT("until", m->step->stage == STAGE_SERVING ? "serving" : "bound"),
               FIELD_UINT("pods", m->count), OMIT_EMPTY(FIELD_BOOL("shortened", m->shortened)),
               FIELD_DOUBLE("seconds", round(x->seconds * 1e3) / 1e3),
               FIELD_DOUBLE("pods_per_s", round(x->per_s * 10) / 10),
               FIELD_IF(x->samples.count,
                        FIELD_ROUNDED("sampled_pods_per_s", throughput_summary(x->samples, 0))),
               FIELD_IF(threshold->value > 0,
                        FIELD_MAP("threshold", FIELD_DOUBLE("value", threshold->value),
                                  OMIT_EMPTY(FIELD_UINT("percentile", threshold->percentile)),
                                  OMIT_EMPTY(FIELD_BOOL("maximum", threshold->is_maximum)),
                                  FIELD_ROUNDED("measured", x->compared), FIELD_BOOL("met", met))),
               FIELD_DOUBLE("p50_ms", round(x->waited.p50_ms * 10) / 10),
               FIELD_DOUBLE("p99_ms", round(x->waited.p99_ms * 10) / 10),
               FIELD_IF(local, FIELD_ROUNDED("cpu_us_per_pod", cpu_us)),
               FIELD_IF(local, FIELD_DOUBLE("memory_kb_per_pod", round(memory_kb * 100) / 100)),
               FIELD_IF(x->after.disk_mb - m->before.disk_mb >= DISK_GROWTH_LEAST_MB,
                        FIELD_DOUBLE("disk_kb_per_pod", round(disk_kb * 100) / 100)),
               FIELD_IF(is_outside, FIELD_ROUNDED("scheduler_cpu_us_per_pod", scheduler_us)),
               FIELD_IF(is_outside, FIELD_ROUNDED("scheduler_peak_mb", x->after.scheduler.peak_mb)),
               FIELD_ROUNDED("client_cpu_us_per_pod", x->client_us)));
    bench_recorder_finish(
        m->recorder,
        RECORD(
            FIELD_UINT("Pods", m->count), FIELD_ROUNDED("Pods per second", x->per_s),
            FIELD_IF(threshold->value > 0, FIELD_ROUNDED("Threshold", threshold->value)),
            FIELD_ROUNDED("Median latency (ms)", x->waited.p50_ms),
            FIELD_ROUNDED("99th percentile of latency (ms)", x->waited.p99_ms),
            FIELD_IF(local, FIELD_ROUNDED("CPU time per pod (us)", cpu_us)),
            FIELD_IF(is_outside, FIELD_ROUNDED("Scheduler's CPU time per pod (us)", scheduler_us)),
            FIELD_IF(is_outside,
                     FIELD_ROUNDED("Scheduler's peak memory (MiB)", x->after.scheduler.peak_mb))));
    m->recorder = NULL;
}

/* Ends a measurement in which drivers publish devices, and no pods are created. */
static int stop_slice_measurement(struct run *r)
{
    struct measurement *m = &r->measurement;
    double seconds = bench_seconds_since(m->start_ns), count = (double)m->slices;
    int rc = run_await_idle_servers(r, RUN_IDLE_WAIT_S);
    if (rc) return rc;
    double cpu_us = (test_cluster_usage(r->cluster).cpu_s - m->before.cpu_s) * 1e6 / count;
    record_list_add(&r->result->measurements,
                    RECORD(FIELD_TEXT("name", "New ResourceSlices"),
                           FIELD_TEXT("operation", "create"), FIELD_UINT("operations", m->slices),
                           FIELD_DOUBLE("seconds", round(seconds * 1e3) / 1e3),
                           FIELD_DOUBLE("operations_per_s", round(count / seconds * 100) / 100),
                           FIELD_IF(r->cluster->control_plane.count,
                                    FIELD_ROUNDED("cpu_us_per_operation", cpu_us))));
    bench_recorder_finish(m->recorder,
                          RECORD(FIELD_UINT("Operations", m->slices),
                                 FIELD_ROUNDED("Operations per second", count / seconds)));
    m->recorder = NULL;
    measurement_free(m);
    return 0;
}

int run_stop_measurement(struct run *r, const struct plan_step *step)
{
    struct measurement m = r->measurement;
    if (!m.count && !m.requested && m.slices) return stop_slice_measurement(r);
    if (!m.count)
        return api_fail(&r->api, E_INVALID, "no pod was scheduled during the measurement");
    r->measurement = (struct measurement){0};
    double duration_s = bench_seconds_since(m.start_ns);
    struct measured_results x = {.seconds = step->steady ? duration_s : m.at_s[m.count - 1],
                                 .client_us = (process_cpu_s(uv_os_getpid()) - m.client_cpu_s) *
                                              1e6 / (double)m.count,
                                 .samples = throughput_sample(m.at_s, m.count, duration_s),
                                 .waited = bench_times_of(m.waited_ms, m.count)};
    unsigned percentile = r->workload->plan.threshold.percentile;
    x.per_s = (double)m.count / x.seconds;
    x.compared =
        percentile && x.samples.count ? throughput_summary(x.samples, percentile) : x.per_s;
    int rc = run_await_idle_servers(r, RUN_IDLE_WAIT_S);
    x.after = test_cluster_usage(r->cluster);
    if (!rc && r->options->rests && !(rc = api_pause(&r->api, BENCH_REST_S)))
        x.after.memory_mb = test_cluster_usage(r->cluster).memory_mb;
    if (!rc) put_measurement(r, &m, &x);
    mem_free(x.samples.items);
    measurement_free(&m);
    return rc;
}

int run_measure_idle(struct run *r, const struct plan_step *step)
{
    const struct control_plane *servers = &r->cluster->control_plane;
    if (!servers->count) {
        workload_note(&r->result->notes,
                      "the idle cluster was not measured; name its servers with --processes");
        record_list_add(&r->result->measurements,
                        RECORD(FIELD_TEXT("name", "idle"), FIELD_UINT("processes", 0)));
        return 0;
    }
    struct map threads = {0};
    control_plane_wakeups(servers, &threads);
    uint64_t start_ns = uv_hrtime();
    double before_s = control_plane_cpu_s(servers);
    int rc = api_pause(&r->api, (double)step->duration_ns / 1e9);
    double wakeups = control_plane_wakeups(servers, &threads);
    control_plane_threads_free(&threads);
    for (size_t i = 0; !rc && i < servers->count; i++)
        if (!process_rss_mb(servers->pids[i])) rc = api_fail(&r->api, E_IO, "a server has exited");
    if (rc) return rc;
    struct cost after = control_plane_cost(servers);
    double seconds = bench_seconds_since(start_ns),
           cpu_s = after.first_cpu_s + after.other_cpu_s - before_s;
    record_list_add(&r->result->measurements,
                    RECORD(FIELD_TEXT("name", "idle"), FIELD_UINT("processes", servers->count),
                           FIELD_DOUBLE("seconds", round(seconds * 1e3) / 1e3),
                           FIELD_ROUNDED("memory_mb", after.first_mb + after.other_mb),
                           FIELD_DOUBLE("cpu_ms_per_s", round(cpu_s / seconds * 1e5) / 100),
                           FIELD_MEASURED("wakeups_per_s", wakeups / seconds),
                           FIELD_IF(r->cluster->temporary,
                                    FIELD_ROUNDED("start_ms", r->cluster->start_s * 1e3))));
    return 0;
}
