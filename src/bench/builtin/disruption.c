/* The loss of a node is simulated in two steps. First, a pod with the annotation sim.logship/node-lost-ms is bound to
 * the node, which makes the node go silent. Second, the node gets the taint node.kubernetes.io/out-of-service, which
 * administrators put on dead machines, so that nothing waits for the node's grace period. */
#include "bench/builtin/disruption.h"

#include "base/mem.h"
#include "bench/bench_stream.h"
#include "bench/builtin/moves.h"
#include "bench/servers/node_shape.h"
#include "net/http_client/http_client.h"

#include <inttypes.h>
#include <stdlib.h>
#include <uv.h>

enum { TICK_MS = 10, CLIENTS = 32 };

struct disruption {
    const struct bench_request *b;
    const struct failures *plan;
    const struct pod_templates *templates;
    /* All node requests use the first connection, so that a node's return cannot overtake its loss. The other
     * connections take turns creating pods, because on a single connection those requests would wait for each other. */
    struct http_client *clients[CLIENTS];
    struct buf json, patch; /* The header lines for JSON requests and for merge patches. */
    uv_timer_t timer;
    uint64_t *nodes; /* The indexes of the nodes to lose, in order. */
    uint64_t start_ms, lost, back, made, failing;
    struct moves moves;
    void (*changed)(void *ctx);
    void *ctx;
    struct error *err;
};

struct disruption_call {
    struct disruption *d;
    const char *what;
    int status;
};

static void call_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    ((struct disruption_call *)http_call_data(c))->status = status;
}

static void call_done(struct http_call *c, const struct error *err)
{
    struct disruption_call *call = http_call_data(c);
    struct disruption *d = call->d;
    if ((err->code || call->status >= 300) && !d->err->code)
        error_set(d->err, E_INVALID, "%s failed: HTTP status %d%s%s", call->what, call->status,
                  err->code ? ", " : "", err->code ? err->text : "");
    mem_free(call);
    d->changed(d->ctx);
}

static void disruption_call(struct disruption *d, unsigned client, const char *what,
                            const char *method, const char *path, const struct buf *headers,
                            const struct buf *body)
{
    static const struct http_call_events events = {call_status, NULL, call_done};
    struct disruption_call *call = mem_new(struct disruption_call);
    *call = (struct disruption_call){d, what, 0};
    http_call(d->clients[client], method, path, headers->data, body->data, body->len, 60000,
              &events, call);
}

/* --- nodes --- */

static void set_taint(struct disruption *d, const char *node, bool lost)
{
    buf_auto struct buf body = BUF_INIT;
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", node);
    buf_printf(
        &body, "{\"spec\":{\"taints\":%s}}",
        lost ? "[{\"key\":\"node.kubernetes.io/out-of-service\",\"value\":\"bench\",\"effect\":"
               "\"NoExecute\"}]"
             : "null");
    disruption_call(d, 0, lost ? "the taint of a lost node" : "the return of a node", "PATCH", path,
                    &d->patch, &body);
}

static void lose_node(struct disruption *d, uint64_t number)
{
    mem_auto char *node = bench_node_name(d->b, number);
    buf_auto struct buf pod = BUF_INIT;
    buf_printf(
        &pod,
        "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"lose-%s\","
        "\"annotations\":"
        "{\"sim.logship/node-lost-ms\":\"%" PRIu64 "\"}},\"spec\":{\"nodeName\":\"%s\","
        "\"tolerations\":[{\"operator\":\"Exists\"}],\"containers\":[{\"name\":\"main\",\"image\":"
        "\"none\"}]}}",
        node, d->plan->lost_ms, node);
    moves_lose_node(&d->moves, node, uv_hrtime());
    disruption_call(d, 0, "the loss of a node", "POST", "/api/v1/namespaces/default/pods", &d->json,
                    &pod);
    set_taint(d, node, true);
}

static void disruption_tick(uv_timer_t *timer)
{
    struct disruption *d = timer->data;
    const struct failures *plan = d->plan;
    uint64_t passed_ms = uv_now(timer->loop) - d->start_ms;
    while (d->lost < plan->nodes && passed_ms >= d->lost * 1000 / plan->nodes_per_s)
        lose_node(d, d->nodes[d->lost++]);
    while (d->back < d->lost && passed_ms >= d->back * 1000 / plan->nodes_per_s + plan->lost_ms) {
        mem_auto char *node = bench_node_name(d->b, d->nodes[d->back++]);
        set_taint(d, node, false);
    }
    if (d->back == plan->nodes) uv_timer_stop(timer);
}

void disruption_begin(struct disruption *d)
{
    uv_update_time(d->timer.loop);
    d->start_ms = uv_now(d->timer.loop);
    if (d->plan->nodes) uv_timer_start(&d->timer, disruption_tick, 0, TICK_MS);
}

/* --- pods --- */

/* Recreates a lost pod that has no controller, so the benchmark acts as one. `name` has the form "bench-17" or
 * "bench-17-again-3". */
static void make_again(struct disruption *d, struct str name)
{
    uint64_t k = strtoull(name.p + strlen(BENCH_POD_NAME), NULL, 10);
    mem_auto char *next =
        mem_printf(BENCH_POD_NAME "%" PRIu64 BENCH_AGAIN "%" PRIu64, k, ++d->made);
    buf_auto struct buf pod = BUF_INIT;
    pod_templates_pod(d->templates, k, next, NULL, &pod);
    disruption_call(d, 1 + (unsigned)(d->made % (CLIENTS - 1)), "the replacement of a pod", "POST",
                    "/api/v1/namespaces/default/pods", &d->json, &pod);
}

void disruption_line(struct disruption *d, struct str line)
{
    struct str again;
    if (moves_line(&d->moves, line, uv_hrtime(), &again, d->err)) return;
    if (again.n && !d->moves.originals) make_again(d, again);
}

bool disruption_is_over(const struct disruption *d)
{
    const struct moves *m = &d->moves;
    return d->back == d->plan->nodes && m->settled == d->failing && m->placed == m->lost;
}

struct disruption *disruption_new(const struct bench_request *b, const struct bench_target *t,
                                  const struct pod_templates *templates, struct uv_loop_s *loop,
                                  void (*changed)(void *ctx), void *ctx, struct error *err)
{
    struct disruption *d = mem_new(struct disruption);
    unsigned after_ms;
    *d = (struct disruption){.b = b,
                             .plan = &b->failures,
                             .templates = templates,
                             .nodes = failures_nodes(&b->failures, b->nodes),
                             .changed = changed,
                             .ctx = ctx,
                             .err = err};
    for (unsigned i = 0; i < CLIENTS; i++) d->clients[i] = bench_connect(loop, t);
    if (strcmp(b->workload, "api") != 0) d->moves.originals = b->pods;
    for (uint64_t k = 0; k < b->pods; k++) d->failing += failures_hit_pod(d->plan, k, &after_ms);
    buf_printf(&d->json, "%sContent-Type: application/json\r\n", t->credentials);
    buf_printf(&d->patch, "%sContent-Type: application/merge-patch+json\r\n", t->credentials);
    uv_timer_init(loop, &d->timer);
    d->timer.data = d;
    return d;
}

void disruption_results(struct disruption *d, struct failure_results *out)
{
    struct moves *m = &d->moves;
    *out = (struct failure_results){.nodes = d->lost,
                                    .displaced = m->displaced,
                                    .failed = m->failed,
                                    .placed = m->placed,
                                    .after = bench_times_of(m->placed_ms, m->placed)};
}
