/* Validation of CustomResourceDefinitions. */
#include "kube/defaults/defaults.h"
#include "kube/validation/validate.h"
#include "proto/document_helper.h"
#include "proto/schema/schema_prune.h"

static struct buf defaulted(const struct kind *k, const char *in)
{
    struct buf doc buf_auto = doc_of(in), pruned buf_auto = BUF_INIT, out = BUF_INIT;
    struct error err;
    if (schema_prune(k->versions[0].type, doc_mp(&doc), &pruned, NULL, &err))
        fail_msg("%s", err.text);
    defaults_apply(k, doc_mp(&pruned), &out);
    return out;
}

static void assert_causes(const char *in, const char *old, const char *want)
{
    struct buf now buf_auto = defaulted(kind_crd, in), before buf_auto = BUF_INIT;
    struct buf text buf_auto = BUF_INIT;
    struct causes causes = {0};
    if (old) before = defaulted(kind_crd, old);
    validate_document(kind_crd, doc_mp(&now), doc_mp(&before), NULL, &causes);
    causes_print(&causes, &text);
    causes_free(&causes);
    if (strcmp(text.data, want) != 0) fail_msg("\n%s\ngot:\n%s\nwant:\n%s", in, text.data, want);
}

/* There is exactly one cause; its message is not compared. */
static void assert_field(const char *in, const char *want)
{
    struct buf now buf_auto = defaulted(kind_crd, in), text buf_auto = BUF_INIT;
    struct causes causes = {0};
    validate_document(kind_crd, doc_mp(&now), (struct mp){0}, NULL, &causes);
    assert_int_equal(causes.count, 1);
    causes_print(&causes, &text);
    causes_free(&causes);
    if (strncmp(text.data, want, strlen(want)) != 0) fail_msg("%s", text.data);
}

#define SCHEMA          "'schema':{'openAPIV3Schema':{'type':'object'}}"
#define VERSION(more)   "{'name':'v1','served':true,'storage':true," SCHEMA more "}"
#define NAMES           "'names':{'plural':'crons','kind':'Cron'}"
#define CRD(name, spec) "{'metadata':{'name':'" name "','resourceVersion':'1'},'spec':{" spec "}}"
#define GOOD(versions)                                                                             \
    CRD("crons.example.com",                                                                       \
        "'group':'example.com','scope':'Namespaced'," NAMES ",'versions':[" versions "]")

static void a_valid_definition_has_no_causes(void **state)
{
    (void)state;
    assert_causes(GOOD(VERSION("")), NULL, "");
    assert_causes(GOOD(VERSION(",'subresources':{'status':{},'scale':{'specReplicasPath':'.spec.n',"
                               "'statusReplicasPath':'.status.n'}}")),
                  NULL, "");
}

/* Kubernetes validates a separate status by its part of the schema. */
static void with_a_status_subresource_the_root_is_restricted(void **state)
{
    (void)state;
#define ANY_OF                                                                                     \
    "{'name':'v1','served':true,'storage':true,'schema':{'openAPIV3Schema':{'type':"               \
    "'object','anyOf':[{'required':['spec']}],'properties':{'spec':{'type':'object'}}}}"
    assert_causes(GOOD(ANY_OF "}"), NULL, "");
    assert_field(GOOD(ANY_OF ",'subresources':{'status':{}}}"),
                 "spec.validation.openAPIV3Schema|FieldValueInvalid|");
}

static void names_must_be_consistent(void **state)
{
    (void)state;
    assert_causes(
        CRD("x", "'group':'example','scope':'Everywhere','names':{'plural':'Crons','kind':"
                 "'Cron','listKind':'Cron'},'versions':[" VERSION("") "]"),
        NULL,
        "spec.names.plural|FieldValueInvalid|Invalid value: \"Crons\": a DNS-1035 label "
        "must consist of lower case alphanumeric characters or '-', start with an "
        "alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or "
        "'abc-123', regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')\n"
        "spec.names.listKind|FieldValueInvalid|Invalid value: \"Cron\": kind and listKind "
        "may not be the same\n"
        "spec.group|FieldValueInvalid|Invalid value: \"example\": should be a domain with "
        "at least one dot\n"
        "metadata.name|FieldValueInvalid|Invalid value: \"x\": must be "
        "spec.names.plural+\".\"+spec.group\n"
        "spec.scope|FieldValueNotSupported|Unsupported value: \"Everywhere\": supported "
        "values: \"Cluster\", \"Namespaced\"\n");
}

