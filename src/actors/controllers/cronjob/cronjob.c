/* The CronJob controller starts a Job for each run of a schedule.
 *
 * Runs become due by the wall clock, but the clocks of the masters may differ and jump. Three things keep a run from
 * starting twice: each Job records its scheduled time, its name is derived from the scheduled minute, and
 * status.lastScheduleTime remembers the latest run after the Job is deleted. No Job is started until the status is up
 * to date. A run that started while the clock was ahead is taken back from the status, or it would hold up all runs
 * until that time. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/cronjob/cron_runs.h"
#include "actors/controllers/cronjob/cronjob_internal.h"
#include "base/mem.h"
#include "kube/defaults/defaults.h"
#include "proto/log/age_record.h"
#include "proto/object/object_fields.h"
#include "proto/object/owners.h"
#include "proto/scalar/timefmt.h"

#include <stdlib.h>

enum {
    MANY_MISSED = 100,
    CLOCK_STEP_MS = 1000, /* A jump of at least this size means that the wall clock was set. */
    /* Cached time zones expire, because their rules change occasionally. */
    ZONE_MS = 3600 * 1000,
    ON_TIME_S = 5,
    DAY_S = 24 * 3600
};

struct cached_zone {
    char *name;
    struct time_zone *zone;
    uint64_t until_ms;
};

struct cronjobs {
    struct reconciler reconciler;
    struct dependents jobs;
    struct recorder *recorder;
    struct map zones;       /* Maps a time zone name to its struct cached_zone. */
    int64_t clock_ahead_ms; /* The wall clock time minus the monotonic time. */
};

static struct cronjobs *cronjobs_of(struct reconciler *r)
{
    return container_of(r, struct cronjobs, reconciler);
}

static int64_t wall_ms(const struct cronjobs *c)
{
    struct host *host = system_host(c->reconciler.system);
    return host->wall_ms(host);
}

/* --- schedules --- */

static void zone_free(struct cached_zone *z)
{
    time_zone_free(z->zone);
    mem_free(z->name);
    mem_free(z);
}

static int find_zone(struct cronjobs *c, struct str name, const struct time_zone **out,
                     struct error *err)
{
    struct cached_zone *z = map_get(&c->zones, name.p, name.n);
    uint64_t now_ms = c->reconciler.queue.now_ms;
    struct time_zone *zone = NULL;
    if (!z || z->until_ms <= now_ms) {
        int rc = time_zone_load(name, &zone, err);
        if (rc) return rc;
        if (z) map_del(&c->zones, z->name, name.n);
        if (z) zone_free(z);
        z = mem_new(struct cached_zone);
        *z = (struct cached_zone){mem_strndup(name.p, name.n), zone, now_ms + ZONE_MS};
        map_put(&c->zones, z->name, name.n, z);
    }
    *out = z->zone;
    return 0;
}

struct schedule {
    struct cron cron;
    /* The time zone, or NULL for UTC. The masters' local time zone is never used. */
    const struct time_zone *zone;
};

/* Returns false and records an Event if the schedule is unusable. Validation rejects invalid schedules, but an older
 * log may contain one, and a time zone can disappear. */
static bool read_schedule(struct cronjobs *c, const struct object *o, struct schedule *out)
{
    struct mp zone = doc_path(o->body, "spec.timeZone"), text = doc_path(o->body, "spec.schedule");
    struct error err = {0};
    *out = (struct schedule){0};
    if (zone.type == MP_STR && find_zone(c, zone.s, &out->zone, &err)) {
        recorder_event(c->recorder, o, "Warning", "UnknownTimeZone",
                       "invalid timeZone: \"%.*s\": %s", STR_ARGS(zone.s), err.text);
        return false;
    }
    if (cron_parse(mp_str(text), &out->cron, &err) == 0) return true;
    recorder_event(c->recorder, o, "Warning", "UnparseableSchedule",
                   "unparseable schedule: \"%.*s\" : %s", STR_ARGS(text.s), err.text);
    return false;
}

/* Returns the time up to which all runs count as already handled. */
static int64_t last_run(const struct object *o, int64_t last_s, int64_t now_s)
{
    if (last_s) return last_s;
    /* The creation time in the log can be ahead of this master's clock. In that case, only a run that has just become
     * due counts. */
    return o->id->created_s <= now_s ? o->id->created_s : now_s - ON_TIME_S;
}

