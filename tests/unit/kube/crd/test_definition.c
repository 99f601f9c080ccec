/* Compiled definitions of custom kinds, and the documents of their objects. */
#include "base/arena.h"
#include "kube/apply/typed.h"
#include "kube/crd/jsonpath.h"
#include "kube/crd/served.h"
#include "kube/table/table.h"
#include "kube/validation/validate.h"
#include "proto/document_helper.h"
#include "proto/log/recording.h"

/* The CRD crontabs.stable.example.com with these versions. */
static struct object *crd_of(const char *versions, const char *scope, bool established)
{
    struct buf text buf_auto = BUF_INIT;
    buf_printf(&text,
               "{'metadata':{},'spec':{'group':'stable.example.com','scope':'%s','names':{'plural':"
               "'crontabs','kind':'CronTab','singular':'crontab','shortNames':['ct'],'listKind':"
               "'CronTabList'},'versions':[%s]}}",
               scope, versions);
    struct buf body buf_auto = doc_of(text.data);
    struct buf status buf_auto =
        doc_of(established ? "{'conditions':[{'type':'Established','status':'True'}]}" : "{}");
    struct ident *id = ident_new(kind_crd, NULL, STR("crontabs.stable.example.com"));
    struct object *o =
        object_new(id, doc_new(body.data, body.len), doc_new(status.data, status.len));
    o->revision = 7;
    object_seal(o);
    return o;
}

static struct definition *definition_of_versions(const char *versions)
{
    struct definition *d;
    struct error err = {0};
    struct object *crd = crd_of(versions, "Namespaced", true);
    if (definition_compile(crd, &d, &err)) fail_msg("%s", err.text);
    object_unref(crd);
    return d;
}

#define VERSION(name, more)                                                                        \
    "{'name':'" name "','served':true,'storage':true," more                                        \
    "'schema':{'openAPIV3Schema':{'type':'object','properties':{'spec':{'type':'object',"          \
    "'properties':{'n':{'type':'integer','default':5},'l':{'type':'array',"                        \
    "'x-kubernetes-list-type':'map','x-kubernetes-list-map-keys':['a','b'],'items':{'type':"       \
    "'object','properties':{'a':{'type':'string'},'b':{'type':'integer'}}}},'m':{'type':'object'," \
    "'additionalProperties':{'type':'string'}},'p':{'x-kubernetes-int-or-string':true},'o':{"      \
    "'type':'object','x-kubernetes-preserve-unknown-fields':true,'x-kubernetes-map-type':"         \
    "'atomic'}}},'status':{'type':'object','x-kubernetes-preserve-unknown-fields':true}}}}}"

static void a_recorded_crd_needs_no_usable_schema(void **state)
{
    (void)state;
    struct definition *d;
    struct object *crd =
        crd_of("{'name':'v1','served':true,'schema':{'openAPIV3Schema':{'type':'string'}}}",
               "Cluster", true);
    assert_int_equal(definition_compile(crd, &d, NULL), E_INVALID);
    crd->source_version = 1;
    assert_int_equal(definition_compile(crd, &d, NULL), 0);
    definition_unref(d);
    object_unref(crd);
}

static void a_discovered_kind_serves_recorded_objects_unchanged(void **state)
{
    (void)state;
    struct definition *d;
    struct object *crd = crd_of(VERSION("v1", ""), "Cluster", false);
    struct object *discovered =
        object_new(ident_new(kind_by_key(STR(RECORDING_DEFINITIONS)), NULL, object_name(crd)),
                   doc_ref(crd->body), NULL);
    assert_int_equal(definition_compile(discovered, &d, NULL), 0);
    assert_true(d->established);
    buf_auto struct buf body = doc_of("{'metadata':{},'spec':{'unknown':1}}"), shown = BUF_INIT;
    struct object *o =
        object_new(ident_new(d->identity, NULL, STR("one")), doc_new(body.data, body.len), NULL);
    o->source_version = 1;
    served_put_doc(o, &d->versions[0].served, &shown);
    assert_int_equal(mp_i64(mp_path(mp_read_buf(&shown), "spec.unknown"), 0), 1);
    assert_int_equal(mp_path(mp_read_buf(&shown), "spec.n").type, MP_END);
    definition_unref(d);
    object_unref(o);
    object_unref(discovered);
    object_unref(crd);
}

