/* Tests which pods an undo finds stale, in a cluster with one pod, its owner and at most one webhook. */
#include "history/versions/documents.h"

#include "base/mem.h"
#include "change/stale/stale.h"

struct small_cluster {
    struct stale_source source;
    struct buf pod, owner, webhook;
    bool is_late;
};

static bool small_each(struct stale_source *s, const struct kind *kind, const char *ns,
                       uint64_t after, void (*fn)(void *ctx, struct mp object), void *ctx)
{
    struct small_cluster *c = container_of(s, struct small_cluster, source);
    (void)ns;
    (void)after;
    if (kind == kind_pod) fn(ctx, mp_read_buf(&c->pod));
    if (c->webhook.len && strstr(kind->key, "webhook")) fn(ctx, mp_read_buf(&c->webhook));
    return true;
}

static void small_get(struct stale_source *s, const struct kind *kind, const char *ns,
                      const char *name, struct buf *out)
{
    struct small_cluster *c = container_of(s, struct small_cluster, source);
    (void)ns;
    (void)name;
    if (kind == kind_statefulset) buf_append(out, c->owner.data, c->owner.len);
}

enum { CHANGED_AT = 10 };

/* Undoes a change of the owner or the webhook, and frees the cluster. The pod is made from `made`. */
static bool finds_stale(struct small_cluster *c, struct mp wanted, struct mp made, int created)
{
    buf_auto struct buf plan = BUF_INIT, owners = BUF_INIT, restored = BUF_INIT;
    record_list_auto struct record_list found = {0};
    struct undo_steps steps;
    bool of_webhook = c->webhook.len;
    struct mp references = parse(
        "[{apiVersion: apps/v1, kind: StatefulSet, name: a, uid: set, controller: true}]", &owners);
    const char *uid = of_webhook ? "hook" : "set";
    record_write(&c->pod, FIELD_EDIT(NULL, made, FIELD_INT(CREATED_REVISION, created),
                                     FIELD_EDIT("metadata", mp_get(made, "metadata"),
                                                FIELD_VALUE("ownerReferences", references))));
    record_write(&restored,
                 FIELD_EDIT(NULL, wanted, FIELD_MAP("metadata", FIELD_TEXT("uid", uid))));
    const char *resource = of_webhook ? "mutatingwebhookconfigurations.admissionregistration.k8s.io"
                                      : "statefulsets.apps";
    const struct record_field item = RECORD(
        FIELD_TEXT("action", "change"), FIELD_TEXT("name", "a"), FIELD_TEXT("uid", uid),
        FIELD_TEXT("resource", resource), FIELD_ARRAY("revisions", FIELD_INT(NULL, CHANGED_AT)),
        FIELD_VALUE("now", of_webhook ? &c->webhook : &c->owner), FIELD_VALUE("wanted", &restored));
    record_write(&plan, RECORD(FIELD_ARRAY("items", item)));
    c->source = (struct stale_source){.each = small_each, .get = small_get};
    undo_steps_make(&steps, mp_read_buf(&plan));
    assert_true(stale_find(&steps, &c->source, &found));
    undo_steps_free(&steps);
    buf_free(&c->pod);
    buf_free(&c->owner);
    buf_free(&c->webhook);
    return found.count;
}

static struct mp set_with(const struct pod_model *model, struct buf *out)
{
    buf_auto struct buf pod = BUF_INIT;
    record_write(out,
                 RECORD(FIELD_MAP("spec", FIELD_VALUE("template", pod_document(model, &pod)))));
    return mp_read_buf(out);
}

static void a_pod_is_stale_only_if_it_is_newer_and_has_the_undone_template(void **state)
{
    (void)state;
    seed_random();
    for (int round = 0; round < 300; round++) {
        buf_auto struct buf wanted = BUF_INIT, pod = BUF_INIT;
        struct small_cluster c = {0};
        struct pod_model good, bad;
        for (int i = 0; i < SLOTS; i++) good.values[i] = bad.values[i] = random_value(i);
        int slot = rand() % SLOTS, created = rand() % 2 ? CHANGED_AT + 1 : CHANGED_AT - 1;
        bad.values[slot] = random_value(slot);
        const struct pod_model *made = rand() % 2 ? &bad : &good;
        set_with(&bad, &c.owner);
        assert_int_equal(
            finds_stale(&c, set_with(&good, &wanted), pod_document(made, &pod), created),
            created > CHANGED_AT && made->values[slot] != good.values[slot]);
    }
}

