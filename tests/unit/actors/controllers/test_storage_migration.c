/* StorageVersionMigrations, with a stand-in for the review thread that converts an object by renaming its version. */
#include "actors/fixture.h"
#include "actors/system/api_call.h"
#include "kube/crd/conversion.h"

#define SITES "sites.example.com"
#define VERSIONS(first, second)                                                                    \
    "[{'name':'v1','served':true,'storage':" #first                                                \
    "},{'name':'v2','served':true,'storage':" #second "}]"

static struct api_call *pending;
static size_t largest_batch;

static void take_call(struct api_caller *caller, struct api_call *c)
{
    (void)caller;
    assert_null(pending);
    pending = c;
}

static void answer(bool works)
{
    struct api_call *c = pending;
    struct rewrite_request *batch = &c->rewrite;
    struct definition *d = NULL;
    size_t kept = 0;
    pending = NULL;
    if (batch->count > largest_batch) largest_batch = batch->count;
    assert_int_equal(definition_compile(batch->crd, &d, NULL), 0);
    for (size_t i = 0; i < batch->count; i++) {
        struct object *o = batch->objects[i];
        if (conversion_is_needed(d->storage, o))
            batch->objects[kept++] = object_with_documents(
                o, conversion_set_api_version(doc_ref(o->body), d->storage), NULL);
        object_unref(o);
    }
    batch->count = kept;
    if (!works) error_set(&c->err, E_IO, "the webhook is down");
    definition_unref(d);
    api_call_end(c);
}

static void run(struct fixture *s, unsigned ms, bool works)
{
    for (unsigned passed = 0; passed < ms; passed += 10) {
        if (pending) answer(works);
        fixture_advance(s, 10);
    }
}

static const struct kind *sites(void)
{
    return kind_by_key(STR(SITES));
}

static void migrate(struct fixture *s, const char *name, const char *group, const char *resource)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s'},'spec':{'resource':{'group':'%s','resource':'%s'}}}",
                   name, group, resource);
    fixture_create(s, kind_migration, text);
}

static struct fixture *open_with_sites(unsigned count)
{
    static struct api_caller caller = {.call = take_call};
    struct fixture *s = fixture_open_as(NULL, &(struct system_options){.api_caller = &caller});
    fixture_create(s, kind_crd,
                   "{'metadata':{'name':'" SITES "'},'spec':{'group':'example.com','scope':"
                   "'Namespaced','names':{'plural':'sites','singular':'site','kind':'Site',"
                   "'listKind':'SiteList'},'versions':" VERSIONS(true, false) "}}");
    fixture_advance(s, 50);
    for (unsigned i = 0; i < count; i++) {
        mem_auto char *text = mem_printf("{'metadata':{'name':'s%03u'},'spec':{'n':1}}", i);
        fixture_create(s, sites(), text);
    }
    fixture_edit(s, kind_crd, SITES, "spec.versions", VERSIONS(false, true));
    return s;
}

static bool has(struct fixture *s, const struct kind *kind, const char *name, const char *type)
{
    return status_condition_is_true(fixture_get(s, kind, name)->status, type);
}

static void assert_message(struct fixture *s, const char *name, const char *type, const char *part)
{
    struct mp condition = status_condition(fixture_get(s, kind_migration, name)->status, type);
    struct str text = mp_str(mp_get(condition, "message"));
    assert_true(mp_is(mp_get(condition, "status"), "True"));
    if (!memmem(text.p, text.n, part, strlen(part))) fail_msg("%.*s", STR_ARGS(text));
}

static struct mp stored_versions(struct fixture *s)
{
    return status_path(fixture_get(s, kind_crd, SITES)->status, "storedVersions");
}

static void assert_migrated_to(struct fixture *s, const char *version)
{
    mem_auto char *api_version = mem_printf("example.com/%s", version);
    assert_true(has(s, kind_migration, "m", "Succeeded"));
    assert_false(has(s, kind_migration, "m", "Running"));
    assert_false(has(s, kind_crd, SITES, "StorageMigrating"));
    assert_int_equal(stored_versions(s).count, 1);
    assert_true(mp_is(mp_at(stored_versions(s), 0), version));
    for (struct actor *a = world_first(s->world, sites(), NULL); a; a = world_next(a, NULL)) {
        struct str noted = mp_str(doc_path(a->object->body, "apiVersion"));
        assert_true(noted.n ? str_is(noted, api_version) : !strcmp(version, "v1"));
    }
}

