/* Collects the requests of an HPA's pods, and their usage of CPU, memory or a custom metric as reported by their nodes
 * or by a metrics API. */
#include "actors/controllers/autoscaler/autoscaler_internal.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/object/pod.h"
#include "proto/scalar/duration.h"
#include "proto/scalar/quantity.h"
#include "proto/scalar/timefmt.h"

enum { ITEMS_PER_STEP = 64 };

struct usage_scope {
    struct str resource, container; /* If `container` is empty, all containers count. */
    bool is_cpu, with_requests;
    int64_t wall_ms;
    uint64_t now_ms;
    /* The nodes' usage reports, or NULL if the values come from a metrics API. */
    const struct usage_table *usage;
    /* Maps a pod name to its item (struct mp) in the response of the metrics API. */
    struct map items;
    struct mp *item_array; /* The storage of `items`. */
    struct mp_iter unindexed;
    struct replica *replicas;
    size_t count, cap;
    bool is_complete;
    bool has_stats; /* At least one pod has usage data. */
    /* The most recent pod body whose request was computed. `request` caches the result. */
    const struct doc *body;
    int64_t request;
    /* The creation revision of the oldest pod with an error, or 0 if there is none. */
    uint64_t flawed;
    struct error err;
};

/* Returns whether an error in this pod should replace the one recorded so far. The first error of the oldest pod is
 * reported, so that the result does not depend on the order in which the pods were found. */
static bool is_first_flaw(struct usage_scope *q, const struct object *pod)
{
    if (q->flawed && q->flawed <= pod->id->created_revision) return false;
    q->flawed = pod->id->created_revision;
    return true;
}

/* --- requests --- */

static bool request_in(struct mp owner, struct str resource, int64_t *sum)
{
    int64_t request;
    struct mp text = mp_get_str(mp_path(owner, "resources.requests"), resource);
    if (!quantity_milli(mp_str(text), &request)) return false;
    *sum += request;
    return true;
}

/* In a pod that has any pod-level request, not every container needs one of its own. */
static bool has_pod_level_requests(const struct usage_scope *q, const struct object *pod)
{
    return !q->container.n && doc_path(pod->body, "spec.resources.requests").count;
}

/* Adds the requests of the containers in `list` to *sum, and returns whether any container matched. If `sidecars` is
 * set, only init containers that keep running are counted. */
static bool requests_add(struct usage_scope *q, const struct object *pod, const char *list,
                         bool sidecars, int64_t *sum)
{
    bool found = false;
    mp_each(it, doc_path(pod->body, list)) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (sidecars && !mp_is(mp_get(it.value, "restartPolicy"), "Always")) continue;
        if (q->container.n && !str_eq(name, q->container)) continue;
        found = true;
        if (!request_in(it.value, q->resource, sum) && !has_pod_level_requests(q, pod) &&
            is_first_flaw(q, pod))
            error_set(&q->err, E_INVALID, "missing request for %.*s in container %.*s of Pod %s",
                      STR_ARGS(q->resource), STR_ARGS(name), pod->id->name);
    }
    return found;
}

/* A pod-level request takes precedence over the requests of the pod's containers. */
static int64_t pod_request(struct usage_scope *q, const struct object *pod)
{
    int64_t sum = 0;
    if (q->body == pod->body && q->flawed <= pod->id->created_revision) return q->request;
    if (q->container.n || !request_in(doc_path(pod->body, "spec"), q->resource, &sum)) {
        bool found = requests_add(q, pod, "spec.containers", false, &sum);
        found |= requests_add(q, pod, "spec.initContainers", true, &sum);
        if (!found && is_first_flaw(q, pod))
            error_set(&q->err, E_INVALID, "container %.*s not found in Pod %s",
                      STR_ARGS(q->container), pod->id->name);
        if (!sum && has_pod_level_requests(q, pod) && is_first_flaw(q, pod))
            error_set(&q->err, E_INVALID, "missing pod-level request for %.*s in Pod %s",
                      STR_ARGS(q->resource), pod->id->name);
    }
    q->body = pod->body;
    q->request = sum;
    return sum;
}