static void a_crd_kind_has_one_identity(void **state)
{
    (void)state;
    const struct kind *one = kind_by_key(STR("crontabs.stable.example.com"));
    assert_ptr_equal(one, kind_by_key(STR("crontabs.stable.example.com")));
    assert_ptr_equal(kind_at(one->index), one);
    assert_true(one->custom && one->index >= kind_builtin_count() && one->index < kind_count());
    assert_string_equal(one->resource, "crontabs");
    assert_string_equal(one->group, "stable.example.com");
    static const char *const none[] = {"crontabs",     "crontabs.example", "Cron.example.com",
                                       ".example.com", "crontabs..com",    "crontabs.example.com."};
    for (size_t i = 0; i < sizeof none / sizeof *none; i++)
        assert_null(kind_by_key(str_of(none[i])));
}

static void a_definition_has_names_and_subresources(void **state)
{
    (void)state;
    struct definition *d = definition_of_versions(
        VERSION("v1", "'subresources':{'status':{},'scale':{'specReplicasPath':'.spec.n',"
                      "'statusReplicasPath':'.status.n','labelSelectorPath':'.status.s'}},"));
    const struct definition_version *v = definition_version(d, STR("v1"));
    assert_true(v->is_storage && v->is_served);
    assert_true(d->established && !d->terminating);
    assert_ptr_equal(kind_identity(&v->kind), d->identity);
    assert_ptr_equal(definition_of(v->served.kind), v);
    assert_string_equal(v->kind.kind, "CronTab");
    assert_string_equal(v->list_kind, "CronTabList");
    assert_string_equal(v->kind.short_names[0], "ct");
    assert_null(v->kind.short_names[1]);
    assert_string_equal(v->served.api_version, "stable.example.com/v1");
    assert_true(v->kind.namespaced && v->kind.has_status && v->has_scale);
    assert_int_equal(v->kind.subresource_count, 2);
    assert_string_equal(v->scale.selector, "status.s");
    assert_null(definition_version(d, STR("v2")));
    definition_unref(d);
}

static void versions_are_sorted_as_in_kubernetes(void **state)
{
    (void)state;
    struct definition *d = definition_of_versions(
        VERSION("v1beta1", "") "," VERSION("foo1", "") "," VERSION("v2alpha1", "") "," VERSION(
            "v10", "") "," VERSION("v2", "") "," VERSION("v1beta12", ""));
    static const char *const want[] = {"v10", "v2", "v1beta12", "v1beta1", "v2alpha1", "foo1"};
    assert_int_equal(d->version_count, 6);
    for (unsigned i = 0; i < 6; i++) assert_string_equal(d->versions[i].served.version, want[i]);
    definition_unref(d);
}

static void the_type_tree_has_shapes_and_list_types(void **state)
{
    (void)state;
    struct definition *d = definition_of_versions(VERSION("v1", ""));
    const struct type *root = d->versions[0].served.type;
    assert_string_equal(type_field(root, STR("metadata"))->type->name, "apis.meta.v1.ObjectMeta");
    assert_int_equal(type_field(root, STR("kind"))->scalar, SCALAR_STRING);
    const struct field *spec = type_field(root, STR("spec"));
    assert_int_equal(spec->shape, SHAPE_OBJECT);
    const struct field *l = type_field(spec->type, STR("l"));
    assert_int_equal(l->shape, SHAPE_LIST);
    assert_string_equal(l->list_type, "map");
    assert_string_equal(l->list_keys, "a,b");
    assert_int_equal(type_field(l->type, STR("b"))->scalar, SCALAR_INT64);
    assert_int_equal(type_field(spec->type, STR("m"))->shape, SHAPE_MAP);
    assert_int_equal(type_field(spec->type, STR("p"))->scalar, SCALAR_INT_OR_STRING);
    assert_string_equal(type_field(spec->type, STR("o"))->list_type, "atomic");
    assert_int_equal(type_field(root, STR("status"))->shape, SHAPE_OBJECT);
    definition_unref(d);
}

static void list_keys_with_defaults_identify_items(void **state)
{
    (void)state;
    struct definition *d = definition_of_versions(
        "{'name':'v1','served':true,'storage':true,'schema':{'openAPIV3Schema':{'type':'object',"
        "'properties':{'l':{'type':'array','x-kubernetes-list-type':'map',"
        "'x-kubernetes-list-map-keys':['port','protocol'],'items':{'type':'object','properties':"
        "{'port':{'type':'integer'},'protocol':{'type':'string','default':'TCP'}}}}}}}}");
    struct buf live buf_auto = doc_of("{'l':[{'port':80,'protocol':'TCP'}]}");
    struct buf config buf_auto = doc_of("{'l':[{'port':80},{'port':80,'protocol':'UDP'}]}");
    struct buf merged buf_auto = BUF_INIT;
    typed_merge(view_root_for_owners(d->versions[0].served.type), doc_mp(&live), doc_mp(&config),
                &merged);
    assert_doc(doc_mp(&merged),
               "{'l':[{'port':80,'protocol':'TCP'},{'port':80,'protocol':'UDP'}]}");
    definition_unref(d);
}

