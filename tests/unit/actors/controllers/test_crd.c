/* CustomResourceDefinitions and custom objects in the core: names, creation and deletion. */
#include "actors/fixture.h"
#include "actors/objects/kinds/crd.h"
#include "proto/object/condition.h"
#include "proto/object/finalizers.h"

#define CRD(plural, kind, more)                                                                    \
    "{'metadata':{'name':'" plural ".example.com'},'spec':{'group':'example.com','scope':"         \
    "'Namespaced','names':{'plural':'" plural "','singular':'" kind "','kind':'" kind              \
    "','listKind':'" kind "List'" more "},'versions':[{'name':'v1','served':true,'storage':true}]" \
    "}}"

static const struct kind *custom(const char *plural)
{
    mem_auto char *key = mem_printf("%s.example.com", plural);
    return kind_by_key(str_of(key));
}

static struct object *crd(struct fixture *s, const char *plural)
{
    mem_auto char *key = mem_printf("%s.example.com", plural);
    return fixture_get(s, kind_crd, key);
}

static const char *condition(struct fixture *s, const char *plural, const char *type, char out[100])
{
    struct mp c = status_condition(crd(s, plural)->status, type);
    struct str status = mp_str(mp_get(c, "status")), reason = mp_str(mp_get(c, "reason"));
    snprintf(out, 100, "%.*s %.*s", (int)status.n, status.n ? status.p : "", (int)reason.n,
             reason.n ? reason.p : "");
    return out;
}

static void define(struct fixture *s, const char *text)
{
    fixture_create(s, kind_crd, text);
    fixture_advance(s, 50);
}

static struct outcome put(struct fixture *s, const struct kind *kind, const char *name)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'spec':{'n':1}}", name);
    return fixture_try_create(s, kind, text);
}

static void a_definition_is_established_when_its_names_are_free(void **state)
{
    (void)state;
    char text[100];
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, CRD("crons", "Cron", ",'shortNames':['cr']"));
    assert_string_equal(condition(s, "crons", "NamesAccepted", text), "True NoConflicts");
    assert_string_equal(condition(s, "crons", "Established", text), "True InitialNamesAccepted");
    struct mp names = status_path(crd(s, "crons")->status, "acceptedNames");
    assert_true(mp_is(mp_get(names, "kind"), "Cron"));
    assert_true(mp_is(mp_at(mp_get(names, "shortNames"), 0), "cr"));
    assert_true(mp_is(mp_at(status_path(crd(s, "crons")->status, "storedVersions"), 0), "v1"));
    uint64_t revision = s->world->revision;
    fixture_advance(s, 500);
    assert_int_equal(s->world->revision, revision); /* nothing more is written */
    fixture_close(s);
}

static void a_name_belongs_to_the_first_definition(void **state)
{
    (void)state;
    char text[100];
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, CRD("crons", "Cron", ",'shortNames':['c']"));
    define(s, CRD("others", "Cron", ""));
    define(s, CRD("cats", "Cat", ",'shortNames':['c']"));
    assert_string_equal(condition(s, "others", "NamesAccepted", text), "False ListKindConflict");
    assert_string_equal(condition(s, "others", "Established", text), "False NotAccepted");
    assert_string_equal(condition(s, "cats", "NamesAccepted", text), "False ShortNamesConflict");
    assert_true(mp_is(mp_get(status_condition(crd(s, "cats")->status, "NamesAccepted"), "message"),
                      "\"c\" is already in use"));
    assert_int_equal(put(s, custom("others"), "x").http, 404);
    fixture_delete(s, kind_crd, "crons.example.com");
    fixture_advance(s, 500);
    assert_null(crd(s, "crons"));
    assert_string_equal(condition(s, "others", "Established", text), "True InitialNamesAccepted");
    assert_string_equal(condition(s, "cats", "NamesAccepted", text), "True NoConflicts");
    fixture_close(s);
}

