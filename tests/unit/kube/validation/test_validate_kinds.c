/* Validation of quotas, limit ranges, volumes, claims and role bindings. */
#include "kube/validation/validate_helper.h"

static void quota_scopes_fit_their_resources(void **state)
{
    (void)state;
    static const struct {
        const char *spec, *want;
    } cases[] = {
        {"'hard':{'pods':'1','cpu':'1'},'scopes':['NotBestEffort']", ""},
        {"'hard':{'count/widgets.example.com':'1','requests.example.com/gpu':'1'}", ""},
        {"'hard':{'foo':'1'}",
         "spec.hard[foo]|FieldValueInvalid|Invalid value: \"foo\": must be a standard resource "
         "type "
         "or fully qualified\nspec.hard[foo]|FieldValueInvalid|Invalid value: \"foo\": must be a "
         "standard resource for quota\n"},
        {"'hard':{'pods':'1'},'scopes':['X']",
         "spec.scopes|FieldValueInvalid|Invalid value: [\"X\"]: "
         "unsupported scope\n"},
        {"'hard':{'cpu':'1'},'scopes':['CrossNamespacePodAffinity']", ""},
        {"'hard':{'requests.storage':'1'},'scopes':['VolumeAttributesClass']", ""},
        {"'hard':{'pods':'1'},'scopes':['VolumeAttributesClass']",
         "unsupported scope applied to resource\n"},
        {"'hard':{'cpu':'1'},'scopes':['BestEffort']", "unsupported scope applied to resource\n"},
        {"'hard':{'pods':'1'},'scopes':['BestEffort','NotBestEffort']",
         "[\"BestEffort\",\"NotBestEffort\"]: conflicting scopes\n"},
        {"'hard':{'pods':'1'},'scopeSelector':{'matchExpressions':[{'scopeName':'PriorityClass',"
         "'operator':'In'}]}",
         "spec.scopeSelector.matchExpressions.values|FieldValueRequired"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *doc = mem_printf(META "'spec':{%s}}", cases[i].spec);
        assert_cause("resourcequotas", doc, NULL, cases[i].want);
    }
}

static void limit_ranges_are_ordered(void **state)
{
    (void)state;
    static const struct {
        const char *item, *want;
    } cases[] = {
        {"'type':'Container','min':{'cpu':'2'},'max':{'cpu':'1'}",
         "spec.limits[0].min[cpu]|FieldValueInvalid|Invalid value: \"2\": min value 2 is greater "
         "than max value 1\n"},
        {"'type':'Container','min':{'cpu':'2'},'defaultRequest':{'cpu':'1'}",
         "spec.limits[0].defaultRequest[cpu]|FieldValueInvalid|Invalid value: \"1\": min value 2 "
         "is "
         "greater than default request value 1\n"},
        {"'type':'Container','default':{'cpu':'1'},'defaultRequest':{'cpu':'2'}",
         "spec.limits[0].defaultRequest[cpu]|FieldValueInvalid|Invalid value: \"2\": default "
         "request "
         "value 2 is greater than default limit value 1\n"},
        {"'type':'Pod','default':{'cpu':'1'}", "spec.limits[0].default|FieldValueForbidden"},
        {"'type':'Container','maxLimitRequestRatio':{'cpu':'0.5'}",
         "spec.limits[0].maxLimitRequestRatio[cpu]|FieldValueInvalid|Invalid value: \"500m\": "
         "ratio "
         "500m is less than 1\n"},
        {"'type':'Container','min':{'cpu':'1'},'max':{'cpu':'2'},'maxLimitRequestRatio':{'cpu':'3'"
         "}",
         "spec.limits[0].maxLimitRequestRatio[cpu]|FieldValueInvalid|Invalid value: \"3\": ratio 3 "
         "is greater than max/min = 2.000000\n"},
        {"'type':'PersistentVolumeClaim','min':{}", "spec.limits[0].limits|FieldValueRequired"},
        {"'type':'Container','max':{'memroy':'1Gi'}",
         "spec.limits[0].max[memroy]|FieldValueInvalid|Invalid value: \"memroy\": must be a "
         "standard resource for containers"},
        {"'type':'Pod','min':{'storage':'1Gi'}", "spec.limits[0].min[storage]|FieldValueInvalid"},
        {"'type':'Container','max':{'example.com/gpu':'4'}", ""},
        {"'type':'PersistentVolumeClaim','max':{'storage':'1Gi'}", ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *doc = mem_printf(META "'spec':{'limits':[{%s}]}}", cases[i].item);
        assert_cause("limitranges", doc, NULL, cases[i].want);
    }
}

static void claims_and_volumes_need_their_fields(void **state)
{
    (void)state;
    assert_cause("persistentvolumeclaims",
                 META "'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':"
                      "'0'}}}}",
                 NULL,
                 "spec.resources[storage]|FieldValueInvalid|Invalid value: \"0\": must be "
                 "greater than zero");
#define AT_PATH(path)                                                                              \
    META "'spec':{'capacity':{'storage':'1'},'accessModes':['ReadWriteOnce'],'hostPath':{'path':"  \
         "'" path "'}}}"
    assert_cause("persistentvolumes", AT_PATH("/../x"), NULL,
                 "spec.hostPath.path|FieldValueInvalid|Invalid value: \"/../x\": must not contain "
                 "'..'");
    assert_cause("persistentvolumes", AT_PATH("/y"), AT_PATH("/x"),
                 "spec.persistentvolumesource|FieldValueForbidden|Forbidden: "
                 "spec.persistentvolumesource is immutable after creation");
    assert_cause("certificatesigningrequests.certificates.k8s.io",
                 META "'spec':{'request':'eA==','usages':['any'],'signerName':'x'}}", NULL,
                 "spec.signerName|FieldValueInvalid");
}

static void volumes_have_one_source_and_claims_are_immutable(void **state)
{
    (void)state;
#define CLAIM(more)                                                                                \
    META "'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}}" more \
         "}}"
    assert_cause("persistentvolumeclaims", CLAIM(""), NULL, "");
    assert_cause("persistentvolumeclaims", CLAIM(",'volumeName':'v'"), CLAIM(""), "");
    assert_cause("persistentvolumeclaims", CLAIM(",'storageClassName':'v'"), CLAIM(""), "");
    assert_cause("persistentvolumeclaims", CLAIM(",'storageClassName':'v'"),
                 CLAIM(",'storageClassName':''"), "spec|FieldValueForbidden");
    assert_cause("persistentvolumeclaims",
                 META "'spec':{'accessModes':['ReadWriteOncePod'],'resources':{'requests':{"
                      "'storage':'1Gi'}}}}",
                 NULL, "");
    assert_cause("persistentvolumeclaims",
                 META "'spec':{'accessModes':['ReadWriteOncePod','ReadWriteOnce']}}", NULL,
                 "spec.accessModes|FieldValueForbidden|Forbidden: may not use ReadWriteOncePod "
                 "with other access modes");
    assert_cause("persistentvolumeclaims", META "'spec':{'accessModes':['Some']}}", NULL,
                 "spec.accessModes|FieldValueNotSupported");
    assert_cause("persistentvolumeclaims", CLAIM(",'dataSource':{'kind':'PersistentVolumeClaim'}"),
                 NULL, "spec.dataSource.name|FieldValueRequired");
    /* unlike those of a container, its limits are not compared with its requests */
    assert_cause("persistentvolumeclaims",
                 META "'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':"
                      "'2Gi'},'limits':{'storage':'1Gi'}}}}",
                 NULL, "");
#define VOLUME(more)                                                                               \
    META "'spec':{'accessModes':['ReadWriteOnce'],'capacity':{'storage':'1Gi'}" more "}}"
    assert_cause("persistentvolumes", VOLUME(",'hostPath':{'path':'/x'}"), NULL, "");
    assert_cause("persistentvolumes", VOLUME(""), NULL, "spec|FieldValueRequired");
    assert_cause("persistentvolumes", VOLUME(",'hostPath':{'path':'/x'},'local':{'path':'/'}"),
                 NULL, "|FieldValueForbidden");
}

static void role_bindings_name_roles_and_subjects(void **state)
{
    (void)state;
    const char *kind = "rolebindings.rbac.authorization.k8s.io";
    assert_cause(
        kind, META "'roleRef':{'kind':'Role','name':'r'},'subjects':[{'kind':'User','name':'u'}]}",
        NULL, "");
    assert_cause(
        kind, META "'roleRef':{'kind':'Role','name':'r'},'subjects':[{'kind':'Dog','name':'u'}]}",
        NULL, "subjects[0].kind|FieldValueNotSupported");
    assert_cause(kind, META "'roleRef':{'kind':'Role','name':'r'}}",
                 META "'roleRef':{'kind':'Role','name':'s'}}", "roleRef|FieldValueInvalid");
    assert_cause("clusterrolebindings.rbac.authorization.k8s.io",
                 META "'roleRef':{'kind':'Role','name':'r'}}", NULL,
                 "roleRef.kind|FieldValueNotSupported");
    assert_cause("roles.rbac.authorization.k8s.io",
                 META "'rules':[{'nonResourceURLs':['/x'],'verbs':['get']}]}", NULL,
                 "rules[0].nonResourceURLs|FieldValueInvalid");
    assert_cause("clusterroles.rbac.authorization.k8s.io", META "'rules':[{}]}", NULL,
                 "rules[0].verbs|FieldValueRequired");
    assert_cause("priorityclasses.scheduling.k8s.io", META "'value':1000000001}", NULL,
                 "value|FieldValueForbidden");
    assert_cause("horizontalpodautoscalers.autoscaling",
                 META "'spec':{'maxReplicas':1,'minReplicas':2,'scaleTargetRef':{'kind':'A','name':"
                      "'a'}}}",
                 NULL, "spec.maxReplicas|FieldValueInvalid");
    assert_cause("poddisruptionbudgets.policy",
                 META "'spec':{'minAvailable':1,'maxUnavailable':1}}", NULL,
                 "spec|FieldValueInvalid");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quota_scopes_fit_their_resources),
        cmocka_unit_test(limit_ranges_are_ordered),
        cmocka_unit_test(claims_and_volumes_need_their_fields),
        cmocka_unit_test(volumes_have_one_source_and_claims_are_immutable),
        cmocka_unit_test(role_bindings_name_roles_and_subjects),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
