/* The past, played against other rules. */
#include "history/story.h"

#include "history/sandbox/trial/trial.h"

#define MANIFEST(version, kind, name, rest)                                                        \
    "{'apiVersion':'" version "','kind':'" kind "','metadata':{'name':'" name                      \
    "','namespace':'default'}," rest "}"
#define QUOTA(hard) MANIFEST("v1", "ResourceQuota", "q", "'spec':{'hard':{" hard "}}")
#define LIMITS(rest)                                                                               \
    MANIFEST("v1", "LimitRange", "l", "'spec':{'limits':[{'type':'Container'," rest "}]}")
#define ADMISSION "admissionregistration.k8s.io/v1"
#define POLICY(resource, expression)                                                               \
    MANIFEST(                                                                                      \
        ADMISSION, "ValidatingAdmissionPolicy", "p",                                               \
        "'spec':{'matchConstraints':{'resourceRules':[{'apiGroups':['*'],'apiVersions':['*'],"     \
        "'operations':['*'],'resources':['" resource                                               \
        "']}]},'validations':[{'expression':'" expression "'}]}")
#define BINDING(action)                                                                            \
    MANIFEST(ADMISSION, "ValidatingAdmissionPolicyBinding", "b",                                   \
             "'spec':{'policyName':'p','validationActions':['" action "']}")
#define RULES(...) ((const char *const[]){__VA_ARGS__, NULL})

static int add_rule(struct trial_rules *rules, struct story *s, const char *text, struct error *err)
{
    buf_auto struct buf manifest = BUF_INIT;
    fixture_json(text, &manifest);
    return trial_rules_add(rules, mp_read_buf(&manifest), "default", s->f->world, err);
}

static struct trial_result run(struct story *s, const char *const *manifests,
                               const enum scoring_strategy *strategy)
{
    struct trial_rules rules = {0};
    struct trial_result result;
    struct error err = {0};
    for (; manifests && *manifests; manifests++)
        if (add_rule(&rules, s, *manifests, &err)) fail_msg("%s", err.text);
    const struct trial_options options = {
        &rules, !rules.count || trial_rules_affect_placement(&rules), strategy};
    assert_int_equal(
        trial_run(&(struct trial_past){story_state, story_read, s}, &options, &result, &err), 0);
    trial_rules_free(&rules);
    return result;
}

/* "refused alice create a; moved alice bind b n1; ". Names end at a "-". */
static void expect(struct story *s, const char *const *manifests,
                   const enum scoring_strategy *strategy, const char *findings)
{
    static const char *const words[] = {"refused", "warned", "changed", "moved", "nowhere"};
    struct trial_result r = run(s, manifests, strategy);
    buf_auto struct buf text = BUF_INIT;
    for (const struct trial_finding *f = r.findings; f && f < r.findings + r.count; f++)
        buf_printf(&text, "%s %s %s %.*s%s%s; ", words[f->outcome], f->origin ? f->origin : f->user,
                   f->verb, (int)strcspn(f->name, "-"), f->name, f->to ? " " : "",
                   f->to ? f->to : "");
    buf_append(&text, r.idle_rules.data, r.idle_rules.len);
    assert_string_equal(text.len ? text.data : "", findings);
    trial_result_free(&r);
}

static void what_a_quota_refuses_uses_none_of_it(void **state)
{
    (void)state;
    struct story s = story_open(2, LEAST_ALLOCATED);
    story_pod(&s, "alice", "old", 1);
    story_begin(&s);
    story_pod(&s, "alice", "a", 2);
    story_pod(&s, "bob", "b", 2);
    story_pod(&s, "bob", "c", 1);
    story_delete(&s, "bob", kind_pod, "b"); /* frees nothing */
    story_pod(&s, "bob", "d", 1);
    story_delete(&s, "alice", kind_pod, "old");
    story_pod(&s, "bob", "b", 1);
    expect(&s, RULES(QUOTA("'requests.cpu':'4'")), NULL,
           "refused bob create b; refused bob create d; ");
    expect(&s, RULES(QUOTA("'requests.cpu':'6'")), NULL, "");
    expect(&s, RULES("{'apiVersion':'v1','kind':'ResourceQuota','metadata':{'name':'q'}}"), NULL,
           "resourcequotas/q names no namespace, and was tested in default.\n");
    expect(
        &s,
        RULES("{'apiVersion':'v1','kind':'ResourceQuota','metadata':{'name':'q','namespace':'x'}}"),
        NULL, "resourcequotas/q had no effect: its namespace, x, is not part of the replay.\n");
    fixture_close(s.f);
}

