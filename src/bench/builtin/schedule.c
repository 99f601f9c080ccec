/* Creates pods through the API, and measures when they are bound. */
#include "bench/builtin/disruption.h"
#include "bench/measure/latencies.h"

#include <inttypes.h>

enum { LOAD_TIMEOUT_S = 300, PODS_PER_S_LEAST = 2000 };

struct log_size {
    int64_t entries, events; /* Both are 0 if the server does not report them. */
};

struct load {
    struct builtin_run *run;
    bool is_by_api, disrupts;
    struct tracked_namespace ns;
    struct api_job job;
    struct disruption disruption;
    struct bench_recorder *recorder;
    uint64_t created, bound;
    uint64_t failed; /* The number of requests that had to be repeated. */
    double *waited_ms;
    double created_s,
        bound_s; /* The times from the first request until the last pod was created and bound. */
    double created_per_s, bound_per_s;
    /* The times until a pod was bound, from its creation and from the loss of the pod that it replaces. */
    struct bench_times waited, replaced;
    struct pod_cost cost;
    struct log_size log; /* The growth of the log. */
    struct cost at_rest;
};

/* --- the load --- */

static bool load_counts(const struct load *l, const struct tracked_pod *pod, uint64_t counted)
{
    return l->recorder && counted < l->run->request->pods &&
           !(l->disrupts && strstr(pod->name, BENCH_AGAIN));
}

static void load_on_appeared(void *ctx, struct tracked_pod *pod)
{
    struct load *l = ctx;
    if (!load_counts(l, pod, l->created)) return;
    l->created++;
    bench_recorder_created(l->recorder);
    if (!l->is_by_api) l->created_s = bench_seconds_since(l->job.start_ns);
}

static void load_on_reached(void *ctx, struct tracked_pod *pod, enum pod_stage stage,
                            struct str node)
{
    (void)node;
    struct load *l = ctx;
    if (stage != STAGE_SCHEDULED || !load_counts(l, pod, l->bound)) return;
    double waited_s = bench_seconds_since(pod->since_ns);
    l->waited_ms[l->bound++] = waited_s * 1e3;
    bench_recorder_bound(l->recorder, waited_s);
    if (l->bound < l->run->request->pods) return;
    l->bound_s = bench_seconds_since(l->job.start_ns);
    /* Until all pods of a workload are bound, they could not be told apart from replacements. */
    if (l->disrupts && !l->is_by_api) disruption_begin(&l->disruption);
}

static void load_on_observed(void *ctx, struct mp pod, bool deleted)
{
    disruption_observe(&((struct load *)ctx)->disruption, pod, deleted);
}

static void load_create_pod(struct load *l, struct api_task *t)
{
    const struct bench_request *b = l->run->request;
    unsigned after_ms;
    bool fails = failures_hit_pod(&b->failures, t->index, &after_ms);
    mem_auto char *after = fails ? mem_printf("%u", after_ms) : NULL;
    buf_puts(&t->name, BENCH_POD_NAME);
    buf_put_uint(&t->name, t->index);
    api_request(t, "POST", 0, FIELD_NONE, BUILTIN_PODS);
    pod_templates_pod(&b->templates, t->index, t->name.data, after, &t->body);
    pod_tracker_entry(&l->ns, buf_str(&t->name)); /* This starts the pod's clock. */
}

static void load_next(struct api_task *t)
{
    struct load *l = t->job->owner;
    const struct bench_request *b = l->run->request;
    if (t->stage) {
        l->failed += t->retries;
        if (l->is_by_api) l->created_s = bench_seconds_since(l->job.start_ns);
    } else if (l->is_by_api) {
        load_create_pod(l, t);
    } else {
        const char *kind = strcmp(b->workload, "replicaset") ? "Deployment" : "ReplicaSet";
        api_request(t, "POST", 0, FIELD_NONE, BUILTIN_APPS "%ss", b->workload);
        pod_templates_workload(&b->templates, kind, 0, b->pods, &t->body);
    }
}