static void a_new_leader_knows_the_names_and_passes_on_released_ones(void **state)
{
    (void)state;
    char text[100];
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, CRD("crons", "Cron", ",'shortNames':['c']"));
    controllers_stop(s->controllers);
    controllers_start(s->controllers);
    define(s, CRD("dogs", "Dog", ",'shortNames':['c']"));
    define(s, CRD("cats", "Cat", ",'shortNames':['c']"));
    assert_string_equal(condition(s, "cats", "NamesAccepted", text), "False ShortNamesConflict");
    /* Its own plural is no conflict. Of the two that wait, the first by name gets the short name. */
    fixture_edit(s, kind_crd, "crons.example.com", "spec.names.shortNames", "['crons']");
    fixture_advance(s, 500);
    assert_string_equal(condition(s, "crons", "NamesAccepted", text), "True NoConflicts");
    assert_string_equal(condition(s, "cats", "NamesAccepted", text), "True NoConflicts");
    assert_string_equal(condition(s, "dogs", "NamesAccepted", text), "False ShortNamesConflict");
    for (unsigned i = 0; i < 3; i++) {
        assert_true(fixture_has(s, kind_apiservice, "v1.example.com"));
        const char *const names[] = {"cats.example.com", "crons.example.com", "dogs.example.com"};
        fixture_delete(s, kind_crd, names[i]);
        fixture_advance(s, 500);
    }
    assert_false(fixture_has(s, kind_apiservice, "v1.example.com"));
    fixture_close(s);
}

static void names_requested_at_the_same_moment_are_accepted_once(void **state)
{
    (void)state;
    char one[100], two[100];
    struct fixture *s = fixture_open(&controller_times_default);
    system_send(s->system, fixture_command(COMMAND_CREATE, kind_crd, CRD("as", "Same", "")));
    system_send(s->system, fixture_command(COMMAND_CREATE, kind_crd, CRD("bs", "Same", "")));
    fixture_advance(s, 500);
    condition(s, "as", "Established", one);
    condition(s, "bs", "Established", two);
    assert_int_equal((one[0] == 'T') + (two[0] == 'T'), 1);
    fixture_close(s);
}

static void objects_are_accepted_only_while_they_are_defined(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    struct outcome o = put(s, custom("crons"), "x");
    assert_int_equal(o.http, 404);
    assert_string_equal(o.message, "the server could not find the requested resource");
    define(s, CRD("crons", "Cron", ""));
    assert_int_equal(put(s, custom("crons"), "x").http, 201);
    assert_int_equal(put(s, custom("crons"), "x").http, 409);
    assert_int_equal(fixture_get(s, custom("crons"), "x")->generation, 1);
    fixture_edit(s, custom("crons"), "x", "metadata.finalizers", "['example.com/wait']");
    assert_int_equal(fixture_get(s, custom("crons"), "x")->generation, 1);
    fixture_delete(s, kind_crd, "crons.example.com");
    o = put(s, custom("crons"), "y");
    assert_int_equal(o.http, 403);
    assert_string_equal(o.message, "crons.example.com \"y\" is forbidden: "
                                   "create not allowed while custom resource definition is "
                                   "terminating");
    fixture_close(s);
}

static void a_definition_is_removed_after_its_objects(void **state)
{
    (void)state;
    char text[100];
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, CRD("crons", "Cron", ""));
    for (int i = 0; i < 50; i++) {
        char name[16];
        snprintf(name, sizeof name, "c%d", i);
        assert_int_equal(put(s, custom("crons"), name).http, 201);
    }
    fixture_edit(s, custom("crons"), "c7", "metadata.finalizers", "['example.com/wait']");
    fixture_delete(s, kind_crd, "crons.example.com");
    assert_true(body_has_finalizer(crd(s, "crons")->body, CRD_FINALIZER));
    assert_string_equal(condition(s, "crons", "Terminating", text), "True InstanceDeletionPending");
    fixture_advance(s, 1000);
    assert_int_equal(world_count(s->world, custom("crons")), 1);
    assert_non_null(crd(s, "crons"));
    fixture_edit(s, custom("crons"), "c7", "metadata.finalizers", "[]");
    fixture_advance(s, 300);
    assert_int_equal(world_count(s->world, custom("crons")), 0);
    assert_null(crd(s, "crons"));
    fixture_close(s);
}

static void a_definition_of_a_built_in_kind_is_removed_without_its_objects(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, "{'metadata':{'name':'clustertrustbundles.certificates.k8s.io'},'spec':{'group':"
              "'certificates.k8s.io','scope':'Cluster','names':{'plural':'clustertrustbundles'}}}");
    assert_int_equal(put(s, kind_trustbundle, "x").http, 201);
    fixture_delete(s, kind_crd, kind_trustbundle->key);
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_crd, kind_trustbundle->key));
    assert_int_equal(fixture_get(s, kind_trustbundle, "x")->generation, 1);
    assert_int_equal(object_generation(fixture_get(s, kind_trustbundle, "x")), 0);
    fixture_close(s);
}

