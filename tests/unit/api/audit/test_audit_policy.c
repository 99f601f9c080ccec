/* Audit policies: which rule decides about a request, and what is said about wrong files. */
#include "api/audit/audit_policy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define POLICY "apiVersion: audit.k8s.io/v1\nkind: Policy\n"

static struct audit_policy *parse(const char *rules)
{
    char text[2048];
    struct audit_policy *p = NULL;
    struct error err = {0};
    snprintf(text, sizeof text, POLICY "%s", rules);
    if (audit_policy_parse(str_of(text), &p, &err)) fail_msg("%s: %s", rules, err.text);
    return p;
}

/* Requests, in short: user, groups, verb and what it is about. */
static const struct request {
    const char *user, *group_of_user, *verb, *path, *group, *resource, *subresource, *ns, *name;
} get_pod = {"ann", "devs", "get", NULL, "", "pods", "", "web", "a"},
  get_log = {"ann", "devs", "get", NULL, "", "pods", "log", "web", "a"},
  list_pods = {"ann", "devs", "list", NULL, "", "pods", "", "", ""},
  scale = {"bob", "ops", "update", NULL, "apps", "deployments", "scale", "web", "d"},
  get_node = {"bob", "ops", "get", NULL, "", "nodes", "", "", "n1"},
  health = {"bob", "ops", "get", "/healthz/etcd", "", "", "", "", ""},
  metrics = {"bob", "ops", "get", "/metrics", "", "", "", "", ""},
  stranger = {NULL, NULL, "get", NULL, "", "pods", "", "web", "a"};

static enum audit_level level_of(const struct audit_policy *p, const struct request *r)
{
    buf_auto struct buf groups = BUF_INIT;
    mp_put_array(&groups, r->group_of_user ? 2 : 0);
    if (r->group_of_user)
        mp_put_z(&groups, "system:authenticated"), mp_put_z(&groups, r->group_of_user);
    struct audit_subject s = {.user = str_of(r->user),
                              .groups = mp_read_buf(&groups),
                              .verb = str_of(r->verb),
                              .path = str_of(r->path),
                              .group = str_of(r->group),
                              .resource = str_of(r->resource),
                              .subresource = str_of(r->subresource),
                              .ns = str_of(r->ns),
                              .name = str_of(r->name)};
    return audit_policy_decide(p, &s).level;
}

/* What one rule, with the level Metadata, matches. */
static const struct {
    const char *fields;
    const struct request *matches[4], *others[5];
} cases[] = {
    {"", {&get_pod, &scale, &health, &stranger}, {NULL}},
    {"users: [ann]", {&get_pod, &list_pods}, {&scale, &health, &stranger}},
    {"userGroups: [ops, admins]", {&scale, &health}, {&get_pod, &stranger}},
    {"verbs: [get, watch]", {&get_pod, &health}, {&list_pods, &scale}},
    {"verbs: ['*']", {NULL}, {&get_pod, &health}}, /* no wildcard, as in Kubernetes */
    {"users: [ann], verbs: [list]", {&list_pods}, {&get_pod, &scale}},
    {"namespaces: [web]", {&get_pod, &scale}, {&list_pods, &get_node, &health}},
    {"namespaces: ['']", {&list_pods, &get_node}, {&get_pod, &health}},
    {"resources: [{group: ''}]", {&get_pod, &get_log, &get_node}, {&scale, &health}},
    {"resources: [{group: apps}]", {&scale}, {&get_pod}},
    {"resources: [{group: '*', resources: ['*']}]", {&scale, &get_log}, {&health}},
    {"resources: [{resources: [pods]}]", {&get_pod, &list_pods}, {&get_log, &get_node, &scale}},
    {"resources: [{resources: [pods/log]}]", {&get_log}, {&get_pod, &scale}},
    {"resources: [{resources: ['pods/*']}]", {&get_log, &get_pod}, {&get_node, &scale}},
    {"resources: [{group: apps, resources: ['*/scale']}]", {&scale}, {&get_log}},
    {"resources: [{resources: ['*']}]", {&get_log, &get_node}, {&scale}},
    {"resources: [{resources: [pods], resourceNames: [a]}]", {&get_pod}, {&list_pods, &get_log}},
    {"resources: [{resources: [pods], resourceNames: [b]}]", {NULL}, {&get_pod}},
    {"resources: [{resources: [nodes]}, {group: apps}]", {&get_node, &scale}, {&get_pod}},
    {"resources: [{resources: [pods]}], namespaces: [db]", {NULL}, {&get_pod}},
    {"nonResourceURLs: ['/healthz*']", {&health}, {&metrics, &get_pod}},
    {"nonResourceURLs: [/metrics, /version]", {&metrics}, {&health}},
    {"nonResourceURLs: ['*']", {&metrics, &health}, {&get_pod}},
    {"users: null, resources: null", {&get_pod, &health}, {NULL}},
};

