/* CronJobs: each run starts once, when it is due. */
#include "actors/controllers/cronjob/cron_runs.h"
#include "actors/fixture.h"
#include "proto/scalar/timefmt.h"

#include <stdlib.h>

enum { MINUTE = 60 * 1000, HOUR = 60 * MINUTE };
static const int64_t START_S = 1700000000; /* 2023-11-14 22:13:20 */

static void create(struct fixture *s, const char *name, const char *schedule, const char *spec)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s'},'spec':{'schedule':'%s',%s'jobTemplate':{'metadata':"
                   "{'labels':{'a':'b'}},'spec':{'parallelism':0,'template':{'spec':{"
                   "'restartPolicy':'Never','containers':[{'name':'c','image':'i'}]}}}}}}",
                   name, schedule, spec);
    fixture_create(s, kind_cronjob, text);
    fixture_advance(s, 50);
}

/* In steps of ten seconds, which is faster. */
static void pass(struct fixture *s, uint64_t ms)
{
    for (uint64_t end = s->now_ms + ms; s->now_ms < end;) {
        s->now_ms += 10000;
        s->wall_ms += 10000;
        for (int i = 0; i < 12; i++) fixture_turn(s);
    }
}

static size_t count_jobs(struct fixture *s)
{
    return world_count(s->world, kind_job);
}

static struct object *job_at(struct fixture *s, const char *name, int64_t unix_s)
{
    mem_auto char *job = mem_printf("%s-%lld", name, (long long)(unix_s / 60));
    return fixture_get(s, kind_job, job);
}

static const char *status_text(struct fixture *s, const char *name, const char *field)
{
    static char text[64];
    struct str v = mp_str(status_path(fixture_get(s, kind_cronjob, name)->status, field));
    snprintf(text, sizeof text, "%.*s", (int)v.n, v.p ? v.p : "");
    return text;
}

static uint32_t count_active(struct fixture *s, const char *name)
{
    struct mp list = status_path(fixture_get(s, kind_cronjob, name)->status, "active");
    return list.type == MP_ARRAY ? list.count : 0;
}

static void finish(struct fixture *s, const struct object *job, const char *how)
{
    char now[TIME_TEXT];
    time_format_s(s->wall_ms / 1000, now);
    mem_auto char *status = mem_printf(
        "{'conditions':[{'type':'%s','status':'True'}],'startTime':'%s','completionTime':'%s'}",
        how, now, now);
    mem_auto char *name = mem_strdup(job->id->name);
    fixture_set_status(s, kind_job, name, status);
    fixture_advance(s, 50);
}

static unsigned count_events(struct fixture *s, const char *reason)
{
    unsigned n = 0;
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL))
        n += mp_is(doc_path(a->object->body, "reason"), reason);
    return n;
}

static void a_job_starts_at_each_due_time(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create(s, "c", "*/5 * * * *", "'timeZone':'Asia/Kolkata',");
    fixture_advance(s, 99 * 1000); /* 22:14:59.1 */
    assert_int_equal(count_jobs(s), 0);
    fixture_advance(s, 2000);
    assert_int_equal(count_jobs(s), 1);
    struct object *job = job_at(s, "c", START_S + 100);
    assert_non_null(job);
    struct mp notes = doc_path(job->body, "metadata.annotations"),
              owner = mp_at(doc_path(job->body, "metadata.ownerReferences"), 0);
    assert_true(mp_is(mp_get(notes, "batch.kubernetes.io/cronjob-scheduled-timestamp"),
                      "2023-11-15T03:45:00+05:30"));
    assert_true(mp_is(mp_get(object_labels(job), "a"), "b"));
    assert_true(mp_is(mp_get(owner, "kind"), "CronJob"));
    assert_true(mp_bool(mp_get(owner, "controller"), false));
    assert_int_equal(mp_i64(doc_path(job->body, "spec.backoffLimit"), 0), 6);
    assert_string_equal(status_text(s, "c", "lastScheduleTime"), "2023-11-14T22:15:00Z");
    assert_int_equal(count_active(s, "c"), 1);
    finish(s, job, "Complete");
    assert_int_equal(count_active(s, "c"), 0);
    assert_string_equal(status_text(s, "c", "lastSuccessfulTime"), "2023-11-14T22:15:01Z");
    pass(s, 10 * MINUTE);
    assert_int_equal(count_jobs(s), 3);
    fixture_close(s);
}

static void a_suspended_cron_job_rests(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create(s, "c", "* * * * *", "'suspend':true,");
    pass(s, 5 * MINUTE);
    assert_int_equal(count_jobs(s), 0);
    /* Of the missed runs only the last one starts. */
    assert_int_equal(fixture_edit(s, kind_cronjob, "c", "spec.suspend", "false").http, 200);
    fixture_advance(s, 100);
    assert_int_equal(count_jobs(s), 1);
    fixture_close(s);
}