static void a_rule_takes_the_place_of_the_real_one_for_the_whole_time(void **state)
{
    (void)state;
    struct story s = story_open(1, LEAST_ALLOCATED);
    story_write(&s, "admin", COMMAND_CREATE, kind_quota, QUOTA("'pods':'1'"));
    story_begin(&s);
    story_pod(&s, "alice", "a", 1);
    assert_int_equal(story_pod(&s, "alice", "missing", 1), 403);
    story_write(&s, "admin", COMMAND_UPDATE, kind_quota, QUOTA("'pods':'9'"));
    story_set(&s, "bob", COMMAND_CREATE, "web", 2, "i");
    expect(&s, RULES(QUOTA("'pods':'2'")), NULL, "refused bob create web; ");
    fixture_close(s.f);
}

static void what_is_refused_is_missing_until_it_is_put_right(void **state)
{
    (void)state;
    struct story s = story_open(1, LEAST_ALLOCATED);
    story_begin(&s);
    story_set(&s, "alice", COMMAND_CREATE, "web", 3, "i");
    story_set(&s, "bob", COMMAND_UPDATE, "web", 4, "i");
    story_set(&s, "alice", COMMAND_UPDATE, "web", 2, "i");
    story_set(&s, "bob", COMMAND_UPDATE, "web", 5, "i");
    const char *const *few =
        RULES(POLICY("replicasets", "object.spec.replicas < 3"), BINDING("Deny"));
    expect(&s, few, NULL,
           "refused alice create web; refused bob create web; refused bob update web; ");
    struct trial_result r = run(&s, few, NULL);
    assert_int_equal(r.left_out, 4);
    trial_result_free(&r);
    fixture_close(s.f);
}

static void policies_see_who_asked_and_what_was_before(void **state)
{
    (void)state;
    struct story s = story_open(1, LEAST_ALLOCATED);
    story_pod(&s, "alice", "a", 1);
    story_begin(&s);
    story_delete(&s, "alice", kind_pod, "a");
    story_pod(&s, "bob", "a", 1);
#define NO_DELETES                                                                                 \
    POLICY("pods", "!request.dryRun && (oldObject == null || size(request.userInfo.groups) == 0)")
    expect(&s, RULES(NO_DELETES, BINDING("Deny")), NULL, "refused alice delete a; ");
    expect(&s, RULES(NO_DELETES, BINDING("Warn")), NULL, "warned alice delete a; ");
    expect(&s, RULES(NO_DELETES), NULL,
           "validatingadmissionpolicies/p had no effect: no binding names it.\n");
    expect(&s, RULES(BINDING("Deny")), NULL,
           "validatingadmissionpolicybindings/b had no effect: its policy does not exist.\n");
    fixture_close(s.f);
}

/* The fixture asks no policy, as if this one had come a moment too late. */
static void what_is_refused_without_any_change_is_no_finding(void **state)
{
    (void)state;
    struct story s = story_open(1, LEAST_ALLOCATED);
    story_write(&s, "admin", COMMAND_CREATE,
                kind_by_key(STR("validatingadmissionpolicies.admissionregistration.k8s.io")),
                POLICY("pods", "false"));
    story_write(&s, "admin", COMMAND_CREATE,
                kind_by_key(STR("validatingadmissionpolicybindings.admissionregistration.k8s.io")),
                BINDING("Deny"));
    story_begin(&s);
    story_pod(&s, "alice", "a", 1);
    struct trial_result r = run(&s, NULL, NULL);
    assert_int_equal(r.count, 0);
    assert_int_equal(r.unclear_requests, 1);
    trial_result_free(&r);
    fixture_close(s.f);
}

static void what_the_old_rules_gave_a_pod_does_not_count(void **state)
{
    (void)state;
    struct story s = story_open(1, LEAST_ALLOCATED);
    story_write(&s, "admin", COMMAND_CREATE, kind_limitrange,
                LIMITS("'default':{'cpu':'4'},'defaultRequest':{'cpu':'4'}"));
    story_write(&s, "admin", COMMAND_CREATE, kind_priorityclass,
                "{'metadata':{'name':'all'},'value':5,'globalDefault':true}");
    story_begin(&s);
    story_set(&s, "alice", COMMAND_CREATE, "web", 1, "i");
    story_pod(&s, "bob", "big", 3);
    expect(&s, NULL, NULL, "");
    expect(&s, RULES(LIMITS("'max':{'cpu':'2'}")), NULL,
           "changed alice create web; refused bob create big; ");
    expect(&s,
           RULES(MANIFEST("scheduling.k8s.io/v1", "PriorityClass", "all",
                          "'value':6,'globalDefault':true")),
           NULL, "changed alice create web; changed bob create big; ");
    fixture_close(s.f);
}