static bool load_pod_is_due(struct api_job *job)
{
    const struct load *l = job->owner;
    return (double)job->started <=
           bench_seconds_since(job->start_ns) * (double)l->run->request->rate;
}

/* Returns the timeout for the run. It includes the time that the requested pod rate and node failures take. */
static uint64_t load_limit_s(const struct bench_request *b)
{
    const struct failures *f = &b->failures;
    uint64_t limit_s =
        LOAD_TIMEOUT_S + b->pods / PODS_PER_S_LEAST + (b->rate ? b->pods / b->rate : 0);
    return limit_s + (f->nodes ? f->nodes / f->nodes_per_s + f->lost_ms / 1000 : 0);
}

static int load_start_watch(struct load *l)
{
    static const struct tracker_events events = {
        .observed = load_on_observed, .reached = load_on_reached, .appeared = load_on_appeared};
    struct builtin_run *r = l->run;
    map_put(&r->tracker.namespaces, l->ns.name, strlen(l->ns.name), &l->ns);
    if (!l->disrupts) r->tracker.skimmed = &l->ns;
    int rc = builtin_track_pods(r, &events, l);
    unsigned streams = engine_streams_max(r->api.engine);
    if (rc || !streams || streams > l->job.parallel) return rc;
    return api_fail(&r->api, E_INVALID,
                    "the server takes %u requests at a time over one HTTP/2 connection, including "
                    "the watch; lower --connections, or omit --http2",
                    streams);
}

static void load_await_pods(struct load *l)
{
    const struct bench_request *b = l->run->request;
    while (!api_turn(&l->run->api)) {
        /* The watch can show a pod as bound before the response to its creation has arrived. */
        const char *missing =
            l->bound < b->pods                    ? ""
            : l->job.finished < l->job.count      ? ", but some requests got no response"
            : !disruption_is_over(&l->disruption) ? ", but some failed pods were not replaced"
                                                  : NULL;
        if (!missing) return;
        if (bench_seconds_since(l->job.start_ns) > (double)load_limit_s(b))
            api_fail(&l->run->api, E_TIMEOUT,
                     "timed out after %" PRIu64 " s: %" PRIu64 " of %llu pods were bound%s",
                     load_limit_s(b), l->bound, b->pods, missing);
    }
}

/* --- measurements --- */

/* Only Logship serves this path, and only to administrators, so any response is acceptable. */
static struct log_size load_read_log_size(struct builtin_run *r)
{
    const struct session_call call = {.path = "/logship/status", .is_text = true, .once = true};
    session_answer_auto struct session_answer answer = {0};
    if (r->api.err.code || session_request(r->cluster->session, &call, &answer, &r->api.err))
        return (struct log_size){0};
    struct mp status = mp_read_buf(&answer.packed);
    return (struct log_size){.entries = mp_i64(mp_get(status, "appliedIndex"), 0),
                             .events = mp_i64(mp_get(status, "revision"), 0)};
}

static void load_measure(struct load *l)
{
    struct builtin_run *r = l->run;
    const struct bench_request *b = r->request;
    struct log_size start = load_read_log_size(r);
    struct cost before = control_plane_cost(&r->cluster->control_plane);
    l->recorder = bench_recorder_start(b->report, "schedule", r->side, b->pods);
    api_job_start(&r->api, &l->job);
    if (l->disrupts && l->is_by_api) disruption_begin(&l->disruption);
    load_await_pods(l);
    struct cost after = control_plane_cost(&r->cluster->control_plane);
    struct log_size end = start.entries ? load_read_log_size(r) : start;
    if (r->api.err.code) return;
    if (end.entries > start.entries && end.events > start.events)
        l->log = (struct log_size){end.entries - start.entries, end.events - start.events};
    l->cost = cost_for_each(&before, &after, b->pods);
    l->created_per_s = (double)b->pods / l->created_s;
    l->bound_per_s = (double)b->pods / l->bound_s;
    l->waited = bench_times_of(l->waited_ms, l->bound);
    l->replaced = bench_times_of(l->disruption.moves.placed_ms, l->disruption.moves.placed);
}