static void a_rule_matches_what_all_its_fields_match(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char rules[512];
        snprintf(rules, sizeof rules, "rules: [{level: Metadata, %s}]", cases[i].fields);
        struct audit_policy *p = parse(rules);
        for (size_t k = 0; k < 4 && cases[i].matches[k]; k++)
            if (level_of(p, cases[i].matches[k]) != AUDIT_LEVEL_METADATA)
                fail_msg("%s: does not match request %zu", cases[i].fields, k);
        for (size_t k = 0; k < 5 && cases[i].others[k]; k++)
            if (level_of(p, cases[i].others[k]) != AUDIT_LEVEL_NONE)
                fail_msg("%s: matches the other request %zu", cases[i].fields, k);
        audit_policy_free(p);
    }
}

static void the_first_match_decides(void **state)
{
    (void)state;
    struct audit_policy *p = parse("rules:\n"
                                   "- {level: None, users: [ann], verbs: [list]}\n"
                                   "- {level: Request, users: [ann]}\n"
                                   "- {level: RequestResponse, resources: [{group: apps}]}\n"
                                   "- {level: Metadata, verbs: [get]}\n");
    assert_int_equal(level_of(p, &list_pods), AUDIT_LEVEL_NONE);
    assert_int_equal(level_of(p, &get_pod), AUDIT_LEVEL_REQUEST);
    assert_int_equal(level_of(p, &scale), AUDIT_LEVEL_REQUEST_RESPONSE);
    assert_int_equal(level_of(p, &health), AUDIT_LEVEL_METADATA);
    audit_policy_free(p);
}

/* Stages of the policy and of the rule count together; the rule's word about managed fields goes first. */
static void stages_and_fields_are_omitted(void **state)
{
    (void)state;
    struct audit_policy *p = parse("omitStages: [RequestReceived]\n"
                                   "omitManagedFields: true\n"
                                   "rules:\n"
                                   "- {level: Request, users: [ann], omitManagedFields: false}\n"
                                   "- {level: Request, omitStages: [Panic, ResponseStarted]}\n");
    struct audit_subject ann = {.user = STR("ann")}, bob = {.user = STR("bob")};
    struct audit_verdict v = audit_policy_decide(p, &ann);
    assert_int_equal(v.omitted, AUDIT_STAGE_RECEIVED);
    assert_false(v.omits_managed_fields);
    v = audit_policy_decide(p, &bob);
    assert_int_equal(v.omitted, AUDIT_STAGE_RECEIVED | AUDIT_STAGE_STARTED | AUDIT_STAGE_PANIC);
    assert_true(v.omits_managed_fields);
    audit_policy_free(p);
}

static void a_mistake_is_named_with_its_place(void **state)
{
    static const struct {
        const char *text, *error;
    } wrong[] = {
        {"", "the file must be a map with fields"},
        {"rules: [{level: Metadata}]", "apiVersion: audit.k8s.io/v1"},
        {"apiVersion: audit.k8s.io/v1beta1\nkind: Policy\nrules: [{level: None}]", "must begin"},
        {POLICY, "rules: the list is empty"},
        {POLICY "rules: []", "rules: the list is empty"},
        {POLICY "rules: {level: None}", "rules: must be a list"},
        {POLICY "rules: [Metadata]", "rules[0] must be a map with fields such as level"},
        {POLICY "rules:\n- level: Metadata\n- users: [a]", "rules[1].level: is missing"},
        {POLICY "rules: [{level: metadata}]", "rules[0].level: 'metadata' is not a valid level"},
        {POLICY "rules: [{level: None, user: [a]}]", "rules[0].user: there is no such field"},
        {POLICY "rules: [{level: None, users: a}]", "rules[0].users: must be a list of strings"},
        {POLICY "rules: [{level: None, users: [a, 1]}]", "rules[0].users[1]: must be a string"},
        {POLICY "rules: [{level: None, omitStages: [Received]}]",
         "'Received' is not a valid stage"},
        {POLICY "omitStages: [x]\nrules: [{level: None}]", "omitStages: 'x' is not a valid stage"},
        {POLICY "rules: [{level: None, resources: [pods]}]",
         "resources[0] must be a map with fields"},
        {POLICY "rules: [{level: None, resources: [{group: apps/v1}]}]", "not include a version"},
        {POLICY "rules: [{level: None, resources: [{resourceNames: [a]}]}]", "requires resources"},
        {POLICY "rules: [{level: None, nonResourceURLs: [healthz]}]", "begin with a slash"},
        {POLICY "rules: [{level: None, nonResourceURLs: ['/a*b']}]", "star only at its end"},
        {POLICY "rules: [{level: None, nonResourceURLs: ['*'], namespaces: [a]}]", "two rules"},
        {POLICY "rules:\n- level: None\n  users: [a\n- b", "line "},
    };
    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct audit_policy *p = NULL;
        struct error err = {0};
        assert_int_equal(audit_policy_parse(str_of(wrong[i].text), &p, &err), E_INVALID);
        assert_null(p);
        if (!strstr(err.text, wrong[i].error)) fail_msg("%s: %s", wrong[i].text, err.text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rule_matches_what_all_its_fields_match),
        cmocka_unit_test(the_first_match_decides),
        cmocka_unit_test(stages_and_fields_are_omitted),
        cmocka_unit_test(a_mistake_is_named_with_its_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