static void a_webhook_counts_only_for_the_pods_that_it_treats_differently(void **state)
{
    static const char
        injected[] = "{spec: {containers: [{name: c}, {name: proxy}]}}",
        plain[] =
            "{spec: {containers: [{name: c}], tolerations: [{key: node.kubernetes.io/not-ready}]}}",
        others[] = "objectSelector: {matchLabels: {mesh: a}}";
    static const struct {
        const char *now, *wanted, *pod;
        bool is_stale;
    } cases[] = {
        {.now = "", .wanted = others, .pod = injected, .is_stale = true},
        {.now = "", .wanted = others, .pod = plain},
        {.now = others, .wanted = "", .pod = plain, .is_stale = true},
        {.now = others, .wanted = "objectSelector: {matchLabels: {mesh: b}}", .pod = injected},
        {.now = "timeoutSeconds: 3", .wanted = "", .pod = injected},
        {.now = "clientConfig: {url: b}", .wanted = "", .pod = injected, .is_stale = true},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf wanted = BUF_INIT, pod = BUF_INIT;
        struct small_cluster c = {0};
        for (int undone = 0; undone < 2; undone++) {
            mem_auto char *yaml =
                mem_printf("{metadata: {name: a}, webhooks: [{rules: [{resources: [pods]}], %s}]}",
                           undone ? cases[i].wanted : cases[i].now);
            parse(yaml, undone ? &wanted : &c.webhook);
        }
        parse("{spec: {template: {spec: {containers: [{name: c}]}}}}", &c.owner);
        if (finds_stale(&c, mp_read_buf(&wanted), parse(cases[i].pod, &pod), CHANGED_AT + 1) !=
            cases[i].is_stale)
            fail_msg("case %zu", i);
    }
}

/* The time runs out during the first listing of all pods, before it reaches the stale one. */
static bool slow_each(struct stale_source *s, const struct kind *kind, const char *ns,
                      uint64_t after, void (*fn)(void *ctx, struct mp object), void *ctx)
{
    struct small_cluster *c = container_of(s, struct small_cluster, source);
    c->is_late |= kind == kind_pod && !*ns;
    return !c->is_late && small_each(s, kind, ns, after, fn, ctx);
}

static void the_namespace_of_the_change_is_searched_first(void **state)
{
    (void)state;
    buf_auto struct buf plan = BUF_INIT;
    record_list_auto struct record_list found = {0};
    struct small_cluster c = {.source = {.each = slow_each, .get = small_get}};
    struct undo_steps steps;
    parse("{metadata: {namespace: shop}, spec: {containers: [{name: c, envFrom: [{configMapRef: "
          "{name: a}}]}]}, "
          "status: {containerStatuses: [{name: c, state: {waiting: {reason: CrashLoopBackOff}}}]}}",
          &c.pod);
    parse("{items: [{action: change, resource: configmaps, namespace: shop, name: a, revisions: "
          "[10], "
          "now: {data: {k: bad}}, wanted: {data: {k: good}}}]}",
          &plan);
    undo_steps_make(&steps, mp_read_buf(&plan));
    assert_false(stale_find(&steps, &c.source, &found));
    assert_int_equal(found.count, 1);
    undo_steps_free(&steps);
    buf_free(&c.pod);
}

static void small_diagnose(struct stale_source *s, const char *ns, struct buf *out)
{
    (void)s, (void)ns;
    parse("{items: [{resource: pods, name: p, podCount: 1, likely: [{revision: 10}]}]}", out);
}

