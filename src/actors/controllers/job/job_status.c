#include "actors/controllers/job/job_internal.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

/* The maximum number of pod UIDs that one status lists as uncounted. It is enough for the pods that terminate
 * between two syncs, and keeps the status small. */
enum { UNCOUNTED_MAX = 500 };

/* --- pod results --- */

enum pod_end { END_OPEN, END_SUCCESS, END_FAILURE, END_UNCOUNTED };

static enum pod_end failure_of(const struct job_view *v, const struct job_pod *p)
{
    bool ignored =
        job_failure_action(mp_get(v->spec, "podFailurePolicy"), p->row.object) == FAILURE_IGNORE;
    return ignored || !job_pod_counts(v, p) ? END_UNCOUNTED : END_FAILURE;
}

/* Returns how the pod's result counts. When a Job ends, its remaining pods end too. They count as failures if the Job
 * failed. Otherwise, only pods that really failed count. */
static enum pod_end end_of(const struct job_view *v, const struct job_outcome *o,
                           const struct job_pod *p)
{
    bool over = o->condition || v->job->deleted_s;
    bool failed = p->failed && (!o->condition || job_outcome_fails(o) ||
                                mp_is(status_path(p->row.object->status, "phase"), "Failed"));
    if (p->listed_as_failed) return END_FAILURE;
    if (p->succeeded) return job_pod_counts(v, p) ? END_SUCCESS : END_UNCOUNTED;
    if (failed) return p->replaced_first && !p->recorded && !over ? END_OPEN : failure_of(v, p);
    if (o->condition && job_outcome_fails(o)) return failure_of(v, p);
    return over ? END_UNCOUNTED : END_OPEN;
}

bool job_pod_can_untrack(const struct job_view *v, const struct job_outcome *o,
                         const struct job_pod *p)
{
    if (p->active && o->condition) return false; /* The pod is deleted first. */
    enum pod_end end = p->tracked ? end_of(v, o, p) : END_OPEN;
    return end == END_UNCOUNTED || (end != END_OPEN && p->recorded);
}

/* The pod UIDs that the next status lists as uncounted, and the indexes that it adds as completed. */
struct ends {
    struct record_list succeeded, failed;
    int32_t *indexes;
    size_t index_count;
};

static void list_end(struct ends *e, const struct job_view *v, const struct job_pod *p,
                     enum pod_end end)
{
    if (end == END_SUCCESS && v->indexed)
        e->indexes[e->index_count++] = p->index;
    else
        record_list_add(end == END_SUCCESS ? &e->succeeded : &e->failed,
                        FIELD_UID(NULL, &p->row.object->id->uid));
}

static struct ends list_ends(const struct job_view *v, const struct job_outcome *o)
{
    struct ends e = {.indexes = mem_alloc((v->count + 1) * sizeof *e.indexes)};
    /* Pods that are already listed go first, because they must stay listed. */
    for (int recorded = 1; recorded >= 0; recorded--)
        for (size_t i = 0; i < v->count; i++) {
            const struct job_pod *p = v->pods[i];
            enum pod_end end = p->tracked ? end_of(v, o, p) : END_OPEN;
            if (p->recorded != recorded || (end != END_SUCCESS && end != END_FAILURE)) continue;
            bool fits = e.succeeded.count + e.failed.count < UNCOUNTED_MAX;
            if (fits || recorded || (end == END_SUCCESS && v->indexed)) list_end(&e, v, p, end);
        }
    return e;
}

/* --- conditions --- */

static struct doc *with_condition(const struct job_view *v, struct doc *status, const char *type,
                                  const char *value, const char *reason, const char *message)
{
    struct mp old = doc_condition(status, type);
    if (mp_is(mp_get(old, "status"), value) &&
        str_eq(mp_str(mp_get(old, "reason")), str_of(reason)))
        return status;
    struct doc *next = status_with_condition(status, type, str_of(value), str_of(reason),
                                             str_of(message), v->now_s, "lastProbeTime");
    doc_unref(status);
    return next;
}

static bool is_over(const struct job_view *v, const struct job_plan *plan)
{
    return !v->active && !v->stopping && !plan->creates &&
           !pod_table_count(&v->all->table, JOB_TRACKED);
}

