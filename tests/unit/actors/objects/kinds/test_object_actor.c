/* Decisions that all kinds have in common. */
#include "actors/fixture.h"

static void names_are_unique(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    const char *pod = "{'metadata':{'name':'x'},'spec':{}}";
    fixture_create(s, kind_pod, pod);
    fixture_assert_refused(fixture_try_create(s, kind_pod, pod), 409, "AlreadyExists",
                           "pods \"x\" already exists");
    const char *rs = "{'metadata':{'name':'x'},'spec':{'replicas':0}}";
    fixture_create(s, kind_replicaset, rs);
    fixture_assert_refused(fixture_try_create(s, kind_replicaset, rs), 409, "AlreadyExists",
                           "replicasets.apps \"x\" already exists");
    fixture_close(s);
}

static void a_namespace_has_to_exist(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_assert_refused(
        fixture_try_create(s, kind_pod, "{'metadata':{'name':'x','namespace':'nope'},'spec':{}}"),
        404, "NotFound", "namespaces \"nope\" not found");
    fixture_assert_refused(fixture_delete(s, kind_pod, "x"), 404, "NotFound",
                           "pods \"x\" not found");
    fixture_close(s);
}

static void an_update_from_an_old_version_conflicts(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m'},'data':{'a':'1'}}");
    uint64_t old = fixture_get(s, kind_configmap, "m")->revision;
    assert_int_equal(fixture_edit(s, kind_configmap, "m", "data.a", "'2'").http, 200);
    struct command *c = fixture_command(COMMAND_UPDATE, kind_configmap,
                                        "{'metadata':{'name':'m'},'data':{'a':'3'}}");
    c->revision = old;
    fixture_assert_refused(
        fixture_send(s, c), 409, "Conflict",
        "Operation cannot be fulfilled on configmaps \"m\": the object has been modified; please "
        "apply your changes to the latest version and try again");
    c = fixture_command_on(COMMAND_DELETE, kind_configmap, "m");
    c->has_uid = true;
    struct outcome o = fixture_send(s, c);
    assert_int_equal(o.http, 409);
    assert_non_null(strstr(o.message, "Precondition failed: UID in precondition: 00000000-0000"));
    fixture_close(s);
}

static void an_update_that_changes_nothing_writes_nothing(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m'},'data':{'a':'1','b':'2'}}");
    fixture_advance(s, 100);
    uint64_t revision = s->world->revision;
    struct command *c = fixture_command(COMMAND_UPDATE, kind_configmap,
                                        "{'metadata':{'name':'m'},'data':{'b':'2','a':'1'}}");
    assert_int_equal(fixture_send(s, c).http, 200);
    assert_int_equal(s->world->revision, revision);
    fixture_close(s);
}

static void only_the_spec_counts_for_the_generation(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_replicaset,
                   "{'metadata':{'name':'x'},'spec':{'replicas':0,'selector':{}}}");
    assert_int_equal(fixture_get(s, kind_replicaset, "x")->generation, 1);
    fixture_edit(s, kind_replicaset, "x", "metadata.labels", "{'a':'b'}");
    assert_int_equal(fixture_get(s, kind_replicaset, "x")->generation, 1);
    fixture_edit(s, kind_replicaset, "x", "spec.minReadySeconds", "3");
    assert_int_equal(fixture_get(s, kind_replicaset, "x")->generation, 2);
    fixture_close(s);
}

static void a_deployments_annotations_count_too(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    const struct kind *deployment = kind_by_key(STR("deployments.apps"));
    fixture_create(s, deployment, "{'metadata':{'name':'x'},'spec':{}}");
    fixture_edit(s, deployment, "x", "metadata.labels", "{'a':'b'}");
    assert_int_equal(fixture_get(s, deployment, "x")->generation, 1);
    fixture_edit(s, deployment, "x", "metadata.annotations", "{'a':'b'}");
    assert_int_equal(fixture_get(s, deployment, "x")->generation, 2);
    fixture_close(s);
}

static void a_status_write_brings_metadata_and_leaves_the_spec(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_service,
                   "{'metadata':{'name':'v','finalizers':['a.b/c']},'spec':{'type':'ClusterIP'}}");
    struct command *c = fixture_command(
        COMMAND_STATUS, kind_service,
        "{'metadata':{'name':'v','labels':{'k':'v'},'finalizers':['a.b/c','d.e/f']},"
        "'spec':{'type':'Other'},"
        "'status':{'loadBalancer':{}}}");
    fixture_settle(s);
    uint64_t before = s->world->revision;
    assert_int_equal(fixture_send(s, c).http, 200);
    struct object *o = fixture_get(s, kind_service, "v");
    assert_int_equal(o->revision, before + 1); /* No version has the status alone. */
    assert_true(mp_is(doc_path(o->body, "metadata.labels.k"), "v"));
    assert_true(mp_is(doc_path(o->body, "spec.type"), "ClusterIP"));
    assert_int_equal(doc_path(o->body, "metadata.finalizers").count, 2);
    assert_int_equal(status_path(o->status, "loadBalancer").type, MP_MAP);
    fixture_close(s);
}

