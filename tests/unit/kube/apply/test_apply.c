/* Server-side apply of one object by several managers. */
#include "kube/apply/apply.h"

#include "proto/document_helper.h"

/* One object under a sequence of applies. */
static struct buf live;
static struct causes conflicts;
static struct error err;
static struct str through; /* the subresource that is written */

static void forget(void)
{
    buf_free(&live);
    causes_free(&conflicts);
    conflicts = (struct causes){0};
    through = (struct str){0};
}

static int end_one(void **state)
{
    (void)state;
    forget();
    return 0;
}

/* The document with these managedFields. */
static void remember(struct mp doc, const struct buf *managed)
{
    buf_auto struct buf next = BUF_INIT;
    size_t mark = mp_begin(&next);
    uint32_t pairs = 1;
    mp_put_z(&next, "metadata");
    size_t inner = mp_begin(&next);
    uint32_t inner_pairs = managed->len > 0;
    if (managed->len) mp_put_z(&next, "managedFields");
    if (managed->len) mp_put_raw(&next, (struct str){managed->data, managed->len});
    for (struct mp_iter it = mp_items(mp_get(doc, "metadata")); mp_iter_next(&it);) {
        if (str_is(it.key, "managedFields")) continue;
        mp_put_str(&next, it.key);
        mp_put(&next, it.value);
        inner_pairs++;
    }
    mp_end_map(&next, inner, inner_pairs);
    for (struct mp_iter it = mp_items(doc); mp_iter_next(&it);) {
        if (str_is(it.key, "metadata")) continue;
        mp_put_str(&next, it.key);
        mp_put(&next, it.value);
        pairs++;
    }
    mp_end_map(&next, mark, pairs);
    buf_clear(&live);
    buf_append(&live, next.data, next.len);
}

static struct writer writer_of(const char *type, const char *manager)
{
    struct writer w = {.type = type_by_name(type),
                       .manager = str_of(manager),
                       .api_version = STR("apps/v1"),
                       .subresource = through,
                       .now_s = 1700000000};
    assert_non_null(w.type);
    return w;
}

static int apply(const char *type, const char *manager, const char *config, bool force)
{
    buf_auto struct buf text = doc_of(config), out = BUF_INIT, managed = BUF_INIT;
    struct apply a = {writer_of(type, manager), force, doc_mp(&live), doc_mp(&text)};
    causes_free(&conflicts);
    conflicts = (struct causes){0};
    err = (struct error){0};
    int rc = apply_config(&a, &out, &managed, &conflicts, &err);
    if (rc) assert_int_equal(out.len + managed.len, 0);
    if (!rc) remember(doc_mp(&out), &managed);
    return rc;
}

static void update(const char *type, const char *manager, const char *next)
{
    buf_auto struct buf doc = doc_of(next), managed = BUF_INIT;
    struct writer w = writer_of(type, manager);
    managed_track(&w, doc_mp(&live), doc_mp(&doc), (struct mp){0}, &managed);
    remember(doc_mp(&doc), &managed);
}

/* The object without its metadata. */
static void assert_live(const char *expected)
{
    buf_auto struct buf shown = BUF_INIT;
    size_t mark = mp_begin(&shown);
    uint32_t pairs = 0;
    for (struct mp_iter it = mp_items(doc_mp(&live)); mp_iter_next(&it);) {
        if (str_is(it.key, "metadata")) continue;
        mp_put_str(&shown, it.key);
        mp_put(&shown, it.value);
        pairs++;
    }
    mp_end_map(&shown, mark, pairs);
    assert_doc(doc_mp(&shown), expected);
}

static void assert_owns(const char *manager, const char *fields)
{
    struct mp list = mp_path(doc_mp(&live), "metadata.managedFields");
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "manager"), manager)) {
            assert_doc(mp_get(it.value, "fieldsV1"), fields);
            return;
        }
    assert_null(fields);
}

#define CM "core.v1.ConfigMap"
#define RS "apps.v1.ReplicaSet"

