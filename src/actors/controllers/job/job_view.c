#include "actors/controllers/job/job_internal.h"
#include "base/mem.h"
#include "proto/scalar/timefmt.h"

bool job_is_finished(const struct object *job)
{
    return status_condition_is_true(job->status, "Complete") ||
           status_condition_is_true(job->status, "Failed");
}

/* --- pods --- */

static bool to_seconds(struct mp time, int64_t *out_s)
{
    int64_t us;
    if (!time_parse(mp_str(time), &us)) return false;
    *out_s = us / 1000000;
    return true;
}

int64_t job_pod_ended_s(const struct object *pod)
{
    struct mp containers = status_path(pod->status, "containerStatuses");
    int64_t last_s = 0, at_s = 0;
    bool all = containers.type == MP_ARRAY && containers.count > 0;
    for (struct mp_iter it = mp_items(containers); all && mp_iter_next(&it);) {
        all = to_seconds(
            status_value(pod->status, mp_path(it.value, "state.terminated.finishedAt")), &at_s);
        if (all && at_s > last_s) last_s = at_s;
    }
    if (all) return last_s;
    struct mp ready = status_condition(pod->status, "Ready");
    if (mp_is(mp_get(ready, "status"), "False") &&
        to_seconds(status_value(pod->status, mp_get(ready, "lastTransitionTime")), &at_s))
        return at_s;
    return pod->deleted_s ? pod->deleted_s - pod->grace_s : pod->id->created_s;
}

static int64_t count_annotation(const struct object *pod, const char *key)
{
    uint64_t n = 0;
    struct str text = mp_str(mp_get(doc_path(pod->body, "metadata.annotations"), key));
    return str_to_u64(text, &n) && n <= INT32_MAX ? (int64_t)n : 0;
}

int64_t job_pod_failures(const struct object *pod, bool all)
{
    return count_annotation(pod, JOB_FAILURES_ANNOTATION) +
           (all ? count_annotation(pod, JOB_IGNORED_ANNOTATION) : 0);
}

static int32_t completion_index(const struct job_view *v, const struct object *pod)
{
    uint64_t n;
    struct mp text = mp_get(doc_path(pod->body, "metadata.annotations"), JOB_INDEX_ANNOTATION);
    bool valid = v->indexed && str_to_u64(mp_str(text), &n) && n < (uint64_t)v->completions;
    return valid ? (int32_t)n : -1;
}

static struct job_pod read_pod(const struct job_view *v, struct object *o)
{
    struct str phase = pod_phase(o);
    struct job_pod p = {.object = o,
                        .index = completion_index(v, o),
                        .succeeded = str_is(phase, "Succeeded"),
                        .tracked = pod_is_tracked(o)};
    bool finished = p.succeeded || str_is(phase, "Failed");
    bool ended = finished || (o->deleted_s && !o->grace_s);
    p.active = !finished && !o->deleted_s;
    p.stopping = o->deleted_s && !ended;
    p.failed = !p.succeeded && (ended || (o->deleted_s && !v->replaces_ended));
    if (p.failed) p.action = job_failure_action(mp_get(v->spec, "podFailurePolicy"), o);
    return p;
}

static void read_pods(struct job_view *v, const struct object_list *list)
{
    v->pods = mem_alloc((list->count + 1) * sizeof *v->pods);
    v->count = list->count;
    for (size_t i = 0; i < list->count; i++) {
        struct job_pod *p = &v->pods[i];
        *p = read_pod(v, list->at[i]);
        v->active += p->active;
        v->ready += p->active && pod_is_ready(p->object);
        v->stopping += p->stopping;
    }
}

/* --- results that the status already lists --- */

/* Marks the tracked pods in `list` as recorded. Returns the number of listed pods that no longer have the finalizer. */
static int64_t mark_listed(const struct map *tracked, struct mp list)
{
    int64_t gone = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);) {
        struct uid uid;
        struct job_pod *p =
            uid_parse(mp_str(it.value), &uid) ? map_get(tracked, &uid, sizeof uid) : NULL;
        if (p)
            p->recorded = true;
        else
            gone++;
    }
    return gone;
}

static void read_uncounted(struct job_view *v)
{
    struct mp lists = mp_get(v->status, JOB_UNCOUNTED), succeeded = mp_get(lists, "succeeded"),
              failed = mp_get(lists, "failed");
    if (!succeeded.count && !failed.count) return;
    struct map tracked = {0};
    for (size_t i = 0; i < v->count; i++)
        if (v->pods[i].tracked)
            map_put(&tracked, &v->pods[i].object->id->uid, sizeof(struct uid), &v->pods[i]);
    v->gone_succeeded = mark_listed(&tracked, succeeded);
    v->gone_failed = mark_listed(&tracked, failed);
    map_free(&tracked);
    v->succeeded += succeeded.type == MP_ARRAY ? succeeded.count : 0;
    v->failed += failed.type == MP_ARRAY ? failed.count : 0;
}

/* --- indexes --- */

