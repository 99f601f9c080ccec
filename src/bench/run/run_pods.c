/* The steps that create pods, delete them, and wait for them. */
#include "bench/run/run_internal.h"

#include "net/http_client/http_client.h"
#include "proto/object/condition.h"

/* --- waiting --- */

/* Appends the scheduler's explanation for one pod of the namespace that has not been bound. */
static void explain_waiting_pod(struct run *r, const struct tracked_namespace *ns, struct buf *out)
{
    const struct tracked_pod *pod;
    for (size_t i = 0; (pod = map_next(&ns->pods, &i));)
        if (pod->present && !tracked_pod_is(pod, STAGE_SCHEDULED)) break;
    if (!pod) return;
    mem_auto char *path = mem_printf("/api/v1/namespaces/%s/pods/%s", ns->name, pod->name);
    buf_auto struct buf object = BUF_INIT;
    if (api_call(&r->api, "GET", path, FIELD_NONE, &object) != 200) return;
    struct mp scheduled = object_condition(mp_read_buf(&object), "PodScheduled");
    struct str why = scheduled.type == MP_END ? STR("no scheduler has tried to place it")
                                              : mp_str(mp_get(scheduled, "message"));
    buf_printf(out, "; %s: %.*s", pod->name, STR_ARGS(why));
}

/* Notices when a number has stopped growing for longer than the run's timeout. */
struct stall_check {
    uint64_t best, since_ns;
};

static int check_stall(struct run *r, struct stall_check *c, const struct tracked_namespace *ns,
                       enum pod_stage stage, uint64_t reached, uint64_t wanted)
{
    static const char *const stage_names[] = {[STAGE_SCHEDULED] = "scheduled",
                                              [STAGE_ATTEMPTED] = "attempted",
                                              [STAGE_SERVING] = "serving"};
    if (reached > c->best || !c->since_ns) *c = (struct stall_check){reached, uv_hrtime()};
    if ((double)(uv_hrtime() - c->since_ns) / 1e9 < r->options->stall_s) return 0;
    buf_auto struct buf why = BUF_INIT;
    explain_waiting_pod(r, ns, &why);
    return api_fail(&r->api, E_TIMEOUT,
                    "%llu of %llu pods in %s are %s, with no progress for %g s (--timeout)%.*s",
                    (unsigned long long)reached, (unsigned long long)wanted, ns->name,
                    stage_names[stage], r->options->stall_s, STR_ARGS(buf_str(&why)));
}

static int await_namespace(struct run *r, const struct plan_step *step,
                           struct tracked_namespace *ns)
{
    const struct pod_goal *goal = &r->tracker.goal;
    uint64_t wanted = step->stage == STAGE_SERVING ? ns->requested : ns->skipped;
    struct stall_check stall = {0};
    int rc = 0;
    if (!wanted) return 0;
    pod_tracker_set_goal(
        &r->tracker, (struct pod_goal){.ns = ns, .selector = step->selector, .stage = step->stage});
    while (!rc && goal->reached < wanted) {
        rc = check_stall(r, &stall, ns, step->stage, goal->reached, wanted);
        if (!rc) rc = api_turn(&r->api);
    }
    if (step->stage != STAGE_ATTEMPTED) ns->skipped = 0;
    return rc;
}

int run_barrier(struct run *r, const struct plan_step *step)
{
    int rc = 0;
    for (size_t i = 0; !rc && i < r->namespaces.count; i++) {
        struct tracked_namespace *ns = r->namespaces.items[i];
        if (!step->namespaces.count || mp_list_has(step->namespaces, str_of(ns->name)))
            rc = await_namespace(r, step, ns);
    }
    return rc;
}

/* --- createPods --- */

/* The volume has no claimRef, because a volume controller marks a claim as lost if the reference lacks the claim's UID.
 * The claim names its volume and is marked as bound, which is all that a scheduler reads. */
