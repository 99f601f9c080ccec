/* Tests that the events of a recording fold to the observed objects, and whom they name as author and cause. */
#include "recorder/changes/translate.h"

#include "base/mem.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define UID(n)   "'uid':'00000000-0000-4000-8000-00000000000" #n "'"
#define OWNER(n) ",'ownerReferences':[{'controller':true," UID(n) "}]"
#define ENTRY(manager, second, fields)                                                             \
    "{'manager':'" manager "','time':'1970-01-01T00:00:" second "Z','fieldsV1':{" fields "}}"
#define MANAGED(entries) ",'managedFields':[" entries "]"
#define BY_CONTROLLER    MANAGED(ENTRY("kube-controller-manager", "01", ""))

struct recording {
    struct world *world;
    struct tracked_objects tracked;
    struct entry_writer entry;
    struct buf lines;
    unsigned version;
    uint64_t seed;
};

static int recording_open(void **state)
{
    struct recording *r = *state = mem_new(struct recording);
    r->world = world_new("cluster");
    tracked_init(&r->tracked);
    tracked_begin(&r->tracked, r->world, 0);
    return 0;
}

static int recording_close(void **state)
{
    struct recording *r = *state;
    tracked_clear(&r->tracked);
    entry_free(&r->entry);
    world_free(r->world);
    buf_free(&r->lines);
    mem_free(r);
    return 0;
}

static int put_line(void *out, const struct entry_head *head, const struct txn *txn,
                    uint64_t revision, const struct event *e)
{
    struct str user = txn->user;
    size_t prefix = str_starts(user, "system:serviceaccount:")
                        ? strlen("system:serviceaccount:kube-system:")
                        : 0;
    (void)head;
    buf_printf(out, "%d %s %.*s %d;", (int)revision, event_type_name(e->type),
               (int)(user.n - prefix), user.p + prefix, (int)txn->cause);
    return 0;
}

/* Returns the revision, type, user and cause of each new event. */
static const char *commit(struct recording *r)
{
    buf_auto struct buf bytes = BUF_INIT;
    buf_clear(&r->lines);
    if (!r->entry.event_count) return "";
    entry_finish(&r->entry, 1000, r->world->revision + 1, &bytes);
    assert_int_equal(entry_read(buf_str(&bytes), put_line, &r->lines, NULL), 0);
    assert_int_equal(world_fold(r->world, r->world->index + 1, buf_str(&bytes), NULL), 0);
    tracked_begin(&r->tracked, r->world, 0);
    return r->lines.data;
}

/* The texts are JSON with ' for ". Without `rest`, the object is deleted. */
static struct doc *observe_doc(struct recording *r, const struct kind *kind, const char *name,
                               const char *metadata, const char *rest)
{
    buf_auto struct buf packed = BUF_INIT;
    mem_auto char *json = mem_printf(
        "{'apiVersion':'%s','kind':'%s','metadata':{'name':'%s',%s'resourceVersion':'%u',"
        "'creationTimestamp':'1970-01-01T00:00:01Z',%s},%s}",
        kind->custom ? "" : kind->versions[0].api_version, kind->custom ? "" : kind->kind, name,
        kind->namespaced ? "'namespace':'shop'," : "", 100 + ++r->version, metadata,
        rest ? rest : "'spec':{}");
    for (char *c = json; (c = strchr(c, '\''));) *c = '"';
    assert_int_equal(json_parse(json, strlen(json), &packed, NULL), 0);
    const struct observation o = {kind, doc_from_buf(&packed), !rest, .time_ms = 50000};
    assert_int_equal(translate_observation(&r->tracked, &o, &r->entry, NULL), 0);
    return o.object;
}

static void observe(struct recording *r, const struct kind *kind, const char *name,
                    const char *metadata, const char *rest)
{
    doc_unref(observe_doc(r, kind, name, metadata, rest));
}

static unsigned below(struct recording *r, size_t n)
{
    r->seed = r->seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)((r->seed >> 33) % n);
}

static struct doc *find_doc(void *object, const struct digest *key)
{
    const struct object *o = object;
    return digest_equal(doc_key(o->body), key) ? doc_ref(o->body) : status_whole(o->status);
}

