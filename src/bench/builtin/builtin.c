#include "bench/builtin/builtin.h"

#include "bench/measure/comparison.h"
#include "bench/run/leftovers.h"

enum { WATCH_OPEN_S = 300 };

int builtin_track_pods(struct builtin_run *r, const struct tracker_events *events, void *ctx)
{
    r->tracker.events = events;
    r->tracker.ctx = ctx;
    uint64_t start_ns = uv_hrtime();
    int rc = pod_tracker_start(&r->tracker, false);
    if (rc) return rc;
    while (!api_turn(&r->api) && !api_watch_is_open(r->tracker.watch))
        if (bench_seconds_since(start_ns) > WATCH_OPEN_S)
            api_fail(&r->api, E_TIMEOUT, "the watch of the pods did not open within %d s",
                     WATCH_OPEN_S);
    rc = r->api.err.code;
    return rc && r->request->http2 ? error_wrap(&r->api.err, rc, "--http2") : rc;
}

int builtin_stop(struct builtin_run *r)
{
    api_stop_watches(&r->api);
    api_stop_jobs(&r->api);
    pod_tracker_free(&r->tracker);
    r->tracker = (struct pod_tracker){0};
    return r->api.err.code;
}

/* A rejected deletion matters only if pods remain, which leftovers_remove finds out. */
static int builtin_remove_pods(struct builtin_run *r)
{
    static const char *const paths[] = {BUILTIN_APPS "deployments/bench",
                                        BUILTIN_APPS "replicasets/bench",
                                        BUILTIN_PODS BUILTIN_SELECTOR "&gracePeriodSeconds=0"};
    for (size_t i = 0; i < COUNT_OF(paths); i++)
        if (api_call(&r->api, "DELETE", paths[i], FIELD_NONE, NULL) < 0) return r->api.err.code;
    return leftovers_remove(&r->api, BUILTIN_PODS, "app=bench", (unsigned)r->request->connections,
                            false);
}

struct builtin_rounds {
    const struct builtin *benchmark;
    const struct bench_request *request;
    bool compares;
    struct buf *results;
};

static int builtin_run_round(void *ctx, struct test_cluster *cluster, size_t slot,
                             struct error *err)
{
    const struct builtin_rounds *all = ctx;
    const struct bench_request *b = all->request;
    bool is_external = cluster->choice->source == CLUSTER_IN_KUBECONFIG;
    struct builtin_run r = {.request = b,
                            .cluster = cluster,
                            .side = all->compares ? cluster->choice->title : NULL,
                            .nodes = is_external ? 0 : b->nodes.count,
                            .json = all->compares || b->json ? &all->results[slot] : NULL};
    r.tracker = (struct pod_tracker){
        .api = &r.api, .path = BUILTIN_PODS BUILTIN_SELECTOR, .is_multiplexed = b->http2};
    struct api_options options = test_cluster_api_options(cluster);
    options.agent = NULL; /* It would be stored in every pod as its field manager. */
    if (b->rate) options.tick_ms = 1;
    api_open(&r.api, options);
    if (all->benchmark->replaces_pods && !cluster->temporary) builtin_remove_pods(&r);
    if (!r.api.err.code && !is_external)
        r.api.err.code = test_cluster_await_nodes(cluster, &r.api.err);
    bool starts = !r.api.err.code;
    if (starts) all->benchmark->run(&r);
    *err = r.api.err;
    api_begin_cleanup(&r.api);
    /* The pods stay in a local cluster, where `bench list` can use them. */
    if (starts && is_external && builtin_remove_pods(&r)) {
        fputs("logship bench: the cleanup failed; the remaining pods have the label app=bench\n",
              stderr);
        if (!err->code) *err = r.api.err;
    }
    api_close(&r.api);
    return err->code;
}

int builtin_measure(const struct builtin *benchmark, const struct bench_request *request,
                    struct cluster_choice sides[2], size_t rounds, struct error *err)
{
    size_t side_count = rounds ? 2 : 1, runs = rounds ? 2 * rounds : 1;
    mem_auto struct buf *results = mem_zalloc(runs * sizeof *results);
    struct builtin_rounds all = {
        .benchmark = benchmark, .request = request, .compares = rounds, .results = results};
    int rc =
        test_clusters_alternate(sides, side_count, runs / side_count, builtin_run_round, &all, err);
    if (!rc && rounds)
        rc = comparison_print(results, rounds, request->json, err);
    else if (!rc && request->json)
        puts(results->data);
    for (size_t i = 0; i < runs; i++) buf_free(&results[i]);
    return rc;
}
