/* Which objects `logship import` chooses, and what it says about Secrets. */
#include "change/client/import/body.h"
#include "change/client/import/calls.h"
#include "change/client/import/choose.h"

#include "base/mem.h"
#include "proto/codec/yaml.h"
#include "proto/schema/schema.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct import_plan plan;

static int start_plan(void **state)
{
    (void)state;
    import_plan_init(&plan);
    import_add_namespace(&plan, STR("n"));
    return 0;
}

static int end_plan(void **state)
{
    (void)state;
    import_plan_free(&plan);
    return 0;
}

static void parse_into(const char *yaml, struct buf *out)
{
    struct error err = {0};
    if (yaml_parse(yaml, strlen(yaml), out, &err)) fail_msg("%s: %s", yaml, err.text);
}

static struct import_item *add(const char *key, const char *yaml)
{
    buf_auto struct buf object = BUF_INIT;
    parse_into(yaml, &object);
    const struct api_type api = {.key = key,
                                 .resource = key,
                                 .group = "",
                                 .api_version = "v1",
                                 .kind = "K",
                                 .namespaced =
                                     mp_path(mp_read_buf(&object), "metadata.namespace").type};
    import_add(&plan, import_add_type(&plan, &api), mp_read_buf(&object));
    return plan.items[plan.count - 1];
}

static void objects_are_chosen_by_their_state(void **state)
{
    (void)state;
    static const struct {
        const char *type, *yaml;
        enum import_action action;
    } cases[] = {
        {"pods", "metadata: {namespace: n1, name: a}", IMPORT_UNNEEDED},
        {"pods", "metadata: {namespace: 'n', name: bare}", IMPORT_CREATE},
        {"pods", "{metadata: {namespace: 'n', name: done}, status: {phase: Succeeded}}",
         IMPORT_OMIT},
        {"jobs.batch", "metadata: {namespace: 'n', name: running}", IMPORT_OMIT},
        {"jobs.batch", "{metadata: {namespace: 'n', name: held}, spec: {suspend: true}}",
         IMPORT_CREATE},
        {"secrets", "metadata: {namespace: 'n', name: a, deletionTimestamp: x}", IMPORT_OMIT},
        {"persistentvolumeclaims",
         "metadata: {namespace: 'n', name: a, ownerReferences: [{kind: Pod}]}", IMPORT_OMIT},
        {"persistentvolumeclaims",
         "{metadata: {namespace: 'n', name: b}, spec: {volumeName: disk}}", IMPORT_CREATE},
        {"persistentvolumes",
         "{metadata: {name: disk}, spec: {csi: {}, accessModes: [ReadWriteOnce]}}", IMPORT_OMIT},
        {"daemonsets.apps", "metadata: {namespace: kube-system, name: kube-proxy}", IMPORT_OMIT},
        {"deployments.apps",
         "metadata: {namespace: kube-system, name: a, annotations: "
         "{meta.helm.sh/release-namespace: kube-system}}",
         IMPORT_CREATE},
        {"serviceaccounts", "metadata: {namespace: 'n', name: a}", IMPORT_CREATE},
        {"clusterrolebindings.rbac.authorization.k8s.io",
         "{metadata: {name: a}, subjects: [{kind: User, name: 'system:serviceaccount:n:a'}],"
         " roleRef: {kind: ClusterRole, name: all}}",
         IMPORT_CREATE},
        {"clusterroles.rbac.authorization.k8s.io",
         "{metadata: {name: all}, aggregationRule: {clusterRoleSelectors: [{matchLabels: {a: "
         "b}}]}}",
         IMPORT_CREATE},
        {"clusterroles.rbac.authorization.k8s.io", "metadata: {name: part, labels: {a: b}}",
         IMPORT_CREATE},
        {"clusterroles.rbac.authorization.k8s.io", "metadata: {name: other, labels: {a: c}}",
         IMPORT_UNNEEDED},
    };
    struct import_item *items[COUNT_OF(cases)];
    import_add_namespace(&plan, STR("kube-system"));
    for (size_t i = 0; i < COUNT_OF(cases); i++) items[i] = add(cases[i].type, cases[i].yaml);
    assert_int_equal(import_choose(&plan, NULL), 0);
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        if (items[i]->action != cases[i].action)
            fail_msg("%s: %d", cases[i].yaml, items[i]->action);
}