static bool fails_its_index(const struct job_view *v, const struct job_pod *p)
{
    if (!p->failed || !p->tracked || p->index < 0 || p->action == FAILURE_IGNORE) return false;
    return p->action == FAILURE_FAIL_INDEX ||
           job_pod_failures(p->object, false) >= v->backoff_per_index;
}

/* Adds the indexes of the pods for which `has` is true. */
static void add_indexes(const struct job_view *v, struct index_ranges *ranges,
                        bool (*has)(const struct job_view *v, const struct job_pod *p))
{
    mem_auto int32_t *indexes = mem_alloc((v->count + 1) * sizeof *indexes);
    size_t n = 0;
    for (size_t i = 0; i < v->count; i++)
        if (v->pods[i].index >= 0 && has(v, &v->pods[i])) indexes[n++] = v->pods[i].index;
    index_ranges_add(ranges, indexes, n);
}

static bool completes_its_index(const struct job_view *v, const struct job_pod *p)
{
    (void)v;
    return p->succeeded && p->tracked && !p->recorded;
}

static bool is_active(const struct job_view *v, const struct job_pod *p)
{
    (void)v;
    return p->active;
}

/* For each index that needs a new pod, sets replaced_first on the pod that failed last, so that it stays until its
 * replacement exists. */
static void choose_replaced(struct job_view *v)
{
    struct map last = {0};
    index_ranges_auto settled = {0};
    index_ranges_add_all(&settled, &v->completed);
    index_ranges_add_all(&settled, &v->failed_indexes);
    add_indexes(v, &settled, is_active);
    for (size_t i = 0; i < v->count; i++) {
        struct job_pod *p = &v->pods[i];
        if (!p->failed || !p->tracked || p->recorded || p->index < 0 ||
            index_ranges_contain(&settled, p->index))
            continue;
        struct job_pod *other = map_get(&last, &p->index, sizeof p->index);
        if (other && job_pod_failures(other->object, true) > job_pod_failures(p->object, true))
            continue;
        if (other) other->replaced_first = false;
        /* The entry is removed first, because its key points into the previous pod. */
        map_del(&last, &p->index, sizeof p->index);
        map_put(&last, &p->index, sizeof p->index, p);
        p->replaced_first = true;
    }
    map_free(&last);
}

static void read_indexes(struct job_view *v)
{
    int32_t limit = (int32_t)v->completions;
    v->completed_before = index_ranges_parse(mp_str(mp_get(v->status, "completedIndexes")), limit);
    for (size_t i = 0; i < v->count; i++) {
        struct job_pod *p = &v->pods[i];
        if (p->succeeded && p->index >= 0 && index_ranges_contain(&v->completed_before, p->index))
            p->recorded = true;
    }
    index_ranges_add_all(&v->completed, &v->completed_before);
    add_indexes(v, &v->completed, completes_its_index);
    v->succeeded = index_ranges_total(&v->completed);
    if (v->backoff_per_index < 0) return;
    v->failed_indexes = index_ranges_parse(mp_str(mp_get(v->status, "failedIndexes")), limit);
    add_indexes(v, &v->failed_indexes, fails_its_index);
    choose_replaced(v);
}

/* --- the complete view --- */

static void count_new_ends(struct job_view *v)
{
    for (size_t i = 0; i < v->count; i++) {
        const struct job_pod *p = &v->pods[i];
        if (!p->tracked || p->recorded || !job_pod_counts(v, p)) continue;
        v->succeeded += p->succeeded;
        v->failed += p->failed && p->action != FAILURE_IGNORE;
    }
}

struct job_view job_view_read(const struct object *job, const struct object_list *pods,
                              int64_t now_s)
{
    struct mp spec = doc_path(job->body, "spec");
    struct job_view v = {.job = job,
                         .spec = spec,
                         .status = doc_root(status_doc(job->status)),
                         .now_s = now_s,
                         .parallelism = mp_i64(mp_get(spec, "parallelism"), 1),
                         .completions = mp_i64(mp_get(spec, "completions"), -1),
                         .backoff_per_index = -1,
                         .indexed = mp_is(mp_get(spec, "completionMode"), "Indexed"),
                         .suspended = mp_bool(mp_get(spec, "suspend"), false),
                         .replaces_ended = mp_is(mp_get(spec, "podReplacementPolicy"), "Failed") ||
                                           mp_get(spec, "podFailurePolicy").type == MP_MAP};
    if (v.indexed) v.backoff_per_index = mp_i64(mp_get(spec, "backoffLimitPerIndex"), -1);
    if (v.indexed && v.completions < 0) v.completions = 0; /* Validation rejects such a Job. */
    v.succeeded = mp_i64(mp_get(v.status, "succeeded"), 0);
    v.failed = mp_i64(mp_get(v.status, "failed"), 0);
    read_pods(&v, pods);
    read_uncounted(&v);
    count_new_ends(&v);
    if (v.indexed) read_indexes(&v);
    return v;
}

void job_view_free(struct job_view *v)
{
    mem_free(v->pods);
    index_ranges_free(&v->completed_before);
    index_ranges_free(&v->completed);
    index_ranges_free(&v->failed_indexes);
}