static struct cron_runs find_runs(const struct object *o, const struct schedule *s, int64_t last_s,
                                  int64_t now_s)
{
    int64_t after_s = last_run(o, last_s, now_s), every_s = s->cron.every_s,
            deadline_s = mp_i64(doc_path(o->body, "spec.startingDeadlineSeconds"), -1);
    bool limited = deadline_s >= 0 && now_s - deadline_s > after_s;
    /* The search starts at the deadline, because runs before it may no longer start. */
    if (limited && !every_s) after_s = now_s - deadline_s;
    struct cron_runs runs = cron_runs_find(&s->cron, s->zone, after_s, now_s);
    if (!limited || !every_s) return runs;
    /* An "@every" schedule counts from the previous run, so runs that missed their deadline can only be dropped after
     * the search. */
    if (runs.due_s <= now_s - deadline_s) runs.due_s = 0;
    if (runs.missed > deadline_s / every_s) runs.missed = deadline_s / every_s;
    return runs;
}

/* --- jobs --- */

/* Formats the time as RFC 3339 in the given time zone. The caller frees the result with mem_free. */
static char *run_text(const struct time_zone *zone, int64_t run_s)
{
    char utc[TIME_TEXT];
    int32_t offset_s = time_zone_offset(zone, run_s), minutes = abs(offset_s) / 60;
    time_format_s(run_s + offset_s, utc);
    if (!offset_s) return mem_strdup(utc);
    return mem_printf("%.19s%c%02d:%02d", utc, offset_s < 0 ? '-' : '+', minutes / 60,
                      minutes % 60);
}

static struct doc *job_body(const struct object *o, const struct schedule *s, int64_t run_s)
{
    struct mp template = doc_path(o->body, "spec.jobTemplate"),
              metadata = mp_get(template, "metadata");
    mem_auto char *time = run_text(s->zone, run_s);
    struct buf buf_auto b = BUF_INIT, whole = BUF_INIT;
    record_write(&b, RECORD(FIELD_MAP("metadata", FIELD_COPY("labels", metadata),
                                      FIELD_EDIT("annotations", mp_get(metadata, "annotations"),
                                                 FIELD_TEXT(CRON_TIME_ANNOTATION, time)),
                                      FIELD_OWNERS(o)),
                            FIELD_COPY("spec", template)));
    defaults_apply(kind_job, mp_read_buf(&b), &whole);
    /* The defaults include a status, which does not belong in a body. */
    buf_clear(&b);
    record_write(&b, FIELD_EDIT(NULL, mp_read_buf(&whole), FIELD_REMOVED("status")));
    return doc_from_buf(&b);
}

/* The Job's name is derived from the scheduled minute. The run is skipped if that name is already taken, either by a
 * manually created Job or by an earlier run in the same minute, as with "@every 20s". */
static void start_job(struct cronjobs *c, struct work_item *item, const struct object *o,
                      const struct schedule *s, int64_t run_s)
{
    mem_auto char *name = mem_printf("%s-%lld", o->id->name, (long long)(run_s / 60));
    if (world_get(c->reconciler.world, kind_job, o->id->ns, str_of(name))) return;
    struct command *create =
        work_item_create(item, kind_job, o->id->ns, str_of(name), job_body(o, s, run_s));
    create->status = doc_empty();
    work_item_send(item, create);
}

/* Deletes the oldest Jobs until `keep` are left. Returns false if the turn ended first. */
static bool delete_jobs(struct work_item *item, const struct ident_set *jobs, int64_t keep)
{
    int64_t left = (int64_t)ident_set_count(jobs);
    for (const struct ident_entry *e = ident_set_first(jobs); e && left > keep;
         e = ident_set_next(e)) {
        const struct object *job = ident_object(system_world(item->queue->system), e->id);
        struct command *c = command_on(COMMAND_DELETE, job, item->queue->user, item->cause);
        c->propagation = PROPAGATION_BACKGROUND;
        work_item_send(item, c);
        if (--left > keep && work_item_yields(item)) return false;
    }
    return true;
}

/* Deletes the oldest Jobs that exceed the history limit at the path `limit`. Returns whether there are any. */
static bool delete_finished(struct work_item *item, const struct object *o,
                            const struct ident_set *jobs, const char *limit)
{
    int64_t keep = mp_i64(doc_path(o->body, limit), INT32_MAX),
            count = (int64_t)ident_set_count(jobs);
    delete_jobs(item, jobs, keep);
    return count && count > keep;
}

/* --- one CronJob --- */