/* Steps: an apply (or with ! a forced one), and the data afterwards. */
static void keys_of_maps_have_owners(void **state)
{
    (void)state;
    static const struct {
        const char *manager, *config, *after;
    } steps[] = {
        {"one", "{'data':{'a':'1','b':'1'}}", "{'data':{'a':'1','b':'1'}}"},
        {"one", "{'data':{'a':'2'}}", "{'data':{'a':'2'}}"}, /* b was only its own */
        {"two", "{'data':{'a':'2','c':'3'}}", "{'data':{'a':'2','c':'3'}}"}, /* both own a */
        {"one", "{'data':{'d':'4'}}",
         "{'data':{'a':'2','c':'3','d':'4'}}"}, /* "two" still owns a */
        {"two", "{'data':{'c':'3'}}", "{'data':{'c':'3','d':'4'}}"},
        {"!one", "{'data':{'c':'9'}}", "{'data':{'c':'9'}}"},
        {"one", "{}", "{}"},
    };
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        bool force = steps[i].manager[0] == '!';
        assert_int_equal(apply(CM, steps[i].manager + force, steps[i].config, force), 0);
        assert_live(steps[i].after);
    }
    assert_owns("one", NULL);
    assert_owns("two", NULL);
}

static void changing_another_managers_field_is_a_conflict(void **state)
{
    (void)state;
    assert_int_equal(apply(RS, "one", "{'spec':{'replicas':1}}", false), 0);
    update(RS, "kubectl", "{'spec':{'replicas':3,'minReadySeconds':5}}");
    assert_owns("one", NULL);
    assert_int_equal(apply(RS, "one", "{'spec':{'replicas':1}}", false), E_CONFLICT);
    assert_int_equal(conflicts.count, 1);
    assert_string_equal(conflicts.items[0].reason, "FieldManagerConflict");
    assert_string_equal(conflicts.items[0].field, ".spec.replicas");
    assert_string_equal(conflicts.items[0].message, "conflict with \"kubectl\" using apps/v1");
    buf_auto struct buf message = BUF_INIT;
    apply_conflict_message(&conflicts, &message);
    assert_string_equal(message.data, "Apply failed with 1 conflict: conflict with \"kubectl\" "
                                      "using apps/v1: .spec.replicas");
    assert_int_equal(apply(RS, "one", "{'spec':{'replicas':1}}", true), 0);
    assert_live("{'spec':{'replicas':1,'minReadySeconds':5}}");
    assert_owns("kubectl", "{'f:spec':{'f:minReadySeconds':{}}}");
    assert_owns("one", "{'f:spec':{'f:replicas':{}}}");
}

static void conflicts_are_grouped_by_manager(void **state)
{
    (void)state;
    assert_int_equal(apply(CM, "b", "{'data':{'x':'1','y':'1'}}", false), 0);
    assert_int_equal(apply(CM, "a", "{'data':{'z':'1'}}", false), 0);
    assert_int_equal(apply(CM, "c", "{'data':{'x':'2','y':'2','z':'2'}}", false), E_CONFLICT);
    buf_auto struct buf message = BUF_INIT;
    apply_conflict_message(&conflicts, &message);
    assert_string_equal(message.data, "Apply failed with 3 conflicts: conflicts with \"a\":\n"
                                      "- .data.z\n"
                                      "conflicts with \"b\":\n"
                                      "- .data.x\n"
                                      "- .data.y");
}

static void the_same_value_is_shared_and_no_conflict(void **state)
{
    (void)state;
    assert_int_equal(apply(CM, "one", "{'data':{'a':'1'}}", false), 0);
    assert_int_equal(apply(CM, "two", "{'data':{'a':'1'}}", false), 0);
    assert_owns("one", "{'f:data':{'f:a':{}}}");
    assert_owns("two", "{'f:data':{'f:a':{}}}");
    assert_int_equal(apply(CM, "one", "{'data':{'a':'2'}}", false), E_CONFLICT);
}

#define POD       "core.v1.Pod"
#define LIST(...) "{'spec':{'containers':[" __VA_ARGS__ "]}}"

