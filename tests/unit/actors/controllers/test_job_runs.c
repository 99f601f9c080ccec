/* Jobs: completions, parallelism, suspension, deadlines, and what belongs to a job. */
#include "actors/job_fixture.h"

static void a_job_runs_its_pods_and_completes(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "'completions':5,'parallelism':2,");
    assert_int_equal(fixture_count_pods(s, NULL, true), 2);
    assert_int_equal(job_count(s, "active"), 2);
    assert_int_equal(strlen(job_text(s, "startTime")), 20);
    struct mp labels = object_labels(job_pod(s, 0));
    char uid[UID_TEXT];
    uid_text(&job_get(s)->id->uid, uid);
    assert_true(mp_is(mp_get(labels, "job-name"), "j"));
    assert_true(mp_is(mp_get(labels, "controller-uid"), uid));
    assert_true(mp_is(mp_get(labels, "batch.kubernetes.io/job-name"), "j"));
    assert_true(mp_is(mp_get(labels, "batch.kubernetes.io/controller-uid"), uid));
    assert_true(str_starts(object_name(job_pod(s, 0)), "j-"));
    for (unsigned left = 5; left; left -= left < 2 ? left : 2) {
        assert_int_equal(job_end_all(s, 0), left < 2 ? left : 2);
        fixture_advance(s, 500);
    }
    assert_int_equal(job_count(s, "succeeded"), 5);
    assert_int_equal(fixture_count_pods(s, NULL, false), 5);
    job_assert_complete(s);
    fixture_close(s);
}

/* Without completions the pods share out the work: the first success says that it is done. */
static void a_work_queue_ends_with_its_pods(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "'parallelism':3,");
    assert_int_equal(fixture_count_pods(s, NULL, true), 3);
    job_end_pod(s, job_pod(s, 0), 0);
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 2);
    assert_string_equal(job_condition(s, "Complete"), "");
    job_end_all(s, 0);
    fixture_advance(s, 500);
    assert_int_equal(job_count(s, "succeeded"), 3);
    job_assert_complete(s);
    fixture_close(s);
}

static void parallelism_may_change(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "'completions':10,'parallelism':4,");
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.parallelism", "1").http, 200);
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, false), 1);
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.parallelism", "0").http, 200);
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, false), 0);
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.parallelism", "6").http, 200);
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 6);
    assert_int_equal(job_count(s, "failed"), 0); /* the deleted pods did not fail */
    fixture_close(s);
}

static void a_job_of_nothing_is_complete(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "'completions':0,");
    assert_int_equal(fixture_count_pods(s, NULL, false), 0);
    job_assert_complete(s);
    fixture_close(s);
}

static void a_suspended_job_has_no_pods(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "'completions':4,'parallelism':2,'suspend':true,");
    assert_int_equal(fixture_count_pods(s, NULL, false), 0);
    assert_string_equal(job_condition(s, "Suspended"), "JobSuspended: Job suspended");
    assert_string_equal(job_text(s, "startTime"), "");
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.suspend", "false").http, 200);
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 2);
    struct mp suspended = status_condition(job_get(s)->status, "Suspended");
    assert_true(mp_is(mp_get(suspended, "status"), "False"));
    assert_true(mp_is(mp_get(suspended, "reason"), "JobResumed"));
    assert_int_equal(strlen(job_text(s, "startTime")), 20);
    job_end_pod(s, job_pod(s, 0), 0);
    fixture_advance(s, 500);
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.suspend", "true").http, 200);
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 0);
    assert_int_equal(job_count(s, "succeeded"), 1);
    assert_int_equal(job_count(s, "failed"), 0);
    assert_string_equal(job_text(s, "startTime"), "");
    fixture_close(s);
}

static void a_job_fails_after_its_deadline(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    job_create(s, "j", "'parallelism':2,'completions':2,'activeDeadlineSeconds':5,");
    fixture_run(s, 4000);
    assert_int_equal(job_count(s, "ready"), 2);
    assert_string_equal(job_condition(s, "FailureTarget"), "");
    fixture_advance(s, 1500);
    /* Its containers still run: the job is not over yet. */
    assert_string_equal(job_condition(s, "FailureTarget"),
                        "DeadlineExceeded: Job was active longer than specified deadline");
    assert_string_equal(job_condition(s, "Failed"), "");
    assert_int_equal(job_count(s, "terminating"), 2);
    fixture_run(s, 1000);
    job_assert_failed(s, "DeadlineExceeded: Job was active longer than specified deadline");
    assert_int_equal(job_count(s, "failed"), 2);
    assert_int_equal(job_count(s, "terminating"), 0);
    assert_int_equal(fixture_count_pods(s, NULL, false), 0);
    fixture_close(s);
}