/* Applies spec.concurrencyPolicy to the active Jobs. Returns false if the run that is due must not start now. */
static bool make_room(struct cronjobs *c, struct work_item *item, const struct object *o,
                      const struct cronjob_index *jobs, bool on_time)
{
    struct mp policy = doc_path(o->body, "spec.concurrencyPolicy");
    if (mp_is(policy, "Replace")) return delete_jobs(item, &jobs->groups[JOBS_REPLACEABLE], 0);
    if (!mp_is(policy, "Forbid") || !ident_set_count(&jobs->groups[JOBS_ACTIVE])) return true;
    if (on_time)
        recorder_event(c->recorder, o, "Normal", "JobAlreadyActive",
                       "Not starting job because prior execution is running and concurrency "
                       "policy is Forbid");
    return false;
}

static void run_schedule(struct cronjobs *c, struct work_item *item, const struct object *o,
                         const struct cronjob_index *jobs)
{
    struct schedule s;
    if (mp_bool(doc_path(o->body, "spec.suspend"), false) || !read_schedule(c, o, &s)) return;
    int64_t now_ms = wall_ms(c), now_s = now_ms / 1000;
    struct cron_runs runs = find_runs(o, &s, jobs->last_schedule_s, now_s);
    if (runs.missed > MANY_MISSED && runs.due_s)
        recorder_event(c->recorder, o, "Warning", "TooManyMissedTimes",
                       "too many missed start times. Set or decrease "
                       ".spec.startingDeadlineSeconds or check clock skew");
    if (runs.due_s && make_room(c, item, o, jobs, now_s - runs.due_s < ON_TIME_S))
        start_job(c, item, o, &s, runs.due_s);
    if (runs.next_s == CRON_NEVER) {
        struct str text = mp_str(doc_path(o->body, "spec.schedule"));
        recorder_event(c->recorder, o, "Warning", "InvalidSchedule",
                       "invalid schedule: %.*s : this date never comes, so no Job will start; "
                       "correct the day or the month",
                       STR_ARGS(text));
        return;
    }
    work_item_requeue_at(item,
                         c->reconciler.queue.now_ms + (uint64_t)(runs.next_s * 1000 - now_ms));
}

/* Returns whether a run at this time was started by a clock that was ahead. If instead the clock is behind now, the
 * runs until then have already happened, and must not be repeated. Nobody wants to wait more than a day for that. */
static bool started_ahead(struct cronjobs *c, const struct object *o, int64_t started_s,
                          int64_t now_s)
{
    const struct age_record *ages = system_get_options(c->reconciler.system)->ages;
    if (started_s <= now_s + CRON_AHEAD_S) return false;
    if (started_s > now_s + DAY_S) return true;
    return ages && now_s >= o->id->created_s && age_record_has_skipped(ages, wall_ms(c));
}

/* Returns the time of the latest run. One that started ahead of its time stands for the last one that was due. */
static int64_t latest_run_s(struct cronjobs *c, const struct object *o,
                            const struct cronjob_index *jobs, int64_t now_s)
{
    int64_t started_s = cronjob_started_s(o, jobs, now_s), until_s = now_s - ON_TIME_S;
    struct schedule s;
    if (!started_ahead(c, o, started_s, now_s) || !read_schedule(c, o, &s)) return started_s;
    int64_t due_s = cron_runs_find(&s.cron, s.zone, o->id->created_s, until_s).due_s;
    return due_s ? due_s : until_s;
}

static bool write_status(struct cronjobs *c, struct work_item *item, const struct object *o,
                         struct cronjob_index *jobs)
{
    int64_t now_s = wall_ms(c) / 1000;
    if (jobs->checked_revision == o->revision && !started_ahead(c, o, jobs->last_schedule_s, now_s))
        return false;
    struct doc *status =
        cronjob_status(o, &c->jobs, latest_run_s(c, o, jobs, now_s), now_s, c->recorder);
    if (status_same(o->status, status)) {
        jobs->checked_revision = o->revision;
        jobs->last_schedule_s = cronjob_status_s(o, "lastScheduleTime");
        doc_unref(status);
        return false;
    }
    struct command *command = command_on_version(COMMAND_STATUS, o, item->queue->user, item->cause);
    command->status = status;
    work_item_send(item, command);
    return true;
}