static void invalid_versions_do_not_compile(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "",
        "{'name':'v1','schema':{'openAPIV3Schema':{'type':'string'}}}",
        "{'name':'v1','schema':{'openAPIV3Schema':{'type':'object','properties':{'a':3}}}}",
        ("{'name':'v1','schema':{'openAPIV3Schema':{'type':'object','properties':{'a':{'pattern':"
         "'('}}}}}"),
        "{'served':true}",
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct definition *d;
        struct error err = {0};
        struct object *crd = crd_of(bad[i], "Cluster", true);
        assert_int_equal(definition_compile(crd, &d, &err), E_INVALID);
        assert_true(err.text[0]);
        object_unref(crd);
    }
}

static struct object *crontab(const struct definition *d, const char *body, const char *status)
{
    struct buf b buf_auto = doc_of(body), s buf_auto = BUF_INIT;
    if (status) s = doc_of(status);
    struct ident *id = ident_new(d->identity, istr_of("shop"), STR("one"));
    id->created_s = 1000;
    struct object *o =
        object_new(id, doc_new(b.data, b.len), s.len ? doc_new(s.data, s.len) : NULL);
    o->revision = 9;
    object_seal(o);
    return o;
}

static void a_stored_object_is_served_by_the_present_schema(void **state)
{
    (void)state;
    struct definition *d = definition_of_versions(VERSION("v1", ""));
    struct object *o = crontab(d, "{'metadata':{'labels':{'a':'b'}},'spec':{'old':1}}", NULL);
    struct buf out buf_auto = BUF_INIT;
    served_put_doc(o, &d->versions[0].served, &out);
    struct mp doc = doc_mp(&out);
    assert_doc(mp_get(doc, "spec"), "{'n':5}");
    assert_doc(mp_path(doc, "metadata.labels"), "{'a':'b'}");
    assert_true(mp_is(mp_get(doc, "kind"), "CronTab"));
    object_unref(o);
    definition_unref(d);
}

/* The kind had a status subresource once. Now the status is part of the body, and that one counts. */
static void an_old_separate_status_is_not_served(void **state)
{
    (void)state;
    struct definition *d = definition_of_versions(VERSION("v1", ""));
    struct object *o = crontab(d, "{'metadata':{},'status':{'new':1}}", "{'old':1}");
    struct buf out buf_auto = BUF_INIT;
    served_put_doc(o, &d->versions[0].served, &out);
    assert_true(mp_valid(out.data, out.len));
    assert_doc(mp_get(doc_mp(&out), "status"), "{'new':1}");
    object_unref(o);
    definition_unref(d);
}

static void a_status_is_separate_only_with_the_subresource(void **state)
{
    (void)state;
    struct buf doc buf_auto = doc_of("{'metadata':{'name':'x'},'spec':{},'status':{'a':1}}");
    struct definition *plain = definition_of_versions(VERSION("v1", ""));
    struct definition *separate =
        definition_of_versions(VERSION("v1", "'subresources':{'status':{}},"));
    struct object_parts parts;
    assert_int_equal(object_split(&plain->versions[0].kind, doc_mp(&doc), &parts, NULL), 0);
    assert_null(parts.status);
    assert_doc(doc_path(parts.body, "status"), "{'a':1}");
    doc_unref(parts.body);
    assert_int_equal(object_split(&separate->versions[0].kind, doc_mp(&doc), &parts, NULL), 0);
    assert_doc(doc_root(parts.status), "{'a':1}");
    doc_unref(parts.body);
    doc_unref(parts.status);
    definition_unref(plain);
    definition_unref(separate);
}