static void a_job_that_somebody_else_manages_is_left_alone(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "'managedBy':'example.com/queue',");
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, false), 0);
    assert_int_equal(doc_root(status_doc(job_get(s)->status)).count, 0);
    fixture_close(s);
}

static void matching_orphans_are_adopted_and_others_released(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "'parallelism':2,'completions':2,");
    mem_auto char *name = mem_strdup(job_pod(s, 0)->id->name);
    assert_int_equal(fixture_edit(s, kind_pod, name, "metadata.ownerReferences", "[]").http, 200);
    fixture_advance(s, 500);
    struct object *pod = fixture_get(s, kind_pod, name);
    assert_int_equal(doc_path(pod->body, "metadata.ownerReferences").count, 1);
    assert_true(body_has_finalizer(pod->body, JOB_TRACKING));
    assert_int_equal(fixture_edit(s, kind_pod, name, "metadata.labels", "{}").http, 200);
    fixture_advance(s, 500);
    pod = fixture_get(s, kind_pod, name);
    assert_int_equal(doc_path(pod->body, "metadata.ownerReferences").type, MP_END);
    assert_false(body_has_finalizer(pod->body, JOB_TRACKING));
    assert_int_equal(fixture_count_pods(s, NULL, true), 3);
    fixture_close(s);
}

/* Its pods go with it, though they have a finalizer that nobody else would remove. */
static void a_deleted_job_takes_its_pods_along(void **state)
{
    (void)state;
    static const enum propagation how[] = {PROPAGATION_BACKGROUND, PROPAGATION_FOREGROUND,
                                           PROPAGATION_ORPHAN};
    for (unsigned i = 0; i < 3; i++) {
        struct fixture *s = fixture_open(NULL);
        job_create(s, "j", "'parallelism':2,'completions':3,");
        job_end_pod(s, job_pod(s, 0), 0);
        struct command *c = fixture_command_on(COMMAND_DELETE, kind_job, "j");
        c->propagation = how[i];
        assert_int_equal(fixture_send(s, c).http, 200);
        fixture_advance(s, 2000);
        assert_null(job_get(s));
        size_t left = fixture_count_pods(s, NULL, false);
        assert_in_range(left, how[i] == PROPAGATION_ORPHAN ? 2 : 0,
                        how[i] == PROPAGATION_ORPHAN ? 3 : 0);
        for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
            assert_false(body_has_finalizer(a->object->body, JOB_TRACKING));
        fixture_close(s);
    }
}

static unsigned count_events(struct fixture *s, const char *reason)
{
    unsigned n = 0;
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL))
        n += mp_is(doc_path(a->object->body, "reason"), reason);
    return n;
}

static void events_say_what_a_job_does(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", "'parallelism':100,'completions':100,");
    assert_int_equal(count_events(s, "SuccessfulCreate"), 25); /* not one for each pod */
    job_create(s, "k", "");
    assert_int_equal(count_events(s, "SuccessfulCreate"), 26);
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.suspend", "true").http, 200);
    fixture_advance(s, 500);
    assert_int_equal(count_events(s, "Suspended"), 1);
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.suspend", "false").http, 200);
    fixture_advance(s, 500);
    assert_int_equal(count_events(s, "Resumed"), 1);
    job_end_all(s, 0);
    fixture_advance(s, 1000);
    assert_int_equal(count_events(s, "Completed"), 2);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_runs_its_pods_and_completes),
        cmocka_unit_test(a_work_queue_ends_with_its_pods),
        cmocka_unit_test(parallelism_may_change),
        cmocka_unit_test(a_job_of_nothing_is_complete),
        cmocka_unit_test(a_suspended_job_has_no_pods),
        cmocka_unit_test(a_job_fails_after_its_deadline),
        cmocka_unit_test(a_job_that_somebody_else_manages_is_left_alone),
        cmocka_unit_test(matching_orphans_are_adopted_and_others_released),
        cmocka_unit_test(a_deleted_job_takes_its_pods_along),
        cmocka_unit_test(events_say_what_a_job_does),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
