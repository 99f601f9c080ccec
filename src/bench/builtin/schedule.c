/* Creates pods through the API, and uses a watch to measure when they are bound. */
#include "bench/bench_calls.h"
#include "bench/bench_stream.h"
#include "bench/builtin/builtin.h"
#include "bench/builtin/disruption.h"
#include "bench/builtin/moves.h"
#include "bench/builtin/pod_templates.h"

#include "base/buf.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/str.h"

#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

enum { LOAD_TIMEOUT_S = 300, PODS_PER_S_LEAST = 2000, REQUEST_TIMEOUT_MS = 60000 };

struct seen_pod {
    uint64_t asked_ns, created_ns, bound_ns;
    char name[64];
};

/* A client that creates pods one after another on its own lane (bench_calls.h). */
struct writer {
    struct load *load;
    bool good; /* Its last request got 201 Created. */
};

struct load {
    const struct bench_request *b;
    uv_loop_t loop;
    uv_timer_t timer;
    uint64_t start_ns, last_created_ns, last_bound_ns;
    uint64_t asked, answered, failed, seen, bound;
    struct seen_pod *pods;
    struct map by_name;
    struct pod_templates templates;
    /* The failure injector, or NULL if no failures were requested. */
    struct disruption *disruption;
    struct buf headers;
    struct buf line;           /* The incomplete last line of the watch stream. */
    struct bench_lanes *lanes; /* One lane for each writer, and a final one for the watch. */
    struct writer *writers;
    struct writer **idle; /* The writers that are waiting until --rate allows the next pod. */
    size_t idle_count;
    uv_timer_t arrivals;
    uv_timer_t rest; /* Fires once no pod has changed for BENCH_REST_S. */
    /* The loop time at which the last pod is due to start. It is 0 until the wait for idle masters begins. */
    uint64_t rest_from_ms;
    bool watching;
    struct bench_recorder *recorder;
    struct error err;
};

static struct seen_pod *load_pod(struct load *l, struct str name)
{
    struct seen_pod *pod = map_get(&l->by_name, name.p, name.n);
    if (pod || l->seen >= l->b->pods || name.n >= sizeof pod->name) return pod;
    pod = &l->pods[l->seen++];
    memcpy(pod->name, name.p, name.n);
    map_put(&l->by_name, pod->name, name.n, pod);
    return pod;
}

static double load_waited_ms(const struct seen_pod *pod)
{
    return (double)(pod->bound_ns - (pod->asked_ns ? pod->asked_ns : pod->created_ns)) / 1e6;
}

static bool load_is_by_api(const struct load *l)
{
    return strcmp(l->b->workload, "api") == 0;
}

/* The watch can show a pod as bound before the response to its POST has arrived. */
static bool load_is_answered(const struct load *l)
{
    return !load_is_by_api(l) || l->answered == l->asked;
}

static void load_finish(struct load *l)
{
    uv_stop(&l->loop);
}

/* Stops the event loop after an error, or once all pods are bound and all injected failures are resolved. */
static void load_check(void *ctx)
{
    struct load *l = ctx;
    bool placed = l->bound == l->b->pods && load_is_answered(l);
    bool over = placed && (!l->disruption || disruption_is_over(l->disruption));
    if (l->err.code || (over && !l->rest_from_ms)) load_finish(l);
}

static void rest_reached(uv_timer_t *timer)
{
    load_finish(timer->data);
}

/* Restarts the quiet period that --memory waits for, because a pod has changed. */
static void rest_restart(struct load *l)
{
    uint64_t now = uv_now(&l->loop), early = l->rest_from_ms > now ? l->rest_from_ms - now : 0;
    uv_timer_start(&l->rest, rest_reached, early + (uint64_t)BENCH_REST_S * 1000, 0);
}

/* Returns the text between `mark` and the next double quote in a line of JSON, or an empty string if there is none. */
static struct str line_text(struct str line, const char *mark)
{
    const char *at = memmem(line.p, line.n, mark, strlen(mark));
    if (!at) return (struct str){0};
    at += strlen(mark);
    const char *end = memchr(at, '"', line.n - (size_t)(at - line.p));
    return end ? (struct str){at, (size_t)(end - at)} : (struct str){0};
}

