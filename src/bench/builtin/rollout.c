/* Benchmarks a rolling update. It creates a Deployment, changes its template once all pods are available, and watches
 * until all pods have been replaced. */
#include "bench/builtin/builtin.h"
#include "bench/builtin/rollout_pods.h"

#include <inttypes.h>

enum { ROLLOUT_TIMEOUT_S = 600, ROLLOUT_SETTLE_S = 2 };

struct rollout {
    struct builtin_run *run;
    struct rollout_pods pods;
    uint64_t created_ns, updated_ns; /* The second is 0 while the initial pods are starting. */
    double seconds; /* The time from the template change until all old pods are gone. */
    /* The lowest number of available pods during the update, and the lowest that maxUnavailable allows. */
    uint64_t least, least_allowed;
    /* The highest number of pods that were not terminating, and the highest that maxSurge allows. */
    uint64_t most, most_allowed;
    struct pod_cost cost;
};

static void rollout_on_pod(void *ctx, struct mp pod, bool deleted)
{
    struct rollout *o = ctx;
    const struct rollout_pods *c = &o->pods;
    uint64_t pods = o->run->request->pods;
    if (rollout_pods_observe(&o->pods, pod, deleted, &o->run->api.err) || !o->updated_ns) return;
    if (c->available < o->least) o->least = c->available;
    if (c->active > o->most) o->most = c->active;
    if (c->updated >= pods && c->active + c->ending <= pods)
        o->seconds = bench_seconds_since(o->updated_ns);
}

static void rollout_write_next(struct api_task *t)
{
    const struct rollout *o = t->job->owner;
    const struct bench_request *b = o->run->request;
    bool updates = o->updated_ns;
    if (t->stage) return;
    api_request(t, updates ? "PUT" : "POST", 0, FIELD_NONE, BUILTIN_APPS "deployments%s",
                updates ? "/bench" : "");
    pod_templates_workload(&b->templates, "Deployment", updates, b->pods, &t->body);
}

/* Creates or updates the Deployment, and waits until its pods have followed. */
static int rollout_apply(struct rollout *o)
{
    struct api_client *api = &o->run->api;
    uint64_t pods = o->run->request->pods;
    int rc =
        api_job_run(api, &(struct api_job){.next = rollout_write_next, .owner = o, .count = 1});
    for (; !rc && (o->updated_ns ? !o->seconds : o->pods.available < pods); rc = api_turn(api))
        if (bench_seconds_since(o->created_ns) > ROLLOUT_TIMEOUT_S)
            api_fail(api, E_TIMEOUT, "after %d s only %" PRIu64 " of %" PRIu64 " pods %s",
                     ROLLOUT_TIMEOUT_S, o->updated_ns ? o->pods.updated : o->pods.available, pods,
                     o->updated_ns ? "were replaced" : "had started");
    return rc;
}

static void rollout_report(const struct rollout *o)
{
    double cpu_us = o->cost.leader_cpu_us + o->cost.others_cpu_us;
    bench_recorder_finish(
        o->pods.recorder,
        RECORD(OMIT_EMPTY(FIELD_UINT("Nodes", o->run->nodes)),
               FIELD_UINT("Pods", o->run->request->pods),
               FIELD_DOUBLE("Pods replaced per second", (double)o->run->request->pods / o->seconds),
               FIELD_DOUBLE("Time until all were replaced (s)", o->seconds),
               FIELD_UINT("Available pods, minimum", o->least),
               FIELD_UINT("Pods, maximum", o->most),
               FIELD_IF(cpu_us > 0, FIELD_DOUBLE("CPU time per pod (µs)", cpu_us))));
}

static void rollout_update(struct rollout *o)
{
    struct builtin_run *r = o->run;
    struct cost before = control_plane_cost(&r->cluster->control_plane);
    o->least = o->pods.available;
    o->updated_ns = uv_hrtime();
    o->pods.recorder =
        bench_recorder_start(r->request->report, "rollout", r->side, r->request->pods);
    if (rollout_apply(o)) {
        bench_recorder_finish(o->pods.recorder, FIELD_NONE);
        return;
    }
    struct cost after = control_plane_cost(&r->cluster->control_plane);
    o->cost = cost_for_each(&before, &after, r->request->pods);
    rollout_report(o);
    if (o->least < o->least_allowed || o->most > o->most_allowed)
        api_fail(&r->api, E_CORRUPT,
                 "the rolling update violated its limits: as few as %" PRIu64
                 " pods were available (maxUnavailable allows %" PRIu64 "), and up to %" PRIu64
                 " ran (maxSurge allows %" PRIu64 ")",
                 o->least, o->least_allowed, o->most, o->most_allowed);
}

static void rollout_show(const struct rollout *o)
{
    const struct bench_request *b = o->run->request;
    double per_s = (double)b->pods / o->seconds;
    if (o->run->json) {
        record_write_json(o->run->json,
                          RECORD(FIELD_TEXT("bench", "rollout"), FIELD_UINT("nodes", o->run->nodes),
                                 FIELD_UINT("pods", b->pods),
                                 FIELD_ROUNDED("replaced_per_s", per_s),
                                 FIELD_DECIMAL("replaced_s", o->seconds, 3),
                                 FIELD_UINT("least_available", o->least),
                                 FIELD_UINT("most_pods", o->most), POD_COST_FIELDS(o->cost)));
    } else {
        printf("%-28s ", "rolling update");
        if (o->run->nodes) printf("%llu nodes, ", o->run->nodes);
        printf("%llu pods\n", b->pods);
        printf("%-28s %.0f/s (all after %.2f s)\n", "replaced", per_s, o->seconds);
        printf("%-28s %llu (maxUnavailable allows %llu)\n", "available at least",
               (unsigned long long)o->least, (unsigned long long)o->least_allowed);
        printf("%-28s %llu (maxSurge allows %llu)\n", "pods at most", (unsigned long long)o->most,
               (unsigned long long)o->most_allowed);
        pod_cost_show(&o->cost);
    }
}

static void rollout_run(struct builtin_run *r)
{
    static const struct tracker_events events = {.observed = rollout_on_pod};
    uint64_t pods = r->request->pods;
    /* By default, maxUnavailable is 25% rounded down, and maxSurge is 25% rounded up. */
    struct rollout o = {.run = r,
                        .created_ns = uv_hrtime(),
                        .least_allowed = pods - pods / 4,
                        .most_allowed = pods + (pods + 3) / 4};
    int rc = builtin_track_pods(r, &events, &o);
    if (!rc) rc = rollout_apply(&o);
    /* The masters are still writing Events and statuses for the initial pods, which must not be measured. */
    if (!rc) rc = api_pause(&r->api, ROLLOUT_SETTLE_S);
    if (!rc) rollout_update(&o);
    if (!builtin_stop(r)) rollout_show(&o);
    rollout_pods_free(&o.pods);
}

const struct builtin builtin_rollout = {.run = rollout_run, .replaces_pods = true};
