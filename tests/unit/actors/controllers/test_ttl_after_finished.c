/* Finished jobs are deleted after their ttlSecondsAfterFinished. */
#include "actors/fixture.h"

#define JOB(name, ttl) "{'metadata':{'name':'" name "'},'spec':{" ttl "}}"

static void a_finished_job_is_deleted_after_its_ttl(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_job, JOB("short", "'ttlSecondsAfterFinished':5"));
    fixture_create(s, kind_job, JOB("running", "'ttlSecondsAfterFinished':0"));
    fixture_create(s, kind_job, JOB("kept", ""));
    /* The stage's clock began at 22:13:20. */
    static const char *const done =
        "{'conditions':[{'type':'Failed','status':'True','lastTransitionTime':"
        "'2023-11-14T22:13:21Z'}]}";
    fixture_set_status(s, kind_job, "short", done);
    fixture_set_status(s, kind_job, "kept", done);
    fixture_advance(s, 4000);
    assert_true(fixture_has(s, kind_job, "short"));
    system_lead(s->system, false);
    system_lead(s->system, true); /* another leader continues */
    fixture_advance(s, 4000);
    assert_false(fixture_has(s, kind_job, "short"));
    assert_true(fixture_has(s, kind_job, "running"));
    assert_true(fixture_has(s, kind_job, "kept"));
    fixture_close(s);
}

static void a_later_finish_time_keeps_a_job_longer(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_job, JOB("short", "'ttlSecondsAfterFinished':5"));
    fixture_set_status(s, kind_job, "short",
                       "{'conditions':[{'type':'Failed','status':'True','lastTransitionTime':"
                       "'2023-11-14T22:13:21Z'}]}");
    fixture_advance(s, 4000);
    s->slow = true; /* the new status is not committed when the time is up */
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_job, "short");
    c->status = fixture_doc("{'conditions':[{'type':'Failed','status':'True','lastTransitionTime':"
                            "'2023-11-14T22:13:41Z'}]}");
    system_send(s->system, c);
    fixture_advance(s, 4000);
    s->slow = false;
    fixture_advance(s, 1000);
    assert_true(fixture_has(s, kind_job, "short"));
    fixture_advance(s, 20000);
    assert_false(fixture_has(s, kind_job, "short"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_finished_job_is_deleted_after_its_ttl),
        cmocka_unit_test(a_later_finish_time_keeps_a_job_longer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
