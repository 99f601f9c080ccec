/* The plan of logship past restore: what comes back, in which order, and
 * without which fields. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"
#include "change/steps/restore_plan.h"
#include "change/steps/steps.h"
#include "client/past/moment.h"
#include "kube/recreate/digests.h"
#include "kube/recreate/recreate.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/schema/schema.h"

static const struct api_type types[] = {
    {"deployments.apps", "apps", "apps/v1", "deployments", "Deployment", "deployment", " ", 1, 1, 1,
     1},
    {"pods", "", "v1", "pods", "Pod", "pod", " ", 1, 1, 1, 1},
    {"serviceaccounts", "", "v1", "serviceaccounts", "ServiceAccount", "", " ", 1, 1, 1, 1},
    {"services", "", "v1", "services", "Service", "service", " ", 1, 1, 1, 1},
    {"endpoints", "", "v1", "endpoints", "Endpoints", "endpoints", " ", 1, 1, 1, 1},
    {"configmaps", "", "v1", "configmaps", "ConfigMap", "configmap", " ", 1, 1, 1, 1},
    {"namespaces", "", "v1", "namespaces", "Namespace", "namespace", " ", 0, 1, 1, 1},
    {"jobs.batch", "batch", "batch/v1", "jobs", "Job", "job", " ", 1, 1, 1, 1},
    {"persistentvolumeclaims", "", "v1", "persistentvolumeclaims", "PersistentVolumeClaim", "", " ",
     1, 1, 1, 1},
    {"podcertificaterequests.certificates.k8s.io", "certificates.k8s.io", "certificates.k8s.io/v1",
     "podcertificaterequests", "PodCertificateRequest", "", " ", 1, 1, 1, 1},
};

static const struct api_type *type_called(const char *key)
{
    size_t i = 0;
    while (strcmp(types[i].key, key) != 0) i++;
    return &types[i];
}

static struct mp parse(const char *yaml, struct buf *packed)
{
    struct error err = {0};
    if (yaml && yaml_parse(yaml, strlen(yaml), packed, &err)) fail_msg("%s: %s", yaml, err.text);
    return mp_read(packed->data, packed->len);
}

static void add(struct restore_plan *p, const char *key, const char *past, const char *live)
{
    buf_auto struct buf then = BUF_INIT, now = BUF_INIT;
    restore_plan_add(p, type_called(key), parse(past, &then), parse(live, &now));
}

static void a_namespace_comes_back_in_order_without_what_others_make(void **state)
{
    (void)state;
    struct restore_plan p = {0};
    add(&p, "deployments.apps", "{metadata: {name: web}}", NULL);
    add(&p, "pods",
        "{metadata: {name: web-1, ownerReferences: [{kind: ReplicaSet, name: "
        "web, controller: true}]}}",
        NULL);
    add(&p, "pods", "{metadata: {name: tool}}", NULL);
    add(&p, "pods", "{metadata: {name: once}, status: {phase: Succeeded}}", NULL);
    add(&p, "endpoints", "{metadata: {name: web}}", NULL);
    add(&p, "endpoints", "{metadata: {name: outside}}", NULL);
    add(&p, "services", "{metadata: {name: web}, spec: {selector: {app: web}}}", NULL);
    add(&p, "services", "{metadata: {name: outside}}", NULL);
    add(&p, "configmaps", "{metadata: {name: kube-root-ca.crt}}", NULL);
    add(&p, "configmaps", "{metadata: {name: a}, data: {k: '1'}}",
        "{metadata: {name: a}, data: {k: '2'}}");
    add(&p, "configmaps", "{metadata: {name: b, uid: x}, data: {k: '1'}}",
        "{metadata: {name: b, uid: y}, data: {k: '1'}}");
    add(&p, "jobs.batch",
        "{metadata: {name: done}, status: {conditions: [{type: Complete, status: "
        "'True'}]}}",
        NULL);
    add(&p, "podcertificaterequests.certificates.k8s.io", "{metadata: {name: tool-1}}", NULL);
    add(&p, "namespaces", "{metadata: {name: shop}}", NULL);
    restore_plan_make(&p);
    buf_auto struct buf text = BUF_INIT;
    for (size_t i = 0; i < p.count; i++) {
        struct str name = mp_str(mp_path(p.items[i].past, "metadata.name"));
        buf_printf(&text, "%c %s/%.*s%s%s\n", "+~=-"[p.items[i].action], p.items[i].type->resource,
                   (int)name.n, name.p, p.items[i].reason ? ": " : "",
                   p.items[i].reason ? p.items[i].reason : "");
    }
    assert_string_equal(
        text.data, "+ namespaces/shop\n"
                   "~ configmaps/a\n"
                   "= configmaps/b\n"
                   "- configmaps/kube-root-ca.crt: the cluster creates it in every namespace\n"
                   "+ services/outside\n"
                   "+ services/web\n"
                   "+ endpoints/outside\n"
                   "- endpoints/web: its Service manages it\n"
                   "- pods/once: it had ended, and would run again\n"
                   "+ pods/tool\n"
                   "- pods/web-1: ReplicaSet web manages it\n"
                   "+ deployments/web\n"
                   "- jobs/done: it had ended, and would run again\n"
                   "- podcertificaterequests/tool-1: its pod's node asks for a new certificate\n");
    restore_plan_free(&p);
}

static void objects_are_restored_after_what_they_need(void **state)
{
    (void)state;
    static const char *const pairs[][2] = {
        {"runtimeclasses.node.k8s.io", "pods"},
        {"clustertrustbundles.certificates.k8s.io", "pods"},
        {"csidrivers.storage.k8s.io", "persistentvolumes"},
        {"volumeattributesclasses.storage.k8s.io", "persistentvolumeclaims"},
        {"ingressclasses.networking.k8s.io", "ingresses.networking.k8s.io"},
        {"servicecidrs.networking.k8s.io", "services"},
        {"controllerrevisions.apps", "statefulsets.apps"},
        {"resourcequotas", "deployments.apps"},
        {"deployments.apps", "widgets.example.com"},
        {"widgets.example.com", "validatingwebhookconfigurations.admissionregistration.k8s.io"},
    };
    for (size_t i = 0; i < COUNT_OF(pairs); i++)
        if (restore_rank(&(struct api_type){.key = pairs[i][0]}) >=
            restore_rank(&(struct api_type){.key = pairs[i][1]}))
            fail_msg("%s do not precede %s", pairs[i][0], pairs[i][1]);
}

static bool may_replace_successor(const char *key)
{
    buf_auto struct buf plan = BUF_INIT;
    struct undo_steps steps;
    mem_auto char *yaml = mem_printf(
        "items: [{action: change, resource: %s, name: a, uid: new, "
        "now: {metadata: {uid: new}, spec: {a: 2}}, wanted: {metadata: {uid: old}, spec: {a: 1}}}]",
        key);
    undo_steps_make(&steps, parse(yaml, &plan));
    bool replaces = steps.items[0].replacement.type != MP_END;
    undo_steps_free(&steps);
    return replaces;
}

static void an_undo_replaces_no_object_that_holds_data(void **state)
{
    (void)state;
    assert_true(may_replace_successor("widgets.example.com"));
    assert_false(may_replace_successor("persistentvolumeclaims"));
    assert_false(may_replace_successor("volumesnapshots.snapshot.storage.k8s.io"));
}

static void only_what_people_added_is_called_so(void **state)
{
    static const char *const added[][2] = {
        {"configmaps", "{metadata: {name: new}}"},
        {"configmaps", "{metadata: {name: leaving, deletionTimestamp: t}}"},
        {"configmaps", "{metadata: {name: kube-root-ca.crt}}"},
        {"pods", "{metadata: {name: web-1, ownerReferences: [{kind: ReplicaSet, name: web, "
                 "controller: true}]}}"},
        {"pods", "{metadata: {name: once}, status: {phase: Succeeded}}"},
        {"services", "{metadata: {name: web}, spec: {selector: {app: web}}}"},
        {"endpoints", "{metadata: {name: web}}"},
        {"persistentvolumeclaims", "{metadata: {name: data}}"},
    };
    (void)state;
    struct restore_plan p = {0};
    buf_auto struct buf text = BUF_INIT;
    add(&p, "configmaps", "{metadata: {name: a}}", "{metadata: {name: a}}");
    for (size_t i = 0; i < sizeof added / sizeof *added; i++) {
        buf_auto struct buf live = BUF_INIT;
        restore_plan_add_new(&p, type_called(added[i][0]), parse(added[i][1], &live));
    }
    restore_plan_make(&p);
    for (size_t i = 0; i < p.count; i++) {
        struct str name = mp_str(mp_path(p.items[i].past, "metadata.name"));
        buf_printf(&text, "%c %.*s%s\n", "+~=-!"[p.items[i].action], (int)name.n, name.p,
                   p.items[i].reason ? ", must stay" : "");
    }
    assert_string_equal(text.data, "= a\n! new\n! data, must stay\n! web\n! once\n");
    restore_plan_free(&p);
}

static const char *owner(void *ctx, struct str old_uid)
{
    (void)ctx;
    return str_is(old_uid, "old-1") ? "new-1" : NULL;
}

static void check_new(const char *key, const char *past, const char *expected)
{
    buf_auto struct buf packed = BUF_INIT, body = BUF_INIT, json = BUF_INIT;
    recreate_new_body(type_called(key), parse(past, &packed), owner, NULL, &body);
    assert_true(mp_valid(body.data, body.len));
    json_write(mp_read(body.data, body.len), &json);
    assert_string_equal(json.data, expected);
}

static void new_objects_lack_what_the_cluster_gives(void **state)
{
    (void)state;
    check_new("pods",
              "{metadata: {name: a, uid: u, resourceVersion: '7', "
              "creationTimestamp: t, labels: {x: b}}, "
              "spec: {nodeName: n1, containers: [], ephemeralContainers: [{name: debug}]}, "
              "status: {phase: Running}}",
              "{\"metadata\":{\"name\":\"a\",\"labels\":{\"x\":\"b\"}},\"spec\":{"
              "\"containers\":[]}}");
    check_new("pods",
              "{metadata: {managedFields: [{fieldsV1: {'f:spec': {'f:nodeName': {}}}}]}, spec: "
              "{nodeName: n1}}",
              "{\"metadata\":{},\"spec\":{\"nodeName\":\"n1\"}}");
    check_new("serviceaccounts",
              "{metadata: {name: a}, secrets: [{name: a-token-x7k2p}, {name: git}]}",
              "{\"metadata\":{\"name\":\"a\"},\"secrets\":[{\"name\":\"git\"}]}");
    check_new("configmaps",
              "{metadata: {name: a, ownerReferences: [{kind: A, uid: old-1}, "
              "{kind: B, uid: gone}]}}",
              "{\"metadata\":{\"name\":\"a\",\"ownerReferences\":[{\"kind\":"
              "\"A\",\"uid\":\"new-1\"}]}}");
    check_new("configmaps", "{metadata: {name: a, ownerReferences: [{kind: B, uid: gone}]}}",
              "{\"metadata\":{\"name\":\"a\"}}");
    check_new("jobs.batch",
              "{metadata: {labels: {controller-uid: u, a: b}}, spec: {selector: "
              "{}, template: {metadata: "
              "{labels: {controller-uid: u, a: b}}}}}",
              "{\"metadata\":{\"labels\":{\"a\":\"b\"}},\"spec\":{\"template\":{"
              "\"metadata\":{\"labels\":"
              "{\"a\":\"b\"}}}}}");
    check_new("persistentvolumeclaims",
              "{metadata: {annotations: {pv.kubernetes.io/bind-completed: "
              "'yes'}}, spec: {volumeName: v}}",
              "{\"metadata\":{\"annotations\":{}},\"spec\":{}}");
}

static void a_deployment_keeps_its_rollout_number(void **state)
{
    (void)state;
    static const char *const earlier[] = {
        "{metadata: {}}", "{metadata: {annotations: {deployment.kubernetes.io/revision: '1'}}}"};
    for (size_t i = 0; i < COUNT_OF(earlier); i++) {
        buf_auto struct buf past = BUF_INIT, live = BUF_INIT, body = BUF_INIT;
        recreate_changed_body(
            &(struct api_type){.key = "deployments.apps", .group = "apps"},
            parse(earlier[i], &past),
            parse("{metadata: {annotations: {deployment.kubernetes.io/revision: '3'}}}", &live),
            &body);
        struct mp annotations = mp_path(mp_read_buf(&body), "metadata.annotations");
        assert_true(mp_is(mp_get(annotations, "deployment.kubernetes.io/revision"), "3"));
    }
}

static void changed_objects_keep_what_cannot_change(void **state)
{
    (void)state;
    buf_auto struct buf past = BUF_INIT, live = BUF_INIT, body = BUF_INIT, json = BUF_INIT;
    recreate_changed_body(type_called("services"),
                          parse("{metadata: {name: a, uid: u1, resourceVersion: "
                                "'7'}, spec: {clusterIP: 10.0.0.1, ports: "
                                "[1]}}",
                                &past),
                          parse("{metadata: {name: a, uid: u2, resourceVersion: "
                                "'9'}, spec: {clusterIP: 10.0.0.2, ports: "
                                "[2]}, status: {x: 1}}",
                                &live),
                          &body);
    json_write(mp_read(body.data, body.len), &json);
    assert_string_equal(json.data,
                        "{\"metadata\":{\"name\":\"a\",\"uid\":\"u2\",\"resourceVersion\":\"9\"},"
                        "\"spec\":{\"clusterIP\":\"10.0.0.2\",\"ports\":[1]},"
                        "\"status\":{\"x\":1}}");
}

static void the_last_deletion_is_found_where_it_began(void **state)
{
    (void)state;
#define MARK "fields: [{path: metadata.deletionTimestamp, new: t}]"
#define GONE "fields: [{path: metadata.deletionTimestamp, old: t}]"
    static const struct {
        const char *changes;
        int64_t revision;
    } rows[] = {
        {"[{revision: 9, change: Deleted, uid: a}, {revision: 8, change: Updated, uid: a}]", 9},
        {"[{revision: 9, change: Deleted, uid: a, " GONE
         "}, {revision: 8, change: StatusChanged, uid: a},"
         " {revision: 7, change: DeletionRequested, uid: a, " MARK
         "}, {revision: 3, change: Created, "
         "uid: a}]",
         7},
        {"[{revision: 7, change: DeletionRequested, uid: a, " MARK "}]", 7},
        {"[{revision: 9, change: Deleted, uid: b}, {revision: 7, change: Updated, uid: a, " MARK
         "}]",
         9},
        {"[{revision: 12, change: Updated, uid: b}, {revision: 9, change: Created, uid: b}, "
         "{revision: 7, change: Deleted, uid: a}]",
         7}, /* it was created again since */
        {"[{revision: 7, change: Updated, uid: a}]", 0},
        {"[]", 0},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        buf_auto struct buf packed = BUF_INIT;
        struct mp found = find_last_deletion(parse(rows[i].changes, &packed));
        assert_int_equal(mp_i64(mp_get(found, "revision"), 0), rows[i].revision);
    }
}