/* This searches the text instead of parsing it, because the client shares the machine's CPUs with the cluster. */
static void load_pod_line(struct load *l, struct str line)
{
    struct str number = line_text(line, "\"name\":\"" BENCH_POD_NAME);
    if (!number.n || memmem(number.p, number.n, BENCH_AGAIN, strlen(BENCH_AGAIN))) return;
    struct seen_pod *pod = load_pod(
        l, (struct str){number.p - strlen(BENCH_POD_NAME), strlen(BENCH_POD_NAME) + number.n});
    if (!pod) return;
    uint64_t now = uv_hrtime();
    if (!pod->created_ns) {
        pod->created_ns = now;
        bench_recorder_created(l->recorder);
        if (!load_is_by_api(l)) l->last_created_ns = now;
    }
    if (pod->bound_ns || !line_text(line, "\"nodeName\":\"").n) return;
    pod->bound_ns = l->last_bound_ns = now;
    l->bound++;
    bench_recorder_bound(l->recorder, load_waited_ms(pod) / 1e3);
    /* With a workload, failures start only after all its pods are bound. Until then, original pods could not be told
     * apart from replacements. */
    if (l->bound == l->b->pods && l->disruption && !load_is_by_api(l))
        disruption_begin(l->disruption);
}

static void load_line(void *ctx, struct str line)
{
    struct load *l = ctx;
    if (l->rest_from_ms) rest_restart(l);
    if (l->recorder) load_pod_line(l, line);
    if (l->disruption) disruption_line(l->disruption, line);
    load_check(l);
}

static void watch_body(void *ctx, const void *bytes, size_t n)
{
    struct load *l = ctx;
    bench_lines(&l->line, bytes, n, load_line, l);
}

static void load_begin(struct load *l);

static void watch_status(void *ctx, int status)
{
    struct load *l = ctx;
    size_t served = bench_lanes_served(l->lanes);
    l->watching = true;
    if (status != 200)
        error_set(&l->err, E_INVALID, "the watch was answered with HTTP status %d", status);
    else if (served <= (load_is_by_api(l) ? l->b->connections : 1))
        error_set(&l->err, E_INVALID,
                  "the server takes %zu requests at a time over one HTTP/2 connection, and the "
                  "watch is one of them: give a smaller --connections, or leave --http2 out",
                  served);
    else
        load_begin(l);
    if (l->err.code) load_finish(l);
}

static void watch_done(void *ctx, const struct error *err)
{
    struct load *l = ctx;
    load_finish(l);
    if (l->err.code) return;
    if (l->b->http2 && !l->watching && err->code == E_INVALID)
        error_set(&l->err, E_INVALID, "%s; leave --http2 out to measure it", err->text);
    else
        error_set(&l->err, E_CLOSED, "the watch ended: %s", err->text);
}

static void load_next(struct load *l, struct writer *w);

static void make_status(void *ctx, int status)
{
    ((struct writer *)ctx)->good = status == 201;
}

static void make_done(void *ctx, const struct error *err)
{
    struct writer *w = ctx;
    struct load *l = w->load;
    l->answered++;
    l->failed += !w->good || err->code;
    if (load_is_by_api(l)) l->last_created_ns = uv_hrtime();
    load_next(l, w);
    load_check(l);
}

static void load_post(struct load *l, struct writer *w, const char *path, const struct buf *body)
{
    static const struct http2_call_events events = {make_status, NULL, make_done};
    const struct http2_call_request request = {"POST", path, l->headers.data, buf_str(body)};
    w->good = false;
    if (bench_call(l->lanes, (size_t)(w - l->writers), &request, REQUEST_TIMEOUT_MS, &events, w,
                   &l->err))
        load_finish(l);
}

/* Returns whether --rate allows the next pod to be created now. */
static bool pod_is_due(const struct load *l)
{
    double passed_s = (double)(uv_hrtime() - l->start_ns) / 1e9;
    return !l->b->rate || (double)l->asked < passed_s * (double)l->b->rate;
}

static void load_next(struct load *l, struct writer *w)
{
    if (l->asked >= l->b->pods || l->err.code) return;
    if (!pod_is_due(l)) {
        l->idle[l->idle_count++] = w;
        return;
    }
    buf_auto struct buf body = BUF_INIT;
    mem_auto char *name = mem_printf(BENCH_POD_NAME "%llu", (unsigned long long)l->asked);
    char after[16];
    unsigned after_ms;
    bool fails = failures_hit_pod(&l->b->failures, l->asked, &after_ms);
    snprintf(after, sizeof after, "%u", after_ms);
    pod_templates_pod(&l->templates, l->asked++, name, fails ? after : NULL, &body);
    struct seen_pod *pod = load_pod(l, str_of(name));
    if (pod) pod->asked_ns = uv_hrtime();
    load_post(l, w, "/api/v1/namespaces/default/pods", &body);
}

