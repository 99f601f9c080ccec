/* The step measureOperations. Its clients repeat one operation, first at a fixed rate for the latencies and the cost
 * of light use, and then as fast as the cluster allows for the throughput and the CPU time. */
#include "bench/run/operations.h"

#include "bench/measure/latencies.h"
#include "bench/workload/workload_fields.h"

#include <errno.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum { SECOND_NS = 1000 * 1000 * 1000 };
/* New CRDs and controllers with long queues keep Kubernetes busy for seconds, which must not count against it. */
enum { SETUP_WAIT_S = 10 };
/* In light use, the Events and statuses that follow an operation are too little work to show in the CPU time. */
static const double AFTERMATH_S = 0.25;

static uint64_t operation_due_ns(const struct operations *o, uint64_t index)
{
    return o->start_ns + (index + 1) * o->interval_ns;
}

static bool operation_may_start(struct api_job *job)
{
    struct operations *o = container_of(job, struct operations, job);
    return !list_empty(&o->idle) && operation_due_ns(o, job->started) <= uv_hrtime();
}

/* The latency counts from the time at which the operation was due, even if no client was free then. Otherwise, a server
 * that stalls would hold back the very requests that show the stall (coordinated omission). */
void operation_confirm(struct operations *o, struct operation_client *c)
{
    if (--c->awaited) return;
    o->progress_ns = uv_hrtime();
    if (o->interval_ns)
        o->latency_ms[c->index] = (double)(o->progress_ns - operation_due_ns(o, c->index)) / 1e6;
    o->finished++;
    map_del(&o->by_timestamp, c->timestamp.data, c->timestamp.len);
    list_push(&o->idle, &c->link);
}

static void operation_next(struct api_task *t)
{
    struct operations *o = container_of(t->job, struct operations, job);
    if (!t->stage) {
        struct operation_client *c =
            container_of(list_shift(&o->idle), struct operation_client, link);
        if (o->finished == t->index) o->progress_ns = uv_hrtime();
        c->index = t->index;
        t->data = c;
        if (o->interval_ns)
            o->late_ms[t->index] = bench_seconds_since(operation_due_ns(o, t->index)) * 1e3;
        /* In a series of a given duration, a faster cluster must not get more pods. */
        if (o->least_s > 0 && operation_remove_pod(o, c, t)) return;
        t->stage++;
    }
    if (t->stage == 1) {
        operation_request(o, t->data, t);
    } else if (!operation_read_response(o, t->data, t)) {
        o->response_bytes += t->response.n;
        operation_confirm(o, t->data);
    }
}

static void rate_timer_expired(uv_poll_t *poll, int status, int events)
{
    (void)events;
    struct operations *o = container_of(poll, struct operations, timer);
    uint64_t expirations;
    if (status < 0 || (read(o->timer_fd, &expirations, sizeof expirations) < 0 && errno != EAGAIN))
        api_fail(&o->run->api, E_IO, "cannot read the timer of the fixed rate");
}

static struct timespec rate_timer_time(uint64_t ns)
{
    return (struct timespec){.tv_sec = (time_t)(ns / SECOND_NS), .tv_nsec = (long)(ns % SECOND_NS)};
}

/* Wakes the event loop whenever an operation is due. The loop's own timers count whole milliseconds, which is as long
 * as a fast operation takes. */
static int rate_timer_start(struct operations *o)
{
    const struct itimerspec times = {.it_value = rate_timer_time(operation_due_ns(o, 0)),
                                     .it_interval = rate_timer_time(o->interval_ns)};
    o->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (o->timer_fd >= 0 && !timerfd_settime(o->timer_fd, TFD_TIMER_ABSTIME, &times, NULL) &&
        !uv_poll_init(&o->run->api.loop, &o->timer, o->timer_fd)) {
        uv_poll_start(&o->timer, UV_READABLE, rate_timer_expired);
        return 0;
    }
    int rc = api_fail(&o->run->api, E_IO, "cannot create a timer: %s", strerror(errno));
    if (o->timer_fd >= 0) close(o->timer_fd);
    return rc;
}