static void a_starting_pod_without_a_trace_goes_only_if_the_diagnosis_agrees(void **state)
{
    (void)state;
    for (int agrees = 0; agrees < 2; agrees++) {
        buf_auto struct buf plan = BUF_INIT;
        record_list_auto struct record_list found = {0};
        struct small_cluster c = {
            .source = {small_each, small_get, agrees ? small_diagnose : NULL}};
        struct undo_steps steps;
        parse("{createdRevision: 11, spec: {restartPolicy: Always}, status: {phase: Running}, "
              "metadata: {name: p, "
              "ownerReferences: [{apiVersion: a.io/v1, kind: Db, name: a, uid: u, controller: "
              "true}]}}",
              &c.pod);
        parse("{items: [{action: change, resource: dbs.a.io, name: a, uid: u, revisions: [10], "
              "now: {spec: {size: 2}}, wanted: {metadata: {uid: u}, spec: {size: 1}}}]}",
              &plan);
        undo_steps_make(&steps, mp_read_buf(&plan));
        assert_true(stale_find(&steps, &c.source, &found));
        assert_int_equal(found.count, 1);
        struct mp item = mp_at(record_list_end(&found), 0);
        assert_int_equal(mp_bool(mp_get(item, "optional"), false), !agrees);
        undo_steps_free(&steps);
        buf_free(&c.pod);
    }
}

struct failing_cluster {
    struct stale_source source;
    const char *namespaces; /* Each letter is the namespace of a pod that is not ready. */
    struct buf diagnosed;
};

static bool failing_each(struct stale_source *s, const struct kind *kind, const char *ns,
                         uint64_t after, void (*fn)(void *ctx, struct mp object), void *ctx)
{
    (void)after;
    const struct failing_cluster *c = container_of(s, struct failing_cluster, source);
    for (const char *letter = c->namespaces; kind == kind_pod && !*ns && *letter; letter++) {
        buf_auto struct buf pod = BUF_INIT;
        mem_auto char *yaml =
            mem_printf("{createdRevision: 11, metadata: {name: p, namespace: %c}}", *letter);
        fn(ctx, parse(yaml, &pod));
    }
    return true;
}

static void failing_diagnose(struct stale_source *s, const char *ns, struct buf *out)
{
    buf_puts(&container_of(s, struct failing_cluster, source)->diagnosed, *ns ? ns : "*");
    mem_auto char *yaml = mem_printf("{items: [{resource: pods, namespace: %s, name: p, podCount: "
                                     "1, likely: [{revision: 10}]}]}",
                                     *ns ? ns : "e");
    parse(yaml, out);
}

static void only_the_namespaces_of_failing_pods_are_diagnosed_unless_they_are_many(void **state)
{
    static const struct {
        const char *namespaces, *diagnosed;
        uint32_t stale;
    } cases[] = {{"aba", "ab", 3}, {"abcdea", "abc*", 5}};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf plan = BUF_INIT;
        record_list_auto struct record_list found = {0};
        struct failing_cluster c = {.source = {failing_each, small_get, failing_diagnose},
                                    .namespaces = cases[i].namespaces};
        struct undo_steps steps;
        parse("{items: [{action: change, resource: services, namespace: db, name: a, "
              "revisions: [10], now: {spec: {}}, wanted: {spec: {}}}]}",
              &plan);
        undo_steps_make(&steps, mp_read_buf(&plan));
        assert_true(stale_find(&steps, &c.source, &found));
        assert_string_equal(c.diagnosed.data, cases[i].diagnosed);
        assert_int_equal(found.count, cases[i].stale);
        undo_steps_free(&steps);
        buf_free(&c.diagnosed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_is_stale_only_if_it_is_newer_and_has_the_undone_template),
        cmocka_unit_test(a_webhook_counts_only_for_the_pods_that_it_treats_differently),
        cmocka_unit_test(the_namespace_of_the_change_is_searched_first),
        cmocka_unit_test(a_starting_pod_without_a_trace_goes_only_if_the_diagnosis_agrees),
        cmocka_unit_test(only_the_namespaces_of_failing_pods_are_diagnosed_unless_they_are_many),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
