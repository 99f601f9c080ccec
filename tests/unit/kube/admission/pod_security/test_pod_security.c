/* The Pod Security Standards, by the words of Kubernetes. */
#include "kube/admission/pod_security/pod_security.h"
#include "proto/document_helper.h"

static void assert_policy(const char *labels, const char *want, const char *wrong)
{
    struct buf doc buf_auto = doc_of(labels), text buf_auto = BUF_INIT,
                   causes_text buf_auto = BUF_INIT;
    struct causes causes = {0};
    struct pod_policy p;
    pod_policy_read(doc_mp(&doc), &p, &causes);
    pod_standard_put(&p.enforce, &text);
    buf_putc(&text, ' ');
    pod_standard_put(&p.audit, &text);
    buf_putc(&text, ' ');
    pod_standard_put(&p.warn, &text);
    assert_string_equal(text.data, want);
    causes_print(&causes, &causes_text);
    assert_string_equal(causes_text.data, wrong);
    causes_free(&causes);
}

#define L "'pod-security.kubernetes.io/"

static void labels_say_what_is_enforced_audited_and_warned_of(void **state)
{
    (void)state;
    assert_policy("{}", "privileged:latest privileged:latest privileged:latest", "");
    assert_policy("{" L "enforce':'baseline'," L "enforce-version':'v1.25'}",
                  "baseline:v1.25 privileged:latest baseline:v1.25", "");
    assert_policy("{" L "enforce':'baseline'," L "warn':'restricted'," L "audit':'baseline'}",
                  "baseline:latest baseline:latest restricted:latest", "");
    assert_policy("{" L "warn':'baseline'," L "warn-version':'v1.26'," L "audit-version':'v1.27'}",
                  "privileged:latest privileged:v1.27 baseline:v1.26", "");
    assert_policy("{" L "enforce':'restricted'," L "warn':'privileged'}",
                  "restricted:latest privileged:latest privileged:latest", "");
}

static void wrong_labels_are_strict_and_reported(void **state)
{
    (void)state;
    assert_policy("{" L "enforce':'Baseline'," L "warn':'x'," L "audit-version':'v1.08'}",
                  "restricted:latest privileged:latest privileged:latest",
                  "metadata.labels[pod-security.kubernetes.io/enforce]|FieldValueInvalid|Invalid "
                  "value: \"Baseline\": must be one of privileged, baseline, restricted\n"
                  "metadata.labels[pod-security.kubernetes.io/audit-version]|FieldValueInvalid|"
                  "Invalid value: \"v1.08\": must be \"latest\" or \"v1.x\"\n"
                  "metadata.labels[pod-security.kubernetes.io/warn]|FieldValueInvalid|Invalid "
                  "value: \"x\": must be one of privileged, baseline, restricted\n");
}

static void assert_breaks(enum pod_level level, unsigned version, const char *pod, const char *want)
{
    struct buf doc buf_auto = doc_of(pod), text buf_auto = BUF_INIT;
    const struct pod_standard s = {level, version};
    struct mp root = doc_mp(&doc);
    bool allowed =
        pod_standard_allows(&s, mp_get(root, "metadata"), mp_get(root, "spec"), true, &text);
    if (strcmp(text.len ? text.data : "", want) != 0 || allowed != !*want)
        fail_msg("\n%s\ngot:  %s\nwant: %s", pod, text.data, want);
}

#define SPEC(more)            "{'metadata':{},'spec':{" more "}}"
#define ONE(context)          SPEC("'containers':[{'name':'c','securityContext':{" context "}}]")
#define BASELINE(pod, want)   assert_breaks(POD_BASELINE, POD_VERSION_LATEST, pod, want)
#define RESTRICTED(pod, want) assert_breaks(POD_RESTRICTED, POD_VERSION_LATEST, pod, want)

