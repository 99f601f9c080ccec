/* What nodes cannot do is refused when a pod is created, and docs/reference/pod-fields.md says so. */
#include "kube/validation/validate_helper.h"

#include "base/files.h"
#include "proto/schema/schema_tables.h"
#include "source_tree.h"

#define POD(spec)        "{'metadata':{'name':'p'},'spec':{" spec "}}"
#define POD_C(container) POD("'containers':[{'name':'c','image':'i'," container "}]")
#define POD_V(volume)    POD(GOOD ",'volumes':[{'name':'v'," volume "}]")

/* One of the causes begins with `want`; "": there are none. */
static void assert_support(const char *kind, const char *in, const char *want)
{
    const struct kind *k = kind_by_key(str_of(kind));
    struct buf doc buf_auto = doc_of(in), whole buf_auto = BUF_INIT, text buf_auto = BUF_INIT;
    struct causes causes = {0};
    defaults_apply(k, doc_mp(&doc), &whole);
    validate_support(k, doc_mp(&whole), &causes);
    causes_print(&causes, &text);
    causes_free(&causes);
    if (*want ? !strstr(text.data, want) : text.len)
        fail_msg("\n%s\ngot:\n%s\nwant:\n%s", in, text.data, want);
}

static void each_refusal_names_the_field(void **state)
{
    (void)state;
    static const struct {
        const char *pod, *want;
    } rows[] = {
        {POD(GOOD ",'os':{'name':'windows'}"), "spec.os.name|"},
        {POD(GOOD ",'schedulingGroup':{'podGroupName':'a'}"), "spec.schedulingGroup|"},
        {POD_C("'lifecycle':{'stopSignal':'SIGINT'}"), "spec.containers[0].lifecycle.stopSignal|"},
        {POD_V("'gitRepo':{'repository':'a'}"), "spec.volumes[0].gitRepo|"},
        {POD_V("'flocker':{'datasetName':'a'}"), "spec.volumes[0].flocker|"},
        {POD_V("'emptyDir':{'medium':'Tape'}"), "spec.volumes[0].emptyDir.medium|"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_support("pods", rows[i].pod, rows[i].want);
}

static void what_means_as_usual_is_accepted(void **state)
{
    (void)state;
    static const char *const pods[] = {
        POD(GOOD),
        POD(GOOD ",'hostUsers':true,'os':{'name':'linux'},'resourceClaims':[],'securityContext':{"
                 "'windowsOptions':{'runAsUserName':'a'},'supplementalGroupsPolicy':'Merge'}"),
        POD_C("'restartPolicy':'Always','securityContext':{'procMount':'Default','windowsOptions':"
              "{}},'volumeMounts':[{'name':'v','mountPath':'/m','recursiveReadOnly':"
              "'IfPossible'}]"),
        POD(GOOD ",'initContainers':[{'name':'i','restartPolicy':'Always'},{'name':'j',"
                 "'restartPolicy':'OnFailure'}]"),
        POD_V("'emptyDir':{'medium':'Memory'}"),
        POD_V("'emptyDir':{'medium':'HugePages-2Mi'}"),
        POD_V("'nfs':{'server':'a','path':'/b'}"),
        POD_V("'ephemeral':{'volumeClaimTemplate':{}}"),
    };
    for (size_t i = 0; i < sizeof pods / sizeof *pods; i++) assert_support("pods", pods[i], "");
}

static void templates_are_looked_at_too(void **state)
{
    (void)state;
#define TEMPLATE "'template':{'spec':{" GOOD ",'os':{'name':'windows'}}}"
    assert_support("deployments.apps", "{'spec':{" TEMPLATE "}}", "spec.template.spec.os.name|");
    assert_support("statefulsets.apps", "{'spec':{" TEMPLATE "}}", "spec.template.spec.os.name|");
    assert_support("cronjobs.batch", "{'spec':{'jobTemplate':{'spec':{" TEMPLATE "}}}}",
                   "spec.jobTemplate.spec.template.spec.os.name|");
    assert_support("configmaps", "{'data':{'hostUsers':'false'}}", "");
}

/* ---- the page */

static void read_page(struct buf *out)
{
    struct error err;
    mem_auto char *tree = source_tree();
    mem_auto char *path = mem_printf("%s/docs/reference/pod-fields.md", tree);
    if (files_read_all(path, out, &err)) fail_msg("%s", err.text);
    buf_putc(out, '\0');
}

static void the_page_has_every_refusal(void **state)
{
    (void)state;
    struct buf page buf_auto = BUF_INIT;
    read_page(&page);
    for (unsigned t = 0; t < schema_type_count; t++)
        for (unsigned i = 0; i < schema_types[t].rule_count; i++) {
            const struct type_rule *r = &schema_types[t].rules[i];
            if (r->rule == RULE_UNSUPPORTED && !strstr(page.data, r->message))
                fail_msg("%s.%s: %s", schema_types[t].name, r->field->name, r->message);
        }
}

static void the_page_has_every_field(void **state)
{
    (void)state;
    static const char *const types[] = {"PodSpec",
                                        "PodSecurityContext",
                                        "Container",
                                        "SecurityContext",
                                        "ResourceRequirements",
                                        "EnvVarSource",
                                        "Probe",
                                        "Lifecycle",
                                        "VolumeMount",
                                        "Volume",
                                        "VolumeProjection"};
    struct buf page buf_auto = BUF_INIT;
    read_page(&page);
    for (size_t t = 0; t < sizeof types / sizeof *types; t++) {
        mem_auto char *heading = mem_printf("\n## %s\n", types[t]);
        mem_auto char *name = mem_printf("core.v1.%s", types[t]);
        const struct type *type = type_by_name(name);
        const char *begin = strstr(page.data, heading);
        assert_non_null(begin);
        const char *end = strstr(begin + 4, "\n## ");
        for (unsigned i = 0; i < type->field_count; i++) {
            mem_auto char *field = mem_printf("`%s`", type->fields[i].name);
            const char *found = strstr(begin, field);
            if (!found || (end && found > end)) fail_msg("%s %s", types[t], field);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_refusal_names_the_field),
        cmocka_unit_test(what_means_as_usual_is_accepted),
        cmocka_unit_test(templates_are_looked_at_too),
        cmocka_unit_test(the_page_has_every_refusal),
        cmocka_unit_test(the_page_has_every_field),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
