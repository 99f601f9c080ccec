/* --controllers: work that is left to others, such as Kubernetes' own manager beside the masters. */
#include "actors/fixture.h"

#include "actors/controllers/common/selection.h"

static void names_of_all_releases_are_known(void **state)
{
    (void)state;
    static const struct {
        const char *selection, *unknown;
    } rows[] = {
        {"*", ""},
        {"*,-replicaset,-replicationcontroller,-endpoint,-endpointslice", ""},
        {"*,-replicaset-controller,-endpoints-controller,-garbage-collector-controller", ""},
        {"*,-scheduler", ""},
        {"*,-podgc,-pod-garbage-collector-controller", ""},
        {"deployment,job-controller", ""},
        {"*,-nodelifecycle", "-nodelifecycle"}, /* only the leader hears nodes */
        {"*,jobs", "jobs"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        buf_auto struct buf known = BUF_INIT;
        struct str word = controllers_find_unknown(rows[i].selection, &known);
        if (!str_is(word, rows[i].unknown)) fail_msg("%s", rows[i].selection);
        assert_true(!word.n || strstr(known.data, "scheduler, namespace, serviceaccount"));
    }
}

static struct fixture *open_with(const char *selection)
{
    struct fixture *s = fixture_open(&fixture_times);
    fixture_advance(s, 100);
    controllers_free(s->controllers);
    s->controllers = controllers_new(s->system, &fixture_times, selection);
    controllers_start(s->controllers);
    system_lead(s->system, true);
    fixture_create_node(s, "n1");
    return s;
}

static unsigned count(struct fixture *s, const struct kind *kind)
{
    unsigned n = 0;
    istr ns = istr_of("default");
    for (struct actor *a = world_first(s->world, kind, ns); a; a = world_next(a, ns)) n++;
    return n;
}

#define SET(name, selector)                                                                        \
    "{'metadata':{'name':'" name "'},'spec':{'replicas':2,'selector':" selector                    \
    ",'template':{'metadata':{'labels':{'app':'" name "'}},'spec':{}}}}"

static void create_all(struct fixture *s)
{
    fixture_create(s, kind_replicaset, SET("a", "{'matchLabels':{'app':'a'}}"));
    fixture_create(s, kind_rc, SET("b", "{'app':'b'}"));
    fixture_create(
        s, kind_service,
        "{'metadata':{'name':'a'},'spec':{'selector':{'app':'a'},'ports':[{'port':80}]}}");
    fixture_create(s, kind_namespace, "{'metadata':{'name':'shop'}}");
    fixture_delete(s, kind_namespace, "shop");
    fixture_advance(s, 10000);
}

static void each_duty_can_be_left_to_others(void **state)
{
    (void)state;
    static const struct {
        const char *selection;
        unsigned pods, endpoints, slices;
        bool deletes_namespaces;
    } rows[] = {
        {"*", 4, 1, 1, true},
        {"deployment", 4, 1, 1, true}, /* as ever: these are no workload controllers */
        {"*,-replicaset", 2, 1, 1, true},
        {"*,-replicationcontroller,-endpoint", 2, 0, 1, true},
        {"*,-replicaset,-replicationcontroller,-endpointslice,-namespace", 0, 1, 0, false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct fixture *s = open_with(rows[i].selection);
        create_all(s);
        if (count(s, kind_pod) != rows[i].pods || count(s, kind_endpoints) != rows[i].endpoints ||
            count(s, kind_endpointslice) != rows[i].slices ||
            !fixture_get(s, kind_namespace, "shop") != rows[i].deletes_namespaces)
            fail_msg("%s: %u pods, %u Endpoints, %u slices", rows[i].selection, count(s, kind_pod),
                     count(s, kind_endpoints), count(s, kind_endpointslice));
        assert_true(controllers_scheduler_is_disabled(s->controllers) == false);
        fixture_close(s);
    }
}

static void default_roles_are_kept_without_aggregation(void **state)
{
    (void)state;
    struct fixture *s = open_with("*,-clusterrole-aggregation");
    fixture_delete(s, kind_clusterrole, "view");
    fixture_advance(s, 70000);
    const struct object *view = fixture_get(s, kind_clusterrole, "view");
    assert_non_null(view);
    assert_int_equal(doc_path(view->body, "rules").count, 0);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_roles_are_kept_without_aggregation),
        cmocka_unit_test(names_of_all_releases_are_known),
        cmocka_unit_test(each_duty_can_be_left_to_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
