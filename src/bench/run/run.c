#include "bench/run/run_internal.h"

int run_in_parallel(struct run *r, void (*next)(struct api_task *), const void *subject,
                    size_t count)
{
    struct api_job job = {.next = next,
                          .owner = r,
                          .subject = subject,
                          .count = count,
                          .parallel = r->options->connections};
    return api_job_run(&r->api, &job);
}

struct tracked_namespace *run_namespace(struct run *r, struct str name)
{
    return name.n ? map_get(&r->tracker.namespaces, name.p, name.n) : NULL;
}

static void on_pod_reached(void *ctx, struct tracked_pod *pod, enum pod_stage stage,
                           struct str node)
{
    struct run *r = ctx;
    measurement_pod_reached(&r->measurement, pod, stage);
    replacement_pod_reached(r, pod, stage);
    if (stage != STAGE_SCHEDULED) return;
    if (r->current && pod->creator == r->current) pointers_add(&r->bound, pod);
    pod->simulated = map_get(&r->kubelet_nodes, node.p, node.n) != NULL;
    if (pod->simulated) run_kubelet_add(r, pod);
}

static void on_pod_appeared(void *ctx, struct tracked_pod *pod)
{
    struct run *r = ctx;
    r->seen += r->current && pod->creator == r->current;
    measurement_pod_appeared(&r->measurement, pod);
}

static void on_pod_terminating(void *ctx, struct tracked_pod *pod)
{
    if (pod->simulated) run_kubelet_add(ctx, pod);
}

static int run_sleep_step(struct run *r, const struct plan_step *step)
{
    return api_pause(&r->api, (double)step->duration_ns / 1e9);
}

/* Waits until the scheduler has finished the work of its start, so that no measurement includes that. */
static int run_start_scheduler(struct run *r)
{
    static const double period_s = 0.25, idle_cpu_s = 0.025;
    if (r->cluster->scheduler_log) return 0;
    int rc = test_cluster_start_scheduler(r->cluster, &r->api.err);
    for (int i = 0; !rc && r->cluster->scheduler && i * period_s < r->options->stall_s / 10; i++) {
        const double before_s = test_cluster_scheduler_usage(r->cluster).cpu_s;
        rc = api_pause(&r->api, period_s);
        const struct process_usage after = test_cluster_scheduler_usage(r->cluster);
        if (after.cpu_s - before_s < idle_cpu_s && !after.is_runnable) break;
    }
    return rc;
}

static int run_steps(struct run *r)
{
    /* createNamespaces has no function, because all namespaces are created before the first step. */
    static int (*const functions[])(struct run *, const struct plan_step *) = {
        [STEP_CREATE_NODES] = run_create_nodes,
        [STEP_CREATE_PODS] = run_create_pods,
        [STEP_CREATE_ANY] = run_create_any,
        [STEP_UPDATE_ANY] = run_update_any,
        [STEP_DELETE_PODS] = run_delete_pods,
        [STEP_CHURN] = run_churn,
        [STEP_BARRIER] = run_barrier,
        [STEP_SLEEP] = run_sleep_step,
        [STEP_START_METRICS] = run_start_measurement,
        [STEP_STOP_METRICS] = run_stop_measurement,
        [STEP_OPERATIONS] = run_measure_operations,
        [STEP_IDLE] = run_measure_idle,
        [STEP_CREATE_DRIVER] = run_create_driver,
        [STEP_CREATE_CLAIMS] = run_create_any,
        [STEP_ALLOCATE_CLAIMS] = run_allocate_claims,
    };
    const struct workload_plan *plan = &r->workload->plan;
    run_start_node_jobs(r);
    for (size_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        /* A scheduler finds the first nodes when it starts, as in a real cluster. */
        int rc = step->opcode == STEP_CREATE_NODES || !functions[step->opcode]
                     ? 0
                     : run_start_scheduler(r);
        if (!rc && functions[step->opcode]) rc = functions[step->opcode](r, step);
        if (rc)
            return error_wrap(&r->api.err, rc, "step %zu (%s)", step->number, step->opcode_name);
    }
    return r->options->steady_s > 0 && r->workload->replaceable ? run_steady_state(r) : 0;
}

static void run_free(struct run *r)
{
    api_close(&r->api);
    pod_tracker_free(&r->tracker);
    struct pointers *lists[] = {&r->namespaces, &r->created, &r->uncertain,
                                &r->bound,      &r->nodes,   &r->kubelet_pods};
    for (size_t i = 0; i < COUNT_OF(lists); i++) mem_free(lists[i]->items);
    map_free(&r->resources);
    map_free(&r->created_set);
    map_free(&r->kubelet_nodes);
    arena_free(r->arena);
}

void run_workload(const struct loaded_workload *w, const struct run_options *options,
                  struct test_cluster *cluster, const char *side, struct run_result *out)
{
    static const struct tracker_events events = {
        .reached = on_pod_reached, .appeared = on_pod_appeared, .terminating = on_pod_terminating};
    struct run r = {.workload = w,
                    .options = options,
                    .cluster = cluster,
                    .side = side,
                    .result = out,
                    .adaptation.scheduler = cluster->choice->scheduler.name,
                    .arena = arena_new()};
    api_open(&r.api, test_cluster_api_options(cluster));
    r.tracker = (struct pod_tracker){.api = &r.api, .events = &events, .ctx = &r};
    if (!run_prepare(&r)) run_steps(&r);
    out->err = r.api.err;
    api_stop_jobs(&r.api);
    measurement_free(&r.measurement);
    record_list_auto struct record_list warnings = r.api.warnings;
    r.api.warnings = (struct record_list){0};
    mp_each(it, record_list_end(&warnings))
        workload_note(&out->notes, "the server warned: %.*s", STR_ARGS(it.value.s));
    api_begin_cleanup(&r.api);
    if (!cluster->temporary && !options->keeps_objects && run_cleanup(&r)) {
        workload_note(
            &out->notes,
            "the cleanup failed (%s); the remaining namespaces, nodes and other objects have "
            "the label " BENCH_LABEL,
            r.api.err.text);
        if (!out->err.code) error_set(&out->err, E_IO, "the cleanup failed");
    }
    run_free(&r);
}

void run_result_free(struct run_result *result)
{
    record_list_free(&result->measurements);
    record_list_free(&result->notes);
}
