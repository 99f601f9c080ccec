/* logship past diff --clusters: what is left out, and what a workload depends on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"
#include "client/compare/comparable.h"
#include "client/compare/dependencies.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"

static struct mp parse(const char *text, struct buf *packed)
{
    const struct yaml_source source = {.text = str_of(text), .size_max = 1 << 20};
    assert_int_equal(yaml_parse_source(&source, packed, NULL), 0);
    return mp_read_buf(packed);
}

static void values_that_the_cluster_chose_are_left_out(void **state)
{
    (void)state;
    static const struct {
        const char *resource, *object, *left;
    } rows[] = {
        {"configmaps",
         "{metadata: {name: a, uid: u, annotations: {kubernetes.io/change-cause: x}}, data: "
         "{status: s}}",
         "{data: {status: s}}"},
        {"services", "{spec: {clusterIP: 10.0.0.1, ports: [{port: 80, nodePort: 30001}]}}",
         "{spec: {ports: [{port: 80}]}}"},
        {"services", "{spec: {clusterIP: None, clusterIPs: [None]}}", "{spec: {clusterIP: None}}"},
        {"services",
         "{metadata: {managedFields: [{fieldsV1: {'f:nodePort': {}}}]}, spec: {ports: [{nodePort: "
         "30001}]}}",
         "{spec: {ports: [{nodePort: 30001}]}}"},
        {"pods",
         "{spec: {nodeName: n1, volumes: [{name: kube-api-access-x}, {name: d, emptyDir: {}}]}}",
         "{spec: {volumes: [{name: d, emptyDir: {}}]}}"},
        {"rolebindings.rbac.authorization.k8s.io",
         "{metadata: {namespace: a}, subjects: [{name: x, namespace: a}, {name: z, namespace: b}]}",
         "{subjects: [{name: x}, {name: z, namespace: b}]}"},
        {"widgets.example.com", "{spec: {clusterIP: 10.0.0.1}, status: {a: 1}}",
         "{spec: {clusterIP: 10.0.0.1}}"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf object = BUF_INIT, wanted = BUF_INIT, left = BUF_INIT, one = BUF_INIT,
                            other = BUF_INIT;
        comparable_put(rows[i].resource, parse(rows[i].object, &object), &left);
        json_write(mp_read_buf(&left), &one);
        json_write(parse(rows[i].left, &wanted), &other);
        assert_string_equal(one.data, other.data);
    }
}

static void types_that_describe_one_cluster_are_left_out(void **state)
{
    (void)state;
    assert_true(comparable_omits_type("storageversions.internal.apiserver.k8s.io"));
    assert_true(comparable_omits_type("events.events.k8s.io"));
    assert_true(comparable_omits_type("ciliumnodes.cilium.io"));
    assert_false(comparable_omits_type("endpointslices.discovery.k8s.io"));
    assert_false(comparable_omits_type("resourceslices.example.com"));
}

#define RBAC      ".rbac.authorization.k8s.io"
#define ADMISSION ".admissionregistration.k8s.io"
#define ITEM(resource, name, object)                                                               \
    "- {resource: " resource ", name: " name ", object: {" object "}}\n"

/* The workload is only on the first side, and the other objects only on the second. It depends on those whose names do
 * not start with "no". */
static void a_workload_depends_on_what_names_or_selects_it(void **state)
{
    (void)state;
    static const char workload[] =
        ITEM("cronjobs.batch", "web",
             "kind: CronJob, spec: {jobTemplate: {spec: {template: {metadata: {labels: {app: "
             "web}}, spec: {"
             "initContainers: [{envFrom: [{configMapRef: {name: settings}}]}],"
             "volumes: [{csi: {nodePublishSecretRef: {name: mount}}}, {persistentVolumeClaim: "
             "{claimName: data}}]}}}}}");
    static const char *const others[] = {
        ITEM("configmaps", "settings", "data: {url: 'http://cache:80/nodb'}"),
        ITEM("configmaps", "not", "data: {url: 'http://no-called'}"),
        ITEM("services", "cache", ""),
        ITEM("services", "nod", ""),
        ITEM("services", "no-called", "spec: {selector: {app: other}}"),
        ITEM("services", "front", "spec: {selector: {app: web}}"),
        ITEM("ingresses.networking.k8s.io", "door",
             "spec: {defaultBackend: {service: {name: front}}, tls: [{secretName: tls}]}"),
        ITEM("ingresses.networking.k8s.io", "not",
             "spec: {defaultBackend: {service: {name: cache}}}"),
        ITEM("secrets", "tls", ""),
        ITEM("secrets", "mount", ""),
        ITEM("persistentvolumeclaims", "data", "spec: {storageClassName: fast}"),
        ITEM("storageclasses.storage.k8s.io", "fast", ""),
        ITEM("serviceaccounts", "default", ""),
        ITEM("clusterrolebindings" RBAC, "grant",
             "subjects: [{kind: ServiceAccount, name: default, namespace: shop}], roleRef: {name: "
             "reader}"),
        ITEM("clusterrolebindings" RBAC, "not",
             "subjects: [{kind: ServiceAccount, name: default, namespace: bank}]"),
        ITEM("clusterroles" RBAC, "reader", ""),
        ITEM("networkpolicies.networking.k8s.io", "deny", ""),
        ITEM("poddisruptionbudgets.policy", "budget",
             "spec: {selector: {matchLabels: {app: web}}}"),
        ITEM("horizontalpodautoscalers.autoscaling", "scaler",
             "spec: {scaleTargetRef: {kind: CronJob, name: web}}"),
        ITEM("horizontalpodautoscalers.autoscaling", "not",
             "spec: {scaleTargetRef: {kind: Deployment, name: web}}"),
        ITEM("mutatingwebhookconfigurations" ADMISSION, "mesh",
             "webhooks: [{rules: [{resources: [cronjobs]}]}]"),
        ITEM("mutatingwebhookconfigurations" ADMISSION, "not",
             "webhooks: [{rules: [{resources: [widgets]}]}]"),
    };
    buf_auto struct buf text = BUF_INIT, first = BUF_INIT, second = BUF_INIT;
    struct pair_list l = {.ns = {"shop", "shop"}};
    for (size_t i = 0; i < COUNT_OF(others); i++) buf_puts(&text, others[i]);
    pair_list_add(&l, 0, parse(workload, &first));
    pair_list_add(&l, 1, parse(text.data, &second));
    assert_int_equal(l.count, COUNT_OF(others) + 1);
    l.items[0]->is_selected = true;
    dependencies_select(&l);
    for (size_t i = 1; i < l.count; i++) {
        assert_true(dependencies_has_type(l.items[i]->resource));
        if (l.items[i]->is_selected == str_starts(str_of(l.items[i]->name[0]), "no"))
            fail_msg("wrong choice for %s", others[i - 1]);
    }
    pair_list_free(&l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_that_the_cluster_chose_are_left_out),
        cmocka_unit_test(types_that_describe_one_cluster_are_left_out),
        cmocka_unit_test(a_workload_depends_on_what_names_or_selects_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
