/* Walks over roles and rules: their explanations, their exact cost, and how they stop. */
#include "api/auth/documents.h"
#include "api/auth/roles/rbac.h"

#define GET_PODS "{verbs: [get], apiGroups: [''], resources: [pods]}"
#define ANN      "{kind: User, name: ann}"
#define DEV      "{kind: Group, name: dev}"

static struct rbac *table;

static int setup(void **state)
{
    (void)state;
    table = rbac_new();
    return 0;
}

static int teardown(void **state)
{
    rbac_free(table);
    rbac_free(NULL);
    return documents_free(state);
}

static void put(const struct kind *kind, const char *ns, const char *name, const char *body)
{
    struct object *o = object_of(kind, ns, name, body, NULL);
    rbac_put(table, o);
    object_unref(o);
}

static void bind_role(const char *ns, const char *role, const char *subjects)
{
    put(ns ? kind_binding : kind_clusterbinding, ns, keep((struct str){role, 1}),
        TEXT("{roleRef: {kind: %s, name: %s}, subjects: [%s]}", ns ? "Role" : "ClusterRole", role,
             subjects));
}

static void give(const char *ns, const char *role, const char *rules, const char *subjects)
{
    put(ns ? kind_role : kind_clusterrole, ns, role, TEXT("{rules: [%s]}", rules));
    bind_role(ns, role, subjects);
}

static const char *explanation(const char *user, bool allowed)
{
    buf_auto struct buf why = BUF_INIT;
    const struct rbac_access a = {.verb = STR("get"), .resource = STR("pods"), .ns = STR("shop")};
    assert_int_equal(rbac_allows(table, &(struct rbac_user){str_of(user), yaml("[dev]")}, &a, &why),
                     allowed);
    return keep(buf_str(&why));
}

static void only_the_first_binding_that_allows_is_named(void **state)
{
    (void)state;
    bind_role(NULL, "missing", DEV);
    give(NULL, "a", GET_PODS,
         "{kind: ServiceAccount, namespace: shop, name: web}, {kind: User, name: 'a:b:c:d'}");
    give(NULL, "b", GET_PODS, DEV);
    give("shop", "c", GET_PODS, DEV);
    assert_string_equal(explanation("system:serviceaccount:shop:web", true),
                        "RBAC: allowed by ClusterRoleBinding \"a\" of ClusterRole \"a\" to "
                        "ServiceAccount \"web/shop\"");
    assert_contains(explanation("a:b:c:d", true), "to User \"a:b:c:d\"");
    assert_string_equal(
        explanation("ann", true),
        "RBAC: allowed by ClusterRoleBinding \"b\" of ClusterRole \"b\" to Group \"dev\"");
}

static void a_changed_binding_drops_its_earlier_subjects(void **state)
{
    (void)state;
    give(NULL, "a", GET_PODS, ANN);
    bind_role(NULL, "a", "{kind: ServiceAccount, name: web}");
    assert_string_equal(explanation("ann", false), "");
    assert_string_equal(explanation("system:serviceaccount::web", false), "");
    struct object *unknown = object_of(kind_clusterbinding, NULL, "unknown", "{}", NULL);
    rbac_remove(table, unknown);
    object_unref(unknown);
}

static void a_missing_role_is_named_once_if_it_fits(void **state)
{
    (void)state;
    bind_role("shop", "a", ANN ", " ANN);
    assert_string_equal(explanation("ann", false),
                        "RBAC: role.rbac.authorization.k8s.io \"a\" not found");
    bind_role("shop", repeated("a", 1024), ANN);
    assert_contains(explanation("ann", false), "aaa\" not found");
    bind_role("shop", repeated("a", 1025), ANN);
    assert_string_equal(explanation("ann", false), "RBAC: more roles not found");
}

static bool take_rule(void *left, const struct rbac_rule *rule)
{
    (void)rule;
    return --*(int *)left > 0;
}

static void a_walk_stops_on_request_and_reports_its_cost(void **state)
{
    (void)state;
    /* A binding costs 10, and a rule 1 plus 1 for each short string. */
    static const size_t costs[] = {18, 18, 32, 46};
    give(NULL, "a", GET_PODS ", " GET_PODS, ANN);
    give(NULL, "b", GET_PODS, DEV);
    give("shop", "c", GET_PODS, ANN);
    for (int i = 0; i < 4; i++) {
        int left = i + 1;
        assert_int_equal(rbac_each_rule(table, &(struct rbac_user){STR("ann"), yaml("[dev]")},
                                        STR("shop"), take_rule, &left),
                         costs[i]);
        assert_int_equal(left, 0);
    }
}