/* Runs at least `count` operations to their end. If `per_s` is 0, each starts as soon as a client is free. */
static int run_series(struct operations *o, uint64_t count, uint64_t per_s, double least_s)
{
    struct api_client *api = &o->run->api;
    double stall_s = o->run->options->stall_s;
    o->job = (struct api_job){.next = operation_next,
                              .may_start = operation_may_start,
                              .owner = o->run,
                              .count = least_s > 0 ? UINT64_MAX : count,
                              .parallel = (unsigned)o->step->clients,
                              .prefers_protobuf = o->step->operation == OPERATION_LIST};
    o->finished = o->response_bytes = 0;
    o->interval_ns = per_s ? SECOND_NS / per_s : 0;
    o->least_s = least_s;
    o->start_ns = uv_hrtime();
    if (per_s && rate_timer_start(o)) return api->err.code;
    api_job_start(api, &o->job);
    while (o->finished < o->job.count && !api_turn(api)) {
        if (o->job.started > count) count = o->job.started;
        if (bench_seconds_since(o->start_ns) >= least_s) o->job.count = count;
        if (o->finished < o->job.started && bench_seconds_since(o->progress_ns) > stall_s)
            api_fail(api, E_TIMEOUT,
                     "%llu of %llu operations have finished, with no progress for %g s (--timeout)",
                     (unsigned long long)o->finished, (unsigned long long)count, stall_s);
    }
    if (api->err.code) api_stop_jobs(api);
    list_remove(&o->job.link);
    if (per_s) {
        uv_close((uv_handle_t *)&o->timer, NULL);
        close(o->timer_fd);
    }
    return api->err.code;
}

/* What the servers have used so far, or for each operation. A figure that was not measured is NAN. */
struct rate_cost {
    double cpu_us, device_kb;
    double written_kb[CONTROL_PLANE_MAX], flushes[CONTROL_PLANE_MAX]; /* One for each store. */
};

/* The counter slows the servers down, so it excludes the other figures. */
static struct rate_cost rate_cost_read(const struct run *r)
{
    const struct test_cluster *c = r->cluster;
    const struct control_plane *servers = &c->control_plane;
    bool is_plain = !r->workload->plan.counts_flushes;
    uint64_t flushes[CONTROL_PLANE_MAX];
    struct error err = {0};
    bool is_counted = c->flushes && !flush_counter_read(c->flushes, flushes, &err);
    if (err.code) workload_note(&r->result->notes, "flushes were not measured: %s", err.text);
    struct rate_cost cost = {
        .cpu_us = is_plain && servers->count ? control_plane_cpu_s(servers) * 1e6 : NAN,
        .device_kb = is_plain && c->dir ? device_written_kb(c->dir) / (double)c->store_count : NAN};
    for (size_t i = 0; i < c->store_count; i++) {
        cost.written_kb[i] = is_plain ? process_written_kb(servers->pids[i]) : NAN;
        cost.flushes[i] = is_counted ? (double)flushes[i] : NAN;
    }
    return cost;
}

static struct rate_cost rate_cost_since(const struct run *r, const struct rate_cost *before,
                                        double operations)
{
    struct rate_cost cost = rate_cost_read(r);
    cost.cpu_us = (cost.cpu_us - before->cpu_us) / operations;
    cost.device_kb = (cost.device_kb - before->device_kb) / operations;
    for (size_t i = 0; i < r->cluster->store_count; i++) {
        cost.written_kb[i] = (cost.written_kb[i] - before->written_kb[i]) / operations;
        cost.flushes[i] = (cost.flushes[i] - before->flushes[i]) / operations;
    }
    return cost;
}

/* Lists a figure of each store, and returns their mean. If one is unknown, the list stays empty and the mean is NAN. */
static double list_stores(const double *values, size_t count, struct record_list *out)
{
    double sum = count ? 0 : NAN;
    for (size_t i = 0; i < count; i++) sum += values[i];
    if (isnan(sum)) return NAN;
    for (size_t i = 0; i < count; i++) record_list_add(out, FIELD_MEASURED(NULL, values[i]));
    return sum / (double)count;
}

static int await_aftermath(struct operations *o, double limit_s)
{
    int rc = o->step->count ? 0 : api_pause(&o->run->api, AFTERMATH_S);
    return rc ? rc : run_await_idle_servers(o->run, limit_s);
}

struct operation_results {
    struct rate_cost cost;
    uint64_t samples;
    struct record_list latencies;
    struct bench_times latency, late;
    bool sustained;
    double seconds, cpu_s, client_cpu_s, rate_seconds, rate_client_cpu_s;
};