static void all_objects_are_rewritten_in_batches_despite_a_new_leader(void **state)
{
    (void)state;
    struct fixture *s = open_with_sites(250);
    migrate(s, "m", "example.com", "sites");
    for (unsigned ms = 0;
         doc_path(fixture_get(s, sites(), "s000")->body, "apiVersion").type == MP_END; ms += 10) {
        assert_true(ms < 1000);
        run(s, 10, true);
    }
    assert_true(has(s, kind_crd, SITES, "StorageMigrating"));
    assert_int_equal(stored_versions(s).count, 2);
    fixture_fail_over(s);
    if (pending) answer(true);
    run(s, 1000, true);
    assert_migrated_to(s, "v2");
    assert_int_equal(object_generation(fixture_get(s, sites(), "s249")), 1);
    assert_int_equal(largest_batch, 100);
    fixture_close(s);
}

static void a_concurrent_write_is_kept_and_migrated_later(void **state)
{
    (void)state;
    struct fixture *s = open_with_sites(2);
    migrate(s, "m", "example.com", "sites");
    while (!pending) fixture_advance(s, 10);
    fixture_edit(s, sites(), "s000", "spec.n", "2");
    run(s, 3000, true);
    assert_migrated_to(s, "v2");
    assert_int_equal(mp_i64(doc_path(fixture_get(s, sites(), "s000")->body, "spec.n"), 0), 2);
    fixture_close(s);
}

static void a_change_of_the_storage_version_is_noticed_at_any_time(void **state)
{
    (void)state;
    for (unsigned ms = 0;; ms += 10) {
        struct fixture *s = open_with_sites(2);
        migrate(s, "m", "example.com", "sites");
        run(s, ms, true);
        bool is_over = has(s, kind_migration, "m", "Succeeded");
        if (!is_over) {
            fixture_edit(s, kind_crd, SITES, "spec.versions", VERSIONS(true, false));
            /* The migration may end in the same entry, and then leaves both versions in the list. */
            run(s, 3000, true);
            if (stored_versions(s).count == 1) assert_migrated_to(s, "v1");
            assert_true(mp_list_has(stored_versions(s), STR("v1")));
        }
        fixture_close(s);
        if (is_over) break;
    }
}

static void a_failing_webhook_is_reported_and_awaited(void **state)
{
    (void)state;
    struct fixture *s = open_with_sites(2);
    migrate(s, "m", "example.com", "sites");
    run(s, 12000, false);
    assert_message(s, "m", "Running", "the webhook is down");
    assert_int_equal(stored_versions(s).count, 2);
    fixture_delete(s, kind_migration, "m");
    run(s, 100, false);
    assert_false(has(s, kind_crd, SITES, "StorageMigrating"));
    migrate(s, "m", "example.com", "sites");
    run(s, 100, false);
    run(s, 6000, true);
    assert_migrated_to(s, "v2");
    fixture_close(s);
}

static void built_in_kinds_need_no_write_and_unknown_ones_fail(void **state)
{
    (void)state;
    struct fixture *s = open_with_sites(0);
    migrate(s, "events", "events.k8s.io", "events");
    migrate(s, "reviews", "authentication.k8s.io", "tokenreviews");
    migrate(s, "unknown", "example.com", "others");
    run(s, 1000, true);
    assert_true(has(s, kind_migration, "events", "Succeeded"));
    assert_message(s, "reviews", "Failed", "are not stored");
    assert_message(s, "unknown", "Running", "others.example.com is neither");
    run(s, 62000, true);
    assert_message(s, "unknown", "Failed", "others.example.com is neither");
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_objects_are_rewritten_in_batches_despite_a_new_leader),
        cmocka_unit_test(a_concurrent_write_is_kept_and_migrated_later),
        cmocka_unit_test(a_change_of_the_storage_version_is_noticed_at_any_time),
        cmocka_unit_test(a_failing_webhook_is_reported_and_awaited),
        cmocka_unit_test(built_in_kinds_need_no_write_and_unknown_ones_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