static void metadata_is_pruned_and_type_checked(void **state)
{
    (void)state;
    struct definition *d = definition_of_versions(VERSION("v1", ""));
    struct buf in buf_auto = doc_of("{'metadata':{'name':'x','more':1},'spec':{'n':1,'x':2}}");
    struct buf bad buf_auto = doc_of("{'metadata':{'labels':{'a':1}}}");
    struct buf out buf_auto = BUF_INIT;
    struct causes unknown = {0};
    struct error err = {0};
    assert_int_equal(served_prune(&d->versions->served, doc_mp(&in), false, &out, &unknown, &err),
                     0);
    assert_doc(doc_mp(&out), "{'metadata':{'name':'x'},'spec':{'n':1}}");
    assert_int_equal(unknown.count, 2);
    assert_string_equal(unknown.items[0].field, "metadata.more");
    assert_string_equal(unknown.items[1].field, "spec.x");
    causes_free(&unknown);
    assert_int_equal(served_prune(&d->versions->served, doc_mp(&bad), false, &out, NULL, &err),
                     E_INVALID);
    assert_non_null(strstr(err.text, "metadata.labels"));
    definition_unref(d);
}

static void cells_follow_their_json_paths(void **state)
{
    (void)state;
    struct definition *d = definition_of_versions(VERSION(
        "v1",
        "'additionalPrinterColumns':[{'name':'N','type':'integer','jsonPath':'.spec.n'},{'name':'R'"
        ","
        "'type':'string','jsonPath':'.status.c[?(@.type==\\\"Ready\\\")].status'},{'name':'None',"
        "'type':'string','jsonPath':'.spec.none'},{'name':'Age','type':'date','jsonPath':"
        "'.metadata.creationTimestamp','priority':1},{'name':'Map','type':'string','jsonPath':"
        "'.spec.m'},{'name':'Bad','type':'string','jsonPath':'.spec.['}],"));
    struct object *o = crontab(
        d,
        "{'metadata':{},'spec':{'m':{'k':'v'}},'status':{'c':[{'type':'X','status':'False'},"
        "{'type':'Ready','status':'True'}]}}",
        NULL);
    struct buf json buf_auto = BUF_INIT;
    table_put_custom_cells(d->versions, o, 1060, &json);
    assert_string_equal(json.data,
                        "[\"one\",5,\"True\",null,\"60s\",\"{\\\"k\\\":\\\"v\\\"}\",null]");
    object_unref(o);
    definition_unref(d);
    d = definition_of_versions(VERSION("v1", ""));
    assert_int_equal(d->versions[0].kind.column_count, 2);
    assert_string_equal(d->versions[0].kind.columns[1].name, "Age");
    definition_unref(d);
}

static void json_paths_select_values(void **state)
{
    (void)state;
    static const struct {
        const char *path, *want; /* NULL: the path is invalid */
    } all[] = {
        {".a.b", "1"},
        {"a.b", "1"},
        {".l[0]", "10"},
        {".l[-1]", "30"},
        {".l[7]", ""},
        {".l[*]", "10"},
        {"['x.y']", "2"},
        {".x\\.y", "2"},
        {".o[?(@.n==2)].v", "'two'"},
        {".o[?(@.v!='two')].n", "1"},
        {".o[?(@.z)].n", ""},
        {".a.*", "1"},
        {".", "..."},
        {".a.", NULL},
        {".a[", NULL},
        {".o[?(@.n=2)]", NULL},
        {"", NULL},
        {".a b", NULL},
        {".l[x]", NULL},
    };
    struct buf doc buf_auto = doc_of("{'a':{'b':1},'l':[10,20,30],'x.y':2,'o':[{'n':1,'v':'one'},{"
                                     "'n':2,'v':'two'}]}");
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        struct arena *memory = arena_new();
        const struct jsonpath *path;
        struct error err = {0};
        int rc = jsonpath_compile(memory, str_of(all[i].path), &path, &err);
        if ((rc == 0) != (all[i].want != NULL)) fail_msg("%s: %s", all[i].path, err.text);
        if (rc == 0 && strcmp(all[i].want, "...") != 0) {
            struct buf got buf_auto = BUF_INIT;
            struct mp first = jsonpath_first(path, doc_mp(&doc));
            if (first.type != MP_END) json_write(first, &got);
            for (char *p = got.data; p && *p; p++)
                if (*p == '"') *p = '\'';
            if (strcmp(got.data ? got.data : "", all[i].want) != 0)
                fail_msg("%s: got %s", all[i].path, got.data);
        }
        arena_free(memory);
    }
}

/* The object is large enough for served_note_change. */
static struct object *large_object(const struct definition *d, const char *spec)
{
    mem_auto char *text =
        mem_printf("{'metadata':{},'spec':%s,'status':{'log':'%9000s'}}", spec, "");
    buf_auto struct buf body = doc_of(text);
    struct object *o =
        object_new(ident_new(d->identity, NULL, STR("one")), doc_from_buf(&body), NULL);
    object_seal(o);
    return o;
}