static void objects_are_written_after_what_they_need(void **state)
{
    (void)state;
    static const char *const order[] = {
        "namespaces",
        "volumeattributesclasses.storage.k8s.io",
        "secrets",
        "persistentvolumeclaims",
        "limitranges",
        "certificates.cert-manager.io",
        "verticalpodautoscalers.autoscaling.k8s.io",
        "controllerrevisions.apps",
        "replicasets.apps",
        "deployments.apps",
        "resourcequotas",
        "validatingadmissionpolicybindings.admissionregistration.k8s.io",
        "apiservices.apiregistration.k8s.io"};
    for (size_t i = COUNT_OF(order); i--;) add(order[i], "metadata: {name: a}");
    import_sort(&plan);
    for (size_t i = 0; i < COUNT_OF(order); i++)
        assert_string_equal(plan.items[i]->type->api.key, order[i]);
}

/* A reference to a UID that the target does not have would make its garbage collector delete the object. */
static void no_body_refers_to_an_owner_of_the_source(void **state)
{
    (void)state;
    enum { OBJECTS = 300 };
    const char *seed = getenv("SEED");
    srand(seed ? (unsigned)atoi(seed) : 1);
    for (int i = 0; i < OBJECTS; i++)
        add("configmaps",
            import_text(&plan,
                        "metadata: {namespace: 'n', name: o%d, uid: old%d, ownerReferences: "
                        "[{uid: old%d, controller: true}]%s}",
                        i, i, rand() % (OBJECTS + 30),
                        rand() % 20 ? "" : ", deletionTimestamp: x"));
    assert_int_equal(import_choose(&plan, NULL), 0);
    unsigned linked = 0;
    for (size_t k = 0; k < plan.count; k++) {
        struct import_item *i = plan.items[k];
        const struct import_item *owner = import_find_owner(&plan, object_controller(i->source));
        buf_auto struct buf body = BUF_INIT;
        if (i->action != IMPORT_CREATE) continue;
        import_create_body(&plan, i, &body);
        struct mp uid = mp_get(object_controller(mp_read_buf(&body)), "uid");
        assert_true(owner && owner->uid ? mp_is(uid, owner->uid) : uid.type == MP_END);
        linked += uid.type != MP_END;
        i->uid = import_text(&plan, "new-%s", i->name);
    }
    assert_true(linked > 0);
}

static void rejections_quote_no_secret(void **state)
{
    (void)state;
    static const struct {
        int status;
        const char *body, *shown;
    } cases[] = {
        {403, "message: exceeded quota", "exceeded quota"},
        {403, "message: hunter2 is weak", "withheld"},
        {403, "message: aHVudGVyMg== is weak", "withheld"},
        {403, "message: the webhook dislikes hunter", "withheld"},
        {422, "{message: hunter, details: {causes: [{field: data.key}]}}", "422 for data.key"},
    };
    const struct import_item *i =
        add("secrets", "{metadata: {name: a}, data: {key: aHVudGVyMg==}}");
    for (size_t k = 0; k < COUNT_OF(cases); k++) {
        session_answer_auto struct session_answer answer = {.status = cases[k].status};
        parse_into(cases[k].body, &answer.packed);
        const char *text = import_rejection(&plan, i, &answer);
        if (!strstr(text, cases[k].shown) || strstr(text, "hunter")) fail_msg("%s", text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(objects_are_chosen_by_their_state, start_plan, end_plan),
        cmocka_unit_test_setup_teardown(objects_are_written_after_what_they_need, start_plan,
                                        end_plan),
        cmocka_unit_test_setup_teardown(no_body_refers_to_an_owner_of_the_source, start_plan,
                                        end_plan),
        cmocka_unit_test_setup_teardown(rejections_quote_no_secret, start_plan, end_plan),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