/* Keeps watching until the pods have started and none has changed for a while, and then measures the masters. */
static void load_measure_at_rest(struct load *l)
{
    struct builtin_run *r = l->run;
    const struct control_plane *masters = &r->cluster->control_plane;
    fprintf(stderr, "  waiting until no pod has changed for %d s\n", BENCH_REST_S);
    if (r->cluster->temporary) api_pause(&r->api, (double)r->request->nodes.start_ms / 1e3);
    uint64_t start_ns = uv_hrtime(), changed_ns = start_ns, changes = r->tracker.changes;
    while (bench_seconds_since(changed_ns) < BENCH_REST_S && !api_turn(&r->api)) {
        if (changes != r->tracker.changes) changed_ns = uv_hrtime();
        changes = r->tracker.changes;
        if (bench_seconds_since(start_ns) > (double)load_limit_s(r->request))
            api_fail(&r->api, E_TIMEOUT,
                     "--memory: the pods keep changing, so the masters never became idle");
    }
    l->at_rest = control_plane_cost(masters);
    for (size_t i = 0; i < masters->count; i++)
        if (!process_rss_mb(masters->pids[i]))
            api_fail(&r->api, E_NOTFOUND,
                     "--memory: a master has exited, so the total would be wrong");
}

/* --- results --- */

static void load_report(struct load *l)
{
    double cpu_us = l->cost.leader_cpu_us + l->cost.others_cpu_us;
    bench_recorder_finish(
        l->recorder,
        FIELD_IF(!l->run->api.err.code,
                 RECORD(OMIT_EMPTY(FIELD_UINT("Nodes", l->run->nodes)),
                        FIELD_UINT("Pods", l->bound),
                        FIELD_DOUBLE("Pods created per second", l->created_per_s),
                        FIELD_DOUBLE("Pods bound per second", l->bound_per_s),
                        FIELD_DOUBLE("Time until all were bound (s)", l->bound_s),
                        FIELD_DOUBLE("Latency, median (ms)", l->waited.p50_ms),
                        FIELD_DOUBLE("Latency, 99th percentile (ms)", l->waited.p99_ms),
                        FIELD_DOUBLE("Latency, maximum (ms)", l->waited.max_ms),
                        FIELD_UINT("Failed requests", l->failed),
                        FIELD_IF(cpu_us > 0, FIELD_DOUBLE("CPU time per pod (µs)", cpu_us)))));
    l->recorder = NULL;
}

static void load_put_json(const struct load *l)
{
    const struct moves *lost = &l->disruption.moves;
    const struct bench_request *b = l->run->request;
    double pods = (double)b->pods, entries = (double)l->log.entries, events = (double)l->log.events,
           masters_mb = l->at_rest.first_mb + l->at_rest.other_mb;
    record_write_json(
        l->run->json,
        RECORD(FIELD_TEXT("bench", "schedule"), FIELD_TEXT("workload", b->workload),
               FIELD_UINT("nodes", l->run->nodes), FIELD_UINT("pods", b->pods),
               FIELD_ROUNDED("created_per_s", l->created_per_s),
               FIELD_ROUNDED("bound_per_s", l->bound_per_s),
               FIELD_DECIMAL("bound_s", l->bound_s, 3),
               FIELD_DECIMAL("p50_ms", l->waited.p50_ms, 1),
               FIELD_DECIMAL("p99_ms", l->waited.p99_ms, 1),
               FIELD_DECIMAL("max_ms", l->waited.max_ms, 1), FIELD_UINT("failed", l->failed),
               FIELD_IF(l->disrupts,
                        FIELD_GROUP(FIELD_UINT("nodes_lost", l->disruption.lost),
                                    FIELD_UINT("pods_on_them", lost->displaced),
                                    FIELD_UINT("pods_failed", lost->failed),
                                    FIELD_UINT("placed_again", lost->placed),
                                    FIELD_DECIMAL("again_p50_ms", l->replaced.p50_ms, 1),
                                    FIELD_DECIMAL("again_p99_ms", l->replaced.p99_ms, 1),
                                    FIELD_DECIMAL("again_max_ms", l->replaced.max_ms, 1))),
               POD_COST_FIELDS(l->cost), FIELD_TEXT("protocol", b->http2 ? "HTTP/2" : "HTTP/1.1"),
               FIELD_IF(l->log.entries,
                        FIELD_GROUP(FIELD_DECIMAL("entries_per_pod", entries / pods, 5),
                                    FIELD_DECIMAL("events_per_pod", events / pods, 2),
                                    FIELD_DECIMAL("pods_per_entry", pods / entries, 2))),
               FIELD_IF(b->memory, FIELD_DECIMAL("masters_rss_mb", masters_mb, 1))));
}