static int measure_fixed_rate(struct operations *o, struct operation_results *x)
{
    const struct plan_step *step = o->step;
    const struct run_options *options = o->run->options;
    double least =
        fmax(ceil(options->steady_s * (double)step->per_s), (double)bench_samples_needed(50));
    x->samples = step->samples;
    if (options->steady_s > 0 && least > (double)x->samples)
        x->samples = (uint64_t)fmin(least, WORKLOAD_COUNT_MAX);
    o->latency_ms = arena_array(o->run->arena, double, x->samples);
    o->late_ms = arena_array(o->run->arena, double, x->samples);
    int rc = await_aftermath(o, SETUP_WAIT_S);
    const struct rate_cost before = rate_cost_read(o->run);
    double client_cpu_s = process_cpu_s(uv_os_getpid());
    if (!rc) rc = run_series(o, x->samples, step->per_s, 0);
    if (rc) return rc;
    x->rate_seconds = bench_seconds_since(o->start_ns);
    x->rate_client_cpu_s = process_cpu_s(uv_os_getpid()) - client_cpu_s;
    rc = await_aftermath(o, RUN_IDLE_WAIT_S);
    if (rc) return rc;
    x->cost = rate_cost_since(o->run, &before, (double)x->samples);
    x->late = bench_times_of(o->late_ms, x->samples);
    for (uint64_t i = 0; options->keeps_samples && i < x->samples; i++)
        record_list_add(&x->latencies, FIELD_DOUBLE(NULL, round(o->latency_ms[i] * 100) / 100));
    x->sustained = bench_rate_is_sustained(o->latency_ms, x->samples, (double)step->per_s);
    x->latency = bench_times_of(o->latency_ms, x->samples);
    if (!x->sustained)
        workload_note(&o->run->result->notes,
                      "%s fell behind the rate of %llu a second, so its latencies depend on the "
                      "length of the run; lower ratePerSecond",
                      step->name, (unsigned long long)step->per_s);
    return 0;
}

static int measure_full_speed(struct operations *o, struct operation_results *x)
{
    const struct control_plane *servers = &o->run->cluster->control_plane;
    int rc = run_await_idle_servers(o->run, SETUP_WAIT_S);
    double cpu_s = control_plane_cpu_s(servers), client_cpu_s = process_cpu_s(uv_os_getpid());
    if (!rc) rc = run_series(o, o->step->count, 0, o->run->options->steady_s);
    x->seconds = bench_seconds_since(o->start_ns);
    x->client_cpu_s = process_cpu_s(uv_os_getpid()) - client_cpu_s;
    if (!rc) rc = run_await_idle_servers(o->run, RUN_IDLE_WAIT_S);
    x->cpu_s = control_plane_cpu_s(servers) - cpu_s;
    return rc;
}

static void put_fixed_rate(const struct operations *o, const struct operation_results *x,
                           struct buf *out)
{
    const struct plan_step *step = o->step;
    size_t stores = o->run->cluster->store_count;
    record_list_auto struct record_list all_kb = {0}, all_flushes = {0};
    double kb = list_stores(x->cost.written_kb, stores, &all_kb);
    double flushes = list_stores(x->cost.flushes, stores, &all_flushes);
    record_write(out,
                 RECORD(FIELD_UINT("rate_per_s", step->per_s), FIELD_UINT("samples", x->samples),
                        FIELD_DOUBLE("rate_seconds", round(x->rate_seconds * 1e3) / 1e3),
                        FIELD_BOOL("sustained", x->sustained),
                        FIELD_MEASURED("p50_ms", x->latency.p50_ms),
                        FIELD_MEASURED("p99_ms", x->latency.p99_ms),
                        FIELD_ROUNDED("client_late_us", x->late.p50_ms * 1e3),
                        FIELD_ROUNDED("client_cpu_us_per_sample",
                                      x->rate_client_cpu_s * 1e6 / (double)x->samples),
                        FIELD_MEASURED("cpu_us_per_sample", round(x->cost.cpu_us)),
                        FIELD_MEASURED("written_kb_per_sample", kb),
                        OMIT_EMPTY(FIELD_LIST("written_kb_by_store", &all_kb)),
                        FIELD_MEASURED("device_kb_per_sample", x->cost.device_kb),
                        FIELD_MEASURED("flushes_per_sample", flushes),
                        OMIT_EMPTY(FIELD_LIST("flushes_by_store", &all_flushes)),
                        OMIT_EMPTY(FIELD_LIST("latencies_ms", &x->latencies))));
}