static void any_sequence_of_versions_folds_to_the_last(void **state)
{
    struct recording *r = *state;
    const struct kind *kinds[] = {kind_pod, kind_namespace, kind_job,
                                  kind_by_key(STR("things.example.com"))};
    const char *generations[] = {"", ",'generation':1", ",'generation':7"};
    const char *marks[] = {
        "",
        "",
        "",
        ",'labels':{'a':'b'}",
        BY_CONTROLLER,
        ",'deletionTimestamp':'1970-01-02T00:00:00Z'",
        ",'deletionTimestamp':'1970-01-02T00:00:00Z','deletionGracePeriodSeconds':30"};
    const char *specs[] = {"'spec':{}", "'spec':{'nodeName':'n'}",
                           "'spec':{'new':[null]},'newer':1"};
    const char *statuses[] = {"", ",'status':{}", ",'status':{'phase':'Odd','podIP':'10.0.0.1'}"};
    for (int i = 0; i < 5000; i++) {
        const struct kind *kind = kinds[below(r, COUNT_OF(kinds))];
        const char *generation = generations[below(r, 3)], *mark = marks[below(r, COUNT_OF(marks))],
                   *spec = specs[below(r, 3)];
        mem_auto char *metadata =
            mem_printf("%s%s%s", below(r, 20) ? UID(1) : UID(2), generation, mark);
        mem_auto char *rest = below(r, 20) ? mem_printf("%s%s", spec, statuses[below(r, 3)]) : NULL;
        doc_auto struct doc *sent = observe_doc(r, kind, "x", metadata, rest);
        if (below(r, 2)) continue;
        commit(r);
        struct object *o = world_get(r->world, kind, kind->namespaced ? istr_of("shop") : NULL,
                                     STR("x")),
                      *loaded;
        assert_int_equal(!o, !rest);
        if (!o) continue;
        buf_auto struct buf stored = BUF_INIT, shown = BUF_INIT;
        object_encode(o, &stored);
        assert_int_equal(object_decode(buf_str(&stored), find_doc, o, &loaded, NULL), 0);
        object_put_doc(loaded, NULL, &shown);
        object_unref(loaded);
        if (!mp_same(mp_read_buf(&shown), doc_root(sent)))
            fail_msg("step %d: %s %s", i, metadata, rest);
        r->version--;
        observe(r, kind, "x", metadata, rest);
        assert_string_equal(commit(r), "");
    }
}

static void the_removal_of_a_field_names_no_program(void **state)
{
    struct recording *r = *state;
    observe(r, kind_configmap, "c", UID(1) MANAGED(ENTRY("helm", "49", "'a':{},'b':{},'c':{}")),
            "'data':{'a':'1','b':'1','c':'1'}");
    observe(r, kind_configmap, "c", UID(1) MANAGED(ENTRY("helm", "49", "'a':{},'b':{}")),
            "'data':{'a':'1','b':'1'}");
    observe(r, kind_configmap, "c",
            UID(1) MANAGED(ENTRY("helm", "49", "'a':{}") "," ENTRY(
                "kubectl-edit", "50", "'b':{}") "," ENTRY("before-first-apply", "50", "")),
            "'data':{'a':'1','b':'2'}");
    observe(r, kind_configmap, "c", UID(1), NULL);
    assert_string_equal(commit(r), "1 Created program:helm 0;2 Updated unknown 0;3 Updated "
                                   "program:kubectl-edit 0;4 Removed unknown 0;");
}

