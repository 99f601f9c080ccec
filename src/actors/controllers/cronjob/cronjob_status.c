#include "actors/controllers/cronjob/cronjob_internal.h"
#include "proto/object/condition.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/timefmt.h"

int64_t cronjob_scheduled_time(const struct object *job)
{
    struct mp annotations = doc_path(job->body, "metadata.annotations");
    return time_parse_s(mp_str(mp_get(annotations, CRON_TIME_ANNOTATION)));
}

const char *cronjob_finished_condition(const struct object *job)
{
    static const char *const ends[] = {"Complete", "Failed"};
    for (unsigned i = 0; i < 2; i++)
        if (status_condition_is_true(job->status, ends[i])) return ends[i];
    return NULL;
}

/* --- the list of running jobs --- */

/* Returns the Job that an element of status.active names if it is still running. Otherwise it reports what became of
 * the Job. */
static const struct object *check_listed(const struct object *cronjob, struct mp reference,
                                         const struct dependents *jobs, struct recorder *recorder)
{
    struct uid uid;
    if (!uid_parse(mp_str(mp_get(reference, "uid")), &uid)) return NULL;
    const struct actor *a = world_by_uid(jobs->controller->world, &uid);
    if (!a || !ident_set_has(dependents_set(jobs, cronjob), a->object->id)) {
        struct str name = mp_str(mp_get(reference, "name"));
        recorder_event(recorder, cronjob, "Normal", "MissingJob", "Active job went missing: %.*s",
                       STR_ARGS(name));
        return NULL;
    }
    const char *end = cronjob_finished_condition(a->object);
    if (!end) return a->object;
    recorder_event(recorder, cronjob, "Normal", "SawCompletedJob",
                   "Saw completed job: %s, condition: %s", a->name, end);
    return NULL;
}

/* A manually created Job is not listed as active, and does not prevent scheduled Jobs from starting. */
static void list_active(struct record_list *active, const struct object *cronjob,
                        const struct dependents *jobs, struct recorder *recorder)
{
    const struct cronjob_index *index = dependents_state(jobs, cronjob);
    struct ident_set listed = {0};
    ident_set_each(e, &index->groups[JOBS_ACTIVE]) ident_set_update(&listed, e->id, 1);
    mp_each(it, status_path(cronjob->status, "active")) {
        const struct object *job = check_listed(cronjob, it.value, jobs, recorder);
        if (job) ident_set_update(&listed, job->id, 1);
    }
    ident_set_each(e, &listed) {
        const struct object *job = ident_object(jobs->controller->world, e->id);
        record_list_add(active,
                        RECORD(FIELD_IDENTITY(job),
                               FIELD_TEXT("apiVersion", job->id->kind->versions[0].api_version),
                               FIELD_DIGITS("resourceVersion", job->id->created_revision)));
    }
    ident_set_clear(&listed);
}

/* --- times --- */

int64_t cronjob_status_s(const struct object *o, const char *field)
{
    return time_parse_s(mp_str(status_path(o->status, field)));
}

/* A Job from the future counts only until the status has seen it, so that the status can return to the present. */
static int64_t latest_s(const struct object *cronjob, int64_t recorded_s,
                        const struct ident_set *jobs, int64_t now_s)
{
    const struct ident_entry *last = ident_set_last(jobs);
    while (last && last->key > now_s + CRON_AHEAD_S &&
           last->id->created_revision < cronjob->revision)
        last = ident_set_previous(last);
    return last && last->key > recorded_s ? last->key : recorded_s;
}

int64_t cronjob_started_s(const struct object *cronjob, const struct cronjob_index *index,
                          int64_t now_s)
{
    return latest_s(cronjob, cronjob_status_s(cronjob, "lastScheduleTime"),
                    &index->groups[JOBS_BY_SCHEDULE], now_s);
}

struct doc *cronjob_status(const struct object *cronjob, const struct dependents *jobs,
                           int64_t started_s, int64_t now_s, struct recorder *recorder)
{
    record_list_auto struct record_list active = {0};
    const struct cronjob_index *index = dependents_state(jobs, cronjob);
    int64_t succeeded_s = cronjob_status_s(cronjob, "lastSuccessfulTime");
    /* A success in the future goes together with its run, or it would hide all later ones. */
    if (started_s < cronjob_status_s(cronjob, "lastScheduleTime") && succeeded_s > now_s)
        succeeded_s = 0;
    succeeded_s = latest_s(cronjob, succeeded_s, &index->groups[JOBS_BY_COMPLETION], now_s);
    list_active(&active, cronjob, jobs, recorder);
    return RECORD_DOC(OMIT_EMPTY(FIELD_LIST("active", &active)),
                      OMIT_EMPTY(FIELD_TIME("lastScheduleTime", started_s)),
                      OMIT_EMPTY(FIELD_TIME("lastSuccessfulTime", succeeded_s)));
}