static void load_show_failures(const struct load *l)
{
    const struct moves *m = &l->disruption.moves;
    printf("%-28s %" PRIu64 " nodes with %" PRIu64 " pods; containers of %" PRIu64 " pods\n",
           "failed", l->disruption.lost, m->displaced, m->failed);
    printf("%-28s %zu pods; p50 %.1f ms, p99 %.1f ms, max %.1f ms after the failure\n",
           "placed again", m->placed, l->replaced.p50_ms, l->replaced.p99_ms, l->replaced.max_ms);
}

static void load_show(const struct load *l)
{
    const struct bench_request *b = l->run->request;
    double pods = (double)b->pods, entries = (double)l->log.entries, events = (double)l->log.events,
           masters_mb = l->at_rest.first_mb + l->at_rest.other_mb;
    printf("%-28s %s, ", "workload", b->workload);
    if (l->run->nodes) printf("%llu nodes, ", l->run->nodes);
    printf("%llu pods\n", b->pods);
    printf("%-28s %.0f/s\n", "created", l->created_per_s);
    printf("%-28s %.0f/s (all after %.2f s)\n", "bound", l->bound_per_s, l->bound_s);
    printf("%-28s p50 %.1f ms, p99 %.1f ms, max %.1f ms\n", "created to bound", l->waited.p50_ms,
           l->waited.p99_ms, l->waited.max_ms);
    printf("%-28s %llu\n", "failed requests", (unsigned long long)l->failed);
    if (l->disrupts) load_show_failures(l);
    pod_cost_show(&l->cost);
    printf("%-28s %s\n", "protocol", b->http2 ? "HTTP/2" : "HTTP/1.1");
    if (l->log.entries)
        printf("%-28s %.3g entries per pod, %.2f events per pod, %.1f pods per entry\n", "log",
               entries / pods, events / pods, pods / entries);
    if (b->memory)
        printf("%-28s %.1f MB in total, %d s after the last change (leader %.1f MB)\n",
               "masters, resident", masters_mb, BENCH_REST_S, l->at_rest.first_mb);
}

static void load_run(struct builtin_run *r)
{
    const struct bench_request *b = r->request;
    struct load l = {.run = r,
                     .is_by_api = !strcmp(b->workload, "api"),
                     .disrupts = failures_expected(&b->failures),
                     .ns = {.name = "default"},
                     .waited_ms = mem_alloc(b->pods * sizeof(double))};
    l.job = (struct api_job){.next = load_next,
                             .may_start = b->rate ? load_pod_is_due : NULL,
                             .owner = &l,
                             .count = l.is_by_api ? b->pods : 1,
                             .parallel = l.is_by_api ? (unsigned)b->connections : 1,
                             .drops_responses = true,
                             .is_multiplexed = b->http2};
    if (l.disrupts) disruption_init(&l.disruption, r);
    if (!load_start_watch(&l)) {
        load_measure(&l);
        load_report(&l);
    }
    if (!r->api.err.code && b->memory) load_measure_at_rest(&l);
    if (!builtin_stop(r)) (r->json ? load_put_json : load_show)(&l);
    disruption_free(&l.disruption);
    mem_free(l.waited_ms);
}

const struct builtin builtin_schedule = {.run = load_run, .replaces_pods = true};