static void lists_are_merged_by_their_keys(void **state)
{
    (void)state;
    static const struct {
        const char *manager, *config, *after;
    } steps[] = {
        {"one", LIST("{'name':'a','image':'x'},{'name':'b','image':'y'}"),
         LIST("{'name':'a','image':'x'},{'name':'b','image':'y'}")},
        /* Another manager adds an element before the first, and a field of the first. */
        {"two", LIST("{'name':'c'},{'name':'a','tty':true}"),
         LIST("{'name':'c'},{'name':'a','image':'x','tty':true},{'name':'b','image':'y'}")},
        /* an element is removed with its only owner, a shared one loses the fields of this owner */
        {"one", LIST("{'name':'b','image':'y'}"),
         LIST("{'name':'c'},{'name':'a','tty':true},{'name':'b','image':'y'}")},
        {"two", LIST(""), LIST("{'name':'b','image':'y'}")},
        /* ports: the protocol defaults to TCP */
        {"one", LIST("{'name':'b','ports':[{'containerPort':80,'name':'w'}]}"),
         LIST("{'name':'b','ports':[{'containerPort':80,'name':'w'}]}")},
        {"two",
         LIST("{'name':'b','ports':[{'containerPort':80,'protocol':'TCP','hostPort':1},"
              "{'containerPort':80,'protocol':'UDP'}]}"),
         LIST("{'name':'b','ports':[{'containerPort':80,'name':'w','protocol':'TCP','hostPort':1},"
              "{'containerPort':80,'protocol':'UDP'}]}")},
    };
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        if (apply(POD, steps[i].manager, steps[i].config, false))
            fail_msg("step %zu: %s", i, err.text);
        assert_live(steps[i].after);
    }
}

static void sets_of_scalars_are_merged(void **state)
{
    (void)state;
    assert_int_equal(apply(CM, "one", "{'metadata':{'finalizers':['x','y']}}", false), 0);
    assert_int_equal(apply(CM, "two", "{'metadata':{'finalizers':['z']}}", false), 0);
    assert_int_equal(apply(CM, "one", "{'metadata':{'finalizers':['y']}}", false), 0);
    assert_doc(mp_path(doc_mp(&live), "metadata.finalizers"), "['y','z']");
}

static void null_and_zero_values_are_owned(void **state)
{
    (void)state;
    assert_int_equal(apply(RS, "one", "{'spec':{'replicas':3,'minReadySeconds':5}}", false), 0);
    const char *nothing = "{'spec':{'replicas':null,'minReadySeconds':0}}";
    assert_int_equal(apply(RS, "two", nothing, false), E_CONFLICT);
    assert_int_equal(conflicts.count, 2);
    assert_int_equal(apply(RS, "two", nothing, true), 0);
    assert_live(nothing);
    assert_owns("one", NULL);
    assert_owns("two", "{'f:spec':{'f:minReadySeconds':{},'f:replicas':{}}}");
}

static void null_for_a_collection_owns_no_member(void **state)
{
    (void)state;
    const char *config = "{'metadata':{'labels':{'a':'b'}},'data':{'k':'1'}}";
    assert_int_equal(apply(CM, "one", config, false), 0);
    assert_int_equal(apply(CM, "two", "{'metadata':{'labels':null},'data':null}", false), 0);
    assert_live("{'data':{'k':'1'}}");
    assert_owns("one", "{'f:data':{'f:k':{}},'f:metadata':{'f:labels':{'f:a':{}}}}");
    assert_owns("two", "{'f:data':{},'f:metadata':{'f:labels':{}}}");
}

static void atomic_values_have_one_owner(void **state)
{
    (void)state;
    assert_int_equal(apply(RS, "one", "{'spec':{'selector':{'matchLabels':{'a':'1'}}}}", false), 0);
    assert_int_equal(apply(RS, "two", "{'spec':{'selector':{'matchLabels':{'b':'1'}}}}", false),
                     E_CONFLICT);
    assert_string_equal(conflicts.items[0].field, ".spec.selector");
    assert_int_equal(apply(RS, "two", "{'spec':{'selector':{'matchLabels':{'b':'1'}}}}", true), 0);
    assert_live("{'spec':{'selector':{'matchLabels':{'b':'1'}}}}");
}