/* --- usage --- */

static bool pod_used(struct usage_scope *q, const struct object *pod,
                     const struct usage_report *report, int64_t *sum)
{
    const struct usage_sample *f;
    size_t count = report ? usage_find(report, &pod->id->uid, &f) : 0;
    bool found = false;
    for (size_t i = 0; i < count; i++) {
        if (q->container.n && !str_eq(usage_container_name(&f[i], pod->body), q->container))
            continue;
        *sum += q->is_cpu ? ((int64_t)f[i].cpu + 999) / 1000 : (int64_t)f[i].memory * 1000;
        found = true;
    }
    q->has_stats |= count != 0;
    if (count && !found && is_first_flaw(q, pod))
        error_set(&q->err, E_INVALID,
                  "unable to get metrics for resource %.*s: failed to get container metrics: "
                  "container %.*s not present in metrics for pod %s/%s",
                  STR_ARGS(q->resource), STR_ARGS(q->container), pod->id->ns, pod->id->name);
    return found && (q->is_cpu || str_is(q->resource, "memory"));
}

static bool time_ms(struct mp text, int64_t *out)
{
    int64_t us;
    if (!time_parse(mp_str(text), &us)) return false;
    *out = us / 1000;
    return true;
}

bool metric_value(struct mp quantity, int64_t *out)
{
    return quantity_milli(mp_str(quantity), out) && *out < INT64_MAX / 1024 &&
           *out > INT64_MIN / 1024;
}

/* Sums the usage in one item of a PodMetricsList. Returns false if a container lacks the resource, in which case the
 * pod counts as having no metrics. */
static bool item_used(const struct usage_scope *q, struct mp item, int64_t *sum)
{
    unsigned found = 0;
    mp_each(it, mp_get(item, "containers")) {
        int64_t used;
        if (q->container.n && !str_eq(mp_str(mp_get(it.value, "name")), q->container)) continue;
        if (++found > 1000 ||
            !metric_value(mp_get_str(mp_get(it.value, "usage"), q->resource), &used))
            return false;
        *sum += used;
    }
    return found;
}

static void measure_remotely(struct usage_scope *q, const struct object *pod,
                             struct replica_info *info, int64_t *used)
{
    const struct mp *item = map_get(&q->items, pod->id->name, pod->id->name_len);
    int64_t window_ns = 0;
    if (!item) return;
    info->is_measured =
        q->resource.n ? item_used(q, *item, used) : metric_value(mp_get(*item, "value"), used);
    q->has_stats |= info->is_measured;
    time_ms(mp_get(*item, "timestamp"), &info->measured_ms);
    if (!duration_parse(mp_str(mp_get(*item, "window")), &window_ns, NULL))
        info->window_ms = window_ns / 1000000;
}

static void measure(struct usage_scope *q, const struct object *pod, struct replica_info *info,
                    int64_t *used)
{
    const struct usage_report *report = usage_table_get(q->usage, pod->node, q->now_ms);
    info->is_measured = pod_used(q, pod, report, used);
    info->measured_ms = report ? report->at_ms : 0;
    info->window_ms = report ? report->window_ms : 0;
}

static struct replica pod_replica(struct usage_scope *q, const struct object *pod)
{
    struct replica r = {0};
    struct str phase = pod_phase(pod);
    struct replica_info info = {
        .is_gone = pod->deleted_s || str_is(phase, "Failed"),
        .is_pending = !phase.n || str_is(phase, "Pending"),
    };
    (q->usage ? measure : measure_remotely)(q, pod, &info, &r.used);
    if (q->is_cpu) {
        struct mp ready = status_condition(pod->status, "Ready");
        info.is_unready = mp_is(mp_get(ready, "status"), "False");
        info.has_condition = time_ms(status_path(pod->status, "startTime"), &info.started_ms) &&
                             time_ms(status_value(pod->status, mp_get(ready, "lastTransitionTime")),
                                     &info.changed_ms);
    }
    if (q->with_requests) r.request = pod_request(q, pod);
    r.state = replica_state(&info, q->is_cpu, q->wall_ms);
    return r;
}

