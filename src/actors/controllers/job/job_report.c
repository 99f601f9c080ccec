#include "actors/controllers/job/job_internal.h"
#include "base/mem.h"

enum { EVENTS_MAX = 25, EVENTS_MS = 300 * 1000 };

/* A Job can have thousands of pods, so only the first few in each interval get an Event. */
static bool may_report(struct job_state *s, uint64_t now_ms)
{
    if (now_ms >= s->events_ms) {
        s->events_ms = now_ms + EVENTS_MS;
        s->events_left = EVENTS_MAX;
    }
    return s->events_left && s->events_left--;
}

void job_report_pod(struct jobs *j, struct job_state *state, const struct object *job,
                    const struct command *c, const struct result *result)
{
    bool creates = c->op == COMMAND_CREATE, failed = result->http >= 400;
    if ((!creates && c->op != COMMAND_DELETE) || result->http == 404 || result->http == 409 ||
        str_is(str_of(result->cause.reason), "NamespaceTerminating") ||
        !may_report(state, j->reconciler.queue.now_ms))
        return;
    if (failed)
        recorder_event(j->recorder, job, "Warning", creates ? "FailedCreate" : "FailedDelete",
                       "Error %s: %s", creates ? "creating" : "deleting", result->message);
    else
        recorder_event(j->recorder, job, "Normal",
                       creates ? "SuccessfulCreate" : "SuccessfulDelete", "%s pod: %s",
                       creates ? "Created" : "Deleted", c->name);
}

static void report_end(struct jobs *j, const struct object *job)
{
    struct mp failed = status_condition(job->status, "Failed");
    if (status_condition_is_true(job->status, "Complete")) {
        if (mp_i64(status_path(job->status, "succeeded"), 0) >
            mp_i64(doc_path(job->body, "spec.completions"), INT64_MAX))
            recorder_event(j->recorder, job, "Warning", "TooManySucceededPods",
                           "More pods have succeeded than spec.completions asks for");
        recorder_event(j->recorder, job, "Normal", "Completed", "Job completed");
        return;
    }
    struct str reason = mp_str(mp_get(failed, "reason")),
               message = mp_str(mp_get(failed, "message"));
    mem_auto char *name = mem_strndup(reason.p, reason.n);
    recorder_event(j->recorder, job, "Warning", name, "%.*s", STR_ARGS(message));
}

void job_report_status(struct jobs *j, const struct object *before, const struct object *job)
{
    bool rested = status_condition_is_true(before->status, "Suspended"),
         rests = status_condition_is_true(job->status, "Suspended");
    if (rests != rested)
        recorder_event(j->recorder, job, "Normal", rests ? "Suspended" : "Resumed", "Job %s",
                       rests ? "suspended" : "resumed");
    if (job_is_finished(job) && !job_is_finished(before)) report_end(j, job);
}
