/* Conversion of alpha versions, and of beta CustomResourceDefinitions. */
#include "kube/conversion/convert_helper.h"

#define RBAC "rbac.authorization.k8s.io"

static void rbac_subjects_are_converted(void **state)
{
    (void)state;
    assert_both_ways(RBAC "/v1alpha1", "RoleBinding",
                     "{'roleRef':{'apiGroup':'" RBAC "','kind':'Role','name':'r'},'subjects':["
                     "{'kind':'User','name':'u','apiVersion':'" RBAC "/v1alpha1'}]}",
                     "{'roleRef':{'apiGroup':'" RBAC "','kind':'Role','name':'r'},'subjects':["
                     "{'kind':'User','name':'u','apiGroup':'" RBAC "'}]}");
    assert_stored(RBAC "/v1alpha1", "RoleBinding",
                  "{'subjects':[{'kind':'ServiceAccount','name':'s','apiVersion':'v1'},"
                  "{'kind':'Group','name':'g'}]}",
                  "{'subjects':[{'kind':'ServiceAccount','name':'s'},"
                  "{'kind':'Group','name':'g'}]}");
    assert_shown(RBAC "/v1alpha1", "RoleBinding",
                 "{'subjects':[{'kind':'ServiceAccount','name':'s'}]}",
                 "{'subjects':[{'kind':'ServiceAccount','name':'s','apiVersion':'v1'}]}");
}

static void runtime_classes_are_converted(void **state)
{
    (void)state;
    assert_both_ways("node.k8s.io/v1alpha1", "RuntimeClass",
                     "{'metadata':{'name':'c'},'spec':{'runtimeHandler':'runc','overhead':"
                     "{'podFixed':{'cpu':'1'}},'scheduling':{'nodeSelector':{'a':'b'}}}}",
                     "{'metadata':{'name':'c'},'handler':'runc','overhead':{'podFixed':"
                     "{'cpu':'1'}},'scheduling':{'nodeSelector':{'a':'b'}}}");
    assert_stored("node.k8s.io/v1alpha1", "RuntimeClass", "{'spec':{'runtimeHandler':'h'}}",
                  "{'handler':'h'}");
}

#define BETA "apiextensions.k8s.io/v1beta1"
#define KEEP "'x-kubernetes-preserve-unknown-fields':true"
#define PARTS                                                                                      \
    "'additionalPrinterColumns':[{'name':'A','type':'string','JSONPath':'.spec.a'}],"              \
    "'subresources':{'status':{}},'validation':{'openAPIV3Schema':{'type':'object'}}"
#define STORED_PARTS                                                                               \
    "'schema':{'openAPIV3Schema':{'type':'object'}},'subresources':{'status':{}},"                 \
    "'additionalPrinterColumns':[{'name':'A','type':'string','jsonPath':'.spec.a'}]"

static void common_fields_of_a_beta_definition_are_copied_to_each_version(void **state)
{
    (void)state;
    assert_both_ways(BETA, "CustomResourceDefinition",
                     "{'spec':{'group':'g','version':'v1','preserveUnknownFields':false," PARTS
                     ",'versions':[{'name':'v1','served':true,'storage':true},"
                     "{'name':'v2','served':true,'storage':false}]}}",
                     "{'spec':{'group':'g','versions':["
                     "{'name':'v1','served':true,'storage':true," STORED_PARTS "},"
                     "{'name':'v2','served':true,'storage':false," STORED_PARTS "}]}}");
    /* A definition may have `version` instead of a list of versions. */
    assert_stored(BETA, "CustomResourceDefinition",
                  "{'spec':{'version':'v7','preserveUnknownFields':false," PARTS "}}",
                  "{'spec':{'versions':[{'name':'v7','served':true,'storage':true," STORED_PARTS
                  "}]}}");
}

static void differing_versions_have_no_common_fields(void **state)
{
    (void)state;
    assert_both_ways(
        BETA, "CustomResourceDefinition",
        "{'spec':{'version':'v1','preserveUnknownFields':false,'versions':["
        "{'name':'v1','schema':{'openAPIV3Schema':{'type':'object'}},'additionalPrinterColumns':"
        "[{'name':'A','JSONPath':'.a'}]},"
        "{'name':'v2','schema':{'openAPIV3Schema':{'type':'object','title':'t'}}}]}}",
        "{'spec':{'versions':["
        "{'name':'v1','schema':{'openAPIV3Schema':{'type':'object'}},'additionalPrinterColumns':"
        "[{'name':'A','jsonPath':'.a'}]},"
        "{'name':'v2','schema':{'openAPIV3Schema':{'type':'object','title':'t'}}}]}}");
}