static void concurrency_policies_are_kept(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create(s, "allow", "* * * * *", "");
    create(s, "forbid", "* * * * *", "'concurrencyPolicy':'Forbid',");
    create(s, "replace", "* * * * *", "'concurrencyPolicy':'Replace',");
    pass(s, 3 * MINUTE);
    assert_int_equal(count_active(s, "allow"), 3);
    assert_int_equal(count_active(s, "forbid"), 1);
    assert_int_equal(count_active(s, "replace"), 1);
    assert_non_null(job_at(s, "forbid", START_S + 60));
    assert_non_null(job_at(s, "replace", START_S + 180));
    assert_int_equal(count_jobs(s), 5);
    assert_int_equal(count_events(s, "JobAlreadyActive"), 1);
    /* What could not start does when there is room. */
    finish(s, job_at(s, "forbid", START_S + 60), "Failed");
    assert_non_null(job_at(s, "forbid", START_S + 180));
    fixture_close(s);
}

static void old_jobs_are_removed(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create(s, "c", "* * * * *", "'successfulJobsHistoryLimit':2,'failedJobsHistoryLimit':0,");
    for (int i = 1; i <= 5; i++) {
        pass(s, MINUTE);
        finish(s, job_at(s, "c", START_S + 60 * i), i == 2 ? "Failed" : "Complete");
    }
    fixture_advance(s, 100);
    assert_int_equal(count_jobs(s), 2);
    assert_non_null(job_at(s, "c", START_S + 240));
    assert_non_null(job_at(s, "c", START_S + 300));
    fixture_close(s);
}

static void a_deadline_drops_late_runs(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create(s, "late", "0 23 * * *", "'startingDeadlineSeconds':600,");
    create(s, "always", "0 23 * * *", "");
    system_lead(s->system, false);
    pass(s, 2 * HOUR);
    system_lead(s->system, true);
    fixture_advance(s, 100);
    assert_int_equal(count_jobs(s), 1);
    assert_int_equal(count_active(s, "always"), 1);
    fixture_close(s);
}

static void many_missed_runs_are_reported(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create(s, "c", "* * * * *", "");
    system_lead(s->system, false);
    pass(s, 3 * HOUR);
    system_lead(s->system, true);
    fixture_advance(s, 100);
    assert_int_equal(count_jobs(s), 1);
    assert_int_equal(count_events(s, "TooManyMissedTimes"), 1);
    fixture_close(s);
}

/* `kubectl create job --from=cronjob/c` */
static void a_job_made_by_hand_does_not_count(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create(s, "c", "* * * * *", "'concurrencyPolicy':'Forbid',");
    char uid[UID_TEXT];
    uid_text(&fixture_get(s, kind_cronjob, "c")->id->uid, uid);
    mem_auto char *job = mem_printf(
        "{'metadata':{'name':'m','annotations':{'cronjob.kubernetes.io/instantiate':'manual'},"
        "'ownerReferences':[{'apiVersion':'batch/v1','kind':'CronJob','name':'c','uid':'%s',"
        "'controller':true}]},'spec':{'template':{'spec':{'restartPolicy':'Never'}}}}",
        uid);
    fixture_create(s, kind_job, job);
    fixture_advance(s, 100);
    assert_int_equal(count_active(s, "c"), 0);
    assert_int_equal(count_events(s, "UnexpectedJob"), 1);
    pass(s, MINUTE);
    assert_int_equal(count_active(s, "c"), 1);
    fixture_close(s);
}

/* Names have room for one run a minute. */
static void a_second_run_of_a_minute_is_left_out(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create(s, "c", "@every 5s", "");
    fixture_advance(s, 6000);
    uint64_t entries = s->entries;
    fixture_advance(s, 30 * 1000);
    assert_int_equal(count_jobs(s), 1);
    assert_int_equal(s->entries, entries);
    fixture_advance(s, 10 * 1000); /* 22:14:06 */
    assert_int_equal(count_jobs(s), 2);
    fixture_close(s);
}

/* --- clocks and leaders --- */

struct starts { /* counts jobs by name: none may be created twice */
    struct subscriber subscriber;
    struct map names;
};

static void starts_changed(struct subscriber *subscriber, const struct change *c)
{
    struct starts *starts = container_of(subscriber, struct starts, subscriber);
    if (c->before || c->after->id->kind != kind_job) return;
    char *name = mem_strdup(c->after->id->name);
    if (map_put(&starts->names, name, strlen(name), name)) fail_msg("%s started twice", name);
}

static void starts_free(struct starts *starts)
{
    char *name;
    list_remove(&starts->subscriber.link);
    for (size_t i = 0; (name = map_next(&starts->names, &i));) mem_free(name);
    map_free(&starts->names);
}