static void create_volume_part(struct api_task *t, size_t which)
{
    struct run *r = t->job->owner;
    const struct plan_step *step = t->job->subject;
    mem_auto char *volume = mem_printf("%s-vol-%llu", step->ns, (unsigned long long)t->index);
    buf_auto struct buf object = BUF_INIT;
    if (!run_object(r, step, which, t->index, 0, &object)) return;
    buf_clear(&t->name);
    if (which == TEMPLATE_CLAIM) {
        buf_printf(&t->name, "pvc-%llu", (unsigned long long)t->index);
        workload_object_set(&object, FIELD_TEXT("spec.volumeName", volume));
        workload_object_set_entry(&object, "metadata.annotations",
                                  "pv.kubernetes.io/bind-completed", STR("true"));
    } else {
        buf_puts(&t->name, volume);
        if (mp_path(mp_read_buf(&object), "spec.csi").type == MP_MAP)
            workload_object_set(&object, FIELD_TEXT("spec.csi.volumeHandle", volume));
        if (mp_path(mp_read_buf(&object), "spec.awsElasticBlockStore").type == MP_MAP) {
            mem_auto char *id = mem_printf("vol-%llu", (unsigned long long)t->index);
            workload_object_set(&object, FIELD_TEXT("spec.awsElasticBlockStore.volumeID", id));
        }
    }
    /* As in scheduler_perf, two steps in one namespace share the volumes with the same index. That works only on a
     * temporary cluster, because elsewhere an existing volume may belong to somebody else. */
    run_create(t, &object, step->ns,
               which == TEMPLATE_CLAIM || r->cluster->temporary ? TOLERATE_CONFLICT : 0);
}

void run_remove_pod(struct api_task *t, const char *ns, const char *name)
{
    api_request(t, "DELETE", TOLERATE_MISSING, FIELD_NONE,
                "/api/v1/namespaces/%s/pods/%s?gracePeriodSeconds=0", ns, name);
}

void run_create_pod(struct api_task *t)
{
    struct run *r = t->job->owner;
    const struct plan_step *step = t->job->subject;
    unsigned long long index = t->index % step->count;
    buf_auto struct buf pod = BUF_INIT;
    if (!run_object(r, step, TEMPLATE_POD, index, 0, &pod)) return;
    if (step->claim_path) {
        mem_auto char *claim = mem_printf("pvc-%llu", index);
        workload_object_set(
            &pod, FIELD_ARRAY("spec.volumes", RECORD(FIELD_TEXT("name", "vol"),
                                                     FIELD_MAP("persistentVolumeClaim",
                                                               FIELD_TEXT("claimName", claim)))));
    }
    if (step->signature_batch) {
        mem_auto char *value = mem_printf("signature-label-%llu", index / step->signature_batch);
        workload_object_set_entry(&pod, "metadata.labels", "signature", str_of(value));
    }
    run_name(t, mp_whole(pod.data, pod.len));
    struct tracked_pod *tracked =
        pod_tracker_entry(run_namespace(r, str_of(step->ns)), buf_str(&t->name));
    /* The name may be that of a pod that an earlier step has deleted. */
    tracked->creator = step;
    tracked->since_ns = uv_hrtime();
    tracked->stages = 0;
    tracked->terminating = false;
    buf_clear(&tracked->labels);
    run_create(t, &pod, step->ns, 0);
}

static void create_pod_next(struct api_task *t)
{
    struct run *r = t->job->owner;
    const struct plan_step *step = t->job->subject;
    bool replaces = t->index >= step->count; /* In a steady state, each further pod replaces one. */
    unsigned pod_stage = step->claim_path ? 2 : replaces;
    if (!t->stage) run_pods_requested(r, step->ns, 1);
    if (step->claim_path) run_record_creation(t);
    if (t->stage == pod_stage) {
        run_create_pod(t);
    } else if (t->stage < pod_stage && replaces) {
        const struct tracked_pod *old = r->bound.items[t->index - step->count];
        run_remove_pod(t, step->ns, old->name);
    } else if (t->stage < pod_stage) {
        create_volume_part(t, TEMPLATE_VOLUME + t->stage);
    }
}

static int hold_steady_state(struct run *r, const struct plan_step *step, struct api_job *job)
{
    while (!r->api.err.code && uv_hrtime() - job->start_ns < step->duration_ns) {
        job->count = step->count + r->bound.count;
        api_turn(&r->api);
    }
    job->count = job->started;
    while (!r->api.err.code && job->finished < job->count) api_turn(&r->api);
    if (r->bound.count || r->api.err.code) return r->api.err.code;
    buf_auto struct buf why = BUF_INIT;
    explain_waiting_pod(r, run_namespace(r, str_of(step->ns)), &why);
    return api_fail(&r->api, E_TIMEOUT, "no pod was scheduled within its duration%.*s",
                    STR_ARGS(buf_str(&why)));
}

