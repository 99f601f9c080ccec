/* Helpers for tests of Jobs: pods that end as the test says. */
#pragma once

#include "actors/fixture.h"
#include "proto/object/finalizers.h"
#include "proto/scalar/timefmt.h"

#define JOB_TRACKING "batch.kubernetes.io/job-tracking"
#define JOB_INDEX    "batch.kubernetes.io/job-completion-index"

/* `spec`: fields of the job's spec, each with a comma after it. */
static inline void job_create(struct fixture *s, const char *name, const char *spec)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s'},'spec':{%s'backoffLimit':6,'template':{'spec':{"
                   "'restartPolicy':'Never','containers':[{'name':'c','image':'i'}]}}}}",
                   name, spec);
    fixture_create(s, kind_job, text);
    fixture_advance(s, 100);
}

static inline struct object *job_get(struct fixture *s)
{
    return fixture_get(s, kind_job, "j");
}

static inline const char *job_text(struct fixture *s, const char *path)
{
    static char text[512];
    struct str v = mp_str(status_path(job_get(s)->status, path));
    snprintf(text, sizeof text, "%.*s", (int)v.n, v.p ? v.p : "");
    return text;
}

/* "reason: message" of a condition that is true, or "". */
static inline const char *job_condition(struct fixture *s, const char *type)
{
    static char text[512];
    struct mp c = status_condition(job_get(s)->status, type);
    struct str reason = mp_str(mp_get(c, "reason")), message = mp_str(mp_get(c, "message"));
    if (!mp_is(mp_get(c, "status"), "True")) return "";
    snprintf(text, sizeof text, "%.*s: %.*s", (int)reason.n, reason.p ? reason.p : "",
             (int)message.n, message.p ? message.p : "");
    return text;
}

static inline int64_t job_count(struct fixture *s, const char *field)
{
    return fixture_status(job_get(s), field);
}

/* The n-th pod that is neither finished nor being deleted, in the order of names. */
static inline struct object *job_pod(struct fixture *s, size_t n)
{
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        if (fixture_pod_active(a->object) && !n--) return a->object;
    fail_msg("there is no such pod");
    return NULL;
}

static inline struct object *job_pod_of(struct fixture *s, const char *index)
{
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL)) {
        struct mp notes = doc_path(a->object->body, "metadata.annotations");
        if (fixture_pod_active(a->object) && mp_is(mp_get(notes, JOB_INDEX), index))
            return a->object;
    }
    return NULL;
}

/* The pod's container ends with this code, at the current time. */
static inline void job_end_pod(struct fixture *s, const struct object *pod, int code)
{
    char now[TIME_TEXT];
    time_format_s(s->wall_ms / 1000, now);
    mem_auto char *status = mem_printf(
        "{'phase':'%s','containerStatuses':[{'name':'c','state':{'terminated':{'exitCode':%d,"
        "'finishedAt':'%s'}}}]}",
        code ? "Failed" : "Succeeded", code, now);
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, pod->id->name);
    c->status = fixture_doc(status);
    assert_int_equal(fixture_send(s, c).http, 200);
}

/* Each pod that is active now ends with this code. Returns how many there were. */
static inline unsigned job_end_all(struct fixture *s, int code)
{
    unsigned n = 0;
    struct actor *next;
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = next) {
        next = world_next(a, NULL);
        if (!fixture_pod_active(a->object)) continue;
        job_end_pod(s, a->object, code);
        n++;
    }
    return n;
}

/* A finished job leaves nothing behind that a pod's removal would wait for. */
static inline void job_assert_released(struct fixture *s)
{
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        assert_false(body_has_finalizer(a->object->body, JOB_TRACKING));
    struct mp uncounted = status_path(job_get(s)->status, "uncountedTerminatedPods");
    assert_int_equal(uncounted.type, MP_MAP);
    assert_int_equal(uncounted.count, 0);
}

static inline void job_assert_complete(struct fixture *s)
{
    static const char done[] = "CompletionsReached: Reached expected number of succeeded pods";
    assert_string_equal(job_condition(s, "SuccessCriteriaMet"), done);
    assert_string_equal(job_condition(s, "Complete"), done);
    assert_int_equal(strlen(job_text(s, "completionTime")), 20);
    assert_int_equal(job_count(s, "active"), 0);
    job_assert_released(s);
}

static inline void job_assert_failed(struct fixture *s, const char *why)
{
    assert_string_equal(job_condition(s, "FailureTarget"), why);
    assert_string_equal(job_condition(s, "Failed"), why);
    assert_string_equal(job_text(s, "completionTime"), "");
    assert_int_equal(job_count(s, "active"), 0);
    job_assert_released(s);
}