/* The next leader finishes a deletion. */
static void a_new_leader_continues_the_deletion(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, CRD("crons", "Cron", ""));
    assert_int_equal(put(s, custom("crons"), "x").http, 201);
    s->slow = true;
    system_send(s->system, fixture_command_on(COMMAND_DELETE, kind_crd, "crons.example.com"));
    fixture_advance(s, 50);
    system_lead(s->system, false);
    s->slow = false;
    fixture_commit(s);
    fixture_advance(s, 300);
    assert_non_null(crd(s, "crons"));
    system_lead(s->system, true);
    fixture_advance(s, 500);
    assert_null(crd(s, "crons"));
    fixture_close(s);
}

static void a_new_storage_version_is_remembered(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, CRD("crons", "Cron", ""));
    fixture_edit(
        s, kind_crd, "crons.example.com", "spec.versions",
        "[{'name':'v1','served':true,'storage':false},{'name':'v2','served':true,'storage':"
        "true}]");
    struct mp stored = status_path(crd(s, "crons")->status, "storedVersions");
    assert_int_equal(stored.count, 2);
    assert_true(mp_is(mp_at(stored, 1), "v2"));
    fixture_close(s);
}

static void custom_objects_own_and_are_owned(void **state)
{
    (void)state;
    char uid[UID_TEXT];
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, CRD("crons", "Cron", ""));
    assert_int_equal(put(s, custom("crons"), "owner").http, 201);
    uid_text(&fixture_get(s, custom("crons"), "owner")->id->uid, uid);
    mem_auto char *owners = mem_printf("'ownerReferences':[{'apiVersion':'example.com/v1','kind':"
                                       "'Cron','name':'owner','uid':'%s'}]",
                                       uid);
    mem_auto char *map = mem_printf("{'metadata':{'name':'m',%s}}", owners);
    mem_auto char *child = mem_printf("{'metadata':{'name':'child',%s}}", owners);
    fixture_create(s, kind_configmap, map);
    fixture_create(s, custom("crons"), child);
    fixture_delete(s, custom("crons"), "owner");
    fixture_advance(s, 500);
    assert_null(fixture_get(s, kind_configmap, "m"));
    assert_null(fixture_get(s, custom("crons"), "child"));
    fixture_close(s);
}

static void deleting_a_namespace_deletes_its_custom_objects(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, CRD("crons", "Cron", ""));
    fixture_create(s, kind_namespace, "{'metadata':{'name':'shop'}}");
    fixture_create(s, custom("crons"), "{'metadata':{'name':'x','namespace':'shop'}}");
    fixture_create(s, custom("crons"), "{'metadata':{'name':'x'}}");
    fixture_delete(s, kind_namespace, "shop");
    fixture_advance(s, 1000);
    assert_int_equal(world_count(s->world, custom("crons")), 1);
    fixture_advance(s, 6000); /* clients see it end */
    assert_null(fixture_get(s, kind_namespace, "shop"));
    fixture_close(s);
}

/* Without the status subresource the status is in the body; with it, it is apart. */
static void a_status_moves_when_the_subresource_is_enabled(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, CRD("crons", "Cron", ""));
    struct command *c =
        fixture_command(COMMAND_CREATE, custom("crons"), "{'metadata':{'name':'x'}}");
    doc_unref(c->body);
    c->body = fixture_doc("{'metadata':{},'status':{'old':1}}");
    assert_int_equal(fixture_send(s, c).http, 201);
    c = fixture_command_on(COMMAND_STATUS, custom("crons"), "x");
    c->status = fixture_doc("{'new':1}");
    assert_int_equal(fixture_send(s, c).http, 200);
    const struct object *o = fixture_get(s, custom("crons"), "x");
    assert_int_equal(doc_path(o->body, "status").type, MP_END);
    assert_int_equal(fixture_status(o, "new"), 1);
    fixture_close(s);
}

struct records {
    struct buf bytes;
    size_t at;
};

static int record_out(void *ctx, struct str record, struct error *err)
{
    struct records *r = ctx;
    (void)err;
    buf_append(&r->bytes, &record.n, sizeof record.n);
    buf_append(&r->bytes, record.p, record.n);
    return 0;
}

