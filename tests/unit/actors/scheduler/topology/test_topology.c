/* Pods that must or like to run near each other, or apart: each rule on a small cluster, with the
 * real scheduler. */
#include "actors/follower.h"

#define ROOM "'cpu':'64','memory':'64Gi','pods':'110'"

/* Nodes a1 and a2 in zone a, b1 in zone b, and x, which has no labels. */
static struct sched_fixture town_open(void)
{
    struct sched_fixture p = sched_open();
    static const char *const nodes[][2] = {{"a1", "a"}, {"a2", "a"}, {"b1", "b"}};
    for (unsigned i = 0; i < 3; i++) {
        mem_auto char *labels =
            mem_printf("'labels':{'host':'%s','zone':'%s'}", nodes[i][0], nodes[i][1]);
        sched_create_node(&p, nodes[i][0], ROOM, labels, NULL);
    }
    sched_create_node(&p, "x", ROOM, NULL, NULL);
    return p;
}

static void add_pod_in(struct sched_fixture *p, const char *ns, const char *name,
                       const char *labels, const char *spec)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'namespace':'%s','name':'%s','labels':{%s}},'spec':{'containers':"
                   "[{'name':'c','image':'i'}]%s%s}}",
                   ns, name, labels, *spec ? "," : "", spec);
    fixture_create(p->fixture, kind_pod, text);
}

static void add_pod(struct sched_fixture *p, const char *name, const char *labels, const char *spec)
{
    add_pod_in(p, "default", name, labels, spec);
}

static void remove_pod(struct sched_fixture *p, const char *name)
{
    struct command *gone = fixture_command_on(COMMAND_DELETE, kind_pod, name);
    gone->grace_s = 0;
    fixture_send(p->fixture, gone);
}

#define REQUIRED      "'requiredDuringSchedulingIgnoredDuringExecution'"
#define PREFERRED     "'preferredDuringSchedulingIgnoredDuringExecution'"
#define ABOUT(labels) "'labelSelector':{'matchLabels':{" labels "}}"
#define BY(key)       "'topologyKey':'" key "'"
#define NEAR(terms)   "'affinity':{'podAffinity':{" REQUIRED ":[" terms "]}}"
#define APART(terms)  "'affinity':{'podAntiAffinity':{" REQUIRED ":[" terms "]}}"
#define SPREAD(how)   "'topologySpreadConstraints':[{'maxSkew':1," how "}]"
#define MUST          "'whenUnsatisfiable':'DoNotSchedule',"

/* --- each rule: where a pod can run --- */

struct rule_case {
    const char *name;
    const char *running; /* labels of a pod on a1 */
    const char *its_spec;
    const char *labels, *spec; /* of the new pod */
    const char *nodes;         /* where it can run */
};