static void load_arrivals(uv_timer_t *timer)
{
    struct load *l = timer->data;
    while (l->idle_count && l->asked < l->b->pods && pod_is_due(l))
        load_next(l, l->idle[--l->idle_count]);
}

/* Creates all pods with a single request for a ReplicaSet or Deployment. */
static void load_make_workload(struct load *l)
{
    bool set = strcmp(l->b->workload, "replicaset") == 0;
    buf_auto struct buf body = BUF_INIT;
    pod_templates_workload(&l->templates, set ? "ReplicaSet" : "Deployment", 0, l->b->pods, &body);
    l->asked = l->b->pods; /* This stops load_next from sending further requests. */
    load_post(l, l->writers,
              set ? "/apis/apps/v1/namespaces/default/replicasets"
                  : "/apis/apps/v1/namespaces/default/deployments",
              &body);
}

static void load_begin(struct load *l)
{
    l->start_ns = uv_hrtime();
    if (!load_is_by_api(l)) {
        load_make_workload(l);
        return;
    }
    if (l->disruption) disruption_begin(l->disruption);
    if (l->b->rate) uv_timer_start(&l->arrivals, load_arrivals, 1, 1);
    for (unsigned i = 0; i < l->b->connections; i++) load_next(l, &l->writers[i]);
}

/* Returns the timeout for the run. It includes the time that the requested pod rate and node failures take. */
static uint64_t load_limit_s(const struct bench_request *b)
{
    const struct failures *f = &b->failures;
    uint64_t limit_s =
        LOAD_TIMEOUT_S + b->pods / PODS_PER_S_LEAST + (b->rate ? b->pods / b->rate : 0);
    return limit_s + (f->nodes ? f->nodes / f->nodes_per_s + f->lost_ms / 1000 : 0);
}

static void load_expired(uv_timer_t *timer)
{
    struct load *l = timer->data;
    const char *but = l->bound < l->b->pods ? ""
                      : load_is_answered(l) ? ", and not all that failed were placed again"
                                            : ", and not all requests were answered";
    error_set(&l->err, E_TIMEOUT, "after %llu s only %llu of %llu pods were bound%s",
              (unsigned long long)load_limit_s(l->b), (unsigned long long)l->bound, l->b->pods,
              but);
    load_finish(l);
}

static void load_results(const struct load *l, struct bench_results *out)
{
    double *ms = mem_alloc(l->bound * sizeof *ms);
    uint64_t n = 0;
    for (uint64_t i = 0; i < l->seen; i++)
        if (l->pods[i].bound_ns) ms[n++] = load_waited_ms(&l->pods[i]);
    out->created = l->seen;
    out->bound = l->bound;
    out->failed = l->failed;
    out->created_per_s = (double)l->seen / ((double)(l->last_created_ns - l->start_ns) / 1e9);
    out->bound_s = (double)(l->last_bound_ns - l->start_ns) / 1e9;
    out->bound_per_s = (double)l->bound / out->bound_s;
    out->waited = bench_times_of(ms, n);
    mem_free(ms);
}

static void load_report(struct load *l, const struct bench_results *f)
{
    double cpu_us = f->cost.leader_cpu_us + f->cost.others_cpu_us;
    bench_recorder_finish(
        l->recorder,
        FIELD_IF(!l->err.code,
                 RECORD(OMIT_EMPTY(FIELD_UINT("Nodes", l->b->nodes)), FIELD_UINT("Pods", f->bound),
                        FIELD_DOUBLE("Pods created per second", f->created_per_s),
                        FIELD_DOUBLE("Pods bound per second", f->bound_per_s),
                        FIELD_DOUBLE("Time until all were bound (s)", f->bound_s),
                        FIELD_DOUBLE("Latency, median (ms)", f->waited.p50_ms),
                        FIELD_DOUBLE("Latency, 99th percentile (ms)", f->waited.p99_ms),
                        FIELD_DOUBLE("Latency, maximum (ms)", f->waited.max_ms),
                        FIELD_UINT("Failed requests", f->failed),
                        FIELD_IF(cpu_us > 0, FIELD_DOUBLE("CPU time per pod (µs)", cpu_us)))));
    l->recorder = NULL;
}