static void a_plain_pod_keeps_baseline_only(void **state)
{
    (void)state;
    const char *plain = SPEC("'containers':[{'name':'c'}]");
    BASELINE(plain, "");
    RESTRICTED(plain,
               "allowPrivilegeEscalation != false (container \"c\" must set "
               "securityContext.allowPrivilegeEscalation=false), unrestricted capabilities "
               "(container \"c\" must set securityContext.capabilities.drop=[\"ALL\"]), "
               "runAsNonRoot != true (pod or container \"c\" must set "
               "securityContext.runAsNonRoot=true), seccompProfile (pod or container \"c\" must "
               "set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")");
    RESTRICTED(SPEC("'securityContext':{'runAsNonRoot':true,'seccompProfile':{'type':"
                    "'RuntimeDefault'}},'containers':[{'name':'c','securityContext':{"
                    "'allowPrivilegeEscalation':false,'capabilities':{'drop':['ALL']}}}],"
                    "'volumes':[{'name':'v','emptyDir':{}}]"),
               "");
}

static void baseline_keeps_pods_apart_from_their_node(void **state)
{
    (void)state;
    BASELINE(SPEC("'hostNetwork':true,'hostIPC':true"),
             "host namespaces (hostNetwork=true, hostIPC=true)");
    BASELINE(SPEC("'volumes':[{'name':'v','hostPath':{}},{'name':'w','hostPath':{}}]"),
             "hostPath volumes (volumes \"v\", \"w\")");
    BASELINE(SPEC("'containers':[{'name':'b','ports':[{'hostPort':90},{'hostPort':443}]}],"
                  "'initContainers':[{'name':'a','ports':[{'hostPort':90}]}]"),
             "hostPort (containers \"a\", \"b\" use hostPorts 443, 90)");
    BASELINE(ONE("'privileged':true,'capabilities':{'add':['SYS_TIME','KILL','NET_RAW']}"),
             "non-default capabilities (container \"c\" must not include \"NET_RAW\", \"SYS_TIME\" "
             "in securityContext.capabilities.add), privileged (container \"c\" must not set "
             "securityContext.privileged=true)");
    BASELINE(ONE("'procMount':'Unmasked'"), "procMount (container \"c\" must not set "
                                            "securityContext.procMount to \"Unmasked\")");
    BASELINE(ONE("'windowsOptions':{'hostProcess':true}"),
             "hostProcess (container \"c\" must not set "
             "securityContext.windowsOptions.hostProcess=true)");
    BASELINE(SPEC("'containers':[{'name':'c','livenessProbe':{'httpGet':{'host':'10.0.0.1'}},"
                  "'lifecycle':{'preStop':{'httpGet':{'host':'a.b'}}}}]"),
             "probe or lifecycle host (container \"c\" uses probe or lifecycle hosts \"10.0.0.1\", "
             "\"a.b\")");
}

static void profiles_and_labels_of_the_kernel_stay_on(void **state)
{
    (void)state;
    BASELINE(SPEC("'securityContext':{'seccompProfile':{'type':'Unconfined'}},'containers':[{"
                  "'name':'c','securityContext':{'seccompProfile':{'type':'Unconfined'}}}]"),
             "seccompProfile (pod and container \"c\" must not set "
             "securityContext.seccompProfile.type to \"Unconfined\")");
    BASELINE("{'metadata':{'annotations':{'container.apparmor.security.beta.kubernetes.io/c':"
             "'unconfined'}},'spec':{'containers':[{'name':'c','securityContext':{"
             "'appArmorProfile':{'type':'Unconfined'}}}]}}",
             "forbidden AppArmor profiles (container \"c\" and annotation must not set AppArmor "
             "profile type to \"Unconfined\", \"container.apparmor.security.beta.kubernetes.io/c="
             "\"unconfined\"\")");
    BASELINE(SPEC("'securityContext':{'seLinuxOptions':{'type':'spc_t','user':'u','role':'r'}}"),
             "seLinuxOptions (pod set forbidden securityContext.seLinuxOptions: type \"spc_t\"; "
             "user may not be set; role may not be set)");
    assert_breaks(POD_BASELINE, 18,
                  "{'metadata':{'annotations':{'seccomp.security.alpha.kubernetes.io/pod':"
                  "'unconfined'}},'spec':{}}",
                  "seccompProfile (forbidden annotation seccomp.security.alpha.kubernetes.io/pod="
                  "\"unconfined\")");
}