#define KUBERNETES(api_version, approval)                                                          \
    "{'apiVersion':'apiextensions.k8s.io/" api_version                                             \
    "','metadata':{'name':'crons.x.k8s.io','resourceVersion':'1','annotations':{"                  \
    "'api-approved.kubernetes.io':'" approval                                                      \
    "'}},'spec':{'group':'x.k8s.io','scope':'Cluster'," NAMES ",'versions':[" VERSION("") "]}}"

static void kubernetes_own_groups_need_approval(void **state)
{
    (void)state;
    static const char missing[] =
        "metadata.annotations[api-approved.kubernetes.io]|FieldValueRequired|Required value: "
        "protected groups must have approval annotation \"api-approved.kubernetes.io\", see "
        "https://github.com/kubernetes/enhancements/pull/1111\n";
    assert_causes(KUBERNETES("v1", ""), NULL, missing);
    assert_causes(KUBERNETES("v1", "yes"), NULL,
                  "metadata.annotations[api-approved.kubernetes.io]|FieldValueInvalid|Invalid "
                  "value: \"yes\": protected groups must have approval annotation "
                  "\"api-approved.kubernetes.io\" with either a URL or a reason starting with "
                  "\"unapproved\", see https://github.com/kubernetes/enhancements/pull/1111\n");
    assert_causes(KUBERNETES("v1", "https://example.com/1"), NULL, "");
    assert_causes(KUBERNETES("v1", "unapproved, an experiment"), NULL, "");
    /* v1beta1 does not require one */
    assert_causes(KUBERNETES("v1beta1", ""), NULL, "");
    assert_causes(KUBERNETES("v1", ""), KUBERNETES("v1", ""), "");
    assert_causes(KUBERNETES("v1", ""), KUBERNETES("v1", "https://example.com/1"), missing);
}

static void exactly_one_version_is_stored(void **state)
{
    (void)state;
    assert_causes(
        GOOD("{'name':'v1','served':true,'storage':false}"), NULL,
        "spec.versions[0].schema.openAPIV3Schema|FieldValueRequired|Required value: schemas "
        "are required\n"
        "spec.versions|FieldValueInvalid|Invalid value: "
        "[{\"name\":\"v1\",\"served\":true,\"storage\":false}]: must have exactly one "
        "version marked as storage version\n");
    assert_causes(
        GOOD(""), NULL,
        "spec.versions|FieldValueRequired|Required value: must have at least one version\n");
}

static void paths_of_subresources_and_columns_are_checked(void **state)
{
    (void)state;
    assert_causes(GOOD(VERSION(",'subresources':{'scale':{'specReplicasPath':'.status.n'}}")), NULL,
                  "spec.subresources.scale.specReplicasPath|FieldValueInvalid|Invalid "
                  "value: \".status.n\": should be a json path under .spec\n"
                  "spec.subresources.scale.statusReplicasPath|FieldValueRequired|Required "
                  "value\n");
    assert_causes(GOOD(VERSION(",'additionalPrinterColumns':[{'name':'A','type':'text','jsonPath':"
                               "'spec'}]")),
                  NULL,
                  "spec.additionalPrinterColumns[0].type|FieldValueNotSupported|"
                  "Unsupported value: \"text\": supported values: \"boolean\", \"date\", "
                  "\"integer\", \"number\", \"string\"\n"
                  "spec.additionalPrinterColumns[0].jsonPath|FieldValueInvalid|Invalid "
                  "value: \"spec\": must be a simple json path starting with .\n");
}

#define CONVERTED(conversion)                                                                      \
    CRD("crons.example.com", "'group':'example.com','scope':'Cluster'," NAMES ",'conversion':{"    \
                             "'strategy':'Webhook'" conversion "},'versions':[" VERSION("") "]")

static void conversion_by_a_webhook_names_its_server(void **state)
{
    (void)state;
    assert_causes(CONVERTED(",'webhook':{'conversionReviewVersions':['v1'],'clientConfig':{"
                            "'service':{'name':'s','namespace':'n','path':'/convert'}}}"),
                  NULL, "");
    assert_causes(CONVERTED(""), NULL,
                  "spec.conversion.webhook.clientConfig|FieldValueRequired|Required value: "
                  "required when strategy is set to Webhook\n");
    assert_causes(CONVERTED(",'webhook':{'conversionReviewVersions':['v3'],'clientConfig':{"
                            "'url':'https://x?y'}}"),
                  NULL,
                  "spec.conversion.webhook.conversionReviewVersions|FieldValueInvalid|Invalid "
                  "value: [\"v3\"]: must include at least one of v1, v1beta1\n"
                  "spec.conversion.webhook.clientConfig.url|FieldValueInvalid|Invalid value: "
                  "\"https://x?y\": query parameters are not permitted in the URL\n");
}