static void a_parameter_may_be_of_a_kind_that_is_defined_later(void **state)
{
    (void)state;
    struct story s = story_open(1, LEAST_ALLOCATED);
    story_begin(&s);
    story_set(&s, "alice", COMMAND_CREATE, "few", 1, "i");
    story_set(&s, "bob", COMMAND_CREATE, "many", 3, "i");
    story_write(
        &s, "admin", COMMAND_CREATE, kind_crd,
        "{'metadata':{'name':'caps.a.example'},'spec':{'group':'a.example','scope':'Cluster',"
        "'names':{'plural':'caps','singular':'cap','kind':'Cap','listKind':'CapList'},"
        "'versions':[{'name':'v1','served':true,'storage':true}]}}");
    expect(
        &s,
        RULES(MANIFEST("a.example/v1", "Cap", "c", "'most':2"),
              MANIFEST(
                  ADMISSION, "ValidatingAdmissionPolicy", "p",
                  "'spec':{'paramKind':{'apiVersion':'a.example/"
                  "v1','kind':'Cap'},'matchConstraints':{"
                  "'resourceRules':[{'apiGroups':['apps'],'apiVersions':['*'],'operations':['*'],"
                  "'resources':['*']}]},'validations':[{'expression':'object.spec.replicas <= "
                  "params.most'}]}"),
              MANIFEST(ADMISSION, "ValidatingAdmissionPolicyBinding", "b",
                       "'spec':{'policyName':'p','validationActions':['Deny'],"
                       "'paramRef':{'name':'c','parameterNotFoundAction':'Deny'}}")),
        NULL, "refused bob create many; ");
    fixture_close(s.f);
}

static void services_keep_addresses_of_any_range(void **state)
{
    (void)state;
    struct ip_range range;
    assert_true(ip_range_parse(STR("172.20.0.0/24"), &range));
    struct story s = {
        .f = fixture_open_as(
            NULL, &(struct system_options){.service_ranges = &range, .service_range_count = 1})};
    story_begin(&s);
    story_write(&s, "alice", COMMAND_CREATE, kind_service,
                "{'metadata':{'name':'a'},'spec':{'type':'ClusterIP','ports':[{'port':80}]}}");
    story_write(&s, "bob", COMMAND_CREATE, kind_service,
                "{'metadata':{'name':'b'},'spec':{'type':'NodePort','ports':[{'port':80}]}}");
    expect(&s, RULES(QUOTA("'services.nodeports':'0'")), NULL, "refused bob create b; ");
    fixture_close(s.f);
}

static void labels_and_taints_are_merged_in(void **state)
{
    (void)state;
    struct story s = story_open(2, LEAST_ALLOCATED);
    story_begin(&s);
    story_pod(&s, "alice", "a", 5);
    story_write(&s, "admin", COMMAND_UPDATE, kind_namespace,
                "{'metadata':{'name':'default','labels':{'x':'y'}}}");
    story_pod(&s, "bob", "b", 5);
    expect(&s,
           RULES("{'apiVersion':'v1','kind':'Namespace','metadata':{'name':'default','labels':"
                 "{'pod-security.kubernetes.io/enforce':'restricted'}}}"),
           NULL, "refused alice create a; refused bob create b; ");
    expect(&s, RULES(MANIFEST("v1", "Node", "n2", "'spec':{'unschedulable':true}")), NULL,
           "moved alice bind a n1; nowhere bob bind b; ");
    expect(&s, RULES(MANIFEST("v1", "Node", "n1", "'status':{'allocatable':{'cpu':'4'}}")), NULL,
           "nowhere bob bind b; ");
    expect(&s, RULES(MANIFEST("v1", "Node", "n9", "'spec':{}")), NULL,
           "nodes/n9 had no effect: no object had that name.\n");
    fixture_close(s.f);
}

