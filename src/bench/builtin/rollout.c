/* Benchmarks a rolling update. It creates a Deployment, changes its template once all pods are available, and watches
 * until all pods have been replaced. */
#include "bench/bench_stream.h"
#include "bench/builtin/builtin.h"
#include "bench/builtin/pod_templates.h"
#include "bench/builtin/rollout_pods.h"

#include "base/mem.h"
#include "net/http_client/http_client.h"

#include <stdio.h>
#include <uv.h>

enum { ROLLOUT_TIMEOUT_S = 600, SETTLE_MS = 2000 };

#define BENCH_DEPLOYMENTS "/apis/apps/v1/namespaces/default/deployments"

struct rollout {
    const struct bench_request *b;
    uv_loop_t loop;
    uv_timer_t timer, settled;
    struct http_client *client, *watcher;
    struct pod_templates templates;
    struct buf headers;
    struct buf line; /* The incomplete last line of the watch stream. */
    struct rollout_pods pods;
    const struct control_plane *control_plane;
    struct cost before;
    /* When the update started, or 0 while the initial pods are still starting. */
    uint64_t start_ns;
    struct rollout_results *f;
    int status; /* The HTTP status of the last write. */
    struct error err;
};

static void rollout_fail(struct rollout *r, int code, const char *text)
{
    if (!r->err.code) error_set(&r->err, code, "%s", text);
    uv_stop(&r->loop);
}

/* --- the writes --- */

static void write_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    ((struct rollout *)http_call_data(c))->status = status;
}

static void write_done(struct http_call *c, const struct error *err)
{
    struct rollout *r = http_call_data(c);
    if (err->code) {
        rollout_fail(r, err->code, err->text);
    } else if (r->status != 200 && r->status != 201) {
        mem_auto char *text =
            mem_printf("the Deployment was answered with HTTP status %d", r->status);
        rollout_fail(r, E_INVALID, text);
    }
}

static void rollout_write(struct rollout *r, size_t template)
{
    static const struct http_call_events events = {write_status, NULL, write_done};
    buf_auto struct buf body = BUF_INIT;
    pod_templates_workload(&r->templates, "Deployment", template, r->b->pods, &body);
    http_call(r->client, template ? "PUT" : "POST",
              template ? BENCH_DEPLOYMENTS "/bench" : BENCH_DEPLOYMENTS, r->headers.data, body.data,
              body.len, 60000, &events, r);
}

/* --- watching the rollout --- */

static void rollout_update(uv_timer_t *timer)
{
    struct rollout *r = timer->data;
    r->before = control_plane_cost(r->control_plane);
    r->f->least = r->pods.available;
    r->start_ns = uv_hrtime();
    r->pods.recorder = bench_recorder_start(r->b->report, "rollout", NULL, r->b->pods);
    rollout_write(r, 1);
}

static void rollout_line(void *ctx, struct str line)
{
    struct rollout *r = ctx;
    const struct rollout_pods *c = &r->pods;
    if (rollout_pods_line(&r->pods, line, &r->err)) {
        uv_stop(&r->loop);
    } else if (!r->start_ns) {
        /* Pause before the update, because the masters are still writing Events and statuses for the initial pods, and
         * that work must not be measured. */
        if (c->available == r->b->pods && !uv_is_active((uv_handle_t *)&r->settled))
            uv_timer_start(&r->settled, rollout_update, SETTLE_MS, 0);
    } else {
        if (c->available < r->f->least) r->f->least = c->available;
        if (c->active > r->f->most) r->f->most = c->active;
        if (c->updated < r->b->pods || c->active + c->ending > r->b->pods) return;
        r->f->seconds = (double)(uv_hrtime() - r->start_ns) / 1e9;
        uv_stop(&r->loop);
    }
}

static void watch_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    struct rollout *r = http_call_data(c);
    if (status == 200)
        rollout_write(r, 0);
    else
        rollout_fail(r, E_INVALID, "the watch of the pods was refused");
}

static void watch_body(struct http_call *c, const void *bytes, size_t n)
{
    struct rollout *r = http_call_data(c);
    bench_lines(&r->line, bytes, n, rollout_line, r);
}

static void watch_done(struct http_call *c, const struct error *err)
{
    (void)err;
    rollout_fail(http_call_data(c), E_CLOSED, "the watch of the pods ended");
}

static void rollout_expired(uv_timer_t *timer)
{
    struct rollout *r = timer->data;
    mem_auto char *text =
        mem_printf("after %d s only %llu of %llu pods %s", ROLLOUT_TIMEOUT_S,
                   (unsigned long long)(r->start_ns ? r->pods.updated : r->pods.available),
                   r->b->pods, r->start_ns ? "were replaced" : "had started");
    rollout_fail(r, E_TIMEOUT, text);
}