static void put_operation_results(const struct operations *o, const struct operation_results *x)
{
    const struct plan_step *step = o->step;
    struct run *r = o->run;
    double count = step->count ? (double)o->finished : NAN, per_s = count / x->seconds;
    double cpu_us = x->cpu_s * 1e6 / count;
    bool local = r->cluster->control_plane.count;
    buf_auto struct buf fixed = BUF_INIT;
    if (x->samples) put_fixed_rate(o, x, &fixed);
    record_list_add(
        &r->result->measurements,
        RECORD(FIELD_TEXT("name", step->name), FIELD_TEXT("operation", step->operation_name),
               FIELD_IF(
                   step->count,
                   FIELD_GROUP(
                       FIELD_UINT("operations", o->finished),
                       FIELD_DOUBLE("seconds", round(x->seconds * 1e3) / 1e3),
                       FIELD_MEASURED("operations_per_s", per_s),
                       FIELD_IF(local, FIELD_ROUNDED("cpu_us_per_operation", cpu_us)),
                       FIELD_ROUNDED("client_cpu_us_per_operation", x->client_cpu_s * 1e6 / count),
                       FIELD_ROUNDED("response_bytes", (double)o->response_bytes / count))),
               FIELD_IF(step->counts_flushes,
                        FIELD_DOUBLE("sync_delay_ms", (double)step->sync_delay_ns / 1e6)),
               FIELD_IF(x->samples, FIELD_ITEMS_OF(mp_read_buf(&fixed)))));
    if (!r->options->report) return;
    mem_auto char *title = mem_printf("%s: %s", r->workload->plan.workload->name, step->name);
    bench_report_add(
        r->options->report, title, str_not_null(r->side),
        RECORD(FIELD_IF(step->count, FIELD_UINT("Operations", o->finished)),
               FIELD_MEASURED("Operations per second", per_s),
               FIELD_IF(local && step->count, FIELD_ROUNDED("CPU time per operation (us)", cpu_us)),
               FIELD_IF(x->samples,
                        FIELD_GROUP(
                            FIELD_UINT("Fixed rate per second", step->per_s),
                            FIELD_BOOL("Rate sustained", x->sustained),
                            FIELD_MEASURED("Median latency (ms)", x->latency.p50_ms),
                            FIELD_MEASURED("99th percentile of latency (ms)", x->latency.p99_ms)))),
        &(struct record_list){0});
}

/* Returns false, with a note, if the step needs a flush counter that this cluster lacks. Latencies without the delay
 * must not pass for those of a slow disk. */
static bool start_counting(struct run *r, const struct plan_step *step)
{
    const struct test_cluster *c = r->cluster;
    uint64_t flushes[CONTROL_PLANE_MAX];
    struct error err = {0};
    if (!step->counts_flushes) return true;
    if (!c->flushes) {
        error_set(&err, E_UNSUPPORTED, "this needs a cluster that the benchmark starts");
    } else if (!flush_counter_read(c->flushes, flushes, &err)) {
        flush_counter_restart(c->flushes, c->control_plane.pids, c->store_count,
                              step->sync_delay_ns);
        return true;
    }
    workload_note(&r->result->notes, "flushes were not measured: %s", err.text);
    return false;
}

int run_measure_operations(struct run *r, const struct plan_step *step)
{
    /* The event loop closes the timer after this step has ended, so the state lives in the run's arena. */
    struct operations *o = arena_new_of(r->arena, struct operations);
    struct operation_results x = {0};
    *o = (struct operations){.run = r, .step = step};
    if (!start_counting(r, step)) {
        put_operation_results(o, &x);
        return 0;
    }
    int rc = operations_open(o);
    /* The client's kubelet has connections of its own, and earlier watches may have used up the open ones. */
    unsigned kubelets = r->kubelet_nodes.count ? r->options->connections : 0;
    if (!rc) rc = run_open_connections(r, (unsigned)step->clients + kubelets);
    /* In light use, all sides get the same number of operations before the measurement. */
    if (!rc) rc = run_series(o, step->warm_up, 0, step->count ? run_warm_up_s(r->options) : 0);
    if (!rc && step->samples) rc = measure_fixed_rate(o, &x);
    if (!rc && step->count) rc = measure_full_speed(o, &x);
    if (!rc) put_operation_results(o, &x);
    record_list_free(&x.latencies);
    operations_close(o);
    return rc;
}