static const struct rule_case cases[] = {
    {"plain", "'app':'a'", "", "'app':'a'", "", "a1 a2 b1 x"},
    {"apart by host", "'app':'a'", "", "", APART("{" BY("host") "," ABOUT("'app':'a'") "}"),
     "a2 b1 x"},
    {"apart by zone", "'app':'a'", "", "", APART("{" BY("zone") "," ABOUT("'app':'a'") "}"),
     "b1 x"},
    {"apart from others", "'app':'b'", "", "", APART("{" BY("zone") "," ABOUT("'app':'a'") "}"),
     "a1 a2 b1 x"},
    {"apart from none", "'app':'a'", "", "", APART("{" BY("host") "}"), "a1 a2 b1 x"},
    {"apart from all", "'app':'a'", "", "", APART("{" BY("host") ",'labelSelector':{}}"),
     "a2 b1 x"},
    {"kept away", "", APART("{" BY("zone") "," ABOUT("'app':'a'") "}"), "'app':'a'", "", "b1 x"},
    {"not meant", "", APART("{" BY("zone") "," ABOUT("'app':'a'") "}"), "'app':'b'", "",
     "a1 a2 b1 x"},
    {"near by host", "'app':'a'", "", "", NEAR("{" BY("host") "," ABOUT("'app':'a'") "}"), "a1"},
    {"near by zone", "'app':'a'", "", "", NEAR("{" BY("zone") "," ABOUT("'app':'a'") "}"), "a1 a2"},
    {"near nobody", "'app':'b'", "", "", NEAR("{" BY("zone") "," ABOUT("'app':'a'") "}"), ""},
    {"the first of its kind", "'app':'b'", "", "'app':'a'",
     NEAR("{" BY("zone") "," ABOUT("'app':'a'") "}"), "a1 a2 b1"},
    {"not the first", "'app':'a'", "", "'app':'a'", NEAR("{" BY("zone") "," ABOUT("'app':'a'") "}"),
     "a1 a2"},
    {"one pod for both terms", "'app':'a','tier':'t'", "", "",
     NEAR("{" BY("zone") "," ABOUT("'app':'a'") "},{" BY("host") "," ABOUT("'tier':'t'") "}"),
     "a1"},
    {"no pod for both terms", "'app':'a'", "", "",
     NEAR("{" BY("zone") "," ABOUT("'app':'a'") "},{" BY("host") "," ABOUT("'tier':'t'") "}"), ""},
    {"other namespaces", "'app':'a'", "", "",
     APART("{" BY("host") ",'namespaces':['other']," ABOUT("'app':'a'") "}"), "a1 a2 b1 x"},
    {"this and other namespaces", "'app':'a'", "", "",
     APART("{" BY("host") ",'namespaces':['other','default']," ABOUT("'app':'a'") "}"), "a2 b1 x"},
    {"all namespaces", "'app':'a'", "", "",
     APART("{" BY("host") ",'namespaceSelector':{}," ABOUT("'app':'a'") "}"), "a2 b1 x"},
    {"the same revision", "'app':'a','rev':'1'", "", "'rev':'1'",
     APART("{" BY("host") ",'matchLabelKeys':['rev']," ABOUT("'app':'a'") "}"), "a2 b1 x"},
    {"another revision", "'app':'a','rev':'1'", "", "'rev':'2'",
     APART("{" BY("host") ",'matchLabelKeys':['rev']," ABOUT("'app':'a'") "}"), "a1 a2 b1 x"},
    {"another of several selected revisions", "'app':'a','rev':'1'", "", "'rev':'2'",
     APART("{" BY("host") ",'matchLabelKeys':['rev'],'labelSelector':{'matchExpressions':[{'key':"
                          "'rev','operator':'In','values':['1','2']}]}}"),
     "a1 a2 b1 x"},
    {"apart from other revisions", "'app':'a','rev':'1'", "", "'rev':'2'",
     APART("{" BY("host") ",'mismatchLabelKeys':['rev']," ABOUT("'app':'a'") "}"), "a2 b1 x"},
    {"not from its own", "'app':'a','rev':'1'", "", "'rev':'1'",
     APART("{" BY("host") ",'mismatchLabelKeys':['rev']," ABOUT("'app':'a'") "}"), "a1 a2 b1 x"},
    {"even by zone", "'app':'a'", "", "'app':'a'", SPREAD(MUST BY("zone") "," ABOUT("'app':'a'")),
     "b1"},
    {"even by host", "'app':'a'", "", "'app':'a'", SPREAD(MUST BY("host") "," ABOUT("'app':'a'")),
     "a2 b1"},
    {"does not count itself", "'app':'a'", "", "'app':'b'",
     SPREAD(MUST BY("zone") "," ABOUT("'app':'a'")), "a1 a2 b1"},
    {"too few domains", "'app':'a'", "", "'app':'b'",
     SPREAD(MUST "'minDomains':3," BY("zone") "," ABOUT("'app':'a'")), "a1 a2 b1"},
    {"domains that it cannot use", "'app':'a'", "", "'app':'a'",
     "'nodeSelector':{'zone':'a'}," SPREAD(MUST BY("zone") "," ABOUT("'app':'a'")), "a1 a2"},
    {"but they count", "'app':'a'", "", "'app':'a'",
     "'nodeSelector':{'zone':'a'}," SPREAD(
         MUST "'nodeAffinityPolicy':'Ignore'," BY("zone") "," ABOUT("'app':'a'")),
     ""},
    {"even if it can", "'app':'a'", "", "'app':'a'",
     SPREAD("'whenUnsatisfiable':'ScheduleAnyway'," BY("zone") "," ABOUT("'app':'a'")),
     "a1 a2 b1 x"},
};