static void manifests_are_whole_after_others(void **state)
{
    (void)state;
    static const char past[] =
        "{metadata: {name: a, uid: u, resourceVersion: '7'}, data: {k: '1'}}",
                      live[] =
                          "{metadata: {name: a, uid: v, resourceVersion: '9'}, data: {k: '2'}}";
    buf_auto struct buf then = BUF_INIT, now = BUF_INIT, list = BUF_INIT, json = BUF_INIT;
    struct mp old = parse(past, &then), is = parse(live, &now);
    const struct api_type *type = type_called("configmaps");
    mp_put_array(&list, 2);
    recreate_manifest(type, old, is, owner, NULL, &list);
    recreate_manifest(type, old, (struct mp){0}, owner, NULL, &list);
    assert_true(mp_valid(list.data, list.len));
    json_write(mp_read(list.data, list.len), &json);
    assert_string_equal(json.data, "[{\"metadata\":{\"name\":\"a\"},\"data\":{\"k\":\"1\"}},"
                                   "{\"metadata\":{\"name\":\"a\"},\"data\":{\"k\":\"1\"}}]");
}

/* Tries every combination of absent, plain and digested values in an annotation, a map and a list. */
static void no_digest_survives_and_every_loss_is_reported(void **state)
{
    (void)state;
    static const char *const values[] = {
        "", "k: plain", "k: " SECRET_DIGEST_PREFIX "0123456789abcdef0123456789abcdef",
        "k: " SECRET_DIGEST_PREFIX "ffffffffffffffffffffffffffffffff"};
    for (unsigned n = 0; n < 1 << 12; n++) {
        buf_auto struct buf wanted = BUF_INIT, recorded = BUF_INIT, live = BUF_INIT, out = BUF_INIT;
        enum digests_loss expected = DIGESTS_LOSE_NOTHING;
        for (unsigned shift = 0; shift <= 6; shift += 6) {
            unsigned v = n >> shift;
            mem_auto char *text =
                mem_printf("{metadata: {annotations: {%s}}, data: {%s}, list: [{%s}]}",
                           values[v & 3], values[v >> 2 & 3], values[v >> 4 & 3]);
            parse(text, shift ? &recorded : &wanted);
        }
        for (unsigned shift = 0; shift < 6; shift += 2)
            if ((n >> shift & 3) >= 2 && (n >> shift & 3) != (n >> (shift + 6) & 3))
                expected = shift ? DIGESTS_LOSE_VALUES : DIGESTS_LOSE_ANNOTATIONS;
        assert_int_equal(digests_replace(mp_read_buf(&wanted), mp_read_buf(&recorded),
                                         parse("{data: {k: real}}", &live), &out),
                         expected);
        assert_false(secret_digest_is_in(buf_str(&out)));
        assert_int_equal(mp_is(mp_path(mp_read_buf(&out), "data.k"), "real"), (n >> 2 & 3) >= 2);
    }
}