/* Stores the ClusterRole "a", which allows nothing. Every 16 bytes of a string cost 1. */
static void put_role_of_cost(size_t cost)
{
    size_t n = (cost - 2) * 16;
    mem_auto char *verb = memset(mem_alloc(n), 'x', n);
    struct doc *body = RECORD_DOC(FIELD_ARRAY(
        "rules", RECORD(FIELD_ARRAY("verbs", FIELD_TEXT(NULL, ((struct str){verb, n}))))));
    struct object *o = object_new(ident_new(kind_clusterrole, NULL, STR("a")), body, NULL);
    rbac_put(table, o);
    object_unref(o);
}

static void a_walk_may_use_its_whole_budget(void **state)
{
    (void)state;
    bind_role(NULL, "a", ANN);
    give(NULL, "b", GET_PODS, ANN);
    put_role_of_cost(200000 - 24);
    explanation("ann", true);
    put_role_of_cost(200000 - 23);
    assert_contains(explanation("ann", false), "too many roles");
    give(NULL, "b", "", ANN);
    put_role_of_cost(200000 - 20);
    assert_string_equal(explanation("ann", false), "");
    put_role_of_cost(200000 - 19);
    assert_contains(explanation("ann", false), "too many roles");
}

static void only_authenticated_users_may_ask_who_they_are(void **state)
{
    (void)state;
    const struct rbac_access a = {.verb = STR("create"),
                                  .group = STR("authentication.k8s.io"),
                                  .resource = STR("selfsubjectreviews")};
    assert_true(rbac_allows(
        table, &(struct rbac_user){STR("ann"), yaml("['system:authenticated']")}, &a, NULL));
    assert_false(rbac_allows(table, &(struct rbac_user){STR("ann"), yaml("[dev]")}, &a, NULL));
}

static const char *last_access;

static bool take_access(void *left, const struct rbac_access *a)
{
    last_access = TEXT("%s %s%s,%s,%s", keep(a->verb), keep(a->path), keep(a->resource),
                       keep(a->subresource), keep(a->name));
    return take_rule(left, NULL);
}

static void a_rule_lists_each_access_that_it_grants(void **state)
{
    (void)state;
    static const char *const all[] = {"get pods,log,a", "put pods,log,a", "get pods,log,b",
                                      "put pods,log,b", "get /p*,,",      "put /p*,,"};
    struct rbac_rule rule;
    rbac_rule_read(
        yaml("{verbs: [get, put], apiGroups: [''], resources: [pods/log], resourceNames: [a, b], "
             "nonResourceURLs: ['/p*']}"),
        &rule);
    for (int i = 0; i < 6; i++) {
        assert_false(rbac_rule_each(&rule, take_access, &(int){i + 1}));
        assert_string_equal(last_access, all[i]);
    }
    assert_true(rbac_rule_each(&rule, take_access, &(int){7}));
    assert_true(
        rbac_rule_allows(&rule, &(struct rbac_access){.verb = STR("get"), .path = STR("/p")}));
    static const char *const near[][2] = {
        {"pods", "log"}, {"pods", "lo"}, {"pods", "lag"}, {"pads", "log"}, {"pod", "/log"}};
    for (size_t i = 0; i < COUNT_OF(near); i++) {
        const struct rbac_access a = {.verb = STR("get"),
                                      .resource = str_of(near[i][0]),
                                      .subresource = str_of(near[i][1]),
                                      .name = STR("a")};
        assert_int_equal(rbac_rule_allows(&rule, &a), i == 0);
    }
    rbac_rule_free(&rule);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_the_first_binding_that_allows_is_named),
        TEST(a_changed_binding_drops_its_earlier_subjects),
        TEST(a_missing_role_is_named_once_if_it_fits),
        TEST(a_walk_stops_on_request_and_reports_its_cost),
        TEST(a_walk_may_use_its_whole_budget),
        TEST(only_authenticated_users_may_ask_who_they_are),
        TEST(a_rule_lists_each_access_that_it_grants),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