#define SELECTING(fields)                                                                          \
    CRD("crons.example.com",                                                                       \
        "'group':'example.com','scope':'Cluster'," NAMES                                           \
        ",'versions':[{'name':'v1','served':true,'storage':true,'selectableFields':[" fields       \
        "],'schema':{'openAPIV3Schema':{'type':'object','properties':{'spec':{'type':'object',"    \
        "'properties':{'color':{'type':'string'}}}}}}}]")

static void selectable_fields_are_in_the_schema(void **state)
{
    (void)state;
    assert_causes(SELECTING("{'jsonPath':'.spec.color'}"), NULL, "");
    assert_causes(SELECTING("{},{'jsonPath':'.spec.size'},{'jsonPath':'.metadata.name'},"
                            "{'jsonPath':'.spec'}"),
                  NULL,
                  "spec.selectableFields[0].jsonPath|FieldValueRequired|Required "
                  "value\n"
                  "spec.selectableFields[1].jsonPath|FieldValueInvalid|Invalid value: "
                  "\".spec.size\": is an invalid path: does not refer to a valid field\n"
                  "spec.selectableFields[2].jsonPath|FieldValueInvalid|Invalid value: "
                  "\".metadata.name\": must not point to fields in metadata\n"
                  "spec.selectableFields[3].jsonPath|FieldValueInvalid|Invalid value: "
                  "\".spec\": must point to a field of type string, boolean or integer. Enum "
                  "string fields and strings with formats are allowed.\n");
    assert_causes(SELECTING("{'jsonPath':'.spec.color'},{'jsonPath':'.spec.color'}"), NULL,
                  "spec.selectableFields[1].jsonPath|FieldValueDuplicate|Duplicate "
                  "value: \".spec.color\"\n");
}

#define WITH_RULES(rules)                                                                          \
    GOOD("{'name':'v1','served':true,'storage':true,'schema':{'openAPIV3Schema':{'type':'object'," \
         "'properties':{'n':{'type':'integer'},'t':{'type':'array','maxItems':2000,'items':{'"     \
         "type':'integer'}}},"                                                                     \
         "'x-kubernetes-validations':[" rules "]}}}")
#define RULES "spec.validation.openAPIV3Schema.x-kubernetes-validations"

static void rules_are_compiled_before_they_are_stored(void **state)
{
    (void)state;
    assert_causes(WITH_RULES("{'rule':'self.n > 0'}"), NULL, "");
    assert_causes(WITH_RULES("{'rule':'self.n + 1'}"), NULL,
                  RULES "[0].rule|FieldValueInvalid|Invalid value: \"self.n + 1\": cel expression "
                        "must evaluate to a bool\n");
    assert_field(WITH_RULES("{'rule':'self.missing > 0'}"), RULES
                 "[0].rule|FieldValueInvalid|Invalid value: \"self.missing > 0\": compilation "
                 "failed: ERROR: <input>:1:5: undefined field 'missing'");
    assert_field(WITH_RULES("{'rule':'self.t.all(a, self.t.all(b, a != b))'}"), RULES
                 "[0].rule|FieldValueForbidden|Forbidden: estimated rule cost exceeds budget");
}

/* Kubernetes 1.37 has the function, so such a definition may come from there. */
static void stored_rules_may_use_more_than_new_ones(void **state)
{
    (void)state;
    assert_field(WITH_RULES("{'rule':'[1].includes(1)'}"), RULES "[0].rule|FieldValueInvalid|");
    assert_causes(WITH_RULES("{'rule':'[1].includes(1)'},{'rule':'self.n > 0'}"),
                  WITH_RULES("{'rule':'[1].includes(1)'}"), "");
}