static void list_nodes(struct placer *placer, struct doc *body, struct buf *out)
{
    const struct pod_view *pod = placer_view(placer, istr_of("default"), body);
    const struct demands *d = topology_demands(&placer->topology, pod);
    static const char *const names[] = {"a1", "a2", "b1", "x"};
    buf_puts(out, "");
    for (unsigned i = 0; i < 4; i++) {
        uint32_t node = (uint32_t)node_table_index(&placer->nodes, istr_of(names[i]));
        if (!fit_allowed(&placer->nodes.rows[node], pod) || (d && demands_obstacle(d, node)))
            continue;
        buf_printf(out, "%s%s", out->len ? " " : "", names[i]);
    }
}

static void each_rule_allows_the_right_nodes(void **state)
{
    (void)state;
    for (unsigned i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct rule_case *c = &cases[i];
        struct sched_fixture p = town_open();
        mem_auto char *spec =
            mem_printf("'nodeName':'a1'%s%s", *c->its_spec ? "," : "", c->its_spec);
        add_pod(&p, "running", c->running, spec);
        mem_auto char *text =
            mem_printf("{'metadata':{'labels':{%s}},'spec':{%s%s'containers':[]}}", c->labels,
                       c->spec, *c->spec ? "," : "");
        struct doc *body = fixture_doc(text);
        buf_auto struct buf found = BUF_INIT;
        list_nodes(&p.scheduler->placer, body, &found);
        if (strcmp(found.data ? found.data : "", c->nodes) != 0)
            fail_msg("%s: runs on '%s', not on '%s'", c->name, found.data ? found.data : "",
                     c->nodes);
        doc_unref(body);
        sched_close(&p);
    }
}

/* --- what it prefers --- */

static void preferences_decide_where_a_pod_goes(void **state)
{
    (void)state;
    struct sched_fixture p = town_open();
#define LIKES(side, key)                                                                           \
    "'affinity':{'" side "':{" PREFERRED                                                           \
    ":[{'weight':5,'podAffinityTerm':{" BY(key) "," ABOUT("'app':'a'") "}}]}}"
    add_pod(&p, "running", "'app':'a'", "'nodeName':'b1'");
    add_pod(&p, "friend", "", LIKES("podAffinity", "host"));
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "friend"), "b1");
    add_pod(&p, "apart", "'app':'a'",
            "'nodeSelector':{'zone':'a'}," LIKES("podAntiAffinity", "host"));
    sched_advance(&p, 100);
    bool first = strcmp(sched_node_of(&p, "apart"), "a1") == 0;
    add_pod(&p, "other", "'app':'a'", "'nodeSelector':{'zone':'a'}");
    sched_advance(&p, 100); /* it has no rule, but that of the pod before holds for both */
    assert_string_equal(sched_node_of(&p, "other"), first ? "a2" : "a1");
    sched_close(&p);
}

static void a_preferred_spread_levels_the_domains(void **state)
{
    (void)state;
    struct sched_fixture p = town_open();
    unsigned in_b = 0;
    for (unsigned i = 0; i < 6; i++) {
        mem_auto char *name = mem_printf("p%u", i);
        add_pod(&p, name, "'app':'a'",
                SPREAD("'whenUnsatisfiable':'ScheduleAnyway'," BY("zone") "," ABOUT("'app':'a'")));
        sched_advance(&p, 50);
        assert_string_not_equal(sched_node_of(&p, name), "x"); /* it has no such label */
        in_b += strcmp(sched_node_of(&p, name), "b1") == 0;
    }
    assert_int_equal(in_b, 3);
    sched_close(&p);
}

/* --- pods that wait --- */

