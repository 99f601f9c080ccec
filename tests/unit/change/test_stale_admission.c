/* Tests which pods an undo finds stale because of the built-in admission plugins and of mutating policies. */
#include "history/versions/documents.h"

#include "base/mem.h"
#include "change/stale/stale.h"

#define POLICIES "mutatingadmissionpolicies.admissionregistration.k8s.io"
#define BINDINGS "mutatingadmissionpolicybindings.admissionregistration.k8s.io"

/* A pod of a ReplicaSet in the namespace "shop", which was created at revision 20. All texts are YAML. */
struct scene {
    struct stale_source source;
    const char *objects;   /* The list of the current objects of each resource. */
    const char *forbidden; /* The user may not read this resource. */
    const char *steps;
    /* The members of the template's spec and of the pod's, and of the one container of each. */
    const char *template, *template_container, *pod, *container;
};

static bool scene_each(struct stale_source *source, const struct kind *kind, const char *ns,
                       uint64_t after, void (*fn)(void *ctx, struct mp object), void *ctx)
{
    const struct scene *s = container_of(source, struct scene, source);
    buf_auto struct buf all = BUF_INIT;
    mem_auto char *yaml = mem_printf(
        "{namespaces: [{metadata: {name: shop}}], replicasets.apps: [{metadata: {name: web}, spec: "
        "{template: {spec: {containers: [{name: c, image: a, %s}], %s}}}}], pods: [{"
        "createdRevision: 20, metadata: {name: web-1, namespace: shop, ownerReferences: [{"
        "apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: u, controller: true}]}, spec: {"
        "containers: [{name: c, image: a, %s}], %s}}], %s}",
        str_not_null(s->template_container), str_not_null(s->template), str_not_null(s->container),
        str_not_null(s->pod), s->objects);
    (void)ns, (void)after;
    if (str_is(str_of(s->forbidden), kind->key)) return false;
    mp_each(it, mp_get(parse(yaml, &all), kind->key)) fn(ctx, it.value);
    return true;
}

static void put_object(void *out, struct mp object)
{
    if (!((struct buf *)out)->len) mp_put(out, object);
}

static void scene_get(struct stale_source *source, const struct kind *kind, const char *ns,
                      const char *name, struct buf *out)
{
    scene_each(source, kind, ns, 0, put_object, out);
    if (!mp_is(mp_path(mp_read_buf(out), "metadata.name"), name)) buf_clear(out);
}

/* `expected` has the pod's reason and obstacle, if it is stale, and ends in "?" if the search is incomplete. */
static void assert_verdict(struct scene s, const char *expected)
{
    buf_auto struct buf plan = BUF_INIT, verdict = BUF_INIT;
    record_list_auto struct record_list found = {0};
    mem_auto char *yaml = mem_printf("{items: [%s]}", s.steps);
    struct undo_steps steps;
    s.source = (struct stale_source){.each = scene_each, .get = scene_get};
    undo_steps_make(&steps, parse(yaml, &plan));
    bool is_complete = stale_find(&steps, &s.source, &found);
    struct mp item = mp_at(record_list_end(&found), 0);
    struct str obstacle = mp_str(mp_get(item, "obstacle"));
    buf_printf(&verdict, "%.*s%s%.*s%s", STR_ARGS(mp_str(mp_get(item, "reason"))),
               obstacle.n ? "; " : "", STR_ARGS(obstacle), is_complete ? "" : "?");
    assert_string_equal(str_not_null(verdict.data), expected);
    undo_steps_free(&steps);
}

#define STALE(cause, path)     "was admitted after the change of " cause ", which affects its " path
#define IN_SHOP(name, members) "{metadata: {name: " name ", namespace: shop}, " members "}"
#define CHANGE(resource, kind, name, revision, now, wanted)                                        \
    "{action: change, resource: " resource ", kind: " kind ", namespace: shop, name: " name        \
    ", revisions: [" #revision "], now: " now ", wanted: " wanted "}"

#define RANGE(name, cpu)                                                                           \
    IN_SHOP(name, "spec: {limits: [{type: Container, default: {cpu: " cpu "}}]}")