static void no_jump_of_a_clock_starts_a_run_twice(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    uint64_t first = given ? strtoull(given, NULL, 10) : 1, last = given ? first : 8;
    for (uint64_t seed = first; seed <= last; seed++) {
        struct fixture *s = fixture_open(NULL);
        struct starts starts = {.subscriber.changed = starts_changed};
        world_subscribe(s->world, &starts.subscriber);
        s->seed = seed * 104729;
        create(s, "c", "*/3 * * * *",
               "'successfulJobsHistoryLimit':0,'concurrencyPolicy':'Replace',");
        create(s, "d", "@every 2m", "'successfulJobsHistoryLimit':1,");
        for (int i = 0; i < 150; i++) {
            unsigned what = (unsigned)(fixture_random64(s) >> 30) % 8;
            int64_t jump_ms =
                (int64_t)(fixture_random64(s) >> 40) % (i % 50 ? 5 * MINUTE : 6 * HOUR);
            if (what == 0) s->wall_ms += jump_ms;
            if (what == 1) s->wall_ms -= jump_ms;
            if (what == 2) {
                system_lead(s->system, false);
                if (s->flying) {
                    s->flying = false;
                    system_proposed(s->system, E_NOTLEADER);
                }
                system_lead(s->system, true);
            }
            struct actor *job = world_first(s->world, kind_job, NULL);
            if (what == 3 && job && !job->persisting) finish(s, job->object, "Complete");
            s->slow = what == 4;
            pass(s, MINUTE);
            s->slow = false;
        }
        assert_in_range(starts.names.count, 10, 400);
        starts_free(&starts);
        fixture_close(s);
    }
}

/* A clock that is set right again is followed at once. */
static void a_clock_that_is_set_wakes_cron_jobs(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create(s, "c", "0 4 * * *", "");
    fixture_advance(s, 1000);
    s->wall_ms = (START_S + 7 * 3600) * 1000;
    fixture_advance(s, 100);
    assert_int_equal(count_jobs(s), 1);
    fixture_close(s);
}

static void a_thousand_cron_jobs_cost_little(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    char name[16];
    for (int i = 0; i < 1000; i++) {
        snprintf(name, sizeof name, "c%d", i);
        mem_auto char *text = mem_printf(
            "{'metadata':{'name':'%s'},'spec':{'schedule':'15 22 * * *','jobTemplate':{'spec':"
            "{'parallelism':0,'template':{'spec':{'restartPolicy':'Never'}}}}}}",
            name);
        system_send(s->system, fixture_command(COMMAND_CREATE, kind_cronjob, text));
    }
    fixture_advance(s, 500);
    uint64_t entries = s->entries;
    fixture_advance(s, 98 * 1000);
    assert_int_equal(s->entries, entries);
    fixture_advance(s, 2000);
    assert_int_equal(count_jobs(s), 1000);
    assert_int_equal(count_active(s, "c999"), 1);
    assert_in_range(s->entries - entries, 2, 40);
    fixture_close(s);
}

/* --- which run is due --- */

static void runs_are_those_that_counting_finds(void **state)
{
    (void)state;
    static const char *const texts[] = {"* * * * *",        "*/7 3-5 * * *", "0 0 1 * *",
                                        "30 4 * * 1-5",     "@every 100s",   "5 5 29 2 *",
                                        "0 */6 * jan,jul *"};
    uint64_t seed = 11;
    struct time_zone *zone = NULL;
    assert_int_equal(time_zone_load(STR("Europe/Berlin"), &zone, NULL), 0);
    for (int i = 0; i < 400; i++) {
        struct cron c;
        assert_int_equal(cron_parse(str_of(texts[i % 7]), &c, NULL), 0);
        seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
        int64_t after_s = START_S + (int64_t)(seed >> 40),
                now_s = after_s + (int64_t)(seed >> 20) % (i % 2 ? 300 : 200000);
        int64_t due_s = 0, next_s = cron_next(&c, zone, after_s);
        for (; next_s <= now_s; next_s = cron_next(&c, zone, next_s)) due_s = next_s;
        struct cron_runs runs = cron_runs_find(&c, zone, after_s, now_s);
        assert_int_equal(runs.due_s, due_s);
        assert_int_equal(runs.next_s, next_s);
        assert_int_equal(runs.missed > 0, due_s > 0);
    }
    time_zone_free(zone);
}

static void a_date_that_never_comes_is_reported(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    create(s, "leap", "0 3 29 2 *", "");
    assert_int_equal(count_events(s, "InvalidSchedule"), 0);
    create(s, "never", "0 3 31 4 *", "");
    assert_int_equal(count_events(s, "InvalidSchedule"), 1);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_starts_at_each_due_time),
        cmocka_unit_test(a_suspended_cron_job_rests),
        cmocka_unit_test(concurrency_policies_are_kept),
        cmocka_unit_test(old_jobs_are_removed),
        cmocka_unit_test(a_deadline_drops_late_runs),
        cmocka_unit_test(many_missed_runs_are_reported),
        cmocka_unit_test(a_job_made_by_hand_does_not_count),
        cmocka_unit_test(a_second_run_of_a_minute_is_left_out),
        cmocka_unit_test(no_jump_of_a_clock_starts_a_run_twice),
        cmocka_unit_test(a_clock_that_is_set_wakes_cron_jobs),
        cmocka_unit_test(a_thousand_cron_jobs_cost_little),
        cmocka_unit_test(runs_are_those_that_counting_finds),
        cmocka_unit_test(a_date_that_never_comes_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
