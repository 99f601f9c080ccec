/* What the authors of objects are told about parts that are kept without effect. */
#include "kube/validation/without_effect.h"

#include "proto/document_helper.h"
#include "proto/schema/warned_keys.h"

/* `want`: a line for each message. */
static void assert_told(const char *key, const char *object, const char *want)
{
    struct buf doc buf_auto = doc_of(object), text buf_auto = BUF_INIT;
    struct causes causes = {0};
    const struct kind *kind = kind_by_key(str_of(key));
    assert_non_null(kind);
    assert_true(kind->index < kind_builtin_count());
    without_effect_find(kind, doc_mp(&doc), &causes);
    buf_puts(&text, "");
    for (size_t i = 0; i < causes.count; i++) buf_printf(&text, "%s\n", causes.items[i].message);
    causes_free(&causes);
    if (strcmp(text.data, want) != 0) fail_msg("%s\n got  %s\n want %s", object, text.data, want);
}

#define DEFINITIONS "customresourcedefinitions.apiextensions.k8s.io"

static void a_definition_that_is_fully_served_has_no_warning(void **state)
{
    (void)state;
    assert_told(DEFINITIONS,
                "{'spec':{'conversion':{'strategy':'None'},'versions':[{'name':'v1','storage':true,"
                "'schema':{'openAPIV3Schema':{'type':'object'}}}]}}",
                "");
}

static void fields_are_found_in_any_item_of_a_list(void **state)
{
    (void)state;
    assert_told("ingresses.networking.k8s.io",
                "{'spec':{'rules':[{'host':'a'},{'http':{'paths':[{'backend':{'service':{}}},"
                "{'backend':{'resource':{'kind':'Bucket'}}}]}}]}}",
                "backends that are not Services are kept, but not served: requests for them get an "
                "error\n");
}

#define NGINX "'nginx.ingress.kubernetes.io/rewrite-target':'/'"

static void annotations_of_an_ingress_count_for_its_own_controller(void **state)
{
    (void)state;
    const char *told = "the nodes' proxies do not support these annotations: "
                       "nginx.ingress.kubernetes.io/rewrite-target (instead: an HTTPRoute with the "
                       "filter URLRewrite)\n";
    assert_told("ingresses.networking.k8s.io", "{'metadata':{'annotations':{'a':'b'," NGINX "}}}",
                told);
    assert_told("ingresses.networking.k8s.io",
                "{'metadata':{'annotations':{" NGINX "}},'spec':{'ingressClassName':'logship'}}",
                told);
    assert_told("ingresses.networking.k8s.io",
                "{'metadata':{'annotations':{" NGINX "}},'spec':{'ingressClassName':'nginx'}}", "");
}

static void volumes_that_nodes_cannot_mount_are_named(void **state)
{
    (void)state;
    assert_told("persistentvolumes", "{'spec':{'csi':{'driver':'a.example'}}}", "");
    assert_told("persistentvolumes", "{'spec':{'rbd':{'image':'a'}}}",
                "nodes have no driver for rbd volumes: pods that use this volume do not start\n");
    assert_told("persistentvolumes", "{'spec':{'nfs':{'server':'a'}}}", "");
    assert_told("persistentvolumes", "{'spec':{'local':{'path':'/a'}}}", "");
}

#define WINDOWS "'securityContext':{'windowsOptions':{'runAsUserName':'a'}}"