static void a_pod_that_fits_nowhere_is_told_why(void **state)
{
    (void)state;
    struct sched_fixture p = town_open();
    add_pod(&p, "running", "'app':'a'", "'nodeName':'a1'");
    add_pod(&p, "jealous", "", "'nodeName':'b1'," APART("{" BY("zone") "," ABOUT("'app':'c'") "}"));
    add_pod(&p, "near", "", NEAR("{" BY("zone") "," ABOUT("'app':'z'") "}"));
    add_pod(&p, "apart", "'app':'c'",
            "'nodeSelector':{'host':'a1'}," APART("{" BY("host") "," ABOUT("'app':'a'") "}"));
    add_pod(&p, "kept", "'app':'c'", "'nodeSelector':{'zone':'b'}");
    add_pod(&p, "even", "'app':'a'",
            "'nodeSelector':{'host':'a1'}," SPREAD(
                MUST "'nodeAffinityPolicy':'Ignore'," BY("host") "," ABOUT("'app':'a'")));
    add_pod(&p, "bare", "'app':'a'", SPREAD(MUST BY("rack") "," ABOUT("'app':'a'")));
    sched_advance(&p, 100);
    sched_assert_waits(&p, "near",
                       "0/4 nodes are available: 4 node(s) didn't match pod affinity rules.");
    sched_assert_waits(&p, "apart",
                       "0/4 nodes are available: 1 node(s) didn't match pod anti-affinity rules, 3 "
                       "node(s) didn't match Pod's node affinity/selector.");
    sched_assert_waits(&p, "kept",
                       "0/4 nodes are available: 1 node(s) didn't satisfy existing pods "
                       "anti-affinity rules, 3 node(s) didn't match Pod's node affinity/selector.");
    sched_assert_waits(&p, "even",
                       "0/4 nodes are available: 1 node(s) didn't match pod topology spread "
                       "constraints, 3 node(s) didn't match Pod's node affinity/selector.");
    sched_assert_waits(&p, "bare",
                       "0/4 nodes are available: 4 node(s) didn't match pod topology spread "
                       "constraints (missing required label).");
    sched_close(&p);
}

static void a_change_that_helps_is_noticed(void **state)
{
    (void)state;
    struct sched_fixture p = town_open();
    add_pod(&p, "running", "'app':'a'", "'nodeName':'a1'");
    add_pod(&p, "apart", "",
            "'nodeSelector':{'zone':'a'}," APART("{" BY("zone") "," ABOUT("'app':'a'") "}"));
    add_pod(&p, "near", "", NEAR("{" BY("zone") "," ABOUT("'app':'b'") "}"));
    add_pod(&p, "led", "",
            APART("{" BY("rack") ",'namespaceSelector':{'matchLabels':{'t':'red'}},'labelSelector':"
                                 "{}}") ",'nodeSelector':{'host':'b1'}");
    sched_advance(&p, 2000);
    assert_string_equal(sched_node_of(&p, "apart"), "");
    assert_string_equal(sched_node_of(&p, "near"), "");
    assert_string_equal(sched_node_of(&p, "led"), "b1");
    add_pod(&p, "company", "'app':'b'", "'nodeName':'b1'"); /* a pod comes */
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "near"), "b1");
    remove_pod(&p, "running"); /* a pod goes */
    sched_advance(&p, 1100);
    assert_string_not_equal(sched_node_of(&p, "apart"), "");
    add_pod(&p, "racked", "'app':'a'", SPREAD(MUST BY("rack") "," ABOUT("'app':'a'")));
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "racked"), "");
    fixture_edit(p.fixture, kind_node, "x", "metadata.labels", "{'rack':'1'}"); /* a label comes */
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "racked"), "x");
    sched_close(&p);
}

/* A pod that nobody has rules about does not wait behind one that is kept away. */
static void pods_of_one_template_are_judged_by_their_labels(void **state)
{
    (void)state;
    struct sched_fixture p = town_open();
    static const char only[] = "'nodeSelector':{'zone':'b'}";
    add_pod(&p, "jealous", "", "'nodeName':'b1'," APART("{" BY("host") "," ABOUT("'app':'a'") "}"));
    add_pod(&p, "hated", "'app':'a'", only);
    add_pod(&p, "liked", "'app':'b'", only);
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "hated"), "");
    assert_string_equal(sched_node_of(&p, "liked"), "b1");
    sched_close(&p);
}