static void the_real_strategy_is_found_out(void **state)
{
    (void)state;
    static const enum scoring_strategy both[] = {LEAST_ALLOCATED, MOST_ALLOCATED};
    for (int real = 0; real < 2; real++) {
        struct story s = story_open(2, both[real]);
        story_begin(&s);
        story_pod(&s, "alice", "a", 1);
        story_pod(&s, "alice", "b", 1);
        expect(&s, NULL, &both[real], "");
        expect(&s, NULL, &both[!real],
               real ? "moved alice bind b n1; " : "moved alice bind b n2; ");
        fixture_close(s.f);
    }
}

static void wrong_manifests_are_refused(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{'kind':'ResourceQuota'}", "needs apiVersion, kind and metadata.name"},
        {MANIFEST("v1", "Quota", "q", "'spec':{}"), "there is no kind Quota in v1"},
        {MANIFEST("v1", "Pod", "p", "'spec':{}"), "a Pod cannot be tested"},
        {MANIFEST(ADMISSION, "ValidatingWebhookConfiguration", "w", "'webhooks':[]"),
         "Webhooks are never called"},
        {MANIFEST("v1", "ResourceQuota", "q", "'spec':{'hart':{}}"), "unknown field spec.hart"},
        {QUOTA("'pods':'-1'"), "is invalid"},
        {POLICY("pods", "object.spec.("), "is invalid"},
        {LIMITS("'max':{'cpu':'2'}"), "given twice"}};
    struct story s = story_open(0, LEAST_ALLOCATED);
    struct trial_rules rules = {0};
    assert_int_equal(add_rule(&rules, &s, LIMITS("'max':{'cpu':'1'}"), NULL), 0);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct error err = {0};
        assert_int_equal(add_rule(&rules, &s, cases[i][0], &err), E_INVALID);
        if (!strstr(err.text, cases[i][1])) fail_msg("%s", err.text);
    }
    trial_rules_free(&rules);
    fixture_close(s.f);
}

static void play_at_random(struct story *s, unsigned step)
{
    uint64_t random = fixture_random64(s->f) >> 8;
    mem_auto char *name = mem_printf("%c%u", random % 3 ? 'p' : 's', (unsigned)(random / 3 % 8));
    if (step == 10) story_begin(s);
    if (*name == 's')
        story_set(s, "bob",
                  fixture_has(s->f, kind_replicaset, name) ? COMMAND_UPDATE : COMMAND_CREATE, name,
                  (unsigned)(random / 24 % 4), "i");
    else if (fixture_has(s->f, kind_pod, name))
        story_delete(s, "alice", kind_pod, name);
    else
        story_pod(s, "alice", name, (unsigned)(1 + random / 24 % 6));
}

static void a_change_that_changes_nothing_finds_nothing(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct story s = story_open(3, seed % 2 ? LEAST_ALLOCATED : MOST_ALLOCATED);
        s.f->seed = seed;
        story_write(&s, "admin", COMMAND_CREATE, kind_limitrange,
                    LIMITS("'defaultRequest':{'cpu':'1'}"));
        story_write(&s, "admin", COMMAND_CREATE, kind_quota, QUOTA("'requests.cpu':'28'"));
        for (unsigned step = 0; step < 50; step++) play_at_random(&s, step);
        struct trial_result r = run(&s, NULL, NULL);
        assert_true(r.requests > 30 && r.bindings > 5);
        assert_int_equal(r.count + r.unclear_requests + r.unclear_bindings, 0);
        trial_result_free(&r);
        expect(&s, RULES(QUOTA("'requests.cpu':'28'"), LIMITS("'defaultRequest':{'cpu':'1'}")),
               NULL, "");
        fixture_close(s.f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_a_quota_refuses_uses_none_of_it),
        cmocka_unit_test(a_rule_takes_the_place_of_the_real_one_for_the_whole_time),
        cmocka_unit_test(what_is_refused_is_missing_until_it_is_put_right),
        cmocka_unit_test(policies_see_who_asked_and_what_was_before),
        cmocka_unit_test(what_is_refused_without_any_change_is_no_finding),
        cmocka_unit_test(what_the_old_rules_gave_a_pod_does_not_count),
        cmocka_unit_test(a_parameter_may_be_of_a_kind_that_is_defined_later),
        cmocka_unit_test(services_keep_addresses_of_any_range),
        cmocka_unit_test(labels_and_taints_are_merged_in),
        cmocka_unit_test(the_real_strategy_is_found_out),
        cmocka_unit_test(wrong_manifests_are_refused),
        cmocka_unit_test(a_change_that_changes_nothing_finds_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