static void rollout_open(struct rollout *r, const struct bench_target *t)
{
    static const struct http_call_events events = {watch_status, watch_body, watch_done};
    uv_loop_init(&r->loop);
    uv_timer_init(&r->loop, &r->timer);
    uv_timer_init(&r->loop, &r->settled);
    r->timer.data = r->settled.data = r;
    uv_timer_start(&r->timer, rollout_expired, ROLLOUT_TIMEOUT_S * 1000ULL, 0);
    buf_printf(&r->headers, "%sContent-Type: application/json\r\n", t->credentials);
    r->client = bench_connect(&r->loop, t);
    r->watcher = bench_connect(&r->loop, t);
    http_call(
        r->watcher, "GET",
        "/api/v1/namespaces/default/pods?watch=true&labelSelector=app%3Dbench&timeoutSeconds=3600",
        r->headers.data, NULL, 0, 0, &events, r);
}

/* Checks the update against the Kubernetes defaults: maxUnavailable is 25% rounded down, and maxSurge is 25% rounded
 * up. */
static int rollout_check(struct rollout_results *f, uint64_t pods, struct error *err)
{
    f->least_allowed = pods - pods / 4;
    f->most_allowed = pods + (pods + 3) / 4;
    if (f->least >= f->least_allowed && f->most <= f->most_allowed) return 0;
    return error_set(err, E_CORRUPT,
                     "the rolling update broke its limits: at least %llu pods were available "
                     "(maxUnavailable allows %llu), and at most %llu ran (maxSurge allows %llu)",
                     (unsigned long long)f->least, (unsigned long long)f->least_allowed,
                     (unsigned long long)f->most, (unsigned long long)f->most_allowed);
}

static void rollout_report(const struct rollout *r)
{
    const struct rollout_results *f = r->f;
    double cpu_us = f->cost.leader_cpu_us + f->cost.others_cpu_us;
    bench_recorder_finish(
        r->pods.recorder,
        RECORD(OMIT_EMPTY(FIELD_UINT("Nodes", r->b->nodes)), FIELD_UINT("Pods", r->b->pods),
               FIELD_DOUBLE("Pods replaced per second", (double)r->b->pods / f->seconds),
               FIELD_DOUBLE("Time until all were replaced (s)", f->seconds),
               FIELD_UINT("Available pods, minimum", f->least),
               FIELD_UINT("Pods, maximum", f->most),
               FIELD_IF(cpu_us > 0, FIELD_DOUBLE("CPU time per pod (µs)", cpu_us))));
}

int bench_rollout(const struct bench_request *b, const struct bench_target *t, void *results,
                  struct error *err)
{
    struct rollout *r = mem_new(struct rollout);
    *r = (struct rollout){.b = b, .f = results, .control_plane = &t->control_plane};
    int rc = pod_templates_read(&b->templates, &r->templates, err);
    if (rc) return rc;
    rollout_open(r, t);
    uv_run(&r->loop, UV_RUN_DEFAULT);
    *err = r->err;
    if (err->code && r->pods.recorder) bench_recorder_finish(r->pods.recorder, FIELD_NONE);
    if (err->code) return err->code;
    struct cost after = control_plane_cost(&t->control_plane);
    r->f->cost = cost_for_each(&r->before, &after, b->pods);
    rollout_report(r);
    /* The connections are freed when the process exits. */
    return rollout_check(r->f, b->pods, err);
}

void bench_rollout_show(const struct bench_request *b, const struct rollout_results *f)
{
    double per_s = (double)b->pods / f->seconds;
    if (b->json) {
        bench_print(RECORD(FIELD_TEXT("bench", "rollout"), FIELD_UINT("nodes", b->nodes),
                           FIELD_UINT("pods", b->pods), FIELD_ROUNDED("replaced_per_s", per_s),
                           FIELD_DECIMAL("replaced_s", f->seconds, 3),
                           FIELD_UINT("least_available", f->least),
                           FIELD_UINT("most_pods", f->most), POD_COST_FIELDS(f->cost)));
    } else {
        printf("%-28s ", "rolling update");
        if (b->nodes) printf("%llu nodes, ", b->nodes);
        printf("%llu pods\n", b->pods);
        printf("%-28s %.0f/s (all after %.2f s)\n", "replaced", per_s, f->seconds);
        printf("%-28s %llu (maxUnavailable allows %llu)\n", "available at least",
               (unsigned long long)f->least, (unsigned long long)f->least_allowed);
        printf("%-28s %llu (maxSurge allows %llu)\n", "pods at most", (unsigned long long)f->most,
               (unsigned long long)f->most_allowed);
        pod_cost_show(&f->cost);
    }
}
