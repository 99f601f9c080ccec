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

static bool is_listed(struct mp active, const struct object *job)
{
    char uid[UID_TEXT];
    uid_text(&job->id->uid, uid);
    for (struct mp_iter it = mp_items(active); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "uid"), uid)) return true;
    return false;
}

static void report_missing(const struct object *cronjob, struct mp active,
                           const struct object_list *jobs, struct recorder *recorder)
{
    for (struct mp_iter it = mp_items(active); mp_iter_next(&it);) {
        struct uid uid;
        struct str name = mp_str(mp_get(it.value, "name"));
        bool found = !uid_parse(mp_str(mp_get(it.value, "uid")), &uid);
        for (size_t i = 0; i < jobs->count && !found; i++)
            found = uid_equal(&jobs->at[i]->id->uid, &uid);
        if (!found)
            recorder_event(recorder, cronjob, "Normal", "MissingJob",
                           "Active job went missing: %.*s", STR_ARGS(name));
    }
}

/* A manually created Job is not listed as active, and does not prevent scheduled Jobs from starting. */
static void list_active(struct record_list *active, const struct object *cronjob,
                        const struct object_list *jobs, struct recorder *recorder)
{
    struct mp before = status_path(cronjob->status, "active");
    for (size_t i = 0; i < jobs->count; i++) {
        const struct object *job = jobs->at[i];
        const char *end = cronjob_finished_condition(job);
        bool listed = is_listed(before, job);
        if (end && listed)
            recorder_event(recorder, cronjob, "Normal", "SawCompletedJob",
                           "Saw completed job: %s, condition: %s", job->id->name, end);
        if (end || (!listed && !cronjob_scheduled_time(job))) continue;
        record_list_add(active,
                        RECORD(FIELD_IDENTITY(job),
                               FIELD_TEXT("apiVersion", job->id->kind->versions[0].api_version),
                               FIELD_DIGITS("resourceVersion", job->id->created_revision)));
    }
    report_missing(cronjob, before, jobs, recorder);
}

/* --- times --- */

int64_t cronjob_status_s(const struct object *o, const char *field)
{
    return time_parse_s(mp_str(status_path(o->status, field)));
}

struct doc *cronjob_status(const struct object *cronjob, const struct object_list *jobs,
                           struct recorder *recorder)
{
    record_list_auto struct record_list active = {0};
    int64_t started_s = cronjob_status_s(cronjob, "lastScheduleTime"),
            succeeded_s = cronjob_status_s(cronjob, "lastSuccessfulTime");
    for (size_t i = 0; i < jobs->count; i++) {
        int64_t run_s = cronjob_scheduled_time(jobs->at[i]),
                done_s = cronjob_status_s(jobs->at[i], "completionTime");
        if (run_s > started_s) started_s = run_s;
        if (done_s > succeeded_s) succeeded_s = done_s;
    }
    list_active(&active, cronjob, jobs, recorder);
    return RECORD_DOC(OMIT_EMPTY(FIELD_LIST("active", &active)),
                      OMIT_EMPTY(FIELD_TIME("lastScheduleTime", started_s)),
                      OMIT_EMPTY(FIELD_TIME("lastSuccessfulTime", succeeded_s)));
}