static void a_gap_hides_only_its_kinds_and_times(void **state)
{
    (void)state;
    buf_auto struct buf packed = BUF_INIT;
    struct mp recording =
        parse("{gaps: [{fromMs: 10, toMs: 20}, {fromMs: 30, resources: [pods]}]}", &packed);
    for (int64_t ms = 0; ms < 40; ms++) {
        bool in_first = ms > 10 && ms < 20;
        assert_int_equal(find_gap_at(recording, "secrets", ms).type != MP_END, in_first);
        assert_int_equal(find_gap_at(recording, "pods", ms).type != MP_END, in_first || ms > 30);
    }
    assert_int_equal(mp_i64(mp_get(find_gap_before(recording, "secrets", 40), "fromMs"), 0), 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_namespace_comes_back_in_order_without_what_others_make),
        cmocka_unit_test(objects_are_restored_after_what_they_need),
        cmocka_unit_test(an_undo_replaces_no_object_that_holds_data),
        cmocka_unit_test(only_what_people_added_is_called_so),
        cmocka_unit_test(new_objects_lack_what_the_cluster_gives),
        cmocka_unit_test(a_deployment_keeps_its_rollout_number),
        cmocka_unit_test(changed_objects_keep_what_cannot_change),
        cmocka_unit_test(manifests_are_whole_after_others),
        cmocka_unit_test(the_last_deletion_is_found_where_it_began),
        cmocka_unit_test(no_digest_survives_and_every_loss_is_reported),
        cmocka_unit_test(a_gap_hides_only_its_kinds_and_times),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
