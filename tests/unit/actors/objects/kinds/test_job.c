/* Jobs select their pods by the uid that they get when they are created. */
#include "actors/fixture.h"
#include "actors/objects/fold/fold.h"

#define TEMPLATE(labels)                                                                           \
    "'template':{'metadata':{'labels':{" labels "}},'spec':{'containers':[{'name':'c'}]}}"

static const char template_labels[] = "spec.template.metadata.labels";
static const char selector[] = "spec.selector.matchLabels";
static const char uid_label[] = "batch.kubernetes.io/controller-uid";

static struct mp at(struct fixture *s, const char *name, const char *path)
{
    struct object *o = fixture_get(s, kind_job, name);
    assert_non_null(o);
    return doc_path(o->body, path);
}

static void assert_own(struct fixture *s, const char *name, struct mp text)
{
    char uid[UID_TEXT];
    uid_text(&fixture_get(s, kind_job, name)->id->uid, uid);
    assert_true(mp_is(text, uid));
}

static void a_job_selects_by_its_uid(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_job, "{'metadata':{'name':'a'},'spec':{" TEMPLATE("'x':'1'") "}}");
    struct mp labels = at(s, "a", template_labels);
    assert_int_equal(labels.count, 5);
    assert_true(mp_is(mp_get(labels, "x"), "1"));
    assert_true(mp_is(mp_get(labels, "job-name"), "a"));
    assert_own(s, "a", mp_get(labels, "controller-uid"));
    assert_true(mp_is(mp_get(labels, "batch.kubernetes.io/job-name"), "a"));
    assert_own(s, "a", mp_get(labels, uid_label));
    assert_int_equal(at(s, "a", selector).count, 1);
    assert_own(s, "a", mp_get(at(s, "a", selector), uid_label));
    fixture_close(s);
}

static void jobs_created_together_have_different_uids(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    struct outcome done[2] = {0};
    for (int i = 0; i < 2; i++) {
        struct command *c =
            fixture_command(COMMAND_CREATE, kind_job,
                            i ? "{'metadata':{'name':'b'},'spec':{" TEMPLATE("") "}}"
                              : "{'metadata':{'name':'a'},'spec':{" TEMPLATE("") "}}");
        c->done = fixture_record;
        c->data = &done[i];
        system_send(s->system, c);
    }
    fixture_advance(s, 20);
    assert_int_equal(done[0].http, 201);
    assert_int_equal(done[1].http, 201);
    assert_own(s, "a", mp_get(at(s, "a", selector), uid_label));
    assert_own(s, "b", mp_get(at(s, "b", selector), uid_label));
    fixture_close(s);
}

/* A job without labels gets those of its template. */
static void a_jobs_own_labels_are_kept(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_job, "{'metadata':{'name':'a'},'spec':{" TEMPLATE("") "}}");
    fixture_create(s, kind_job,
                   "{'metadata':{'name':'b','labels':{'x':'1'}},'spec':{" TEMPLATE("'x':'1'") "}}");
    assert_int_equal(at(s, "a", "metadata.labels").count, 4);
    assert_int_equal(at(s, "b", "metadata.labels").count, 1);
    fixture_close(s);
}

static void a_manual_selector_is_kept(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(
        s, kind_job,
        "{'metadata':{'name':'a'},'spec':{'manualSelector':true,'selector':{'matchLabels':"
        "{'x':'1'}}," TEMPLATE("'x':'1'") "}}");
    assert_int_equal(at(s, "a", template_labels).count, 1);
    assert_int_equal(at(s, "a", "spec.selector.matchLabels").count, 1);
    fixture_close(s);
}

static void keep_selector(struct command *c, const struct result *r)
{
    struct outcome *o = c->data;
    struct mp uid = mp_get(doc_path(r->object->body, selector), uid_label);
    o->done = true;
    snprintf(o->message, sizeof o->message, "%.*s", (int)uid.s.n, uid.s.p);
}

/* The answer has the uid that the job would get; nothing is written. */
static void a_dry_run_shows_a_uid(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    struct outcome o = {0};
    struct command *c = fixture_command(COMMAND_CREATE, kind_job,
                                        "{'metadata':{'name':'a'},'spec':{" TEMPLATE("") "}}");
    c->dry_run = true;
    c->done = keep_selector;
    c->data = &o;
    system_send(s->system, c);
    assert_true(o.done);
    assert_int_equal(strlen(o.message), UID_TEXT - 1);
    assert_string_not_equal(o.message, "00000000-0000-0000-0000-000000000000");
    assert_null(fixture_get(s, kind_job, "a"));
    fixture_close(s);
}

/* A log of an earlier release, whose jobs have the labels without a prefix only. */
static void an_older_log_gives_the_same_job(void **state)
{
    (void)state;
    struct doc *body = fixture_doc("{'metadata':{},'spec':{" TEMPLATE("") "}}");
    struct event e = {.type = EVENT_CREATED,
                      .kind = kind_job,
                      .ns = STR("default"),
                      .name = STR("a"),
                      .body = body,
                      .embeds_uid = true};
    struct object *job = fold_event(NULL, &e, 1000);
    assert_int_equal(doc_path(job->body, template_labels).count, 2);
    assert_int_equal(doc_path(job->body, selector).count, 1);
    assert_true(doc_path(job->body, "spec.selector.matchLabels.controller-uid").type == MP_STR);
    assert_int_equal(job->generation, 0);
    assert_int_equal(object_generation(job), 1);
    object_unref(job);
    doc_unref(body);
}

static void a_jobs_generation_counts_changes_of_its_spec(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_job,
                   "{'metadata':{'name':'a','finalizers':['x/y']},'spec':{" TEMPLATE("") "}}");
    assert_int_equal(object_generation(fixture_get(s, kind_job, "a")), 1);
    fixture_edit(s, kind_job, "a", "metadata.annotations", "{'a':'b'}");
    assert_int_equal(object_generation(fixture_get(s, kind_job, "a")), 1);
    fixture_edit(s, kind_job, "a", "spec.parallelism", "3");
    assert_int_equal(object_generation(fixture_get(s, kind_job, "a")), 2);
    fixture_delete(s, kind_job, "a");
    assert_int_equal(object_generation(fixture_get(s, kind_job, "a")), 3);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_job_selects_by_its_uid),
        cmocka_unit_test(jobs_created_together_have_different_uids),
        cmocka_unit_test(a_jobs_own_labels_are_kept),
        cmocka_unit_test(a_manual_selector_is_kept),
        cmocka_unit_test(a_dry_run_shows_a_uid),
        cmocka_unit_test(an_older_log_gives_the_same_job),
        cmocka_unit_test(a_jobs_generation_counts_changes_of_its_spec),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