static void established_names_and_stored_versions_are_kept(void **state)
{
    (void)state;
    const char *old =
        "{'metadata':{'name':'crons.example.com'},'spec':{'group':'example.com','scope':"
        "'Namespaced'," NAMES
        ",'versions':[" VERSION("") "]},'status':{'conditions':[{'type':"
                                    "'Established','status':'True'}],'storedVersions':['v1']}}";
    assert_causes("{'metadata':{'name':'crons.example.com','resourceVersion':'1'},'spec':{'group':"
                  "'example.com','scope':'Cluster'," NAMES
                  ",'versions':[{'name':'v2','served':true,"
                  "'storage':true," SCHEMA "}]},'status':{'storedVersions':['v1']}}",
                  old,
                  "spec.scope|FieldValueInvalid|Invalid value: \"Cluster\": field is immutable\n"
                  "status.storedVersions[0]|FieldValueInvalid|Invalid value: \"v1\": missing from "
                  "spec.versions; v1 was previously a storage version, and must remain in "
                  "spec.versions until a storage migration ensures no data remains persisted in v1 "
                  "and removes v1 from status.storedVersions\n");
}

#define EXPENSIVE "{'rule':'self.t.all(a, self.t.all(b, a != b))'}"

static void an_unchanged_schema_is_exempt_from_the_cost_limit(void **state)
{
    (void)state;
    assert_causes(WITH_RULES(EXPENSIVE), WITH_RULES(EXPENSIVE), "");
}

#define WITH_PROPERTIES(properties)                                                                \
    GOOD("{'name':'v1','served':true,'storage':true,'schema':{'openAPIV3Schema':{"                 \
         "'type':'object','properties':{" properties "}}}}")
#define STORED_MISTAKES                                                                            \
    "'kind':{'type':'integer'},'a':{'type':'object','default':{},'properties':{'n':{"              \
    "'type':'integer','default':1}},'x-kubernetes-validations':[{'rule':'self.n > 0'}]}"

static void a_stored_schema_may_keep_its_mistakes(void **state)
{
    (void)state;
    const char *stored = WITH_PROPERTIES(STORED_MISTAKES);
    assert_causes(stored, stored, "");
    assert_causes(WITH_PROPERTIES(STORED_MISTAKES ",'b':{'type':'string'}"), stored, "");
    assert_causes(WITH_PROPERTIES(STORED_MISTAKES ",'apiVersion':{'type':'integer'}"), stored,
                  "spec.validation.openAPIV3Schema.properties[apiVersion].type|"
                  "FieldValueInvalid|Invalid value: \"integer\": must be string\n");
}

static void a_scale_path_may_have_an_index(void **state)
{
    (void)state;
    assert_causes(GOOD(VERSION(",'subresources':{'scale':{'specReplicasPath':'.spec.r[0]',"
                               "'statusReplicasPath':'.status.r'}}")),
                  NULL, "");
}

static void rules_see_the_metadata_that_an_embedded_resource_declares(void **state)
{
    (void)state;
    assert_causes(
        WITH_PROPERTIES(
            "'a':{'type':'object','x-kubernetes-embedded-resource':true,'properties':{"
            "'apiVersion':{'type':'string'},'kind':{'type':'string'},'metadata':{'type':'object',"
            "'properties':{'name':{'type':'string'},'generateName':{'type':'string'},'uid':{"
            "'type':'string'}}}},'x-kubernetes-validations':[{'rule':'has(self.metadata.uid)'}]}"),
        NULL, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_valid_definition_has_no_causes),
        cmocka_unit_test(with_a_status_subresource_the_root_is_restricted),
        cmocka_unit_test(names_must_be_consistent),
        cmocka_unit_test(kubernetes_own_groups_need_approval),
        cmocka_unit_test(exactly_one_version_is_stored),
        cmocka_unit_test(paths_of_subresources_and_columns_are_checked),
        cmocka_unit_test(conversion_by_a_webhook_names_its_server),
        cmocka_unit_test(selectable_fields_are_in_the_schema),
        cmocka_unit_test(rules_are_compiled_before_they_are_stored),
        cmocka_unit_test(stored_rules_may_use_more_than_new_ones),
        cmocka_unit_test(established_names_and_stored_versions_are_kept),
        cmocka_unit_test(an_unchanged_schema_is_exempt_from_the_cost_limit),
        cmocka_unit_test(a_stored_schema_may_keep_its_mistakes),
        cmocka_unit_test(a_scale_path_may_have_an_index),
        cmocka_unit_test(rules_see_the_metadata_that_an_embedded_resource_declares),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