static void assert_served_spec(const struct object *o, const struct definition_version *v,
                               bool conforms, const char *spec)
{
    for (int i = 0; i < 2; i++) {
        buf_auto struct buf doc = BUF_INIT;
        assert_int_equal(served_put_doc(o, &v->served, &doc), conforms);
        assert_doc(mp_get(doc_mp(&doc), "spec"), spec);
    }
}

#define EMPTY_SPEC(name)                                                                           \
    "{'name':'" name "','served':true,'storage':true,'schema':{'openAPIV3Schema':{'type':'object'" \
    ",'properties':{'spec':{'type':'object'}}}}}"

static void an_object_conforms_only_to_the_schema_that_it_was_checked_against(void **state)
{
    (void)state;
    struct object *crd = crd_of(VERSION("v2", "") "," EMPTY_SPEC("v1"), "Cluster", true),
                  *changed = crd_of(EMPTY_SPEC("v2"), "Cluster", true);
    struct definition *d, *later;
    assert_int_equal(definition_share(crd, &d, NULL), 0);
    assert_int_equal(definition_share(changed, &later, NULL), 0);
    struct object *o = large_object(d, "{'n':1}"), *next = large_object(d, "{'unknown':1}");
    assert_served_spec(o, &d->versions[0], true, "{'n':1}");
    assert_served_spec(o, &d->versions[1], false, "{}");
    served_note_change(o, o, &later->versions[0].served);
    assert_served_spec(o, &later->versions[0], false, "{}");
    served_note_change(o, next, &d->versions[0].served);
    assert_served_spec(next, &d->versions[0], false, "{}");
    object_unref(o);
    object_unref(next);
    definition_unref(d);
    definition_unref(later);
    object_unref(crd);
    object_unref(changed);
}

/* Threads of the API that follow one cluster. */
static void who_asks_for_the_same_version_gets_the_same_definition(void **state)
{
    (void)state;
    struct object *crd = crd_of(VERSION("v1", ""), "Namespaced", true), *next = object_next(crd);
    struct definition *one, *same, *other;
    next->revision = 8;
    object_seal(next);
    assert_int_equal(definition_share(crd, &one, NULL), 0);
    assert_int_equal(definition_share(crd, &same, NULL), 0);
    assert_int_equal(definition_share(next, &other, NULL), 0);
    assert_ptr_equal(one, same);
    assert_ptr_not_equal(one, other);
    definition_unref(one);
    definition_unref(same);
    assert_int_equal(definition_share(crd, &one, NULL), 0); /* a new one: nobody had it any more */
    assert_true(one->established);
    definition_unref(one);
    definition_unref(other);
    object_unref(crd);
    object_unref(next);
}

/* A replay reads the same CRD from the log again, into documents of its own. */
static void an_earlier_state_shares_the_definitions_that_have_not_changed(void **state)
{
    (void)state;
    struct object *crds[] = {crd_of(VERSION("v1", ""), "Namespaced", true),
                             crd_of(VERSION("v1", ""), "Namespaced", true),
                             crd_of(VERSION("v1", ""), "Namespaced", false),
                             crd_of(VERSION("v2", ""), "Namespaced", true)};
    struct definition *shared[4];
    for (int i = 0; i < 4; i++) assert_int_equal(definition_share(crds[i], &shared[i], NULL), 0);
    assert_ptr_equal(shared[0], shared[1]);
    assert_ptr_not_equal(shared[0], shared[2]);
    assert_ptr_not_equal(shared[0], shared[3]);
    for (int i = 0; i < 4; i++) {
        object_unref(crds[i]);
        definition_unref(shared[i]);
    }
}

#define DEFAULTING(name, storage, a, b)                                                            \
    "{'name':'" name "','served':true,'storage':" storage ",'schema':{'openAPIV3Schema':{"         \
    "'type':'object','properties':{'status':{'x-kubernetes-preserve-unknown-fields':true},"        \
    "'spec':{'type':'object','properties':{"                                                       \
    "'a':{'type':'integer'" a "},'b':{'type':'integer'" b "}}}}}}}"