#define RANGE_CHANGE(name, revision)                                                               \
    CHANGE("limitranges", "LimitRange", name, revision, RANGE(name, "2m"), RANGE(name, "1m"))

static const struct scene limited = {.objects = "limitranges: [" RANGE("a", "2m") "]",
                                     .steps = RANGE_CHANGE("a", 10),
                                     .container = "resources: {limits: {cpu: 2m}}"};
#define STALE_LIMIT STALE("LimitRange a", "spec.containers[name=c].resources")

static void only_a_newer_pod_that_lacks_the_restored_value_is_stale(void **state)
{
    (void)state;
    struct scene s = limited;
    assert_verdict(s, STALE_LIMIT);
    s.steps = RANGE_CHANGE("a", 30);
    assert_verdict(s, "");
    s = limited;
    s.container = "resources: {limits: {cpu: 1m}}";
    assert_verdict(s, "");
    s = limited;
    s.template_container = s.container;
    assert_verdict(s, "");
}

static void the_change_that_has_the_effect_is_the_cause(void **state)
{
    (void)state;
    struct scene s = limited;
    buf_auto struct buf steps = BUF_INIT;
    s.objects = "limitranges: [" RANGE("a", "2m") ", " RANGE("b", "2m") "]";
    s.steps = RANGE_CHANGE("b", 10); /* The first LimitRange has already set the limit. */
    assert_verdict(s, "");
    /* These changes need more states than there are forks. */
    for (int revision = 1; revision < 20; revision++)
        buf_printf(&steps,
                   "{action: create, resource: serviceaccounts, namespace: shop, name: s%d, "
                   "revisions: [%d], wanted: " IN_SHOP("s%d", "") "}, ",
                   revision, revision + (revision == 10), revision);
    buf_puts(&steps, RANGE_CHANGE("b", 3) ", " RANGE_CHANGE("a", 10));
    s.steps = steps.data;
    assert_verdict(s, STALE_LIMIT);
}

#define ACCOUNT(mounts) IN_SHOP("default", "automountServiceAccountToken: " mounts)
#define ACCOUNT_CHANGE(now, wanted)                                                                \
    .objects = "serviceaccounts: [" ACCOUNT(now) "]",                                              \
    .steps =                                                                                       \
        CHANGE("serviceaccounts", "ServiceAccount", "default", 10, ACCOUNT(now), ACCOUNT(wanted))
#define WITH_TOKEN                                                                                 \
    .pod = "volumes: [{name: kube-api-access-x1y2z, projected: {}}]",                              \
    .container = "volumeMounts: [{name: kube-api-access-x1y2z, readOnly: true, mountPath: "        \
                 "/var/run/secrets/kubernetes.io/serviceaccount}]"

static void the_random_name_of_a_token_does_not_count(void **state)
{
    (void)state;
    const char *stale = STALE("ServiceAccount default", "spec.containers[name=c].volumeMounts");
    assert_verdict((struct scene){ACCOUNT_CHANGE("true", "false"), WITH_TOKEN}, stale);
    assert_verdict((struct scene){ACCOUNT_CHANGE("false", "true")}, stale);
    assert_verdict((struct scene){ACCOUNT_CHANGE("false", "true"), WITH_TOKEN}, "");
    assert_verdict((struct scene){ACCOUNT_CHANGE("true", "null"), WITH_TOKEN}, "");
}

#define RUNTIMES "runtimeclasses.node.k8s.io"

static void a_handler_counts_although_admission_does_not_copy_it(void **state)
{
    (void)state;
    assert_verdict(
        (struct scene){
            .objects = RUNTIMES ": [{metadata: {name: r}, handler: b}]",
            .steps =
                "{action: change, resource: " RUNTIMES ", kind: RuntimeClass, name: r, "
                "revisions: [10], now: {handler: b}, wanted: {metadata: {name: r}, handler: a}}",
            .template = "runtimeClassName: r",
            .pod = "runtimeClassName: r"},
        "was started with the undone handler of RuntimeClass r");
}