static void beta_definitions_preserve_unknown_fields_by_default(void **state)
{
    (void)state;
    assert_stored(BETA, "CustomResourceDefinition", "{'spec':{'version':'v1'}}",
                  "{'spec':{'versions':[{'name':'v1','served':true,'storage':true,'schema':"
                  "{'openAPIV3Schema':{'type':'object'," KEEP "}}}]}}");
    /* The beta form shows preserveUnknownFields again, so patches of such a schema keep working. */
    assert_both_ways(BETA, "CustomResourceDefinition",
                     "{'spec':{'version':'v1','preserveUnknownFields':true,'validation':"
                     "{'openAPIV3Schema':{'type':'object'," KEEP "}},'versions':[{'name':'v1'}]}}",
                     "{'spec':{'versions':[{'name':'v1','schema':{'openAPIV3Schema':"
                     "{'type':'object'," KEEP "}}}]}}");
    assert_stored(
        BETA, "CustomResourceDefinition",
        "{'spec':{'versions':[{'name':'v1'}],'validation':{'openAPIV3Schema':{'properties':{"
        "'a':{'type':'object'},'b':{'type':'array','items':{'properties':{}}},"
        "'c':{'type':'object','additionalProperties':{'type':'string'}},"
        "'d':{'type':'object','additionalProperties':true}}}}}}",
        "{'spec':{'versions':[{'name':'v1','schema':{'openAPIV3Schema':{'type':'object'," KEEP
        ",'properties':{'a':{'type':'object'," KEEP "},"
        "'b':{'type':'array','items':{'type':'object','properties':{}," KEEP "}},"
        "'c':{'type':'object','additionalProperties':{'type':'string'}},"
        "'d':{'type':'object','additionalProperties':true," KEEP "}}}}}]}}");
}

/* Only the stable version requires a type everywhere. */
static void missing_types_of_beta_schemas_are_added(void **state)
{
    (void)state;
    assert_stored(
        BETA, "CustomResourceDefinition",
        "{'spec':{'versions':[{'name':'v1'}],'validation':{'openAPIV3Schema':{'properties':{"
        "'a':{'properties':{'n':{'type':'integer'}}},'b':{'items':{'type':'string'}},"
        "'c':{'description':'all'},'d':{'x-kubernetes-int-or-string':true}}}}}}",
        "{'spec':{'versions':[{'name':'v1','schema':{'openAPIV3Schema':{'type':'object'," KEEP
        ",'properties':{'a':{'type':'object','properties':{'n':{'type':'integer'}}," KEEP "},"
        "'b':{'type':'array','items':{'type':'string'}},'c':{'description':'all'," KEEP "},"
        "'d':{'x-kubernetes-int-or-string':true}}}}}]}}");
}

static void the_conversion_strategy_is_converted(void **state)
{
    (void)state;
    assert_both_ways(BETA, "CustomResourceDefinition",
                     "{'spec':{'version':'v1','preserveUnknownFields':false,"
                     "'versions':[{'name':'v1'}],'conversion':{'strategy':'Webhook',"
                     "'webhookClientConfig':{'url':'u'},'conversionReviewVersions':['v1']}}}",
                     "{'spec':{'versions':[{'name':'v1'}],'conversion':{'strategy':'Webhook',"
                     "'webhook':{'clientConfig':{'url':'u'},'conversionReviewVersions':['v1']}}}}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rbac_subjects_are_converted),
        cmocka_unit_test(runtime_classes_are_converted),
        cmocka_unit_test(common_fields_of_a_beta_definition_are_copied_to_each_version),
        cmocka_unit_test(differing_versions_have_no_common_fields),
        cmocka_unit_test(beta_definitions_preserve_unknown_fields_by_default),
        cmocka_unit_test(missing_types_of_beta_schemas_are_added),
        cmocka_unit_test(the_conversion_strategy_is_converted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