/* The version in the label decides, so that an upgrade refuses nothing new. */
static void rules_belong_to_versions(void **state)
{
    (void)state;
    const char *sysctl =
        SPEC("'securityContext':{'sysctls':[{'name':'net.ipv4.tcp_rmem','value':'1'}]}");
    BASELINE(sysctl, "");
    assert_breaks(POD_BASELINE, 31, sysctl, "forbidden sysctls (net.ipv4.tcp_rmem)");
    const char *root = ONE("'runAsUser':0,'runAsNonRoot':true,'allowPrivilegeEscalation':false");
    assert_breaks(POD_RESTRICTED, 18, root, "");
    assert_breaks(POD_RESTRICTED, 22, root,
                  "unrestricted capabilities (container \"c\" must set "
                  "securityContext.capabilities.drop=[\"ALL\"]), seccompProfile (pod or container "
                  "\"c\" must set securityContext.seccompProfile.type to \"RuntimeDefault\" or "
                  "\"Localhost\")");
    const char *users = SPEC("'hostUsers':false,'containers':[{'name':'c','securityContext':{"
                             "'procMount':'Unmasked'}}]");
    BASELINE(users, "");
    assert_breaks(POD_BASELINE, 34, users,
                  "procMount (container \"c\" must not set "
                  "securityContext.procMount to \"Unmasked\")");
}

static void restricted_forbids_ways_to_root(void **state)
{
    (void)state;
#define GOOD "'allowPrivilegeEscalation':false,'seccompProfile':{'type':'Localhost'},"
    RESTRICTED(ONE(GOOD "'capabilities':{'drop':['ALL']},'runAsNonRoot':false,'runAsUser':0"),
               "runAsNonRoot != true (container \"c\" must not set securityContext.runAsNonRoot="
               "false), runAsUser=0 (container \"c\" must not set runAsUser=0)");
    RESTRICTED(ONE(GOOD "'runAsNonRoot':true,'capabilities':{'add':['KILL','NET_BIND_SERVICE']}"),
               "unrestricted capabilities (container \"c\" must set "
               "securityContext.capabilities.drop=[\"ALL\"]; container \"c\" must not include "
               "\"KILL\" in securityContext.capabilities.add)");
    RESTRICTED(SPEC("'volumes':[{'name':'v','nfs':{}},{'name':'w','hostPath':{}},{'name':'x',"
                    "'secret':{}}]"),
               "restricted volume types (volumes \"v\", \"w\" use restricted volume types "
               "\"hostPath\", \"nfs\")");
    /* Windows has no such users. */
    RESTRICTED(SPEC("'os':{'name':'windows'},'securityContext':{'runAsNonRoot':true},'containers':"
                    "[{'name':'c'}]"),
               "");
}

static void a_change_of_the_standard_may_be_stricter(void **state)
{
    (void)state;
    const struct pod_standard baseline = {POD_BASELINE, 30}, later = {POD_BASELINE, 31},
                              restricted = {POD_RESTRICTED, 30}, none = {POD_PRIVILEGED, 30};
    assert_true(pod_standard_is_stricter(&restricted, &baseline));
    assert_true(pod_standard_is_stricter(&later, &baseline));
    assert_false(pod_standard_is_stricter(&baseline, &baseline));
    assert_false(pod_standard_is_stricter(&baseline, &restricted));
    assert_false(pod_standard_is_stricter(&none, &baseline));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(labels_say_what_is_enforced_audited_and_warned_of),
        cmocka_unit_test(wrong_labels_are_strict_and_reported),
        cmocka_unit_test(a_plain_pod_keeps_baseline_only),
        cmocka_unit_test(baseline_keeps_pods_apart_from_their_node),
        cmocka_unit_test(profiles_and_labels_of_the_kernel_stay_on),
        cmocka_unit_test(rules_belong_to_versions),
        cmocka_unit_test(restricted_forbids_ways_to_root),
        cmocka_unit_test(a_change_of_the_standard_may_be_stricter),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
