/* Deletes what a run has created in a cluster that outlives it. The nodes have no kubelets, and the cluster may have no
 * controller manager, so nothing here relies on somebody else to finish a deletion. */
#include "bench/run/run_internal.h"

#include "bench/run/leftovers.h"

static const double CLEANUP_POLL_S = 0.02;

static void delete_and_release(struct api_task *t, const char *path)
{
    if (t->stage == 0)
        api_request(t, "DELETE", TOLERATE_MISSING | TOLERATE_CONFLICT, FIELD_NONE,
                    "%s?gracePeriodSeconds=0&propagationPolicy=Background", path);
    /* The finalizer of a CRD belongs to the API server, which must delete the custom resources. */
    else if (t->stage == 1 && t->response.n && strstr(t->response.p, "\"finalizers\":[") &&
             !strstr(path, "/customresourcedefinitions/"))
        api_request(t, "PATCH", TOLERATE_MISSING | TOLERATE_CONFLICT,
                    RECORD(FIELD_MAP("metadata", FIELD_NULL("finalizers"))), "%s", path);
}

static void remove_pod_next(struct api_task *t)
{
    const struct tracked_pod *pod = ((const struct pointers *)t->job->subject)->items[t->index];
    mem_auto char *path = mem_printf("/api/v1/namespaces/%s/pods/%s", pod->ns->name, pod->name);
    delete_and_release(t, path);
}

static void remove_object_next(struct api_task *t)
{
    const struct run *r = t->job->owner;
    delete_and_release(t, r->created.items[r->created.count - 1 - t->index]);
}

/* Adds an object whose creation had no clear outcome to those that are deleted, provided that it has the benchmark's
 * label. Without the label, it belongs to somebody else. */
static void check_uncertain_next(struct api_task *t)
{
    struct run *r = t->job->owner;
    char *path = r->uncertain.items[t->index];
    if (!t->stage)
        api_request(t, "GET", TOLERATE_MISSING, FIELD_NONE, "%s", path);
    else if (t->status == 200 && t->response.n && strstr(t->response.p, "\"" BENCH_LABEL "\":"))
        pointers_add(&r->created, path);
}

static int remove_pods_of_run(struct run *r)
{
    struct pointers pods = {0};
    for (size_t i = 0; i < r->created_namespaces; i++) {
        const struct tracked_namespace *ns = r->namespaces.items[i];
        struct tracked_pod *pod;
        for (size_t k = 0; ns->present && !ns->removed && (pod = map_next(&ns->pods, &k));)
            if (pod->present) pointers_add(&pods, pod);
    }
    int rc = run_in_parallel(r, remove_pod_next, &pods, pods.count);
    mem_free(pods.items);
    return rc;
}

static void delete_namespace_next(struct api_task *t)
{
    const struct run *r = t->job->owner;
    const struct tracked_namespace *ns = r->namespaces.items[t->index];
    if (!t->stage && !ns->removed)
        api_request(t, "DELETE", TOLERATE_MISSING | TOLERATE_CONFLICT, FIELD_NONE,
                    "/api/v1/namespaces/%s", ns->name);
}

struct namespace_poll {
    size_t remaining;
    bool controlled; /* A controller has removed one of the namespaces or written its conditions. */
};

static void poll_namespace_next(struct api_task *t)
{
    const struct run *r = t->job->owner;
    struct tracked_namespace *ns = r->namespaces.items[t->index];
    struct namespace_poll *poll = (struct namespace_poll *)t->job->subject;
    if (ns->removed) return;
    if (!t->stage) {
        api_request(t, "GET", TOLERATE_MISSING, FIELD_NONE, "/api/v1/namespaces/%s", ns->name);
        return;
    }
    ns->removed = t->status == 404;
    poll->remaining += !ns->removed;
    poll->controlled |= ns->removed || (t->response.n && strstr(t->response.p, "\"conditions\":["));
}

static void finalize_namespace_next(struct api_task *t)
{
    const struct run *r = t->job->owner;
    const struct tracked_namespace *ns = r->namespaces.items[t->index];
    if (!ns->removed && !ns->present) namespace_removal_next(t, str_of(ns->name), BENCH_LABEL);
}

static int await_namespace_removal(struct run *r)
{
    struct namespace_poll poll = {0};
    size_t before = SIZE_MAX;
    uint64_t since_ns = uv_hrtime();
    for (;;) {
        poll.remaining = 0;
        int rc = run_in_parallel(r, poll_namespace_next, &poll, r->created_namespaces);
        if (rc || !poll.remaining) return rc;
        if (poll.remaining < before) since_ns = uv_hrtime();
        before = poll.remaining;
        double waited_s = (double)(uv_hrtime() - since_ns) / 1e9;
        if (waited_s > r->options->stall_s + NAMESPACE_CONTROLLER_S)
            return api_fail(&r->api, E_TIMEOUT, "%zu namespaces are still terminating", before);
        bool *absent = &r->cluster->choice->lacks_namespace_controller;
        *absent |= !poll.controlled && waited_s > NAMESPACE_CONTROLLER_S;
        /* Logship finalizes only an empty namespace, so there is no need to wait out its time as Terminating. */
        bool finalizes = *absent || r->cluster->choice->source == CLUSTER_IN_DIR;
        rc = api_pause(&r->api, CLEANUP_POLL_S + waited_s / 10);
        /* A controller may have created further pods until the namespace began to terminate. */
        if (!rc) rc = remove_pods_of_run(r);
        if (!rc && finalizes)
            rc = run_in_parallel(r, finalize_namespace_next, NULL, r->created_namespaces);
        if (rc) return rc;
    }
}

int run_cleanup(struct run *r)
{
    /* The namespaces are deleted first, so that no controller can replace the pods. */
    int rc = run_in_parallel(r, delete_namespace_next, NULL, r->created_namespaces);
    if (!rc) rc = remove_pods_of_run(r);
    if (!rc) rc = run_in_parallel(r, check_uncertain_next, NULL, r->uncertain.count);
    if (!rc) rc = run_in_parallel(r, remove_object_next, NULL, r->created.count);
    return rc ? rc : await_namespace_removal(r);
}