static void a_read_applies_the_defaults_of_the_storage_version(void **state)
{
    (void)state;
    struct definition *d = definition_of_versions(DEFAULTING(
        "v2", "false", "", ",'default':2") "," DEFAULTING("v1", "true", ",'default':1", ""));
    struct object *empty = large_object(d, "{}"), *filled = large_object(d, "{'a':3}");
    assert_served_spec(empty, &d->versions[0], false, "{'a':1}");
    assert_served_spec(empty, &d->versions[1], false, "{'a':1}");
    /* A write through v2 still has to add its default. */
    assert_served_spec(filled, &d->versions[0], false, "{'a':3}");
    assert_served_spec(filled, &d->versions[1], true, "{'a':3}");
    object_unref(empty);
    object_unref(filled);
    definition_unref(d);
}

static void a_root_that_preserves_fields_needs_no_type(void **state)
{
    (void)state;
    definition_unref(
        definition_of_versions("{'name':'v1','served':true,'schema':{'openAPIV3Schema':"
                               "{'x-kubernetes-preserve-unknown-fields':true}}}"));
}

static void the_root_restricts_the_version_of_a_write_but_not_a_status(void **state)
{
    (void)state;
    struct definition *d = definition_of_versions(
        "{'name':'v1','served':true,'schema':{'openAPIV3Schema':{'type':'"
        "object','required':['spec'],"
        "'properties':{'apiVersion':{'type':'string','pattern':'v2'},'status':{"
        "'type':'object','properties':{'n':{'type':'integer'}}}}}}}");
#define OLD "'apiVersion':'v1','metadata':{'name':'a','namespace':'n','resourceVersion':'1'}"
    buf_auto struct buf old = doc_of("{" OLD "}"), next = doc_of("{" OLD ",'status':{}}");
    struct causes causes = {0};
    validate_document(&d->versions[0].kind, doc_mp(&next), doc_mp(&old), "status", &causes);
    assert_int_equal(causes.count, 0);
    buf_auto struct buf wrong = doc_of("{" OLD ",'status':{'n':''}}");
    validate_document(&d->versions[0].kind, doc_mp(&wrong), doc_mp(&old), "status", &causes);
    assert_string_equal(causes.items[0].field, "status.n");
    assert_non_null(strstr(causes.items[0].message, ": n in body"));
    causes_cut(&causes, 0);
    validate_document(&d->versions[0].kind, doc_mp(&next), doc_mp(&old), NULL, &causes);
    assert_int_equal(causes.count, 2);
    assert_string_equal(causes.items[0].field, "apiVersion");
    causes_cut(&causes, 0);
    buf_auto struct buf held =
                            doc_of("{'apiVersion':'v1','spec':{},'metadata':{'name':'a','namespace'"
                                   ":'n','resourceVersion':'1','finalizers':['a.b/c']}}"),
                        released = doc_of("{" OLD ",'spec':{}}");
    validate_document(&d->versions[0].kind, doc_mp(&released), doc_mp(&held), NULL, &causes);
    assert_int_equal(causes.count, 0);
    causes_free(&causes);
    definition_unref(d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_crd_kind_has_one_identity),
        cmocka_unit_test(a_definition_has_names_and_subresources),
        cmocka_unit_test(versions_are_sorted_as_in_kubernetes),
        cmocka_unit_test(the_type_tree_has_shapes_and_list_types),
        cmocka_unit_test(list_keys_with_defaults_identify_items),
        cmocka_unit_test(invalid_versions_do_not_compile),
        cmocka_unit_test(a_recorded_crd_needs_no_usable_schema),
        cmocka_unit_test(a_discovered_kind_serves_recorded_objects_unchanged),
        cmocka_unit_test(a_stored_object_is_served_by_the_present_schema),
        cmocka_unit_test(an_old_separate_status_is_not_served),
        cmocka_unit_test(a_status_is_separate_only_with_the_subresource),
        cmocka_unit_test(metadata_is_pruned_and_type_checked),
        cmocka_unit_test(cells_follow_their_json_paths),
        cmocka_unit_test(json_paths_select_values),
        cmocka_unit_test(an_object_conforms_only_to_the_schema_that_it_was_checked_against),
        cmocka_unit_test(who_asks_for_the_same_version_gets_the_same_definition),
        cmocka_unit_test(an_earlier_state_shares_the_definitions_that_have_not_changed),
        cmocka_unit_test(a_read_applies_the_defaults_of_the_storage_version),
        cmocka_unit_test(a_root_that_preserves_fields_needs_no_type),
        cmocka_unit_test(the_root_restricts_the_version_of_a_write_but_not_a_status),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