static int await_created_pods(struct run *r, const struct plan_step *step, struct api_job *job)
{
    struct tracked_namespace *ns = run_namespace(r, str_of(step->ns));
    struct stall_check stall = {0};
    /* Even with skipWaitToCompletion, the watch must have shown the pods, so that a later step can delete them. */
    const size_t *done = step->skips_wait ? &r->seen : &r->bound.count;
    int rc = r->api.err.code;
    while (!rc && (job->finished < job->count || *done < job->count)) {
        if (job->finished == job->started)
            rc = check_stall(r, &stall, ns, STAGE_SCHEDULED, *done, job->count);
        if (!rc) rc = api_turn(&r->api);
    }
    if (step->skips_wait) ns->skipped += job->count;
    return rc;
}

int run_create_pods(struct run *r, const struct plan_step *step)
{
    struct api_job job = {.next = create_pod_next,
                          .may_start = step->collects && !step->steady ? run_has_time : NULL,
                          .owner = r,
                          .subject = step,
                          .count = step->count,
                          .parallel = r->options->connections};
    r->current = step;
    r->seen = r->bound.count = 0;
    int rc = step->collects ? run_start_measurement(r, step) : 0;
    if (rc) return rc;
    api_job_start(&r->api, &job);
    rc = step->steady ? hold_steady_state(r, step, &job) : await_created_pods(r, step, &job);
    if (rc) api_stop_jobs(&r->api);
    list_remove(&job.link);
    r->current = NULL;
    r->batch_count = job.count;
    if (!rc && step->collects) rc = run_stop_measurement(r, step);
    /* Kubernetes 1.31 has no deletePods step, and deletes pods in the background with this field instead. */
    const struct plan_step deletion = {.ns = step->ns, .per_s = step->per_s, .skips_wait = true};
    return rc || !step->per_s ? rc : run_delete_pods(r, &deletion);
}

/* --- deletePods --- */

static void delete_pod_next(struct api_task *t)
{
    const struct tracked_pod *pod = ((struct tracked_pod *const *)t->job->subject)[t->index];
    if (!t->stage)
        api_request(t, "DELETE", TOLERATE_MISSING, FIELD_NONE, "/api/v1/namespaces/%s/pods/%s",
                    pod->ns->name, pod->name);
}

static void delete_collection_next(struct api_task *t)
{
    const struct plan_step *step = t->job->subject;
    buf_auto struct buf selector = BUF_INIT;
    if (t->stage) return;
    mp_each(it, step->selector) {
        buf_puts(&selector, selector.len ? "," : "?labelSelector=");
        http_put_escaped(it.key, "", &selector);
        buf_puts(&selector, "%3D");
        http_put_escaped(it.value.s, "", &selector);
    }
    api_request(t, "DELETE", 0, FIELD_NONE, "/api/v1/namespaces/%s/pods%.*s", step->ns,
                STR_ARGS(buf_str(&selector)));
}

static int by_request_time(const void *a, const void *b)
{
    const struct tracked_pod *x = *(struct tracked_pod *const *)a,
                             *y = *(struct tracked_pod *const *)b;
    return x->since_ns < y->since_ns ? -1 : x->since_ns > y->since_ns;
}

int run_delete_pods(struct run *r, const struct plan_step *step)
{
    struct api_job *job = arena_new_of(r->arena, struct api_job);
    *job =
        (struct api_job){.next = delete_collection_next, .owner = r, .subject = step, .count = 1};
    if (step->per_s) {
        const struct tracked_namespace *ns = run_namespace(r, str_of(step->ns));
        struct tracked_pod *pod,
            **pods = arena_array(r->arena, struct tracked_pod *, ns->pods.count + 1);
        size_t count = 0;
        for (size_t i = 0; (pod = map_next(&ns->pods, &i));)
            if (pod->present && tracked_pod_matches(pod, step->selector)) pods[count++] = pod;
        qsort(pods, count, sizeof(struct tracked_pod *), by_request_time);
        *job = (struct api_job){
            .next = delete_pod_next, .subject = pods, .count = count, .per_s = (double)step->per_s};
    }
    if (!step->skips_wait) return api_job_run(&r->api, job);
    api_job_start(&r->api, job);
    return 0;
}