static void add_replica(void *ctx, struct object *pod)
{
    struct usage_scope *q = ctx;
    mem_grow(q->replicas, q->count, q->cap, 16);
    q->replicas[q->count++] = pod_replica(q, pod);
}

/* Indexes the items of a metrics response by pod name. Returns false if the work item has yielded. */
static bool index_items(struct usage_scope *q, struct work_item *item)
{
    for (unsigned n = 1; mp_iter_next(&q->unindexed); n++) {
        struct mp *value = &q->item_array[q->unindexed.left];
        *value = q->unindexed.value;
        struct str name =
            mp_str(mp_path(*value, q->resource.n ? "metadata.name" : "describedObject.name"));
        if (name.n) map_put(&q->items, name.p, name.n, value);
        if (n % ITEMS_PER_STEP == 0 && work_item_yields(item)) return false;
    }
    return true;
}

static struct usage_scope *usage_scope_new(struct system *system,
                                           const struct usage_question *question)
{
    struct usage_scope *q = mem_alloc(sizeof *q);
    struct mp list = doc_path(question->answer->doc, "items");
    *q = (struct usage_scope){.resource = question->resource,
                              .container = question->container,
                              .is_cpu = str_is(question->resource, "cpu"),
                              .with_requests = question->with_requests,
                              .usage = question->answer->remote ? NULL : system_usage(system),
                              .is_complete = question->answer->err.code != 0};
    if (list.type != MP_ARRAY) return q;
    q->unindexed = mp_items(list);
    q->item_array = mem_alloc((list.count + 1UL) * sizeof *q->item_array);
    return q;
}

void usage_scope_free(struct usage_scope *q)
{
    if (!q) return;
    map_free(&q->items);
    mem_free(q->item_array);
    mem_free(q->replicas);
    mem_free(q);
}

bool scaler_collect_usage(struct scaler *s, const struct usage_question *question,
                          struct work_item *item)
{
    struct system *system = s->controller->reconciler.system;
    struct host *host = system_host(system);
    if (!question->answer->usage) question->answer->usage = usage_scope_new(system, question);
    struct usage_scope *q = question->answer->usage;
    if (q->is_complete) return true;
    /* The wall clock is needed to compare with timestamps in the pods. */
    q->wall_ms = host->wall_ms(host);
    q->now_ms = controller_now_ms(system);
    q->body = NULL; /* The body may have been freed since the last turn. */
    q->is_complete = index_items(q, item) && scaler_visit_pods(s, item, add_replica, q);
    return q->is_complete;
}

static int explain_missing(const struct metric_answer *answer, struct error *err)
{
    struct str resource = answer->usage->resource;
    const char *api = resource.n ? "resource" : "custom";
    const struct error *why = &answer->err;
    if (why->code)
        error_set(err, why->code, "unable to fetch metrics from %s metrics API: %s", api,
                  why->text);
    else
        error_set(err, E_NOTFOUND, "no metrics returned from %s metrics API", api);
    if (!resource.n) return err->code;
    return error_wrap(err, err->code, "unable to get metrics for resource %.*s",
                      STR_ARGS(resource));
}

int scaler_usage(const struct metric_answer *answer, const struct replica **out, size_t *count,
                 struct error *err)
{
    const struct usage_scope *q = answer->usage;
    *out = q->replicas;
    *count = q->count;
    if (q->flawed) return error_set(err, E_INVALID, "%s", q->err.text);
    return q->has_stats ? 0 : explain_missing(answer, err);
}