static void fields_with_another_owner_stay_when_the_applier_drops_them(void **state)
{
    (void)state;
    assert_int_equal(apply(RS, "one", "{'spec':{'replicas':1,'minReadySeconds':2}}", false), 0);
    update(RS, "scaler", "{'spec':{'replicas':4,'minReadySeconds':2}}");
    assert_int_equal(apply(RS, "one", "{'spec':{'minReadySeconds':2}}", false), 0);
    assert_live("{'spec':{'replicas':4,'minReadySeconds':2}}");
}

/* Changes the object as defaults and admission do, without an owner. */
static void change_without_owner(const char *text)
{
    buf_auto struct buf next = doc_of(text), managed = BUF_INIT;
    mp_put(&managed, mp_path(doc_mp(&live), "metadata.managedFields"));
    remember(doc_mp(&next), &managed);
}

static void an_object_is_removed_with_its_last_owned_field(void **state)
{
    (void)state;
#define PROBE(fields) LIST("{'name':'a'" fields "}")
    assert_int_equal(apply(POD, "one", PROBE(",'livenessProbe':{'periodSeconds':5}"), false), 0);
    change_without_owner(PROBE(",'livenessProbe':{'periodSeconds':5,'timeoutSeconds':1}"));
    assert_int_equal(apply(POD, "one", PROBE(), false), 0);
    assert_live(PROBE());
}

/* Earlier releases recorded no owner for what controllers wrote. */
static void metadata_of_the_cluster_stays_without_an_owner(void **state)
{
    (void)state;
    const char *config = "{'metadata':{'annotations':{'a':'1'},'finalizers':['own']}}";
    assert_int_equal(apply(CM, "one", config, false), 0);
    change_without_owner(
        "{'metadata':{'annotations':{'a':'1','pv.kubernetes.io/bind-completed':'yes'},"
        "'finalizers':['own','orphan']}}");
    assert_int_equal(apply(CM, "one", "{'data':{'k':'v'}}", false), 0);
    assert_doc(mp_get(doc_mp(&live), "data"), "{'k':'v'}");
    assert_doc(mp_path(doc_mp(&live), "metadata.annotations"),
               "{'pv.kubernetes.io/bind-completed':'yes'}");
    assert_doc(mp_path(doc_mp(&live), "metadata.finalizers"), "['orphan']");
}

#define STORED_BY(manager, fields)                                                                 \
    "{'manager':'" manager "','operation':'Apply','apiVersion':'apps/v1','fieldsType':'FieldsV1'," \
    "'fieldsV1':{'f:spec':" fields "}}"

/* Earlier releases recorded no owner for an applied {}. */
static void an_empty_volume_source_without_an_owner_is_replaced(void **state)
{
    (void)state;
    const char *next = "{'spec':{'volumes':[{'name':'v','configMap':{'name':'c'}}]}}";
    assert_int_equal(apply(POD, "one", "{'spec':{'volumes':[{'name':'v'}]}}", false), 0);
    change_without_owner("{'spec':{'volumes':[{'name':'v','emptyDir':{}}]}}");
    assert_int_equal(apply(POD, "one", next, false), 0);
    assert_live(next);
}

/* Earlier releases recorded an owner for each key of a selector. */
static void stored_owners_of_the_keys_of_a_selector_come_to_share_it(void **state)
{
    (void)state;
    static const char service[] = "core.v1.Service";
    live = doc_of("{'metadata':{'managedFields':[" STORED_BY(
        "one", "{'f:selector':{'f:app':{}}}") "," STORED_BY("two", "{'f:selector':{'f:tier':{}}"
                                                                   "}") "]},'spec':{'selector':"
                                                                        "{'app':'a','tier':'t'}"
                                                                        "}}");
    assert_int_equal(apply(service, "one", "{'spec':{'selector':{'app':'a'}}}", false), E_CONFLICT);
    assert_string_equal(conflicts.items[0].field, ".spec.selector");
    assert_int_equal(apply(service, "one", "{'spec':{'type':'ClusterIP'}}", false), 0);
    assert_live("{'spec':{'selector':{'app':'a','tier':'t'},'type':'ClusterIP'}}");
    assert_owns("two", "{'f:spec':{'f:selector':{}}}");
}

