/* APIServices exist for the built-in groups and versions, and for those of custom definitions. */
#include "actors/fixture.h"
#include "proto/object/condition.h"

static bool available(struct fixture *s, const char *name)
{
    const struct object *o = fixture_get(s, kind_apiservice, name);
    return o && status_condition_is_true(o->status, "Available");
}

static void built_in_groups_and_versions_have_apiservices(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_advance(s, 500);
    assert_true(available(s, "v1.") && available(s, "v1.apps") && available(s, "v1beta1.policy"));
    assert_true(available(s, "v1beta1.metrics.k8s.io"));
    assert_null(fixture_get(s, kind_apiservice, "v1.apiregistration.k8s.io"));
    const struct object *o = fixture_get(s, kind_apiservice, "v1beta1.batch");
    assert_true(mp_is(doc_path(o->body, "spec.group"), "batch"));
    assert_true(mp_is(doc_path(o->body, "spec.version"), "v1beta1"));
    assert_int_equal(mp_i64(doc_path(o->body, "spec.groupPriorityMinimum"), 0), 17400);
    assert_int_equal(mp_i64(doc_path(o->body, "spec.versionPriority"), 0), 9);
    assert_int_equal(doc_path(fixture_get(s, kind_apiservice, "v1.")->body, "spec.group").type,
                     MP_END);
    uint64_t revision = s->world->revision;
    system_lead(s->system, false);
    system_lead(s->system, true);
    fixture_advance(s, 2000);
    assert_int_equal(s->world->revision, revision); /* nothing has changed, so nothing is written */
    fixture_delete(s, kind_apiservice, "v1.apps");
    fixture_advance(s, 200);
    assert_true(available(s, "v1.apps"));
    fixture_close(s);
}

#define DEFINITION                                                                                 \
    "{'metadata':{'name':'foos.ex.com'},'spec':{'group':'ex.com','scope':'Cluster','names':{"      \
    "'plural':'foos','singular':'foo','kind':'Foo','listKind':'FooList'},'versions':["             \
    "{'name':'v1','served':true,'storage':true},{'name':'v2','served':false,'storage':false}]}}"

static void a_definition_has_an_apiservice_while_it_is_served(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_crd, DEFINITION);
    fixture_advance(s, 1000);
    assert_true(available(s, "v1.ex.com"));
    assert_null(fixture_get(s, kind_apiservice, "v2.ex.com"));
    fixture_delete(s, kind_crd, "foos.ex.com");
    fixture_advance(s, 2000);
    assert_null(fixture_get(s, kind_apiservice, "v1.ex.com"));
    fixture_close(s);
}

static void only_apiservices_without_a_server_are_marked_available(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(
        s, kind_apiservice,
        "{'metadata':{'name':'v1.mine.com'},'spec':{'group':'mine.com','version':'v1'}}");
    fixture_create(s, kind_apiservice,
                   "{'metadata':{'name':'v1.far.com'},'spec':{'group':'far.com','version':'v1',"
                   "'service':{'namespace':'a','name':'b'}}}");
    fixture_advance(s, 1000);
    assert_true(available(s, "v1.mine.com"));
    assert_false(available(s, "v1.far.com"));
    fixture_delete(s, kind_apiservice, "v1.mine.com");
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_apiservice, "v1.mine.com"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(built_in_groups_and_versions_have_apiservices),
        cmocka_unit_test(a_definition_has_an_apiservice_while_it_is_served),
        cmocka_unit_test(only_apiservices_without_a_server_are_marked_available),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