static void cronjob_reconcile(struct reconciler *r, struct work_item *item)
{
    struct cronjobs *c = cronjobs_of(r);
    const struct object *o = world_get(r->world, kind_cronjob, item->ns, work_item_name(item));
    if (!o) return;
    item->cause = dependents_cause(&c->jobs, o);
    struct cronjob_index *jobs = dependents_state(&c->jobs, o);
    if (write_status(c, item, o, jobs) || o->deleted_s) return;
    bool deletes =
        delete_finished(item, o, &jobs->groups[JOBS_COMPLETE], "spec.successfulJobsHistoryLimit");
    deletes |= delete_finished(item, o, &jobs->groups[JOBS_FAILED], "spec.failedJobsHistoryLimit");
    if (!deletes) run_schedule(c, item, o, jobs);
}

/* --- the reconciler --- */

static void cronjob_answered(struct reconciler *r, struct work_item *item,
                             const struct command *command, const struct result *result)
{
    struct cronjobs *c = cronjobs_of(r);
    const struct object *o = world_get(r->world, kind_cronjob, item->ns, work_item_name(item));
    if (!o || command->kind != kind_job || result->http == 409 || result->http == 404) return;
    bool creates = command->op == COMMAND_CREATE;
    if (result->http < 400)
        recorder_event(c->recorder, o, "Normal", creates ? "SuccessfulCreate" : "SuccessfulDelete",
                       "%s job %s", creates ? "Created" : "Deleted", command->name);
    else if (!str_is(str_of(result->cause.reason), "NamespaceTerminating"))
        recorder_event(c->recorder, o, "Warning", creates ? "FailedCreate" : "FailedDelete",
                       "Error %s job: %s", creates ? "creating" : "deleting", result->message);
}

/* Warns about a new Job that names a CronJob as its owner but was not started by this controller. `kubectl create job
 * --from` creates such Jobs. */
static void report_foreign(struct cronjobs *c, const struct change *change)
{
    const struct object *job = change->after;
    struct uid uid;
    if (change->before || cronjob_scheduled_time(job) || !body_controller_uid(job->body, &uid))
        return;
    struct actor *a = world_by_uid(c->reconciler.world, &uid);
    if (a && a->object && a->kind == kind_cronjob)
        recorder_event(c->recorder, a->object, "Warning", "UnexpectedJob",
                       "Saw a job that the controller did not create or forgot: %s", job->id->name);
}

static void cronjob_changed(struct reconciler *r, const struct change *change)
{
    struct cronjobs *c = cronjobs_of(r);
    dependents_changed(&c->jobs, change);
    /* The existing Jobs that a new leader receives have been reported before. */
    if (change->after && change->after->id->kind == kind_job && !r->subscriber.behind)
        report_foreign(c, change);
}

static void cronjob_restored(struct reconciler *r)
{
    dependents_restored(&cronjobs_of(r)->jobs);
}

static void cronjob_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_cronjob);
}

/* The delays in the queue were computed from the wall clock, so all CronJobs are queued again when that clock is
 * set. */
static void cronjob_turn(struct reconciler *r, uint64_t now_ms)
{
    struct cronjobs *c = cronjobs_of(r);
    int64_t ahead_ms = wall_ms(c) - (int64_t)now_ms, step_ms = ahead_ms - c->clock_ahead_ms;
    if (step_ms < CLOCK_STEP_MS && step_ms > -CLOCK_STEP_MS) return;
    c->clock_ahead_ms = ahead_ms;
    cronjob_add_all(r);
}

static void cronjob_init(struct reconciler *r, const struct controller_times *times)
{
    struct cronjobs *c = cronjobs_of(r);
    (void)times;
    cronjob_index_init(&c->jobs, r);
    c->recorder = recorder_new(r->system, "cronjob-controller", r->queue.user);
}

static void cronjob_free(struct reconciler *r)
{
    struct cronjobs *c = cronjobs_of(r);
    struct cached_zone *z;
    dependents_free(&c->jobs);
    recorder_free(c->recorder);
    for (size_t i = 0; (z = map_next(&c->zones, &i));) zone_free(z);
    map_free(&c->zones);
}

static const struct reconciler_type cronjob_type = {
    .name = "cronjob",
    .user = "system:serviceaccount:kube-system:cronjob-controller",
    .size = sizeof(struct cronjobs),
    .takes = "cronjobs.batch jobs.batch",
    .respects_budget = true,
    .init = cronjob_init,
    .free = cronjob_free,
    .changed = cronjob_changed,
    .restored = cronjob_restored,
    .add_all = cronjob_add_all,
    .turn = cronjob_turn,
    .reconcile = cronjob_reconcile,
    .answered = cronjob_answered};
const struct controller cronjob_controller = {.name = "cronjob", .reconciler = &cronjob_type};