static struct doc *with_end(const struct job_view *v, const struct job_outcome *o,
                            struct doc *status)
{
    bool fails = job_outcome_fails(o);
    status =
        with_condition(v, status, fails ? "Failed" : "Complete", "True", o->reason, o->message);
    return fails ? status : replace_field(status, FIELD_TIME("completionTime", v->now_s));
}

/* --- the complete status --- */

/* The start time, from which activeDeadlineSeconds counts, is reset when a suspended Job is resumed. */
static struct record_field start_time(const struct job_view *v, bool resumes)
{
    struct str before = mp_str(mp_get(v->status, "startTime"));
    if (v->suspended && !before.n) return FIELD_NONE;
    return before.n && !resumes ? FIELD_TEXT("startTime", before)
                                : FIELD_TIME("startTime", v->now_s);
}

static struct doc *counts(const struct job_view *v, const struct job_plan *plan,
                          const struct ends *e, bool resumes, bool rests)
{
    struct buf buf_auto completed_text = BUF_INIT, failed_text = BUF_INIT;
    index_ranges_auto completed = {0};
    index_ranges_add_all(&completed, &v->completed_before);
    index_ranges_add(&completed, e->indexes, e->index_count);
    if (v->indexed) index_ranges_put(&completed, &completed_text);
    if (v->backoff_per_index >= 0) index_ranges_put(&v->failed_indexes, &failed_text);
    int64_t succeeded = mp_i64(mp_get(v->status, "succeeded"), 0) + v->gone_succeeded;
    int64_t failed = mp_i64(mp_get(v->status, "failed"), 0) + v->gone_failed;
    return RECORD_DOC(
        FIELD_COPY("conditions", v->status), FIELD_IF(!rests, start_time(v, resumes)),
        OMIT_EMPTY(FIELD_INT("active", v->active - plan->deleted)),
        OMIT_EMPTY(FIELD_INT("succeeded", v->indexed ? index_ranges_total(&completed) : succeeded)),
        OMIT_EMPTY(FIELD_INT("failed", failed)),
        OMIT_EMPTY(FIELD_TEXT("completedIndexes", &completed_text)),
        FIELD_IF(v->backoff_per_index >= 0, FIELD_TEXT("failedIndexes", &failed_text)),
        FIELD_MAP(JOB_UNCOUNTED, OMIT_EMPTY(FIELD_LIST("succeeded", &e->succeeded)),
                  OMIT_EMPTY(FIELD_LIST("failed", &e->failed))),
        FIELD_INT("ready", v->ready - plan->deleted_ready),
        FIELD_INT("terminating", v->stopping + plan->deleted_running));
}

static struct doc *with_suspension(const struct job_view *v, struct doc *status, bool was)
{
    if (v->suspended)
        return with_condition(v, status, "Suspended", "True", "JobSuspended", "Job suspended");
    if (was) return with_condition(v, status, "Suspended", "False", "JobResumed", "Job resumed");
    return status;
}

struct doc *job_status_next(const struct job_view *v, const struct job_plan *plan,
                            const struct job_outcome *earlier)
{
    job_outcome_auto o = {0};
    bool was = condition_is_true(mp_get(v->status, "conditions"), STR("Suspended"));
    int64_t active = v->active - plan->deleted + plan->creates;
    bool enough = v->completions < 0 ? v->succeeded > 0 : v->succeeded >= v->completions;
    if (earlier->condition)
        job_outcome_set(&o, earlier->condition, earlier->reason, earlier->message);
    else if (enough && !active && !v->is_partial)
        job_outcome_set(&o, "SuccessCriteriaMet", "CompletionsReached",
                        "Reached expected number of succeeded pods");
    bool manages = !o.condition && !v->job->deleted_s;
    struct ends e = list_ends(v, &o);
    struct doc *status =
        counts(v, plan, &e, manages && was && !v->suspended, manages && v->suspended && !was);
    if (manages) status = with_suspension(v, status, was);
    if (o.condition) status = with_condition(v, status, o.condition, "True", o.reason, o.message);
    if (o.condition && is_over(v, plan)) status = with_end(v, &o, status);
    record_list_free(&e.succeeded);
    record_list_free(&e.failed);
    mem_free(e.indexes);
    return status;
}