static void a_pod_stays_if_its_replacement_would_be_refused(void **state)
{
    (void)state;
    struct scene s = limited;
    s.template_container = "resources: {requests: {cpu: 2m}}";
    assert_verdict(s, "was admitted after the change of LimitRange a; a new pod would be refused: "
                      "Pod \"web-1\" is invalid: spec.containers[0].resources.requests: Invalid "
                      "value: \"2m\": must be less than or equal to cpu limit");
}

static void missing_or_damaged_input_gives_no_verdict(void **state)
{
    (void)state;
    struct scene s = limited;
    s.forbidden = "limitranges";
    assert_verdict(s, "?");
    s = limited;
    s.steps = CHANGE("limitranges", "LimitRange", "a", 10, RANGE("a", "2m"), "{metadata: 7}");
    assert_verdict(s, "?");
    s = limited;
    s.template_container = "resources: {requests: {cpu: 3m}}";
    assert_verdict(s, "?");
}

static void the_plugins_need_only_the_kind_that_has_changed(void **state)
{
    static const char *const others[] = {"namespaces", "serviceaccounts", POLICIES,
                                         "priorityclasses.scheduling.k8s.io"};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(others); i++) {
        struct scene s = limited;
        s.forbidden = others[i];
        s.template = "priorityClassName: high, serviceAccountName: web";
        assert_verdict(s, STALE_LIMIT);
    }
}

#define POOL(name) IN_SHOP("pool", "data: {name: " name "}")
#define POOLED(kind, value)                                                                        \
    .objects = "configmaps: [" POOL(                                                               \
        "new") "], " BINDINGS ": [{metadata: {name: p}, spec: {"                                   \
               "policyName: p, paramRef: {name: pool, parameterNotFoundAction: "                   \
               "Allow}}}], " POLICIES                                                              \
               ": [{metadata: {name: p}, spec: {failurePolicy: Fail, paramKind: {apiVersion: v1, " \
               "kind: " kind "}, matchConstraints: {resourceRules: [{apiGroups: [''], "            \
               "apiVersions: [v1], operations: [CREATE], resources: [pods]}]}, mutations: [{"      \
               "patchType: ApplyConfiguration, applyConfiguration: {expression: \"Object{spec: "   \
               "Object.spec{schedulerName: " value "}}\"}}]}}]",                                   \
    .pod = "schedulerName: new"
#define POOL_CHANGE(resource, kind)                                                                \
    .steps = CHANGE(resource, kind, "pool", 10, POOL("new"), POOL("old"))

static void a_policy_is_evaluated_if_the_fork_has_all_its_input(void **state)
{
    (void)state;
    struct scene s = {POOLED("ConfigMap", "params.data.name"),
                      POOL_CHANGE("configmaps", "ConfigMap")};
    assert_verdict(s, STALE("ConfigMap pool", "spec.schedulerName"));
    s.forbidden = "namespaces";
    assert_verdict(s, "?");
    assert_verdict(
        (struct scene){POOLED("ConfigMap", "'new'"), POOL_CHANGE("configmaps", "ConfigMap")}, "");
    assert_verdict(
        (struct scene){
            POOLED("ConfigMap", "request.userInfo.username == 'a' ? 'a' : params.data.name"),
            POOL_CHANGE("configmaps", "ConfigMap")},
        "?");
    assert_verdict(
        (struct scene){POOLED("Secret", "params.data.name"), POOL_CHANGE("secrets", "Secret")},
        "?");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_newer_pod_that_lacks_the_restored_value_is_stale),
        cmocka_unit_test(the_change_that_has_the_effect_is_the_cause),
        cmocka_unit_test(the_random_name_of_a_token_does_not_count),
        cmocka_unit_test(a_handler_counts_although_admission_does_not_copy_it),
        cmocka_unit_test(a_pod_stays_if_its_replacement_would_be_refused),
        cmocka_unit_test(missing_or_damaged_input_gives_no_verdict),
        cmocka_unit_test(the_plugins_need_only_the_kind_that_has_changed),
        cmocka_unit_test(a_policy_is_evaluated_if_the_fork_has_all_its_input),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
