#include "actors/controllers/job/job_internal.h"
#include "actors/objects/world/legacy.h"
#include "base/mem.h"

bool job_is_finished(const struct object *job)
{
    return status_condition_is_true(job->status, "Complete") ||
           status_condition_is_true(job->status, "Failed");
}

/* --- choosing the pods --- */

static void view_add(struct job_view *v, struct job_pod *p, bool is_listed)
{
    if (p->in_view) return;
    p->in_view = true;
    p->listed_as_failed = false;
    p->recorded =
        is_listed || (p->succeeded && index_ranges_contain(&v->completed_before, p->index));
    mem_grow(v->pods, v->count, v->cap, 8); // NOLINT(bugprone-sizeof-expression)
    v->pods[v->count++] = p;
}

static void view_add_oldest(struct job_view *v, enum job_group group)
{
    struct job_pod *p = NULL;
    for (unsigned i = 0; i < JOB_RESULTS_MAX && (p = pod_table_next(&v->all->table, group, p)); i++)
        view_add(v, p, false);
}

void job_view_add_remaining(struct job_view *v)
{
    view_add_oldest(v, JOB_TRACKED);
}

/* --- results that the status already lists --- */

/* Adds the tracked pods in `list` to the view. Returns the number of listed pods that no longer have the finalizer. */
static int64_t add_listed(struct job_view *v, struct world *w, struct mp list, bool as_failed)
{
    int64_t gone = 0;
    mp_each(it, list) {
        struct uid uid;
        const struct actor *a = uid_parse(mp_str(it.value), &uid) ? world_by_uid(w, &uid) : NULL;
        struct job_pod *p =
            a && a->object ? pod_table_get(&v->all->table, (int64_t)a->object->id->created_revision)
                           : NULL;
        if (p && p->tracked) {
            view_add(v, p, true);
            p->listed_as_failed = as_failed;
        } else {
            gone++;
        }
    }
    return gone;
}

static void read_uncounted(struct job_view *v, struct world *w)
{
    struct mp lists = mp_get(v->status, JOB_UNCOUNTED), succeeded = mp_get(lists, "succeeded"),
              failed = mp_get(lists, "failed");
    if (!succeeded.count && !failed.count) return;
    v->gone_succeeded = add_listed(v, w, succeeded, false);
    v->gone_failed = add_listed(v, w, failed, true);
    v->succeeded += succeeded.type == MP_ARRAY ? succeeded.count : 0;
    v->failed += failed.type == MP_ARRAY ? failed.count : 0;
}

/* --- indexes --- */

/* Adds the indexes of the pods for which `has` is true. */
static void add_indexes(const struct job_view *v, struct index_ranges *ranges,
                        bool (*has)(const struct job_view *v, const struct job_pod *p))
{
    mem_auto int32_t *indexes = mem_alloc((v->count + 1) * sizeof *indexes);
    size_t n = 0;
    for (size_t i = 0; i < v->count; i++)
        if (v->pods[i]->index >= 0 && has(v, v->pods[i])) indexes[n++] = v->pods[i]->index;
    index_ranges_add(ranges, indexes, n);
}

static bool completes_its_index(const struct job_view *v, const struct job_pod *p)
{
    (void)v;
    return p->succeeded && p->tracked && !p->recorded;
}

static void read_stored_indexes(struct job_view *v)
{
    int32_t limit = (int32_t)v->completions;
    v->completed_before = index_ranges_parse(mp_str(mp_get(v->status, "completedIndexes")), limit);
    if (v->backoff_per_index < 0) return;
    v->failed_indexes = index_ranges_parse(mp_str(mp_get(v->status, "failedIndexes")), limit);
}

static void add_new_indexes(struct job_view *v)
{
    index_ranges_add_all(&v->completed, &v->completed_before);
    add_indexes(v, &v->completed, completes_its_index);
    v->succeeded = index_ranges_total(&v->completed);
    if (v->backoff_per_index >= 0) add_indexes(v, &v->failed_indexes, job_pod_fails_its_index);
}

/* --- the complete view --- */

static void count_new_ends(struct job_view *v)
{
    v->failed += pod_table_count(&v->all->table, JOB_HELD);
    for (size_t i = 0; i < v->count; i++) {
        const struct job_pod *p = v->pods[i];
        /* A held pod is in the view only if the status lists it, so it has been counted twice. */
        v->failed -= pod_row_is_in(&p->row, JOB_HELD);
        if (!p->tracked || p->recorded || !job_pod_counts(v, p)) continue;
        v->succeeded += p->succeeded;
        v->failed += p->failed && p->action != FAILURE_IGNORE;
    }
}

struct job_view job_view_read(const struct object *job, struct job_pods *all, struct system *s)
{
    struct mp spec = doc_path(job->body, "spec");
    struct job_view v = {.job = job,
                         .all = all,
                         .spec = spec,
                         .status = doc_root(status_doc(job->status)),
                         .system = s,
                         .now_s = controller_wall_s(s),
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
    v.is_decided = status_condition_is_true(job->status, "FailureTarget") ||
                   status_condition_is_true(job->status, "SuccessCriteriaMet");
    v.is_legacy = legacy_behavior_is_enabled(legacy_holder(system_world(s)));
    v.counts_restarts = mp_is(mp_path(spec, "template.spec.restartPolicy"), "OnFailure");
    if (v.indexed) read_stored_indexes(&v);
    return v;
}

void job_view_read_results(struct job_view *v, struct world *w)
{
    const struct pod_table *table = &v->all->table;
    v->active = pod_table_count(table, JOB_ACTIVE);
    v->ready = pod_table_count(table, JOB_READY);
    v->stopping = pod_table_count(table, JOB_STOPPING);
    v->is_partial = pod_table_count(table, JOB_ENDED) > JOB_RESULTS_MAX;
    read_uncounted(v, w);
    view_add_oldest(v, JOB_ENDED);
    count_new_ends(v);
    if (v->indexed) add_new_indexes(v);
}

void job_view_free(struct job_view *v)
{
    for (size_t i = 0; i < v->count; i++) v->pods[i]->in_view = false;
    mem_free(v->pods);
    index_ranges_free(&v->completed_before);
    index_ranges_free(&v->completed);
    index_ranges_free(&v->failed_indexes);
}