static void rest_expired(uv_timer_t *timer)
{
    struct load *l = timer->data;
    error_set(&l->err, E_TIMEOUT, "--memory: the pods did not stop changing for %d s",
              BENCH_REST_S);
    load_finish(l);
}

/* Keeps watching until the pods have started and none has changed for a while, and then measures the masters. */
static int load_measure_at_rest(struct load *l, const struct control_plane *masters,
                                struct cost *out)
{
    uint64_t start_ms = l->b->dir || bench_is_external(l->b) ? 0 : l->b->sim_delay;
    uv_update_time(&l->loop);
    l->rest_from_ms = uv_now(&l->loop) + start_ms;
    uv_timer_stop(&l->arrivals);
    uv_timer_start(&l->timer, rest_expired, start_ms + load_limit_s(l->b) * 1000, 0);
    rest_restart(l);
    fprintf(stderr, "  waiting until no pod has changed for %d s\n", BENCH_REST_S);
    uv_run(&l->loop, UV_RUN_DEFAULT);
    *out = control_plane_cost(masters);
    for (size_t i = 0; !l->err.code && i < masters->count; i++)
        if (!process_rss_mb(masters->pids[i]))
            error_set(&l->err, E_NOTFOUND,
                      "--memory: a master has ended, so the sum would be wrong");
    return l->err.code;
}

static void load_open(struct load *l, const struct bench_request *b, const struct bench_target *t)
{
    l->b = b;
    l->pods = mem_zalloc(b->pods * sizeof *l->pods);
    l->writers = mem_zalloc(b->connections * sizeof *l->writers);
    l->idle = mem_alloc(b->connections * sizeof(struct writer *));
    buf_printf(&l->headers, "%sContent-Type: application/json\r\n", t->credentials);
    uv_loop_init(&l->loop);
    uv_timer_init(&l->loop, &l->timer);
    uv_timer_init(&l->loop, &l->arrivals);
    uv_timer_init(&l->loop, &l->rest);
    l->timer.data = l->arrivals.data = l->rest.data = l;
    uv_timer_start(&l->timer, load_expired, load_limit_s(b) * 1000, 0);
    if (failures_expected(&b->failures))
        l->disruption = disruption_new(b, t, &l->templates, &l->loop, load_check, l, &l->err);
    for (unsigned i = 0; i < b->connections; i++) l->writers[i].load = l;
    l->lanes = bench_lanes_new(&l->loop, t, b->connections + 1, b->http2);
}

/* Opens the watch and runs the event loop. Pod creation starts as soon as the watch is open. */
static int load_run(struct load *l)
{
    static const struct http2_call_events events = {watch_status, watch_body, watch_done};
    const struct http2_call_request watch = {
        .method = "GET",
        .target = "/api/v1/namespaces/default/"
                  "pods?watch=true&labelSelector=app%3Dbench&timeoutSeconds=3600",
        .headers = l->headers.data};
    if (!bench_call(l->lanes, l->b->connections, &watch, 0, &events, l, &l->err))
        uv_run(&l->loop, UV_RUN_DEFAULT);
    return l->err.code;
}

int bench_load(const struct bench_request *b, const struct bench_target *t, void *results,
               struct error *err)
{
    struct bench_results *f = results;
    struct load *l = mem_new(struct load);
    int rc = pod_templates_read(&b->templates, &l->templates, err);
    if (rc) return rc;
    struct log_meter *meter = log_meter_start(t);
    load_open(l, b, t);
    struct cost before = control_plane_cost(&t->control_plane);
    l->recorder = bench_recorder_start(b->report, "schedule", NULL, b->pods);
    rc = load_run(l);
    struct cost after = control_plane_cost(&t->control_plane);
    f->log = log_meter_stop(meter);
    if (!rc) {
        load_results(l, f);
        if (l->disruption) disruption_results(l->disruption, &f->failures);
        f->cost = cost_for_each(&before, &after, b->pods);
    }
    load_report(l, f);
    if (!rc && b->memory) rc = load_measure_at_rest(l, &t->control_plane, &f->at_rest);
    if (rc) *err = l->err;
    return rc; /* The connections and tables are freed when the process exits. */
}