/* Appends a pod whose containers have these letters as names. */
static void put_containers(const char *names, struct buf *out)
{
    buf_puts(out, "{'spec':{'containers':[");
    for (const char *c = names; *c; c++)
        buf_printf(out, "%s{'name':'%c'}", c == names ? "" : ",", *c);
    buf_puts(out, "]}}");
}

/* Writes some of eight letters in a random order. */
static void draw_names(unsigned *seed, char out[9])
{
    memcpy(out, "abcdefgh", 9);
    for (int i = 7; i > 0; i--) {
        int k = rand_r(seed) % (i + 1);
        char swapped = out[i];
        out[i] = out[k];
        out[k] = swapped;
    }
    out[1 + rand_r(seed) % 8] = '\0';
}

/* Writes the live containers' names that are in `set`, or those that are not. */
static void live_names(const char *set, bool in_set, char out[9])
{
    size_t n = 0;
    for (struct mp_iter it = mp_items(mp_path(doc_mp(&live), "spec.containers"));
         mp_iter_next(&it);) {
        char name = mp_str(mp_get(it.value, "name")).p[0];
        assert_true(n < 8);
        if ((strchr(set, name) != NULL) == in_set) out[n++] = name;
    }
    out[n] = '\0';
}

static void applied_elements_get_their_order_and_others_keep_theirs(void **state)
{
    (void)state;
    unsigned seed = 1;
    for (int round = 0; round < 300; round++) {
        char first[9], second[9], others_before[9], others[9], applied[9];
        buf_auto struct buf one = BUF_INIT, two = BUF_INIT;
        draw_names(&seed, first);
        draw_names(&seed, second);
        put_containers(first, &one);
        put_containers(second, &two);
        forget();
        assert_int_equal(apply(POD, "one", one.data, false), 0);
        live_names(second, false, others_before);
        assert_int_equal(apply(POD, "two", two.data, false), 0);
        live_names(second, true, applied);
        live_names(second, false, others);
        assert_string_equal(applied, second);
        assert_string_equal(others, others_before);
    }
}

static void the_first_apply_assigns_existing_fields(void **state)
{
    (void)state;
    live = doc_of("{'data':{'a':'1','b':'2'}}");
    assert_int_equal(apply(CM, "one", "{'data':{'a':'9'}}", false), E_CONFLICT);
    assert_string_equal(conflicts.items[0].message,
                        "conflict with \"before-first-apply\" using apps/v1");
    assert_int_equal(apply(CM, "one", "{'data':{'a':'1'}}", false), 0);
    assert_live("{'data':{'a':'1','b':'2'}}");
    assert_owns("before-first-apply", "{'f:data':{'.':{},'f:a':{},'f:b':{}}}");
}

/* Client-side apply keeps the last configuration in an annotation; server-side apply starts from
 * it. */
static void kubectl_takes_over_fields_from_client_side_apply(void **state)
{
    (void)state;
    static const char annotated[] =
        "{'metadata':{'annotations':{'kubectl.kubernetes.io/last-applied-configuration':"
        "'{\\\"data\\\":{\\\"a\\\":\\\"1\\\"}}'}},'data':{'a':'1','b':'2'}}";
    update(CM, "kubectl-client-side-apply", annotated);
    assert_int_equal(apply(CM, "other", "{'data':{'a':'3'}}", false), E_CONFLICT);
    assert_int_equal(apply(CM, "kubectl", "{'data':{'b':'3'}}", false), E_CONFLICT);
    assert_int_equal(apply(CM, "kubectl", "{'data':{'a':'3'}}", false), 0);
    assert_live("{'data':{'a':'3','b':'2'}}");
    struct mp text = mp_get(mp_path(doc_mp(&live), "metadata.annotations"),
                            "kubectl.kubernetes.io/last-applied-configuration");
    assert_true(mp_is(text, "{\"data\":{\"a\":\"3\"}}\n"));
}