/* Each of these has one warning. */
static void every_other_part_without_effect_is_found(void **state)
{
    (void)state;
    static const struct {
        const char *kind, *object;
    } objects[] = {
        {"apiservices.apiregistration.k8s.io",
         "{'spec':{'group':'apps','version':'v1','service':{'name':'a'}}}"},
        {"podsecuritypolicies.policy", "{'spec':{'privileged':false}}"},
        {"serviceaccounts", "{'metadata':{'annotations':{"
                            "'kubernetes.io/enforce-mountable-secrets':'true'}}}"},
        {"pods", "{'spec':{'securityContext':{'seLinuxChangePolicy':'MountOption'}}}"},
        {"pods", "{'spec':{" WINDOWS ",'containers':[{},{" WINDOWS "}]}}"},
        {"deployments.apps", "{'spec':{'template':{'spec':{'initContainers':[{" WINDOWS "}]}}}}"},
        {"secrets", "{'type':'bootstrap.kubernetes.io/token'}"},
        {"flowschemas.flowcontrol.apiserver.k8s.io", "{'spec':{'matchingPrecedence':1}}"},
        {"prioritylevelconfigurations.flowcontrol.apiserver.k8s.io", "{'spec':{'type':'Exempt'}}"},
        {"services", "{'spec':{'topologyKeys':['*']}}"},
        {"services", "{'metadata':{'annotations':{"
                     "'service.alpha.kubernetes.io/tolerate-unready-endpoints':'true'}}}"},
        {"ingresses.networking.k8s.io", "{'spec':{'defaultBackend':{'resource':{'kind':'B'}}}}"},
        {"ingressclasses.networking.k8s.io",
         "{'spec':{'controller':'logship.io/ingress','parameters':{'kind':'A'}}}"},
        {"csidrivers.storage.k8s.io", "{'spec':{'seLinuxMount':true}}"},
        {"nodes", "{'spec':{'configSource':{'configMap':{}}}}"},
        {"ipaddresses.networking.k8s.io",
         "{'metadata':{'labels':{'ipaddress.kubernetes.io/managed-by':'ipallocator.k8s.io'}}}"},
        {"servicecidrs.networking.k8s.io",
         "{'metadata':{'name':'kubernetes'},'spec':{'cidrs':['10.0.0.0/24']}}"},
    };
    for (size_t i = 0; i < sizeof objects / sizeof *objects; i++) {
        struct buf doc buf_auto = doc_of(objects[i].object);
        struct causes causes = {0};
        without_effect_find(kind_by_key(str_of(objects[i].kind)), doc_mp(&doc), &causes);
        if (causes.count != 1) fail_msg("%s: %zu warnings", objects[i].object, causes.count);
        assert_null(strstr(causes.items[0].message, "{}"));
        causes_free(&causes);
        assert_told(objects[i].kind, "{'metadata':{'name':'a'}}", "");
    }
}

static void each_warned_key_is_found_unless_its_value_is_harmless(void **state)
{
    (void)state;
    for (unsigned i = 0; i < schema_warned_key_count; i++) {
        const struct warned_key *k = &schema_warned_keys[i];
        const char *values[] = {k->only ? k->only : "x", k->harmless[0] ? k->harmless[0] : ""};
        for (int harmless = 0; harmless < 2; harmless++) {
            mem_auto char *told = mem_printf("%s\n", k->message);
            mem_auto char *object = mem_printf("{'metadata':{'%s':{'%s':'%s'}}}",
                                               strchr(k->map, '.') + 1, k->key, values[harmless]);
            assert_told(k->kind->key, object, harmless ? "" : told);
        }
    }
}

static void an_annotation_next_to_its_replacement_has_no_warning(void **state)
{
    (void)state;
    assert_told("services",
                "{'metadata':{'annotations':{'service.alpha.kubernetes.io/"
                "tolerate-unready-endpoints':'true'}},'spec':{'publishNotReadyAddresses':true}}",
                "");
}

static void fields_of_devices_that_are_honored_have_no_warning(void **state)
{
    (void)state;
    static const char classes[] = "deviceclasses.resource.k8s.io",
                      slices[] = "resourceslices.resource.k8s.io";
    assert_told(classes, "{'spec':{}}", "");
    assert_told(classes, "{'spec':{'extendedResourceName':'a.io/gpu'}}", "");
    assert_told(slices, "{'spec':{'devices':[{'name':'a'}]}}", "");
}

static void what_another_entry_hides_is_named(void **state)
{
    (void)state;
    assert_told("mutatingadmissionpolicies.admissionregistration.k8s.io",
                "{'spec':{'variables':[{'name':'a'},{'name':'b'},{'name':'a'}]}}",
                "the variable a is declared more than once: only its last expression is used\n");
    assert_told(
        "resourceclaimtemplates.resource.k8s.io",
        "{'spec':{'spec':{'devices':{'constraints':[{'matchAttribute':'a','distinctAttribute':'b'}]"
        "}}}}",
        "distinctAttribute has no effect next to matchAttribute: use a constraint for each\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_another_entry_hides_is_named),

        cmocka_unit_test(a_definition_that_is_fully_served_has_no_warning),
        cmocka_unit_test(fields_are_found_in_any_item_of_a_list),
        cmocka_unit_test(annotations_of_an_ingress_count_for_its_own_controller),
        cmocka_unit_test(volumes_that_nodes_cannot_mount_are_named),
        cmocka_unit_test(every_other_part_without_effect_is_found),
        cmocka_unit_test(each_warned_key_is_found_unless_its_value_is_harmless),
        cmocka_unit_test(an_annotation_next_to_its_replacement_has_no_warning),
        cmocka_unit_test(fields_of_devices_that_are_honored_have_no_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