static void a_pod_that_is_being_deleted_does_not_count_for_spreading(void **state)
{
    (void)state;
    struct sched_fixture p = town_open();
    static const char even[] = "'nodeSelector':{'host':'a1'}," SPREAD(
        MUST "'nodeAffinityPolicy':'Ignore'," BY("zone") "," ABOUT("'app':'a'"));
    add_pod(&p, "old", "'app':'a'", "'nodeName':'a1'");
    add_pod(&p, "new", "'app':'a'", even);
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "new"), "");
    fixture_delete(p.fixture, kind_pod, "old"); /* with a grace period */
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "new"), "a1");
    sched_close(&p);
}

static void namespaces_are_selected_by_their_labels(void **state)
{
    (void)state;
    struct sched_fixture p = town_open();
    fixture_create(p.fixture, kind_namespace, "{'metadata':{'name':'team'}}");
    add_pod_in(&p, "team", "far", "'app':'a'", "'nodeName':'b1'");
    add_pod(
        &p, "late", "",
        "'nodeSelector':{'host':'b1'}," NEAR("{" BY(
            "zone") ",'namespaceSelector':{'matchLabels':{'t':'red'}}," ABOUT("'app':'a'") "}"));
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "late"), "");
    fixture_edit(p.fixture, kind_namespace, "team", "metadata.labels", "{'t':'red'}");
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "late"), "b1");
    sched_close(&p);
}

/* --- preemption --- */

static void less_important_pods_go_where_rules_are_in_the_way(void **state)
{
    (void)state;
    struct sched_fixture p = town_open();
    fixture_create(p.fixture, kind_priorityclass, "{'metadata':{'name':'high'},'value':9}");
    add_pod(&p, "victim", "'app':'a'", "'nodeName':'b1'");
    add_pod(&p, "bystander", "", "'nodeName':'b1'");
    add_pod(&p, "vip", "'app':'a'",
            "'priorityClassName':'high','nodeSelector':{'zone':'b'}," APART(
                "{" BY("zone") "," ABOUT("'app':'a'") "}"));
    sched_advance(&p, 100);
    assert_string_equal(sched_node_of(&p, "vip"), "");
    assert_true(fixture_get(p.fixture, kind_pod, "victim")->deleted_s != 0);
    assert_int_equal(fixture_get(p.fixture, kind_pod, "bystander")->deleted_s, 0);
    fixture_send(p.fixture, fixture_command_on(COMMAND_CONFIRM_GONE, kind_pod, "victim"));
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "vip"), "b1");
    sched_close(&p);
}

static void nobody_goes_in_vain(void **state)
{
    (void)state;
    struct sched_fixture p = town_open();
    fixture_create(p.fixture, kind_priorityclass, "{'metadata':{'name':'high'},'value':9}");
    /* On a2 the pod of a1 is in the way, and the other way round. */
    add_pod(&p, "one", "'app':'a'", "'nodeName':'a1'");
    add_pod(&p, "two", "'app':'a'", "'nodeName':'a2'");
    add_pod(&p, "vip", "",
            "'priorityClassName':'high','nodeSelector':{'zone':'a'}," APART(
                "{" BY("zone") "," ABOUT("'app':'a'") "}"));
    sched_advance(&p, 1100);
    assert_string_equal(sched_node_of(&p, "vip"), "");
    assert_int_equal(fixture_get(p.fixture, kind_pod, "one")->deleted_s, 0);
    assert_int_equal(fixture_get(p.fixture, kind_pod, "two")->deleted_s, 0);
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_rule_allows_the_right_nodes),
        cmocka_unit_test(preferences_decide_where_a_pod_goes),
        cmocka_unit_test(a_preferred_spread_levels_the_domains),
        cmocka_unit_test(a_pod_that_fits_nowhere_is_told_why),
        cmocka_unit_test(a_change_that_helps_is_noticed),
        cmocka_unit_test(pods_of_one_template_are_judged_by_their_labels),
        cmocka_unit_test(a_pod_that_is_being_deleted_does_not_count_for_spreading),
        cmocka_unit_test(namespaces_are_selected_by_their_labels),
        cmocka_unit_test(less_important_pods_go_where_rules_are_in_the_way),
        cmocka_unit_test(nobody_goes_in_vain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