static void applying_again_changes_nothing(void **state)
{
    (void)state;
    assert_int_equal(apply(CM, "one", "{'data':{'a':'1'}}", false), 0);
    buf_auto struct buf before = BUF_INIT;
    buf_append(&before, live.data, live.len);
    assert_int_equal(apply(CM, "one", "{'data':{'a':'1'}}", false), 0);
    assert_true(mp_same(doc_mp(&before), doc_mp(&live)));
}

static void duplicate_elements_in_a_configuration_are_refused(void **state)
{
    (void)state;
    assert_int_equal(apply(POD, "one", LIST("{'name':'a'},{'name':'a'}"), false), E_INVALID);
    assert_string_equal(err.text, ".spec.containers: duplicate entries for key [name=\"a\"]");
}

/* A program applies the spec of an object and, under the same name, its status. */
static void a_manager_owns_the_status_apart_from_the_rest(void **state)
{
    (void)state;
    assert_int_equal(apply(RS, "one", "{'spec':{'replicas':2,'minReadySeconds':1}}", false), 0);
    through = STR("status");
    assert_int_equal(apply(RS, "one", "{'status':{'replicas':1}}", false), 0);
    assert_live("{'spec':{'replicas':2,'minReadySeconds':1},'status':{'replicas':1}}");
    through = (struct str){0};
    assert_int_equal(apply(RS, "one", "{'spec':{'replicas':2}}", false), 0);
    assert_live("{'spec':{'replicas':2},'status':{'replicas':1}}");
    struct mp list = mp_path(doc_mp(&live), "metadata.managedFields");
    assert_int_equal(list.count, 2);
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);) {
        bool of_status = mp_is(mp_get(it.value, "subresource"), "status");
        assert_doc(mp_get(it.value, "fieldsV1"),
                   of_status ? "{'f:status':{'f:replicas':{}}}" : "{'f:spec':{'f:replicas':{}}}");
    }
}

/* Earlier releases recorded both as one. */
static void what_a_manager_applied_before_is_no_conflict(void **state)
{
    (void)state;
    assert_int_equal(apply(RS, "one", "{'status':{'replicas':1}}", false), 0);
    through = STR("status");
    assert_int_equal(apply(RS, "one", "{'status':{'replicas':2}}", false), 0);
    assert_int_equal(apply(RS, "two", "{'status':{'replicas':3}}", false), E_CONFLICT);
    assert_string_equal(conflicts.items[0].message,
                        "conflict with \"one\" with subresource \"status\"");
}

#define STEP_TEST(f) cmocka_unit_test_teardown(f, end_one)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STEP_TEST(keys_of_maps_have_owners),
        STEP_TEST(changing_another_managers_field_is_a_conflict),
        STEP_TEST(conflicts_are_grouped_by_manager),
        STEP_TEST(the_same_value_is_shared_and_no_conflict),
        STEP_TEST(lists_are_merged_by_their_keys),
        STEP_TEST(sets_of_scalars_are_merged),
        STEP_TEST(null_and_zero_values_are_owned),
        STEP_TEST(null_for_a_collection_owns_no_member),
        STEP_TEST(atomic_values_have_one_owner),
        STEP_TEST(fields_with_another_owner_stay_when_the_applier_drops_them),
        STEP_TEST(an_object_is_removed_with_its_last_owned_field),
        STEP_TEST(metadata_of_the_cluster_stays_without_an_owner),
        STEP_TEST(an_empty_volume_source_without_an_owner_is_replaced),
        STEP_TEST(stored_owners_of_the_keys_of_a_selector_come_to_share_it),
        STEP_TEST(applied_elements_get_their_order_and_others_keep_theirs),
        STEP_TEST(the_first_apply_assigns_existing_fields),
        STEP_TEST(kubectl_takes_over_fields_from_client_side_apply),
        STEP_TEST(applying_again_changes_nothing),
        STEP_TEST(duplicate_elements_in_a_configuration_are_refused),
        STEP_TEST(a_manager_owns_the_status_apart_from_the_rest),
        STEP_TEST(what_a_manager_applied_before_is_no_conflict),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