/* The controllers of cloud providers do this for load balancers. */
static void a_status_write_may_remove_the_last_finalizer(void **state)
{
    (void)state;
    static const char *const owners[] = {"", ",'managedFields':[{'manager':'m'}]"};
    for (size_t i = 0; i < 2; i++) {
        struct fixture *s = fixture_open(&controller_times_default);
        fixture_create(
            s, kind_service,
            "{'metadata':{'name':'v','finalizers':['a.b/c']},'spec':{'type':'ClusterIP'}}");
        assert_false(fixture_delete(s, kind_service, "v").removed);
        mem_auto char *more =
            mem_printf("{'metadata':{'name':'v','finalizers':['a.b/c','new/x']%s}}", owners[i]);
        struct command *c = fixture_command(COMMAND_STATUS, kind_service, more);
        c->status = fixture_doc("{'loadBalancer':{}}");
        assert_int_equal(fixture_send(s, c).http, 422);
        mem_auto char *none = mem_printf("{'metadata':{'name':'v'%s}}", owners[i]);
        c = fixture_command(COMMAND_STATUS, kind_service, none);
        c->status = fixture_doc("{'loadBalancer':{'ingress':[{'ip':'1.2.3.4'}]}}");
        assert_int_equal(fixture_send(s, c).http, 200);
        assert_null(fixture_get(s, kind_service, "v"));
        fixture_close(s);
    }
}

static void finalizers_hold_deleted_objects(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m','finalizers':['a.b/c']},'data':{}}");
    struct outcome o = fixture_delete(s, kind_configmap, "m");
    assert_int_equal(o.http, 200);
    assert_false(o.removed);
    struct object *m = fixture_get(s, kind_configmap, "m");
    assert_true(m->deleted_s > 0);
    assert_int_equal(m->grace_s, 0);
    o = fixture_edit(s, kind_configmap, "m", "metadata.finalizers", "['a.b/c','new.one/x']");
    assert_int_equal(o.http, 422);
    assert_non_null(
        strstr(o.message, "no new finalizers can be added if the object is being deleted"));
    assert_int_equal(fixture_edit(s, kind_configmap, "m", "metadata.finalizers", "[]").http, 200);
    assert_null(fixture_get(s, kind_configmap, "m"));
    fixture_close(s);
}

static void a_dry_run_answers_and_writes_nothing(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_advance(s, 100);
    uint64_t revision = s->world->revision;
    struct command *c =
        fixture_command(COMMAND_CREATE, kind_pod, "{'metadata':{'name':'x'},'spec':{}}");
    c->dry_run = true;
    assert_int_equal(fixture_send(s, c).http, 201);
    assert_null(fixture_get(s, kind_pod, "x"));
    assert_int_equal(s->world->revision, revision);
    fixture_close(s);
}

static void immutable_objects_do_not_change(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_secret,
                   "{'metadata':{'name':'k'},'immutable':true,'data':{'p':'cGFzcw=='}}");
    fixture_assert_refused(
        fixture_edit(s, kind_secret, "k", "data.p", "'b3RoZXI='"), 422, "Invalid",
        "Secret \"k\" is invalid: data: Forbidden: field is immutable when `immutable` is set");
    fixture_assert_refused(
        fixture_edit(s, kind_secret, "k", "immutable", "false"), 422, "Invalid",
        "Secret \"k\" is invalid: immutable: Forbidden: field is immutable when `immutable` is "
        "set");
    assert_int_equal(fixture_edit(s, kind_secret, "k", "metadata.labels", "{'a':'b'}").http, 200);
    fixture_close(s);
}

static void documents_too_large_for_an_entry_are_refused(void **state)
{
    (void)state;
    enum { LONG = 4 * 1024 * 1024 };
    struct fixture *s = fixture_open(&controller_times_default);
    buf_auto struct buf text = BUF_INIT;
    buf_puts(&text, "'");
    memset(buf_reserve(&text, LONG), 'x', LONG);
    text.len += LONG;
    buf_puts(&text, "'");
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m'},'data':{'a':'','b':''}}");
    assert_int_equal(fixture_edit(s, kind_configmap, "m", "data.a", text.data).http, 200);
    struct outcome o = fixture_edit(s, kind_configmap, "m", "data.b", text.data);
    fixture_assert_refused(o, 413, "RequestEntityTooLarge",
                           "the object would be larger than 6 MiB");
    assert_int_equal(mp_str(doc_path(fixture_get(s, kind_configmap, "m")->body, "data.b")).n, 0);
    fixture_close(s);
}

static void only_pods_can_be_bound(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'m'}}");
    assert_int_equal(fixture_send(s, fixture_command_on(COMMAND_BIND, kind_configmap, "m")).http,
                     405);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_are_unique),
        cmocka_unit_test(a_namespace_has_to_exist),
        cmocka_unit_test(an_update_from_an_old_version_conflicts),
        cmocka_unit_test(an_update_that_changes_nothing_writes_nothing),
        cmocka_unit_test(only_the_spec_counts_for_the_generation),
        cmocka_unit_test(a_deployments_annotations_count_too),
        cmocka_unit_test(a_status_write_brings_metadata_and_leaves_the_spec),
        cmocka_unit_test(a_status_write_may_remove_the_last_finalizer),
        cmocka_unit_test(finalizers_hold_deleted_objects),
        cmocka_unit_test(a_dry_run_answers_and_writes_nothing),
        cmocka_unit_test(immutable_objects_do_not_change),
        cmocka_unit_test(documents_too_large_for_an_entry_are_refused),
        cmocka_unit_test(only_pods_can_be_bound),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