static int record_in(void *ctx, struct str *out, struct error *err)
{
    struct records *r = ctx;
    (void)err;
    if (r->at == r->bytes.len) return E_NOTFOUND;
    memcpy(&out->n, r->bytes.data + r->at, sizeof out->n);
    out->p = r->bytes.data + r->at + sizeof out->n;
    r->at += sizeof out->n + out->n;
    return 0;
}

static void a_keyframe_contains_custom_objects(void **state)
{
    (void)state;
    struct error err = {0};
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, CRD("crons", "Cron", ""));
    assert_int_equal(put(s, custom("crons"), "x").http, 201);
    struct records records = {0};
    struct world_image *image = world_image_take(s->world);
    assert_int_equal(world_image_write(image, record_out, &records, &err), 0);
    struct world *again = world_new(s->world->cluster);
    assert_int_equal(world_restore(again, image->revision, image->index, image->time_ms, record_in,
                                   &records, &image->digest, &err),
                     0);
    assert_non_null(world_get(again, custom("crons"), istr_of("default"), STR("x")));
    world_image_free(image);
    buf_free(&records.bytes);
    world_free(again);
    fixture_close(s);
}

#define NAMED(plural, group, metadata, spec)                                                       \
    "{'metadata':{'name':'" plural "." group "'" metadata "},'spec':{'group':'" group "',"         \
    "'names':{'plural':'" plural "','kind':'" plural "'},'versions':[{'name':'v1'}]" spec "}}"

static void assert_reason(struct fixture *s, const char *name, const char *type, const char *reason)
{
    struct mp found = status_condition(fixture_get(s, kind_crd, name)->status, type);
    assert_true(mp_is(mp_get(found, "reason"), reason));
}

static void a_protected_group_shows_its_approval(void **state)
{
    (void)state;
    static const char type[] = "KubernetesAPIApprovalPolicyConformant";
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, NAMED("as", "a.k8s.io", ",'annotations':{'api-approved.kubernetes.io':'https://a/b'}",
                    ""));
    define(s, NAMED("bs", "a.k8s.io", ",'annotations':{'api-approved.kubernetes.io':'unapproved'}",
                    ""));
    define(s, CRD("crons", "Cron", ""));
    assert_reason(s, "as.a.k8s.io", type, "ApprovedAnnotation");
    assert_reason(s, "bs.a.k8s.io", type, "UnapprovedAnnotation");
    assert_int_equal(status_condition(crd(s, "crons")->status, type).type, MP_END);
    fixture_close(s);
}

#define PLACEHOLDER ",'conversion':{'webhook':{'clientConfig':{'caBundle':'Cg=='}}}"

static void an_invalid_ca_delays_only_new_definitions_without_legacy_behavior(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    define(s, NAMED("as", "a.io", "", PLACEHOLDER));
    fixture_edit(s, kind_namespace, "kube-system", "metadata.labels",
                 "{'logship.io/legacy-behavior':'disabled'}");
    define(s, NAMED("bs", "a.io", "", PLACEHOLDER));
    assert_reason(s, "as.a.io", "Established", "InitialNamesAccepted");
    assert_reason(s, "bs.a.io", "Established", "InvalidCABundle");
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_definition_is_established_when_its_names_are_free),
        cmocka_unit_test(a_name_belongs_to_the_first_definition),
        cmocka_unit_test(a_new_leader_knows_the_names_and_passes_on_released_ones),
        cmocka_unit_test(names_requested_at_the_same_moment_are_accepted_once),
        cmocka_unit_test(objects_are_accepted_only_while_they_are_defined),
        cmocka_unit_test(a_definition_is_removed_after_its_objects),
        cmocka_unit_test(a_definition_of_a_built_in_kind_is_removed_without_its_objects),
        cmocka_unit_test(a_new_leader_continues_the_deletion),
        cmocka_unit_test(a_new_storage_version_is_remembered),
        cmocka_unit_test(custom_objects_own_and_are_owned),
        cmocka_unit_test(deleting_a_namespace_deletes_its_custom_objects),
        cmocka_unit_test(a_status_moves_when_the_subresource_is_enabled),
        cmocka_unit_test(a_keyframe_contains_custom_objects),
        cmocka_unit_test(a_protected_group_shows_its_approval),
        cmocka_unit_test(an_invalid_ca_delays_only_new_definitions_without_legacy_behavior),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