static void a_controller_deletes_only_as_many_pods_as_it_has_reason_to(void **state)
{
    struct recording *r = *state;
    observe(r, kind_deployment, "d", UID(1) ",'generation':1", "'spec':{'replicas':3}");
    observe(r, kind_replicaset, "r", UID(2) OWNER(1) ",'generation':1", "'spec':{'replicas':3}");
    observe(r, kind_pod, "a", UID(3) OWNER(2) BY_CONTROLLER, "'spec':{}");
    observe(r, kind_pod, "b", UID(4) OWNER(2) BY_CONTROLLER, "'spec':{}");
    observe(r, kind_service, "s", UID(5), "'spec':{'selector':{'a':'b'}}");
    observe(r, kind_endpoints, "s", UID(6),
            "'subsets':[{'addresses':[{'targetRef':{" UID(4) "}}]}]");
    commit(r);
    observe(r, kind_deployment, "d", UID(1) ",'generation':2", "'spec':{'replicas':2}");
    observe(r, kind_replicaset, "r", UID(2) OWNER(1) ",'generation':2", "'spec':{'replicas':2}");
    observe(r, kind_pod, "a", UID(3), NULL);
    assert_string_equal(
        commit(r),
        "7 Updated unknown 0;8 Updated deployment-controller 7;9 Removed replicaset-controller 8;");
    observe(r, kind_pod, "b", UID(4), NULL);
    observe(r, kind_endpoints, "s", UID(6), "'subsets':[]");
    observe(r, kind_pod, "c", UID(7) OWNER(2) BY_CONTROLLER, "'spec':{}");
    assert_string_equal(commit(r), "10 Removed unknown 0;11 Updated endpoint-controller 10;12 "
                                   "Created replicaset-controller 10;");
    observe(r, kind_deployment, "d", UID(8), "'spec':{}");
    observe(r, kind_replicaset, "r", UID(2), NULL);
    assert_string_equal(
        commit(r),
        "13 Removed unknown 0;14 Created unknown 0;15 Removed generic-garbage-collector 13;");
}

static void a_bystander_is_not_the_cause_of_a_deletion(void **state)
{
    struct recording *r = *state;
    observe(r, kind_node, "n", UID(1), "'spec':{}");
    observe(r, kind_node, "n", UID(1), "'spec':{'taints':[{'effect':'NoExecute'}]}");
    observe(r, kind_node, "n", UID(1),
            "'spec':{'taints':[{'effect':'NoExecute'}],'unschedulable':true}");
    observe(r, kind_pod, "a", UID(2),
            "'spec':{'nodeName':'n'},'status':{'conditions':[{'type':'DisruptionTarget','status':'"
            "True','reason':'DeletionByTaintManager'}]}");
    observe(r, kind_job, "j", UID(3), "'spec':{'activeDeadlineSeconds':600}");
    observe(r, kind_pod, "b", UID(4) OWNER(3), "'spec':{}");
    commit(r);
    observe(r, kind_pod, "a", UID(2), NULL);
    observe(r, kind_pod, "b", UID(4), NULL);
    assert_string_equal(commit(r), "7 Removed node-controller 2;8 Removed unknown 0;");
}

#define DESIRED(n)                                                                                 \
    UID(2) OWNER(1) ",'annotations':{'deployment.kubernetes.io/desired-replicas':'" #n "'}"

static void a_scaling_does_not_take_over_a_rollout(void **state)
{
    struct recording *r = *state;
    observe(r, kind_deployment, "d", UID(1), "'spec':{'replicas':2,'template':'a'}");
    observe(r, kind_replicaset, "r", DESIRED(2), "'spec':{'replicas':2}");
    observe(r, kind_deployment, "d", UID(1), "'spec':{'replicas':2,'template':'b'}");
    observe(r, kind_deployment, "d", UID(1), "'spec':{'replicas':3,'template':'b'}");
    commit(r);
    observe(r, kind_replicaset, "r", DESIRED(3), "'spec':{'replicas':3}");
    observe(r, kind_replicaset, "r", DESIRED(3), "'spec':{'replicas':0}");
    assert_string_equal(commit(r),
                        "5 Updated deployment-controller 4;6 Updated deployment-controller 3;");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_scaling_does_not_take_over_a_rollout, recording_open,
                                        recording_close),
        cmocka_unit_test_setup_teardown(a_bystander_is_not_the_cause_of_a_deletion, recording_open,
                                        recording_close),
        cmocka_unit_test_setup_teardown(any_sequence_of_versions_folds_to_the_last, recording_open,
                                        recording_close),
        cmocka_unit_test_setup_teardown(the_removal_of_a_field_names_no_program, recording_open,
                                        recording_close),
        cmocka_unit_test_setup_teardown(a_controller_deletes_only_as_many_pods_as_it_has_reason_to,
                                        recording_open, recording_close),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
