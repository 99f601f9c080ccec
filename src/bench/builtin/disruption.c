/* The loss of a node is simulated in two steps. First, a pod with the annotation sim.logship/node-lost-ms is bound to
 * the node, which makes the node go silent. Second, the node gets the taint node.kubernetes.io/out-of-service, which
 * administrators put on dead machines, so that nothing waits for the node's grace period. */
#include "bench/builtin/disruption.h"

#include <inttypes.h>

enum { REPLACEMENT_CONNECTIONS = 31 };

/* Returns the time in milliseconds at which the next node is lost, or returns if `is_return` is set. */
static uint64_t node_event_ms(const struct disruption *d, bool is_return)
{
    const struct failures *plan = &d->run->request->failures;
    uint64_t k = is_return ? d->back : d->lost;
    if (k == plan->nodes) return UINT64_MAX;
    return k * 1000 / plan->nodes_per_s + (is_return ? plan->lost_ms : 0);
}

static bool node_return_is_next(const struct disruption *d)
{
    return node_event_ms(d, true) < node_event_ms(d, false);
}

static bool node_event_is_due(struct api_job *job)
{
    const struct disruption *d = job->owner;
    return (uv_hrtime() - job->start_ns) / 1000000 >= node_event_ms(d, node_return_is_next(d));
}

static void set_taints(struct api_task *t, const char *node, struct record_field taints)
{
    api_request(t, "PATCH", 0, RECORD(FIELD_MAP("spec", taints)), "/api/v1/nodes/%s", node);
}

static void node_event_next(struct api_task *t)
{
    struct disruption *d = t->job->owner;
    const struct bench_request *b = d->run->request;
    if (t->stage == 1 && t->name.len)
        set_taints(
            t, t->name.data,
            FIELD_ARRAY("taints",
                        RECORD(FIELD_TEXT("key", "node.kubernetes.io/out-of-service"),
                               FIELD_TEXT("value", "bench"), FIELD_TEXT("effect", "NoExecute"))));
    if (t->stage) return;
    bool returns = node_return_is_next(d);
    mem_auto char *node = initial_node_name(&b->nodes, d->nodes[returns ? d->back++ : d->lost++]);
    if (returns) {
        set_taints(t, node, FIELD_NULL("taints"));
        return;
    }
    buf_puts(&t->name, node);
    moves_lose_node(&d->moves, node, uv_hrtime());
    api_request(t, "POST", 0, FIELD_NONE, BUILTIN_PODS);
    buf_printf(&t->body,
               "{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"lose-%s\","
               "\"annotations\":{\"sim.logship/node-lost-ms\":\"%" PRIu64 "\"}},"
               "\"spec\":{\"nodeName\":\"%s\",\"tolerations\":[{\"operator\":\"Exists\"}],"
               "\"containers\":[{\"name\":\"main\",\"image\":\"none\"}]}}",
               node, b->failures.lost_ms, node);
}

/* A lost pod without a controller is recreated here, under a name such as "bench-17-again-3". */
static void replacement_next(struct api_task *t)
{
    const struct disruption *d = t->job->owner;
    uint64_t k = d->replaced[t->index];
    if (t->stage) return;
    buf_printf(&t->name, BENCH_POD_NAME "%" PRIu64 BENCH_AGAIN "%" PRIu64, k, t->index + 1);
    api_request(t, "POST", 0, FIELD_NONE, BUILTIN_PODS);
    pod_templates_pod(&d->run->request->templates, k, t->name.data, NULL, &t->body);
}

void disruption_observe(struct disruption *d, struct mp pod, bool deleted)
{
    const char *lost = moves_observe(&d->moves, pod, deleted, uv_hrtime());
    if (!lost || !str_starts(str_of(lost), BENCH_POD_NAME) || d->moves.originals) return;
    mem_grow(d->replaced, d->pod_job.count, d->replaced_cap, 64);
    d->replaced[d->pod_job.count++] = strtoull(lost + strlen(BENCH_POD_NAME), NULL, 10);
}

void disruption_init(struct disruption *d, struct builtin_run *run)
{
    const struct bench_request *b = run->request;
    unsigned after_ms;
    d->run = run;
    d->nodes = failures_nodes(&b->failures, run->nodes);
    d->node_job = (struct api_job){.next = node_event_next,
                                   .may_start = node_event_is_due,
                                   .owner = d,
                                   .count = 2 * b->failures.nodes};
    d->pod_job =
        (struct api_job){.next = replacement_next, .owner = d, .parallel = REPLACEMENT_CONNECTIONS};
    if (strcmp(b->workload, "api") != 0) d->moves.originals = b->pods;
    for (uint64_t k = 0; k < b->pods; k++)
        d->failing += failures_hit_pod(&b->failures, k, &after_ms);
}

void disruption_begin(struct disruption *d)
{
    api_job_start(&d->run->api, &d->node_job);
    api_job_start(&d->run->api, &d->pod_job);
}

bool disruption_is_over(const struct disruption *d)
{
    const struct moves *m = &d->moves;
    return d->node_job.finished == d->node_job.count && m->settled == d->failing &&
           m->placed == m->lost;
}

void disruption_free(struct disruption *d)
{
    moves_free(&d->moves);
    mem_free(d->nodes);
    mem_free(d->replaced);
}
